"""Each state machine finds a difference that is planted in the virtual machine or in a server."""

from functools import partial

import pytest

from conclave import PostgresServer, RedisServer
from conclave.systems.programs.loading import logs
from conclave.systems.programs.machine import network, threads
from conclave.systems.programs.machine.endpoints import Endpoint
from conclave.systems.programs.machine.locks import Lock
from conclave.systems.programs.machine.volume import Volume
from tests.systems.programs import test_redis_server
from tests.systems.programs.comparisons import (
    test_asyncio,
    test_files,
    test_library,
    test_postgres,
    test_redis,
    test_sockets,
    test_threads,
)
from tests.systems.programs.comparisons.generation import run_machine

pytestmark = pytest.mark.middle

real = test_redis_server.real


def nothing(*arguments):
    return None


def assert_fails(factory):
    with pytest.raises(AssertionError, match=r"but the (virtual machine|model)"):
        run_machine(factory, 0, examples=2000, shrinks=False)


@pytest.mark.parametrize(
    ("machine", "owner", "name", "replacement"),
    [
        (test_files.PrivateFiles, Volume, "rename", nothing),
        (test_files.SharedFiles, Volume, "truncate", nothing),
        (test_files.FileLocks, Lock, "has_owner_of", lambda one, other: one.process == other.process),
        (test_sockets.Pair, Endpoint, "has_hung_up", nothing),
        (test_sockets.Streams, network.Network, "stop_listening", nothing),
        (test_sockets.StreamsOfTwo, network.Network, "_reset", nothing),
        (test_sockets.Datagrams, network, "require_permission", nothing),
        (test_sockets.DatagramsOfTwo, network.Network, "_fail", nothing),
        (test_threads.Threads, threads.RLock, "_is_owned", lambda lock: bool(lock._count)),
        (test_asyncio.Asyncio, network.Network, "_detach", nothing),
        (test_library.Library, logs, "_is_enabled", lambda logger, level: True),
    ],
)
def test_in_the_virtual_machine(bench, monkeypatch, machine, owner, name, replacement):
    monkeypatch.setattr(owner, name, replacement)
    assert_fails(partial(machine, bench))


def test_in_redis(real, monkeypatch):
    monkeypatch.setattr(RedisServer, "on_deadline", nothing)
    assert_fails(partial(test_redis.Clients, real))


def test_in_postgres(postgres, monkeypatch):
    monkeypatch.setattr(PostgresServer, "on_elapsed", nothing)
    assert_fails(partial(test_postgres.Sessions, postgres, "rows"))
