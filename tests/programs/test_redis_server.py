"""``RedisServer`` against a real ``redis-server``, byte for byte, on generated sequences of commands."""

import hashlib
import io
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from contextlib import ExitStack
from itertools import permutations
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest

from conclave import RedisServer, check
from conclave.actors.growth import probe_growth
from conclave.checking.loading.find_model import find_model
from conclave.errors import ModelMistake
from conclave.runs.subject import subject_of

pytestmark = pytest.mark.usefixtures("short_audit")

redis = pytest.importorskip("redis")
pytest.importorskip("fakeredis")

UNIT = 100_000
"""Seconds. Times are multiples of it, so that the real time of a test does not show."""
PATIENCE = 60
CRLF = b"\r\n"
LOCK = redis.lock.Lock
FENCE = "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('incr', 'count') end"
SCRIPTS = [LOCK.LUA_RELEASE_SCRIPT, LOCK.LUA_EXTEND_SCRIPT, LOCK.LUA_REACQUIRE_SCRIPT, FENCE]
SCRIPTS += ["return {redis.call('get', KEYS[1]), 1.5, true, {ARGV[1]}}", "return redis.call('hget', KEYS[1], 'f')"]
TEMPLATES = """SET key value
SET key value NX PX ms|SET key value NX EX s|SET key value XX PX ms|SET key value XX KEEPTTL
SET key value NX GET|SET key value GET|SETNX key value|SETEX key s value|PSETEX key ms value|GETSET key value|GET key
GETDEL key|GETEX key PX ms|MGET key key|DEL key|DEL key key|UNLINK key|EXISTS key|TYPE key|INCR key
INCRBY key 2|DECR key|EXPIRE key s|PEXPIRE key ms|PEXPIRE key ms XX|EXPIRE key s NX|PEXPIRE key 0|PERSIST key|TTL key
PTTL key|SET key value PX 0|SET key|NONSENSE|PING|WATCH key|WATCH key key|UNWATCH|MULTI|MULTI|EXEC|EXEC|EXEC|DISCARD
EVAL script 1 key value ms 0|EVAL script 1 key value ms 1|EVALSHA sha 1 key value ms 0|SCRIPT LOAD script|SCRIPT FLUSH
HSET key f value|HSETNX key g value|HGETALL key|HINCRBY key f 1|HDEL key f|RPUSH key value|LPUSH key value|LPOP key
LRANGE key 0 -1|BLPOP key 0|SADD key value|SCARD key|SISMEMBER key value|ZADD key 1.5 value|ZRANK key value
ZSCORE key value|ZREM key value|RENAME key other|SELECT db|PUBLISH news value"""


class Driven(RedisServer):
    def __init__(self):
        self.output = defaultdict(bytes)
        self._runtime = SimpleNamespace(choose=lambda options, _: 0, world=SimpleNamespace(assumptions=set()))
        self.on_start()

    def write(self, connection, data):
        self.output[connection] += data

    def ask(self, line, connection=(0, 0)):
        self.on_data(connection, f"{line}\r\n".encode())
        return self.output.pop(connection, b"")

    def elapse(self, milliseconds):
        self.on_elapsed(milliseconds)
        self.on_deadline()


@pytest.fixture(scope="module")
def real():
    if shutil.which("redis-server") is None:
        pytest.skip("redis-server is not installed")
    with tempfile.TemporaryDirectory() as folder:  # the path of a socket has to be short
        options = ["--port", "0", "--unixsocket", f"{folder}/s", "--save", "", "--dir", folder]
        with subprocess.Popen(["redis-server", *options], stdout=subprocess.PIPE) as process:
            try:
                assert any(b"ready to accept" in line.lower() for line in process.stdout)
                yield f"{folder}/s"
            finally:
                process.kill()


def read_reply(file, is_nested=False):
    """Read one reply. An error is reduced to its code, and a time to two digits."""
    line = file.readline()
    sign, rest = line[:1], line[1:].strip()
    if is_nested and rest == b"-1" and sign in b"*$":
        return None  # BLPOP in a transaction gives the other spelling of nil
    if sign in b"*>%":
        return sign, rest, [read_reply(file, True) for _ in range(int(rest) * (2 if sign == b"%" else 1))]
    if sign == b"$" and rest != b"-1":
        return sign, file.read(int(rest) + 2)
    return sign, rest.split()[0] if sign == b"-" else f"{int(rest):.2g}" if sign == b":" else rest


