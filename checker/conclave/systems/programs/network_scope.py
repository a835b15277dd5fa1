"""What a verdict assumes of programs, above all of their network."""

from collections.abc import Iterable, Iterator

from conclave.systems.programs import departures
from conclave.systems.programs.config import ProgramConfig, leader_within_of, needed_parties_of
from conclave.systems.programs.departures import NamedDeparture
from conclave.systems.programs.machine.endpoints import LOOPBACK
from conclave.systems.programs.machine.hosts import PLACED
from conclave.systems.programs.machine.peers import CONNECTS, has_link_faults, keeps_orphans, may_crash
from conclave.systems.programs.program import Program, SharedDirectory
from conclave.systems.programs.servers.server import Server
from conclave.systems.programs.world import Machines, World


def departures_in_use(config: ProgramConfig) -> list[NamedDeparture]:
    return [departures.HIDDEN_STATE, *config.world.departures_in_use(), *_of_network(config), *_of_outages(config)]


def _of_network(config: ProgramConfig) -> Iterator[NamedDeparture]:
    values = config.values
    has_tcp = CONNECTS in config.world.features
    if config.n > 1 and config.world.has_one_machine:
        yield departures.ONE_MACHINE
    elif config.n > 1 and (PLACED in config.world.features or _has_common_address(config)):
        yield departures.SEVERAL_MACHINES
    if config.size > 1 and not config.setting("late_starts"):
        parties = ", parties first" if any(cls is not SharedDirectory for cls in config.classes[config.n :]) else ""
        yield departures.FIRST_TICK.format(order=parties)
    if config.setting("late_starts") and any(issubclass(cls, Server) for cls in config.classes):
        yield departures.SERVERS_FIRST
    if SharedDirectory in config.classes and has_link_faults(values):
        yield departures.DIRECTORY_IN_REACH
    if has_tcp:
        yield departures.UNLIMITED_BUFFERS
    if has_tcp and _has_several_ports(config):
        yield departures.ANY_PORT
    if has_tcp and values["crashes"] and not has_link_faults(values):
        yield departures.TOLD_OF_CRASHES
    if has_tcp and has_link_faults(values):
        seconds = config.setting("tcp_timeout")
        moment = f"after {seconds} s or later" if seconds else "at any moment"
        yield departures.TCP_TIMEOUT.format(moment=moment)
    if has_tcp and (has_link_faults(values) or values["losses"]):
        yield departures.HELD_WRITES.format(count=values["held_writes"])
        has_orphans = any(keeps_orphans(cls, values) for cls in config.classes)
        yield departures.NO_HALF_OPEN.format(exception=", unless that is PostgreSQL" if has_orphans else "")


def _of_outages(config: ProgramConfig) -> Iterator[NamedDeparture]:
    if leader_within_of(config) is None:
        return
    for name, members in needed_parties_of(config).items():
        if may_crash(config, members[0]):
            outage = f"{config.names[members[0]]} is down" if len(members) == 1 else f"no majority of {name} is up"
            yield departures.OUTAGE.format(outage=outage)


def _has_common_address(config: ProgramConfig) -> bool:
    ports = (binders for protocol in ("tcp", "udp") for binders in config.world.bound_ports(protocol).values())
    return any(len(binders) > len({host for _, host in binders}) for binders in ports)


def _has_several_ports(config: ProgramConfig) -> bool:
    ports = config.world.bound_ports("tcp").values()
    members = [member for binders in ports for member in {member for member, _ in binders}]
    programs = [member for member in members if issubclass(config.classes[member], Program)]
    return len(programs) > len(set(programs))


def shared_port_notes(worlds: Iterable[World]) -> Iterator[str]:
    """A port on loopback is a common lock among the processes of one machine."""
    worlds = [world for world in worlds if world.machines is Machines.AUTO and not world.has_one_machine]
    ports = {port: binders for world in worlds for port, binders in world.bound_ports("tcp").items()}
    for port, binders in ports.items():
        if len({member for member, host in binders if host == LOOPBACK}) > 1:
            yield f"each process is a host of its own, so several can bind {LOOPBACK}:{port} at once (see machines=)"
