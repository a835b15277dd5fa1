"""Chooses the length of a tick: the greatest common factor of all durations, so that their unit costs nothing.

Every constraint on time is a closed interval whose ends are multiples of that factor. Rounding all times of a run
down to such multiples therefore gives a run with the same steps, and ticks miss none. Nothing is ever rounded to a
longer tick: a margin of one unit may be the very question.
"""

from collections.abc import Collection
from fractions import Fraction
from math import gcd, lcm
from typing import Any

from conclave.base.errors import UsageError
from conclave.base.exact import Time, as_fraction, exact
from conclave.language.timeouts.parameters import (
    AUTOMATIC,
    LATENCY,
    LONGEST_STALL,
    RESOLUTION,
    outage_limit,
    start_window,
)
from conclave.language.timers import has_instants


def common_factor(times: Collection[Time]) -> Fraction:
    """Return the longest time that divides all; 1 if all are 0."""
    fractions = [*map(as_fraction, times)]
    return Fraction(gcd(*(f.numerator for f in fractions)) or 1, lcm(*(f.denominator for f in fractions)))


def choose_resolution(model: Any, durations: Collection[float]) -> Time:
    """Return the length of a tick in the author's unit."""
    parameters = model.parameters
    numbers = {*durations, parameters[LATENCY], parameters[LONGEST_STALL], outage_limit(model) or 0}
    numbers.add(start_window(model))
    if hasattr(type(model), "spend_drift"):
        numbers.add(max(parameters["drift"], 0))
    has_unit_ticks = model._timers or has_instants(model)
    if has_unit_ticks:
        numbers.add(1)  # rules compute with the value of a ``Timer`` or a clock, so it has to take every number
    common = exact(common_factor(numbers))

    given = exact(parameters[RESOLUTION])
    if has_unit_ticks and (given or common) < 1:
        kind = "a Timer" if model._timers else "an Instant"
        raise UsageError(f"a model with {kind} has ticks of 1: give all times as whole numbers, in a smaller unit")
    if given == AUTOMATIC:
        return common
    if has_instants(model) and given != 1:
        raise UsageError(f"{RESOLUTION}= does not work with an Instant, since a clock shows every unit: leave it out")
    if any(numbers) and common % given:
        raise UsageError(f"{RESOLUTION}={given} does not divide all durations: give a factor of {common}")
    return given
