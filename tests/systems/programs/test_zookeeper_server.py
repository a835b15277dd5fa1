"""``ZooKeeperServer`` against a real ZooKeeper, on generated sequences of requests that kazoo encodes and decodes."""

import math
import socket
import struct
import time
from itertools import count
from random import Random

import pytest

from conclave import ZooKeeperServer
from conclave.errors import ModelMistake
from tests.systems.programs import zookeeper_reference
from tests.systems.programs.driven import PATIENCE, Driven, every_outcome

wire = pytest.importorskip("kazoo.protocol.serialization")
security = pytest.importorskip("kazoo.security")

OPEN = security.OPEN_ACL_UNSAFE
PING = -2
LONG = 40_000
_numbers = count()


real = zookeeper_reference.real


class Client:
    """One session. A subclass carries the frames."""

    def __init__(self, server):
        self.server = server
        self.session = 0
        self.password = bytes(16)

    def connect(self, timeout=LONG, password=None):
        """Return the timeout that is granted, which is 0 if the session has ended."""
        self.open()
        self.send(wire.Connect(0, 0, timeout, self.session, password or self.password, False).serialize())
        reply, _ = wire.Connect.deserialize(self.receive(), 0)
        if reply.time_out:
            self.session = reply.session_id
            self.password = reply.passwd
        return reply.time_out

    def ask(self, request):
        """Return the events that come first, the error, and the result."""
        number = PING if request.type == wire.Ping.type else 7
        self.send(struct.pack("!ii", number, request.type) + request.serialize())
        events = []
        while True:
            frame = self.receive()
            header, offset = wire.ReplyHeader.deserialize(frame, 0)
            if header.xid == number:
                has_result = not header.err and hasattr(request, "deserialize")
                return events, header.err, request.deserialize(frame, offset) if has_result else None
            events.append(tuple(wire.Watch.deserialize(frame, offset)[0]))


class RealClient(Client):
    file = None

    def open(self):
        self.drop()
        with socket.create_connection(("127.0.0.1", self.server.port), PATIENCE) as connection:
            self.file = connection.makefile("rwb")

    def drop(self):
        if self.file:
            self.file.close()

    def send(self, frame):
        self.file.write(struct.pack("!i", len(frame)) + frame)
        self.file.flush()

    def receive(self):
        return self.file.read(struct.unpack("!i", self.file.read(4))[0])


class OurClient(Client):
    connection = None

    def open(self):
        self.drop()
        self.connection = 0, next(_numbers)
        self.unread = b""

    def drop(self):
        self.server.server.on_close(self.connection)

    def send(self, frame):
        data = struct.pack("!i", len(frame)) + frame
        self.unread += self.server.ask(data, self.connection, cut=next(_numbers) % len(data))

    def receive(self):
        end = 4 + struct.unpack_from("!i", self.unread)[0]
        frame, self.unread = self.unread[4:end], self.unread[end:]
        return frame


class Comparison:
    """Ids of sessions and transactions differ between servers. They must correspond, and zxids in their order."""

    def __init__(self):
        self.zxids = {}
        self.sessions = {0: 0}

    def check(self, ours, theirs):
        assert type(ours) is type(theirs)
        if hasattr(ours, "czxid"):
            for name in ("czxid", "mzxid", "pzxid"):
                assert self.zxids.setdefault(getattr(ours, name), getattr(theirs, name)) == getattr(theirs, name)
            in_order = [self.zxids[zxid] for zxid in sorted(self.zxids)]
            assert in_order == sorted(set(in_order))
            assert self.sessions[ours.ephemeralOwner] == theirs.ephemeralOwner
            for name in ("version", "cversion", "aversion", "dataLength", "numChildren"):
                assert getattr(ours, name) == getattr(theirs, name), name
        elif isinstance(ours, list | tuple):
            assert len(ours) == len(theirs)
            for pair in zip(ours, theirs, strict=True):
                self.check(*pair)
        elif not isinstance(ours, Exception):
            assert ours == theirs


def random_request(random, root, paths, is_part=False):
    path = random.choice(paths)
    data = random.choice([b"", b"x", "é".encode(), None])
    version = random.choice([-1, -1, 0, 0, 1, 2])
    watches = random.random() < 0.6
    flags = random.choice([0, 0, 1, 1, 2, 3])
    name = path + "/" * (flags > 1 and random.random() < 0.3)
    writes = [wire.Create(name, data, OPEN, flags)] * 2 + [
        wire.Delete(path, version),
        wire.SetData(path, data, version),
    ]
    if is_part:
        return random.choice([*writes, wire.CheckVersion(path, version)])

    path = random.choice([path, path, root])
    reads = [kind(path, watches) for kind in (wire.Exists, wire.GetData, wire.GetChildren, wire.GetChildren2)]
    multi = wire.Transaction([random_request(random, root, paths, True) for _ in range(random.randint(1, 3))])
    others = [wire.Create2(name, data, OPEN, flags), wire.GetACL(path), wire.Sync(path), multi, multi]
    return random.choice([*writes, *writes, *reads, *reads, *others])


