"""``RedisServer``: a party that speaks the Redis protocol over virtual TCP, and expires keys in virtual time."""

import re
from collections.abc import Iterable
from importlib import import_module
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.programs.compared import STORE
from conclave.programs.machine.arithmetic import unit_of_wall_time
from conclave.programs.servers.server import Connection, Server

_NUMBER = re.compile(rb"\b\d+(?:\.\d+)?\b")
_HEADER = re.compile(rb"[*$](\d+)\r\n")


class RedisServer(Server):
    """Redis without persistence: a restart loses all keys. The k-th of several servers listens on port 6379 + k.

    keys: the value of each key; for a hash, list or set, the command and the arguments that create it.
    ttl: the milliseconds left of each key that expires.
    """

    port = 6379

    def on_start(self) -> None:
        _unwatched(_commands)
        self.keys: dict[Any, Any] = {}
        self.ttl: dict[Any, int] = {}
        self._scripts: dict[bytes, bytes] = {}
        self._sessions: dict[Connection, Any] = {}
        self._unread: dict[Connection, bytes] = {}
        self._blocked: dict[Connection, int | None] = {}
        """The connections whose first unread command waits, oldest first, with the milliseconds left."""

    def on_data(self, connection: Connection, data: bytes) -> None:
        self._unread[connection] = self._unread.get(connection, b"") + data
        self._serve(connection)

    def on_close(self, connection: Connection) -> None:
        for table in (self._sessions, self._unread, self._blocked):
            table.pop(connection, None)

    def deadlines(self) -> Iterable[int]:
        return [left for left in (*self.ttl.values(), *self._blocked.values()) if left is not None]

    def on_elapsed(self, milliseconds: int) -> None:
        self.ttl = {key: max(left - milliseconds, 0) for key, left in self.ttl.items()}
        self._blocked = {who: left and max(left - milliseconds, 0) for who, left in self._blocked.items()}

    def on_deadline(self) -> None:
        for key in [key for key, left in self.ttl.items() if left == 0]:
            database, name = key if isinstance(key, tuple) else (0, key)
            for command in ((b"SELECT", b"%d" % database), (b"DEL", name), (b"SELECT", b"0")):
                self._execute((), command)
        for connection in [connection for connection, left in self._blocked.items() if left == 0]:
            if connection in self._blocked:
                self._run_next(connection, "last")
                self._serve(connection)

    def _serve(self, connection: Connection) -> None:
        """Execute the complete commands of a connection until one waits.

        After each, Redis completes the commands that wait in other connections. What follows those comes later.
        """
        runnable = [connection]
        for client in runnable:  # the list grows during the loop
            while client not in self._blocked and self._run_next(client, "first"):
                while woken := next((other for other in list(self._blocked) if self._run_next(other, "again")), None):
                    runnable.append(woken)
        self._unread = {who: rest for who, rest in self._unread.items() if rest}

    def _run_next(self, connection: Connection, attempt: str) -> bool:
        """Return whether the connection has a complete command, and that has run without waiting."""
        parsed = _first_command(self._unread.get(connection, b""))
        if parsed is None:
            return False
        timeout = self._execute(connection, parsed[0], attempt)
        if timeout is not None:
            self._blocked.setdefault(connection, timeout or None)
            return False
        self._blocked.pop(connection, None)
        self._unread[connection] = parsed[1]
        return True

    def _execute(self, connection: Any, command: tuple[bytes, ...], attempt: str = "first") -> int | None:
        if len(command) > 3 and command[0].lower().startswith(b"eval"):
            _unwatched(self._note_durations, self._scripts.get(command[1], command[1]), command[3:])
        tables = self.keys, self.ttl, self._scripts, self._sessions
        data = _commands().Data(*(tuple(table.items()) for table in tables))

        # What a script does with one list may depend on the order of the last.
        orders: tuple[int, ...] = ()
        result = _unwatched(_commands().execute, data, connection, command, attempt, orders)
        while len(result.unordered) > len(orders):
            orders += (self._choose_order(result.unordered[len(orders)]),)
            result = _unwatched(_commands().execute, data, connection, command, attempt, orders)

        self.keys, self.ttl, self._scripts, self._sessions = map(dict, result.data)
        for receiver, reply in result.output.items():
            if receiver and reply:
                self.write(receiver, reply)
        return result.timeout  # type: ignore[no-any-return]

    def _note_durations(self, script: bytes, arguments: tuple[bytes, ...]) -> None:
        """Lua does not show its operands. If a script gets a timestamp and compares, any number may be a duration."""
        numbers = [float(word) for word in arguments if _NUMBER.fullmatch(word)]
        unit = next(filter(None, map(unit_of_wall_time, numbers)), None)
        if unit and re.search(rb"(?i)[<>]|byscore", script):
            process: Any = self._runtime
            for number in (*numbers, *map(float, _NUMBER.findall(script))):
                process.world.compared.note(STORE, number / unit)

    def _choose_order(self, length: int) -> int:
        process: Any = self._runtime
        if length > _commands().MAX_PERMUTED:
            process.world.assumptions.add(f"Redis lists {length} keys or members in sorted order, rotated or reversed")
        options = [f"the order {order}" for order in _commands().orders_of(length)]
        index: int = process.choose(options, False)
        return index


def split_commands(data: bytes) -> list[tuple[bytes, ...]]:
    """Return the commands in some bytes; none if the last is incomplete."""
    commands = []
    while parsed := _first_command(data):
        commands.append(parsed[0])
        data = parsed[1]
    return [] if data else commands


def _first_command(data: bytes) -> tuple[tuple[bytes, ...], bytes] | None:
    """Split off an array of bulk strings or an inline command. Return None if it is incomplete."""
    header = _HEADER.match(data)
    if not header:
        line, end, rest = data.partition(b"\n")
        return (tuple(line.split()), rest) if end else None

    words = []
    at = header.end()
    for _ in range(int(header[1])):
        size = _HEADER.match(data, at)
        if not size:
            return None
        word_end = size.end() + int(size[1])
        at = word_end + len(b"\r\n")
        if at > len(data):
            return None
        words.append(data[size.end() : word_end])
    return tuple(words), data[at:]


def _commands() -> Any:
    try:
        return import_module("conclave.programs.servers.redis_commands")
    except ImportError as error:
        remedy = "install the extra redis, or pip install 'fakeredis[lua]==2.42.*'"
        raise ModelMistake(f"RedisServer needs fakeredis and lupa: {error}", remedy) from None


def _unwatched(function: Any, *arguments: Any) -> Any:
    from conclave.actors.process import unwatched  # every model imports this module, and few need that one

    return unwatched(function, *arguments)
