"""``ZooKeeperServer``: the sessions, connections and watches around the tree of ``zookeeper_tree.py``.

A connection first opens or resumes a session, which outlives it. Each request renews the session, and runs as a
``Transaction`` on the tree; its commit fires the watches, each only once. A session that stays silent expires at its
timeout or one ``tick_time`` later, which is a choice, and its ephemeral nodes are deleted. The ensemble is one party,
so ZooKeeper's own election and stale reads from followers are not modeled.
"""

import re
import struct
from collections.abc import Iterable
from functools import partial
from typing import ClassVar

from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import Unlisted
from conclave.systems.programs.servers import zookeeper_wire as wire
from conclave.systems.programs.servers.choices import choose_among, in_any_order
from conclave.systems.programs.servers.server import Connection, Server
from conclave.systems.programs.servers.zookeeper_tree import Rejected, Transaction, Znode
from conclave.systems.programs.servers.zookeeper_wire import Code, Event, Operation, Reader, Request, pack, sized

_CREATES = (Operation.create, Operation.create2)
_IN_MULTI = (*_CREATES, Operation.delete, Operation.set, Operation.check)
_LISTINGS = (Operation.get_children, Operation.get_children2)
_ON_TREE = (*_IN_MULTI[:-1], *_LISTINGS, Operation.exists, Operation.get, Operation.get_acls, Operation.sync)
_PATH = re.compile(r"/|(/(?!\.\.?(/|$))[^/\0-\x1f\x7f-\x9f\ud800-\uf8ff\ufff0-\U0010ffff]+)+")
_CONNECTED = 3
"""The state of the session in a watch event."""
_SESSIONS_EACH = 1_000_000
_STATUS = b"Zookeeper version: 3.8.0-conclave\nMode: standalone\n"


