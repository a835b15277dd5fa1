"""A step of the server as a pure function: it answers the messages of the protocol, and resumes jobs that wait."""

import struct
from collections import defaultdict
from contextlib import closing
from functools import lru_cache
from itertools import count
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake
from conclave.programs.servers.postgres import commands, wire
from conclave.programs.servers.postgres.clock import Clock, Moment, Tie, Timing
from conclave.programs.servers.postgres.database import Database, Job, Session, State, Wait, moments_in, with_moments
from conclave.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.programs.servers.postgres.evaluation import Evaluator
from conclave.programs.servers.postgres.execution import TIMEOUTS, Execution, plain, stored
from conclave.programs.servers.postgres.plans import Plan, parse, plan_of, schema_of, split
from conclave.programs.servers.postgres.values import OIDS, convert, to_text
from conclave.programs.servers.server import Connection

_PLANNED = ("SelectStmt", "InsertStmt", "UpdateStmt", "DeleteStmt")
_KINDS = {0: "unknown", 705: "unknown"} | {oid: kind for kind, oid in OIDS.items()}
_RUN = b"run"
_YIELD = b"yield"
"""The messages into which a simple query is split, besides Sync."""
_REMEDY = "see the SQL that it has: conclave help postgres"


class Step(NamedTuple):
    """``span`` is that of the clock, and ``durations`` are what the tick has to divide."""

    state: State
    durable: State
    tables: dict[str, list[dict[str, Any]]]
    locks: dict[Any, list[int]]
    replies: tuple[tuple[Connection, bytes], ...]
    closed: tuple[Connection, ...]
    deadlines: tuple[int, ...]
    span: int | None
    durations: frozenset[int]
    longest_compared: int
    compared_numbers: frozenset[tuple[float, float]]
    has_unordered_rows: bool


@lru_cache(maxsize=2**14)
def step(state: State, timing: Timing, counts_locks: bool, event: str, *arguments: Any) -> Step | None:
    """Call the method ``event`` of ``Backend``. Return None if the outcome of a tie has to be chosen first."""
    clock = Clock(timing, list(moments_in(state)), state.late_at == timing.now)
    with closing(Evaluator(clock)) as evaluator:
        backend = Backend(Database(state), clock, evaluator, counts_locks)
        try:
            getattr(backend, event)(*arguments)
        except Tie:
            return None

    state = backend.database.frozen()
    state = with_moments(state, clock.aged(list(moments_in(state)), backend.elapsed))
    span = clock.span(list(moments_in(state)))
    if clock.is_late and not backend.elapsed and (timing.is_absolute or span is not None):
        state = state._replace(late_at=timing.now)

    jobs = (session.job for session in Database(state).sessions.values())
    deadlines = tuple(clock.left(job.deadline.value) for job in jobs if job and job.deadline)
    durable = state.durable()
    return Step(
        state=state,
        durable=durable,
        tables=_tables(durable, clock),
        locks=_holders(state),
        replies=tuple(backend.replies.items()),
        closed=tuple(backend.closed),
        deadlines=deadlines,
        span=span,
        durations=frozenset(clock.durations),
        longest_compared=clock.longest_compared,
        compared_numbers=frozenset(clock.compared_numbers),
        has_unordered_rows=backend.has_unordered_rows,
    )


def _holders(state: State) -> dict[Any, list[int]]:
    """Return the processes that hold each advisory lock, by the number or the pair that they have given."""
    holders: dict[Any, list[int]] = {}
    for lock in (lock for lock, _ in state.locks if len(lock.key) > 1):
        _, high, low, size = lock.key
        numbers = struct.unpack("!q" if size == 1 else "!ii", struct.pack("!II", high, low))
        key = numbers[0] if size == 1 else numbers
        holders[key] = sorted({*holders.get(key, ()), lock.holder[0]})
    return holders


def _tables(state: State, clock: Clock) -> dict[str, list[dict[str, Any]]]:
    """Return the tables of a durable state as invariants and traces see them."""

    def shown(value: Any, kind: str) -> Any:
        if type(value) is Moment:
            return clock.describe(value.value) or to_text(clock, value.value, kind)
        return bool(value) if kind == "bool" and value is not None else value

    tables: dict[str, list[dict[str, Any]]] = {name: [] for name, _ in state.tables}
    for (name, _), row in state.rows:
        columns = schema_of(dict(state.tables)[name].definition).columns
        cells = zip(columns, row.committed or (), strict=True)
        tables[name].append({column.name: shown(value, column.kind) for column, value in cells})
    return tables


