"""ZooKeeper's tree of nodes: what each operation returns, changes and notifies."""

import posixpath
from collections.abc import Callable
from dataclasses import dataclass, replace

from conclave.systems.programs.servers.zookeeper_wire import (
    ANY_VERSION,
    EPHEMERAL,
    OPEN_ACL,
    SEQUENTIAL,
    Code,
    Event,
    Operation,
    Request,
    pack,
    sized,
)


@dataclass(frozen=True)
class Znode:
    """A node of the tree.

    ``owner`` is the session of an ephemeral node. ``sequence`` counts the children that were ever created.
    """

    data: bytes | None = b""
    owner: int = 0
    version: int = 0
    sequence: int = 0
    czxid: int = 0
    mzxid: int = 0
    pzxid: int = 0


class Rejected(Exception):
    """An operation fails, and changes nothing."""

    def __init__(self, code: Code) -> None:
        self.code = code


class Transaction:
    """Operations of one session on a copy of the tree. Its writes get ``zxid``, and ``arrange`` orders children."""

    def __init__(
        self, nodes: dict[str, Znode], session: int, zxid: int, arrange: Callable[[list[str]], list[str]]
    ) -> None:
        self._arrange = arrange
        self.nodes = dict(nodes)
        self.session = session
        self.zxid = zxid
        self.events: list[tuple[Event, str]] = []

    def execute(self, request: Request) -> bytes:
        """Return the body of the reply, or raise ``Rejected``."""
        path = request.path
        match request.operation:
            case Operation.multi:
                return self._multi(request.parts)
            case Operation.sync:
                return sized(path)
            case Operation.create:
                return sized(self._create(request))
            case Operation.create2:
                path = self._create(request)
                return sized(path) + self._stat(path)

        node = self.nodes.get(path)
        if node is None:
            raise Rejected(Code.no_node)
        if request.version not in (ANY_VERSION, node.version):
            raise Rejected(Code.bad_version)

        match request.operation:
            case Operation.delete:
                self.delete(path)
            case Operation.set:
                self.nodes[path] = replace(node, data=request.data, version=node.version + 1, mzxid=self.zxid)
                self.events.append((Event.changed, path))
                return self._stat(path)
            case Operation.exists:
                return self._stat(path)
            case Operation.get:
                return sized(node.data) + self._stat(path)
            case Operation.get_acls:
                return OPEN_ACL + self._stat(path)
            case Operation.get_children:
                return self._listing(path)
            case Operation.get_children2:
                return self._listing(path) + self._stat(path)
        return b""

    def _create(self, request: Request) -> str:
        path = request.path
        above = posixpath.dirname(path)
        parent = self.nodes.get(above)
        if parent is None:
            raise Rejected(Code.no_node)
        if request.flags & SEQUENTIAL:
            path += f"{parent.sequence:010}"
        if path in self.nodes:
            raise Rejected(Code.node_exists)
        if parent.owner:
            raise Rejected(Code.no_children_for_ephemerals)

        owner = self.session if request.flags & EPHEMERAL else 0
        self.nodes[path] = Znode(request.data, owner, czxid=self.zxid, mzxid=self.zxid, pzxid=self.zxid)
        self.nodes[above] = replace(parent, sequence=parent.sequence + 1, pzxid=self.zxid)
        self.events += [(Event.created, path), (Event.child, above)]
        return path

    def delete(self, path: str) -> None:
        if path == "/":
            raise Rejected(Code.bad_arguments)
        if self._children(path):
            raise Rejected(Code.not_empty)

        above = posixpath.dirname(path)
        del self.nodes[path]
        self.nodes[above] = replace(self.nodes[above], pzxid=self.zxid)
        self.events += [(Event.deleted, path), (Event.child, above)]

    def _multi(self, parts: tuple[Request, ...]) -> bytes:
        before = dict(self.nodes)
        results: list[bytes] = []
        try:
            for part in parts:
                results.append(pack("i?i", part.operation, False, Code.ok) + self.execute(part))
        except Rejected as rejected:
            self.nodes = before
            self.events = []
            codes = [*[Code.ok] * len(results), rejected.code, *[Code.not_tried] * (len(parts) - len(results) - 1)]
            results = [pack("i?ii", Operation.error, False, code, code) for code in codes]
        return b"".join(results) + pack("i?i", -1, True, -1)

    def _children(self, path: str) -> list[str]:
        return [posixpath.basename(other) for other in self.nodes if other != "/" and posixpath.dirname(other) == path]

    def _listing(self, path: str) -> bytes:
        children = self._arrange(sorted(self._children(path)))
        return pack("i", len(children)) + b"".join(map(sized, children))

    def _stat(self, path: str) -> bytes:
        node = self.nodes[path]
        children = len(self._children(path))
        # Each child has changed the list once if it is still there, and twice otherwise.
        versions = node.version, 2 * node.sequence - children, 0
        sizes = len(node.data or b""), children
        return pack("qqqqiiiqiiq", node.czxid, node.mzxid, 0, 0, *versions, node.owner, *sizes, node.pzxid)
