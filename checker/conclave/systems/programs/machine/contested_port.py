"""A port that several nodes of one machine bind, as a lock: only one of them has it at a time.

A step knows one bit of each peer, whether it listens (``peers.py``). That tells who has the port as long as the nodes
listen on no other, and no fault of the network hides a peer. Otherwise each node has the port to itself.
"""

import errno
from _socket import SO_REUSEADDR

from conclave.systems.programs import departures
from conclave.systems.programs.machine.endpoints import ANY_HOST, Endpoint
from conclave.systems.programs.machine.hosts import note_identity, shares_machine
from conclave.systems.programs.machine.peers import CONTESTED, Status, has_link_faults, status_of
from conclave.systems.programs.machine.scheduler import Machine, refuse
from conclave.systems.programs.machine.socket_options import SO_REUSEPORT
from conclave.systems.programs.machine.spinning import note_polling
from conclave.systems.programs.machine.volume import os_error
from conclave.systems.programs.world import Machines

_UNKNOWN = "the holder of a port is unknown"
"""A feature of the world."""


def _feature(protocol: str, port: int) -> str:
    return f"{CONTESTED}: {protocol} {port}"


def is_contested(machine: Machine, protocol: str, port: int) -> bool:
    features = machine.world.features
    return CONTESTED in features and _feature(protocol, port) in features and _UNKNOWN not in features


def is_held_by(machine: Machine, peer: int) -> bool:
    """Without faults of the links, a peer is silent only if it listens again after a restart."""
    note_polling()
    return status_of(machine.process, peer) in (Status.LISTENING, Status.SILENT)


def require_not_held(machine: Machine, endpoint: Endpoint, host: str, port: int) -> None:
    """Raise ``EADDRINUSE`` if another node has the address."""
    if not shares_machine(machine):
        return
    world = machine.world
    rivals = _rivals(machine, endpoint, host, port)
    if rivals and CONTESTED not in world.features:
        world.features.add(_feature(endpoint.protocol, port))
        world.use(CONTESTED)
    if CONTESTED not in world.features or not (rivals or endpoint.protocol == "tcp"):
        return

    values = machine.process.config.values
    if is_contested(machine, endpoint.protocol, port) and not (has_link_faults(values) or values["wrong_suspicions"]):
        note_identity(machine)
        if any(is_held_by(machine, rival) for rival in rivals):
            raise os_error(errno.EADDRINUSE)
    elif world.machines is Machines.ONE:
        problem = "nodes compete for a port beside other ports or faults of the links, which is not virtual"
        refuse(problem, "leave those out, or give each node its own port")
    else:
        world.assumptions.add(departures.UNCONTESTED_PORTS)
        world.use(_UNKNOWN)


def _rivals(machine: Machine, endpoint: Endpoint, host: str, port: int) -> list[int]:
    if not port or endpoint.option(SO_REUSEPORT) or (endpoint.protocol == "udp" and endpoint.option(SO_REUSEADDR)):
        return []
    binders = machine.world.binders(endpoint.protocol, port)
    overlapping = (member for member, bound in binders if host == bound or ANY_HOST in (host, bound))
    return [member for member in overlapping if member != machine.process.me and member < machine.process.config.n]
