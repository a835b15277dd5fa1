"""Only what carries over from a variant changes a verdict."""

import pytest

from conclave import (
    EF,
    Election,
    Param,
    Range,
    Var,
    atom,
    check,
    invariant,
    leads_to,
    reachable,
    rule,
    temporal,
    timeout,
    when,
)
from tests.witnesses.borders import Alone, Terms
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness


class Renewal(Election):
    """Both timers run on one clock, so the lease lapses at no rate. With widened durations, it may."""

    n = Param(1)
    has_renewed = Var(bool)
    has_lapsed = Var(bool)

    @timeout(i=Election.Node, after=900)
    def renew(self, i):
        when(not self.has_renewed)
        self.has_renewed = True

    @timeout(i=Election.Node, after=1000)
    def lapse(self, i):
        when(not self.has_renewed)
        self.has_lapsed = True

    def is_leader(self, i):
        return self.has_renewed

    def leader_of(self, i):
        return 0 if self.has_renewed else None

    @reachable
    def lapses(self):
        return self.has_lapsed

    @temporal
    def can_lapse(self):
        return EF(atom(lambda m: m.has_lapsed, "lapsed"))


def test_a_run_of_widened_durations_is_no_witness():
    assert marks(Renewal, "lapses", drift_rate="10%") in ("?", "✗")


def test_widened_durations_do_not_prove_that_a_run_exists():
    assert marks(Renewal, "can lapse", drift_rate="10%", resolution=100) in ("?", "✗")


def test_widened_zones_prove_what_all_runs_do_and_bound_the_failover():
    run = check(Renewal, properties=["no dead end", "recovery"], drift_rate="10%", threads=1)
    assert [verdict.sign for verdict in run.verdicts] == ["✓"] * 3
    assert str(run.failover) == "at most 1000"


class Retries(Alone):
    """A timeout expires early as long as ``answer`` is enabled. The first search allows that only once."""

    tries = Var(Range(4))
    is_answered = Var(bool)

    @rule
    def answer(self):
        when(not self.is_answered)
        self.is_answered = True

    @timeout(i=Election.Node)
    def retry(self, i):
        when(not self.is_answered and self.tries < 3)
        self.tries += 1

    @invariant
    def is_patient(self):
        return self.tries < 3


def test_a_run_of_a_variant_refutes_only_its_own_property():
    assert marks(Retries, "is patient", "uniqueness") == "✗✓"


def test_a_model_error_of_a_variant_is_reported_unasked():
    class Failing(Retries):
        @rule
        def give_up(self):
            when(self.tries == 3)
            assert self.is_answered

    for engine in ("explorer", "induction"):
        run = check(Failing, properties="uniqueness", engine=engine, threads=1)
        assert "!" in [verdict.sign for verdict in run.verdicts], engine


def test_a_bound_limits_a_proof_and_refutes_no_goal():
    class Climbing(Terms):
        @reachable
        def gets_high(self):
            return self.term == 1_000_000

    assert marks(Climbing, "stays low", "gets high") == "◐?"


def test_the_explorer_tells_that_the_proof_of_another_engine_is_vacuous():
    class Unanimous(Election):
        """An election needs both nodes, so no leader is owed after a crash."""

        n = Param(2)
        is_elected = Var(bool)

        @rule
        def elect(self):
            when(not self.is_elected)
            self.is_elected = True

        def can_elect(self):
            return self.alive[0] and self.alive[1]

        def is_leader(self, i):
            return i == 0 and self.is_elected

    assert marks(Unanimous, "recovery", engine="induction", crashes=1) == "○"


class Lapsing(Election):
    """A lease is renewed 1% before it lapses. That is always in time if one clock measures both."""

    n = Param(2)
    watcher = Param(0)
    is_renewed = Var(bool)
    is_lapsed = Var(bool)

    @timeout(i=Election.Node, after=99)
    def renew(self, i):
        when(i == 0 and not self.is_renewed)
        self.is_renewed = True

    @timeout(i=Election.Node, after=100)
    def lapse(self, i):
        when(i == self.watcher and not self.is_renewed)
        self.is_lapsed = True

    def is_leader(self, i):
        return i == 0 and self.is_renewed

    @temporal
    def is_repaired(self):
        return leads_to(atom(lambda m: m.is_lapsed, "lapsed"), atom(lambda m: m.is_renewed, "renewed"))


def test_only_real_rates_show_that_a_proof_is_not_vacuous():
    assert [marks(Lapsing, "is repaired", drift_rate="5%", watcher=node) for node in (0, 1)] == ["○", "✓"]


def test_only_real_steps_of_drift_show_that_a_proof_is_not_vacuous(low_thresholds):
    assert [marks(Lapsing, "is repaired", drift=2, watcher=node) for node in (0, 1)] == ["○", "✓"]
