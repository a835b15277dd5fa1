"""Finds how long the model's own Python keeps giving the same answers while its timers count down.

The code runs once, on *readings* in place of the running timers. A reading is a number that knows how a tick changes
it. Each comparison notes after how many ticks its result changes, and any other use of a reading notes a single tick.
Until the first of these, the code takes the same path. Nothing here relies on the compiler or on the zones.
"""

import operator
from collections.abc import Iterable
from typing import Any

from conclave.language.instants import clock_variables, map_instants, map_state
from conclave.language.model import Model, State
from conclave.language.timeouts.waits import own_timers
from conclave.language.timers import is_held
from conclave.semantics.interpreter.int_proxy import Comparison, IntProxy, by_value, first_change


class Readings:
    """``state`` has a reading for each running timer, and for each clock.

    steady_ticks: the ticks until a timer expires, or a use of a reading so far has another result; None if never.
    """

    def __init__(self, model: Model, state: State) -> None:
        self.steady_ticks: int | None = None
        values = dict(zip(model.variables, state, strict=True))
        leaves: dict[str, list[Any]] = {}
        for timer in own_timers(model):
            if is_held(values, timer):
                continue
            name = timer.variable
            if name not in leaves:
                leaves[name] = [*model.variables[name].split(values[name])]
            if left := leaves[name][timer.leaf]:
                self.note(left)
                leaves[name][timer.leaf] = _Reading(left, -1, self)
        values |= {name: model.variables[name].join(parts) for name, parts in leaves.items()}
        for name in clock_variables(model):
            values[name] = map_instants(model.variables[name], values[name], lambda now: _Reading(now, 1, self))
        self.state: State = tuple(values.values())

    def note(self, ticks: int) -> None:
        """Note that something changes with the last of so many ticks."""
        self.steady_ticks = min(ticks, self.steady_ticks or ticks)

    def note_value(self) -> None:
        """Note a use of a reading that is no comparison."""
        self.note(1)


class ShiftedReadings(Readings):
    """``state`` has a reading for each instant that a loop advances. ``shifts`` are in the order of ``map_state``."""

    def __init__(self, model: Model, state: State, shifts: Iterable[int]) -> None:
        self.steady_ticks = None
        remaining = iter(shifts)
        self.state = map_state(model, state, lambda instant: _Reading(instant, 1, self) if next(remaining) else instant)

    def note_value(self) -> None:
        """Ignore it. A link sorts its messages by value, and a model that uses the value of an instant is refused."""


class _Reading(IntProxy):
    """The number ``value`` + ``slope`` * t, after t further ticks."""

    __slots__ = ("readings", "slope", "value")

    def __init__(self, value: int, slope: int, readings: Readings) -> None:
        self.value = value
        self.slope = slope
        self.readings = readings

    def _with(self, value: int, slope: int) -> Any:
        return _Reading(value, slope, self.readings) if slope else value

    def __index__(self) -> int:
        self.readings.note_value()
        return self.value

    def __add__(self, other: Any) -> Any:
        if type(other) is _Reading:
            return self._with(self.value + other.value, self.slope + other.slope)
        return self._with(self.value + other, self.slope) if isinstance(other, int) else int(self) + other

    def __mul__(self, other: Any) -> Any:
        return self._with(self.value * other, self.slope * other) if type(other) is int else int(self) * other

    def _compare(self, compare: Comparison, other: Any) -> bool:
        if type(other) is _Reading:
            gap = self.value - other.value
            slope = self.slope - other.slope
        elif isinstance(other, int):
            gap = self.value - other
            slope = self.slope
        else:
            return compare(self.value if other is None else int(self), other)

        if slope and (ticks := first_change(compare, gap, slope)):
            self.readings.note(ticks)
        return compare(gap, 0)

    __hash__ = by_value(hash)
    __repr__ = by_value(repr)
    __floordiv__ = by_value(operator.floordiv)
    __mod__ = by_value(operator.mod)
