"""Finds a number that keeps growing while timers are out of phase.

Periods of 1000 and 2510 repeat only after hundreds of steps, so ``find_pump`` sees no loop. This file continues the
run instead: it takes the same steps in turn, each when the timers allow it. The result is a guess, on which only a
bound depends that the verdict names.
"""

from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from itertools import chain

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault, ModelMistake
from conclave.language.data.sizes import (
    INITIAL_SIZE,
    INT_SIZE,
    INTERPRETER_CAPACITY,
    NEGATIVE_INT_SIZE,
    Size,
    with_large_sizes,
)
from conclave.language.model import Model, State
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter, instance_arguments
from conclave.semantics.interpreter.number_slots import slot_values
from conclave.semantics.interpreter.waiting import due_steps, prolonged
from conclave.semantics.traces.pumping import INT_BITS, MAX_VALUE, SHORT_CLIMB, Climb, constants_of
from conclave.semantics.traces.trace import Trace

_MIN_RISES = INITIAL_SIZE
"""A number that has risen less often in the run more likely counts nodes or votes."""
_MAX_RISES = 4 * SHORT_CLIMB
"""The run goes on past the constants that so many rises reach. A search up to a later end would take minutes."""


def find_timed_growth(trace: Trace, size: Size) -> Climb | None:
    """Return the number that rises most often in a run that has overflowed an ``int``, unless it soon stops rising."""
    is_timed = any(entry.rule.timing is Pace.TICK for entry in trace)
    if not is_timed or size.name not in (INT_SIZE, NEGATIVE_INT_SIZE):
        return None
    peaks = _Peaks(trace.model, size)
    for state in trace.states:
        peaks.add(state)
    if not any(len(values) > _MIN_RISES for values in peaks.of.values()):
        return None

    with suppress(ModelFault, ModelMistake):  # the search reports these
        model = peaks.model = with_large_sizes(trace.model, INTERPRETER_CAPACITY, INT_BITS)
        constants = constants_of(model, model.rules)
        idle_steps = 0
        for state in _continued(model, trace):
            risen = peaks.add(state)
            for name in risen:
                if _has_no_near_end(peaks.of[name], constants):
                    first = next(value for value in peaks.of[name] if value >= INITIAL_SIZE)
                    return Climb(name, first + 1, None)
            idle_steps = 0 if risen else idle_steps + 1
            if idle_steps > len(trace.steps):
                break
    return None


class _Peaks:
    """The record values of each variable or field, from 0 on. For the size of negative numbers, their magnitudes."""

    def __init__(self, model: Model, size: Size) -> None:
        self.model = model
        self._sign = 1 if size.name == INT_SIZE else -1
        self.of = defaultdict[str, list[int]](lambda: [0])

    def add(self, state: State) -> list[str]:
        """Return the names that have a new record."""
        risen = []
        for slot, value in slot_values(self.model, state):
            if self._sign * value > self.of[slot.name][-1]:
                self.of[slot.name].append(self._sign * value)
                risen.append(slot.name)
        return risen


def _has_no_near_end(peaks: list[int], constants: set[int]) -> bool:
    if peaks[-1] > MAX_VALUE:
        return True
    rises = len(peaks) - 1
    if rises <= SHORT_CLIMB:
        return False
    rate = (peaks[-1] - peaks[1]) / (rises - 1)
    reach = peaks[-1] + rate * (_MAX_RISES - rises)
    return not any(peaks[-2] <= constant <= reach for constant in constants)


def _continued(model: Model, trace: Trace) -> Iterator[State]:
    """Yield further states. Of the steps in the run's second half, the enabled one that has waited longest is next."""
    interpreter = Interpreter(model)
    rules = {rule.name: rule for rule in model.rules}

    def action_of(step: Step) -> Step:
        """Return a step without its message, or a wait without its length."""
        rule = rules[step.rule]
        return Step(rule.name, () if rule.timing is Pace.TICK else instance_arguments(rule, step))

    def steps_of(action: Step, state: State) -> Iterator[Step]:
        for step in interpreter.steps(state, [rules[action.rule]]):
            if action_of(step) == action:
                yield prolonged(interpreter, state, step)

    queue: list[Step] = []

    def move_to_back(step: Step) -> None:
        action = action_of(step)
        if action in queue:
            queue.remove(action)
        queue.append(action)

    completed = len(trace.states) - 1
    for entry in trace.steps[completed // 2 : completed]:
        move_to_back(entry.step)

    state = trace.states[-1]
    while True:
        check_deadlines()
        steps = chain(*(steps_of(action, state) for action in queue), due_steps(interpreter, state))
        outcome = next(filter(None, (interpreter.perform(state, step) for step in steps)), None)
        if outcome is None or outcome.state is None:
            return
        move_to_back(outcome.step)
        state = outcome.state
        yield state
