"""Widened durations stand for drifting clocks only if they have all their runs."""

import pytest

from conclave import (
    UNLIMITED,
    Election,
    Instant,
    Map,
    Network,
    Optional,
    Param,
    Timer,
    Var,
    always,
    check,
    invariant,
    override,
    receive,
    rule,
    step,
    temporal,
    timeout,
    when,
)
from tests.witnesses.marks import marks

pytestmark = [pytest.mark.soundness, pytest.mark.usefixtures("low_thresholds")]


class TwoTimers(Election):
    """Node 0 leads for 29, and node 1 waits for 30, so a drift of 2 lets both lead."""

    n = Param(2)
    left = Timer(Election.Node, most=30)
    has_begun = Var(bool)

    @timeout(i=Election.Node, after=25)
    def begin(self, i):
        when(i == 0 and not self.has_begun)
        self.has_begun = True
        self.left[0] = 29
        self.left[1] = 30

    def is_leader(self, i):
        return self.left[0] > 0 if i == 0 else self.has_begun and self.left[1] == 0


def test_a_timer_drifts_too():
    assert marks(TwoTimers, "uniqueness", drift=2) == "✗"


class Handover(Election):
    """Node 0 steps down after ``lease`` on its clock, and node 1 takes over after ``wait`` on its own."""

    n = Param(2)
    lease = Param(23)
    wait = Param(30)
    leads = Map(Election.Node, bool, initial=lambda m: [True, False])

    @timeout(i=Election.Node, after=lease)
    def step_down(self, i):
        when(i == 0 and self.leads[0])
        self.leads[0] = False

    @timeout(i=Election.Node, after=wait)
    def take_over(self, i):
        when(i == 1 and not self.leads[1])
        self.leads[1] = True

    def is_leader(self, i):
        return self.leads[i]


def test_the_whole_budget_counts():
    assert [marks(Handover, "uniqueness", drift=drift) for drift in (6, 7)] == ["✓", "✗"]


def test_an_unlimited_budget_is_not_widened():
    assert marks(Handover, "uniqueness", drift=UNLIMITED) == "✗"


def test_the_whole_budget_prolongs_an_outage():
    assert marks(Handover, "leader within", drift=4, leader_within=10) == "✗"


def test_a_model_may_change_what_drift_costs():
    class Free(Handover):
        @override
        def spend_drift(self, ticks):
            pass

    assert marks(Free, "uniqueness", drift=1) == "✗"


def test_a_helper_may_read_the_drift():
    def has_drifted(model):
        return model.drifted() > 0

    class Observing(Handover):
        @invariant
        def is_exact(self):
            return not has_drifted(self)

    assert marks(Observing, "is exact", drift=1) == "✗"


def test_a_formula_may_name_a_step_of_drift():
    class Naming(Handover):
        @temporal
        def gains_nothing(self):
            return always(~step("gain_tick(i=1)"))

    assert marks(Naming, "gains nothing", drift=1) == "✗"


def test_one_clock_is_slow_while_the_other_is_fast():
    """900 / 0.9 = 1100 / 1.1"""
    found = [marks(Handover, "uniqueness", drift_rate="10%", lease=900, wait=wait) for wait in (1100, 1101)]
    assert found == ["✗", "✓"]


def test_the_clock_of_the_environment_has_a_rate_too():
    class Expiring(Handover):
        @timeout(after=1100)
        def promote(self):
            when(not self.leads[1])
            self.leads[1] = True

    assert marks(Expiring, "uniqueness", drift_rate="10%", lease=900, wait=2000) == "✗"


class Grant(Election):
    """Like ``Handover`` with a lease of 900, by a ``Timer`` for each node."""

    n = Param(2)
    wait = Param(1100)
    left = Timer(Election.Node, most=2000)
    has_begun = Var(bool)

    @rule
    def begin(self):
        when(not self.has_begun)
        self.has_begun = True
        self.left[0] = 900
        self.left[1] = self.wait

    def is_leader(self, i):
        return self.left[0] > 0 if i == 0 else self.has_begun and self.left[1] == 0


def test_timers_have_the_rates_of_their_nodes():
    assert [marks(Grant, "uniqueness", drift_rate="10%", wait=wait) for wait in (1095, 1105)] == ["✗", "✓"]


def test_the_order_of_two_timers_is_not_kept_if_they_drift_apart():
    class Comparing(Grant):
        @invariant
        def keeps_order(self):
            return self.left[0] < 500 or self.left[0] <= self.left[1]

    assert marks(Comparing, "keeps order", drift_rate="10%", wait=910) in ("?", "✗")


class SharedStamp(Election):
    """Either node notes the end of its lease in one variable. On a slow clock, its 900 take up to 1000."""

    n = Param(2)
    wait = Param(1100)
    holder = Var(Optional(Election.Node))
    until = Var(Instant)
    is_over = Var(bool)

    @rule(i=Election.Node)
    def acquire(self, i):
        when(self.holder is None)
        self.holder = i
        self.until = self.monotonic(i) + 900

    @timeout(after=wait)
    def expire(self):
        when(self.holder is not None and not self.is_over)
        self.is_over = True

    def is_leader(self, i):
        return self.monotonic(i) < self.until if self.holder == i else self.is_over


def test_an_instant_ages_on_the_clock_that_it_was_read_from():
    assert [marks(SharedStamp, "uniqueness", drift_rate="10%", wait=wait) for wait in (1095, 1105)] == ["✗", "✓"]


def test_an_unknown_with_drifting_timers_names_what_zones_cannot_search():
    class Selective(Grant):
        latency = Param(10)
        net = Network(Election.Node, carries=bool)

        @timeout(after=100)
        def greet(self):
            when(not self.has_begun)
            self.has_begun = True
            self.net.send(0, 1, True)
            self.net.send(0, 1, False)

        @receive(net)
        def take(self, i, sender, message):
            when(message)

    run = check(Selective, properties=["uniqueness"], drift_rate="1%", order="any", slow_links=2, threads=1)
    assert "test it with if instead of when" in run.verdict("uniqueness").reason
