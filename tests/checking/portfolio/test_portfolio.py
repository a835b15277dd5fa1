"""Without ``--engine``, other processes decide what the explorer will not get to, and nothing that is known is lost."""

from __future__ import annotations

import json
import sys
import time
from dataclasses import replace
from pathlib import Path

import pytest

from conclave import Map, Model, Network, Range, Var, eventually, invariant, receive, rule, temporal, when
from conclave.base.deadline import Cause, Deadline
from conclave.checking.engines.auto import engine as auto
from conclave.checking.engines.auto import scheduler, worker
from conclave.checking.engines.auto.worker import PortfolioWorker
from conclave.checking.engines.explorer import graph_analysis
from conclave.checking.loading.find_model import find_model
from conclave.checking.run_engine import run_engine
from conclave.command.as_json import run_as_dict
from conclave.models.randomized import Randomized
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome


class Dials(Model):
    """More than 10**14 states, no two alike."""

    Dial = Range(14)
    number = Map(Dial, Range(20))
    net = Network(Range(2), carries=bool, capacity=1)

    @rule(k=Dial)
    def turn(self, k):
        when(self.number[k] < 6 + k)
        self.number[k] += 1
        if k == 0 and self.number[k] == 6:
            self.net.send(0, 1, True)

    @receive(net)
    def on_message(self, i, sender, message):
        pass

    def is_done(self):
        return all(self.number[k] == 6 + k for k in self.Dial)

    @invariant
    def in_range(self):
        return all(self.number[k] <= 6 + k for k in self.Dial)

    @temporal
    def ends(self):
        return eventually(self.is_done)


@pytest.fixture(autouse=True)
def bdd_at_once(monkeypatch) -> None:
    monkeypatch.setattr(auto, "schedule", lambda *_: scheduler.Schedule(frozenset({"bdd"})))
    monkeypatch.setattr(auto, "has_spare_core", lambda: True)


def request(names: list[str]) -> Request:
    """A second process proves things only of a model whose file it knows to be the same."""
    return Request(find_model(f"{__file__}:Dials")(), "model", names, 2 << 30, Deadline(100))


def test_the_search_ends_when_bdds_have_decided_all(monkeypatch) -> None:
    monkeypatch.setattr(auto, "schedule", lambda *_: scheduler.Schedule(frozenset({"bdd"}), explorer_waits=True))
    run = run_engine(request(["in range", "ends"]), "auto")
    for name in ("in range", "ends"):
        assert (run.verdict(name).outcome, run.verdict(name).engine) == (Outcome.HOLDS, "bdd")
    assert run.holds
    assert any("decided by bdd" in note and "no capacity, confirmed by Z3" in note for note in run.notes)


def test_it_stops_if_open_properties_need_more_states_than_will_fit(monkeypatch) -> None:
    start = worker.PortfolioWorker

    def silent_on_errors(request, engine, memory, on_verdict):
        return start(request, engine, memory, lambda sent: sent.property == "no model error" or on_verdict(sent))

    monkeypatch.setattr(auto, "PortfolioWorker", silent_on_errors)
    run = run_engine(request([]), "auto")
    assert run.verdict("ends").outcome is Outcome.HOLDS
    assert run.verdict("no model error").cause is auto.TOO_MANY_STATES.cause
    assert run.verdict("no model error").reason.startswith(auto.WILL_NOT_FIT)


def test_no_graph_is_built_for_properties_that_others_have_refuted() -> None:
    portfolio = auto.Portfolio(Request(Randomized(n=3), "randomized", ["uniqueness", "termination"]))
    portfolio._received.append(worker.WorkerVerdict("termination", Outcome.VIOLATED, b""))
    portfolio._stop_if_decided()
    assert portfolio._deadline.remaining is None
    portfolio._progress = replace(portfolio._progress, has_all_states=True)
    portfolio._stop_if_decided()
    assert portfolio._deadline.remaining == 0


@pytest.mark.skipif(not Path("/proc/self/stat").exists(), reason="it reads the state of a process")
def test_a_worker_can_be_paused_and_stopped_while_it_is_paused() -> None:
    beside = worker.PortfolioWorker(request(["in range"]), "explorer", 1 << 30, print)
    stat = Path(f"/proc/{beside._process._process.pid}/stat")
    for is_paused in (True, False, True):
        beside.set_paused(is_paused)
        while (stat.read_text().rpartition(")")[2].split()[0] == "T") is not is_paused:
            time.sleep(0.01)
    beside.stop()
    assert beside.is_finished


