"""Each command that a real Redis lists is executed as there, or refused. An error stands in for none of them."""

import io
import socket
from random import Random

import pytest

from conclave import RedisServer
from conclave.errors import ModelMistake
from conclave.systems.programs.servers.mentions import mentions_in
from tests.random_cases import cases
from tests.systems.programs import redis_reference
from tests.systems.programs.driven import PATIENCE, Driven, every_outcome
from tests.systems.programs.redis_reference import read_reply, redis

real = redis_reference.real

CONTENTS = [
    "FLUSHALL",
    "SET string 5",
    "HSET hash a 1 b 2",
    "RPUSH list 1 2",
    "SADD set 1 2",
    "ZADD sorted-set 1 a 2 b",
]
WITH_OWN_TEXT = ("hello", "info", "keys", "pubsub|help", "script|help")
"""Of their replies, as of errors, only the type is compared."""
VALUES = {"integer": ["1", "1", "1", "2", "0", "-1"], "double": ["1", "2.5"], "pattern": ["*"], "unix-time": ["5"]}


def encoded(words):
    return b"*%d\r\n" % len(words) + "".join(f"${len(word)}\r\n{word}\r\n" for word in words).encode()


def our_reply(words):
    """Return the reply, or None if the command is refused or waits."""
    driven = Driven(RedisServer)
    driven.ask("".join(f"{line}\r\n" for line in CONTENTS).encode())
    try:
        reply = driven.ask(encoded(words))
    except ModelMistake:
        return None
    return read_reply(io.BytesIO(reply)) if reply else None


def real_reply(path, words):
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile("rb") as file:
        connection.settimeout(PATIENCE)
        connection.connect(path)
        connection.sendall("".join(f"{line}\r\n" for line in CONTENTS).encode() + encoded(words))
        return [read_reply(file) for _ in range(len(CONTENTS) + 1)][-1]


def documented(path):
    """Return the documentation of each command and subcommand."""
    with redis.Redis(unix_socket_path=path, protocol=3, decode_responses=True) as client:
        client.response_callbacks.clear()
        commands = client.execute_command("COMMAND", "DOCS")
    return dict(
        sorted(item for name, docs in commands.items() for item in docs.get("subcommands", {name: docs}).items())
    )


def random_words(random, arguments, key):
    for argument in arguments:
        if "optional" in argument.get("flags", ()) and random.random() < 0.6:
            continue
        if "token" in argument:
            yield argument["token"]
        kind = argument["type"]
        if kind == "oneof":
            yield from random_words(random, [random.choice(argument["arguments"])], key)
        elif kind == "block":
            yield from random_words(random, argument["arguments"], key)
        elif argument["name"] == "numkeys":
            yield "1"
        elif kind == "key":
            yield random.choice([key, key, key, "missing"])
        elif kind != "pure-token":
            yield random.choice(VALUES.get(kind, ["a", "1"]))


@pytest.mark.middle
def test_a_listed_command_fails_only_where_it_does_in_redis(real):
    random = Random(0)
    executed = set()
    differences = set()
    for name, docs in documented(real).items():
        key = docs["group"].replace("generic", "list")
        for _ in range(cases(12) if name != "time" else 0):  # the clock needs a whole check
            words = [*name.split("|"), *random_words(random, docs.get("arguments", ()), key)]
            # What is refused does not reach the real server, which so gets no command of its administration.
            if ours := our_reply(words):
                assert docs["group"] != "cluster" and name not in ("migrate", "replicaof", "slaveof", "failover")
                executed.add(name)
                theirs = real_reply(real, words)
                is_alike = ours[0] == theirs[0] and (ours[0] == b"-" or name in WITH_OWN_TEXT)
                if ours != theirs and not is_alike and "auth" not in map(str.lower, words):
                    differences.add(f"{' '.join(words)}: {ours}, not {theirs}")
    assert not differences, "\n".join(sorted(differences))
    assert len(executed) > 120


@pytest.mark.parametrize(
    "line", ["SET a 1 NX", "PING", "EVAL return 0", "ECHO a", "SELECT 1", "WATCH a", "PUBLISH a 1"]
)
def test_after_a_restart_it_may_be_loading_unless_redis_allows_the_command_then(real, line):
    def rejections(driven):
        driven.server.on_restart()
        return tuple(driven.ask(encoded(line.split())).startswith(b"-LOADING") for _ in range(2))

    is_allowed = "loading" in str(real_reply(real, ["COMMAND", "INFO", line.split()[0]]))
    assert every_outcome(RedisServer, rejections) == {(False, False), (not is_allowed, False)}


def test_a_script_finds_each_name_of_redis_or_is_refused(real):
    for table in ("_G", "redis", "cjson", "math", "string", "table"):
        listing = f"local names = {{}} for name in pairs({table}) do names[#names + 1] = name end return names"
        for _, name in real_reply(real, ["EVAL", listing, "0"])[2]:
            words = ["EVAL", f"return {table}.{name.strip().decode()} and 1", "0"]
            assert name.startswith(b"__") or our_reply(words) in (None, real_reply(real, words)), words


@pytest.mark.parametrize(
    "script",
    [
        "return redis.sha1hex('a')",
        "return redis.replicate_commands()",
        "return type(redis.pcall('incr', 'list').err)",
        "return undefined",
        "return redis.call('nonsense')",
        "return cjson.decode(cjson.encode({a = 'x'})).a",
        "redis.call('psetex', 'a', 1500, 1) return redis.call('pttl', 'a') > 1000",
    ],
)
def test_a_script_gives_what_it_does_in_redis(real, script):
    assert our_reply(["EVAL", script, "0"]) == real_reply(real, ["EVAL", script, "0"])


@pytest.mark.parametrize("section", [[], ["server"], ["REPLICATION"], ["memory", "cluster"]])
def test_info_is_a_part_of_that_of_redis(real, section):
    ours = set(our_reply(["INFO", *section])[1].split())
    others = ours - set(real_reply(real, ["INFO", *section])[1].split())
    assert len(ours) > 3 and all(line.startswith((b"redis_version:", b"os:")) for line in others)


@pytest.mark.parametrize(
    "line",
    [
        "CONFIG GET save",
        "MULTI\r\nROLE",
        "MULTI\r\nWAIT 0 0\r\nEXEC",
        "EVAL pcall(redis.call,'touch','a') 0",
        "EVAL_RO return(1) 0",
        "EVAL return(bit.band(1,1)) 0",
        "SET a 1 IFEQ 2 EXAT 5",
        "SORT a BY nosort",
        "DELIFEQ a 1",
    ],
)
def test_a_gap_is_refused_wherever_it_is_met(line):
    with pytest.raises(ModelMistake, match="RedisServer does not support"):
        Driven(RedisServer).ask(f"{line}\r\n".encode())


def test_a_statistic_that_a_program_reads_is_refused(tmp_path):
    (tmp_path / "node.py").write_text("is_old = store.info().get('uptime_in_seconds', 0) > 10")
    driven = Driven(RedisServer)
    driven.world.features.update(mentions_in(tmp_path / "node.py"))
    with pytest.raises(ModelMistake, match="the field uptime_in_seconds of INFO"):
        driven.ask(b"INFO\r\n")


def test_the_fields_of_a_hash_come_in_two_orders_and_with_their_values():
    def listed(driven):
        driven.ask(b"HSET h a x b y\r\n")
        return b"".join(filter(bytes.isalpha, driven.ask(b"HKEYS h\r\nHVALS h\r\nHGETALL h\r\n").split()))

    assert every_outcome(RedisServer, listed) == {b"abxyaxby", b"bayxbyax"}
