"""With a ``Timer`` or an ``Instant``, formulas agree with the ordinary search to the unit."""

from itertools import product
from random import Random

import pytest

from conclave import START, Election, Instant, Param, Range, Timer, Var, check, find_settings, rule, timeout, when
from conclave.base.errors import InternalError
from conclave.engines.settings.confirmation import existing_point
from conclave.engines.settings.failover import Case, Failover
from conclave.engines.settings.lattice import Lattice
from conclave.engines.settings.polytope import Face, Polytope, satisfies
from conclave.semantics.results.verdict import Outcome

pytestmark = pytest.mark.soundness

NO_LIMIT = 10**10


class Renewed(Election):
    """A lease of 100 is renewed while it is valid, so after 99 at the latest. The last one is valid for 99, too."""

    n = Param(2)
    patience = Param(300)
    renewals = Param(1)

    until = Var(Instant, initial=START + 100)
    count = Var(Range(4))
    has_taken_over = Var(bool)

    @rule
    def renew(self):
        when(self.is_leader(0) and self.count < self.renewals)
        self.until = self.now(0) + 100
        self.count += 1

    @timeout(after=patience)
    def take_over(self):
        when(not self.has_taken_over)
        self.has_taken_over = True

    def is_leader(self, i):
        return self.has_taken_over if i else self.now(i) < self.until


class RenewedTimer(Renewed):
    left = Timer(most=100, initial=100)

    @rule
    def renew(self):
        when(self.is_leader(0) and self.count < self.renewals)
        self.left = 100
        self.count += 1

    def is_leader(self, i):
        return self.has_taken_over if i else self.left > 0


class Halved(Renewed):
    @timeout(after=Renewed.patience / 2)
    def take_over(self):
        when(not self.has_taken_over)
        self.has_taken_over = True


class Booting(Election):
    """A node leads after ``boot``, or 200 after a request, which it may make up to the time 99."""

    n = Param(2)
    boot = Param(500)

    stage = Var(Range(3))
    asked_at = Var(Instant)

    @timeout(after=boot)
    def start(self):
        when(self.stage == 0)
        self.stage = 2

    @rule
    def ask(self):
        when(self.stage == 0 and self.now(0) < START + 100)
        self.stage = 1
        self.asked_at = self.now(0)

    @rule(prompt=True)
    def confirm(self):
        when(self.stage == 1 and self.now(0) - self.asked_at >= 200)
        self.stage = 2

    def is_leader(self, i):
        return i == 0 and self.stage == 2


@pytest.mark.costly
@pytest.mark.parametrize(("model", "renewals"), [(Renewed, 1), (RenewedTimer, 3)])
def test_each_renewal_comes_a_unit_before_the_expiry(model, renewals) -> None:
    found = find_settings(model, renewals=renewals, patience=(50, 500), seconds=NO_LIMIT)
    last_valid = 99 * (renewals + 1)
    assert (found.is_exact, found.formula) == (True, f"patience > {last_valid}")
    assert found.room == {"patience": found.formula}
    assert found.outcome_at(patience=last_valid + 0.5) is Outcome.UNKNOWN
    assert found.shares[Outcome.UNKNOWN] == 0


def test_a_halved_parameter_is_even() -> None:
    found = find_settings(Halved, patience=(101, 999), seconds=NO_LIMIT)
    assert found.requirements == ("patience is a multiple of 2",)
    outcomes = [found.outcome_at(patience=value) for value in (396, 397, 398)]
    assert outcomes == [Outcome.VIOLATED, Outcome.UNKNOWN, Outcome.HOLDS]


def test_each_term_of_a_failover_is_the_figure_of_a_check() -> None:
    failover = find_settings(Booting, boot=(100, 600), seconds=NO_LIMIT).failover
    assert failover.text == "max(boot, 299)"
    assert check(Booting, boot=200, properties=["recovery"]).failover.time == 299


def test_a_wrong_term_far_from_the_own_setting_is_noticed(monkeypatch) -> None:
    wrong = Failover((Case(((0, 1),), ()), Case(((298, 0),), ())), is_exact=True, is_bounded=False)
    monkeypatch.setattr("conclave.checking.settings.answer.longest_failover", lambda *_: wrong)
    with pytest.raises(InternalError, match="exceeds its formula"):
        find_settings(Booting, boot=(100, 600), seconds=NO_LIMIT)


@pytest.mark.parametrize("steps", [(1, 1), (2, 3)])
def test_a_lattice_agrees_with_the_list_of_its_points(steps) -> None:
    random = Random(0)
    lattice = Lattice(steps)
    points = [*product([1], *(range(0, 13, step) for step in steps))]
    for _ in range(150):
        constant = random.randint(-20, 20)
        a, b = random.randint(1, 12), random.randint(-12, -1)
        strip = Face((constant, a, b), random.random() < 0.5), Face((random.randint(0, 3) - constant, -a, -b))
        inside = [point for point in points if satisfies(point, strip)]
        for same in ([*map(lattice.tightened, strip)], lattice.with_round_numbers(strip)):
            assert [point for point in points if satisfies(point, same)] == inside
        if polytope := Polytope.box([(0, 12)] * 2).meet(strip):
            assert existing_point(polytope, lattice) in (inside or [None])
