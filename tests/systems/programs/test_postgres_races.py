"""What PostgreSQL leaves open is a choice: each outcome of a race against the real server is one of the model."""

from concurrent.futures import ThreadPoolExecutor
from itertools import permutations
from threading import Barrier

import pytest

from tests.random_cases import cases
from tests.systems.programs.model_postgres import HOUR, Model, retuned
from tests.systems.programs.real_postgres import LOG_IN, Client, answer, real_postgres, request

pytest.importorskip("pglast")

SCHEMA = """CREATE TABLE m (id serial, name text UNIQUE, at timestamptz DEFAULT now());
CREATE TABLE t (id int, n int, at timestamptz DEFAULT 'epoch'); INSERT INTO t VALUES (0, 0), (1, 0)"""
JOIN = "INSERT INTO m (name) VALUES ('{me}')"
RACES = {
    "lowest serial": ([JOIN, "SELECT name = '{me}' FROM m ORDER BY id LIMIT 1"], ("t", "t")),
    "oldest row": ([JOIN, "SELECT name = '{me}' FROM m ORDER BY at, id LIMIT 1"], ("t", "t")),
    "first row": (["UPDATE t SET n = 1 WHERE id = {me}", "SELECT id = {me} FROM t LIMIT 1"], ("t", "t")),
    "later serial wins": (["INSERT INTO m (name) VALUES ('a') RETURNING id"], ("2", "23505")),
    "time goes back": (["UPDATE t SET at = now() WHERE id = 0 AND at <= now() RETURNING 1"], ("1", "")),
    "lock of a statement": (["SELECT pg_try_advisory_xact_lock(1)"], ("t", "f")),
    "locked row": (["SELECT id FROM t WHERE id = 0 FOR UPDATE NOWAIT"], ("0", "55P03")),
    "same table": (["CREATE TABLE IF NOT EXISTS extra (a int)"], ("", "23505")),
}
"""The statements of both clients, and an outcome that a server with atomic statements and ordered rows lacks."""


@pytest.fixture(scope="module")
def real():
    with real_postgres() as server:
        yield server


def summary(result):
    return result.get("error") or " ".join(cell for row in result["rows"] for cell in row)


def under_all_choices(model, action):
    """Yield what an action returns, from the present state, for each sequence of choices."""
    before = dict(vars(model.server)), dict(model.disk), model.output.copy(), set(model.open)
    pending = [[]]

    def choose(options, at_random):
        if len(made) >= len(given):
            pending.extend([*made, k] for k in range(1, len(options)))
        made.append(given[len(made)] if len(made) < len(given) else 0)
        return made[-1]

    while pending:
        given = pending.pop()
        made = []
        model.choose = choose
        yield action()
        vars(model.server).update(before[0])
        model.disk, model.output, model.open = (part.copy() for part in before[1:])


def outcomes_in_model(statements, world):
    model = Model(world, SCHEMA)
    for me in (0, 1):
        model.send(me, "")
    seen = set()

    def send(me, sql):
        model.output[me, 0] = b""
        model.server.on_data((me, 0), request(sql.format(me=me)))

    def explore(sent):
        state = model.server._state, sent, model.output[0, 0], model.output[1, 0]
        if state in seen:
            return
        seen.add(state)
        answers = [answer(model.output[me, 0]) for me in (0, 1)]
        if min(sent) == len(statements) and all(answers):
            yield tuple(map(summary, answers))
        for me in (0, 1):
            if sent[me] < len(statements) and (answers[me] or not sent[me]):
                for _ in under_all_choices(model, lambda me=me: send(me, statements[sent[me]])):
                    yield from explore((sent[0] + 1 - me, sent[1] + me))
        if 0 in model.server.deadlines():
            for _ in under_all_choices(model, model.server.on_deadline):
                yield from explore(sent)

    return set(explore((0, 0)))


@pytest.mark.parametrize("name", RACES)
def test_each_outcome_of_a_real_race_is_one_of_the_model(real, name):
    statements, rare = RACES[name]
    possible = retuned(lambda world: outcomes_in_model(statements, world))
    assert rare in possible

    clients = Client(real.port), Client(real.port)
    barrier = Barrier(2, timeout=60)

    def run(me):
        barrier.wait()
        return [summary(clients[me].ask(sql.format(me=me))) for sql in statements][-1]

    with ThreadPoolExecutor(2) as pool:
        for _ in range(cases(200)):
            assert "error" not in clients[0].ask(f"DROP TABLE IF EXISTS m, t, extra; {SCHEMA}")
            assert tuple(pool.map(run, (0, 1))) in possible
    for client in clients:
        client.socket.close()


