"""What the servers of a configuration mean for its programs, and the hint that one is missing."""

from collections.abc import Iterator, Sequence

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.systems.actors.config import ActorConfig
from conclave.systems.programs.servers.server import Server
from conclave.systems.programs.world import World

_WELL_KNOWN = {
    2181: ("zookeeper", "ZooKeeperServer"),
    5432: ("postgres", "PostgresServer"),
    6379: ("redis", "RedisServer"),
    8001: ("kubernetes", "KubernetesServer"),
}
_PORTS = range(1, 65536)


def servers_of(config: ActorConfig) -> list[type[Server]]:
    return [cls for cls in dict.fromkeys(config.classes) if issubclass(cls, Server)]


def addresses_of(config: ActorConfig, me: int, any_host: str) -> list[tuple[str, int]]:
    """Return the hosts and ports at which a server listens."""
    cls = config.classes[me]
    assert issubclass(cls, Server)
    port = getattr(cls, "port", None)
    if type(port) is not int or port not in _PORTS:
        remedy = "write its number in the class, as in: port = 8500"
        raise ModelMistake(f"the server {cls.__name__} has no port", remedy, class_position(cls))

    groups = (config.values[name] for name in config.parties)
    first = next((group[0] for group in groups if isinstance(group, range) and me in group), me)
    if me != first and cls.is_replicated:
        problem = f"{cls.__name__} stands for the whole service, and the members of a group would share no data"
        raise ModelMistake(
            problem, "leave count= out: all hosts lead to the one party", class_position(config.classes[0])
        )
    return [(any_host, port + me - first), *(cls.addresses if me == first else ())]


def environment_of(config: ActorConfig, node: int) -> dict[str, str]:
    return {name: value for cls in servers_of(config) for name, value in cls.client_environment(node).items()}


def files_of(config: ActorConfig) -> dict[str, bytes]:
    return {path: content for cls in servers_of(config) for path, content in cls.client_files.items()}


def missing_servers(config: ActorConfig, worlds: Sequence[World]) -> Iterator[ModelWarning]:
    """Yield a warning for each well-known port to which a program has connected, and that no process ever binds."""
    for port, (title, name) in _WELL_KNOWN.items():
        if any(world.is_unanswered("tcp", port) for world in worlds):
            problem = f"the program connects to port {port}, on which nobody listens"
            remedy = f'import {name} from conclave, and add to the class: store = Party("{title}", actor={name})'
            yield ModelWarning("missing server", problem, remedy, class_position(config.classes[0]))