def normalized(request, answer):
    """The order of children, and that in which the end of a session deletes nodes, are not specified."""
    events, error, result = answer
    if request.type in (wire.Close.type, wire.Ping.type):
        events = sorted(events)
    if result and request.type == wire.GetChildren.type:
        result = sorted(result)
    if result and request.type == wire.GetChildren2.type:
        result = sorted(result[0]), result[1]
    return events, error, result


class Both:
    """Three clients of the real server, and their twins."""

    def __init__(self, real, seed):
        self.random = Random(seed)
        self.root = f"/r{seed}"
        self.paths = [self.root + name for name in ("/a", "/a", "/b", "/a/c", "/a/c/d")]
        self.driven = Driven(ZooKeeperServer)
        self.real = real
        self.comparison = Comparison()
        self.history = []
        self.pairs = [self.new_pair() for _ in range(3)]
        self.ask(self.pairs[0], wire.Create(self.root, b"", OPEN, 0))

    def new_pair(self, timeout=LONG):
        pair = OurClient(self.driven), RealClient(self.real)
        self.connect(pair, timeout)
        self.comparison.sessions[pair[0].session] = pair[1].session
        return pair

    def connect(self, pair, timeout=LONG, password=None):
        ours, theirs = (client.connect(timeout, password) for client in pair)
        assert ours == theirs
        return ours

    def ask(self, pair, request):
        ours, theirs = (normalized(request, client.ask(request)) for client in pair)
        self.history.append(f"{pair[0].session} {request}: {ours} and {theirs}")
        try:
            self.comparison.check(ours, theirs)
        except AssertionError as error:
            raise AssertionError("\n".join(self.history[-5:])) from error
        return ours

    def step(self):
        k = self.random.randrange(3)
        pair = self.pairs[k]
        draw = self.random.random()
        if draw < 0.03:
            self.ask(pair, wire.CloseInstance)
            assert self.connect(pair) == 0
            pair[1].drop()
            self.pairs[k] = self.new_pair(self.random.choice([LONG, 10 * LONG]))
        elif draw < 0.06:
            assert self.connect(pair) == LONG
        else:
            request = random_request(self.random, self.root, self.paths)
            _, error, result = self.ask(pair, request)
            if request.type == wire.Create.type and not error and self.random.random() < 0.3:
                self.paths.append(result)
        for other in self.pairs:
            self.ask(other, wire.PingInstance)  # the events come before the reply

    def close(self):
        for pair in self.pairs:
            self.ask(pair, wire.CloseInstance)
            pair[1].drop()


@pytest.mark.full
def test_it_answers_as_zookeeper_does(real):
    for seed in range(40):
        both = Both(real, seed)
        for _ in range(150):
            both.step()
        both.close()


@pytest.mark.full
def test_a_session_expires_as_in_zookeeper(real):
    both = Both(real, 100)
    silent = both.new_pair(timeout=1)
    path = f"{both.root}/e"
    both.ask(silent, wire.Create(path, b"", OPEN, 1))
    both.ask(both.pairs[0], wire.Exists(path, True))
    assert both.connect(silent, password=b"x" * 16) == 0

    both.driven.elapse(3999)
    assert both.ask(both.pairs[1], wire.Exists(path, False))[2]
    both.driven.elapse(1)
    limit = time.monotonic() + 30
    while both.pairs[1][1].ask(wire.Exists(path, False))[2]:
        assert time.monotonic() < limit
        time.sleep(0.2)

    assert both.ask(both.pairs[0], wire.PingInstance)[0] == [(2, 3, path)]
    assert both.connect(silent) == 0
    silent[1].drop()
    both.close()


@pytest.mark.full
def test_a_restart_keeps_what_zookeeper_keeps(real):
    both = Both(real, 101)
    for _ in range(150):
        both.step()
    real.restart()
    both.driven.restart()

    assert [both.connect(pair) for pair in both.pairs] == [LONG] * 3
    for path in [both.root, *both.paths]:
        both.ask(both.pairs[0], wire.GetChildren2(path, False))
    for _ in range(150):
        both.step()
    both.close()


def connected(driven, timeout=LONG):
    client = OurClient(driven)
    assert client.connect(timeout)
    return client


