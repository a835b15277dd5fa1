"""Tells which clocks the compiled steps of a model read."""

from collections.abc import Iterator

from conclave.checking.knowledge.assumptions import compile_small
from conclave.language.faults.clocks import Clocks
from conclave.language.model import Model
from conclave.language.timers import has_instants
from conclave.semantics.compiler.access_log import AccessLog, Call

WALL = Clocks.now.__name__
MONOTONIC = Clocks.monotonic.__name__


def clocks_read(model: Model) -> set[str]:
    """Return ``WALL``, ``MONOTONIC``, both or neither. A branch that the parameters rule out reads no clock."""
    if not has_instants(model):
        return set()
    return {clock for compiled in compile_small(model) for step in compiled.steps for clock in _clocks_in(step.log)}


def _clocks_in(log: AccessLog) -> Iterator[str]:
    for call in (entry for entry in log if isinstance(entry, Call)):
        if call.function in (Clocks.now, Clocks.monotonic):
            yield call.function.__name__
        yield from _clocks_in(call.log)
