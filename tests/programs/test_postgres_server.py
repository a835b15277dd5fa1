"""``PostgresServer`` against a real PostgreSQL, on generated statements and on generated sessions of three clients."""

import re
import select
import sys
import time
from functools import partial
from pathlib import Path
from random import Random
from socket import MSG_PEEK

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from tests.programs.model_postgres import HOUR, SCHEMA, Model, retuned
from tests.programs.real_postgres import Client, answer, real_postgres, request
from tests.random_cases import cases, large

pytest.importorskip("pglast")

ROOT = Path(__file__).parents[2]
ROWS = """BEGIN|BEGIN|BEGIN|BEGIN|BEGIN ISOLATION LEVEL READ COMMITTED|COMMIT|COMMIT|COMMIT|ROLLBACK
INSERT INTO t (id, holder) VALUES (<id>, <who>)|INSERT INTO t VALUES (<id>, <who>, <n>, {time}) ON CONFLICT DO NOTHING
INSERT INTO t (id, n) VALUES (<id>, DEFAULT), (<id>, <n>) ON CONFLICT (id) DO UPDATE SET n = t.n + 1 RETURNING id, n
INSERT INTO t AS l VALUES (<id>, <who>, 1, {time}) ON CONFLICT (id) DO UPDATE SET holder = excluded.holder, \
expires = excluded.expires WHERE l.expires {less} now() OR l.holder = excluded.holder RETURNING holder
INSERT INTO t (id, holder) SELECT <id>, <who> WHERE NOT EXISTS (SELECT 1 FROM t WHERE {test})
UPDATE t SET holder = <who>, expires = {time} WHERE id = <id> AND {test} RETURNING holder, n, expires > now()
UPDATE t SET n = n + 1 WHERE id = <id>|UPDATE t SET n = <n> WHERE {test}|UPDATE t SET id = <id> WHERE id = <id>
UPDATE t SET expires = {time} WHERE id = <id>|UPDATE t SET n = (SELECT max(n) FROM t) WHERE id = <id> RETURNING n
DELETE FROM t WHERE id = <id> AND {test} RETURNING id|DELETE FROM t WHERE {test}
SELECT id, holder, n, {test} FROM t ORDER BY id|SELECT count(*), min(holder), max(expires) {less} now() FROM t
SELECT n, {test} FROM t WHERE id = <id> FOR UPDATE|SELECT id FROM t WHERE {test} ORDER BY id DESC FOR UPDATE {policy}
SELECT id FROM t WHERE {test} ORDER BY holder, 1 LIMIT 1 FOR UPDATE {policy}|SELECT id FROM t ORDER BY expires, id"""
TABLES = """LOCK t IN {mode} MODE|LOCK TABLE t IN {mode} MODE NOWAIT|SELEC 1|SELECT * FROM extra|SELECT 1 / 0
CREATE TABLE IF NOT EXISTS extra (a int)|CREATE TABLE extra (a int)|INSERT INTO log (entry) VALUES (<who>) RETURNING *
INSERT INTO t (id) VALUES (<id>); SELECT count(*) FROM t|INSERT INTO t (id, n) VALUES (<id>, NULL)"""
LOCKS = """BEGIN|COMMIT|ROLLBACK|SELECT 1 / 0|SELECT pg_advisory_unlock_all()|SELECT pg_advisory_unlock({key})
SELECT pg_{try}advisory_{xact}lock{shared}({key})|SELECT pg_{try}advisory_{xact}lock{shared}({key}) AS got, 1
SELECT pg_{try}advisory_lock{shared}({key})|SELECT pg_advisory_unlock{shared}({key})
INSERT INTO t (id) VALUES (<id>) ON CONFLICT (id) DO UPDATE SET n = n + 1
SELECT pg_try_advisory_lock({key}) OR pg_try_advisory_lock({key})|SELECT * FROM pg_{try}advisory_lock({key})
SELECT CASE WHEN pg_try_advisory_lock({key}) THEN pg_advisory_lock({key})::text END|DISCARD ALL
SELECT 1 WHERE <n> > 0 AND pg_try_advisory_lock({key})|SELECT pg_advisory_unlock({key})::int / 1
SELECT pg_try_advisory_lock({key}), pg_advisory_unlock({key})
SELECT classid::int8, objid::int8, objsubid, mode, granted, pid = pg_backend_pid() FROM pg_locks \
WHERE locktype = 'advisory' ORDER BY 1, 2, 3, 4, 5, 6"""
SAVEPOINTS = """BEGIN; SAVEPOINT a|SAVEPOINT a|SAVEPOINT b|ROLLBACK TO a|ROLLBACK TO a|ROLLBACK TO b|RELEASE a|COMMIT
BEGIN; SAVEPOINT b|SELECT 1 / 0|SELECT pg_try_advisory_xact_lock(<id>)|SELECT id, n FROM t ORDER BY id
INSERT INTO t (id) VALUES (<id>)|UPDATE t SET n = n + 1 WHERE id = <id>|DELETE FROM t WHERE id = <id>|SHOW lock_timeout
SET lock_timeout = '<hours>0h'|SET LOCAL lock_timeout = '<hours>0h'|CREATE UNIQUE INDEX one ON t (n) WHERE n > 0"""
PARTS = {
    "time": "now();now() + interval '<hours> hours';current_timestamp - make_interval(hours => <small>);'epoch';"
    "now() + <small> * interval '1 hour';now() + <span>;'infinity';clock_timestamp() + (<text> || ' h')::interval",
    "test": "holder = <who>;holder IS NULL;n {less} <n>;expires {less} now();expires {less} clock_timestamp();"
    "expires + interval '<hours> h' {less} now();now() - expires {less} <span>;({test} OR {test});NOT {test}",
    "less": "<;<=;>;>=",
    "policy": ";;NOWAIT;SKIP LOCKED",
    "mode": "ACCESS SHARE;ROW SHARE;ROW EXCLUSIVE;SHARE UPDATE EXCLUSIVE;SHARE;SHARE ROW EXCLUSIVE;EXCLUSIVE;"
    "ACCESS EXCLUSIVE",
    "key": "<id>;1;1;1;-5000000000;0, 1;hashtext('leader')",
    "try": ";try_",
    "xact": ";xact_",
    "shared": ";_shared",
    "int": "<n>::int;7;-2;2147483647;NULL::int;({int} {plus} {int});({int} % {int});length({string});"
    "hashtext({string});"
    "coalesce({int}, {int});greatest({int}, {int});CASE WHEN {bool} THEN {int} ELSE 0 END;{float}::int;{bool}::int;"
    "CASE {int} WHEN 7 THEN 1 END;(SELECT {int} WHERE {bool});'12'::smallint;(- {int})",
    "plus": "+;-;*;/",
    "float": "2.5;(-0.5);3.5::float8;({int} * 0.5);extract(epoch FROM {interval});extract(epoch FROM {date})",
    "string": "'a';'B';'it''s';'';'a rather long name of a lock, ü';<who>::text;({string} || {int});{bool}::text;"
    "({string} || {string});'abc'::varchar(2);least({string}, 'b');'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'::uuid::text",
    "bool": "true;NULL::bool;'no'::bool;({int} {less} {int});({string} {less} {string});({bool} AND {bool});"
    "({bool} OR {bool});(NOT {bool});({int} IN (7, {int}));({int} NOT IN (7, {int}));({bool} IS NOT TRUE);"
    "({int} IS DISTINCT FROM {int});({date} {less} {date});({interval} {less} {interval});({int} = {float});"
    "EXISTS (SELECT 1 WHERE {bool});({string} IS NULL)",
    "interval": "interval '1.5 s';interval '2' second;<span>::interval;'00:01:30'::interval;interval '1 min -250 ms';"
    "make_interval(secs => 0.25, mins => 2);({interval} * 2);(interval '1 s' / 4);({interval} - {interval})",
    "date": "timestamptz '2001-02-03 04:05:06.5+02';'1999-12-31T23:59:59'::timestamp;to_timestamp(86400);"
    "({date} + {interval});({date} - {interval});({date} AT TIME ZONE 'UTC');greatest({date}, {date})",
}
VALUES = {
    "id": [1, 1, 1, 2],
    "who": ["a", "b", "a", "b", "c", None],
    "n": [0, 1, 2],
    "small": [0, 1, 2],
    "text": ["1", "2"],
    "span": ["1 hour", "0 days 7200 seconds 0 microseconds"],
}