class Backend:
    def __init__(self, database: Database, clock: Clock, evaluator: Evaluator, counts_locks: bool) -> None:
        self.database = database
        self.replies = defaultdict[Connection, bytes](bytes)
        self.closed: list[Connection] = []
        self.elapsed = 0
        self.has_unordered_rows = False
        self._clock = clock
        self._evaluator = evaluator
        self._counts_locks = counts_locks
        self._statement = ""
        """The statement that a refusal names."""

    # Events

    def elapse(self, milliseconds: int) -> None:
        self.elapsed = milliseconds

    def receive(self, connection: Connection, data: bytes) -> None:
        session = self.database.sessions.setdefault(connection, Session())
        messages, session.unread = wire.split_messages(session.unread + data)
        session.inbox += tuple(messages)
        if session.job is None:
            self._serve(connection)
            self._wake()

    def disconnect(self, connection: Connection) -> None:
        """A session that waits does not notice this: it keeps its locks, and executes what it has received."""
        if connection in self.database.sessions:
            # The client may use the number of the connection again.
            aliases = ((connection[0], -number) for number in count(1))
            alias = next(alias for alias in aliases if alias not in self.database.sessions)
            self.database.rename(connection, alias)
            self.database.sessions[alias].unread = b""
            self.receive(alias, wire.message(b"X"))

    def expire(self) -> None:
        for connection in self.database.waiting:
            session = self.database.sessions[connection]
            job = session.job
            if job and job.deadline and self._clock.left(job.deadline.value) == 0:
                if job.timeout:
                    message = f"canceling statement due to {job.timeout.replace('_', ' ')}"
                    self._fail(connection, SqlError(TIMEOUTS[job.timeout], message))
                self._serve(connection)
                self._wake()
                return

    def set_up(self, script: str) -> None:
        """Execute the statements of ``PostgresServer.schema``."""
        connection = -1, 0
        self.database.sessions[connection] = Session(is_open=True)
        self.receive(connection, wire.message(b"Q", script.encode() + b"\0") + wire.message(b"X"))
        while self.database.waiting:
            self.expire()

        self.closed.clear()
        for code, body in wire.split_messages(self.replies.pop(connection))[0]:
            if code == b"E":
                problem = f"the schema of PostgresServer fails with {wire.describe(wire.message(code, body), False)}"
                raise ModelMistake(problem, "correct its SQL")

    # Sessions

    def _wake(self) -> None:
        database = self.database
        while ready := [c for c in database.waiting if database.awaited_by(c) and not database.waits_for(c)]:
            self._serve(ready[0])

    def _serve(self, connection: Connection) -> None:
        """Handle the messages of a session until it has to wait."""
        session = self.database.sessions[connection]
        while connection in self.database.sessions and (session.job or session.inbox):
            try:
                if session.job:
                    self._work(connection, session, session.job)
                else:
                    (code, body), *rest = session.inbox
                    session.inbox = tuple(rest)
                    self._handle(connection, session, code, body)
            except Wait:
                return
            except SqlError as error:
                self._fail(connection, error)
            except (Unsupported, OverflowError) as error:
                what = error if isinstance(error, Unsupported) else "such a large value"
                place = f", in: {' '.join(self._statement.split())}" if self._statement else ""
                raise ModelMistake(f"PostgresServer does not support {what}{place}", _REMEDY) from None

    def _send(self, connection: Connection, code: bytes, body: bytes = b"") -> None:
        self.replies[connection] += wire.message(code, body)

    def _fail(self, connection: Connection, error: SqlError) -> None:
        self._send(connection, b"E", f"SERROR\0VERROR\0C{error.code}\0M{error}\0\0".encode())
        self._stop_waiting(connection)
        self.database.end_transaction(connection, commits=False)
        session = self.database.sessions[connection]
        session.job = None
        session.skips = True
        if session.status == "T":
            session.status = "E"

    def _stop_waiting(self, connection: Connection) -> None:
        if connection in self.database.waiting:
            self.database.waiting.remove(connection)

    def _handle(self, connection: Connection, session: Session, code: bytes, body: bytes) -> None:
        self._statement = ""
        if code == b"X" or session.is_open == (code == wire.STARTUP):  # a violation of the protocol ends a session
            self.database.end_transaction(connection, commits=False)
            self.database.release(connection, is_for_session=True)
            del self.database.sessions[connection]
            self.closed.append(connection)
        elif not session.is_open:
            self._log_in(connection, session, body)
        elif code == b"S":
            if session.status == "I":
                self.database.end_transaction(connection, commits=True)
            session.skips = False
            self._send(connection, b"Z", session.status.encode())
        elif not session.skips and code != b"H":
            try:
                self._request(connection, session, code, wire.Reader(body))
            except (ValueError, struct.error):
                raise Unsupported(f"the malformed message {code + body!r}") from None

    def _log_in(self, connection: Connection, session: Session, body: bytes) -> None:
        if body in wire.ASKS_FOR_ENCRYPTION:
            self.replies[connection] += b"N"
            return
        if not body.startswith(wire.VERSION_3):
            raise Unsupported("a request to cancel, or another protocol than version 3.0")

        words = body[4:].decode(errors="replace").split("\0")
        options = {name: value for name, value in zip(words[::2], words[1::2], strict=False) if name}
        user = options.pop("user", "")
        name = options.pop("database", user)
        if self.database.name not in ("", name):
            raise Unsupported(f"two databases, {self.database.name} and {name}")
        self.database.name = name
        settings = (item for option in options.items() for item in commands.setting(*option).items())
        timeouts = tuple(sorted(item for item in settings if item[1]))
        session.settings = timeouts, timeouts, timeouts
        session.is_open = True

        self._send(connection, b"R", bytes(4))
        for option, value in commands.REPORTED.items():
            self._send(connection, b"S", f"{option}\0{value}\0".encode())
        self._send(connection, b"K", bytes(8))
        self._send(connection, b"Z", b"I")

    # Requests

    def _request(self, connection: Connection, session: Session, code: bytes, reader: wire.Reader) -> None:
        if code == b"Q":
            session.inbox = (b"S", b""), *session.inbox
            self._forget(session, b"")
            statements = split(reader.string().decode()) or ("",)
            parts = [part for text in statements for part in ((_YIELD, b""), (_RUN, text.encode() + b"\0"))]
            session.inbox = *parts[1:], *session.inbox
        elif code == _YIELD:
            self._wait(connection, session, Job("", (), (), todo=()), Wait())
        elif code == _RUN:
            job = Job(reader.string().decode(), (), ())
            self._describe(connection, job, has_no_data=False)
            self._start(session, job)
        elif code == b"P":
            self._prepare(connection, session, reader)
        elif code == b"B":
            self._bind(connection, session, reader)
        elif code == b"E":
            job = self._portal(session, reader.string())
            if reader.number(4):
                raise Unsupported("fetching a part of a result")
            session.portal = None
            self._start(session, job)
        elif code == b"D" and reader.take(1) == b"S":
            job = self._prepared(session, reader.string())
            oids = [OIDS[kind] for kind in self._parameters(connection, job)]
            self._send(connection, b"t", struct.pack(f"!h{len(oids)}i", len(oids), *oids))
            self._describe(connection, job)
        elif code == b"D":
            self._describe(connection, self._portal(session, reader.string()))
        elif code == b"C":
            if reader.take(1) == b"S":
                self._forget(session, reader.string())
            self._send(connection, b"3")
        else:
            raise Unsupported(f"messages of the type {code!r}")

    def _forget(self, session: Session, name: bytes) -> None:
        session.statements = tuple(item for item in session.statements if item[0] != name)

    def _prepared(self, session: Session, name: bytes) -> Job:
        if name not in dict(session.statements):
            raise SqlError("26000", f'prepared statement "{name.decode()}" does not exist')
        return dict(session.statements)[name]

    def _portal(self, session: Session, name: bytes) -> Job:
        if name:
            raise Unsupported("cursors")
        if session.portal is None:
            raise SqlError("34000", 'portal "" does not exist')
        return session.portal

    def _plan(self, connection: Connection, job: Job) -> Plan | None:
        """Return the plan of a statement that uses rows."""
        self._statement = job.statement
        if not job.statement:
            return None
        if self.database.sessions[connection].status == "E" and not commands.ends_transaction(job.statement):
            raise SqlError("25P02", "current transaction is aborted, commands ignored until end of transaction block")
        if parse(job.statement)[0] not in _PLANNED:
            return None
        return plan_of(job.statement, job.declared, self.database.definitions(connection))

    def _parameters(self, connection: Connection, job: Job) -> list[str]:
        plan = self._plan(connection, job)
        if plan is None and job.statement and "'ParamRef'" in str(parse(job.statement)):
            raise Unsupported("a parameter in this kind of statement")
        kinds = plan.parameters if plan else {}
        numbers = range(1, 1 + max([len(job.declared), *kinds]))
        for number in numbers:
            if kinds.get(number, "unknown") == "unknown":
                raise SqlError("42P18", f"could not determine data type of parameter ${number}")
        return [kinds[number] for number in numbers]

    def _columns(self, connection: Connection, job: Job) -> list[tuple[str, str]] | None:
        """Return the name and the type of each column of the result."""
        plan = self._plan(connection, job)
        if plan and plan.outputs is not None:
            return [(output.name, output.term.kind) for output in plan.outputs]
        if job.statement and parse(job.statement)[0] == "VariableShowStmt":
            return [(parse(job.statement)[1]["name"], "text")]
        return None

    def _prepare(self, connection: Connection, session: Session, reader: wire.Reader) -> None:
        name = reader.string()
        self._statement = reader.string().decode()
        self._forget(session, name)
        statements = split(self._statement) or ("",)
        oids = reader.numbers(4)
        if len(statements) > 1:
            raise SqlError("42601", "cannot insert multiple commands into a prepared statement")
        if not set(oids) <= set(_KINDS):
            raise Unsupported(f"parameters of the types with the OIDs {oids}")

        job = Job(statements[0], tuple(_KINDS[oid] for oid in oids), ())
        self._parameters(connection, job)
        session.statements = tuple(sorted((*session.statements, (name, job))))
        self._send(connection, b"1")

    def _bind(self, connection: Connection, session: Session, reader: wire.Reader) -> None:
        if reader.string():
            raise Unsupported("cursors")
        job = self._prepared(session, reader.string())
        kinds = self._parameters(connection, job)
        formats = reader.numbers(2)
        values = reader.values()
        if len(values) != len(kinds):
            raise SqlError("08P01", f"bind message supplies {len(values)} parameters, but {len(kinds)} are required")
        if any(formats + reader.numbers(2)):
            raise Unsupported("values in binary form")

        arguments = (
            None if data is None else stored(convert(self._clock, data.decode(), "unknown", kind), kind)
            for data, kind in zip(values, kinds, strict=True)
        )
        session.portal = job._replace(arguments=tuple(arguments))
        self._send(connection, b"2")

    def _describe(self, connection: Connection, job: Job, has_no_data: bool = True) -> None:
        columns = self._columns(connection, job)
        if columns is not None:
            fields = (name.encode() + struct.pack("!xihihih", 0, 0, OIDS[kind], -1, -1, 0) for name, kind in columns)
            self._send(connection, b"T", struct.pack("!h", len(columns)) + b"".join(fields))
        elif has_no_data:
            self._send(connection, b"n")

    # Jobs

    def _start(self, session: Session, job: Job) -> None:
        session.job = job._replace(started=Moment(self._clock.read()))
        session.now = session.now or session.job.started

    def _work(self, connection: Connection, session: Session, job: Job) -> None:
        execution = Execution(self.database, connection, job, self._evaluator, self._counts_locks)
        plan = self._plan(connection, job)
        tag = ""
        try:
            if plan:
                if len(job.arguments) < max(plan.parameters, default=0):
                    raise SqlError("42P02", f"there is no parameter ${max(plan.parameters)}")
                execution.run(plan)
                tag = f"{plan.verb.replace('INSERT', 'INSERT 0')} {len(execution.job.results)}"
            elif job.statement:
                tag = commands.run_command(self.database, connection, execution)
        except Wait as wait:
            self._wait(connection, session, execution.job, wait)
        finally:
            self.has_unordered_rows |= execution.has_unordered_rows

        self._stop_waiting(connection)
        session.job = None
        if tag:
            self._finish(connection, execution.job, tag)
        elif job.todo is None:
            self._send(connection, b"I")

    def _finish(self, connection: Connection, job: Job, tag: str) -> None:
        columns = self._columns(connection, job)
        for row in job.results if columns is not None else ():
            body = struct.pack("!h", len(row))
            for value, (_, kind) in zip(row, columns or (), strict=True):
                data = None if value is None else to_text(self._clock, plain(value), kind).encode()
                body += struct.pack("!i", -1) if data is None else struct.pack("!i", len(data)) + data
            self._send(connection, b"D", body)
        self._send(connection, b"C", tag.encode() + b"\0")

    def _wait(self, connection: Connection, session: Session, job: Job, wait: Wait) -> None:
        now = self._clock.read()
        limits = [(now, "")] if wait.awaited is None else []
        for name, milliseconds in session.settings[0] if wait.awaited else ():
            start = job.started.value if job.started and name == "statement_timeout" else now
            limits.append((self._clock.shift(start, milliseconds * 1000), name))
        deadline, timeout = min(limits, default=(None, ""))

        # A session keeps its place in the queue of a row when the row passes to another one.
        if connection not in self.database.waiting or wait.is_for_lock:
            self._stop_waiting(connection)
            self.database.waiting.append(connection)
        session.job = job._replace(awaited=wait.awaited, deadline=stored(deadline, "timestamp"), timeout=timeout)
        self.database.refuse_deadlock(connection)
        raise wait
