"""psycopg on libpq in Python: beside the real libpq, against the real server and the model, and in programs."""

import socket
import threading
from contextlib import contextmanager, suppress
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from random import Random
from uuid import UUID

import pytest
from hypothesis import strategies as st

from conclave import check
from conclave.base.errors import ModelMistake
from tests.generation.drawing import strategy_of
from tests.generation.examples import batches, map_examples
from tests.random_cases import large
from tests.systems.programs.model_postgres import SCHEMA, Model
from tests.systems.programs.real_postgres import real_postgres

pytest.importorskip("pglast")
psycopg = pytest.importorskip("psycopg", exc_type=ImportError)
libpq = pytest.importorskip("conclave.systems.programs.drivers.libpq")

CLIENTS = Path(__file__).parent / "samples/psycopg_clients.py"
INSERT = "INSERT INTO t (id) VALUES (%s) RETURNING id"
VALUES = [
    *(None, True, -7, 70_000, -(2**40), 0.1, "it's \\ ü", b"\0\xff", UUID(int=5), Decimal("-12345.067")),
    *(date(1999, 2, 3), datetime(1999, 2, 3, 4, 5, 6, 7), datetime(2001, 2, 3, tzinfo=UTC), timedelta(2, 3, 4000)),
    psycopg.types.json.Jsonb({"a": [1]}),
]


@pytest.fixture(scope="module")
def real():
    with real_postgres() as server:
        yield server


@contextmanager
def python_layer():
    with pytest.MonkeyPatch.context() as patch:
        for name in ("PGconn", "Conninfo", "Escaping", "version", "__build_version__"):
            patch.setattr(psycopg.pq, name, getattr(libpq, name))
        for module in (psycopg.sql, psycopg.types.string):
            patch.setattr(module, "Escaping", libpq.Escaping)
        patch.setattr(psycopg.capabilities, "_cache", {})
        yield


@contextmanager
def served_model():
    """Yield a port on which the model answers one connection."""
    model = Model()
    model.open.add((0, 0))

    def serve():
        with listener.accept()[0] as link:
            while data := link.recv(1 << 16):
                model.server.on_data((0, 0), data)
                while 0 in model.server.deadlines():
                    model.server.on_deadline()
                link.sendall(model.output.pop((0, 0), b""))

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield listener.getsockname()[1]


def connect(port):
    return psycopg.connect(f"postgresql://postgres@127.0.0.1:{port}?options=-c%20lock_timeout%3D9h")


def random_action(random):
    """The kind of an action, and its arguments."""
    kind = random.choice(["commit", *["select"] * 3, "client cursor", "insert", "many", "block", "stream", "text"])
    match kind:
        case "select":
            return kind, random.choice(VALUES), random.choice("sbt"), random.choice([False, True])
        case "client cursor":
            return kind, random.choice(VALUES)
        case "insert":
            return kind, random.randrange(12), random.choice([False, True])
        case "many":
            return kind, [[random.randrange(12)] for _ in range(3)]
        case "block":
            return kind, random.choice([False, True]), random_action(random)
        case "text":
            return kind, random.choice(["", "SELEC", "SHOW lock_timeout", "DELETE FROM t; SELECT 1"])
    return (kind,)


def random_actions(random):
    """A hundred actions, nearly always. A failure can shrink to fewer."""
    return [random_action(random) for _ in range(min(100, random.randint(1, 10_000)))]


def act(database, action):
    cursor = database.cursor()
    match action:
        case "select", value, form, is_binary:
            cursor.execute(f"SELECT %{form} AS x", [value], binary=is_binary and not isinstance(value, Decimal))
        case "client cursor", value:
            cursor = psycopg.ClientCursor(database).execute("SELECT %s AS x", [value])
        case "insert", key, prepare:
            cursor.execute(INSERT, [key], prepare=prepare)
        case "many", keys:
            cursor.executemany(INSERT, keys, returning=True)
        case "block", rolls_back, inner:
            with database.transaction(force_rollback=rolls_back):
                return act(database, inner)
        case ("stream",):
            rows = list(cursor.stream("SELECT id FROM t ORDER BY id"))
            cursor.execute("")  # libpq 15 would keep its mode of single rows in a pipeline that follows
            return rows
        case "text", sql:
            cursor.execute(sql)
        case ("commit",):
            database.commit()
    columns = [(column.name, column.type_code) for column in cursor.description or ()]
    return columns, columns and cursor.fetchall(), cursor.rowcount, cursor.statusmessage


def session(port, autocommit, actions):
    seen = []
    with connect(port) as database:
        database.autocommit = autocommit
        for action in actions:
            try:
                seen.append((act(database, action), database.info.transaction_status))
            except psycopg.Error as error:
                seen.append((type(error), error.diag.constraint_name, database.info.transaction_status))
                database.rollback()
    return seen


