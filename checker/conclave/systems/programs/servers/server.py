"""``Server``: an actor with handlers that programs reach over the virtual TCP."""

from collections.abc import Iterable, Mapping
from typing import Any, ClassVar, NoReturn

from conclave.base.errors import ModelMistake
from conclave.systems.actors.actor import Actor
from conclave.systems.programs.departures import NamedDeparture, stated

Connection = tuple[int, int]
"""The client's process, and its number of the connection."""


class Server(Actor):
    """A party that programs reach over TCP, on ``port``. The k-th member of a group listens on ``port + k``.

    Each call of a handler is one step. A crash loses all attributes and connections; only the dict ``disk`` survives.
    Durations are milliseconds. Counterexamples leave out attributes and keys of ``disk`` that begin with ``_``.

    Example::

        import socket

        class FirstWins(Server):
            port = 7000

            def on_data(self, connection, data):
                self.write(connection, self.disk.setdefault("first", data))

        class Node(Program):
            store = Party("store", actor=FirstWins)
            claims = ("uniqueness",)

            def main(self):
                with socket.create_connection(("localhost", 7000)) as store:
                    store.sendall(b"%d" % self.me)
                    self.leader = int(store.recv(10))
    """

    port: ClassVar[int]
    """The port on which it listens."""
    addresses: ClassVar[tuple[tuple[str, int], ...]] = ()
    """Further hosts and ports at which the server, or the first of a group, is reached."""
    is_replicated: ClassVar[bool] = False
    """Whether several real servers form one service. One party models all of them, and a group is refused."""
    client_files: ClassVar[Mapping[str, bytes]] = {}
    """Files that each program finds, by their absolute paths."""

    __is_virtual__ = True

    @classmethod
    def client_environment(cls, node: int) -> Mapping[str, str]:
        """Return environment variables that the program of a node finds."""
        return {}

    @staticmethod
    def describe(data: bytes, is_request: bool) -> str | None:
        """Return how a counterexample shows the bytes of a step, or None if they are not of this protocol."""
        return None

    # Handlers

    def on_data(self, connection: Connection, data: bytes) -> None:
        """Called with all that a client has written in one step, which may be a part of a request, or several."""

    def on_close(self, connection: Connection) -> None:
        """Called when a client has closed its connection, has crashed, or is cut off."""

    def deadlines(self) -> Iterable[int]:
        """Return the remaining time of everything that expires."""
        return ()

    def on_elapsed(self, milliseconds: int) -> None:
        """Called first in a step with the time since the last one, which is exact up to the last deadline.

        It must subtract that time from each deadline, but not go below 0.
        """

    def on_deadline(self) -> None:
        """Called as a step of its own while a deadline is 0. It must remove what has expired."""

    # Actions

    def write(self, connection: Connection, data: bytes) -> None:
        """Send bytes, unless the connection is closed."""
        process: Any = self._runtime
        process.write(connection, data)

    def hang_up(self, connection: Connection) -> None:
        """Close a connection. This does not call ``on_close``."""
        process: Any = self._runtime
        process.hang_up(connection)

    def refuse(self, what: str, remedy: str = "") -> NoReturn:
        """End the check, because a program asks for something that this server does not model."""
        raise ModelMistake(f"{type(self).__name__} does not support {what}", remedy)

    def assume(self, assumption: str | NamedDeparture) -> None:
        """Add a sentence to the assumptions that the verdicts name."""
        departure = stated(assumption) if isinstance(assumption, str) else assumption
        process: Any = self._runtime
        process.world.assumptions.add(departure)
