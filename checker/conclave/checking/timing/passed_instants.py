"""Finds the ``Instant`` for which a run has waited, so that a sum of durations can name it."""

from contextlib import suppress
from functools import partial

from conclave.base.errors import ModelFault
from conclave.language.instants import is_reading, map_instants
from conclave.language.model import Model, State
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.timer_waits import leadership
from conclave.semantics.traces.trace import Trace, TraceStep


def origin_of_passed_instant(interpreter: Interpreter, trace: Trace, wait: TraceStep) -> tuple[int, str] | None:
    """Return the number of the step that has stored the instant, and its variable.

    If that instant were a tick later, the wait would end with other leaders or enabled steps.
    """
    model = trace.model
    states = trace.states[: wait.number + 1]
    with suppress(ModelFault):
        actual = _observation(interpreter, states[-1])
        for name, instant in stored_readings(model, states[-1]):
            values = dict(zip(model.variables, states[-1], strict=True))
            values[name] = map_instants(model.variables[name], values[name], partial(_postponed, instant))
            if _observation(interpreter, tuple(values.values())) != actual:
                holders = (k for k, state in enumerate(states) if (name, instant) in stored_readings(model, state))
                return next(holders), name
    return None


def stored_readings(model: Model, state: State) -> list[tuple[str, int]]:
    """Return the readings in the author's variables, each with the name of its variable."""
    readings: list[tuple[str, int]] = []
    for (name, typ), value in zip(model.variables.items(), state, strict=True):
        if name in model.declared_variables and name not in model.networks:
            instants: list[int] = []
            map_instants(typ, value, instants.append)
            readings += ((name, instant) for instant in instants if is_reading(instant))
    return readings


def _postponed(chosen: int, instant: int) -> int:
    return instant + 1 if instant == chosen else instant


def _observation(interpreter: Interpreter, state: State) -> object:
    return interpreter.evaluate(leadership, state), interpreter.enabled_steps(state)
