"""Finds the ``Instant`` for which a run has waited, so that a sum of durations can name it."""

from contextlib import suppress

from conclave.base.errors import ModelFault
from conclave.language.instants import is_reading, map_instants
from conclave.language.model import Model, State
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.timer_waits import leadership
from conclave.semantics.traces.trace import Trace, TraceStep


def origin_of_passed_instant(interpreter: Interpreter, trace: Trace, wait: TraceStep) -> tuple[int, str] | None:
    """Return the number of the step that has stored the instant which a wait passes, and its variable."""
    states = trace.states[: wait.number + 1]
    if passed := passed_instant(interpreter, states[-1]):
        return next(k for k, state in enumerate(states) if passed in stored_readings(trace.model, state)), passed[0]
    return None


def passed_instant(interpreter: Interpreter, state: State) -> tuple[str, int] | None:
    """Return a variable and its instant: if that were a tick later, a state would have other leaders or steps."""
    model = interpreter.model
    with suppress(ModelFault):
        actual = _observation(interpreter, state)
        for name, instant in stored_readings(model, state):
            if _observation(interpreter, with_moved_instant(model, state, name, instant, 1)) != actual:
                return name, instant
    return None


def with_moved_instant(model: Model, state: State, name: str, instant: int, delay: int) -> State:
    values = dict(zip(model.variables, state, strict=True))
    values[name] = map_instants(model.variables[name], values[name], lambda one: one + delay * (one == instant))
    return tuple(values.values())


def stored_readings(model: Model, state: State) -> list[tuple[str, int]]:
    """Return the readings in the author's variables, each with the name of its variable."""
    readings: list[tuple[str, int]] = []
    for (name, typ), value in zip(model.variables.items(), state, strict=True):
        if name in model.declared_variables and name not in model.networks:
            instants: list[int] = []
            map_instants(typ, value, instants.append)
            readings += ((name, instant) for instant in instants if is_reading(instant))
    return readings


def _observation(interpreter: Interpreter, state: State) -> object:
    return interpreter.evaluate(leadership, state), interpreter.enabled_steps(state)
