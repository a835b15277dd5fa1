"""What programs and servers send each other, and the name of their timer."""

from dataclasses import dataclass, replace
from enum import Enum
from typing import Any


class Alarm(Enum):
    """Names the timer of a process's earliest deadline."""

    wait = 0
    __hash__ = object.__hash__  # that of Enum is written in Python, and each step needs it several times


@dataclass(frozen=True)
class Datagram:
    """A UDP datagram for ``host`` and ``port``.

    is_connected: its socket is connected, and so wants to know if the port is closed.
    is_refusal: it stands for the ICMP message that says so.
    """

    data: bytes
    port: int
    origin: tuple[str, int]
    host: str = ""
    is_connected: bool = False
    is_refusal: bool = False


@dataclass(frozen=True)
class Segment:
    """What one step does on a TCP connection, which its client numbers.

    opens: the port, if the connection is new.
    ends: the sender writes no more.
    closes: the sender neither writes nor reads any more. The client reuses the number once the server has closed.
    resets: it closes with an error.
    hosts: for a new connection, the address of the client and the host that it has named.
    """

    number: int
    from_client: bool
    data: bytes = b""
    opens: int | None = None
    ends: bool = False
    closes: bool = False
    resets: bool = False
    hosts: tuple[tuple[str, int], str] | None = None

    def followed_by(self, later: Segment) -> Segment:
        """Return the one segment that does what both do."""
        return replace(
            self,
            data=self.data + later.data,
            ends=self.ends or later.ends,
            closes=self.closes or later.closes,
            resets=self.resets or later.resets,
        )


@dataclass(frozen=True)
class Reset:
    """All connections with the sender have broken, in a crash or a partition.

    No link carries one from a process to itself, so that event stands for a SIGTERM.
    """


@dataclass(frozen=True)
class Held:
    """A lost segment, joined with those that wait behind it. If they are too many, the connection ``is_doomed``."""

    segment: Segment
    writes: int = 1
    is_doomed: bool = False

    def followed_by(self, later: Segment, limit: int) -> Held:
        writes = self.writes + bool(later.data)
        if self.is_doomed or writes > limit:
            return Held(replace(self.segment.followed_by(later), data=b""), 0, is_doomed=True)
        return Held(self.segment.followed_by(later), writes)


@dataclass(frozen=True)
class FileCall:
    """A call of a method of the shared ``Volume``. ``thread`` waits for the result; None if nobody does."""

    thread: int | None
    caller: tuple[Any, ...]
    name: str
    arguments: tuple[Any, ...]


@dataclass(frozen=True)
class FileResult:
    """The value of a ``FileCall``, or the number of its error, or the problem and the remedy of a refusal."""

    thread: int
    name: str
    value: Any = None
    error: int = 0
    refusal: tuple[str, ...] = ()