def generate(random, template):
    """Return a statement and its arguments. Values are either literals or parameters."""
    depth = 0
    while "{" in template:
        depth += 1
        options = {name: [o for o in text.split(";") if depth < 4 or "{" not in o] for name, text in PARTS.items()}
        template = re.sub(r"\{(\w+)\}", lambda part, options=options: random.choice(options[part[1]]), template)
    has_parameters = random.random() < 0.5 and ";" not in template
    arguments = []

    def fill(part):
        if part[1] == "hours":
            return str(random.randint(1, 3))
        value = random.choice(VALUES[part[1]])
        if has_parameters:
            arguments.append(value)
            return f"${len(arguments)}"
        return "NULL" if value is None else repr(value)

    return re.sub(r"<([a-z]+)>", fill, template), tuple(arguments)


def is_racy(model):
    """Return whether the real outcome depends on which process wakes up first, or on the places of rows on disk."""
    jobs = [session.job for session in model.sessions().values() if session.job]
    waiting = [job for job in jobs if "advisory" not in job.statement]
    is_unordered = any(re.match(r"(UPDATE|DELETE)(?!.*WHERE id =)", job.statement) for job in waiting)
    return len(waiting) > 1 or (is_unordered and len(model.server._state.rows) > 1)


def script_of(seed, templates, world, length=60, crashes=()):
    """Return events, each with the answers of the model."""
    random = Random(seed)
    model = Model(world)
    script = []
    for number in range(length):
        sessions = model.sessions()
        client = random.choice([k for k in range(3) if k not in sessions or not sessions[k].job])
        luck = random.random()
        if number in crashes:
            model.restart()
            script.append((None, "crash", (), {}))
        elif luck < 0.3 and all(session.status == "I" for session in sessions.values()):
            script.append((None, "elapse", (), model.elapse(HOUR)))
        elif luck > 0.97 and client in sessions:
            script.append((client, "close", (), model.close(client)))
        else:
            sql, arguments = generate(random, random.choice(re.split(r"\||\n", templates)))
            if client in sessions and sessions[client].status == "E" and luck < 0.8:
                sql, arguments = "ROLLBACK TO a" if sessions[client].savepoints and luck < 0.6 else "ROLLBACK", ()
            before = dict(vars(model.server)), dict(model.disk), model.output.copy(), set(model.open)
            try:
                answers = model.send(client, sql, arguments)
                if not is_racy(model):
                    script.append((client, sql, arguments, answers))
                    continue
            except ModelMistake as refusal:
                assert re.search("a deadlock|an infinite", str(refusal))
            vars(model.server).update(before[0])
            model.disk, model.output, model.open = before[1:]
    return script


