"""Finds the variables that a run depends on but never changes, whose initial values a report must show.

The test is dynamic: the interpreter repeats each step with other values of the variable.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from itertools import islice

from conclave.language.types import MapType, Plain, Type
from conclave.runs.interpreter import Interpreter
from conclave.runs.trace import Trace, TraceStep

_MAX_STEPS = 40
"""Number of steps, from the start of the run, that are repeated."""

_MAX_ALTERNATIVES = 3
"""Number of alternative values that are tried per variable."""


def needed_values(trace: Trace, names: Collection[str]) -> set[str]:
    """Return those of the unchanging variables ``names`` whose value affects some step of the run."""
    interpreter = Interpreter(trace.model)
    needed = set()
    for index, (name, typ) in enumerate(trace.model.variables.items()):
        values = list(islice(_alternatives(typ, trace.initial[index]), _MAX_ALTERNATIVES)) if name in names else []
        if any(_affects_step(interpreter, step, index, value) for step in trace.steps[:_MAX_STEPS] for value in values):
            needed.add(name)
    return needed


def _alternatives(typ: Type, value: Plain) -> Iterator[Plain]:
    """Yield other values of the type. For a map, every element differs."""
    if isinstance(typ, MapType):
        yield from zip(*(_alternatives(typ.element_type, part) for part in value), strict=False)
    else:
        yield from (candidate for candidate in typ.values() if candidate != value)


def _affects_step(interpreter: Interpreter, step: TraceStep, index: int, value: Plain) -> bool:
    """Return whether the step has another outcome if variable ``index`` is set to ``value``."""
    before = (*step.before[:index], value, *step.before[index + 1 :])
    outcome = interpreter.perform(before, step.step)
    if outcome is None or outcome.state is None or step.state is None:
        return outcome is None or (outcome.state is None) != (step.state is None)
    after = (*outcome.state[:index], step.state[index], *outcome.state[index + 1 :])
    return after != step.state or outcome.sent != step.sent
