"""Proposes the nearest value of a parameter with which the race of a counterexample cannot be lost."""

from collections.abc import Iterator
from contextlib import suppress
from fractions import Fraction
from math import ceil, log10

from conclave.base.errors import ConclaveError
from conclave.base.exact import Time, as_fraction, exact, exact_text, is_rounded
from conclave.checking.advice.suggestion import Suggestion
from conclave.checking.advice.timing import counterfactual_of
from conclave.checking.shrinking.changes import Change
from conclave.checking.timing.lost_races import Race, lost_race
from conclave.checking.timing.sums import LATE_MESSAGE, LATENCY, REST, Wait
from conclave.language.model import Model
from conclave.language.timeouts.parameters import LONGEST_STALL, RESOLUTION, START_WITHIN, TIME_PARAMETERS, start_window
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace import Trace


def change_setting(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if not timing_of(trace.model).has_durations or verdict.property == TIME_LIMIT:
        return
    # A trial tests the setting, so a replay is needed only to find the race with a message that stops no timer.
    race = lost_race(trace, verdict.property) or lost_race(trace, verdict.property, counterfactual_of(verdict, trace))
    if race is None:
        return
    found = dict(_settings(trace.model, race))
    has_stall = any(one.name == LATE_MESSAGE for one in race.late)
    if not found or (has_stall and not trace.model.parameters[LONGEST_STALL]):  # the default grows with any setting
        return
    # A little more patience costs the least, but much more would slow down every failover.
    factors = {name: value / trace.model.parameters[name] for name, value in found.items()}
    name = max(found, key=lambda name: (1 < factors[name] <= 2, factors[name] < 1))
    label = f"{name}={exact_text(found[name])}"
    text = f"{label} just avoids this race; real clocks and delays need a further margin"
    yield Suggestion(text, Change(((name, found[name]),)), label, is_guess=True)


def _settings(model: Model, race: Race) -> Iterator[tuple[str, Time]]:
    """Binding the model with a larger value shows how a parameter enters the two sums."""
    tick = timing_of(model).resolution
    unit = tick if model.parameters[RESOLUTION] else _decimal_step(tick)
    deficit = -_margin(model, race)
    for name in model.declared_parameters:
        value = model.parameters[name]
        if (
            name in ("n", *TIME_PARAMETERS)
            or (name == START_WITHIN and start_window(model))
            or isinstance(value, bool)
            or not isinstance(value, int | float)
            or value <= 0
        ):
            continue
        with suppress(ConclaveError, KeyError):  # the model may refuse the value, or have other timers with it
            if gain := _margin(Change(((name, exact(value + unit)),)).bind(model), race) + deficit:
                distance = (as_fraction(deficit) // abs(as_fraction(gain)) + 1) * unit
                if gain > 0 or distance < value:
                    yield name, exact(value + distance if gain > 0 else value - distance)


def _decimal_step(tick: Time) -> Time:
    """Return a step for a value that the user has to type: 0.1 for a tick of 1/30."""
    if tick >= 1 or not is_rounded(tick):
        return min(tick, 1)
    return exact(Fraction(10) ** ceil(log10(tick)))


def _margin(model: Model, race: Race) -> Time:
    """Return by how much the harm at its earliest follows the remedy at its latest."""
    return sum(_range(model, one)[0] for one in race.early) - sum(_range(model, one)[1] for one in race.late)


def _range(model: Model, wait: Wait) -> tuple[Time, Time]:
    timing = timing_of(model)
    if wait.name == LATENCY:
        return 0, timing.latency * timing.resolution
    if wait.timer is None:
        return 0 if wait.name.startswith(REST) else wait.length, wait.length
    duration = timing.timers[wait.name, *(key.value for key in wait.timer.arguments)].duration
    if duration is None:
        return wait.length, wait.length
    return duration.shortest * timing.resolution, duration.longest * timing.resolution
