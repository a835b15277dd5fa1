"""``Server``: an actor with handlers that programs reach over the virtual TCP."""

from collections.abc import Iterable
from typing import Any, ClassVar

from conclave.actors.actor import Actor

Connection = tuple[int, int]
"""The client's process, and its number of the connection."""


class Server(Actor):
    """A party that listens on ``port``; the k-th member of a group, on ``port + k``. Durations are milliseconds."""

    port: ClassVar[int]

    __is_virtual__ = True

    def on_data(self, connection: Connection, data: bytes) -> None:
        """Called with all that a client has written in one step."""

    def on_close(self, connection: Connection) -> None:
        """Called when a client has closed its connection, has crashed, or is cut off."""

    def deadlines(self) -> Iterable[int]:
        """Return the remaining time of everything that expires."""
        return ()

    def on_elapsed(self, milliseconds: int) -> None:
        """Called first in a step with the time since the last one, which is exact up to the last deadline."""

    def on_deadline(self) -> None:
        """Called as a step of its own while a deadline is 0."""

    def write(self, connection: Connection, data: bytes) -> None:
        process: Any = self._runtime
        process.write(connection, data)

    def hang_up(self, connection: Connection) -> None:
        process: Any = self._runtime
        process.hang_up(connection)