class ZooKeeperServer(Server):
    """ZooKeeper as one reliable service on port 2181. A restart keeps nodes and sessions, and loses watches.

    nodes: for each path, ``data``, ``version``, and the session that is the ``owner`` of an ephemeral node.

    Example::

        from kazoo.client import KazooClient

        class Node(Program):
            store = Party("zookeeper", actor=ZooKeeperServer)
            claims = ("uniqueness",)

            def main(self):
                client = KazooClient()
                client.start()
                if client.Lock("/leader").acquire(blocking=False):
                    self.leader = self.me
    """

    port = 2181
    is_replicated = True
    tick_time: ClassVar[int] = 2000
    """``tickTime`` of ``zoo.cfg``. The timeout of a session is between 2 and 20 times as long."""

    describe = staticmethod(wire.describe)

    @property
    def nodes(self) -> dict[str, Znode]:
        return self._tree

    def on_start(self) -> None:
        self.assume(departures.ZOOKEEPER_ALONE)
        first = {"/": Znode(), "/zookeeper": Znode()}
        self._tree: dict[str, Znode] = self.disk.setdefault("_tree", first)
        self._timeouts: dict[int, int] = self.disk.setdefault("_timeouts", {})
        self._left = dict(self._timeouts)
        """The time left of each session. After a restart, it begins anew."""
        self._overdue: set[int] = set()
        self._is_starting = False
        self._sessions: dict[Connection, int] = {}
        self._unread: dict[Connection, bytes] = {}
        self._watches: set[tuple[Connection, str, bool]] = set()
        """Each with its path, and whether it is about the children."""
        self._show()

    def on_restart(self) -> None:
        self.on_start()
        self._is_starting = True

    def _show(self) -> None:
        """Set the attribute by which a counterexample shows the tree."""
        self.data = {path: node.data for path, node in self._tree.items() if path not in ("/", "/zookeeper")}

    def on_data(self, connection: Connection, data: bytes) -> None:
        if self._is_starting:  # it listens before it has loaded its data
            self._is_starting = False
            self.assume(departures.ZOOKEEPER_STARTING)
            if choose_among(self, Unlisted("to be ready"), "to be still starting"):
                self.hang_up(connection)
                return

        frames, rest = wire.split_frames(self._unread.pop(connection, b"") + data)
        if rest.startswith(b"srvr") and not frames and connection not in self._sessions:
            self.assume(departures.ZOOKEEPER_STATUS)
            self.write(connection, _STATUS)
            self.hang_up(connection)
            return
        if len(rest) >= 4 and int.from_bytes(rest[:4]) > wire.MAX_FRAME:
            self.refuse(repr(rest[:20]), "it takes requests of up to 1 MB, and no four-letter command but srvr")

        for frame in frames:
            try:
                if connection in self._sessions:
                    self._serve(connection, Reader(frame))
                else:
                    self._connect(connection, Reader(frame))
            except struct.error:
                self.refuse(f"the request {frame[:40]!r}", "it speaks the protocol of ZooKeeper 3.8")
            if connection not in self._sessions:
                return
        if rest:
            self._unread[connection] = rest

    def on_close(self, connection: Connection) -> None:
        self._sessions.pop(connection, None)
        self._unread.pop(connection, None)
        self._watches = {watch for watch in self._watches if watch[0] != connection}

    # Sessions

    def deadlines(self) -> Iterable[int]:
        return self._left.values()

    def on_elapsed(self, milliseconds: int) -> None:
        self._left = {session: max(left - milliseconds, 0) for session, left in self._left.items()}

    def on_deadline(self) -> None:
        self.assume(departures.ZOOKEEPER_EXPIRY)
        session = self.choose([session for session, left in self._left.items() if left == 0])
        if session not in self._overdue and choose_among(
            self, Unlisted("to end the session"), "to wait for another tickTime"
        ):
            self._overdue.add(session)
            self._left[session] = self.tick_time
            return
        self._end(session)
        self._disconnect(session)

    def _connect(self, connection: Connection, reader: Reader) -> None:
        _, _, wanted, session = reader.fields("iqiq")
        password = reader.buffer()
        if not session:
            session = self._new_session(connection[0])
        elif session not in self._timeouts or password != _password(session):
            self.write(connection, sized(pack("iiq", 0, 0, 0) + sized(bytes(wire.PASSWORD_SIZE)) + b"\0"))
            self.hang_up(connection)
            return

        self._disconnect(session)
        self._overdue.discard(session)
        timeout = min(max(wanted, 2 * self.tick_time), 20 * self.tick_time)
        # Sorted, so that the order of arrival is no part of the state.
        self._timeouts = self.disk["_timeouts"] = dict(sorted((self._timeouts | {session: timeout}).items()))
        self._left = dict(sorted((self._left | {session: timeout}).items()))
        self._sessions = dict(sorted((self._sessions | {connection: session}).items()))
        self.write(connection, sized(pack("iiq", 0, timeout, session) + sized(_password(session)) + b"\0"))

    def _new_session(self, process: int) -> int:
        """Return a new id. Each process has its own series, which does not depend on what the others do."""
        latest = list(self.disk.get("_latest", ()))
        latest += [_SESSIONS_EACH * (k + 1) for k in range(len(latest), process + 1)]
        latest[process] += 1
        self.disk["_latest"] = tuple(latest)
        return int(latest[process])

    def _end(self, session: int) -> None:
        del self._timeouts[session], self._left[session]
        self._overdue.discard(session)
        transaction = self._begin(session)
        owned = [path for path, node in self._tree.items() if node.owner == session]
        for path in in_any_order(self, owned, "ephemeral nodes of a session that ends"):
            transaction.delete(path)
        self._commit(transaction)

    def _disconnect(self, session: int) -> None:
        for connection in [connection for connection, its in self._sessions.items() if its == session]:
            self.hang_up(connection)
            self.on_close(connection)

    # Requests

    def _serve(self, connection: Connection, reader: Reader) -> None:
        session = self._sessions[connection]
        self._left[session] = self._timeouts[session]
        self._overdue.discard(session)
        number = reader.number()
        request = reader.request(reader.number())

        code = Code.ok
        body = b""
        if request.operation == Operation.close:
            self._end(session)
        elif request.operation == Operation.auth:
            self.assume(departures.ZOOKEEPER_CREDENTIALS)
        elif request.operation != Operation.ping:
            code, body = self._execute(connection, request)

        # The header's zxid is 0: clients store it, and each write would multiply the states of all of them.
        self.write(connection, sized(pack("iqi", number, 0, code) + body))
        if request.operation == Operation.close:
            self._disconnect(session)

    def _execute(self, connection: Connection, request: Request) -> tuple[Code, bytes]:
        if request.operation == Operation.multi:
            for part in request.parts:
                self._check(part, _IN_MULTI)
        else:
            self._check(request, _ON_TREE)

        # Only ``exists`` can watch a node that is not there.
        if request.watches and (request.path in self._tree or request.operation == Operation.exists):
            self._watches.add((connection, request.path, request.operation in _LISTINGS))

        transaction = self._begin(self._sessions[connection])
        try:
            body = transaction.execute(request)
        except Rejected as rejected:
            return rejected.code, b""
        self._commit(transaction)
        return Code.ok, body

    def _check(self, request: Request, supported: tuple[Operation, ...]) -> None:
        if request.operation not in supported:
            self.refuse(request.name, "it has create, delete, exists, get, set, get_children, sync and multi")
        if request.operation in _CREATES and request.acl != wire.OPEN_ACL:
            self.refuse(f"access control, as in {request}", "leave acl= and default_acl= out")
        # Only create_container makes a container. With this flag alone, the real server creates a plain node.
        if request.flags & ~(wire.EPHEMERAL | wire.SEQUENTIAL) and request.flags != wire.CONTAINER:
            self.refuse(f"nodes with a TTL, such as {request.path}", "create a plain node")

        path = request.path + "0" * bool(request.flags & wire.SEQUENTIAL)
        if not _PATH.fullmatch(path) or f"{path}/".startswith("/zookeeper/"):
            self.refuse(f"the path {request.path!r}", "use an absolute, normal path outside of /zookeeper")

    def _begin(self, session: int) -> Transaction:
        # Whatever a write changes gets its number, so the tree has the latest.
        latest = max(max(node.mzxid, node.pzxid) for node in self._tree.values())
        return Transaction(self._tree, session, latest + 1, partial(in_any_order, self, what="children of a node"))

    def _commit(self, transaction: Transaction) -> None:
        self._tree = self.disk["_tree"] = dict(sorted(transaction.nodes.items()))
        self._show()

        for event, path in transaction.events:
            kinds = (False, True) if event is Event.deleted else (event is Event.child,)
            fired = {watch for watch in self._watches if watch[1] == path and watch[2] in kinds}
            self._watches -= fired
            notification = pack("iqiii", wire.NOTIFICATION, -1, Code.ok, event, _CONNECTED) + sized(path)
            for connection in sorted({watch[0] for watch in fired}):
                self.write(connection, sized(notification))


def process_of_session(session: int) -> int:
    return session // _SESSIONS_EACH - 1


def _password(session: int) -> bytes:
    return session.to_bytes(wire.PASSWORD_SIZE)
