"""The proof of a reduction gets no more work than the search has had, and a long search still gets the reduction."""

import pytest

from conclave import Election, Map, Network, Param, Range, invariant, receive, timeout, when
from conclave.base.deadline import check_deadlines
from conclave.base.work import STORED_ZONE, spend
from conclave.checking.adapters.explorer import dropping
from conclave.checking.adapters.explorer.zones import check as zone_check
from conclave.checking.adapters.explorer.zones.proof_budget import Proof
from conclave.checking.dispatch import dispatch
from conclave.engines.zones import search
from conclave.semantics.requests.forecast import Budget
from conclave.semantics.requests.request import Request


class Counters(Election):
    n = Param(3)
    claims = ()
    count = Map(Election.Node, Range(12))

    @timeout(i=Election.Node, after=(100, 1000))
    def step(self, i):
        when(self.count[i] < 11)
        self.count[i] += 1

    @invariant
    def is_small(self):
        return all(self.count[i] < 12 for i in self.Node)

    def is_leader(self, i):
        return False


class Chatter(Counters):
    """Its messages change nothing, and overflow a stalled link unless they are dropped."""

    n = Param(2)
    latency = Param(10)
    net = Network(Election.Node, carries=bool)

    @timeout(by=None, after=100)
    def beat(self):
        self.net.send(0, 1, True)

    @receive(net)
    def ignore(self, i, sender, message):
        pass


def searched(model, may_postpone=True, **options):
    request = Request(model, properties=["is small"], prefers_zones=True, threads=1, **options)
    return dispatch(request.with_policy(may_postpone_proofs=may_postpone), "explorer")


@pytest.fixture
def make_hard(monkeypatch):
    """Let a proof take as much work as so many zones. Return the list of the work of its attempts."""
    monkeypatch.setattr(zone_check, "MANY_ZONES", 20)
    monkeypatch.setattr(search, "_SLICE", 100)
    for name in ("SYMMETRY", "OBSOLETE_MESSAGES"):
        monkeypatch.setattr(zone_check, name, Proof(name, STORED_ZONE.seconds(10)))

    def make(module, name, zones):
        prove = getattr(module, name)
        attempts = []

        def slow(*arguments, **keywords):
            attempts.append(0)
            for _ in range(zones):
                attempts[-1] += 1
                spend(STORED_ZONE)
                check_deadlines()
            return prove(*arguments, **keywords)

        monkeypatch.setattr(module, name, slow)
        return attempts

    return make


def test_a_short_search_does_not_wait_for_a_hard_proof(make_hard):
    whole = searched(Counters(), options={"no_symmetry": True}).figures.states
    attempts = make_hard(zone_check, "find_renamings", 100 * whole)
    budget = Budget()
    result = searched(Counters(), budget=budget)
    assert result.holds
    assert result.figures.states == whole
    assert 0 < STORED_ZONE.seconds(sum(attempts) - len(attempts)) <= budget.zone_seconds


def test_a_long_search_gets_its_reduction(make_hard):
    attempts = make_hard(zone_check, "find_renamings", 150)
    reduced = searched(Counters(), may_postpone=False).figures.states
    assert attempts == [150]
    assert searched(Counters()).figures.states == reduced
    assert attempts[1] < attempts[-1] == 150


def test_the_limit_of_states_ends_the_wait(make_hard):
    attempts = make_hard(zone_check, "find_renamings", 50_000)
    reduced = searched(Counters(), may_postpone=False).figures.states
    assert searched(Counters(), max_states=2 * reduced).is_complete
    assert attempts[-1] == 50_000


def test_a_full_link_ends_the_wait(make_hard):
    make_hard(dropping, "find_obsolete", 50_000)
    assert searched(Chatter(longest_stall=2000), finds_sizes=False, budget=Budget(drops_messages=True)).holds
