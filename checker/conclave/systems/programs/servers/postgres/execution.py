"""Executes SELECT, INSERT, UPDATE and DELETE at the level READ COMMITTED.

A statement first finds its rows in a snapshot. To lock or change one, it waits for the transaction that holds it, and
then tests the newest version again; subqueries keep the values of the snapshot (PostgreSQL's manual, 13.2.1).
"""

import re
from collections.abc import Iterator
from functools import cmp_to_key
from itertools import groupby
from typing import Any

from conclave.systems.programs.servers.postgres import settings
from conclave.systems.programs.servers.postgres.choices import COUNTS_LOCKS, Choices
from conclave.systems.programs.servers.postgres.clock import Moment
from conclave.systems.programs.servers.postgres.database import (
    ACCESS_SHARE,
    EXCLUSIVE,
    ROW_EXCLUSIVE,
    ROW_SHARE,
    SHARE,
    Database,
    Job,
    Lock,
    Row,
    Slot,
    Values,
    Wait,
)
from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.systems.programs.servers.postgres.evaluation import Evaluator
from conclave.systems.programs.servers.postgres.plans import Plan
from conclave.systems.programs.servers.postgres.schemas import CATALOGS, Key, Schema
from conclave.systems.programs.servers.postgres.values import OIDS, TIMESTAMPS, fitted
from conclave.systems.programs.servers.server import Connection

_DATABASE_OID = 16384
_VARYING = re.compile(r":([acsx]\d|now|started)|clock_timestamp\(|in_session\(")

Names = dict[str, Any]


def stored(value: Any, kind: str) -> Any:
    return Moment(value) if kind in TIMESTAMPS and value is not None else value


def plain(value: Any) -> Any:
    return value.value if type(value) is Moment else value


def _named(prefix: str, values: Values, first: int = 0) -> Names:
    return {f"{prefix}{k}": plain(value) for k, value in enumerate(values, first)}


def _overwritten(schema: Schema, row: Row, values: Values | None) -> Row:
    """Return a row after its locker has written a new version."""
    superseded = row.superseded
    if row.pending is not None and row.pending != row.committed:
        indexed = {position for key in schema.keys for position in key.positions}
        if any(key.where for key in schema.keys):
            indexed = set(range(len(schema.columns)))
        entry = tuple(value if position in indexed else None for position, value in enumerate(row.pending))
        if entry not in superseded:
            superseded = (*superseded, entry)
    return row._replace(pending=values, is_written=True, superseded=superseded)


