"""``SET`` and ``DELEX`` compare values as Redis does from version 8.4 on."""

import io
import socket
from itertools import product

import pytest

from conclave import check
from conclave.errors import ModelMistake
from tests.systems.programs import redis_reference
from tests.systems.programs.program_files import write_program
from tests.systems.programs.redis_reference import PATIENCE, Driven, read_reply, redis

real = redis_reference.real

OK, NIL, ERROR, WRONG_TYPE = (b"+", b"OK"), (b"$", b"-1"), (b"-", b"ERR"), (b"-", b"WRONGTYPE")
OLD, NEW, ZERO, ONE = (b"$", b"old\r\n"), (b"$", b"new\r\n"), (b":", "0"), (b":", "1")
REPLIES = [
    ("SET lock new IFEQ old", OK, NEW),
    ("SET lock new ifeq OLD", NIL, OLD),
    ("SET lock new IFNE old GET", OLD, OLD),
    ("SET lock new IFNE nx PX 100000", OK, NEW),
    ("SET missing new IFEQ old", NIL, NIL),
    ("SET missing new IFNE old", OK, NEW),
    ("SET lock new IFEQ other PX 0", ERROR, OLD),
    ("SET list new IFNE old", WRONG_TYPE, WRONG_TYPE),
    ("DELEX lock IFEQ old", ONE, NIL),
    ("DELEX lock IFEQ other", ZERO, OLD),
    ("DELEX lock IFNE other", ONE, NIL),
    ("DELEX list IFNE old", ERROR, WRONG_TYPE),
    ("DELEX list", ONE, NIL),
]
"""A command, its reply, and the value of its key afterwards, as Redis 8.8.0 gives them."""
CONTENTS = ["FLUSHALL", "SET lock old EX 500000", "RPUSH list old", "SET number 12"]


def encoded(line):
    words = [word.strip("'") for word in line.split()]
    return f"*{len(words)}\r\n{''.join(f'${len(word)}\r\n{word}\r\n' for word in words)}".encode()


def our_replies(lines):
    driven = Driven()
    driven.on_data((0, 0), b"".join(map(encoded, [*CONTENTS, *lines])))
    file = io.BytesIO(driven.output[0, 0])
    return [read_reply(file) for _ in (*CONTENTS, *lines)][len(CONTENTS) :]


@pytest.fixture
def real_replies(real):
    with redis.Redis(unix_socket_path=real) as client:
        if tuple(map(int, client.info()["redis_version"].split("."))) < (8, 4):
            pytest.skip("redis-server is older than 8.4")

    def replies(lines):
        with socket.socket(socket.AF_UNIX) as connection, connection.makefile("rb") as file:
            connection.settimeout(PATIENCE)
            connection.connect(real)
            connection.sendall(b"".join(map(encoded, [*CONTENTS, *lines])))
            return [read_reply(file) for _ in (*CONTENTS, *lines)][len(CONTENTS) :]

    return replies


def assert_replies(replies):
    for line, *expected in REPLIES:
        assert replies([line, f"GET {line.split()[1]}"]) == expected, line


def test_a_condition_gives_the_recorded_replies():
    assert_replies(our_replies)


def test_redis_gives_the_recorded_replies(real_replies):
    assert_replies(real_replies)


def commands(conditions):
    options = ["", "GET", "PX 900000000", "KEEPTTL", "EX 0", "EX", "IFNE", "PX IFEQ 1 5"]
    for key, condition in product(["lock", "missing", "list", "number", "blank"], conditions):
        yield key, f"DELEX {key} {condition}"
        for option in options:
            if "GET" not in option or not condition.endswith("short"):
                yield from ((key, f"SET {key} new {condition} {option}"), (key, f"SET {key} '' {option} {condition}"))


def assert_alike(real_replies, conditions):
    for key, line in commands(conditions):
        state = [f"GET {key}", f"TTL {key}"]
        script = f"EVAL return(redis.pcall(unpack(ARGV))) 0 {line}"
        for lines in [line], [script], [f"WATCH {key}", line, "MULTI", line, "EXEC"], ["MULTI", line, "EXEC"]:
            lines = ["SET blank ''", *lines, *state]
            assert our_replies(lines) == real_replies(lines), lines


def test_each_comparison_of_values_is_that_of_redis(real_replies):
    conditions = [f"{kind} {value}" for kind in ("IFEQ", "ifne") for value in ("old", "12", "012", "''", "get")]
    assert_alike(real_replies, [*conditions, "IFEQ", "IFSO old"])


def test_each_comparison_of_digests_is_that_of_redis(real_replies):
    pytest.importorskip("xxhash")
    lines = ["SET blank ''", *(f"DIGEST {key}" for key in ("lock", "number", "blank", "missing", "list"))]
    assert our_replies(lines) == real_replies(lines)
    digest = real_replies(["DIGEST lock"])[0][1].strip().decode()
    assert_alike(real_replies, [f"{kind} {one}" for kind in ("IFDEQ", "IFDNE") for one in (digest.upper(), "short")])


@pytest.mark.parametrize("line", ["DIGEST a", f"SET a 2 IFDNE {'0' * 16}", f"DELEX a IFDEQ {'0' * 16}"])
def test_a_digest_without_its_package_is_refused(monkeypatch, line):
    monkeypatch.setattr("fakeredis.commands_mixins.string_mixin.xxhash", None)
    with pytest.raises(ModelMistake, match=r"(?s)digests without the package xxhash.*pip install xxhash"):
        Driven().ask(f"SET a 1\r\n{line}")


@pytest.mark.parametrize("options", ["IFEQ 1 NX", "XX IFNE 1", "IFEQ 1 IFNE 2"])
def test_several_conditions_are_refused(options):
    with pytest.raises(ModelMistake, match="SET with several conditions"):
        Driven().ask(f"SET a 1 {options}")


@pytest.mark.parametrize(("condition", "holds"), [("ifne", False), ("ifeq", True)])
def test_only_its_holder_releases_a_lock(tmp_path, condition, holds):
    main = (
        "store = redis.Redis()\n"
        f"store.delex('lock', {condition}=str(self.me))\n"
        "if store.set('lock', self.me, nx=True) and store.set('lock', self.me, ifeq=str(self.me)):\n"
        "    self.leader = self.me"
    )
    members = "store = Party('store', actor=RedisServer)\nclaims = ('uniqueness',)"
    path = write_program(tmp_path, main, "import redis", members)
    assert check(path, n=2, engine="explorer").holds == holds
