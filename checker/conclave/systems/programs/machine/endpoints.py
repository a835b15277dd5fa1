"""The kernel's record of one socket, and the kinds of addresses."""

import _socket
from dataclasses import dataclass, field
from typing import Any

Address = tuple[str, int]
Link = tuple[int, int, bool]
"""A connection: the peer, the client's number of the connection, and whether this end is the client."""

LOOPBACK = "127.0.0.1"
ANY_HOST = "0.0.0.0"
_MULTICAST = range(224, 240)
"""The first bytes of multicast addresses."""


@dataclass(eq=False)
class Endpoint:
    """A socket. ``link`` is the key of its connection, and ``twin`` the other end of a pair within the process.

    queue: the datagrams that have arrived, or the connections to accept.
    tried_from: where a connect that has not succeeded came from. Linux shows that port, but does not hold it.
    is_unconfirmed: a connect has not waited, so the next one reports its result.
    is_spoiled: it was shut down before it reported a failure, and never connects again.
    has_ended: nothing more arrives.
    has_peer_ended: the peer has said so, and not just a shutdown of this end.
    is_orphan: the peer reads no more. It answers the next write with a reset.
    is_shut: this end writes no more.
    is_dead: the connection is over in both directions.
    error: the number of the error that the next call raises.
    options: what ``setsockopt`` has set, sorted by level and name.
    groups: the multicast addresses that it has joined.
    """

    protocol: str
    family: int = _socket.AF_INET
    address: Address | None = None
    remote: Address | None = None
    link: Link | None = None
    twin: Endpoint | None = None
    queue: list[Any] = field(default_factory=list)
    data: bytes = b""
    tried_from: Address | None = None
    is_listening: bool = False
    is_connecting: bool = False
    is_unconfirmed: bool = False
    is_spoiled: bool = False
    has_ended: bool = False
    has_peer_ended: bool = False
    is_orphan: bool = False
    is_shut: bool = False
    is_dead: bool = False
    error: int = 0
    options: tuple[tuple[tuple[int, int], Any], ...] = ()
    groups: tuple[str, ...] = ()
    calls: int = 0
    """How many threads are in its ``accept`` or ``recv``."""

    def option(self, name: int, level: int = _socket.SOL_SOCKET, default: Any = 0) -> Any:
        return dict(self.options).get((level, name), default)

    def is_unconnected(self) -> bool:
        """Return whether this is a stream that neither has a peer nor waits for one."""
        return self.protocol == "tcp" and not (self.is_listening or self.is_connecting or self.remote or self.twin)

    def has_failed(self) -> bool:
        """Return whether an attempt to connect has failed, and no call of ``connect`` has said so yet."""
        return self.is_unconnected() and (self.is_unconfirmed or bool(self.error))

    def is_readable(self) -> bool:
        return bool(self.queue or self.data or self.has_ended or self.error or self.is_unconnected())

    def is_writable(self) -> bool:
        """Buffers are unlimited."""
        return not self.is_listening and not self.is_connecting

    def has_hung_up(self) -> bool:
        return self.is_dead or (self.has_ended and self.is_shut) or self.is_unconnected()

    def take_error(self) -> int:
        number = self.error
        self.error = 0
        return number


def is_numeric(host: str) -> bool:
    return host.partition(".")[0].isdigit()


def is_loopback(host: str) -> bool:
    return host.startswith("127.")


def is_multicast(host: str) -> bool:
    return is_numeric(host) and int(host.partition(".")[0]) in _MULTICAST


def is_broadcast(host: str) -> bool:
    """The masks of networks are unknown, so each is taken to have at least 8 bits for hosts. Loopback has 24."""
    return host == "127.255.255.255" if is_loopback(host) else host.endswith(".255")
