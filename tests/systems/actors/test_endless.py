"""If the states of actors do not end, the default goes on with random runs."""

import gc

import pytest

from conclave import Actor, Param, check
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.questions.unknown import all_unknown, out_of_time
from conclave.semantics.requests.progress import Progress
from conclave.systems.actors import checking as actors
from conclave.systems.actors import endless as endless_actors
from tests.fast_clock import FAST, set_clock_speed

pytestmark = pytest.mark.usefixtures("short_audit")


class Counting(Actor):
    """Node 1 usurps at its count ``late``. A stumble changes nothing that matters, so shrinking must remove it."""

    late = Param(110)
    most = Param(10**9)
    claims = ("uniqueness",)

    def on_start(self):
        self.leader, self.count, self.foot = 0, 0, 0
        if self.me == 1:
            self.set_timer("count")
            self.set_timer("stumble")

    def on_timeout(self, timer):
        self.set_timer(timer)
        if timer == "stumble":
            self.foot = 1 - self.foot
        else:
            self.count = min(self.count + 1, self.most)
            self.leader = int(self.count == self.late)


@pytest.fixture(autouse=True)
def few_runs(monkeypatch):
    monkeypatch.setattr(endless_actors, "_BATCHES", ((2, 20), (1, 300)))
    monkeypatch.setattr(endless_actors, "_BATCH_WORK", 600)


@pytest.mark.middle
def test_a_violation_beyond_the_limits_of_the_search_is_found_and_shrunk():
    assert not check(Counting, n=2, engine="explorer").violated
    run = check(Counting, n=2)
    assert len(run.violated["uniqueness"].trace) == 110 and run.violated["uniqueness"].engine == "simulate"
    assert "self.count keeps growing" in run.verdict("no model error").reason
    assert any("up to 20 steps (2 random runs" in note and "300 steps (1 random run," in note for note in run.notes)


@pytest.mark.parametrize(
    ("given", "outcome", "engine"),
    [({}, "violated", "simulate"), ({"late": 999}, "unknown", "explorer"), ({"most": 30}, "holds", "explorer")],
)
def test_a_long_search_is_stopped_only_if_a_number_grows_to_the_end(monkeypatch, given, outcome, engine):
    def slow_search(check, request, name):
        search(check, request.with_tactics(max_states=20).with_listener(on_progress=None), name)
        request.listener.on_progress and request.listener.on_progress(Progress("", 1, 1, 1, 1, 0, 0, 0.0, 0.0))
        return search(check, request, name)

    search = actors.ActorCheck._search
    monkeypatch.setattr(actors.ActorCheck, "_search", slow_search)
    monkeypatch.setattr(endless_actors, "_PATIENCE_WORK", 1e-9)
    run = check(Counting, n=2, **given)
    verdict = run.verdict("uniqueness")
    assert (verdict.outcome.value, verdict.engine) == (outcome, engine)
    assert run.verdict("no model error").reason.startswith("self.count keeps growing") == (outcome != "holds")


def test_the_search_resumes_if_random_runs_find_nothing(monkeypatch):
    monkeypatch.setattr(endless_actors, "_search_until_endless", lambda request, search: (stopped(request), "grows"))
    monkeypatch.setattr(endless_actors, "_BATCHES", ((1, 5),))
    verdict = check(Counting, n=2, late=9).violated["uniqueness"]
    assert (len(verdict.trace), verdict.engine) == (9, "explorer")


@pytest.mark.parametrize(("batches", "engine"), [(((1, 5),), "explorer"), (((20, 60),), "simulate")])
def test_a_slow_machine_finds_the_same_violation(monkeypatch, batches, engine):
    monkeypatch.setattr(endless_actors, "_search_until_endless", lambda request, search: (stopped(request), "grows"))
    monkeypatch.setattr(endless_actors, "_BATCHES", batches)
    set_clock_speed(monkeypatch, FAST)
    assert check(Counting, n=2, late=9).violated["uniqueness"].engine == engine


def stopped(request):
    return all_unknown(request, "explorer", out_of_time(request.deadline))


@pytest.mark.usefixtures("small_heap")
def test_a_failed_step_keeps_no_search_alive():
    """A search reserves a terabyte of address space, so a process has room for only about a hundred."""

    class Failing(Counting):
        def on_timeout(self, timer):
            raise ValueError(timer)

    def searches():
        gc.collect()
        return sum(type(one) is MemorySearch for one in gc.get_objects())

    before = searches()
    assert check(Failing, n=2, engine="explorer").verdict("no model error").trace is not None
    assert searches() <= before
