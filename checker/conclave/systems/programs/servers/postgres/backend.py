"""A step of the server as a pure function: it answers the messages of the protocol, and resumes jobs that wait.

``step`` thaws a ``State`` into a ``Database``, lets ``Backend`` handle one event, and freezes the result, so steps can
be cached. Each session works through its inbox (``_serve``). A statement becomes a ``Job``; if it needs a lock, it
raises ``Wait`` and stays in the session with its progress, until ``_wake`` finds its way free. The real server runs
sessions in parallel, so a job also pauses where others could tell: between the statements of one request, and before a
commit. Which session goes on is a choice.
"""

import re
import struct
from collections import defaultdict
from contextlib import closing
from functools import lru_cache
from itertools import count
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake
from conclave.systems.programs import departures
from conclave.systems.programs.servers.postgres import binary, commands, login, settings, wire
from conclave.systems.programs.servers.postgres.choices import FRESH_PIDS, Choices
from conclave.systems.programs.servers.postgres.clock import Clock, Moment, Tie, Timing
from conclave.systems.programs.servers.postgres.database import (
    Database,
    Job,
    Session,
    State,
    Wait,
    moments_in,
    with_moments,
)
from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.systems.programs.servers.postgres.evaluation import Evaluator
from conclave.systems.programs.servers.postgres.execution import Execution, plain, stored
from conclave.systems.programs.servers.postgres.plans import Plan, plan_of
from conclave.systems.programs.servers.postgres.schemas import is_index, schema_of
from conclave.systems.programs.servers.postgres.syntax import parse, split
from conclave.systems.programs.servers.postgres.values import KINDS, OIDS, convert, scaled, to_text
from conclave.systems.programs.servers.server import Connection

_PLANNED = ("SelectStmt", "InsertStmt", "UpdateStmt", "DeleteStmt")
_RUN = b"run"
_YIELD = b"yield"
"""The messages into which a simple query is split, besides Sync."""
_COMMIT = b"commit"
_EXIT = b"exit"
"""What is left of Sync and Terminate while other sessions run first."""
_PAUSE = Job("", (), (), todo=())
_NUMERIC = re.compile(r"(?i)\b(numeric|decimal)\b")
_REMEDY = "see the SQL that it has: conclave help postgres"


class Step(NamedTuple):
    """The outcome of a step: the next state, the replies, and what the step has needed of the world.

    ``span`` is that of the clock, and ``durations`` are what the tick has to divide.
    """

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
    assumptions: frozenset[departures.NamedDeparture]


@lru_cache(maxsize=2**14)
def step(
    state: State, timing: Timing, features: frozenset[str], answers: tuple[Any, ...], event: str, *arguments: Any
) -> Step | None:
    """Call the method ``event`` of ``Backend``. Return None if the outcome of a tie has to be chosen first."""
    clock = Clock(timing, list(moments_in(state)), state.late_at == timing.now)
    choices = Choices(features, None if event == "set_up" else answers)
    with closing(Evaluator(clock)) as evaluator:
        backend = Backend(Database(state), clock, evaluator, choices)
        try:
            getattr(backend, event)(*arguments)
        except Tie:
            return None
    if evaluator.has_numeric or any(_NUMERIC.search(table.definition) for _, table in state.tables):
        choices.assumptions.add(departures.POSTGRES_NUMERIC)

    state = backend.database.frozen()
    state = with_moments(state, clock.aged(list(moments_in(state)), backend.elapsed))
    span = clock.span(list(moments_in(state)))
    if clock.is_late and not backend.elapsed and (timing.is_absolute or span is not None):
        state = state._replace(late_at=timing.now)

    moments = map(_deadline, Database(state).sessions.values())
    deadlines = tuple(clock.left(moment.value) for moment in moments if moment)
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
        assumptions=frozenset(choices.assumptions),
    )


def _deadline(session: Session) -> Moment | None:
    return session.job.deadline if session.job else session.idle_until


def _idle_timeout(session: Session) -> str:
    return "idle_session_timeout" if session.status == "I" else "idle_in_transaction_session_timeout"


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

    tables: dict[str, list[dict[str, Any]]] = {
        name: [] for name, table in state.tables if not is_index(table.definition)
    }
    for (name, _), row in state.rows:
        columns = schema_of(dict(state.tables)[name].definition).columns
        cells = zip(columns, row.committed or (), strict=True)
        tables[name].append({column.name: shown(value, column.kind) for column, value in cells})
    return tables