@pytest.fixture(scope="module")
def real():
    with real_postgres() as server:
        yield server


def wait_until(condition):
    limit = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < limit
        time.sleep(0.002)


def replay(script, real):
    port = real.port
    admin = Client(port)
    others = "FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
    wait_until(lambda: not admin.ask(f"SELECT pg_terminate_backend(pid) {others}")["rows"])
    assert "error" not in admin.ask(f"DROP TABLE IF EXISTS t, log, extra; {SCHEMA}")
    clients = {}
    waiting = set()

    def is_blocked(client):
        assert not select.select([client.socket], [], [], 0)[0] or not answer(client.socket.recv(1 << 16, MSG_PEEK)), (
            story
        )
        return admin.ask(f"SELECT pg_blocking_pids({client.pid})")["rows"] != [("{}",)]

    def has_ended(client):
        return not admin.ask(f"SELECT 1 {others} AND pid = {client.pid}")["rows"]

    story = ""
    for number, sql, arguments, answers in script:
        story += f"\n{number}: {sql} {arguments} -> {answers}"
        if sql == "elapse":
            admin.ask("UPDATE t SET expires = expires - interval '1 hour' WHERE expires > '2000-01-01'")
        elif sql == "crash":
            real.crash()
            real.start()
            for client in (admin, *clients.values()):
                client.socket.close()
            admin = Client(port)
            clients.clear()
            waiting.clear()
        elif sql == "close":
            gone = clients.pop(number)
            gone.socket.close()
            wait_until(partial(has_ended, gone))
        else:
            clients[number] = clients.get(number) or Client(port)
            clients[number].socket.sendall(request(sql, arguments))
            waiting.add(number)

        for other, expected in answers.items():
            assert unordered(clients[other].receive()) == unordered(expected), story
        waiting -= set(answers)
        for other in waiting:
            wait_until(partial(is_blocked, clients[other]))
    for client in (admin, *clients.values()):
        client.socket.close()


def unordered(result):
    is_sorted = any(tag.startswith("SELECT") for tag in result.get("tags", ()))
    return result if is_sorted else result | {"rows": sorted(result.get("rows", ()), key=repr)}


@pytest.mark.parametrize("seed", range(cases(40)))
@pytest.mark.parametrize(
    "templates", [ROWS, f"{ROWS}|{TABLES}|{TABLES}", LOCKS, SAVEPOINTS], ids=["rows", "tables", "locks", "savepoints"]
)
@pytest.mark.sample(4)
def test_sessions_get_the_answers_of_postgresql_and_wait_when_they_do_there(real, templates, seed):
    replay(retuned(lambda world: script_of(seed, templates, world)), real)


