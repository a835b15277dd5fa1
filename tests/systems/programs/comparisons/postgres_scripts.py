"""Generates sessions of three clients of PostgreSQL, and replays them."""

import re
import select
from functools import partial
from socket import MSG_PEEK

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import precondition, rule

from conclave.base.errors import ModelMistake
from tests.systems.programs.comparisons.generation import Collecting
from tests.systems.programs.comparisons.statements import LOCKS, ROWS, SAVEPOINTS, TABLES, generate, templates_of
from tests.systems.programs.model_postgres import HOUR, SCHEMA, Model, retuned
from tests.systems.programs.real_postgres import Client, answer, request, wait_until

pytest.importorskip("pglast")

CLIENTS = st.integers(0, 2)
KINDS = {
    "rows": ROWS,
    "tables": f"{ROWS}|{TABLES}|{TABLES}",
    "locks": LOCKS,
    "savepoints": SAVEPOINTS,
    "crashes": f"{ROWS}|SELECT pg_try_advisory_lock(1)|CREATE TABLE extra (a int)|SELECT * FROM extra",
}


def statements(kind):
    templates = st.sampled_from(templates_of(KINDS[kind]))
    return st.builds(generate, st.randoms(use_true_random=False), templates)


STATEMENT = st.runner().flatmap(lambda machine: machine.statements)


def is_racy(model):
    """Return whether the real outcome depends on which process wakes up first, or on the places of rows on disk."""
    jobs = [session.job for session in model.sessions().values() if session.job]
    waiting = [job for job in jobs if "advisory" not in job.statement]
    is_unordered = any(re.match(r"(UPDATE|DELETE)(?!.*WHERE id =)", job.statement) for job in waiting)
    return len(waiting) > 1 or (is_unordered and len(model.server._state.rows) > 1)


def script_of(events, model):
    """Return those of the events that can happen and have one outcome, each with the answers of the model."""
    script = []
    for client, sql, arguments in events:
        sessions = model.sessions()
        if sql == "crash":
            model.restart()
            script.append((None, sql, (), {}))
        elif sql == "elapse":
            if all(session.status == "I" for session in sessions.values()):
                script.append((None, sql, (), model.elapse(HOUR)))
        else:
            free = [k for k in range(3) if k not in sessions or not sessions[k].job]
            script += _by_client(model, free[client % len(free)], sql, arguments)
    return script


def _by_client(model, client, sql, arguments):
    session = model.sessions().get(client)
    if sql == "close":
        return [(client, sql, (), model.close(client))] if session else []

    before = dict(vars(model.server)), dict(model.disk), model.output.copy(), set(model.open)
    try:
        answers = model.send(client, sql, arguments)
        if not is_racy(model):
            script = [(client, sql, arguments, answers)]
            if answers.get(client, {}).get("error") == "25P02":  # or most statements would get that answer
                ending = "ROLLBACK TO a" if "a" in [point.name for point in session.savepoints] else "ROLLBACK"
                script += _by_client(model, client, ending, ())
            return script
    except ModelMistake as refusal:
        assert re.search("a deadlock|an infinite", str(refusal))
    vars(model.server).update(before[0])
    model.disk, model.output, model.open = before[1:]
    return []


def replay(script, real):
    port = real.port
    admin = Client(port)
    others = "FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
    wait_until(lambda: not admin.ask(f"SELECT pg_terminate_backend(pid) {others}")["rows"])
    assert "error" not in admin.ask(f"DROP TABLE IF EXISTS t, log, extra; {SCHEMA}")
    clients = {}
    waiting = set()

    def is_blocked(client):
        has_answer = select.select([client.socket], [], [], 0)[0] and answer(client.socket.recv(1 << 16, MSG_PEEK))
        assert not has_answer, f"{story}\nPostgreSQL has answered, but the model waits"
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
            found = clients[other].receive()
            assert unordered(found) == unordered(expected), f"{story}\nPostgreSQL: {found}, but the model: {expected}"
        waiting -= set(answers)
        for other in waiting:
            wait_until(partial(is_blocked, clients[other]))
    for client in (admin, *clients.values()):
        client.socket.close()


def unordered(result):
    is_sorted = any(tag.startswith("SELECT") for tag in result.get("tags", ()))
    return result if is_sorted else result | {"rows": sorted(result.get("rows", ()), key=repr)}


class Sessions(Collecting):
    def __init__(self, real, kind):
        super().__init__()
        self.real = real
        self.statements = statements(kind)
        self.crashes_left = int(kind == "crashes")

    @rule(client=CLIENTS, statement=STATEMENT)
    def send(self, client, statement):
        self.steps.append((client, *statement))

    @rule(client=CLIENTS, statements=st.lists(STATEMENT, min_size=1, max_size=3))
    def begin(self, client, statements):
        self.steps += [(client, *statement) for statement in [("BEGIN", ()), *statements]]

    @rule(client=CLIENTS, ending=st.sampled_from(["COMMIT", "COMMIT", "ROLLBACK", "close"]))
    def end(self, client, ending):
        self.steps.append((client, ending, ()))

    @rule()
    def elapse(self):
        self.steps.append((None, "elapse", ()))

    @precondition(lambda self: self.crashes_left and len(self.steps) > 20)
    @rule()
    def crash(self):
        self.crashes_left -= 1
        self.steps.append((None, "crash", ()))

    def compare(self):
        replay(retuned(lambda world: script_of(self.steps, Model(world))), self.real)
