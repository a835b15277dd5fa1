"""Chooses the length of a tick: the greatest common factor of all durations, so that their unit costs nothing.

Every constraint on time is a closed interval whose ends are multiples of that factor. Rounding all times of a run
down to such multiples therefore gives a run with the same steps, and ticks miss none. Nothing is ever rounded to a
longer tick: a margin of one unit may be the very question.
"""

from collections.abc import Collection
from fractions import Fraction
from math import gcd, lcm
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake, Position, UsageError, with_position
from conclave.base.exact import Time, as_fraction, exact, exact_text, marked_text
from conclave.language.data.variant import variant_of
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.timeouts.parameters import (
    AUTOMATIC,
    LATENCY,
    LONGEST_OUTAGE,
    LONGEST_STALL,
    RESOLUTION,
    START_WITHIN,
    outage_limit,
    start_window,
)
from conclave.language.timeouts.suspend_parameters import SUSPEND_LENGTH, given_length
from conclave.language.timers import has_instants


class NamedTime(NamedTuple):
    """A time in the author's unit, with the name and the line by which a message points to it."""

    name: str
    value: Time
    position: Position | None

    @property
    def denominator(self) -> int:
        return as_fraction(self.value).denominator

    def __str__(self) -> str:
        return with_position(f"{self.name} is {marked_text(exact(self.value))}", self.position)


def parameter_position(model: Any, name: str) -> Position | None:
    """Return the line that declares a parameter, if the model has one."""
    return getattr(model.declared_parameters.get(name), "position", None)


def time_parameters(model: Any) -> list[NamedTime]:
    """Return the parameters that a tick must divide."""
    times = {name: model.parameters[name] for name in (LATENCY, LONGEST_STALL)}
    times |= {LONGEST_OUTAGE: outage_limit(model) or 0, START_WITHIN: start_window(model)}
    if hasattr(type(model), "spend_drift"):
        if "drift" not in model.parameters:
            problem = "drift is a parameter of every model with after=, but is something else here"
            raise ModelMistake(problem, "write drift = Param(0), or choose another name", class_position(type(model)))
        times["drift"] = max(model.parameters["drift"], 0)
    lengths = ((SUSPEND_LENGTH, length) for length in (given_length(model), *variant_of(model).suspend_lengths))
    return [NamedTime(name, value, parameter_position(model, name)) for name, value in (*times.items(), *lengths)]


def finest_time(times: Collection[NamedTime]) -> NamedTime:
    """Return the time whose digits ask for the shortest tick."""
    return max(times, key=lambda time: time.denominator)


def common_factor(times: Collection[Time]) -> Fraction:
    """Return the longest time that divides all; 1 if all are 0."""
    fractions = [*map(as_fraction, times)]
    return Fraction(gcd(*(f.numerator for f in fractions)) or 1, lcm(*(f.denominator for f in fractions)))


def choose_resolution(model: Any, times: Collection[NamedTime]) -> Time:
    """Return the length of a tick in the author's unit."""
    parameters = model.parameters
    numbers = {time.value for time in times}
    has_unit_ticks = model._timers or has_instants(model)
    if has_unit_ticks:
        numbers.add(1)  # rules compute with the value of a ``Timer`` or a clock, so it has to take every number
    common = exact(common_factor(numbers))

    given = exact(parameters[RESOLUTION])
    if has_unit_ticks and (given or common) < 1:
        kind = "a Timer" if model._timers else "an Instant"
        fraction = finest_time(times) if common < 1 else NamedTime(RESOLUTION, given, None)
        remedy = "give all times as whole numbers, in a smaller unit"
        raise UsageError(f"{fraction}, but a model with {kind} has ticks of 1: {remedy}")
    if given == AUTOMATIC:
        return common
    if has_instants(model) and given != 1:
        raise UsageError(f"{RESOLUTION}= does not work with an Instant, since a clock shows every unit: leave it out")
    if any(numbers) and common % given:
        raise UsageError(f"{RESOLUTION}={given} does not divide all durations: give a factor of {exact_text(common)}")
    return given
