"""``--cluster`` for models with durations. The only cluster here is ``local``, which stays on loopback."""

import pickle
import socket
import time
from functools import partial
from pathlib import Path
from unittest.mock import Mock

import pytest

from conclave.base import budgets
from conclave.base.deadline import Cause, Deadline
from conclave.base.errors import UsageError
from conclave.base.process_memory import resident_bytes, with_descendants
from conclave.base.sent_files import SentFiles
from conclave.checking import run_engine as entry
from conclave.checking import timed_cluster
from conclave.checking.agenda.standing import Standing
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.report import Report, StandInAnswer
from conclave.loading.find_model import files_read, find_model
from conclave.questions.ledger import Ledger
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Stop
from conclave.semantics.results.weaker import Trial, TrialKind
from conclave.verdicts.evidence import THE_MODEL, Tried
from conclave.workers import cluster
from conclave.workers.runner import Runner
from conclave.workers.sent_request import SentRequest
from tests.base.ray_home import own_home  # noqa: F401
from tests.checking.agenda.pacing import guess, only, work
from tests.editing import edited

SOURCE = """
from enum import Enum
from conclave import *

class Kind(Enum):
    SAFE = 1
    EAGER = 2

class Alarm(Election):
    kind = Param(Kind.SAFE)
    wait = Param(1000)
    is_ready = Var(bool, False)
    has_rung = Var(bool, False)
    FURTHER

    def is_leader(self, i):
        return False

    @timeout(after=3)
    def prepare(self):
        when(not self.is_ready and self.kind == Kind.SAFE)
        self.is_ready = True

    @timeout(after=wait)
    def ring(self):
        when(not self.has_rung)
        self.has_rung = True

    @invariant
    def ordered(self):
        return self.is_ready or not self.has_rung
"""
LOCAL = {"cluster": "local"}


@pytest.fixture
def request_for(tmp_path, monkeypatch):
    monkeypatch.setattr(timed_cluster, "require_cluster", lambda _: None)
    monkeypatch.setattr(budgets, "WORK_ALONE", float("inf"))

    def request_for(kind="SAFE", further="", **parameters):
        (tmp_path / "alarm.py").write_text(edited(SOURCE, "FURTHER", further))
        cls = find_model(str(tmp_path / "alarm.py"))
        model = cls(n=2, kind=cls.declared_parameters["kind"].parse(kind), **parameters)
        return Request(model, properties=["ordered"], is_single=True, widening_seconds=0, threads=2)

    return request_for


@pytest.mark.parametrize(
    ("fields", "method"),
    [({}, "zones"), ({"further": "seen = Map(Election.Node, Instant)"}, "zones"), ({"wait": 5}, "ticks")],
)
def test_the_check_is_that_of_one_machine(request_for, fields, method):
    request = request_for(**fields)
    alone = run_engine(request)
    result = run_engine(request.with_options(LOCAL))
    assert result.verdict("ordered").outcome is Outcome.HOLDS
    assert result.figures.states == alone.figures.states
    assert f"search of {method} stays on one machine" in "".join(result.notes)


@pytest.mark.parametrize(("wait", "outcome"), [(5, Outcome.HOLDS), (1000, Outcome.UNKNOWN)])
def test_only_ticks_are_divided_when_the_memory_ends(request_for, wait, outcome):
    request = request_for(wait=wait)

    def check(question):
        return (
            run_engine(request) if question.options else all_unknown(question, "explorer", Stop(Cause.MEMORY, "full"))
        )

    result = timed_cluster.check_with_cluster(request.with_options(LOCAL), check, Runner(request))
    assert result.verdict("ordered").outcome is outcome


def test_another_machine_binds_the_same_model(request_for, tmp_path):
    request = request_for("EAGER", wait=700).with_policy(may_use_hulls=True)
    sent = pickle.dumps(SentRequest(request))
    assert type(request.model).__module__.encode() not in sent
    (tmp_path / "alarm.py").unlink()
    with SentFiles(files_read(), Path.cwd()).mounted():
        loaded = pickle.loads(sent).load(1 << 30)
    assert type(loaded.model) is not type(request.model)
    assert (loaded.title, loaded.policy, loaded.properties) == (request.title, request.policy, ["ordered"])