def beside_libpq(function):
    if psycopg.pq.__impl__ != "python":
        pytest.skip("the compiled parts of psycopg cannot use another layer")
    expected = function()
    with python_layer():
        assert function() == expected
    return expected


@batches(1, middle=8, full=30)
def test_a_session_is_the_same_with_either_layer_and_either_server(real, seeds):
    def on_real_server(autocommit, actions):
        with connect(real.port) as database:
            database.execute(f"DROP TABLE IF EXISTS t, log; {SCHEMA}")
        return session(real.port, autocommit, actions)

    def compare(autocommit, actions):
        expected = beside_libpq(lambda: on_real_server(autocommit, actions))
        with served_model() as port, python_layer():
            assert session(port, autocommit, actions) == expected

    map_examples(compare, st.booleans(), strategy_of(random_actions), seeds=seeds)


@pytest.mark.parametrize("ending", ["cancel", "terminate", "hang up"])
def test_a_wait_ends_as_with_libpq(real, ending):
    def interrupt(holder, waiter):
        pid = waiter.info.backend_pid
        while not holder.execute("SELECT pg_blocking_pids(%s)", [pid]).fetchone()[0]:
            pass
        if ending == "cancel":
            waiter.cancel()
        elif ending == "terminate":
            holder.execute("SELECT pg_terminate_backend(%s)", [pid])
        else:
            with socket.fromfd(waiter.fileno(), socket.AF_INET, socket.SOCK_STREAM) as link:
                link.shutdown(socket.SHUT_RD)

    def outcome():
        with connect(real.port) as holder, connect(real.port) as waiter:
            holder.execute("SELECT pg_advisory_lock(1)")
            thread = threading.Thread(target=interrupt, args=(holder, waiter))
            thread.start()
            with pytest.raises(psycopg.OperationalError) as error:
                waiter.execute("SELECT pg_advisory_lock(1)")
            thread.join()
            return error.type, waiter.closed, waiter.broken, waiter.info.transaction_status

    beside_libpq(outcome)


def test_connecting_fails_as_with_libpq(real):
    def failure(port, text):
        with pytest.raises(psycopg.OperationalError, match=text) as error:
            psycopg.connect(host="127.0.0.1", port=port, user="postgres", dbname="missing")
        return error.type, error.value.sqlstate

    with socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        beside_libpq(lambda: (failure(deaf.getsockname()[1], "refused"), failure(real.port, "FATAL:  database")))


def test_connection_strings_are_read_as_by_libpq():
    pairs = ["", "host=a ", "port = 1 ", r"password='a \' b' ", r"user=a\ b ", "dbname= ", "x=1 ", "host ", "user='a "]
    uri = [
        ["postgresql://", "postgres://"],
        ["", "u@", "u:p%40@"],
        ["", "h", "h:1", "[::1]:2", "a:1,b", "%2Ftmp"],
        ["", "/", "/db"],
        ["", "?port=3&sslmode=disable", "?x=1", "?ssl=true", "?host"],
    ]

    def parsed(text):
        with suppress(psycopg.ProgrammingError):
            return psycopg.conninfo.conninfo_to_dict(text)

    random = Random(0)
    texts = ["".join(map(random.choice, parts)) for parts in (uri, [pairs] * 2) for _ in range(200)]
    assert any(beside_libpq(lambda: {text: parsed(text) for text in texts}).values())


@pytest.mark.parametrize(
    ("style", "wrong"),
    [
        ("Plain", False),
        large("Plain", True),
        *(large(style, wrong) for style in ("Cancelling", "Nesting", "Idling", "Django") for wrong in (False, True)),
    ],
)
def test_a_client_has_two_leaders_only_with_its_mistake(style, wrong):
    if style == "Django":
        pytest.importorskip("django")
    run = check(f"{CLIENTS}:{style}", n=2, wrong=wrong, engine="explorer")
    assert (list(run.violated), run.holds) == (["uniqueness"] * wrong, not wrong)


@pytest.mark.full
@pytest.mark.parametrize("style", ["Alchemy", "AsyncAlchemy"])
def test_live_runs_find_the_mistake_of_a_client_with_sqlalchemy(style):
    pytest.importorskip("sqlalchemy")
    assert list(check(f"{CLIENTS}:{style}", n=2, wrong=True, engine="simulate").violated) == ["uniqueness"]


@pytest.mark.full
@pytest.mark.parametrize("name", ["psycopg2", "asyncpg"])
def test_a_compiled_driver_is_imported_but_does_not_connect(tmp_path, real, name):
    pytest.importorskip(name)
    main = f"    def main(self):\n        import {name}\n        {name}.connect(host='127.0.0.1', port={real.port})\n"
    (tmp_path / "node.py").write_text(f"from conclave import Program\nclass Node(Program):\n{main}")
    with pytest.raises(ModelMistake, match=f"(?s)node.py:5.*connects with {name}.*use psycopg 3"):
        check(tmp_path / "node.py", n=1, engine="explorer")
