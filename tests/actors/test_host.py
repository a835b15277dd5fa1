"""Actors on loopback: three processes, what goes over the wire, and the disk."""

import asyncio
import enum
import json
import logging
import socket
import subprocess
import sys
import time
from collections import deque
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import Actor, Party
from conclave.actors.host import MAX_MESSAGE_BYTES
from conclave.actors.serve import serve
from conclave.actors.wire import Codec, Malformed
from conclave.errors import UsageError

RAFT = Path(__file__).parent.parent.parent / "examples" / "raft.py"


def free_addresses(count):
    servers = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    found = [f"127.0.0.1:{one.getsockname()[1]}" for one in servers]
    for one in servers:
        one.close()
    return found


def test_another_leader_is_elected_when_the_first_is_killed(tmp_path):
    command = [sys.executable, "-m", "conclave", "serve", RAFT, "--addresses", ",".join(free_addresses(3)), "--node"]
    logs = [tmp_path / f"{i}.log" for i in range(3)]
    nodes = []
    for i, log in enumerate(logs):
        with log.open("w") as file:
            nodes.append(subprocess.Popen([*command, str(i)], cwd=tmp_path, stderr=file))

    def agreed(among):
        """The leader and its term, once the last lines of these nodes agree."""
        for _ in range(1200):
            last = {i: logs[i].read_text().rstrip().rpartition(f"node {i} ")[2] for i in among}
            for i, line in last.items():
                others = {other for j, other in last.items() if j != i}
                if line.startswith("leads") and others == {line.replace("leads", f"follows node {i}")}:
                    return i, int(line.split()[-1])
            time.sleep(0.05)
        raise AssertionError([log.read_text() for log in logs])

    try:
        first, term = agreed({0, 1, 2})
        nodes[first].kill()
        second, later = agreed({0, 1, 2} - {first})
    finally:
        for node in nodes:
            node.kill()
            node.wait()
    assert second != first and later > term
    assert json.loads((tmp_path / f"raft-{first}.json").read_text())["term"] >= term


class Color(enum.Enum):
    RED = 1


@dataclass(frozen=True, slots=True)
class Vote:
    term: object


class Pair(NamedTuple):
    a: object
    b: object


class Store(Actor):
    def on_request(self, sender, request):
        self.disk["last"] = request
        return sender, request


class Client(Actor):
    store = Party("store", actor=Store)

    async def run(self):
        reply = await self.request(self.store, Vote({Color.RED}))
        await self.sleep(1)
        raise LookupError(reply, self.disk.setdefault("runs", 0), await self.receive())

    def on_restart(self):
        self.disk["runs"] = 1


def test_requests_bad_lines_and_a_restart(tmp_path, caplog):
    addresses = free_addresses(2)
    bad = [
        b"\xff\n",
        b"{}\n",
        b'[9,"x"]\n',
        b'[0,{"$Popen":{}}]\n',
        b"[" * 9999 + b"\n",
        b"x" * 3 * MAX_MESSAGE_BYTES + b"\n",
    ]

    async def main():
        options = {"addresses": addresses, "n": 1, "tick": 0.01}
        store = asyncio.create_task(serve(Client, "store", disk=tmp_path / "store", **options))
        found = []
        for _ in range(2):
            client = asyncio.create_task(serve(Client, 0, disk=tmp_path / "client", **options))
            await asyncio.sleep(0.1)
            _, writer = await asyncio.open_connection(*addresses[0].split(":"))
            writer.write(b"".join([*bad, b'[1,"good"]\n']))
            with pytest.raises(LookupError) as caught:
                await asyncio.wait_for(client, 60)
            writer.close()
            found.append(caught.value.args)
        store.cancel()
        return found

    with caplog.at_level(logging.WARNING):
        found = asyncio.run(main())
    assert found == [((0, Vote({Color.RED})), runs, (1, "good")) for runs in (0, 1)]
    assert [one.message.startswith("dropped") for one in caplog.records] == [True] * 2 * len(bad)
    assert Codec([Client]).decode((tmp_path / "store").read_bytes()) == {"last": Vote({Color.RED})}


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"me": 7}, "no node or party 7"),
        ({"addresses": ["127.0.0.1:1"]}, "give 4 different addresses"),
        ({"addresses": ["nowhere"]}, "is no address"),
        ({"crashes": 1}, "no parameter crashes"),
        ({}, "cannot be read"),
    ],
)
def test_bad_arguments(tmp_path, given, words):
    (tmp_path / "disk").write_text("half a fi")
    with pytest.raises(UsageError, match=words):
        asyncio.run(serve(Client, **{"me": 0, "disk": tmp_path / "disk"} | given))


LEAVES = (
    st.none() | st.booleans() | st.integers() | st.text("a$\n", max_size=3) | st.binary(max_size=3) | st.just(Color.RED)
)
VALUES = st.recursive(
    LEAVES,
    lambda inner: st.one_of(
        st.lists(inner, max_size=3).flatmap(lambda items: st.sampled_from([items, tuple(items), deque(items)])),
        st.dictionaries(LEAVES, inner, max_size=3),
        st.frozensets(LEAVES, max_size=1),
        st.builds(Vote, inner),
        st.builds(Pair, inner, inner),
    ),
    max_leaves=6,
)


@settings(derandomize=True, deadline=None, max_examples=30)
@given(VALUES, st.integers(0, 99))
def test_encoding_round_trips_and_truncation_is_no_crash(value, at):
    codec = Codec([Client])
    line = codec.encode(value)
    assert repr(codec.decode(line)) == repr(value) and line.count(b"\n") == 1
    try:
        codec.decode(line[:at] + line[at + 2 :])
    except Malformed:
        return
