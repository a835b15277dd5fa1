"""Turns durations on the clocks of processes into real time, as the ``ClockSetting`` of a model's variant says.

*Widened* durations allow every length that a drifting clock can give them, rounded outwards to whole ticks. Such a
model has all real runs and more, since two timers of one clock drift independently. With *fixed* rates, the tick is so
short that nothing is rounded, and every run is real. A ``Timer`` or an ``Instant`` fixes the tick, though; see
``timer_clocks.py``.
"""

from collections.abc import Mapping
from fractions import Fraction
from math import ceil
from typing import Any

from conclave.base.errors import UsageError
from conclave.base.exact import Time, as_fraction, exact
from conclave.language.data.variant import ClockSetting, variant_of
from conclave.language.timeouts.clock import Stretch
from conclave.language.timeouts.parameters import RESOLUTION
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.resolution import common_factor
from conclave.language.timeouts.waits import has_drifting_timers

SHARED_CLOCK = "the environment"
"""The clock of the timers that belong to no process, such as the expiry of a row."""

_WIDENED_TICKS = 500_000
"""At most so many make the longest duration. That leaves room for longer stalls, and for the tick of near ties."""


def drifting_resolution(model: Any, exact_tick: Time, unit: Fraction, longest_time: Time) -> Time:
    """Return the length of a tick, given the one with exact clocks. ``unit`` divides all durations."""
    if has_drifting_timers(model):
        return exact_tick
    setting = _setting_of(model)
    tick = as_fraction(exact_tick)
    is_given = bool(model.parameters[RESOLUTION])
    if setting.rates is not None:
        tick = common_factor([tick, *(unit / rate for _, rate in setting.rates if rate != 1)])
        if is_given and tick != as_fraction(exact_tick):
            raise UsageError(f"{RESOLUTION}={exact_tick} is too coarse for the rates of these clocks: leave it out")
    elif setting.halves_drift:
        tick = common_factor([tick, Fraction(model.parameters["drift"], 2)])
    elif drift_rate_of(model) and not is_given:
        longest = as_fraction(max(longest_time, exact_tick))
        while 10 * longest <= _WIDENED_TICKS * tick:
            tick /= 10
    return exact(tick if is_given else tick / variant_of(model).tick_parts)


def stretch_of(model: Any, clock: str, is_node: bool, resolution: Time) -> Stretch:
    """Return how the durations on the clock of this name become real time."""
    setting = _setting_of(model)
    if setting.rates is not None:
        factor = 1 / dict(setting.rates).get(clock, Fraction(1))
        if not has_drifting_timers(model):
            return Stretch(factor, factor)
        # Zones then only propose runs, and the interpreter counts each timeout on its own clock.
        return Stretch(factor, factor, may_round=True) if variant_of(model).is_control else Stretch()
    if setting.halves_drift:
        return Stretch(slack=slack_of_real_time(model, resolution))
    if setting.replaces_drift:
        return Stretch(slack=exact(model.parameters["drift"]) // resolution if is_node else 0)
    rate = drift_rate_of(model)
    return Stretch(1 / (1 + rate), 1 / (1 - rate))


def slack_of_real_time(model: Any, resolution: Time) -> int:
    """Return the ticks by which latencies, stalls and outages are widened; see ``ClockSetting.halves_drift``."""
    return int(exact(model.parameters["drift"]) // (2 * resolution)) if _setting_of(model).halves_drift else 0


def on_slowest_clock(model: Any, time: Time, exact_tick: Time) -> Time:
    """Return the real time that a wait takes at most, rounded up to the tick of exact clocks."""
    if not drift_rate_of(model):
        return time
    return ceil(as_fraction(time) / (1 - drift_rate_of(model)) / as_fraction(exact_tick)) * exact_tick


def clock_name(process: str, is_node: bool) -> str:
    return f"node {process}" if is_node else process


def fixed_rates(model: Any) -> Mapping[str, Fraction]:
    """Return the rate of each clock, if the model has a ``drift_rate`` and fixes them."""
    return dict(_setting_of(model).rates or ()) if drift_rate_of(model) else {}


def _setting_of(model: Any) -> ClockSetting:
    return variant_of(model).clocks or ClockSetting()
