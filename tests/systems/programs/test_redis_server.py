"""``RedisServer`` on chosen commands, some of them against a real ``redis-server``, and with real clients."""

import io
import re
import socket
import sys
from contextlib import ExitStack
from itertools import permutations
from pathlib import Path
from types import SimpleNamespace

import pytest
from hypothesis import given

from conclave import check
from conclave.errors import ModelMistake
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.systems.actors.growth import probe_growth
from tests.generation.drawing import seeded, strategy_of
from tests.systems.programs import redis_reference
from tests.systems.programs.redis_reference import PATIENCE, Driven, await_blocked, read_reply, redis

pytestmark = pytest.mark.usefixtures("short_audit")

pytest.importorskip("fakeredis")


real = redis_reference.real


def waiting_and_writing(random):
    """The pipelines of three clients. What follows a command that has waited runs after the one that has woken it."""
    waits = ["BLPOP a 0", "BRPOP a 0", "BLPOP b 0", "BLMOVE a b LEFT RIGHT 0", "BRPOPLPUSH b a 0", "BLMPOP 0 1 a LEFT"]
    writes = ["RPUSH a 1", "RPUSH a 2 3", "LPUSH b 4", "DEL a", "DEL b", "LPOP a", "LLEN a", "LRANGE b 0 -1"]
    pipelines = [[random.choice(waits), "GET done"] for _ in range(2)]
    return [*pipelines, [*(random.choice(writes) for _ in range(5)), "SET done 1"]]


@seeded(24)
@given(pipelines=strategy_of(waiting_and_writing))
def test_clients_that_wait_are_served_within_a_pipeline_as_by_redis(real, pipelines):
    admin = redis.Redis(unix_socket_path=real)
    admin.flushall()
    await_blocked(admin, 0, pipelines)
    ours = Driven()
    with ExitStack() as stack:
        files = []
        for who, lines in enumerate(pipelines):
            connection = stack.enter_context(socket.socket(socket.AF_UNIX))
            connection.settimeout(PATIENCE), connection.connect(real)
            files.append(stack.enter_context(connection.makefile("rb")))
            data = "".join(f"{line}\r\n" for line in lines).encode()
            connection.sendall(data), ours.on_data((who, 0), data)
            await_blocked(admin, len(ours._blocked), pipelines)

        for (who, _), output in ours.output.items():
            replies = io.BytesIO(output)
            while replies.tell() < len(output):
                assert read_reply(replies) == read_reply(files[who]), pipelines
    await_blocked(admin, 0, pipelines)


@pytest.mark.parametrize("line", ["KEYS k*", "SMEMBERS s", "SUNION s t", "EVAL return(redis.call('keys','k*')) 0"])
def test_what_has_no_order_in_redis_comes_in_every_order(line):
    replies = set()
    for choice in range(6):
        server = Driven()
        server._runtime = SimpleNamespace(choose=lambda options, _, choice=choice: range(len(options))[choice])
        server.ask("MSET k1 1 k2 1 k3 1\r\nSADD s k1 k2 k3")
        replies.add(tuple(re.findall(rb"k\d", server.ask(line))))
    assert replies == set(permutations((b"k1", b"k2", b"k3")))


def test_a_key_lives_until_its_deadline_and_its_expiry_aborts_a_transaction():
    server = Driven()
    assert server.ask("SET lock a PX 300\r\nWATCH lock") == b"+OK\r\n+OK\r\n" and list(server.deadlines()) == [300]
    server.elapse(299)
    assert server.ask("PTTL lock") == b":1\r\n"
    server.on_elapsed(1)
    assert server.ask("GET lock") == b"$1\r\na\r\n"
    server.on_deadline()
    assert server.ask("MULTI\r\nDEL lock\r\nEXEC") == b"+OK\r\n+QUEUED\r\n*-1\r\n"
    assert vars(server) == vars(Driven())


def test_a_waiting_command_times_out_and_a_closed_connection_leaves_nothing():
    server = Driven()
    assert server.ask("BLPOP signal 1.5\r\nPING") == server.ask("BLPOP signal 0", (1, 0)) == b""
    server.elapse(1499)
    assert not server.output
    server.elapse(1)
    assert server.output.pop((0, 0)) == b"*-1\r\n+PONG\r\n"
    server.on_close((1, 0))
    assert vars(server) == vars(Driven())


@pytest.mark.parametrize(
    "line",
    [
        "EVAL return(math.random()) 0",
        "SET a b PXAT 5",
        "EXPIREAT a 5",
        "SPOP a",
        "XADD a * b c",
        "EVAL redis.pcall('wait') 0",
    ],
)
def test_what_needs_a_calendar_or_chance_is_refused(line):
    with pytest.raises(ModelMistake, match="RedisServer does not support"):
        Driven().ask(line)


@pytest.mark.parametrize("script", ["return(os.time())", "return(io.type(1))", "return(undefined)"])
def test_a_script_has_no_clock_files_or_unknown_names(script):
    assert Driven().ask(f"EVAL {script} 0").startswith(b"-ERR")


def test_a_missing_package_is_named(monkeypatch):
    monkeypatch.delitem(sys.modules, "conclave.systems.programs.servers.redis_commands", raising=False)
    monkeypatch.setitem(sys.modules, "lupa", None)
    with pytest.raises(ModelMistake, match=r"pip install 'fakeredis\[lua\]"):
        Driven()


def test_another_version_of_fakeredis_is_refused(monkeypatch):
    monkeypatch.setattr("fakeredis.__version__", "2.42.0")
    with pytest.raises(ModelMistake, match=r"(?s)fakeredis 2\.42\.0.*pip install 'fakeredis\[lua\]==2\.42\.1'"):
        Driven()


@pytest.mark.middle
@pytest.mark.parametrize(
    "style", ["Watching", *(pytest.param(s, marks=pytest.mark.full) for s in ("Renewing", "Fencing", "Awaiting"))]
)
@pytest.mark.parametrize("wrong", [False, True])
def test_a_client_has_two_leaders_only_with_its_mistake(style, wrong):
    run = check(f"{Path(__file__).parent}/samples/redis_clients.py:{style}", wrong=wrong)
    assert (list(run.violated), run.holds) == (["uniqueness"] * wrong, not wrong)


@pytest.mark.full
def test_a_counter_in_redis_that_grows_is_named():
    model = find_model(f"{Path(__file__).parent}/samples/redis_clients.py:Counting")()
    assert "in RedisServer, int(self.keys.get(b'fence', 0)) keeps growing" in probe_growth(
        Rebinder.of(model).for_search()._tables.behavior
    )