def test_a_conditional_update_has_one_winner_under_all_choices():
    statements = ["UPDATE t SET n = 1, at = now() WHERE id = 0 AND n = 0 RETURNING n"]
    assert retuned(lambda world: outcomes_in_model(statements, world)) == {("1", ""), ("", "1")}


@pytest.mark.parametrize(
    ("sql", "orders"),
    [
        ("SELECT id FROM t", permutations("012")),
        ("DELETE FROM t RETURNING id", permutations("012")),
        ("SELECT id FROM t ORDER BY n", ["012", "102"]),
        ("SELECT id FROM t ORDER BY n, id", ["012"]),
        ("SELECT (SELECT id FROM t LIMIT 1)", "012"),
        ("SELECT id FROM t ORDER BY n LIMIT 1 FOR UPDATE", "01"),
    ],
)
def test_rows_come_in_each_order_that_the_query_allows(sql, orders):
    model = Model(schema=f"{SCHEMA}, (2, 1)")
    assert set(under_all_choices(model, lambda: summary(model.send(0, sql)[0]))) == set(map(" ".join, orders))


def test_a_restarted_server_may_be_starting_but_not_forever():
    def is_turned_away(connection):
        model.open.add(connection)
        model.server.on_data(connection, LOG_IN)
        return b"C57P03" in model.output[connection]

    def attempts():
        return tuple(map(is_turned_away, [(0, 0), (1, 0), (0, 1)]))

    model = Model()
    assert set(under_all_choices(model, attempts)) == {(0, 0, 0)}
    model.restart()
    assert set(under_all_choices(model, attempts)) == {(0, 0, 0), (1, 0, 0), (1, 1, 0)}


@pytest.mark.middle
def test_a_crash_may_skip_serial_numbers_as_in_postgresql(real):
    schema = "CREATE TABLE skips (id serial)"
    insert = "INSERT INTO skips DEFAULT VALUES RETURNING id"
    model = Model(schema=f"{schema}; {insert}")
    possible = set()
    for _ in under_all_choices(model, model.restart):
        del model.choose
        possible.add(summary(model.send(0, insert)[0]))

    with (client := Client(real.port)).socket:
        client.ask(f"{schema}; {insert}")
    real.crash()
    real.start()
    with (client := Client(real.port)).socket:
        assert possible == {"2", summary(client.ask(insert))}


def test_a_lock_may_outlast_its_connection_for_a_moment():
    def reconnect():
        model.server.on_close((0, 0))
        model.open.clear()
        return summary(model.send(0, "SELECT pg_try_advisory_lock(1)")[0])

    model = Model()
    model.send(0, "SELECT pg_advisory_lock(1)")
    assert set(under_all_choices(model, reconnect)) == {"t", "f"}


def test_successive_sessions_have_other_pids_in_either_order_of_the_nodes():
    def orders(world):
        def pid(node):
            model.close(node)
            return int(summary(model.send(node, "SELECT pg_backend_pid()")[node]))

        model = Model(world)
        runs = under_all_choices(model, lambda: [pid(node) for node in (0, 0, 0, 1)])
        return {(len(set(pids)), pids[0] < pids[-1]) for pids in runs}

    assert retuned(orders) == {(4, True), (4, False)}


@pytest.mark.parametrize("setting", ["SET idle_session_timeout", "BEGIN; SET idle_in_transaction_session_timeout"])
def test_an_idle_timeout_ends_the_session_and_its_locks(real, setting):
    def last_words(world):
        model = Model(world)
        model.send(0, f"SELECT pg_advisory_lock(1); {setting} = '2h'")
        for _ in range(3):
            model.send(0, "SELECT 1")
            model.elapse(HOUR)
            assert model.server.locks
        model.elapse(HOUR)
        assert not model.server.locks
        return model.output[0, 0]

    with (client := Client(real.port)).socket:
        client.socket.sendall(request(f"{setting} = 10"))
        assert retuned(last_words)[5:-1] in b"".join(iter(lambda: client.socket.recv(1 << 16), b""))
