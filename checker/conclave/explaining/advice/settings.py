"""Proposes a value of a parameter, or else of a timeout, that just wins the contest of a counterexample.

The trial shows that this value holds. It does not show that no nearer one does, so the advice does not say so.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from fractions import Fraction
from math import ceil, floor, log10

from conclave.base.errors import ConclaveError
from conclave.base.exact import Time, as_fraction, exact, exact_text, is_rounded
from conclave.explaining.advice.suggestion import Suggestion
from conclave.explaining.advice.timing import counterfactual_of, is_editable, redecorated
from conclave.explaining.shrinking.changes import Change
from conclave.explaining.timing.lost_contests import Contest, lost_contest
from conclave.explaining.timing.sums import LATE_MESSAGE, LATENCY, REST, Wait, has_suspend, total
from conclave.language.classes.marks import mark_value
from conclave.language.model import Model
from conclave.language.timeouts.parameters import LONGEST_STALL, RESOLUTION, START_WITHIN, TIME_PARAMETERS, start_window
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import has_instants
from conclave.language.units import SECONDS, time_unit_of
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace import Trace


def change_setting(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if not timing_of(trace.model).has_durations or verdict.property == TIME_LIMIT:
        return
    # A trial tests the setting, so a replay is needed only to find the contest with a message that stops no timer.
    contest = lost_contest(trace, verdict.property)
    if contest is None:
        contest = lost_contest(trace, verdict.property, counterfactual_of(verdict, trace))
    if contest is None:
        return
    has_stall = any(one.name == LATE_MESSAGE for one in contest.late)
    if has_stall and not trace.model.parameters[LONGEST_STALL]:  # the default grows with any setting
        return

    sums = "" if has_suspend(trace) else contest.sentence
    if sums and len(result.with_traces) > 1:
        sums = f"in the run that violates {verdict.property}, {sums}"
    leases = dict(_longer_leases(trace.model, contest))
    found = leases or dict(_settings(trace.model, contest))
    if not found:
        yield from (Suggestion(change, label, sums) for change, label in _longer_timeouts(trace.model, contest))
        return
    # A little more patience costs the least, but much more would slow down every failover.
    factors = {name: value / trace.model.parameters[name] for name, value in found.items()}
    name = max(found, key=lambda name: (1 < factors[name] <= 2, factors[name] < 1))
    whole = _in_whole_seconds(trace.model, found[name], ceil)
    fallback = _setting(name, whole, sums) if leases and whole != found[name] else None  # the model may round it down
    yield _setting(name, found[name], sums, fallback)


def _setting(name: str, value: Time, sums: str, fallback: Suggestion | None = None) -> Suggestion:
    return Suggestion(Change(((name, value),)), f"{name}={exact_text(value)}", sums, fallback)


def _in_whole_seconds(model: Model, time: Time, rounding: Callable[[Fraction], int]) -> Time:
    """Round a time, as stores do with a lease. It stays as it is if the model has no unit."""
    unit = time_unit_of(type(model))
    return time if unit is None else exact(rounding(as_fraction(time) * SECONDS[unit]) / SECONDS[unit])


def _longer_timeouts(model: Model, contest: Contest) -> Iterator[tuple[Change, str]]:
    """Yield the edits of an ``after=`` that is written as a number, the timeout that expires last first."""
    if not is_editable(model):
        return
    unit = _unit(model)
    deficit = -_margin(model, contest)
    for name in dict.fromkeys(wait.name for wait in reversed(contest.early) if wait.timer):
        mark = mark_value(type(model), name)  # the timers of a late start and of faults are no methods
        after = None if mark is None else mark.after
        if not isinstance(after, int | float):
            continue
        with suppress(ConclaveError, KeyError):
            gain = _margin(redecorated(model, {name: {"after": exact(after + unit)}}).bind(model), contest) + deficit
            if gain > 0:
                longer = exact(after + (as_fraction(deficit) // as_fraction(gain) + 1) * unit)
                yield redecorated(model, {name: {"after": longer}}), f"after={exact_text(longer)} for {name}"


def _unit(model: Model) -> Time:
    tick = timing_of(model).resolution
    return tick if model.parameters[RESOLUTION] else _decimal_step(tick)


def _adjustable(model: Model) -> Iterator[tuple[str, Time]]:
    """Yield the parameters that may be durations of the algorithm, with their values."""
    for name in model.declared_parameters:
        value = model.parameters[name]
        is_of_environment = name in ("n", *TIME_PARAMETERS) or (name == START_WITHIN and start_window(model))
        if not is_of_environment and not isinstance(value, bool) and isinstance(value, int | float) and value > 0:
            yield name, value


def _longer_leases(model: Model, contest: Contest) -> Iterator[tuple[str, Time]]:
    """The wait for an ``Instant`` is no timer, and polls may fill it. So its parameter is known only by its value."""
    if not has_instants(model):
        return
    lengths = {total(contest.early), *(wait.length for wait in contest.early if wait.timer is None)}
    timers = {wait.length for wait in contest.early if wait.timer is not None}
    overlap = total(contest.late) - total(contest.early)
    # A step may lose a tie. A deadline in a variable has passed before any step of its instant.
    last = contest.late[-1]
    margin = 0 if last.timer is None and last.name in model.declared_variables else _unit(model)
    values = dict(_adjustable(model))
    if (lengths - timers).isdisjoint(values.values()):
        values = {name: _in_whole_seconds(model, value, floor) for name, value in values.items()}
    for name, value in values.items():
        if value and value in lengths - timers:
            yield name, exact(value + overlap + margin)


def _settings(model: Model, contest: Contest) -> Iterator[tuple[str, Time]]:
    """Binding the model with a larger value shows how a parameter enters the two sums."""
    unit = _unit(model)
    deficit = -_margin(model, contest)
    for name, value in _adjustable(model):
        with suppress(ConclaveError, KeyError):  # the model may refuse the value, or have other timers with it
            if gain := _margin(Change(((name, exact(value + unit)),)).bind(model), contest) + deficit:
                distance = (as_fraction(deficit) // abs(as_fraction(gain)) + 1) * unit
                if gain > 0 or distance < value:
                    yield name, exact(value + distance if gain > 0 else value - distance)


def _decimal_step(tick: Time) -> Time:
    """Return a step for a value that the user has to type: 0.1 for a tick of 1/30."""
    if tick >= 1 or not is_rounded(tick):
        return min(tick, 1)
    return exact(Fraction(10) ** ceil(log10(tick)))


def _margin(model: Model, contest: Contest) -> Time:
    """Return by how much the harm at its earliest follows the remedy at its latest."""
    return sum(_range(model, one)[0] for one in contest.early) - sum(_range(model, one)[1] for one in contest.late)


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
