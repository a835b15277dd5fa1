"""The wall clock of a server. It costs absolute time, so a server has one only after it has asked for it."""

from typing import Any

from conclave.systems.programs.config import clock_feature
from conclave.systems.programs.machine.clock import WALL
from conclave.systems.programs.machine.traits import SKEWED
from conclave.systems.programs.servers.server import Server

_MAX_OVERSHOOT = 400


def wall_time(server: Server) -> int:
    """Return the microseconds since 1970."""
    process: Any = server._runtime
    world = process.world
    if not world.is_absolute:
        world.make_absolute(None)
    world.use(clock_feature(type(server)))
    if process.config.setting("skew"):
        world.use(SKEWED)
    # A real wait takes a little longer than it should, so that ``now > deadline`` holds after it.
    overshoot = min(process.time // world.tick, _MAX_OVERSHOOT)
    return int((WALL * 1000 + process.time) * 1000 + overshoot)
