"""Tells which clocks the compiled steps of a model read."""

from collections.abc import Iterator

from conclave.language.faults.clocks import Clocks
from conclave.language.model import Model
from conclave.semantics.compiler.access_log import AccessLog, Call
from conclave.verdicts.knowledge.assumptions import compile_small


def clocks_read(model: Model) -> set[str]:
    """Return "now", "monotonic", both or neither. A branch that the parameters rule out reads no clock."""
    return {clock for compiled in compile_small(model) for step in compiled.steps for clock in _clocks_in(step.log)}


def _clocks_in(log: AccessLog) -> Iterator[str]:
    for call in (entry for entry in log if isinstance(entry, Call)):
        if call.function in (Clocks.now, Clocks.monotonic):
            yield call.function.__name__
        yield from _clocks_in(call.log)
