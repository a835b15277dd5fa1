"""The whole table of what carries over: each relation with each kind of claim.

Where a claim does not carry over, the cell has a model of which it is false, although it is true of the stand-in.
"""

from dataclasses import replace
from functools import cache

import pytest

from conclave import (
    AG,
    EF,
    Election,
    Map,
    Network,
    Param,
    Range,
    Uniform,
    Var,
    invariant,
    leads_to,
    reachable,
    receive,
    restart_timer,
    rule,
    temporal,
    timeout,
    when,
    with_probability_1,
)
from conclave.base.deadline import Cause, Deadline
from conclave.checking.run_engine import run_engine
from conclave.questions.search_sequence import SearchSequence, StandInSearch
from conclave.semantics.requests.request import Request
from conclave.verdicts.evidence import Relation, StandIn

pytestmark = pytest.mark.soundness

MORE, FEWER, SAME = Relation.OVER_APPROXIMATION, Relation.UNDER_APPROXIMATION, Relation.EQUIVALENT


class Doors(Election):
    """The node picks one of the first ``doors``, and leads after as many ticks as the number of its door.

    So a further door only adds runs. The third one is also a way from the second to the first.
    """

    n = Param(1)
    doors = Param(1)
    door = Var(Range(4))
    leads = Var(bool)

    @rule(number=Range(1, 4), by=None, prompt=True)
    def pick(self, number):
        when(self.door == 0 and number <= self.doors)
        self.door = number

    @timeout(after=lambda m: max(m.door, 1))
    def lead(self):
        when(self.door > 0 and not self.leads)
        self.leads = True

    @rule(fair=None)
    def go_back(self):
        when(self.leads and self.door > 1 and self.doors == 3)
        self.door = 1

    def is_leader(self, i):
        return self.leads

    def at_first(self):
        return self.door == 1

    def at_second(self):
        return self.door == 2

    def has_leader(self):
        return self.leads

    @invariant
    def avoids_third(self):
        return self.door != 3

    @invariant
    def avoids_second(self):
        return self.door != 2

    @reachable
    def takes_second(self):
        return self.door == 2

    @reachable
    def takes_third(self):
        return self.door == 3

    @temporal
    def second_leads(self):
        return leads_to(self.at_second, self.has_leader)

    @temporal
    def can_return(self):
        return AG(EF(self.at_first))


@cache
def searched(doors):
    return run_engine(Request(Doors(doors=doors), threads=1))


def search(relation, doors):
    return StandInSearch(StandIn(relation), lambda _: searched(doors), wants=lambda _: True)


def has_sign(sign):
    return lambda verdict: verdict.sign == sign and not verdict.may_be_vacuous


def takes_at_most_2(verdict):
    time = verdict.failover
    return time is not None and time.time <= 2 and (time.is_exact or time.is_upper_bound)


def takes_at_least_2(verdict):
    time = verdict.failover
    return time is not None and time.time >= 2 and not time.is_upper_bound


TABLE = {
    # The claim about two doors: its property, its test, and the relations by which it carries over.
    "proof": ("avoids third", has_sign("✓"), {MORE, SAME}),
    "no witness": ("takes third", has_sign("✗"), {MORE, SAME}),
    "upper bound": ("recovery", takes_at_most_2, {MORE, SAME}),
    "run": ("avoids second", has_sign("✗"), {FEWER, SAME}),
    "witness": ("takes second", has_sign("✓"), {FEWER, SAME}),
    "non-vacuity": ("second leads", has_sign("✓"), {FEWER, SAME}),
    "lower bound": ("recovery", takes_at_least_2, {FEWER, SAME}),
    "CTL": ("can return", has_sign("✗"), {SAME}),
}
DOORS_OF_MODEL = {MORE: 1, SAME: 2, FEWER: 3}


def proof_without_facts(doors):
    """Return a search that proves what holds, but says nothing of runs or times."""
    result = searched(doors)
    return StandInSearch(
        StandIn(MORE), lambda _: replace(result, verdicts=[v.revise_proof(failover=None) for v in result.verdicts])
    )


def test_a_claim_carries_over_exactly_if_the_relation_makes_it_true():
    assert DOORS_OF_MODEL.keys() == set(Relation)
    for kind, (name, is_claimed, relations) in TABLE.items():
        assert is_claimed(searched(2).verdict(name)), kind
        for relation, doors in DOORS_OF_MODEL.items():
            # Non-vacuity and times are claims about a proof, which fewer runs cannot supply.
            is_about_proof = relation is FEWER and name in ("recovery", "second leads")
            searches = [*[proof_without_facts(doors)] * is_about_proof, search(relation, 2)]
            known = SearchSequence(Request(Doors(doors=doors))).run_all(searches).verdict(name)
            truth = searched(doors).verdict(name)
            assert is_claimed(known) == is_claimed(truth) == (relation in relations), (kind, relation)


