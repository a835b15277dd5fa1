"""Takes a step of the server in a world, and retunes the world if the step needs more than the state has."""

from typing import Any

from conclave.systems.programs import departures
from conclave.systems.programs.compared import STORE
from conclave.systems.programs.machine.clock import WALL
from conclave.systems.programs.servers.choices import choose_among, in_any_order
from conclave.systems.programs.servers.postgres.backend import Step, step
from conclave.systems.programs.servers.postgres.choices import FEATURES, Undecided, Unordered, Untracked
from conclave.systems.programs.servers.postgres.clock import Forgotten, Timing
from conclave.systems.programs.servers.postgres.database import State
from conclave.systems.programs.servers.server import Server
from conclave.systems.programs.world import World

_MAX_AGE = 16
"""If an exact age is needed beyond so many ticks, time becomes absolute."""
_TIES = "a clock that has just passed a timestamp", "a clock that has not quite reached a timestamp"


def _decided(server: Server, state: State, timing: Timing, features: frozenset[str], event: tuple[Any, ...]) -> Step:
    """Take the step again with one more answer, until it needs no other."""
    answers: tuple[Any, ...] = ()
    while True:
        try:
            if result := step(state, timing, features, answers, *event):
                return result
            timing = timing._replace(is_early=bool(choose_among(server, *_TIES)))
        except Undecided as choice:
            answers += (choose_among(server, *choice.args),)
        except Unordered as choice:
            count, what = choice.args
            numbers = in_any_order(server, range(1, count + 1), what)
            answers += (tuple(number - 1 for number in numbers),)


def take_step(server: Server, state: State | None, event: tuple[Any, ...]) -> Step:
    process: Any = server._runtime
    world: World = process.world
    timing = Timing(WALL * 1000 + process.time, world.tick, world.memory, world.is_absolute)
    try:
        result = _decided(server, state or State(), timing, FEATURES & world.features, event)
    except Untracked as need:
        world.use(*need.args)
        raise
    except Forgotten as need:
        if need.more is None or (need.more == 0 and world.memory >= _MAX_AGE * world.tick):
            world.make_absolute(None)
        world.remember(need.more or max(world.memory, world.tick), None)

    for duration in sorted(result.durations - {0}, reverse=True):
        world.duration(duration)
    world.compared.note(STORE, result.longest_compared / 1000)
    if world.follows_gaps:
        for value, threshold in result.compared_numbers:
            world.compared.note_gap(STORE, process.time, value, threshold, is_own=False)
    # One more tick tells the server that a timestamp is older than the memory.
    process.lasting_span = 0 if result.span is None else -(-result.span // world.tick) + 1

    world.assumptions.add(departures.POSTGRES_ALONE)
    world.assumptions.update(result.assumptions)
    return result
