"""Checks actors that read their clock up to a last tick beyond their durations, and takes long runs past that."""

from collections.abc import Callable
from dataclasses import replace

from conclave.base.numerals import plural
from conclave.semantics.requests.request import Request
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.verdict import Run, Verdict
from conclave.systems.actors.binding import bound_anew
from conclave.systems.actors.counts import extension_for_counts
from conclave.systems.actors.durations import NEVER, longest_duration
from conclave.systems.actors.endless import simulate
from conclave.systems.actors.jumps import longest_jump
from conclave.systems.actors.last_tick import (
    MAX_EXTENDED_TICK,
    UNFINISHED,
    Duration,
    by_later_test,
    last_tick_for,
    longest_of,
    too_early,
    withhold,
    withholding_partial_results,
)
from conclave.systems.actors.model import ActorSystem, has_faults
from conclave.systems.actors.silence import effects_in_silence, known_effects
from conclave.systems.actors.thresholds import time_to_threshold

_LONG_RUNS = {"runs": 4, "steps": 400}

_Check = Callable[[Request, str], Run]


def check_far_enough(request: Request, engine: str, check: _Check) -> Run:
    request = withholding_partial_results(request)
    result = check(request, engine)
    while any(map(ends_at_last_tick, result.verdicts)):
        model = result.model
        assert isinstance(model, ActorSystem)
        plain = longest_duration(model._tables.behavior)
        ticks, position = _longest_wait(model, plain)
        needed = last_tick_for(ticks)
        remedy = f"give last_tick={needed}" if ticks < NEVER else 'check a shorter one, write math.inf for "never"'
        stop = too_early(model.last_tick, plural(ticks, "tick"), position, remedy)
        if ticks > plain.length:
            stop = by_later_test(stop)
        if needed <= model.last_tick:
            extension = extension_for_counts(request, result, model.last_tick, ticks)
            if extension is None:
                return _with_long_runs(request, result, check)
            stop = by_later_test(extension.stop)
            if extension.last_tick is None or "last_tick" in request.model.__given__:
                return withhold(_with_long_runs(request, result, check), stop)
            needed = extension.last_tick
        if "last_tick" in request.model.__given__ or needed > MAX_EXTENDED_TICK or result.interrupted:
            return withhold(result, stop)

        further = check(replace(request, model=bound_anew(request.model, last_tick=needed)), engine)
        if result.violated.keys() - further.violated.keys():
            return withhold(replace(result, interrupted=further.interrupted), UNFINISHED)
        result = replace(further, parameters=result.parameters)
    return result


def _longest_wait(model: ActorSystem, plain: Duration) -> Duration:
    """Six missed heartbeats are a duration, too. Without faults, the long runs reach the end of such a count."""
    behavior = model._tables.behavior
    longest = longest_of(plain, time_to_threshold(behavior, model.last_tick))
    longest = longest_of(longest, Duration(longest_jump(behavior, longest.length)))
    if not has_faults(model):
        return longest
    known = known_effects(behavior)
    waits = effects_in_silence(behavior, behavior.states.values())
    counted = (ticks for effect, ticks in waits.items() if effect not in known or ticks > 2 * longest.length)
    return longest_of(longest, *map(Duration, counted))


def _with_long_runs(request: Request, result: Run, check: _Check) -> Run:
    """The source does not show every duration: one may come in a message, for example."""
    model = bound_anew(request.model, last_tick=_LONG_RUNS["steps"])
    runs = simulate(replace(request, options=_LONG_RUNS, on_partial_result=None, on_verdict=None), model, check)
    found = {verdict.property: verdict for verdict in runs.with_traces}

    def merged(verdict: Verdict) -> Verdict:
        if verdict.property in found and ends_at_last_tick(verdict):
            return replace(found[verdict.property], beyond=verdict.horizon)
        return verdict

    result = replace(result, verdicts=tuple(map(merged, result.verdicts)), interrupted=runs.interrupted)
    return withhold(result, UNFINISHED) if runs.interrupted or request.deadline.remaining == 0 else result
