"""Zones exchange no nodes that a property or a duration tells apart.

A wrong exchange hides a violation for only some nodes, so each test asks about all of them.
"""

import pytest

from conclave import (
    Election,
    Map,
    Param,
    Var,
    always_eventually,
    eventually_always,
    fault,
    invariant,
    step,
    temporal,
    timeout,
    when,
)
from conclave.checking.dispatch import dispatch
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request

pytestmark = pytest.mark.soundness


class Race(Election):
    n = Param(2)
    watched = Param(0)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=(150, 301))
    def win(self, i):
        when(not any(self.leads.values()))
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]

    def watched_leads(self):
        return self.leads[self.watched]

    @temporal
    def wins(self):
        return always_eventually(self.watched_leads)

    @invariant
    def loses(self):
        return not self.watched_leads()


class Reign(Race):
    is_shaken = Var(bool)

    @fault(i=Election.Node)
    def stumble(self, i):
        when(self.leads[i] and not self.is_shaken)
        self.is_shaken = True

    @timeout(i=Election.Node, after=100)
    def recover(self, i):
        when(self.leads[i] and self.is_shaken)
        self.is_shaken = False

    def is_calm(self):
        return not self.is_shaken

    @temporal
    def calms_down(self):
        return always_eventually(step(f"stumble(i={self.watched})")) | eventually_always(self.is_calm)


class Renewal(Race):
    """Both nodes have the same two durations, but only the watched one takes the longer as a leader."""

    has_renewed = Var(bool)
    has_lapsed = Var(bool)

    @timeout(i=Election.Node, after=lambda m, i: 200 if m.leads[i] == (i == m.watched) else 100)
    def renew(self, i):
        when(self.leads[i] and not self.has_renewed)
        self.has_renewed = True

    @timeout(i=Election.Node, after=150)
    def lapse(self, i):
        when(self.leads[i] and not self.has_renewed)
        self.has_lapsed = True

    @invariant
    def renews_in_time(self):
        return not self.has_lapsed


def assert_violated_for_each_node(cls: type[Race], name: str) -> None:
    for node in range(2):
        request = Request(
            cls(watched=node), properties=[name], prefers_zones=True, history=SearchHistory(has_many_zones=True)
        )
        result = dispatch(request, "explorer")
        assert result.figures.has_zones
        assert result.verdict(name).sign == "✗", node


def test_a_formula_about_the_state_of_one_node() -> None:
    assert_violated_for_each_node(Race, "wins")


def test_a_formula_about_a_step_of_one_node() -> None:
    assert_violated_for_each_node(Reign, "calms down")


def test_an_invariant_about_one_node() -> None:
    assert_violated_for_each_node(Race, "loses")


def test_a_duration_that_depends_on_the_node_and_its_state() -> None:
    assert_violated_for_each_node(Renewal, "renews in time")
