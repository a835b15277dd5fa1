"""Explicit-state searches of the smallest instances: they test a proof for every n, and refute what has none."""

from collections.abc import Sequence

from conclave.base.deadline import Cause, Deadline, GaveUp
from conclave.base.errors import ConclaveError, ModelMistake
from conclave.checking.run_engine import dispatch
from conclave.language.model import Model
from conclave.runs.engine_names import EXPLORER
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Verdict

MAX_NODES = 4

SECONDS_PER_INSTANCE = 0.5

MAX_STATES = 20_000
"""Limit of a search for a counterexample. Once an instance exceeds it, larger ones are not tried."""


def small_counterexamples(request: Request, names: Sequence[str]) -> dict[str, Verdict]:
    """Map each property that a small instance violates to its verdict in the smallest such instance."""
    from conclave.audit.discrepancy import AuditError

    found: dict[str, Verdict] = {}
    for n in range(1, MAX_NODES + 1):
        remaining = [name for name in names if name not in found]
        if not remaining or request.deadline.remaining == 0:
            break

        try:
            small = type(request.model)(**{**request.model.parameters, "n": n})
            verdicts = search_instance(request, small, remaining)
        except AuditError:
            raise
        except GaveUp:
            break
        except ConclaveError:  # the model may reject this number of nodes
            continue

        found |= {v.property: v for v in verdicts if v.outcome is Outcome.VIOLATED and v.trace is not None}
        if any(verdict.cause in (Cause.TIME, Cause.MEMORY, Cause.INTERRUPT) for verdict in verdicts):
            break

    return found


def search_instance(request: Request, small: Model, names: Sequence[str]) -> list[Verdict]:
    """Return the explorer's verdicts, skipping properties that it cannot check, such as lemmas with ``ever``."""
    search = Request(
        model=small,
        name=request.name,
        properties=names,
        memory=request.memory,
        deadline=request.deadline,
        threads=1,
        max_states=MAX_STATES,
    )
    try:
        return [verdict for verdict in dispatch(search, EXPLORER).verdicts if verdict.property in names]
    except ModelMistake:
        if len(names) <= 1:
            return []
        # One such property spoils the whole search, so each gets its own.
        return [verdict for name in names for verdict in search_instance(request, small, [name])]


def small_violations(model: Model, names: Sequence[str]) -> dict[str, int]:
    """Map each property that a small instance violates to the smallest such number of nodes."""
    from conclave.audit.discrepancy import AuditError

    smallest: dict[str, int] = {}
    for n in range(1, MAX_NODES + 1):
        try:
            small = type(model)(**{**model.parameters, "n": n})
            for name in _violated(small, names):
                smallest.setdefault(name, n)
        except AuditError:
            raise
        except ConclaveError:  # the model may reject this number of nodes
            continue
    return smallest


def _violated(model: Model, names: Sequence[str]) -> Sequence[str]:
    """Return the violated properties, skipping those that refer to earlier states, which the search cannot check.

    The search observes its own deadline. No alarm is set, because the caller continues afterwards.
    """
    try:
        request = Request(model, properties=names, deadline=Deadline(SECONDS_PER_INSTANCE), threads=1)
        return [*dispatch(request, EXPLORER).violated]
    except GaveUp:
        return []
    except ModelMistake:
        if len(names) <= 1:
            return []
        return [violated for name in names for violated in _violated(model, [name])]
