"""``PostgresServer``: the party that keeps the state between steps. The SQL is loaded when it starts."""

from collections.abc import Iterable
from typing import Any, ClassVar

from conclave.base.errors import ModelMistake
from conclave.systems.actors.process import unwatched
from conclave.systems.programs.servers.postgres import wire
from conclave.systems.programs.servers.server import Connection, Server


class PostgresServer(Server):
    """PostgreSQL on port 5432, with advisory locks and tables at READ COMMITTED. A restart keeps what is committed.

    schema: in a subclass, SQL that has been executed before the programs start.
    tables: for each table, its committed rows as dicts.
    locks: for each key of an advisory lock, the processes that hold it.

    Example::

        import pg8000.native

        class Node(Program):
            store = Party("postgres", actor=PostgresServer)
            claims = ("uniqueness",)

            def main(self):
                self.session = pg8000.native.Connection("postgres")
                if self.session.run("SELECT pg_try_advisory_lock(42)") == [[True]]:
                    self.leader = self.me
    """

    port = 5432
    is_replicated = True
    schema: ClassVar[str] = ""

    __keeps_time__ = True

    @staticmethod
    def describe(data: bytes, is_request: bool) -> str | None:
        return wire.describe(data, is_request)

    def on_start(self) -> None:
        self.tables: dict[str, list[dict[str, Any]]] = {}
        self.locks: dict[Any, list[int]] = {}
        self._deadlines: tuple[int, ...] = ()
        self._state: Any = self.disk.get("_committed")
        if self._state is None:
            self._step("set_up", self.schema)
        else:
            self._step("restart")

    def on_data(self, connection: Connection, data: bytes) -> None:
        self._step("receive", connection, data)

    def on_close(self, connection: Connection) -> None:
        self._step("disconnect", connection)

    def __before_reset__(self, connection: Connection, is_down: bool) -> None:
        """Called before ``on_close`` if links may fail, and so may have lost the reset of a connection."""
        self._step("lose_client", connection, is_down)

    def deadlines(self) -> Iterable[int]:
        return self._deadlines

    def on_elapsed(self, milliseconds: int) -> None:
        self._step("elapse", milliseconds)

    def on_deadline(self) -> None:
        self._step("expire")

    def _step(self, *event: Any) -> None:
        unwatched(self._take, event)

    def _take(self, event: tuple[Any, ...]) -> None:
        try:
            from conclave.systems.programs.servers.postgres.tuning import take_step
        except ImportError as error:
            remedy = "install the extra postgres, or pip install 'pglast>=8,<9'"
            raise ModelMistake(f"PostgresServer needs pglast and sqlite3: {error}", remedy) from None

        step = take_step(self, self._state, event)
        self._state = step.state
        self._deadlines = step.deadlines
        self.disk["_committed"] = step.durable
        self.tables = step.tables
        self.locks = step.locks
        for connection, reply in step.replies:
            self.write(connection, reply)
        for connection in step.closed:
            self.hang_up(connection)
