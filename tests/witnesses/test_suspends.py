"""A suspend of 1000 stops the clocks of its node, which zones follow by postponing its timers."""

import pytest

from conclave import START, Election, Param, Var, invariant, reachable, restart_timer, rule, timeout, when
from tests.witnesses.marks import assert_borders

pytestmark = pytest.mark.soundness

SUSPEND = {"suspends": 1, "suspend_length": 1000}


class Host(Election):
    n = Param(1)
    claims = ()

    def age(self):
        return self.now(0) - START

    def is_leader(self, i):
        return True


class Alarm(Host):
    """It rings at 100 to 120, or 1000 later."""

    @timeout(i=Election.Node, after=(100, 120))
    def ring(self, i):
        when(not self.has_rung)
        self.has_rung = True
        self.is_off = not (100 <= self.age() <= 120 or 1100 <= self.age() <= 1120)
        self.is_earliest = self.age() == 1100
        self.is_latest = self.age() == 1120

    has_rung = Var(bool)
    is_off = Var(bool)
    is_earliest = Var(bool)
    is_latest = Var(bool)

    @invariant
    def never_off(self):
        return not self.is_off

    @reachable
    def may_be_earliest(self):
        return self.is_earliest

    @reachable
    def may_be_latest(self):
        return self.is_latest


def test_a_suspend_postpones_both_ends_of_a_duration():
    assert_borders(Alarm, **SUSPEND)


class LateAlarm(Host):
    """Its timer starts at 50, or when the host wakes up, at 1000 to 1050. So it rings at 150, or at 1100 to 1150."""

    is_set = Var(bool)
    has_rung = Var(bool)
    is_off = Var(bool)
    is_earliest = Var(bool)

    @timeout(after=50)
    def set(self):
        when(not self.is_set)
        self.is_set = True
        self.on_set()

    def on_set(self):
        pass

    def runs(self):
        return self.is_set

    @timeout(i=Election.Node, after=100)
    def ring(self, i):
        when(self.runs() and not self.has_rung)
        self.has_rung = True
        self.is_off = not (self.age() == 150 or 1100 <= self.age() <= 1150)
        self.is_earliest = self.age() == 1100

    @invariant
    def never_off(self):
        return not self.is_off

    @reachable
    def may_be_earliest(self):
        return self.is_earliest


def test_a_timer_that_starts_in_a_suspend_counts_from_its_end():
    assert_borders(LateAlarm, **SUSPEND)


class RestartedAlarm(LateAlarm):
    """Its timer runs from 0, and starts anew at 50."""

    def runs(self):
        return True

    def on_set(self):
        restart_timer(self.ring, 0)

    never_off = LateAlarm.never_off
    may_be_earliest = LateAlarm.may_be_earliest


def test_a_restart_forgets_that_a_timer_was_postponed():
    assert_borders(RestartedAlarm, **SUSPEND)


class InterruptedAlarm(LateAlarm):
    """The wall clock stops its timer at 40, and starts it at 50."""

    def runs(self):
        return not 40 <= self.age() < 50

    never_off = LateAlarm.never_off
    may_be_earliest = LateAlarm.may_be_earliest


def test_so_does_a_guard_that_fails_as_time_passes():
    assert_borders(InterruptedAlarm, **SUSPEND)


class Snooze(Host):
    """Its second ring comes at 200 or 1200: the suspend postpones only one of the two."""

    has_rung = Var(bool)
    is_done = Var(bool)
    is_off = Var(bool)
    is_late = Var(bool)

    @timeout(i=Election.Node, after=100)
    def ring(self, i):
        when(not self.is_done)
        self.is_done = self.has_rung
        self.has_rung = True
        self.is_off = self.is_done and self.age() != 200 and self.age() != 1200
        self.is_late = self.age() == 1200

    @invariant
    def never_off(self):
        return not self.is_off

    @reachable
    def may_be_late(self):
        return self.is_late


def test_so_does_an_expiry():
    assert_borders(Snooze, **SUSPEND)


class Stopwatch(Host):
    """The monotonic clock lags by the suspends that have ended, and shows one reading throughout a suspend."""

    has_seen_late = Var(bool)

    @rule(i=Election.Node, prompt=True)
    def look(self, i):
        when(not self.has_seen_late and self.uptime() >= 10)
        self.has_seen_late = True

    def uptime(self):
        return self.monotonic(0) - START

    @invariant
    def never_late_unseen(self):
        return self.uptime() <= 10 or self.has_seen_late

    @invariant
    def never_before_start(self):
        return self.uptime() >= 0

    @invariant
    def never_more_than_two_behind(self):
        return self.uptime() >= 10 or self.age() < 2010

    @reachable
    def may_be_two_behind(self):
        return self.uptime() < 10 and self.age() == 2009


def test_a_monotonic_clock_stands_still_and_suspends_add_up():
    assert_borders(Stopwatch, suspends=2, suspend_length=1000)


class Neighbors(Host):
    """Only one of two hosts is suspended, so the other one rings at 100."""

    n = Param(2)
    has_rung = Var(bool)

    @timeout(i=Election.Node, after=100)
    def ring(self, i):
        self.has_rung = True

    @invariant
    def never_silent(self):
        return self.has_rung or self.age() <= 100


def test_a_suspend_stops_no_other_clock():
    assert_borders(Neighbors, **SUSPEND)
