"""What programs and servers send each other, and the name of their timer."""

from dataclasses import dataclass
from enum import Enum
from typing import Any


class Alarm(Enum):
    """Names the timer of a process's earliest deadline."""

    wait = 0


@dataclass(frozen=True)
class Datagram:
    """A UDP datagram for ``port``."""

    data: bytes
    port: int
    origin: tuple[str, int]


@dataclass(frozen=True)
class Segment:
    """What one step does on a TCP connection, which its client numbers.

    opens: the port, if the connection is new.
    ends: the sender writes no more.
    closes: the sender neither writes nor reads any more. The client reuses the number once the server has closed.
    """

    number: int
    from_client: bool
    data: bytes = b""
    opens: int | None = None
    ends: bool = False
    closes: bool = False


@dataclass(frozen=True)
class Reset:
    """All connections with the sender have broken, in a crash or a partition."""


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
    value: Any = None
    error: int = 0
    refusal: tuple[str, ...] = ()
