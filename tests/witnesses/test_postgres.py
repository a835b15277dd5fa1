"""Short sessions in which a wrong answer of ``PostgresServer`` would hide who gets a lock or a row.

The expected answers follow from PostgreSQL's manual. With ``--middle``, a real server gives them, too.
"""

import pytest

from conclave.errors import ModelMistake
from tests.systems.programs.model_postgres import HOUR, Model, retuned
from tests.systems.programs.real_postgres import Client, real_postgres

pytest.importorskip("pglast")

SCHEMA = "CREATE TABLE t (id int, is_up bool); CREATE UNIQUE INDEX one_up ON t (id) WHERE is_up"
SESSIONS = {
    "an exclusive lock keeps out both kinds": [
        (0, "SELECT pg_try_advisory_lock(1)", "t"),
        (1, "SELECT pg_try_advisory_lock(1), pg_try_advisory_lock_shared(1)", "f f"),
    ],
    "a shared lock keeps out only an exclusive one": [
        (0, "SELECT pg_try_advisory_lock_shared(1)", "t"),
        (1, "SELECT pg_try_advisory_lock(1), pg_try_advisory_lock_shared(1)", "f t"),
    ],
    "a commit releases only the locks of the transaction": [
        (0, "BEGIN; SELECT pg_try_advisory_lock(1), pg_try_advisory_xact_lock(2); COMMIT", "t t"),
        (1, "SELECT pg_try_advisory_lock(1), pg_try_advisory_lock(2)", "f t"),
    ],
    "an error undoes only what follows the savepoint": [
        (0, "BEGIN; INSERT INTO t VALUES (1, true); SELECT pg_try_advisory_xact_lock(1)", "t"),
        (0, "SAVEPOINT a; INSERT INTO t VALUES (2, true); SELECT pg_try_advisory_xact_lock(2)", "t"),
        (0, "SELECT 1 / 0", "22012"),
        (1, "SELECT pg_try_advisory_lock(1), pg_try_advisory_lock(2)", "f t"),
        (0, "ROLLBACK TO a; COMMIT", ""),
        (1, "SELECT id FROM t", "1"),
    ],
    "aggregates of booleans": [
        (0, "INSERT INTO t VALUES (1, true), (2, false)", ""),
        (1, "SELECT bool_and(is_up), bool_or(is_up) FROM t", "f t"),
    ],
    "a partial index": [
        (0, "INSERT INTO t VALUES (1, true)", ""),
        (1, "INSERT INTO t VALUES (1, true) ON CONFLICT (id) WHERE is_up DO NOTHING RETURNING id", ""),
        (1, "INSERT INTO t VALUES (1, false) ON CONFLICT (id) WHERE is_up DO NOTHING RETURNING id", "1"),
        (1, "INSERT INTO t VALUES (1, true) ON CONFLICT (id) DO NOTHING", "42P10"),
    ],
    "casts to a number": [(0, "SELECT true::int, '7'::int, 'x0f'::bit(8)::int, 2.6::int, 9::int8::int2", "1 7 15 3 9")],
}
"""Each step has a client, its statements, and the cells or the SQLSTATE of the answer."""


def summary(answer) -> str:
    return answer.get("error") or " ".join(cell for row in answer["rows"] for cell in row)


@pytest.mark.soundness
@pytest.mark.parametrize("steps", SESSIONS.values(), ids=SESSIONS)
def test_the_model(steps):
    def answers(world):
        model = Model(world, SCHEMA)
        return [summary(model.send(client, sql)[client]) for client, sql, _ in steps]

    assert retuned(answers) == [expected for *_, expected in steps]


def test_the_real_server():
    with real_postgres() as server:
        for number, steps in enumerate(SESSIONS.values()):
            clients = [Client(server.port), Client(server.port)]
            clients[0].ask(f"CREATE SCHEMA s{number}")
            for client in clients:
                client.ask(f"SET search_path = s{number}")
            clients[0].ask(SCHEMA)
            assert [summary(clients[client].ask(sql)) for client, sql, _ in steps] == [one for *_, one in steps]
            for client in clients:
                client.ask("SELECT pg_advisory_unlock_all()")
                client.socket.close()


@pytest.mark.soundness
def test_a_condition_that_may_not_imply_that_of_the_index_is_refused():
    sql = "INSERT INTO t VALUES (1, true) ON CONFLICT (id) WHERE id > 0 DO NOTHING"
    with pytest.raises(ModelMistake, match="another WHERE"):
        retuned(lambda world: Model(world, SCHEMA).send(0, sql))


@pytest.mark.soundness
def test_a_new_session_has_a_new_pid():
    """A program that takes the pid for its identity must not recognize that of its last session."""

    def pids(world):
        model = Model(world)
        first = summary(model.send(0, "SELECT pg_backend_pid()")[0])
        model.close(0)
        return first, summary(model.send(0, "SELECT pg_backend_pid()")[0])

    assert len({*retuned(pids)}) == 2


@pytest.mark.soundness
def test_an_age_in_plain_numbers_counts_as_a_duration():
    """The time that a check covers must outlast a lease of ten hours, also if SQL counts it in seconds."""

    def longest(world):
        model = Model(world)
        start = summary(model.send(0, "SELECT extract(epoch FROM now())::int8::text")[0])
        for _ in range(3):
            model.send(0, f"SELECT extract(epoch FROM now())::int8 - {start} > 36000")
            model.elapse(HOUR)
        return world.compared.longest().length

    assert retuned(longest) >= 10 * HOUR
