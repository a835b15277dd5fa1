"""A Redis command as a pure function on plain data. It runs in a new ``fakeredis`` server, whose clock stands still.

``execute`` loads the keys, scripts and sessions of a ``Data`` into the new server, runs one command, and reads
everything back in sorted order, so that equal contents give equal states, and results can be cached. The clock stands
at 0, so a time of expiry is the time that is left. A command cannot choose or read a clock here: its ``Result`` says
what it needed, and ``redis_server.py`` calls again with that ``Given``. ``_Client`` corrects fakeredis where it differs
from Redis.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from enum import Enum, auto
from functools import lru_cache
from hashlib import sha1
from itertools import chain, islice
from typing import Any, NamedTuple

import lupa  # type: ignore[import-untyped]  # noqa: F401  # without it, fakeredis silently lacks scripts
from fakeredis import FakeServer, FakeStrictRedis
from fakeredis._core import Database
from fakeredis._helpers import NoResponse, SimpleError, SimpleString
from fakeredis._msgs import DIGEST_INVALID_LENGTH_MSG
from fakeredis._socket._fakesocket import FakeSocket

from conclave.base.errors import ModelMistake
from conclave.systems.programs.servers import redis_coverage as coverage

_READERS: dict[bytes, tuple[bytes, Callable[[Any], Any]]] = {
    b"hash": (b"HSET", lambda value: chain(*value.items())),
    b"list": (b"RPUSH", list),
    b"set": (b"SADD", sorted),
    b"zset": (b"ZADD", lambda value: chain(*sorted((b"%r" % score, member) for member, score in value.items()))),
}
"""For each type besides strings, the command that creates a value, and the function that gives its arguments."""
_UNORDERED = ("keys", "smembers", "sunion", "sinter", "sdiff", "pubsub channels")
"""The order of their results depends on a seed that the server draws, and on the sizes of its hash tables."""
_OF_HASHES = ("hkeys", "hvals", "hgetall")
_COMPARISONS = (b"IFEQ", b"IFNE", b"IFDEQ", b"IFDNE")
_DIGEST_LENGTH = 16
_HAS = "it has strings, hashes, lists, sets, relative expiry, transactions, scripts, channels, INFO and TIME"
_COMPILES = "return loadstring(...) ~= nil"
_SOME_DATE_MS = 1_700_000_000_000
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


class Use(Enum):
    """What a command may need besides the data."""

    CLOCK = auto()
    HASH_ORDER = auto()
    INFO = auto()


class Given(NamedTuple):
    """What the server has chosen or read, after an earlier attempt has shown that the command needs it.

    orders: a permutation for each of the first lists whose order is open.
    now: the microseconds since 1970.
    """

    orders: tuple[tuple[int, ...], ...] = ()
    now: int = 0
    reverses_hashes: bool | None = None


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
    uses: frozenset[Use]


class _StoppedDatabase(Database):
    time: Any = property(lambda self: 0.0, lambda self, now: None)


class _Client(FakeSocket):
    """Collects its replies. ``timeout`` is set if a command has to wait: in milliseconds, or 0 for no limit."""

    def __init__(self, server: FakeServer, session: Session) -> None:
        super().__init__(server, session.database, client_class=FakeStrictRedis, client_info={"resp": session.protocol})
        self.replies: list[Any] = []
        self.refused = ""
        self.remedy = _HAS
        self.attempt = "first"
        self.timeout: int | None = None
        self.given = Given()
        self.uses: set[Use] = set()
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

    def _name_to_func(self, cmd_name: str) -> Any:
        try:
            return super()._name_to_func(cmd_name)
        except SimpleError:
            if coverage.is_command(cmd_name):
                self.refused = cmd_name.upper()
            raise

    def _run_command(self, func: Any, sig: Any, args: list[Any], from_script: bool) -> Any:
        name = sig.name
        if refused := coverage.refused_part(name, getattr(func, "__module__", ""), args):
            self.refused = refused  # it is noted and not raised, since a script could catch an exception
            return None

        result = self._answer(func, sig, args, from_script)
        # fakeredis rejects some commands of later versions, and SINTERCARD of a missing key.
        error = result.value.lower() if isinstance(result, SimpleError) else ""
        if re.match(rf"err unknown command .{name}\b", error) or (error and name == "sintercard"):
            self.refused = name.upper()
        for key in [key for key, item in self._db.items() if item.expireat == 0]:
            del self._db[key]  # after EXPIRE with 0, fakeredis would wait for its clock
        if name == "blmove" and result is None:  # fakeredis answers at once if the source is missing
            return self._blocking(float(args[-1]), lambda is_first: None)
        if name in _UNORDERED and isinstance(result, list | set) and len(result) > 1:
            return self._in_some_order(sorted(result))
        if name in _OF_HASHES and isinstance(result, list | dict) and [*_reversed_hash(name, result)] != [*result]:
            self.uses.add(Use.HASH_ORDER)
            return _reversed_hash(name, result) if self.given.reverses_hashes else result
        return result

    def _answer(self, func: Any, sig: Any, args: list[Any], from_script: bool) -> Any:
        """Execute a command: by fakeredis, except where that would differ from a server with any password."""
        match sig.name:
            case "auth":
                return SimpleString(b"OK")
            case "info":
                self.uses.add(Use.INFO)
                return coverage.info(args)
            case "time":
                self.uses.add(Use.CLOCK)
                return [b"%d" % part for part in divmod(self.given.now, 1_000_000)]
            case "flushall" | "flushdb" if [*map(bytes.upper, args)] == [b"SYNC"]:
                args = []
            case "getex" if args[1:] and args[1].upper() not in (b"EX", b"PX", b"PERSIST"):
                return SimpleError("ERR syntax error")
            case "getex" if args and args[0] not in self._db:
                return None
            case "hello" if args and args[0] not in (b"2", b"3"):
                return SimpleError("NOPROTO unsupported protocol version")
            case "script load" if not self._get_server_runtime(self._server).execute(_COMPILES, *args):
                return SimpleError("ERR Error compiling script")
            case "hello" if len(args) >= 4 and args[1].upper() == b"AUTH":
                args = [args[0], *args[4:]]
            case "psetex" if len(args) == 3:  # fakeredis would round down to seconds
                func, sig = self._name_to_func("set")
                args = [args[0], args[2], b"PX", args[1]]
            case "set" if (split := _split_comparisons(args[2:]))[0]:
                return self._set_if(args[0], args[1], *split, from_script)
            case "delex" | "digest":
                with self._as_version(8, 4):
                    return super()._run_command(func, sig, args, from_script)
            case "eval" | "evalsha":
                runtime = self._get_server_runtime(self._server)
                runtime.execute(coverage.LUA_PRELUDE, self._refuse_in_lua, _sha1hex, coverage.as_cjson)
        return super()._run_command(func, sig, args, from_script)

    @contextmanager
    def _as_version(self, *version: int) -> Iterator[None]:
        """fakeredis hides the commands of later versions. For all commands, a later version would change replies."""
        before = self._server.version
        self._server.version = version
        try:
            yield
        finally:
            self._server.version = before

    def _set_if(
        self, key: bytes, value: bytes, comparisons: list[tuple[bytes, bytes]], options: list[bytes], from_script: bool
    ) -> Any:
        """Execute ``SET`` with ``IFEQ`` or a sibling, which fakeredis lacks, as ``t_string.c`` of Redis does."""

        def set_with(*more: bytes) -> Any:
            func, sig = self._name_to_func("set")
            return FakeSocket._run_command(self, func, sig, [key, value, *more, *options], from_script)

        kind, operand = comparisons[-1]
        if any(other != kind for other, _ in comparisons) or {b"NX", b"XX"} & {*map(bytes.upper, options)}:
            self.refused = "SET with several conditions"
            self.remedy = "give one, as versions of Redis differ in this"
            return None
        if key not in self._db:
            return set_with() if kind.endswith(b"NE") else set_with(b"XX")

        # With NX, nothing changes, but the options are checked, and with GET also the type of the key.
        current = set_with(b"NX", b"GET")
        if isinstance(current, SimpleError):
            return current
        if kind.startswith(b"IFD"):
            if len(operand) != _DIGEST_LENGTH:
                if b"GET" in map(bytes.upper, options):  # Redis sends two replies
                    self.refused = "SET with GET and a malformed digest"
                return SimpleError(DIGEST_INVALID_LENGTH_MSG)
            current = self._digest(current)
            operand = operand.lower()
        return set_with() if (current == operand) == kind.endswith(b"EQ") else set_with(b"NX")

    def _digest(self, value: bytes) -> bytes:
        try:
            return super()._digest(value)
        except SimpleError:  # an error would reach the program's handler
            self.refused = "digests without the package xxhash"
            self.remedy = "pip install xxhash"
            return b""

    def _invalid_expire_in(self, name: str, when: int, unit_ms: int, relative: bool) -> str | None:
        """Redis rejects a duration that overflows once the date is added. The clock of fakeredis stands at 0."""
        overflows = relative and when * unit_ms + _SOME_DATE_MS >= 2**63
        return name if overflows else super()._invalid_expire_in(name, when, unit_ms, relative)

    def _convert_lua_result(self, result: Any, nested: bool = True) -> Any:
        """Of several values that a script returns, Redis takes the first."""
        return super()._convert_lua_result(result[0] if type(result) is tuple else result, nested)

    def _refuse_in_lua(self, name: bytes) -> None:
        self.refused = f"{name.decode(errors='replace')} in a script"

    def _lua_redis_pcall(self, lua_runtime: Any, expected_globals: set[Any], op: bytes, *args: Any) -> Any:
        try:
            return self._lua_redis_call(lua_runtime, expected_globals, op, *args)
        except SimpleError as error:  # fakeredis would give a text that is no string of Lua
            return lua_runtime.table_from({b"err": error.value.encode()})

    def _in_some_order(self, items: list[bytes]) -> list[bytes]:
        index = len(self.unordered)
        self.unordered.append(len(items))
        order = self.given.orders[index] if index < len(self.given.orders) else range(len(items))
        return [items[k] for k in order]

    def _blocking(self, timeout: float | None, func: Callable[[bool], Any], shape: Any = None) -> Any:
        result = func(self.attempt == "first")
        if result is None and not (self._in_transaction or self.attempt == "last" or self._script_resp):
            self.timeout = round(1000 * (timeout or 0))
            return NoResponse()
        return result if shape is None else shape(result)


def _split_comparisons(options: list[bytes]) -> tuple[list[tuple[bytes, bytes]], list[bytes]]:
    """Return the comparisons among the options of ``SET``, each with its operand, and the other options."""
    comparisons: list[tuple[bytes, bytes]] = []
    others: list[bytes] = []
    words = iter(options)
    for word in words:
        if word.upper() in _COMPARISONS and (operand := next(words, None)) is not None:
            comparisons.append((word.upper(), operand))
        else:
            others += [word, *islice(words, word.upper() in (b"EX", b"PX"))]
    return comparisons, others


def _sha1hex(text: bytes) -> bytes:
    return sha1(text).hexdigest().encode()


def _reversed_hash(name: str, result: Any) -> Any:
    if isinstance(result, dict):
        return dict(reversed(result.items()))
    if name == "hgetall":
        return [*chain(*zip(result[-2::-2], result[::-2], strict=True))]
    return result[::-1]


@lru_cache(maxsize=1 << 14)
def execute(data: Data, caller: Hashable, command: Command, attempt: str, given: Given) -> Result:
    """Execute one command.

    attempt: "first", or for a command that has waited, "again" or "last".
    """
    server = _server_with(data)

    clients = {who: _Client(server, session) for who, session in ({caller: Session()} | dict(data.sessions)).items()}
    client = clients[caller]
    client.attempt = attempt
    client.given = given
    client.run(command)
    if client.refused:
        raise ModelMistake(f"RedisServer does not support {client.refused}", client.remedy)

    keys, ttl = _contents_of(server)

    sessions = sorted((who, session) for who, one in clients.items() if (session := one.session()) != Session())
    output = {who: b"".join(_reply(one, command, reply) for reply in one.replies) for who, one in clients.items()}
    scripts = sorted(server.script_cache.items())
    after = Data(tuple(keys.items()), tuple(ttl.items()), tuple(scripts), tuple(sessions))
    return Result(after, output, client.timeout, tuple(client.unordered), frozenset(client.uses))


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
    if value is None and not is_resp3 and re.fullmatch(rb"exec|b[lr]pop|bzpop(min|max)|b?[lz]mpop", name):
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
