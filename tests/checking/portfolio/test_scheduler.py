"""Without ``--engine``, decision diagrams decide what the explorer will not get to."""

from __future__ import annotations

import math
import subprocess
import sys
from dataclasses import replace

import pytest

from conclave import Map, Model, Network, Range, eventually, invariant, receive, rule, temporal, when
from conclave.base.deadline import Deadline
from conclave.checking.engines import auto
from conclave.checking.loading.find_model import find_model
from conclave.checking.portfolio import scheduler, worker
from conclave.checking.run_engine import run_engine
from conclave.checking.suites.serialization import to_bytes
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
def without_bounded_search(monkeypatch) -> None:
    monkeypatch.setattr(worker, "HEAD_START_SECONDS", 1000)
    monkeypatch.setattr(scheduler, "HEAD_START_SECONDS", 0)
    monkeypatch.setattr(auto, "has_spare_core", lambda: True)


def request(names: list[str]) -> Request:
    """A second process proves things only of a model whose file it knows to be the same."""
    return Request(find_model(f"{__file__}:Dials")(), "model", names, 2 << 30, Deadline(100))


def test_the_search_ends_when_bdds_have_decided_all() -> None:
    run = run_engine(request(["in range", "ends"]), "auto")
    for name in ("in range", "ends"):
        assert (run.verdict(name).outcome, run.verdict(name).engine) == (Outcome.HOLDS, "bdd")
    assert run.holds
    assert any("decided by bdd" in note and "no capacity, confirmed by Z3" in note for note in run.notes)


def test_it_stops_if_open_properties_need_more_states_than_will_fit(monkeypatch) -> None:
    hear = auto.Portfolio._on_verdict
    monkeypatch.setattr(
        auto.Portfolio, "_on_verdict", lambda self, found: found.property == "no model error" or hear(self, found)
    )
    run = run_engine(request([]), "auto")
    assert run.verdict("ends").outcome is Outcome.HOLDS
    assert run.verdict("no model error").reason == auto.TOO_MANY_STATES


class StandIn:
    """A companion without a process."""

    def __init__(self, request, engine, memory, hear, is_eager) -> None:
        self.engine, self.progress, self.has_ended = engine, None, False

    def stop(self) -> None:
        self.has_ended = True


def at_work(monkeypatch, states: float, bytes_each: float, promising: range) -> dict[int, set[str]]:
    """Who works in each second beside an explorer that will have so many states."""
    made, clock, seen = [], [0], {}
    monkeypatch.setattr(scheduler, "PortfolioWorker", lambda *a, **k: made.append(StandIn(*a, **k)) or made[-1])
    monkeypatch.setattr(Deadline, "elapsed", property(lambda self: clock[0]))
    monkeypatch.setattr(scheduler.Forecast, "states", states)
    turns = scheduler.PortfolioScheduler(request([]), print)
    for clock[0] in range(1, 60):
        progress = Progress("", 10**6, 0, 0, 0, int(bytes_each * 10**6), 0, 0, clock[0])
        for one in made:
            one.progress = replace(progress, activity="sets", is_promising=clock[0] in promising)
        turns.update(progress)
        explorer = set() if turns.should_pause(progress) else {"explorer"}
        seen[clock[0]] = explorer | {one.engine for one in made if not one.has_ended}
    return seen


@pytest.mark.parametrize(("states", "bytes_each"), [(5e7, 12), (1e9, 0.3)])
def test_unpromising_bdds_yield_to_an_explorer_that_will_fit(states, bytes_each, monkeypatch) -> None:
    seen = at_work(monkeypatch, states, bytes_each, range(0))
    assert seen[3] == {"explorer", "bdd"}
    assert seen[10] == seen[40] == {"explorer"}
    assert seen[50] == {"explorer", "bdd", "simulate"}


def test_all_work_if_the_states_will_not_fit(monkeypatch) -> None:
    assert at_work(monkeypatch, 1e9, 12, range(0))[10] == {"explorer", "bdd", "simulate"}


def test_the_explorer_waits_while_bdds_are_promising(monkeypatch) -> None:
    seen = at_work(monkeypatch, 5e7, 12, range(4, 20))
    assert (seen[15], seen[21], seen[30]) == ({"bdd"}, {"explorer", "bdd"}, {"explorer"})


def test_no_graph_is_built_for_properties_that_others_have_refuted(monkeypatch) -> None:
    monkeypatch.setattr(scheduler, "FAR_FACTOR", math.inf)
    asked = Request(Randomized(n=3, crashes=1), "randomized", ["uniqueness", "termination"], 2 << 30, Deadline(100))
    refuted = run_engine(replace(asked, properties=["termination"]), "bmc").verdict("termination")
    both = auto.Portfolio(asked)
    both._worker.stop()
    both._on_verdict(worker.WorkerVerdict("termination", refuted.outcome, to_bytes(refuted)))
    progress = Progress("", 100, 0, 0, 0, 0, 1 << 30, 0, 0)
    both._on_progress(progress)
    assert both._explorer_request.deadline.remaining > 0
    both._on_progress(replace(progress, has_all_states=True))
    assert both._explorer_request.deadline.remaining == 0


def test_the_building_of_a_graph_ends_at_the_deadline() -> None:
    deadline = Deadline()

    def end_at_the_graph(progress: Progress) -> None:
        deadline.seconds = 0.0 if progress.has_all_states else None

    asked = Request(Randomized(n=2), "randomized", ["uniqueness", "termination"], 1 << 28, deadline)
    run = run_engine(replace(asked, on_progress=end_at_the_graph), "explorer")
    assert run.verdict("uniqueness").outcome is Outcome.HOLDS and not run.interrupted
    assert run.verdict("termination").reason.startswith("out of time after all states were found")


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere, threads have the priority of their process")
def test_a_worker_lowers_the_priority_of_its_solver_thread() -> None:
    program = """
import os, signal
from concurrent.futures import ThreadPoolExecutor
from conclave.checking.portfolio.worker import _schedule_priority_drop as _give_way_later
solver = ThreadPoolExecutor(1)
solver.submit(int).result()
_give_way_later()
signal.raise_signal(signal.SIGXCPU)
print(solver.submit(os.nice, 0).result())
"""
    assert subprocess.check_output([sys.executable, "-c", program], text=True) == "19\n"
