"""The remedy for a number that has left its ``Range``."""

from collections.abc import Iterator

from conclave.language.data.types import OutOfRange
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Outcome, Run


def range_hints(result: Run) -> Iterator[str]:
    """Say how to make room for a number that has left its ``Range``. The error itself has the position."""
    for verdict in result.verdicts:
        error = verdict.trace.fault if verdict.outcome is Outcome.MODEL_ERROR and verdict.trace is not None else None
        if isinstance(error, OutOfRange) and Traits.of(result.model).has_editable_rules:
            wider = f"Range({min(error.type.least, error.number)}, {max(error.type.most, error.number) + 1})"
            yield (
                f"{error.type} cannot hold {error.number}. If that value is intended, declare the number with at "
                f"least {wider}; if it has no limit, declare it as int"
            )
