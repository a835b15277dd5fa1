"""Connects programs to the servers that their class declares as parties, such as ``Party(actor=RedisServer)``.

A program finds its server as it would in production: by a port, by variables of the environment, or by files such as
credentials. This module collects those from the servers' classes. Host names differ from one deployment to the next,
so a server answers on its port at every host, and the program needs no change.
"""

from collections.abc import Iterator, Sequence

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.systems.actors.config import ActorConfig
from conclave.systems.programs.servers.server import Server
from conclave.systems.programs.world import World

_WELL_KNOWN = {
    2181: ("zookeeper", "ZooKeeperServer"),
    5432: ("postgres", "PostgresServer"),
    6379: ("redis", "RedisServer"),
    8001: ("kubernetes", "KubernetesServer"),
}
"""By default port, the title and the class of each server that Conclave has."""
_PORTS = range(1, 65536)


def servers_of(config: ActorConfig) -> list[type[Server]]:
    return [cls for cls in dict.fromkeys(config.classes) if issubclass(cls, Server)]


def addresses_of(config: ActorConfig, me: int, any_host: str) -> list[tuple[str, int]]:
    """Return the hosts and ports at which the server ``me`` listens.

    The members of a group listen on consecutive ports. Only the first has the further ``addresses`` of their class.
    """
    cls = config.classes[me]
    assert issubclass(cls, Server)
    port = getattr(cls, "port", None)
    if type(port) is not int or port not in _PORTS:
        remedy = "write its number in the class, as in: port = 8500"
        raise ModelMistake(f"the server {cls.__name__} has no port", remedy, class_position(cls))

    index = _index_in_group(config, me)
    if index == 0:
        return [(any_host, port), *cls.addresses]
    if cls.is_replicated:
        problem = f"{cls.__name__} stands for the whole service, and the members of a group would share no data"
        remedy = "leave count= out: all hosts lead to the one party"
        raise ModelMistake(problem, remedy, class_position(config.classes[0]))
    return [(any_host, port + index)]


def _index_in_group(config: ActorConfig, me: int) -> int:
    """A party with ``count=`` is a range of processes. Any other is a group of one."""
    for name in config.parties:
        members = config.values[name]
        if isinstance(members, range) and me in members:
            return members.index(me)
    return 0


def environment_of(config: ActorConfig, node: int) -> dict[str, str]:
    return {name: value for cls in servers_of(config) for name, value in cls.client_environment(node).items()}


def files_of(config: ActorConfig) -> dict[str, bytes]:
    return {path: content for cls in servers_of(config) for path, content in cls.client_files.items()}


def missing_servers(config: ActorConfig, worlds: Sequence[World]) -> Iterator[ModelMistake]:
    """Yield an error for each well-known port to which a program has connected, and that no process ever binds."""
    for port, (title, name) in _WELL_KNOWN.items():
        if any(world.is_unanswered("tcp", port) and not _is_among_peers(port, world) for world in worlds):
            problem = f"the program connects to port {port}, on which nobody listens"
            remedy = f'import {name} from conclave, and add to the class: store = Party("{title}", actor={name})'
            remedy += "; if that server is meant to be absent, give the program another port"
            yield ModelMistake(problem, remedy, class_position(config.classes[0]))


def _is_among_peers(port: int, world: World) -> bool:
    """Nodes often listen on 8000, 8001 and so on, and a small cluster lacks some of them."""
    return world.is_bound("tcp", port - 1) or world.is_bound("tcp", port + 1)
