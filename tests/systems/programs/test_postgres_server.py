"""``PostgresServer`` on chosen sessions, some of them against a real PostgreSQL, and with real clients."""

import re
import sys
from pathlib import Path

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from tests.random_cases import large
from tests.systems.programs.model_postgres import HOUR, Model, retuned
from tests.systems.programs.real_postgres import Client, request, wait_until

pytest.importorskip("pglast")

ROOT = Path(__file__).parents[3]


@pytest.mark.parametrize("name", ["lock_timeout", "statement_timeout"])
@pytest.mark.parametrize("setting", ["SET {}", "BEGIN; SET LOCAL {}", "BEGIN; SET {}; COMMIT"])
def test_a_timeout_ends_a_wait(postgres, name, setting):
    def in_model(world):
        model = Model(world)
        model.send(0, "SELECT pg_advisory_lock(9)")
        model.send(1, setting.format(f"{name} = '2h'"))
        assert model.send(1, "SELECT pg_advisory_lock(9)") == model.elapse(HOUR) == {}
        return model.elapse(HOUR)[1]

    clients = Client(postgres.port), Client(postgres.port)
    clients[0].ask("SELECT pg_advisory_lock(9)")
    clients[1].ask(setting.format(f"{name} = 200"))
    assert clients[1].ask("SELECT pg_advisory_lock(9)") == retuned(in_model)
    for client in clients:
        client.socket.close()


@pytest.mark.parametrize("text", ["0", "200", "30000", "90s", "120s", "2h", "86400000"])
def test_set_config_returns_a_timeout_in_its_largest_unit(postgres, text):
    query = f"SELECT set_config('lock_timeout', '{text}', false)"
    client = Client(postgres.port)
    assert client.ask(query) == retuned(lambda world: Model(world).send(0, query)[0])
    client.socket.close()


@pytest.mark.parametrize(("is_local", "is_ended"), [("false", True), ("true", False)])
def test_set_config_ends_a_wait_unless_it_was_local(is_local, is_ended):
    def in_model(world):
        model = Model(world)
        model.send(0, "SELECT pg_advisory_lock(9)")
        model.send(1, f"SELECT set_config('lock_timeout', '1h', {is_local})")
        assert model.send(1, "SELECT pg_advisory_lock(9)") == {}
        return model.elapse(HOUR)

    assert bool(retuned(in_model)) == is_ended


def test_a_session_that_waits_outlives_its_client(postgres):
    statements = [
        (0, "CREATE TABLE outlives (n int); INSERT INTO outlives VALUES (0)"),
        (0, "BEGIN; UPDATE outlives SET n = n + 1"),
        (1, "SELECT pg_advisory_lock(8)"),
    ]
    model = Model()
    clients = Client(postgres.port), Client(postgres.port)
    for number, sql in statements:
        assert model.send(number, sql)[number] == clients[number].ask(sql)
    model.send(1, "UPDATE outlives SET n = n + 10")
    clients[1].socket.sendall(request("UPDATE outlives SET n = n + 10"))
    wait_until(lambda: clients[0].ask(f"SELECT pg_blocking_pids({clients[1].pid})")["rows"] != [("{}",)])
    model.close(1)
    clients[1].socket.close()

    for sql in ("SELECT pg_try_advisory_lock(8)", "COMMIT", "SELECT pg_advisory_lock(8)", "SELECT n FROM outlives"):
        assert model.send(0, sql)[0] == clients[0].ask(sql)
    assert model.server.tables["outlives"] == [{"n": 11}]
    clients[0].socket.close()


def test_a_leader_that_takes_its_lock_again_and_again_has_few_states():
    model = Model()
    states = {(model.send(0, "SELECT pg_try_advisory_lock(1)"), model.server._state)[1] for _ in range(10)}
    assert (len(states), model.server.locks) == (2, {1: [0]})


def test_at_the_tick_of_its_expiry_a_lease_may_be_either_but_does_not_come_back():
    def answers(world):
        model = Model(world)
        model.send(0, "INSERT INTO t (id, expires) VALUES (1, now() + interval '1 hour')")
        model.elapse(HOUR)
        choices = [1, 1, 0, 1]
        model.choose = lambda options, at_random: choices.pop(0) if "a clock" in str(options) else 0
        return [model.send(0, "SELECT expires < now() FROM t")[0]["rows"][0][0] for _ in range(4)]

    assert retuned(answers) == ["f", "f", "t", "t"]