def test_the_building_of_a_graph_ends_at_the_deadline() -> None:
    deadline = Deadline()

    def end_at_the_graph(progress: Progress) -> None:
        deadline.is_cancelled = progress.has_all_states

    asked = Request(Randomized(n=2), "randomized", ["uniqueness", "termination"], 1 << 28, deadline)
    run = run_engine(replace(asked, on_progress=end_at_the_graph), "explorer")
    assert run.verdict("uniqueness").outcome is Outcome.HOLDS and not run.interrupted
    assert run.verdict("termination").cause is Cause.TIME
    assert run.verdict("termination").reason.startswith("out of time after all states were found")


@pytest.mark.parametrize("engine", ["explorer", "auto"])
def test_the_time_may_end_at_any_call_after_the_search(engine, monkeypatch) -> None:
    """The alarm strikes at the k-th call of a function, and again and again, as it does on a busy machine."""
    monkeypatch.setattr(auto, "schedule", lambda *_: scheduler.Schedule())
    asked = Request(Randomized(n=2), "randomized", ["uniqueness", "termination"], 2 << 30)
    states, analyze, ended = run_engine(asked).figures.states, graph_analysis.analyze_graph, 0
    for calls in (2**k for k in range(14)):
        deadline, left = Deadline(1000), [calls]

        def alarm(frame, event, argument, deadline=deadline, left=left):
            left[0] -= frame.f_code.co_filename.endswith(".py") and "/conclave/" in frame.f_code.co_filename
            if left[0] <= 0:
                deadline.started -= 1000
                raise KeyboardInterrupt

        def interrupted(*arguments, alarm=alarm):
            sys.settrace(alarm)
            try:
                result = analyze(*arguments)
            finally:
                sys.settrace(None)
            if not result.verdict("termination").is_final:
                raise KeyboardInterrupt
            return result

        monkeypatch.setattr(graph_analysis, "analyze_graph", interrupted)
        run = run_engine(replace(asked, deadline=deadline), engine)
        assert (run.verdict("uniqueness").outcome, run.figures.states) == (Outcome.HOLDS, states)
        ended += run.verdict("termination").cause is Cause.TIME
    assert ended >= 8


class Climb(Model):
    height = Var(int)

    @rule
    def up(self):
        when(self.height < 10)
        self.height += 1

    @invariant
    def low(self):
        return self.height < 6


def test_random_runs_do_not_spend_their_time_on_sizes_that_are_too_small() -> None:
    run = run_engine(Request(Climb(), properties=["low"], deadline=Deadline(600)), "simulate")
    assert len(run.verdict("low").trace) == 6


@pytest.mark.parametrize(
    ("engine", "changes", "cause", "method"),
    [
        ("explorer", {}, None, "exhaustive"),
        ("explorer", {"deadline": Deadline(0)}, "time", "none"),
        ("explorer", {"memory": 1}, "memory", "none"),
        ("bmc", {}, None, "symbolic"),
        ("simulate", {"options": {"runs": 2}}, "inconclusive", "random runs"),
        ("simulate", {"properties": ["no dead end"]}, "unsupported", "none"),
    ],
)
def test_json_has_the_cause_and_the_extent(engine, changes, cause, method) -> None:
    asked = replace(Request(Randomized(n=2), properties=["uniqueness"]), **changes)
    printed = json.loads(json.dumps(run_as_dict(run_engine(asked, engine))))["properties"][asked.properties[0]]
    assert (printed["cause"], printed["extent"]["method"]) == (cause, method)


@pytest.mark.parametrize("engine", ["explorer", "auto"])
def test_an_unfinished_search_keeps_its_counts_if_the_alarm_follows(engine, monkeypatch) -> None:
    deadline = Deadline(1000)

    def end_the_time(progress: Progress) -> None:
        deadline.started -= 1000 * (progress.states > 0)

    def alarm(*_) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(auto, "schedule", lambda *_: scheduler.Schedule())
    monkeypatch.setattr(graph_analysis, "analyze_graph", alarm)
    monkeypatch.setattr(auto, "Deadline", lambda *_: deadline)
    run = run_engine(replace(request([]), deadline=deadline, on_progress=end_the_time), engine)
    assert run.figures.states > 0 and "in the frontier" in run.verdict("in range").reason
    assert run.verdict("ends").cause is Cause.TIME


def test_a_model_in_a_package_that_is_not_on_the_path_reaches_a_worker(tmp_path) -> None:
    package = tmp_path / "protocols_elsewhere"
    package.mkdir()
    (package / "__init__.py").touch()
    (package / "ring.py").write_text("from conclave.models.ring import Ring\nclass Mine(Ring): ...\n")
    received, request = [], Request(find_model(str(package / "ring.py"))(n=3), properties=["uniqueness"])
    worker = PortfolioWorker(request, "por", 4 << 30, received.append)
    worker._thread.join()
    assert [(verdict.property, verdict.outcome) for verdict in received] == [("uniqueness", Outcome.HOLDS)]
