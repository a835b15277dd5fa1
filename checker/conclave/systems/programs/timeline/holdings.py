"""What Conclave's servers hold for their clients, and give up without a request: keys, sessions and locks."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from conclave.systems.programs.program import SharedDirectory
from conclave.systems.programs.servers.kubernetes_server import KubernetesServer
from conclave.systems.programs.servers.postgres.server import PostgresServer
from conclave.systems.programs.servers.redis_server import RedisServer
from conclave.systems.programs.servers.zookeeper_server import ZooKeeperServer, process_of_session

EXPIRES = "expires"


class Holding(NamedTuple):
    """``name`` and ``ending`` form a sentence, such as "the key leader expires"."""

    name: str
    ending: str


def is_store(cls: type) -> bool:
    """Return whether a party is one of Conclave's, whose requests and holdings say more than its variables."""
    return issubclass(cls, RedisServer | ZooKeeperServer | PostgresServer | KubernetesServer | SharedDirectory)


def holdings_of(server: Any, names: Sequence[str]) -> list[Holding]:
    if isinstance(server, RedisServer):
        keys = (key[1] if isinstance(key, tuple) else key for key in server.keys)  # a pair begins with the database
        return [Holding(f"the key {key.decode(errors='replace')}", EXPIRES) for key in keys]

    if isinstance(server, ZooKeeperServer):
        owners = (names[process_of_session(session)] for session in server._timeouts)
        sessions = [Holding(f"the session of {owner}", EXPIRES) for owner in owners]
        return [*sessions, *(Holding(path, "is deleted") for path in server.nodes)]

    locks: dict[str, list[int]] = {}
    if isinstance(server, PostgresServer):
        locks = {f"the advisory lock {key}": holders for key, holders in server.locks.items()}
    elif isinstance(server, SharedDirectory):
        locks = {f"the lock on {file}": holders for file, holders in vars(server)["locked_by"].items()}
    return [Holding(f"{lock} of {names[k]}", "is released") for lock, holders in locks.items() for k in holders]
