"""Moves the last tick of a search beyond the durations of its programs, or withholds "holds"."""

import math
from collections.abc import Callable
from dataclasses import replace

from conclave.base.numerals import plural
from conclave.semantics.requests.request import Request
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.scope_text import describe_scope
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.systems.actors.counts import extension_for_counts
from conclave.systems.actors.durations import NEVER
from conclave.systems.actors.jumps import longest_jump
from conclave.systems.actors.last_tick import (
    MAX_EXTENDED_TICK,
    Duration,
    by_later_test,
    last_tick_for,
    too_early,
    withhold,
)
from conclave.systems.actors.thresholds import time_to_threshold
from conclave.systems.programs.model import ProgramSystem
from conclave.systems.programs.world import World

_LAST_TICK = Limit(LimitKind.LAST_TICK, "last_tick")
_COARSE_TICKS = 10
"""A tick that is advised divides the longest duration into so many parts."""


def search_far_enough(request: Request, search: Callable[[Request], Run]) -> Run:
    """Raise ``Retuned`` if the search has to begin again with a later last tick."""
    assert isinstance(request.model, ProgramSystem)
    constants = request.model._constants
    world = constants.world
    world.extend_horizon()  # the warm-up has met most durations

    result = search(request)
    if world.is_absolute and constants.has_timed_views:
        result = replace(result, verdicts=tuple(_limited(verdict, result) for verdict in result.verdicts))
    if not any(map(ends_at_last_tick, result.verdicts)):
        return result

    assert isinstance(result.model, ProgramSystem)
    plain_stop = ends_too_early(world, world.longest_duration())
    ticks, position = time_to_threshold(result.model._tables.behavior, world.horizon - 1)
    if (needed := last_tick_for(ticks)) > max(MAX_EXTENDED_TICK, world.horizon - 1):  # a coarser tick shortens no count
        remedy = f"let that count end sooner, give last_tick={needed}" if ticks < NEVER else "let it end sooner"
        too_long = too_early(world.horizon - 1, plural(ticks, "tick"), position, remedy)
        return withhold(result, plain_stop or by_later_test(too_long))

    world.compared.note_duration(Duration(ticks * world.tick, position))
    longest = math.ceil(world.longest_duration().length / world.tick)
    # Each trial repeats the history of a program, so there are fewer than for actors.
    if (tried := longest_jump(result.model._tables.behavior, longest, factor=200, depth=2)) > longest:
        longest = tried
        world.compared.note_duration(Duration(tried * world.tick))
    stop = ends_too_early(world, world.longest_duration())
    if stop is None:
        extension = extension_for_counts(request, result, world.horizon - 1, longest)
        if extension is None:
            return result
        stop = extension.stop
        needed = extension.last_tick or 0

    # A second search may be cut short before it has found a violation again.
    is_refuted = any(verdict.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR) for verdict in result.verdicts)
    if not is_refuted and not result.interrupted and request.deadline.remaining != 0:
        world.extend_horizon(needed)
    return withhold(result, stop if plain_stop else by_later_test(stop))


def _limited(verdict: Verdict, result: Run) -> Verdict:
    """A ``leader`` that reads the clock may change after the last tick, even if no step is cut off."""
    if verdict.outcome is not Outcome.HOLDS or _LAST_TICK in verdict.limits:
        return verdict
    extent = replace(verdict.extent, limits=(*verdict.limits, _LAST_TICK))
    return replace(verdict, extent=extent, scope=describe_scope(result.model, extent))


def ends_too_early(world: World, longest: Duration) -> Stop | None:
    """Return what to do if the searches in a world do not last long enough for a duration."""
    needed = world.needed_last_tick(longest)
    if needed < world.horizon:
        return None

    remedy = f"give last_tick={needed}"
    if needed > MAX_EXTENDED_TICK:
        tick = math.ceil(longest.length / _COARSE_TICKS / world.tick) * world.tick
        coarser = f"round the waits up with tick_ms={tick}"
        most = ProgramSystem.declared_parameters["last_tick"].most
        remedy = coarser if most is not None and needed > most else f"{remedy}, {coarser}"
    return too_early(world.horizon - 1, f"{longest.length / 1000:g} s", longest.position, remedy)