def random_command(random, templates):
    script, units = random.choice(SCRIPTS), random.randint(1, 3) * UNIT
    choices = {"key": ["lock", "lock", "other"], "value": ["a", "1", ""], "db": [0, 0, 1], "script": [script]}
    choices |= {"s": [units], "ms": [1000 * units], "sha": [hashlib.sha1(script.encode()).hexdigest()]}
    words = [str(random.choice(choices.get(word, [word]))).encode() for word in random.choice(templates).split()]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)


@pytest.mark.parametrize("seed", range(8))
@pytest.mark.sample(2)
def test_it_answers_as_redis_does(real, seed):
    random, ours, history = Random(seed), Driven(), []
    admins = [redis.Redis(unix_socket_path=real, db=number) for number in (0, 1)]
    admins[0].flushall(), admins[0].script_flush()
    templates = [*random.sample(re.split(r"[|\n]", TEMPLATES), 40), "WATCH key", "MULTI", "EXEC", "DEL key"]
    with ExitStack() as stack:
        files = {}
        for who in [(0, 0), (1, 0), (2, 0), (3, 0)]:
            connection = stack.enter_context(socket.socket(socket.AF_UNIX))
            connection.settimeout(PATIENCE), connection.connect(real)
            files[who] = stack.enter_context(connection.makefile("rwb"))
            if seed % 2:
                files[who].write(b"HELLO 3\r\n"), files[who].flush(), read_reply(files[who]), ours.ask("HELLO 3", who)

        def exchange(who, data):
            history.append(f"{who[0]}: {b' '.join(data.split(CRLF)[2::2])[:60]}")
            files[who].write(data), files[who].flush()
            cut = random.randrange(len(data))
            ours.on_data(who, data[:cut]), ours.on_data(who, data[cut:])
            for receiver in list(ours.output):
                replies = io.BytesIO(ours.output.pop(receiver))
                while replies.tell() < len(replies.getvalue()):
                    assert read_reply(replies) == read_reply(files[receiver]), " ; ".join(history[-7:])
            await_blocked(admins[0], len(ours._blocked), " ; ".join(history[-7:]))

        exchange((3, 0), b"SUBSCRIBE news\r\n")
        for _ in range(250):
            free = [who for who in list(files)[:3] if who not in ours._blocked]
            allowed = [template for template in templates if len(free) > 1 or "BLPOP" not in template]
            who = random.choice(free)
            is_queueing = who in ours._sessions and ours._sessions[who].setup
            exchange(who, random_command(random, ["EXEC"] if is_queueing and random.random() < 0.3 else allowed))
            if random.random() < 0.1 and not any(session.watched for session in ours._sessions.values()):
                ours.elapse(1000 * UNIT)
                for admin, key in [(db, key) for db in admins for key in db.keys("*") if db.ttl(key) > 0]:
                    admin.expire(key, (round(admin.ttl(key) / UNIT) - 1) * UNIT)


@pytest.mark.parametrize("seed", range(4))
def test_clients_that_wait_are_served_within_a_pipeline_as_by_redis(real, seed):
    random = Random(seed)
    admin = redis.Redis(unix_socket_path=real)
    waits = ["BLPOP a 0", "BRPOP a 0", "BLPOP b 0", "BLMOVE a b LEFT RIGHT 0", "BRPOPLPUSH b a 0", "BLMPOP 0 1 a LEFT"]
    writes = ["RPUSH a 1", "RPUSH a 2 3", "LPUSH b 4", "DEL a", "DEL b", "LPOP a", "LLEN a", "LRANGE b 0 -1"]

    for _ in range(6):
        ours = Driven()
        admin.flushall()
        # What follows a command that has waited runs after the pipeline that has woken it.
        pipelines = [[random.choice(waits), "GET done"] for _ in range(2)]
        pipelines.append([*random.choices(writes, k=5), "SET done 1"])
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


def await_blocked(admin, count, history):
    limit = time.monotonic() + PATIENCE
    while admin.info("clients")["blocked_clients"] != count:
        assert time.monotonic() < limit, history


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
    monkeypatch.delitem(sys.modules, "conclave.programs.servers.redis_commands", raising=False)
    monkeypatch.setitem(sys.modules, "lupa", None)
    with pytest.raises(ModelMistake, match=r"pip install 'fakeredis\[lua\]"):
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
    assert "in RedisServer, self.keys[b'fence'] keeps growing" in probe_growth(
        subject_of(model).for_search()._tables.behavior
    )
