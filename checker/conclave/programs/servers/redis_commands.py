"""A Redis command as a pure function on plain data. It runs in a new ``fakeredis`` server, whose clock stands still."""

import re
from collections import defaultdict
from collections.abc import Callable, Hashable
from functools import lru_cache
from itertools import chain, permutations
from typing import Any, NamedTuple

import lupa  # type: ignore[import-untyped]  # noqa: F401  # without it, fakeredis silently lacks scripts
from fakeredis import FakeServer, FakeStrictRedis
from fakeredis._core import Database
from fakeredis._helpers import NoResponse, SimpleError, SimpleString
from fakeredis._socket._fakesocket import FakeSocket

from conclave.base.errors import ModelMistake

_GROUPS = re.compile(r"\.(string|generic|hash|list|set|sortedset|transactions|scripting|pubsub)_mixin$")
_OTHERS = re.compile(r"ping|echo|hello|select|auth|client (set|maint).*|dbsize|flush.*")
_REFUSED = re.compile(r".*(expireat|expiretime|rand|scan).*|spop|dump|restore|s(un)?subscribe|f(unction|call).*|pf.*")
_REFUSED_IN_HASHES = re.compile(r"h(p?expire|.etex|import).*")
"""These and the ``_REFUSED`` commands need a calendar, chance, or state that ``Data`` does not have."""
_READERS: dict[bytes, tuple[bytes, Callable[[Any], Any]]] = {
    b"hash": (b"HSET", lambda value: chain(*value.items())),
    b"list": (b"RPUSH", list),
    b"set": (b"SADD", sorted),
    b"zset": (b"ZADD", lambda value: chain(*sorted((b"%r" % score, member) for member, score in value.items()))),
}
"""For each type besides strings, the command that creates a value, and the function that gives its arguments."""
_UNORDERED = ("keys", "smembers", "sunion", "sinter", "sdiff", "pubsub channels")
"""The order of their results depends on a seed that the server draws, and on the sizes of its hash tables."""
MAX_PERMUTED = 4
_LAST_MOMENT = 0.1
"""The milliseconds left of a key that is due, but not deleted yet."""

Command = tuple[bytes, ...]


class Session(NamedTuple):
    """The state of a connection. ``setup`` has the commands that restore its subscriptions and its transaction."""

    protocol: int = 2
    database: int = 0
    watched: frozenset[tuple[int, bytes]] = frozenset()
    is_dirty: bool = False
    setup: tuple[Command, ...] = ()


class Data(NamedTuple):
    """The items of the server's dicts. A key outside of database 0 is a pair of the database and the name."""

    keys: tuple[tuple[Any, bytes | Command], ...]
    ttl: tuple[tuple[Any, int], ...]
    scripts: tuple[tuple[bytes, bytes], ...]
    sessions: tuple[tuple[Any, Session], ...]


class Result(NamedTuple):
    """What a command does.

    output: the bytes for each connection.
    timeout: if the command waits, for how many milliseconds; 0 for no limit.
    unordered: the length of each list in the result whose order is open.
    """

    data: Data
    output: dict[Any, bytes]
    timeout: int | None
    unordered: tuple[int, ...]


def orders_of(length: int) -> list[tuple[int, ...]]:
    """Return all orders of a short list. For a longer one, each item comes first and last, and each pair both ways."""
    if length <= MAX_PERMUTED:
        return list(permutations(range(length)))
    rotations = [(*range(k, length), *range(k)) for k in range(length)]
    return [*rotations, *(rotation[::-1] for rotation in rotations)]


class _StoppedDatabase(Database):
    time: Any = property(lambda self: 0.0, lambda self, now: None)


