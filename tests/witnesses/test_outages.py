"""Clusters that never get their leader, or get a second one, by runs that a shortcut of the search might leave out."""

import pytest

from conclave import AG, EF, Election, Map, Model, Network, Param, Var, check, receive, rule, temporal, timeout, when
from conclave.checking.adapters.explorer.engine import ExplorerEngine
from conclave.engines.search.exploration import compile_for_search
from tests.durations.ignored_messages import reduced_system, request_for
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness


class Rivals(Election):
    """Two claims that are at most 3 apart cancel each other. With timers of 5 to 7, that may happen in each round."""

    n = Param(2)
    latency = Param(3)
    slow_links = Param(0)
    longest = Param(7)
    has_claimed = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: (5, m.longest), random=True)
    def claim(self, i):
        when(not self.has_claimed[i] and not any(self.leads.values()))
        self.has_claimed[i] = True

    @timeout(i=Election.Node, after=3)
    def decide(self, i):
        when(self.has_claimed[i])
        self.leads[i] = not self.has_claimed[1 - i]
        for j in self.Node:
            self.has_claimed[j] = False

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.filterwarnings("ignore:no node leads")
@pytest.mark.parametrize(("longest", "mark"), [(7, "✗"), (9, "✓")])
def test_a_range_within_one_latency_breaks_no_tie(longest, mark):
    assert marks(Rivals, "termination", longest=longest, resolution=1) == mark


class Dawdles(Election):
    """It elects eventually, but its timer may ring any number of times before."""

    n = Param(1)
    leads = Var(bool)
    has_rung = Var(bool)

    @timeout(by=None, after=2)
    def ring(self):
        self.has_rung = not self.has_rung

    @rule(by=None)
    def elect(self):
        self.leads = True

    def is_leader(self, i):
        return self.leads


def test_an_election_without_a_deadline_has_no_longest_time():
    failover = check(Dawdles, resolution=1, threads=1).failover
    assert failover is not None and failover.time is None


class ArmsLater(Election):
    """Node 1 ignores the message of time 2 until it is armed at 4. That message may take until 5."""

    n = Param(2)
    latency = Param(3)
    slow_links = Param(0)
    has_sent = Var(bool)
    is_armed = Map(Election.Node, bool)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, carries=bool, capacity=2)

    @timeout(by=None, after=2)
    def send(self):
        when(not self.has_sent)
        self.has_sent = True
        self.net.send(0, 1, True)
        self.net.send(0, 1, False)

    @timeout(i=Election.Node, after=4)
    def arm(self, i):
        when(not self.is_armed[i])
        self.is_armed[i] = True

    @receive(net)
    def on_message(self, i, sender, message):
        if message and self.is_armed[i]:
            self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_message_that_may_matter_later_is_not_obsolete():
    request = request_for(ArmsLater(resolution=1), properties=("uniqueness",))
    system = reduced_system(compile_for_search(request, request.selection.states))
    assert system.ignored
    assert ExplorerEngine().check_compiled(request, system).verdict("uniqueness").sign == "✗"


class Trapped(Model):
    """Once it has slipped, it blinks forever, and is never done."""

    has_slipped = Var(bool)
    is_on = Var(bool)
    is_done = Var(bool)

    @rule
    def finish(self):
        when(not self.has_slipped)
        self.is_done = True

    @rule(fair=None)
    def slip(self):
        when(not self.is_done)
        self.has_slipped = True

    @rule
    def blink(self):
        when(self.has_slipped)
        self.is_on = not self.is_on

    def done(self):
        return self.is_done

    @temporal
    def can_finish(self):
        return AG(EF(self.done))


def test_a_loop_of_fair_steps_is_a_dead_end_for_diagrams():
    assert check(Trapped, engine="bdd", properties="can finish").verdict("can finish").sign in ("✗", "?")