def test_an_insert_that_waits_at_its_second_key_holds_its_first(real):
    model = Model()
    statements = [
        "BEGIN; INSERT INTO t VALUES (1, 'a')",
        "INSERT INTO t VALUES (2, 'a')",
        "INSERT INTO t VALUES (2, 'b')",
    ]
    script = [(client, sql, (), model.send(client, sql)) for client, sql in enumerate(statements)]
    replay([*script, (0, "COMMIT", (), model.send(0, "COMMIT"))], real)


def test_expressions_have_the_values_and_types_of_postgresql(real):
    client = Client(real.port)
    compared = 0
    for seed in range(cases(2000)):
        random = Random(seed)
        kind = random.choice(["int", "float", "string", "bool", "interval", "date"])
        sql, arguments = generate(random, f"SELECT {{{kind}}} AS x")
        expected = client.ask(sql, arguments)
        # PostgreSQL computes constants in advance, so it may also fail in a branch that is not taken.
        if expected.get("error") not in ("22003", "22012"):
            compared += 1
            assert retuned(lambda world: Model(world, "").send(0, sql, arguments))[0] == expected, (sql, arguments)  # noqa: B023
    client.socket.close()
    assert compared > cases(2000) * 0.8


@pytest.mark.parametrize("seed", range(cases(4)))
def test_a_crash_keeps_what_postgresql_keeps(real, seed):
    templates = f"{ROWS}|SELECT pg_try_advisory_lock(1)|CREATE TABLE extra (a int)|SELECT * FROM extra"
    script = retuned(lambda world: script_of(seed, templates, world, length=80, crashes=(30, 55)))
    replay(script, real)


@pytest.mark.sample(2)
@pytest.mark.parametrize("name", ["lock_timeout", "statement_timeout"])
@pytest.mark.parametrize("setting", ["SET {}", "BEGIN; SET LOCAL {}", "BEGIN; SET {}; COMMIT"])
def test_a_timeout_ends_a_wait(real, name, setting):
    def in_model(world):
        model = Model(world)
        model.send(0, "SELECT pg_advisory_lock(9)")
        model.send(1, setting.format(f"{name} = '2h'"))
        assert model.send(1, "SELECT pg_advisory_lock(9)") == model.elapse(HOUR) == {}
        return model.elapse(HOUR)[1]

    clients = Client(real.port), Client(real.port)
    clients[0].ask("SELECT pg_advisory_lock(9)")
    clients[1].ask(setting.format(f"{name} = 200"))
    assert clients[1].ask("SELECT pg_advisory_lock(9)") == retuned(in_model)
    for client in clients:
        client.socket.close()


@pytest.mark.parametrize("text", ["0", "200", "30000", "90s", "120s", "2h", "86400000"])
def test_set_config_returns_a_timeout_in_its_largest_unit(real, text):
    query = f"SELECT set_config('lock_timeout', '{text}', false)"
    client = Client(real.port)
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


def test_a_session_that_waits_outlives_its_client(real):
    statements = [
        (0, "CREATE TABLE outlives (n int); INSERT INTO outlives VALUES (0)"),
        (0, "BEGIN; UPDATE outlives SET n = n + 1"),
        (1, "SELECT pg_advisory_lock(8)"),
    ]
    model = Model()
    clients = Client(real.port), Client(real.port)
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


@pytest.mark.parametrize("seed", range(cases(20)))
def test_the_state_is_finite_while_only_time_passes(seed):
    def states(world):
        model = Model(world)
        for client, sql, arguments, _ in script_of(seed, ROWS, world, length=25):
            if sql == "elapse":
                model.elapse(HOUR)
            elif sql == "close":
                model.close(client)
            else:
                model.send(client, sql, arguments)
        model.elapse(model.lasting_span * HOUR)
        before = model.server._state
        model.elapse(HOUR)
        return before, model.server._state, model.lasting_span

    before, after, span = retuned(states)
    assert (after, span) == (before, 0)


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
        monkeypatch.delitem(sys.modules, f"conclave.programs.servers.postgres.{name}", raising=False)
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
            large(f"tests/programs/samples/postgres_clients.py:{style}", wrong)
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
    run = check(f"{ROOT}/tests/programs/samples/postgres_clients.py:Alchemy", n=2, wrong=True, engine="simulate")
    assert list(run.violated) == ["uniqueness"]


@pytest.mark.full
def test_timestamps_age_while_the_server_is_down():
    pytest.importorskip("pg8000")
    run = check(f"{ROOT}/tests/programs/samples/postgres_clients.py:Aging", n=1, engine="explorer")
    assert run.holds
