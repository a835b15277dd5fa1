"""A size that is too small is found before a long search, and a larger size repeats as little work as it can."""

from dataclasses import dataclass

import pytest

from conclave import Election, Map, Network, Param, Range, Uniform, Var, invariant, receive, timeout, when
from conclave.base import budgets
from conclave.checking.adapters.explorer.zones import overflows
from conclave.checking.dispatch import dispatch
from conclave.engines.search.memory import memory_search
from conclave.language.data.sizes import INT_SIZE, resized
from conclave.language.data.variant import copy_model
from conclave.language.timeouts import durations
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy
from conclave.refuting.first_runs.sample import sample_of
from conclave.semantics.requests.request import Request
from conclave.workers.log import recording


class Ladder(Election):
    """``height`` reaches 6, if each of its rises follows two right choices out of four. A wrong one ends it."""

    n = Param(3)
    claims = ()
    height = Var(int)
    right = Var(Range(2))
    has_fallen = Var(bool)
    noise = Map(Election.Node, Range(4))

    @timeout(by=None, choice=Uniform(Range(4)), after=1)
    def climb(self, choice):
        when(not self.has_fallen and self.height < 6)
        if choice != 0:
            self.has_fallen = True
        elif self.right < 1:
            self.right += 1
        else:
            self.right = 0
            self.height += 1

    @timeout(i=Election.Node, after=(1, 2))
    def stir(self, i):
        self.noise[i] = (self.noise[i] + 1) % 4

    @invariant
    def is_low(self):
        return self.height <= 6

    def is_leader(self, i):
        return False


class Stairs(Ladder):
    """Every run reaches 6."""

    @timeout(by=None, after=5)
    def climb(self):
        when(self.height < 6)
        self.height += 1


def test_climbs_find_an_overflow_that_plain_runs_miss(monkeypatch):
    request = Request(Ladder())
    trace = overflows.overflowing_run_of_ticks(request, drops_messages=False, trial=1)
    assert (trace.fault.size.name, trace.fault.needed) == (INT_SIZE, 5)
    monkeypatch.setattr(overflows, "_failures_of_climbs", lambda *_: [])
    assert overflows.overflowing_run_of_ticks(request, drops_messages=False, trial=1) is None


@pytest.mark.parametrize(("work", "is_predicted"), [(0.0001, True), (1000, False)])
def test_a_long_search_of_ticks_does_not_wait_for_its_overflow(monkeypatch, work, is_predicted):
    monkeypatch.setattr(budgets, "WORK_BEFORE_SIZING_RUNS", work)
    monkeypatch.setattr(memory_search, "FIRST_MILESTONE", 10)
    monkeypatch.setattr(overflows, "_CLIMBING_EVENTS", 0)
    monkeypatch.setattr(overflows, "_EVENTS", 2000)
    with recording() as log:
        result = dispatch(Request(Stairs(), prefers_zones=False, threads=1).with_question(is_single=True), "explorer")
    assert result.holds
    assert (log[0].states is None) == is_predicted


@dataclass(frozen=True)
class View:
    members: frozenset[int]


class Gossip(Election):
    n = Param(5)
    slow_links = Param(0)
    net = Network(Election.Node, carries=View)

    @timeout(by=None, after=100)
    def tell(self):
        self.net.send(0, 1, View(frozenset(self.Node)))

    @receive(net)
    def hear(self, i, sender, view):
        pass

    def is_leader(self, i):
        return i == 0


def test_the_first_runs_measure_the_numbers_in_a_set():
    sample = sample_of(Request(Gossip()))
    assert not [*sample.violations()]
    assert sample.used_sizes()[INT_SIZE] == 5


class BackOff(Election):
    n = Param(2)
    base = Param(10)
    tries = Map(Election.Node, int)

    @timeout(i=Election.Node, after=lambda m, i: m.base * (1 + min(m.tries[i], 3)))
    def retry(self, i):
        self.tries[i] += 1

    def is_leader(self, i):
        return False


def test_copies_list_the_durations_again_only_for_other_parameters(monkeypatch):
    model = BackOff()
    listings = []
    list_durations = durations._in_all_states
    monkeypatch.setattr(durations, "_in_all_states", lambda *given: listings.append(0) or list_durations(*given))
    copy = control_copy(resized(model, {INT_SIZE: 64}))
    assert not listings
    assert timing_of(copy).resolution == 10
    assert timing_of(copy_model(copy, parameters={"base": 7})).resolution == 7