class Backend:
    """The server during one step. Each public method is an event, which changes ``database`` and adds ``replies``."""

    def __init__(self, database: Database, clock: Clock, evaluator: Evaluator, choices: Choices) -> None:
        self.database = database
        self.replies = defaultdict[Connection, bytes](bytes)
        self.closed: list[Connection] = []
        self.elapsed = 0
        self._clock = clock
        self._evaluator = evaluator
        self._choices = choices
        self._statement = ""
        """The statement that a refusal names."""

    # Events

    def elapse(self, milliseconds: int) -> None:
        self.elapsed = milliseconds

    def restart(self) -> None:
        login.recover(self.database, self._choices)

    def receive(self, connection: Connection, data: bytes) -> None:
        session = self.database.sessions.setdefault(connection, Session())
        messages, session.unread = wire.split_messages(session.unread + data)
        session.inbox += tuple(messages)
        session.idle_until = None
        if session.job is None:
            self._serve(connection)
            self._wake()

    def disconnect(self, connection: Connection) -> None:
        """A session that waits does not notice this: it keeps its locks, and executes what it has received."""
        if connection in self.database.sessions:
            self.receive(self._detach(connection), wire.message(b"X"))

    def lose_client(self, connection: Connection, is_down: bool) -> None:
        """A session that has nothing to send may not learn that its client is gone, until it sends a keepalive.

        is_down: whether the client has crashed, so that its machine may answer none.
        """
        session = self.database.sessions.get(connection)
        if session is None or session.job or not self._blocks_others(connection):
            return
        # One orphan of each node keeps the states finite.
        if any(node == connection[0] and number < 0 for node, number in self.database.sessions):
            return
        if not self._choices.among("", f"to keep the session of node {connection[0]}, since no reset has arrived"):
            return

        self._detach(connection)
        if milliseconds := settings.keepalive(session, is_answered=not is_down):
            self._choices.assumptions.add(departures.POSTGRES_KEEPALIVES)
            probe = Moment(self._clock.shift(self._clock.read(), milliseconds * 1000))
            session.idle_until = min(session.idle_until or probe, probe, key=lambda end: self._clock.left(end.value))

    def _blocks_others(self, connection: Connection) -> bool:
        has_lock = any(lock.holder == connection for lock in self.database.locks)
        return has_lock or self.database.sessions[connection].status != "I"

    def _detach(self, connection: Connection) -> Connection:
        """Give a session another number, which is negative: the client may use that of the connection again."""
        aliases = ((connection[0], -number) for number in count(1))
        alias = next(alias for alias in aliases if alias not in self.database.sessions)
        self.database.rename(connection, alias)
        self.database.sessions[alias].unread = b""
        return alias

    def expire(self) -> None:
        sessions = self.database.sessions
        deadlines = {connection: _deadline(sessions[connection]) for connection in (*self.database.waiting, *sessions)}
        due = [connection for connection, moment in deadlines.items() if moment and not self._clock.left(moment.value)]
        if not due:
            return
        connection = self._any_of(due)
        session = sessions[connection]
        if session.job is None:
            name = _idle_timeout(session)
            reason = "idle-session" if session.status == "I" else "idle-in-transaction"
            self._exit(connection, SqlError(settings.TIMEOUTS[name], f"terminating connection due to {reason} timeout"))
        else:
            if name := session.job.timeout:
                message = f"canceling statement due to {name.replace('_', ' ')}"
                self._fail(connection, SqlError(settings.TIMEOUTS[name], message))
            self._serve(connection)
        self._wake()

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
            self._serve(self._any_of(ready))

    def _any_of(self, connections: list[Connection]) -> Connection:
        options = (f"to go on with connection {abs(number)} of node {node}" for node, number in connections)
        return connections[self._choices.among(*options)]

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
        self._send(connection, b"E", error.response("ERROR"))
        self._stop_waiting(connection)
        session = self.database.sessions[connection]
        if session.savepoints:
            self.database.roll_back(connection, session.savepoints[-1])
        else:
            self.database.end_transaction(connection, commits=False)
        session.job = None
        session.skips = True
        if session.status == "T":
            session.status = "E"

    def _stop_waiting(self, connection: Connection) -> None:
        if connection in self.database.waiting:
            self.database.waiting.remove(connection)

    def _handle(self, connection: Connection, session: Session, code: bytes, body: bytes) -> None:
        self._statement = ""
        if self._is_late(connection, session, code):
            session.unsent = self.replies.pop(connection, b"")
            session.inbox = (_COMMIT if code == b"S" else _EXIT, b""), *session.inbox
            self._wait(connection, session, _PAUSE, Wait())
        elif code in (b"X", _EXIT) or session.is_open == (code == wire.STARTUP):  # the latter violates the protocol
            self._exit(connection)
        elif not session.is_open:
            self._greet(connection, session, body)
        elif code in (b"S", _COMMIT):
            self._sync(connection, session)
        elif not session.skips and code != b"H":
            try:
                self._request(connection, session, code, wire.Reader(body))
            except ValueError, struct.error:
                raise Unsupported(f"the malformed message {code + body!r}") from None

    def _is_late(self, connection: Connection, session: Session, code: bytes) -> bool:
        """Choose whether others run before an implicit commit, or before the end of a session, if they could tell."""
        if code == b"S" and session.status == "I":
            own = self.database.savepoint(connection)
            is_visible = own.rows or own.tables or any(len(key) > 1 for key, _ in own.locks)
            return bool(is_visible) and self._choices.is_late("commit")
        if code == b"X" and any(lock.holder == connection for lock in self.database.locks):
            # Otherwise a client that reconnects without a pause would leave ever more sessions behind.
            is_only = all(node != connection[0] or number > -2 for node, number in self.database.sessions)
            return is_only and self._choices.is_late("end the session")
        return False

    def _sync(self, connection: Connection, session: Session) -> None:
        if session.status == "I":
            self.database.end_transaction(connection, commits=True)
        self.replies[connection] += session.unsent
        session.unsent = b""
        session.skips = session.is_in_script = False
        self._send(connection, b"Z", session.status.encode())
        if not session.inbox and (milliseconds := settings.timeout(session, _idle_timeout(session))):
            session.idle_until = Moment(self._clock.shift(self._clock.read(), milliseconds * 1000))

    def _exit(self, connection: Connection, error: SqlError | None = None) -> None:
        if unsent := self.database.sessions[connection].unsent:
            self.replies[connection] += unsent
        if error:
            self._send(connection, b"E", error.response("FATAL"))
        self.database.end_transaction(connection, commits=False)
        self.database.unlock_all(connection)
        del self.database.sessions[connection]
        self.closed.append(connection)

    def _greet(self, connection: Connection, session: Session, body: bytes) -> None:
        if body in wire.ASKS_FOR_ENCRYPTION:
            self.replies[connection] += b"N"
        elif body.startswith(wire.CANCEL):
            self._exit(connection)
            self._cancel(int.from_bytes(body[4:8]))
        else:
            try:
                self.replies[connection] += login.log_in(self.database, connection, body, self._choices)
                self._sync(connection, session)
            except SqlError as error:
                self._exit(connection, error)

    def _cancel(self, pid: int) -> None:
        for connection, session in self.database.sessions.items():
            if session.pid == pid and session.job and session.job.statement:
                self._fail(connection, SqlError("57014", "canceling statement due to user request"))
                self._serve(connection)
                return

    # Requests

    def _request(self, connection: Connection, session: Session, code: bytes, reader: wire.Reader) -> None:
        if code == b"Q":
            session.inbox = (b"S", b""), *session.inbox
            session.forget(b"")
            statements = split(reader.string().decode()) or ("",)
            session.is_in_script = len(statements) > 1
            parts = [part for text in statements for part in ((_YIELD, b""), (_RUN, text.encode() + b"\0"))]
            session.inbox = *parts[1:], *session.inbox
        elif code == _YIELD:
            self._wait(connection, session, _PAUSE, Wait())
        elif code == _RUN:
            job = Job(reader.string().decode(), (), ())
            self._describe(connection, job, has_no_data=False)
            self._start(connection, session, job)
        elif code == b"P":
            self._prepare(connection, session, reader)
        elif code == b"B":
            self._bind(connection, session, reader)
        elif code == b"E":
            job = self._portal(session, reader.string())
            if reader.number(4):
                raise Unsupported("fetching a part of a result")
            session.portal = None
            if any(later == b"E" for later, _ in session.inbox):  # a pipeline is not atomic
                session.inbox = (_YIELD, b""), *session.inbox
            self._start(connection, session, job)
        elif code == b"D" and reader.take(1) == b"S":
            job = session.prepared(reader.string())
            oids = [OIDS[kind] for kind in self._parameters(connection, job)]
            self._send(connection, b"t", struct.pack(f"!h{len(oids)}i", len(oids), *oids))
            self._describe(connection, job)
        elif code == b"D":
            self._describe(connection, self._portal(session, reader.string()))
        elif code == b"C":
            if reader.take(1) == b"S":
                session.forget(reader.string())
            self._send(connection, b"3")
        else:
            raise Unsupported(f"messages of the type {code!r}")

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
        if self.database.sessions[connection].status == "E" and not commands.ends_failure(job.statement):
            raise SqlError("25P02", "current transaction is aborted, commands ignored until end of transaction block")
        if login.shows_pids(job.statement):
            self._choices.require(FRESH_PIDS)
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
            return [(settings.label(parse(job.statement)[1]["name"]), "text")]
        return None

    def _prepare(self, connection: Connection, session: Session, reader: wire.Reader) -> None:
        name = reader.string()
        self._statement = reader.string().decode()
        if name and name in dict(session.statements):
            raise SqlError("42P05", f'prepared statement "{name.decode()}" already exists')
        session.forget(name)
        statements = split(self._statement) or ("",)
        oids = reader.numbers(4)
        if len(statements) > 1:
            raise SqlError("42601", "cannot insert multiple commands into a prepared statement")
        if not set(oids) <= set(KINDS):
            raise Unsupported(f"parameters of the types with the OIDs {oids}")

        job = Job(statements[0], tuple(KINDS[oid] for oid in oids), ())
        self._parameters(connection, job)
        session.statements = tuple(sorted((*session.statements, (name, job))))
        self._send(connection, b"1")

    def _bind(self, connection: Connection, session: Session, reader: wire.Reader) -> None:
        if reader.string():
            raise Unsupported("cursors")
        job = session.prepared(reader.string())
        kinds = self._parameters(connection, job)
        formats = reader.numbers(2)
        values = reader.values()
        if len(values) != len(kinds):
            raise SqlError("08P01", f"bind message supplies {len(values)} parameters, but {len(kinds)} are required")

        arguments = tuple(map(self._decoded, values, kinds, wire.formats(formats, len(values))))
        session.portal = job._replace(arguments=arguments, formats=reader.numbers(2))
        self._send(connection, b"2")

    def _decoded(self, data: bytes | None, kind: str, is_binary: int) -> Any:
        if data is None:
            return None
        text = binary.as_text(data, kind) if is_binary else data.decode()
        if "\0" in text:
            raise SqlError("22021", 'invalid byte sequence for encoding "UTF8": 0x00')
        return stored(convert(self._clock, text, "unknown", kind), kind)

    def _describe(self, connection: Connection, job: Job, has_no_data: bool = True) -> None:
        columns = self._columns(connection, job)
        if columns is not None:
            fields = (
                name.encode() + struct.pack("!xihihih", 0, 0, OIDS[kind], -1, -1, form)
                for (name, kind), form in zip(columns, wire.formats(job.formats, len(columns)), strict=True)
            )
            self._send(connection, b"T", struct.pack("!h", len(columns)) + b"".join(fields))
        elif has_no_data:
            self._send(connection, b"n")

    # Jobs

    def _start(self, connection: Connection, session: Session, job: Job) -> None:
        session.job = job._replace(started=Moment(self._clock.read()))
        if session.now is None:
            session.now = session.job.started
            plan = self._plan(connection, job)
            if plan and plan.reads_clock and self._choices.is_late("go on from now()"):
                self._wait(connection, session, session.job, Wait())

    def _work(self, connection: Connection, session: Session, job: Job) -> None:
        execution = Execution(self.database, connection, job, self._evaluator, self._choices)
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

        self._stop_waiting(connection)
        session.job = None
        if tag:
            self._finish(connection, execution.job, tag)
        elif job.todo is None:
            self._send(connection, b"I")

    def _finish(self, connection: Connection, job: Job, tag: str) -> None:
        columns = self._columns(connection, job)
        plan = self._plan(connection, job)
        scales = {k: output.term.scale for k, output in enumerate(plan.outputs or ())} if plan else {}
        if columns is not None:
            for row in job.results:
                cells = enumerate(zip(row, columns, wire.formats(job.formats, len(row)), strict=True))
                data = [self._encoded(plain(value), kind, scales.get(k), form) for k, (value, (_, kind), form) in cells]
                self._send(connection, b"D", wire.values(data))
        self._send(connection, b"C", tag.encode() + b"\0")

    def _encoded(self, value: Any, kind: str, scale: int | None, is_binary: int) -> bytes | None:
        if value is None:
            return None
        self._evaluator.has_numeric |= kind == "numeric"
        if scale is not None and not is_binary:
            return scaled(value, scale).encode()
        return binary.encoded(self._clock, value, kind) if is_binary else to_text(self._clock, value, kind).encode()

    def _wait(self, connection: Connection, session: Session, job: Job, wait: Wait) -> None:
        now = self._clock.read()
        limits = [(now, "")] if wait.awaited is None else []
        if wait.awaited:
            for name in ("lock_timeout", "statement_timeout"):
                start = job.started.value if job.started and name == "statement_timeout" else now
                if milliseconds := settings.timeout(session, name):
                    limits.append((self._clock.shift(start, milliseconds * 1000), name))
        deadline, timeout = min(limits, default=(None, ""))

        # A session keeps its place in the queue of a row when the row passes to another one.
        if connection not in self.database.waiting or wait.is_for_lock:
            self._stop_waiting(connection)
            self.database.waiting.append(connection)
        session.job = job._replace(awaited=wait.awaited, deadline=stored(deadline, "timestamp"), timeout=timeout)
        self.database.refuse_deadlock(connection)
        raise wait