def test_a_ctl_proof_needs_the_same_runs():
    assert [searched(doors).verdict("can return").sign for doors in (1, 2, 3)] == ["✓", "✗", "✓"]
    for one in (search(MORE, 3), search(FEWER, 1)):
        assert SearchSequence(Request(Doors(doors=2))).run_all([one]).verdict("can return").sign == "?"


class Coin(Election):
    """The node tosses a coin until it leads. Luck adds the runs in which it does."""

    n = Param(1)
    has_luck = Param(False)
    claims = with_probability_1("termination")
    is_odd = Var(bool)
    leads = Var(bool)

    @rule(face=Uniform(Range(2)), by=None)
    def toss(self, face):
        when(not self.leads)
        self.is_odd = not self.is_odd
        self.leads = face == 1 and self.has_luck

    def is_leader(self, i):
        return self.leads


class SplitVotes(Election):
    """Two candidates at once both withdraw. Luck adds longer timeouts, by which chance can part them."""

    n = Param(2)
    latency = Param(1)
    slow_links = Param(0)
    has_luck = Param(False)
    stands = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=lambda m, i: (3, 8 if m.has_luck else 3), random=True)
    def stand(self, i):
        when(not self.stands[i] and not self.leads[0] and not self.leads[1])
        self.stands[i] = True
        self.net.send(i, 1 - i, True)

    @receive(net)
    def vote(self, i, sender, message):
        self.leads[sender] = self.stands[sender] and not self.stands[i]
        for j in self.Node:
            self.stands[j] = False
            restart_timer(self.stand, j)

    def is_leader(self, i):
        return self.leads[i]


def carried_sign(relation, found, request):
    (name,) = request.properties
    return SearchSequence(request).run_all([StandInSearch(StandIn(relation), lambda _: found)]).verdict(name).sign


def with_and_without_luck(election):
    models = election(has_luck=True), election()
    return [Request(model, properties=["termination"], threads=1).with_policy(prefers_zones=False) for model in models]


def test_a_claim_with_probability_1_needs_the_same_runs():
    lucky, unlucky = with_and_without_luck(Coin)
    proof, trap = run_engine(lucky), run_engine(unlucky)
    assert [carried_sign(SAME, proof, lucky), carried_sign(SAME, trap, unlucky)] == ["✓", "✗"]
    assert [carried_sign(MORE, proof, unlucky), carried_sign(FEWER, trap, lucky)] == ["?", "?"]


def test_a_claim_that_ties_stop_needs_the_same_runs():
    lucky, unlucky = with_and_without_luck(SplitVotes)
    proof, loop = run_engine(lucky), run_engine(unlucky)
    assert [carried_sign(SAME, proof, lucky), carried_sign(SAME, loop, unlucky)] == ["✓", "✗"]
    assert [carried_sign(MORE, proof, unlucky), carried_sign(FEWER, proof, lucky)] == ["?", "?"]


def test_a_proof_for_more_runs_leaves_a_vacuous_one_vacuous():
    sequence = SearchSequence(Request(Doors(doors=1)), searched(1))
    assert sequence.run_all([search(MORE, 2)]).verdict("second leads").sign == "○"


def test_the_caller_hears_only_of_real_runs():
    for relation, expected in ((MORE, []), (FEWER, ["avoids second"])):
        heard = []
        request = Request(Doors(doors=2), properties=["avoids second"], on_verdict=heard.append)
        SearchSequence(request).run_all([StandInSearch(StandIn(relation), run_engine)])
        assert [verdict.property for verdict in heard] == expected


@pytest.mark.parametrize("cause", [Cause.TIME, Cause.INTERRUPT])
def test_an_ending_keeps_what_is_known_and_begins_no_search(cause):
    deadline = Deadline()

    def end(_):
        deadline.is_cancelled = cause is Cause.TIME
        raise KeyboardInterrupt

    searches = [search(MORE, 2), StandInSearch(StandIn(SAME), end), search(SAME, 1)]
    result = SearchSequence(Request(Doors(doors=1), deadline=deadline)).run_all(searches)
    assert result.verdict("avoids third").sign == "✓"
    assert result.verdict("avoids second").cause is cause
    assert result.interrupted == (cause is Cause.INTERRUPT)


def test_a_stand_in_needs_a_relation():
    with pytest.raises(TypeError, match="relation"):
        StandIn()