@pytest.mark.parametrize(
    "sql",
    [
        "BEGIN ISOLATION LEVEL SERIALIZABLE",
        "SET default_transaction_isolation = 'repeatable read'",
        "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ",
        "BEGIN READ ONLY",
        "SET synchronous_commit = off",
        "SET TIME ZONE 'Europe/Rome'",
        "LISTEN news",
        "DROP TABLE t",
        "WITH a AS (SELECT 1) SELECT * FROM a",
        "SELECT 1 UNION SELECT 2",
        "SELECT DISTINCT n FROM t",
        "SELECT n FROM t GROUP BY n",
        "SELECT * FROM t, log",
        "SELECT * FROM t FOR SHARE",
        "SELECT * FROM t OFFSET 1",
        "SELECT * FROM pg_class",
        "SELECT random()",
        "SELECT interval '99999999999 days'",
        "SELECT timestamptz '9999-12-31' + interval '2 days'",
        "SELECT now() + interval '1 month'",
        "SELECT id FROM t WHERE pg_try_advisory_lock(id)",
        "SELECT id FROM t WHERE EXISTS (SELECT 1 FROM log WHERE number = t.id)",
        "UPDATE t SET n = 1 FROM log",
        "UPDATE t SET (n, id) = (1, 2)",
        "CREATE TEMP TABLE u (a int)",
        "CREATE TABLE u (a point)",
        "CREATE TABLE u (a int REFERENCES t)",
        "CREATE TABLE u (a int UNIQUE DEFERRABLE)",
        "CREATE TABLE u (LIKE t)",
    ],
)
def test_other_sql_is_refused_with_the_statement(sql):
    with pytest.raises(ModelMistake, match=f"PostgresServer does not support .*, in: {re.escape(sql)}") as refusal:
        Model().send(0, sql)
    assert "clause" not in str(refusal.value)


def test_a_deadlock_is_refused():
    model = Model()
    for client, key in ((0, 1), (1, 2), (0, 2)):
        model.send(client, f"SELECT pg_advisory_lock({key})")
    with pytest.raises(ModelMistake, match="a deadlock"):
        model.send(1, "SELECT pg_advisory_lock(1)")


def test_an_error_in_the_schema_is_shown():
    with pytest.raises(ModelMistake, match='schema of PostgresServer fails with ERROR: relation "u" does not exist'):
        Model(schema="INSERT INTO u VALUES (1)")


def test_a_missing_package_is_named(monkeypatch):
    for name in ("tuning", "backend", "commands", "execution", "plans", "syntax"):
        monkeypatch.delitem(sys.modules, f"conclave.systems.programs.servers.postgres.{name}", raising=False)
    monkeypatch.setitem(sys.modules, "pglast", None)
    with pytest.raises(ModelMistake, match="install the extra postgres"):
        Model()


@pytest.mark.middle
@pytest.mark.parametrize(
    ("path", "wrong"),
    [
        large("examples/postgres_advisory_lock.py", False),
        ("examples/postgres_advisory_lock.py", True),
        large("examples/postgres_lease.py", False),
        large("examples/postgres_lease.py", True),
        *(
            large(f"tests/systems/programs/samples/postgres_clients.py:{style}", wrong)
            for style in ("Upserting", "Heartbeating", "Inserting", "Comparing", "Blocking")
            for wrong in (False, True)
        ),
    ],
)
def test_a_client_has_two_leaders_only_with_its_mistake(path, wrong):
    pytest.importorskip("pg8000")
    run = check(f"{ROOT}/{path}", n=2, wrong=wrong, engine="explorer")
    assert (list(run.violated), run.holds) == (["uniqueness"] * wrong, not wrong)


@pytest.mark.full
def test_live_runs_find_the_mistake_of_a_client_with_sqlalchemy():
    pytest.importorskip("sqlalchemy")
    run = check(
        f"{ROOT}/tests/systems/programs/samples/postgres_clients.py:Alchemy", n=2, wrong=True, engine="simulate"
    )
    assert list(run.violated) == ["uniqueness"]


@pytest.mark.full
def test_timestamps_age_while_the_server_is_down():
    pytest.importorskip("pg8000")
    run = check(f"{ROOT}/tests/systems/programs/samples/postgres_clients.py:Aging", n=1, engine="explorer")
    assert run.holds
