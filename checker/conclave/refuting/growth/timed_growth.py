"""Finds a number that keeps growing while timers are out of phase.

Periods of 1000 and 2510 repeat only after hundreds of steps, so ``find_pump`` sees no loop. This file continues the
run instead: it takes the same steps in turn, each when the timers allow it. The result is a guess, on which only a
bound depends that the verdict names.
"""

from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from itertools import chain, islice

from conclave.base import budgets
from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault, ModelMistake
from conclave.language.data.sizes import (
    INITIAL_SIZE,
    INTERPRETER_CAPACITY,
    NEGATIVE_INT_SIZE,
    Size,
    with_large_sizes,
)
from conclave.language.model import Model, State
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import tick_of, ticks_of
from conclave.refuting.growth.pumping import INT_BITS, MAX_VALUE, SHORT_CLIMB, Climb, constants_of
from conclave.semantics.interpreter.interpreter import Interpreter, instance_arguments
from conclave.semantics.interpreter.number_slots import map_slots, slot_values
from conclave.semantics.interpreter.waiting import due_steps, prolonged
from conclave.semantics.traces.trace import Trace

_MIN_RISES = INITIAL_SIZE
"""A number that has risen less often in the run more likely counts nodes or votes."""
_MAX_RISES = 4 * SHORT_CLIMB
"""The run goes on past the constants that so many rises reach. It jumps to each later one, which is faster."""
_SHORT_JUMP = 1 + 64 / SHORT_CLIMB
"""Times the length of the run. 64 rises exceed the usual gaps between related numbers, such as a window."""


def find_timed_growth(trace: Trace, size: Size) -> Climb | None:
    """Return the number that rises most often in a run that has overflowed an ``int``, unless it soon stops rising."""
    is_timed = any(entry.rule.timing is Pace.TICK for entry in trace)
    if not is_timed or not size.is_int:
        return None
    peaks = _Peaks(trace.model, size)
    for state in trace.states:
        peaks.add(state)
    if not any(len(values) > _MIN_RISES for values in peaks.of.values()):
        return None

    with suppress(ModelFault, ModelMistake):  # the search reports these
        model = peaks.model = with_large_sizes(trace.model, INTERPRETER_CAPACITY, INT_BITS)
        return _Forecast(model, trace, peaks).climb()
    return None


class _Peaks:
    """The record values of each variable or field, from 0 on. For the size of negative numbers, their magnitudes."""

    def __init__(self, model: Model, size: Size) -> None:
        self.model = model
        self.sign = -1 if size.name == NEGATIVE_INT_SIZE else 1
        self.of = defaultdict[str, list[int]](lambda: [0])

    def add(self, state: State) -> list[str]:
        """Return the names that have a new record."""
        risen = []
        for slot, value in slot_values(self.model, state):
            if self.sign * value > self.of[slot.name][-1]:
                self.of[slot.name].append(self.sign * value)
                risen.append(slot.name)
        return risen


class _Forecast:
    """Continues a run past the constants and the timers that may stop a number while a search is still affordable."""

    def __init__(self, model: Model, trace: Trace, peaks: _Peaks) -> None:
        self._model = model
        self._trace = trace
        self._peaks = peaks
        self._constants = constants_of(model, model.rules)
        self._steps = len(trace.steps)
        self._earlier_ticks = sum(ticks_of(entry.step) for entry in trace if entry.rule.timing is Pace.TICK)
        self._ticks = 0
        """The time since the end of the trace, at which a timer may just have started."""

    def climb(self) -> Climb | None:
        tick = tick_of(self._model).name
        idle_steps = 0
        for step, state in _continued(self._model, self._trace, self._trace.states[-1]):
            self._steps += 1
            self._ticks += ticks_of(step) if step.rule == tick else 0
            risen = self._peaks.add(state)
            for name in filter(self._has_no_near_end, risen):
                first = next(value for value in self._peaks.of[name] if value >= INITIAL_SIZE)
                return None if self._has_far_end(name, state) else Climb(name, first + 1, None)
            idle_steps = 0 if risen else idle_steps + 1
            if idle_steps > len(self._trace.steps):
                break
        return None

    def _has_no_near_end(self, name: str) -> bool:
        """Any number that reaches a constant may stop this one, and so may a timer."""
        peaks = self._peaks.of[name]
        if peaks[-1] > MAX_VALUE:
            return True
        rises = len(peaks) - 1
        if rises <= SHORT_CLIMB:
            return False
        latest = (self._earlier_ticks + self._ticks) * budgets.AFFORDABLE_DEPTH / self._steps
        if any(self._ticks <= ticks <= latest for ticks in timing_of(self._model).waits.values()):
            return False
        climbing = (values for values in self._peaks.of.values() if len(values) > _MIN_RISES)
        return rises > _MAX_RISES or not any(self._constants_ahead(one, _MAX_RISES / rises) for one in climbing)

    def _has_far_end(self, name: str, state: State) -> bool:
        peaks = self._peaks.of[name]
        if peaks[-1] > MAX_VALUE:
            return False
        factor = budgets.AFFORDABLE_DEPTH / self._steps
        if not all(self._passes(name, state, constant) for constant in self._constants_ahead(peaks, factor)):
            return True

        # A computed end is no constant. A short jump shows whether jumping itself stops the number.
        farthest = _reach(peaks, factor)
        if not peaks[-1] < farthest <= MAX_VALUE or self._passes(name, state, farthest):
            return False
        return self._passes(name, state, _reach(peaks, _SHORT_JUMP))

    def _constants_ahead(self, peaks: list[int], factor: float) -> list[int]:
        """Return the constants that a number reaches if the run gets ``factor`` times as long."""
        reach = _reach(peaks, factor)
        return [constant for constant in self._constants if peaks[-2] <= constant <= reach]

    def _passes(self, name: str, state: State, constant: int) -> bool:
        """Return whether a number goes on rising after it has been moved to just below a constant."""
        peaks = self._peaks.of[name]
        sign = self._peaks.sign
        stride = peaks[-1] - peaks[-2]
        margin = _MIN_RISES * stride
        shift = sign * max(constant - margin - peaks[-1], 0) // stride * stride
        moved = map_slots(self._model, state, lambda slot, value: value + shift if slot.name == name else value)
        for _, later in islice(_continued(self._model, self._trace, moved), self._steps):
            values = (sign * value for slot, value in slot_values(self._model, later) if slot.name == name)
            if any(value > constant + margin for value in values):
                return True
        return False


def _reach(peaks: list[int], factor: float) -> int:
    return int(peaks[1] + factor * (peaks[-1] - peaks[1]))


def _continued(model: Model, trace: Trace, state: State) -> Iterator[tuple[Step, State]]:
    """Go on from a state. Of the steps in the run's second half, the enabled one that has waited longest is next."""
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

    while True:
        check_deadlines()
        steps = chain(*(steps_of(action, state) for action in queue), due_steps(interpreter, state))
        outcome = next(filter(None, (interpreter.perform(state, step) for step in steps)), None)
        if outcome is None or outcome.state is None:
            return
        move_to_back(outcome.step)
        state = outcome.state
        yield outcome.step, state