def test_a_session_outlives_its_connection_and_a_restart_but_not_its_timeout():
    driven = Driven(ZooKeeperServer)
    holder = connected(driven, 6000)
    assert holder.ask(wire.Create("/lock-", b"", OPEN, 3))[2] == "/lock-0000000000"
    holder.drop()
    driven.elapse(5999)
    driven.restart()

    watcher = connected(driven)
    assert watcher.ask(wire.Exists("/lock-0000000000", True))[2].ephemeralOwner == holder.session
    driven.elapse(5999)
    assert watcher.ask(wire.PingInstance)[0] == []
    driven.elapse(1)
    assert watcher.ask(wire.PingInstance)[0] == [(2, 3, "/lock-0000000000")]
    assert holder.connect() == 0 and holder.connection in driven.closed


def test_requests_that_fail_leave_the_state_as_it_is():
    driven = Driven(ZooKeeperServer)
    client = connected(driven)
    client.ask(wire.Create("/a", b"", OPEN, 1))
    before = repr((vars(driven.server), driven.disk))
    assert client.ask(wire.Create("/a", b"", OPEN, 1))[1] == -110
    client.ask(wire.Transaction([wire.SetData("/a", b"x", 0), wire.CheckVersion("/a", 0)]))
    assert repr((vars(driven.server), driven.disk)) == before


@pytest.mark.parametrize(
    ("request_", "words"),
    [
        (wire.Create("/a", b"", security.READ_ACL_UNSAFE, 0), "access control"),
        (wire.SetACL("/", OPEN, -1), "set_acls"),
        (wire.Create("/a", b"", OPEN, 5), "nodes with a TTL"),
        (wire.Create("a//b", b"", OPEN, 0), "the path 'a//b'"),
        (wire.GetData("/zookeeper/config", False), "the path"),
        (wire.Transaction([wire.GetData("/", False)]), "get"),
    ],
)
def test_what_is_not_modeled_is_refused(request_, words):
    with pytest.raises(ModelMistake, match=f"ZooKeeperServer does not support {words}"):
        connected(Driven(ZooKeeperServer)).ask(request_)


@pytest.mark.parametrize("data", [b"mntr", b"GET / HTTP/1.1\r\n\r\n", b"\0\0\0\1x"])
def test_another_protocol_is_refused(data):
    with pytest.raises(ModelMistake, match="ZooKeeperServer does not support"):
        Driven(ZooKeeperServer).ask(data)


@pytest.mark.parametrize("size", range(1, 7))
def test_each_child_may_come_first(size):
    def listed(driven):
        client = connected(driven)
        for path in ("/a", *(f"/a/{k}" for k in range(size))):
            client.ask(wire.Create(path, b"", OPEN, 0))
        children = tuple(client.ask(wire.GetChildren("/a", False))[2])
        assert any("rotated or reversed" in one.line for one in driven.world.assumptions) == (size > 4)
        return children

    orders = every_outcome(ZooKeeperServer, listed)
    assert len({order[0] for order in orders}) == size
    assert size > 4 or len(orders) == math.factorial(size)


def test_a_session_ends_up_to_a_tick_late_and_deletes_its_nodes_in_any_order():
    def ended(driven):
        holder = connected(driven, 4000)
        watcher = connected(driven)
        for path in ("/a", "/b"):
            holder.ask(wire.Create(path, b"", OPEN, 1))
            watcher.ask(wire.Exists(path, True))
        for seconds in range(1, 10):
            driven.elapse(1000)
            if events := watcher.ask(wire.PingInstance)[0]:
                return seconds, events[0][2]
        return None

    assert every_outcome(ZooKeeperServer, ended) == {(4, "/a"), (4, "/b"), (6, "/a"), (6, "/b")}


def test_a_server_that_starts_again_may_turn_a_connection_away():
    def answered(driven):
        driven.server.on_restart()
        frame = wire.Connect(0, 0, LONG, 0, bytes(16), False).serialize()
        return tuple(bool(driven.ask(struct.pack("!i", len(frame)) + frame, (0, k))) for k in range(2))

    assert every_outcome(ZooKeeperServer, answered) == {(True, True), (False, True)}


@pytest.mark.quick
@pytest.mark.parametrize("cut", [0, 2])
def test_a_four_letter_command_tells_the_version(cut):
    driven = Driven(ZooKeeperServer)
    assert driven.ask(b"srvr", cut=cut).startswith(b"Zookeeper version: 3.8.0-") and driven.closed


@pytest.mark.quick
def test_the_flag_of_a_container_alone_creates_a_plain_node():
    driven = Driven(ZooKeeperServer)
    assert connected(driven).ask(wire.Create("/a", b"", OPEN, 4))[2] == "/a"
    assert not driven.server.nodes["/a"].owner
