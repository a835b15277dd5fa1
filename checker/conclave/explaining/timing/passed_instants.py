"""Finds the ``Instant`` for which a run has waited, so that a sum of durations can name it.

A guard such as ``self.now() >= self.expires[i]`` ends a wait without naming a timer. Rather than read the guard, this
module tries it: it moves each stored instant a tick later, and sees whether the state then looks different.
"""

from contextlib import suppress

from conclave.base.errors import ModelFault
from conclave.language.instants import map_instants
from conclave.language.model import Model, State
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.timer_waits import leadership
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.verdicts.timing.stored_readings import StoredReading, stored_readings


def origin_of_passed_instant(interpreter: Interpreter, trace: Trace, wait: TraceStep) -> tuple[int, str] | None:
    """Return the number of the step that has stored the instant which a wait passes, and its variable."""
    states = trace.states[: wait.number + 1]
    passed = passed_instant(interpreter, states[-1])
    if passed is None:
        return None
    stored_at = next(k for k, state in enumerate(states) if passed in stored_readings(trace.model, state))
    return stored_at, passed.variable


def passed_instant(interpreter: Interpreter, state: State) -> StoredReading | None:
    """Return a variable and its instant: if that were a tick later, a state would have other leaders or steps."""
    model = interpreter.model
    with suppress(ModelFault):  # no run need reach a state with a moved instant, so the model may fail in it
        actual = _observation(interpreter, state)
        for name, instant in stored_readings(model, state):
            if _observation(interpreter, with_moved_instant(model, state, name, instant, 1)) != actual:
                return StoredReading(name, instant)
    return None


def with_moved_instant(model: Model, state: State, name: str, instant: int, delay: int) -> State:
    """Return the state in which each occurrence of ``instant`` in the variable ``name`` is ``delay`` ticks later."""
    values = dict(zip(model.variables, state, strict=True))
    values[name] = map_instants(model.variables[name], values[name], lambda one: one + delay if one == instant else one)
    return tuple(values.values())


def _observation(interpreter: Interpreter, state: State) -> object:
    return interpreter.evaluate(leadership, state), interpreter.enabled_steps(state)