class Execution:
    """One attempt to finish ``job``. After ``Wait``, the job holds the progress, and another attempt goes on."""

    def __init__(
        self, database: Database, connection: Connection, job: Job, evaluate: Evaluator, choices: Choices
    ) -> None:
        self.job = job
        self._database = database
        self._me = connection
        self._evaluate = evaluate
        self.choices = choices
        self._session = database.sessions[connection]
        evaluate.session_functions = {"call": self._call, "setting": self._setting}

        self._names = _named("p", job.arguments, 1) | _named("s", job.subqueries)
        self._names["now"] = plain(self._session.now)
        self._names["started"] = plain(job.started)
        self._names["pid"] = self._session.pid
        self._names["database"] = database.name

    def run(self, plan: Plan) -> None:
        if self.job.todo is None:
            self._take_snapshot(plan)

        while len(self.job.results) != self._limit(plan) and self.job.todo:
            item = self.job.todo[0]
            if plan.verb == "INSERT":
                self._insert(plan, item)
            elif plan.locking:
                self._change(plan, item)
            else:
                self._emit(plan, item)
            self.job = self.job._replace(todo=self.job.todo[1:], calls=())

    def take(self, lock: Lock, waits: bool = True) -> bool:
        if self._database.blockers(lock, may_overtake=waits):
            if waits:
                raise Wait(lock)
            return False

        count = self._database.locks.get(lock, 0) + 1
        if not lock.is_for_session:
            count = 1
        elif COUNTS_LOCKS not in self.choices.features:
            count = min(count, 2)  # or a leader that takes its lock in a loop would have no end of states
        self._database.locks[lock] = count
        return True

    def _value(self, expression: str, row: Names | None = None) -> Any:
        return self._evaluate(expression, self._names | (row or {}))

    def _take_snapshot(self, plan: Plan) -> None:
        readers = [query for _, query in plan.subqueries] + plan.source
        mode = ROW_EXCLUSIVE
        if plan.verb == "SELECT":
            mode = ROW_SHARE if plan.locking else ACCESS_SHARE
        for query in (plan, *readers):
            if query.schema and query.schema.name not in CATALOGS:
                self.take(Lock((query.schema.name,), mode if query is plan else ACCESS_SHARE, self._me))
            elif query.schema and (query.verb != "SELECT" or query.locking):
                raise Unsupported(f"a change of {query.schema.name}")

        self._fold_constants(plan)
        for kind, query in plan.subqueries[len(self.job.subqueries) :]:
            rows = [self._project(query, row) for row in self._query(query, shows_order=kind == "EXPR_SUBLINK")]
            if kind == "EXPR_SUBLINK" and len(rows) > 1:
                raise SqlError("21000", "more than one row returned by a subquery used as an expression")
            value: Any = int(bool(rows))
            if kind == "EXPR_SUBLINK":
                value = rows[0][0] if rows else None
            self.job = self.job._replace(subqueries=(*self.job.subqueries, value))
            self._names |= _named("s", self.job.subqueries)

        todo: tuple[Any, ...] = ()
        if plan.verb == "INSERT":
            todo = tuple(self._proposed(plan, source, row) for source in plan.source for row in self._query(source))
        elif plan.locking:
            todo = tuple(row["slot"] for row in self._matches(plan, self._shows_order(plan)))
            if plan.verb == "UPDATE":
                seen = tuple((number, values) for number, values in self._scan(plan.schema) if number in todo)
                self.job = self.job._replace(seen=seen)
        elif plan.has_calls:
            versions = dict(self._scan(plan.schema))
            todo = tuple(versions[row["slot"]] for row in self._query(plan))
        else:
            self.job = self.job._replace(results=tuple(self._project(plan, row) for row in self._query(plan)))
        self.job = self.job._replace(todo=todo)

        # Two statements may both read before either writes, as with INSERT ... WHERE NOT EXISTS.
        if todo and any(query.schema for query in readers):
            raise Wait
        # The session with the later number may be the one that wins another key.
        serials = {position for source in plan.source for position, sql in source.changes.items() if sql is None}
        keys = plan.schema.keys if plan.schema and serials and todo else []
        if any(serials.isdisjoint(key.positions) for key in keys) and self.choices.is_late("insert"):
            raise Wait

    def _fold_constants(self, plan: Plan) -> None:
        """PostgreSQL computes constant values in advance, so one that does not fit fails even if no row gets it."""
        for position, sql in (item for query in (plan, *plan.source) for item in query.changes.items()):
            if plan.schema and sql and not _VARYING.search(sql):
                column = plan.schema.columns[position]
                fitted(self._value(sql), column.kind, column.modifiers)

    # Reading

    def _scan(self, schema: Schema | None) -> Iterator[tuple[int, Values]]:
        if schema is None:
            yield 0, ()
        elif schema.name == "pg_locks":
            yield from enumerate(self._advisory_locks())
        elif schema.name == "pg_database":
            yield 0, (_DATABASE_OID, self._database.name)
        elif schema.name == "pg_type":
            yield 0, (OIDS["text"], "text", OIDS["text[]"], ",")
        else:
            for number, row in self._database.rows_of(schema.name):
                if (values := row.seen_by(self._me)) is not None:
                    yield number, values

    def _advisory_locks(self) -> list[Values]:
        database = self._database
        awaited = [lock for lock in map(database.awaited_by, database.waiting) if isinstance(lock, Lock)]
        modes = {SHARE: "ShareLock", EXCLUSIVE: "ExclusiveLock"}
        rows = {
            ("advisory", _DATABASE_OID, *lock.key[1:], database.sessions[lock.holder].pid, modes[lock.mode], is_granted)
            for is_granted, locks in enumerate((awaited, list(database.locks)))
            for lock in locks
            if len(lock.key) > 1
        }
        return sorted(rows)

    def _shows_order(self, plan: Plan) -> bool:
        """Return whether it can matter in which order a statement locks or changes its rows."""
        assert plan.schema is not None
        may_wait = any(row.locker not in (None, self._me) for _, row in self._database.rows_of(plan.schema.name))
        may_collide = any(key.where or plan.changes.keys() & set(key.positions) for key in plan.schema.keys)
        counts = any(sql is None or "clock_timestamp()" in sql for sql in plan.changes.values())
        return plan.outputs is not None or may_wait or may_collide or counts

    def _matches(self, plan: Plan, shows_order: bool) -> list[Names]:
        rows = [_named("c", values) | {"slot": number} for number, values in self._scan(plan.schema)]
        rows = [row for row in rows if self._value(plan.where, row)]
        keys = {row["slot"]: [self._value(term.sql, row) for term, _, _ in plan.order] for row in rows}

        def compare(a: Names, b: Names) -> int:
            for k, (term, descends, is_null_first) in enumerate(plan.order):
                values = keys[a["slot"]][k], keys[b["slot"]][k]
                is_reversed = is_null_first if None in values else descends
                if sign := self._evaluate.compare(term.kind, *values):
                    return -sign if is_reversed else sign
            return 0

        if not shows_order:
            return rows
        rank = cmp_to_key(compare)
        ties = [list(group) for _, group in groupby(sorted(rows, key=rank), rank)]
        what = "rows that tie in ORDER BY" if plan.order else "rows without ORDER BY"
        return [row for group in ties for row in self.choices.in_any_order(group, what)]

    def _query(self, plan: Plan, shows_order: bool = True) -> list[Names]:
        if self._limit(plan) == 0:  # a lock function in WHERE is not called
            return []
        rows = self._matches(plan, shows_order and not plan.aggregates)
        if plan.aggregates:
            totals = []
            for name, term in plan.aggregates:
                values = [self._value(term.sql, row) for row in rows]
                if name == "count":
                    totals.append(len(values) - values.count(None))
                else:
                    totals.append(self._evaluate.extreme(name, term.kind, *values))
            rows = [_named("a", tuple(totals))]

        return rows[: self._limit(plan)]

    def _limit(self, plan: Plan) -> int | None:
        limit: int | None = self._value(plan.limit)
        if limit is not None and limit < 0:
            raise SqlError("2201W", "LIMIT must not be negative")
        return limit

    def _project(self, plan: Plan, row: Names) -> Values:
        return tuple(stored(self._value(output.term.sql, row), output.term.kind) for output in plan.outputs or [])

    def _emit(self, plan: Plan, values: Values) -> None:
        result = self._project(plan, _named("c", values))
        self.job = self.job._replace(results=(*self.job.results, result))

    # Writing

    def _change(self, plan: Plan, number: int) -> None:
        """Lock, update or delete a row of the snapshot."""
        assert plan.schema is not None
        if plan.verb == "UPDATE":
            # PostgreSQL builds and checks the new version before it notices that someone else has the row.
            seen = dict(self.job.seen)[number]
            computed: dict[int, str | None] = {position: sql for position, sql in plan.changes.items() if sql}
            self._filled(plan.schema, seen, computed, _named("c", seen))

        slot = plan.schema.name, number
        row = self._database.rows.get(slot)
        if row is None:
            return
        if row.locker not in (None, self._me) and plan.locking == "LockWaitSkip":
            return
        if row.locker not in (None, self._me) and plan.locking == "LockWaitError":
            raise SqlError("55P03", f'could not obtain lock on row in relation "{plan.schema.name}"')

        # The lock stays even if the newest version fails the test.
        values = self._lock_row(slot)
        if values is None or not self._value(plan.where, _named("c", values)):
            return
        if plan.verb == "UPDATE":
            values = self._update(plan, slot, _named("c", values))
        elif plan.verb == "DELETE":
            self._database.rows[slot] = _overwritten(plan.schema, self._database.rows[slot], None)
        self._emit(plan, values)

    def _lock_row(self, slot: Slot) -> Values | None:
        row = self._database.rows[slot]
        if row.locker not in (None, self._me):
            raise Wait(row.locker)
        self._database.rows[slot] = row._replace(locker=self._me)
        return row.pending

    def _update(self, plan: Plan, slot: Slot, names: Names) -> Values:
        assert plan.schema is not None
        row = self._database.rows[slot]
        assert row.pending is not None
        values = self._filled(plan.schema, row.pending, plan.changes, names)
        self._database.rows[slot] = row._replace(is_written=True)
        self._require_unique(plan.schema, values, slot[1])
        self._database.rows[slot] = _overwritten(plan.schema, row, values)
        return values

    def _proposed(self, plan: Plan, source: Plan, row: Names) -> Values:
        assert plan.schema is not None
        return self._filled(plan.schema, (None,) * len(source.changes), source.changes, row)

    def _insert(self, plan: Plan, values: Values) -> None:
        schema = plan.schema
        assert schema is not None
        number = self._duplicate(schema, values, plan.arbiters)
        if number is None:
            self._require_unique(schema, values)
            slot = self._database.free_slot(schema.name)
            self._database.rows[slot] = Row(None, values, self._me, is_written=True)
        elif not plan.changes:
            return
        elif number in self.job.written:
            raise SqlError("21000", "ON CONFLICT DO UPDATE command cannot affect row a second time")
        else:
            slot = schema.name, number
            names = _named("c", self._lock_row(slot) or ()) | _named("x", values)
            if not self._value(plan.where, names):
                return
            values = self._update(plan, slot, names)

        self.job = self.job._replace(written=(*self.job.written, slot[1]))
        self._emit(plan, values)

    def _filled(self, schema: Schema, old: Values, changes: dict[int, str | None], names: Names) -> Values:
        """Return a version with new values in some columns, if the constraints allow it."""
        values = list(old)
        for position, expression in changes.items():
            column = schema.columns[position]
            value: Any = self._value(expression, names) if expression else self._next_serial(schema.name, position)
            values[position] = stored(fitted(value, column.kind, column.modifiers), column.kind)

        for position in sorted(schema.required):
            if values[position] is None:
                name = schema.columns[position].name
                raise SqlError("23502", f'null value in column "{name}" violates not-null constraint')
        if any(self._value(check, _named("c", tuple(values))) == 0 for check in schema.checks):
            raise SqlError("23514", f'new row for relation "{schema.name}" violates check constraint')
        return tuple(values)

    def _next_serial(self, name: str, position: int) -> int:
        table = self._database.tables[name]
        serials = dict(table.serials)
        serials[position] = serials.get(position, 0) + 1
        self._database.tables[name] = table._replace(serials=tuple(sorted(serials.items())))
        return serials[position]

    def _duplicate(self, schema: Schema, values: Values, keys: list[Key], own: int | None = None) -> int | None:
        """Return the number of a row with an equal key. If that depends on an open transaction, wait for it."""

        def is_equal(other: Values | None, key: Key) -> bool:
            if other is None or any(values[k] is None for k in key.positions):
                return False
            if key.where and not all(self._value(key.where, _named("c", version)) for version in (values, other)):
                return False
            compare = self._evaluate.compare
            return all(compare(schema.columns[k].kind, plain(values[k]), plain(other[k])) == 0 for k in key.positions)

        for key in keys:
            for other, session in self._database.sessions.items():
                entries = session.job.indexed if session.job and other != self._me else ()
                if any(entry[:2] == (schema.name, key) and is_equal(entry[2], key) for entry in entries):
                    raise Wait(other)
            for number, row in self._database.rows_of(schema.name):
                is_open = row.locker not in (None, self._me) and row.is_written
                versions = (row.committed, row.pending, *row.superseded)
                if is_open and any(is_equal(version, key) for version in versions):
                    raise Wait(row.locker)
                if number != own and is_equal(row.seen_by(self._me), key):
                    return number
        return None

    def has_duplicates(self, schema: Schema, key: Key) -> bool:
        return any(self._duplicate(schema, values, [key], own) is not None for own, values in self._scan(schema))

    def _require_unique(self, schema: Schema, values: Values, own: int | None = None) -> None:
        """Enter a version in one index after the other. While it waits at one, others find it in the earlier ones."""
        for key in schema.keys:
            if self._duplicate(schema, values, [key], own) is not None:
                raise SqlError("23505", f'duplicate key value violates unique constraint "{key.name}"', key.name)
            self.job = self.job._replace(indexed=(*self.job.indexed, (schema.name, key, values)))
        self.job = self.job._replace(indexed=())

    # Advisory locks and settings

    def _call(self, place: int, function: str, *arguments: Any) -> Any:
        """Call a function with an effect, once: after a wait, the expression is evaluated from its beginning."""
        if place not in dict(self.job.calls):
            result = self._set_config(*arguments) if function == "set_config" else self._advisory(function, arguments)
            self.job = self.job._replace(calls=(*self.job.calls, (place, result)))
        return dict(self.job.calls)[place]

    def _setting(self, name: str | None) -> str | None:
        return None if name is None else settings.shown(self._session, name)

    def _set_config(self, name: str | None, text: str | None, is_local: int | None) -> str:
        if name is None:
            raise SqlError("22004", "SET requires parameter name")
        settings.change(self._session, name, text, bool(is_local))
        return settings.shown(self._session, name)

    def _advisory(self, function: str, numbers: Values) -> int | str | None:
        locks = self._database.locks
        if None in numbers:
            return None
        if not numbers:
            self._database.unlock_all(self._me)
            return ""

        high = numbers[0] if len(numbers) == 2 else numbers[0] >> 32
        key = "advisory", high % 2**32, numbers[-1] % 2**32, len(numbers)
        lock = Lock(key, SHARE if "shared" in function else EXCLUSIVE, self._me, "xact" not in function)
        if "unlock" not in function:
            is_taken = self.take(lock, waits="try" not in function)
            return int(is_taken) if "try" in function else ""

        count = locks.pop(lock, 0)
        if count > 1:
            self.choices.require(COUNTS_LOCKS)  # or the state only says "more than once"
            locks[lock] = count - 1
        return int(count > 0)
