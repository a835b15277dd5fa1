"""Takes a step of the server in a world, and retunes the world if the step needs more than the state has."""

from typing import Any

from conclave.programs.compared import STORE
from conclave.programs.machine.clock import WALL
from conclave.programs.machine.scheduler import Phrase
from conclave.programs.servers.postgres.backend import Step, step
from conclave.programs.servers.postgres.clock import Forgotten, Timing
from conclave.programs.servers.postgres.database import State
from conclave.programs.servers.postgres.execution import Uncounted
from conclave.programs.world import World

_COUNTS_LOCKS = "counts of advisory locks"
_MAX_AGE = 16
"""If an exact age is needed beyond so many ticks, time becomes absolute."""
_TIES = [Phrase("a clock that has just passed a timestamp"), Phrase("a clock that has not quite reached a timestamp")]


def take_step(process: Any, state: State | None, event: tuple[Any, ...]) -> Step:
    world: World = process.world
    timing = Timing(WALL * 1000 + process.time, world.tick, world.memory, world.is_absolute)
    counts_locks = _COUNTS_LOCKS in world.features
    try:
        result = step(state or State(), timing, counts_locks, *event)
        if result is None:
            timing = timing._replace(is_early=bool(process.choose(_TIES, False)))
            result = step(state or State(), timing, counts_locks, *event)
    except Uncounted:
        world.use(_COUNTS_LOCKS)
        raise
    except Forgotten as need:
        if need.more is None or (need.more == 0 and world.memory >= _MAX_AGE * world.tick):
            world.make_absolute(None)
        world.remember(need.more or max(world.memory, world.tick), None)

    assert result is not None
    for duration in sorted(result.durations - {0}, reverse=True):
        world.duration(duration)
    world.compared.note(STORE, result.longest_compared / 1000)
    if world.follows_gaps:
        for value, threshold in result.compared_numbers:
            world.compared.note_gap(STORE, process.time, value, threshold, is_own=False)
    # One more tick tells the server that a timestamp is older than the memory.
    process.lasting_span = 0 if result.span is None else -(-result.span // world.tick) + 1

    world.assumptions.add("PostgreSQL is one server, whose statements are atomic except where they wait or nest")
    if result.has_unordered_rows:
        world.assumptions.add("without ORDER BY, PostgreSQL visits rows in one fixed order")
    return result