def trials_of(request, **attempts):
    reports = {name: [Report(tried=[Tried("ordered", one)]) for one in trials] for name, trials in attempts.items()}
    return [one.trial for one in Standing(Ledger(request), reports=reports).trials()]


def test_the_runs_of_all_seeds_add_up(request_for):
    runs = partial(Trial, TrialKind.RUNS_WITH_FAULT)
    assert trials_of(request_for(), first=[runs(1), runs(3)], second=[runs(4)]) == [runs(7)]


def test_races_do_not_add_up_and_keep_their_bounds(request_for):
    trials = [Trial(TrialKind.RACES, races, "up to term 3") for races in (1, 2)]
    assert trials_of(request_for(), races=trials) == trials[1:]


def test_a_bound_on_races_works_with_a_cluster(request_for):
    assert "ordered" in run_engine(request_for("EAGER").with_policy(races=1).with_options(LOCAL)).violated


def check_beside(request, monkeypatch, is_over):
    """Check with a main search that decides nothing, and runs out of time once ``is_over`` says so."""

    def search(question, engine):
        while not is_over(Runner.of(question)):
            work(question, 0.001)
            time.sleep(0.01)
        return all_unknown(question, engine, Stop(Cause.TIME, "endless"))

    class Endless:
        __call__ = staticmethod(search)

        def __reduce__(self):  # other machines get the real engines
            return partial, (dispatch,)

    monkeypatch.setattr(budgets, "WORK_ALONE", -1)
    monkeypatch.setattr(entry, "dispatch", Endless())
    return run_engine(request.with_options(LOCAL).until(Deadline(600)))


def test_this_machine_takes_over_from_a_lost_one(request_for, monkeypatch):
    request = request_for("EAGER")
    violation = run_engine(request).verdict("ordered")
    streams = Mock(hosts={0: "other"}, problem="a worker was lost")
    monkeypatch.setattr(cluster, "RayStreams", lambda *_: streams)
    is_running = []

    def is_over(runner):
        is_running.append(any(task.started for task in runner._tasks))
        streams.is_running_elsewhere.return_value = len(is_running) < 3
        return any(task.messages for task in runner._tasks)

    with only(guess(lambda *_: [Report(answers=[StandInAnswer(THE_MODEL, violation)])])):
        result = check_beside(request, monkeypatch, is_over)
    assert is_running[:4] == [False, False, False, True] and "ordered" in result.violated
    assert "had a problem: a worker was lost" in "".join(result.notes)


@pytest.mark.middle
@pytest.mark.usefixtures("own_home")
def test_a_wrong_address_is_refused_at_once():
    with socket.socket() as own:
        own.bind(("127.0.0.1", 0))
        options = {"cluster": f"127.0.0.1:{own.getsockname()[1]}"}
        with pytest.raises(UsageError, match="there is no Ray cluster at"):
            run_engine(Request(find_model("raft-timed")(n=2), options=options))


@pytest.mark.full
@pytest.mark.usefixtures("own_home")
def test_a_run_on_ray_refutes_and_no_process_remains(request_for, monkeypatch):
    monkeypatch.setattr(Runner, "launch", lambda *_: None)
    started = set()

    def is_over(runner):
        tasks = runner.cluster
        if tasks.is_alive:
            started.update(with_descendants(tasks._streams._gateway.pid))
        return any(task.messages for task in runner._tasks[1:2]) or not (tasks.is_unused or tasks.is_alive)

    result = check_beside(request_for("EAGER"), monkeypatch, is_over)
    assert "ordered" in result.violated, result.notes
    assert "".join(result.notes).endswith("of the attempts, on 1 machine")
    time.sleep(2)  # for the signals to arrive
    assert started and not any(map(resident_bytes, started))
