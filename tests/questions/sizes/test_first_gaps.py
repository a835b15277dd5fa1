"""A number that grows gets its gaps in the first search of a single check, or at its first overflow."""

import pytest

from conclave import Election, Map, Network, Param, check, receive, timeout, when, within
from conclave.checking.run_engine import run_engine
from conclave.refuting.growth import climbing
from conclave.semantics.requests.request import Request
from conclave.workers.log import recording

Node = Election.Node


class Terms(Election):
    """Two campaigns in one instant both fail, so the terms grow only by ties."""

    term = Map(Node, int)
    leads = Map(Node, bool)
    follows = Map(Node, bool)
    net = Network(Node, carries=int)

    @timeout(i=Node, after=(300, 600), random=True)
    def campaign(self, i):
        when(not self.leads[i] and not self.follows[i])
        self.advance(i)
        self.net.send(i, 1 - i, self.term[i])

    def advance(self, i):
        self.term[i] += 1

    @receive(net)
    def on_campaign(self, i, sender, term):
        if term > self.term[i]:
            self.term[i] = term
            self.follows[i] = self.leads[sender] = True

    def is_leader(self, i):
        return self.leads[i]


class BoundedTerms(Terms):
    def advance(self, i):
        within(self.term[i] < 3)
        self.term[i] += 1


class CappedTerms(Terms):
    cap = Param(3)

    def advance(self, i):
        self.term[i] = min(self.term[i] + 1, self.cap)


class Priorities(Terms):
    priority = Param(30)

    def advance(self, i):
        self.term[i] = self.priority


class Echoes(Election):
    """A handler counts the heartbeats of a leader forever."""

    heard = Map(Node, int)
    net = Network(Node, carries=bool)

    @timeout(after=100)
    def heartbeat(self):
        self.net.send(0, 1, True)

    @receive(net)
    def on_heartbeat(self, i, sender, message):
        self.heard[i] += 1

    def is_leader(self, i):
        return i == 0


def gaps_of_searches(search, model):
    """Return for each search of the user's question whether it has gaps."""
    with recording() as entries:
        assert search(model).verdict("no model error").is_proof
    return [bool(entry.variant.gap_limit) for entry in entries if entry.question == "as given"]


def single(model):
    return check(model, properties=["no model error"], threads=1)


def test_a_term_that_grows_by_ties_is_searched_once():
    assert gaps_of_searches(single, Terms(n=2, slow_links=0)) == [True]


def test_a_suite_keeps_its_order_of_searches():
    def recorded(model):
        return run_engine(Request(model, properties=["no model error"], threads=1))

    assert gaps_of_searches(recorded, Terms(n=2, slow_links=0)) == [False, True]


@pytest.mark.parametrize("cap", [3, 6])
def test_a_number_that_ends_at_a_constant_gets_no_gaps(cap):
    assert not any(gaps_of_searches(single, CappedTerms(n=2, slow_links=0, cap=cap)))


@pytest.mark.parametrize(
    ("cls", "parameters", "needed"),
    [
        (Terms, {}, 5),
        (BoundedTerms, {}, 0),
        (CappedTerms, {}, 0),
        (Priorities, {}, 0),
        (Priorities, {"priority": 99}, 100),
    ],
)
def test_a_climb_reports_only_a_number_that_outgrows_its_size(cls, parameters, needed):
    assert climbing.outgrown_int(cls(n=2, slow_links=0, **parameters), 2, {}) == needed


def test_a_number_that_a_handler_raises_past_the_nodes_gets_gaps_at_its_first_overflow(monkeypatch):
    monkeypatch.setattr(climbing, "outgrown_int", lambda *arguments: 0)
    monkeypatch.setattr("conclave.checking.sizing.keeps_growing", lambda trace: False)
    monkeypatch.setattr("conclave.checking.sizing.find_pump", lambda *arguments: pytest.fail("it is not needed"))
    assert gaps_of_searches(single, Echoes(n=2, slow_links=0)) == [False, True]


class Bursts(Echoes):
    """It counts five messages, which are all sent at once."""

    is_done = Map(Node, bool)

    @timeout(after=100)
    def heartbeat(self):
        when(not self.is_done[0])
        self.is_done[0] = True
        for _ in range(5):
            self.net.send(0, 1, True)


def test_a_number_that_a_burst_raises_gets_no_gaps_at_its_overflow(monkeypatch):
    monkeypatch.setattr(climbing, "outgrown_int", lambda *arguments: 0)
    assert not any(gaps_of_searches(single, Bursts(n=2, slow_links=0)))
