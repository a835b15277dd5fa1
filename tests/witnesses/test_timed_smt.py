"""The encoding with a delay step has every run of the model."""

import pytest

from conclave import (
    ANY,
    Anything,
    Election,
    Map,
    Network,
    Param,
    Range,
    Timer,
    Var,
    fault,
    invariant,
    reachable,
    receive,
    timeout,
    when,
)
from tests.witnesses.borders import Alone, Countdown, Relay, Terms, TwoMessages, TwoRounds, Watchdog
from tests.witnesses.marks import assert_borders, marks

pytestmark = pytest.mark.soundness


class CopiedLease(Election):
    """Node 1 copies the lease, and takes over 100 too early."""

    n = Param(2)
    left = Timer(Election.Node, most=1000)
    stage = Var(Range(3))

    @timeout(after=301)
    def go_on(self):
        when(self.stage < 2)
        if self.stage == 0:
            self.left[0] = 1000
        else:
            self.left[1] = self.left[0]
        self.stage += 1

    def is_leader(self, i):
        return self.left[0] > 0 if i == 0 else self.stage == 2 and self.left[1] <= 100


def test_a_stopped_timer_takes_the_age_of_its_source():
    assert marks(CopiedLease, "uniqueness", engine="bmc", options={"depth": 10}) == "✗"


def test_bmc_has_both_ends_of_a_duration_and_no_delay_before_an_urgent_step():
    assert_borders(Relay, engine="bmc")


def test_each_message_keeps_its_own_age():
    assert_borders(TwoMessages, engine="bmc")


def test_the_phases_of_timers_are_crossed():
    assert marks(Countdown, "may be close", "may be far", engine="bmc") == "✓✓"
    assert marks(Countdown, "never closer or farther", engine="induction") == "✓"


def test_an_outage_goes_on_over_steps():
    assert [marks(TwoRounds, "leader within", engine="bmc", leader_within=limit) for limit in (299, 300)] == ["✗", "✓"]


def test_a_step_fails_only_if_it_is_in_time():
    assert [marks(Watchdog, "no model error", engine="bmc", patience=time) for time in (101, 102)] == ["!", "✓"]


def test_runs_that_a_bound_ends_are_no_proof():
    assert marks(Terms, "stays low", engine="bmc", bounded=True) == "◐"


def test_induction_confirms_the_borders(low_thresholds):
    assert_borders(Relay, engine="induction")


class Share(Alone):
    """The invariant divides by 0 after one step, but only from the second of two initial states."""

    parts = Var(Range(2), initial=1)
    loss = Var(Range(2), initial=Anything)

    @timeout(after=(10_001, 20_000))
    def shrink(self):
        when(self.loss == self.parts)
        self.parts = 0

    @invariant
    def is_defined(self):
        return 6 // self.parts >= 0


def test_a_property_that_fails_to_evaluate_does_not_hold():
    assert marks(Share, "is defined", engine="bmc") == "!"


class ShortReign(Election):
    """Only a tie elects a leader that resigns. The outage after that has no tie, and takes 10 000."""

    n = Param(2)
    net = Network(Election.Node, carries=None)
    stands = Map(Election.Node, bool)
    stage = Var(Range(4))

    @timeout(i=Election.Node, after=(150, 301), random=True)
    def stand(self, i):
        when(self.stage == 0 and not self.stands[i])
        self.stands[i] = True
        self.net.send(i, 1 - i, None)

    @receive(net)
    def hear(self, i, sender, message):
        if self.stage == 0:
            self.stage = 1 if self.stands[i] else 3

    @timeout(after=10_000)
    def go_on(self):
        when(self.stage in (1, 2))
        self.stage += 1

    def is_leader(self, i):
        return i == 0 and self.stage in (1, 3)


def test_a_tie_excuses_only_its_own_outage():
    assert marks(ShortReign, "leader within", engine="bmc", latency=30, slow_links=0, leader_within=400) == "✗"


def test_a_message_that_is_overtaken_keeps_its_age():
    class Unordered(TwoMessages):
        net = Network(Election.Node, carries=bool, capacity=3, order=ANY)

        @reachable
        def may_be_overtaken(self):
            return self.has_second and not self.has_first and self.stage == 3

    assert marks(Unordered, "may be overtaken", "may both be late", "never later", engine="bmc") == "✓✓✓"


def test_a_state_is_quiescent_once_no_timer_runs_and_only_a_fault_is_enabled():
    class Unfollowed(Alone):
        """Its one step takes too long for a search of ticks to stand in."""

        stage = Var(Range(3))

        @timeout(after=(10_001, 20_000))
        def go_on(self):
            when(self.stage == 0)
            self.stage = 1

        def leader_of(self, i):
            return 0 if self.stage == 2 else None

        @fault
        def learn(self):
            when(self.stage == 1)
            self.stage = 2

    assert marks(Unfollowed, "agreement", engine="bmc") == "✗"
