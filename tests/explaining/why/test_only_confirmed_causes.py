"""*Why* names a cause only if a replay without it has no violation."""

import pytest

from conclave import Election, Instant, Map, Optional, Var, check, rule, timeout, when
from conclave.command.reports.why_text import sentences_of
from conclave.explaining.why.counterfactual import Counterfactual
from conclave.explaining.why.why_violated import explain_violation
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.statements import in_words
from tests.command.reports.examples import run

_NEEDED = "This run needs that event, and has no violation without it."


class PolledLease(Election):
    holder = Var(Optional(Election.Node))
    renewed = Var(Instant)
    seen = Map(Election.Node, Optional(Election.Node))

    @timeout(i=Election.Node, after=2000)
    def poll(self, i):
        if self.holder in (None, i) or self.now(i) > self.renewed + 3000:
            self.holder = i
            self.renewed = self.now(i)
        self.seen[i] = self.holder

    def is_leader(self, i):
        return self.seen[i] == i

    def leader_of(self, i):
        return self.seen[i]


def sentences_on(trace):
    (uniqueness,) = (one for one in select_properties(trace.model).states if one.name == "uniqueness")
    return in_words(explain_violation(Counterfactual(trace, uniqueness))[0], beside_rows=True)


@pytest.mark.middle
def test_a_periodic_poll_is_not_blamed_for_a_pause():
    verdict = check(PolledLease, n=2, pauses=1, properties="uniqueness", threads=1).violated["uniqueness"]
    assert "is paused" in sentences_of(verdict) and "poll" not in sentences_of(verdict)


class FixedOwner(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def lead(self, i):
        when(i == 0 and not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]

    def can_elect(self):
        return 2 * sum(self.is_alive(i) for i in self.Node) >= self.n


def test_a_majority_that_the_model_does_not_need_is_not_missed():
    verdict = check(FixedOwner, n=2, crashes=1, properties="termination", threads=1).violated["termination"]
    assert sentences_of(verdict) == f"Node 0 is down since step 1. {_NEEDED}"


class Careless(Election):
    """A node notes who leads, and then leads whatever it has seen."""

    has_looked = Map(Election.Node, bool)
    has_seen_leader = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def look(self, i):
        self.has_looked[i] = True
        self.has_seen_leader[i] = any(self.leads[j] for j in self.Node)

    @rule(i=Election.Node)
    def lead(self, i):
        when(self.has_looked[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_stale_read_that_decides_nothing_is_not_told():
    assert sentences_on(run(Careless(n=2), "look(i=0)", "look(i=1)", "lead(i=0)", "lead(i=1)")) == ""


def test_a_fault_that_the_run_does_not_need_is_not_told():
    steps = ["crash(i=2)", "look(i=0)", "lead(i=0)", "look(i=1)", "lead(i=1)"]
    assert sentences_on(run(Careless(n=3, crashes=1), *steps)) == ""
