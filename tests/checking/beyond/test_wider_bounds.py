"""A run that violates a property only because a bound was lifted is not reported, and hides no real one."""

import pytest

from conclave import check
from conclave.semantics.results.verdict import Outcome
from tests.language.own_names import define

pytestmark = pytest.mark.soundness

SOURCE = """
from conclave import *

class Ways(Model):
    terms = Param(2)
    term = Var(int)
    way = Var(Optional(Range(4)))

    @rule(way=Range(4))
    def choose(self, way):
        when(self.way is None)
        self.way = way

    @rule
    def count(self):
        when(self.way is not None and self.is_fine())
        within(self.term < self.terms)
        self.term += 1

    def is_fine(self):
        if self.way == {broken_way}:
            return self.term != 6
        return self.term <= self.terms

    @{kind}
    def claim(self):
        return {claim}
"""
CLAIMS = {
    "bad state": ("invariant", "self.is_fine()"),
    "bad prefix": ("temporal", "always(self.is_fine)"),
    "loop": ("temporal", "always_eventually(self.is_fine)"),
}


@pytest.mark.costly
@pytest.mark.parametrize("broken_way", [0, 3, -1])
@pytest.mark.parametrize("shape", CLAIMS)
def test_only_the_way_that_fails_with_any_bound_is_reported(shape, broken_way):
    kind, claim = CLAIMS[shape]
    model = define(SOURCE.format(kind=kind, claim=claim, broken_way=broken_way))["Ways"]
    wide = check(model, terms=8, bounded=True, properties=["claim"], engine="explorer").verdict("claim")
    assert (wide.outcome is Outcome.VIOLATED) == (broken_way >= 0)
    narrow = check(model, properties=["claim"], engine="explorer").verdict("claim")
    assert narrow.outcome is wide.outcome


CLOCK = """
from conclave import *

class Clock(Model):
    end = Param(2 * {stride})
    lease = Param({stride})
    now = Var(int)

    @rule
    def renew(self):
        within({bound})
        self.now += self.lease

    def is_fine(self):
        return {is_fine}

    @{kind}
    def claim(self):
        return {claim}
"""


def clock_verdict(shape, is_fine, stride=1, bound="self.now < self.end"):
    kind, claim = CLAIMS[shape]
    model = define(CLOCK.format(kind=kind, claim=claim, is_fine=is_fine, stride=stride, bound=bound))["Clock"]
    return check(model, properties=["claim"], engine="explorer").verdict("claim")


@pytest.mark.costly
@pytest.mark.parametrize("stride", [10, pytest.param(50, marks=pytest.mark.middle)])
@pytest.mark.parametrize("shape", CLAIMS)
def test_a_number_that_grows_fast_does_not_outrun_the_wider_bound(shape, stride):
    verdict = clock_verdict(shape, "self.now <= self.end", stride, f"self.now + {stride} <= self.end")
    assert verdict.outcome is not Outcome.VIOLATED


@pytest.mark.parametrize("bound", ["self.now + self.lease <= self.end", "self.end - self.lease >= self.now"])
@pytest.mark.parametrize(
    ("is_fine", "outcome"), [("self.now != 5", Outcome.VIOLATED), ("self.now <= self.end", Outcome.HOLDS)]
)
def test_a_parameter_that_tightens_a_bound_keeps_its_value(bound, is_fine, outcome):
    assert clock_verdict("bad state", is_fine, bound=bound).outcome is outcome


@pytest.mark.parametrize("shape", ["bad state", pytest.param("bad prefix", marks=pytest.mark.middle)])
def test_a_spurious_violation_that_hides_a_later_one_leaves_no_proof(shape):
    verdict = clock_verdict(shape, "self.now <= self.end and self.now != 6")
    assert verdict.sign == "◐"


BALLOTS = """
from conclave import *

class Ballots(Election):
    n = Param(2)
    way = Var(Optional(Range(4)))
    highest = Var(int)
    leads = Var(bool)

    @rule(way=Range(4), by=None)
    def choose(self, way):
        when(self.way is None)
        self.way = way

    @rule(ballot=Range(5), by=None)
    def prepare(self, ballot):
        when(self.way is not None and ballot == self.highest + 1 and not self.leads)
        when(self.way != {broken_way} or self.highest < 4)
        within(ballot < 3)
        self.highest = ballot

    @rule
    def win(self):
        when(self.highest in (1, 2, 5) and not self.leads)
        self.leads = True

    def is_leader(self, i):
        return self.leads and i == 0

    def leader_of(self, i):
        return 0 if self.leads else None
"""


@pytest.mark.costly
@pytest.mark.parametrize("broken_way", [0, 3, -1])
@pytest.mark.parametrize("name", ["termination", "no stuck state"])
def test_a_run_that_lacks_ballots_neither_refutes_nor_proves(name, broken_way):
    model = define(BALLOTS.format(broken_way=broken_way))["Ballots"]
    verdict = check(model, properties=[name], engine="explorer").verdict(name)
    is_in_doubt = name == "termination" and broken_way >= 0  # the bounded search itself has runs without progress
    assert verdict.sign in ("?✗" if is_in_doubt else "◐")


RARE = """
from conclave import *

class Rare(Model):
    terms = Param(18)
    term = Var(int)
    way = Var(Optional(Range(30)))

    @rule(way=Range(30))
    def choose(self, way):
        when(self.way is None and self.term == 19)
        self.way = way

    @rule
    def count(self):
        when(self.way is not None or self.term < 19)
        within(self.term < self.terms)
        self.term += 1

    @invariant
    def in_range(self):
        return self.term <= self.terms

    @invariant
    def has_term(self):
        return any(self.term == term for term in range(self.terms + 1))

    def is_fine(self):
        return self.way != {broken_way} or self.term != 20

    @temporal
    def claim(self):
        return always(self.is_fine)
"""


@pytest.mark.parametrize("broken_way", [10, pytest.param(13, marks=pytest.mark.middle)])
def test_spurious_runs_take_no_work_from_another_property(broken_way):
    model = define(RARE.format(broken_way=broken_way))["Rare"]
    assert list(check(model, properties=["claim"], engine="explorer").violated) == ["claim"]
    assert list(check(model, engine="explorer").violated) == ["claim"]
