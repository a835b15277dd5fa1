"""What a verdict assumes of the network of programs."""

from collections.abc import Iterable, Iterator

from conclave.programs.config import ProgramConfig
from conclave.programs.machine.endpoints import LOOPBACK
from conclave.programs.machine.peers import CONNECTS, has_link_faults, may_crash
from conclave.programs.program import Program, SharedDirectory
from conclave.programs.servers.server import Server
from conclave.programs.world import World


def describe_network(config: ProgramConfig) -> Iterator[str]:
    values = config.values
    has_tcp = CONNECTS in config.world.features
    if config.size > 1 and not config.setting("late_starts"):
        parties = ", parties first" if any(cls is not SharedDirectory for cls in config.classes[config.n :]) else ""
        yield f"all processes start in the first tick{parties} (see late_starts=)"
    if config.setting("late_starts") and any(issubclass(cls, Server) for cls in config.classes):
        yield "servers are up first (see crashes= and restarts= of their Party)"
    if SharedDirectory in config.classes and has_link_faults(values):
        yield "no process is cut off from the shared directory"
    if has_tcp:
        yield "TCP has unlimited buffers, and what one process writes to another arrives whole and in order"
    if has_tcp and _has_several_ports(config):
        yield "a process that listens on one of its TCP ports accepts connections on all of them"
    if has_tcp and values["crashes"] and not has_link_faults(values):
        yield "the peers of a process that crashes are told at once (see partitions=)"
    if has_tcp and has_link_faults(values):
        seconds = config.setting("tcp_timeout")
        moment = f"after {seconds} s or later" if seconds else "at any moment"
        yield f"a connection that is cut off may time out {moment} (see tcp_timeout=)"
    if has_tcp and (has_link_faults(values) or values["losses"]):
        yield f"a connection that hangs is reset if more than {values['held_writes']} writes wait (see held_writes=)"


def describe_outages(config: ProgramConfig) -> Iterator[str]:
    if config.leader_within() is None:
        return
    for name, members in config.needed_parties().items():
        if may_crash(config, members[0]):
            outage = f"{config.names[members[0]]} is down" if len(members) == 1 else f"no majority of {name} is up"
            yield f"the time without a leader does not count while {outage} (see leader_needs in the class)"


def _has_several_ports(config: ProgramConfig) -> bool:
    ports = config.world.bound_ports("tcp").values()
    members = [member for binders in ports for member in {member for member, _ in binders}]
    programs = [member for member in members if issubclass(config.classes[member], Program)]
    return len(programs) > len(set(programs))


def shared_port_notes(worlds: Iterable[World]) -> Iterator[str]:
    """A port on loopback is a common lock among the processes of one machine."""
    ports = {port: binders for world in worlds for port, binders in world.bound_ports("tcp").items()}
    for port, binders in ports.items():
        if len({member for member, host in binders if host == LOOPBACK}) > 1:
            yield f"each process is a host of its own, so several can bind {LOOPBACK}:{port} at once"