class _Client(FakeSocket):
    """Collects its replies. ``timeout`` is set if a command has to wait: in milliseconds, or 0 for no limit."""

    def __init__(self, server: FakeServer, session: Session) -> None:
        super().__init__(server, session.database, client_class=FakeStrictRedis, client_info={"resp": session.protocol})
        self.replies: list[Any] = []
        self.refused = ""
        self.attempt = "first"
        self.timeout: int | None = None
        self.orders: tuple[int, ...] = ()
        self.unordered: list[int] = []
        self._watches = {(key, server.dbs[k]) for k, key in session.watched}
        self._watch_notified = session.is_dirty
        for key, database in self._watches:
            database.add_watch(key, self)

        self.queued: list[Command] = []
        for command in session.setup:
            self.run(command)
        self.replies.clear()

    def run(self, command: Command) -> None:
        self._process_command(list(command))
        self.queued = [] if self._transaction is None else [*self.queued, command]

    def session(self) -> Session:
        numbers = {database: k for k, database in self._server.dbs.items()}
        watched = frozenset((numbers[database], key) for key, database in self._watches)
        kinds = (b"SUBSCRIBE", self._server.subscribers), (b"PSUBSCRIBE", self._server.psubscribers)
        setup = [(verb, name) for verb, table in kinds for name in sorted(table) if self in table[name]] + self.queued
        return Session(self._client_info.protocol_version, self._db_num, watched, self._watch_notified, tuple(setup))

    def put_response(self, msg: Any) -> None:
        self.replies.append(msg)

    def _decode_result(self, result: Any) -> Any:
        return result

    def _run_command(self, func: Any, sig: Any, args: list[Any], from_script: bool) -> Any:
        name = sig.name
        first_option = 2 if name == "set" else 1  # after the key, and the value of SET
        options = {word.upper() for word in args[first_option:]}
        is_known = _GROUPS.search(getattr(func, "__module__", "")) or _OTHERS.fullmatch(name)
        has_date = name in ("set", "getex", "msetex", "increx") and options & {b"EXAT", b"PXAT"}
        if not is_known or has_date or _REFUSED.fullmatch(name) or _REFUSED_IN_HASHES.fullmatch(name):
            # It is noted and not raised, since a script could catch an exception.
            self.refused = name.upper()
            if has_date:
                self.refused += " with a date"
            return None

        if name.startswith("eval"):  # as in Redis, a script cannot reach the machine
            self._get_server_runtime(self._server).execute("os, io, python, math.random = false, false, false, nil")
        result = SimpleString(b"OK") if name == "auth" else super()._run_command(func, sig, args, from_script)
        for key in [key for key, item in self._db.items() if item.expireat == 0]:
            del self._db[key]  # after EXPIRE with 0, fakeredis would wait for its clock
        if name == "blmove" and result is None:  # fakeredis answers at once if the source is missing
            return self._blocking(float(args[-1]), lambda is_first: None)
        if name in _UNORDERED and isinstance(result, list | set) and len(result) > 1:
            return self._in_some_order(sorted(result))
        return result

    def _in_some_order(self, items: list[bytes]) -> list[bytes]:
        index = len(self.unordered)
        self.unordered.append(len(items))
        order = orders_of(len(items))[self.orders[index] if index < len(self.orders) else 0]
        return [items[k] for k in order]

    def _blocking(self, timeout: float | None, func: Callable[[bool], Any], shape: Any = None) -> Any:
        result = func(self.attempt == "first")
        if result is None and not (self._in_transaction or self.attempt == "last" or self._script_resp):
            self.timeout = round(1000 * (timeout or 0))
            return NoResponse()
        return result if shape is None else shape(result)


