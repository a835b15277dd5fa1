"""Where timeouts without a duration, or urgent steps, differ from real ones, the output says so."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.editing import edited
from tests.random_cases import cases
from tests.verdicts.timing.elections import RIVALS, explore


def assumed(run, name):
    return " | ".join(one.text for one in run.verdict(name).assumptions)


@pytest.mark.soundness
@settings(max_examples=cases(8), derandomize=True)
@given(st.booleans(), st.booleans(), st.booleans())
def test_a_verdict_on_ties_is_that_of_real_timers_or_names_the_difference(trials, are_nodes, first, second):
    processes = "Election.Node" if are_nodes else 'Party("rival", count=2)'
    run = explore(RIVALS.format(processes=processes, first=first, second=second), early_timeouts=0)
    really_ends = first or second
    if run.holds:
        assert ("only nodes join a tie" in assumed(run, "termination")) == (not are_nodes)
        assert really_ends or not are_nodes
    else:
        assert any("@timeout(random=True) for" in note for note in run.notes)


OUTAGE = """
class Outage(Election):
    claims = ("uniqueness", "termination")
    n = Param(2)
    outages = Param(1)
    is_out = Var(bool)
    leads = Var(bool)

    @fault
    def outage(self):
        self.is_out = True

    @rule
    def repair(self):
        when(self.is_out)
        self.is_out = False

    @timeout(i=Election.Node)
    def stand(self, i):
        when(i == 0 and not self.leads)
        self.leads = True

    def is_leader(self, i):
        return i == 0 and self.leads
"""


@pytest.mark.soundness
@pytest.mark.parametrize(("budget", "pauses"), [(0, 1), (2, 0), ("auto", 0), ("unlimited", 0), ("any", 0)])
def test_a_proof_names_what_it_assumes_of_timeouts_and_no_more(budget, pauses):
    run = explore(OUTAGE, early_timeouts=budget, pauses=pauses)
    safety = assumed(run, "uniqueness")
    assert "every timeout (stand) expires eventually" in assumed(run, "termination")
    assert "eventually" not in safety
    assert ("while repair is enabled" in safety and "ends outage" in safety) == isinstance(budget, int)
    assert ("after a long pause" in safety) == bool(pauses)


WATCHDOG = """
class Watchdog(Election):
    claims = ("uniqueness",)
    n = Param(2)
    missed = Var(Range({patience} + 1))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node)
    def beat(self, i):
        when(i == 0)
        within(self.net.count(0, 1) < 2)
        self.net.send(0, 1, None)

    @timeout(i=Election.Node, random={random})
    def watch(self, i):
        when(i == 1 and self.missed < {patience})
        self.missed += 1

    @receive(net)
    def on_beat(self, i, sender, message):
        self.missed = 0

    def is_leader(self, i):
        return i == 0 or self.missed == {patience}
"""


@settings(max_examples=cases(12), derandomize=True)
@given(st.integers(1, 3), st.booleans(), st.sampled_from([0, 1, "auto", "any"]))
def test_a_violation_by_unordered_timeouts_is_found_and_not_guessed_at(patience, random, budget):
    run = explore(WATCHDOG.format(patience=patience, random=random), early_timeouts=budget, properties="uniqueness")
    assert "after=" not in run.violated["uniqueness"].why


@pytest.mark.parametrize("pauses", [0, 1])
def test_an_early_timeout_is_not_blamed_if_no_node_leads_without_it(pauses):
    source = edited(edited(OUTAGE, "not self.leads)", "self.is_out)"), "return i == 0 and", "return")
    why = explore(source, early_timeouts=1, pauses=pauses, properties="uniqueness").violated["uniqueness"].why
    assert "stand expires early" in why and "holds" not in why


QUEUE = """
class Queue(Model):
    jobs = Var(Fifo(bool))

    @timeout
    def slow(self):
        self.jobs.append(True)

    @timeout
    def fast(self):
        when(len(self.jobs) > 0)
        self.jobs.popleft()
"""


def test_growth_by_unordered_timeouts_is_found_and_not_guessed_at():
    reason = explore(QUEUE, early_timeouts=0).verdicts[0].reason
    assert "jobs grows" in reason and "give each @timeout its after=" in reason


BOUNDED_LINK = """
class Pair(Election):
    claims = ("uniqueness",)
    n = Param(2)
    period = Timer(most=1)
    patience = Timer(most={patience}, initial={patience})
    net = Network(Election.Node, carries=None)

    @rule(i=Election.Node, prompt=True)
    def beat(self, i):
        when(i == 0 and self.period == 0)
        {bound}
        self.net.send(0, 1, None)
        self.period = 1

    def has_room(self):
        return len(self.net.between(0, 1)) < 2

    @receive(net)
    def on_beat(self, i, sender, message):
        self.patience = {patience}

    def is_leader(self, i):
        return i == 0 or self.patience == 0
"""
BOUNDS = ["within(self.net.count(0, 1) < 2)", "within(self.has_room())", "k = self.net.count(0, 1); within(k < 1)"]


@pytest.mark.middle
@pytest.mark.parametrize("bound", BOUNDS)
def test_a_bound_that_stops_time_is_named_with_its_effect(bound):
    source = BOUNDED_LINK.format(bound=bound, patience=200)
    proof = explore(source).verdict("uniqueness")
    line = proof.limit_qualifier
    assert line.startswith(" while ") and any("never late" in one.brief for one in proof.assumptions)
    assert "no message later than the bound on its link allows" in line and "never late" not in line
