"""What a step knows of the other processes. The rules in ``programs/links.py`` put it into the bits of an event."""

from collections.abc import Mapping
from enum import Enum
from typing import Any

from conclave.language.partitions import Topology
from conclave.systems.actors.config import ActorConfig
from conclave.systems.programs.world import World

CONNECTS = "connects"
"""The feature of programs that open TCP connections. The shared directory uses the same links. No rule reads it."""
CONNECTED_UDP = "connected udp"
"""The feature of programs that learn whether a datagram has met a closed port."""
CONTESTED = "contested port"
"""The feature of nodes that compete for a port of their machine."""


class Status(Enum):
    """The value is the peer's bit in the lower half of the mask, and its bit in the upper half."""

    LISTENING = False, False
    CLOSED = True, False
    DOWN = True, True
    SILENT = False, True


def has_link_faults(values: Mapping[str, Any]) -> bool:
    is_failing = any(values[name] for name in ("partitions", "broken_links", "cut_links"))
    return is_failing or values["links"] is Topology.ANY


def may_crash(config: ActorConfig, member: int) -> bool:
    if member < config.n:
        return bool(config.values["crashes"])
    return bool(config.party_crash_limits()[member - config.n][1])


def has_silence(values: Mapping[str, Any], world: World) -> bool:
    """Return whether the mask has an upper half. Without it, a peer that is down counts as closed."""
    return has_link_faults(values) or CONNECTED_UDP in world.features or CONTESTED in world.features


def keeps_orphans(cls: type, values: Mapping[str, Any]) -> bool:
    """Return whether a server may miss the reset of a connection."""
    return hasattr(cls, "__before_reset__") and has_link_faults(values)


def has_timed_out(server: Any) -> bool:
    """Return whether the reset in this step comes from the server's own kernel. It uses the process's own bit."""
    return bool(server.suspects(server.me))


def status_of(process: Any, peer: int) -> Status:
    return Status((process.suspects(peer), process.suspects(process.config.size + peer)))


def may_lose_segment(process: Any) -> bool:
    """Return whether the fault ``lose_segment`` has struck this step. It uses the process's own bit."""
    return bool(process.config.values["losses"] and process.suspects(process.me))