@lru_cache(maxsize=1 << 14)
def execute(data: Data, caller: Hashable, command: Command, attempt: str, orders: tuple[int, ...]) -> Result:
    """Execute one command.

    attempt: "first", or for a command that has waited, "again" or "last".
    orders: for the first lists whose order is open, an index into ``orders_of``.
    """
    server = _server_with(data)

    clients = {who: _Client(server, session) for who, session in ({caller: Session()} | dict(data.sessions)).items()}
    client = clients[caller]
    client.attempt = attempt
    client.orders = orders
    client.run(command)
    if client.refused:
        remedy = "it has strings, hashes, lists, sets, relative expiry, transactions, scripts and channels"
        raise ModelMistake(f"RedisServer does not support {client.refused}", remedy)

    keys, ttl = _contents_of(server)

    sessions = sorted((who, session) for who, one in clients.items() if (session := one.session()) != Session())
    output = {who: b"".join(_reply(one, command, reply) for reply in one.replies) for who, one in clients.items()}
    scripts = sorted(server.script_cache.items())
    after = Data(tuple(keys.items()), tuple(ttl.items()), tuple(scripts), tuple(sessions))
    return Result(after, output, client.timeout, tuple(client.unordered))


def _server_with(data: Data) -> FakeServer:
    """Return a new server that holds the keys and the scripts."""
    server = FakeServer(version=(7,))
    server.dbs = defaultdict(lambda: _StoppedDatabase(server.lock))
    server.script_cache = dict(data.scripts)

    loader = _Client(server, Session())
    ttl = dict(data.ttl)
    for key, value in data.keys:
        number, name = key if isinstance(key, tuple) else (0, key)
        loader.select(number)
        if isinstance(value, bytes):
            loader.run((b"SET", name, value))
        else:
            loader.run((value[0], name, *value[1:]))
        # The clock stands at 0, so the time of expiry is the time that is left.
        server.dbs[number][name].expireat = max(ttl[key], _LAST_MOMENT) / 1000 if key in ttl else None
    return server


def _contents_of(server: FakeServer) -> tuple[dict[Any, Any], dict[Any, int]]:
    """Return the values and the milliseconds left, sorted by key so that equal contents give equal data."""
    keys: dict[Any, Any] = {}
    ttl = {}
    for number, database in sorted(server.dbs.items()):
        for name, item in sorted(database.items()):
            if item.value == []:  # BRPOPLPUSH of fakeredis leaves an empty list
                continue
            key = (number, name) if number else name
            verb, read = _READERS.get(_type(item.value), (b"", bytes))
            keys[key] = (verb, *read(item.value)) if verb else item.value
            if item.expireat is not None:
                ttl[key] = round(item.expireat * 1000)
    return keys, ttl


def _type(value: Any) -> bytes:
    if isinstance(value, list):
        return b"list"
    if isinstance(value, bytes):
        return b"string"
    name: bytes = value.model_type()
    return name


def _reply(client: _Client, command: Command, value: Any) -> bytes:
    is_resp3 = client._client_info.protocol_version == 3
    name = command[0].lower()
    if value is None and not is_resp3 and name in (b"exec", b"blpop", b"brpop", b"bzpopmin", b"bzpopmax"):
        return b"*-1\r\n"
    is_push = is_resp3 and isinstance(value, list) and (client._pubsub or name.endswith(b"subscribe"))
    if is_push:  # an array with another first byte
        return b">" + _encode(value, is_resp3=True)[1:]
    return _encode(value, is_resp3)


def _encode(value: Any, is_resp3: bool) -> bytes:
    match value:
        case None:
            return b"_\r\n" if is_resp3 else b"$-1\r\n"
        case SimpleString():
            return b"+%b\r\n" % value.value
        case SimpleError():
            return b"-%b\r\n" % " ".join(value.value.split()).encode()
        case int():
            return b":%d\r\n" % value
        case float():
            return b",%.17g\r\n" % value
        case str() | bytes():
            text = value.encode() if isinstance(value, str) else value
            return b"$%d\r\n%b\r\n" % (len(text), text)
    sign, items = (b"%", chain(*value.items())) if isinstance(value, dict) else (b"*", value)
    return b"%b%d\r\n%b" % (sign, len(value), b"".join(_encode(item, is_resp3) for item in items))
