"""The phases of timers and instants keep all that a comparison can tell."""

import pytest

from conclave import (
    Election,
    Instant,
    Map,
    Optional,
    Param,
    Range,
    Timer,
    Var,
    invariant,
    reachable,
    rule,
    timeout,
    when,
)
from tests.witnesses.borders import Alone, Countdown
from tests.witnesses.marks import assert_borders, marks

pytestmark = pytest.mark.soundness


class RowWithWitness(Election):
    """The lease has no margin for a skew. Node 2 never competes, and never reads its clock."""

    n = Param(3)
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(4000, 5000))
    def acquire(self, i):
        if i < 2 and self.now(i) >= self.expires_at:
            self.expires_at = self.now(i) + 15000
            self.until[i] = self.expires_at

    def is_leader(self, i):
        return i < 2 and self.now(i) < self.until[i]


def test_a_clock_that_is_never_read_leaves_the_others_their_offsets():
    assert marks(RowWithWitness, "uniqueness", skew=1) == "✗"


def test_the_difference_of_two_timers_is_kept():
    assert_borders(Countdown)


class Moments(Alone):
    """Each goal holds for one value of a timer, and no other comparison is near that value."""

    left = Timer(most=1000)
    stopped = Timer(most=1000)
    copy = Timer(most=1000)
    stage = Var(Range(3))

    @timeout(after=100)
    def go_on(self):
        when(self.stage < 2)
        if self.stage == 0:
            self.left = 1000
            self.stopped = 10
        else:
            self.copy = max(self.left - 850, 0)
        self.stage += 1

    @reachable
    def may_be_equal(self):
        return self.left == 800

    @reachable
    def may_be_between(self):
        return 699 < self.left < 701

    @reachable
    def may_have_a_multiple(self):
        return 1799 <= 3 * self.left <= 1801

    @reachable
    def may_have_an_offset_of_the_state(self):
        return self.left + 7 * self.stage == 514

    @reachable
    def may_be_chosen(self):
        return (self.copy if self.stage == 1 else self.left) == 400

    @reachable
    def may_differ_from_a_stopped_timer(self):
        return self.left - self.stopped == 300

    @reachable
    def may_be_copied_with_an_offset(self):
        return self.copy == 20 and self.left == 870

    @invariant
    def never_outlives_its_offset(self):
        return self.left > 850 or self.copy == 0


def test_each_kind_of_comparison_has_its_cuts():
    assert_borders(Moments)


class Window(Alone):
    """A timer passes from 200 to 0, and nothing but the code of a subclass looks at it."""

    left = Timer(most=200)
    stage = Var(Range(3))

    @rule
    def begin(self):
        when(self.stage == 0)
        self.left = 200
        self.stage = 1

    @reachable
    def is_seen(self):
        return self.stage == 2


def test_an_assertion_has_its_cuts():
    class Asserting(Window):
        @rule
        def look(self):
            assert self.left != 77

    assert marks(Asserting, "no model error") == "!"


def test_an_assignment_has_its_cuts():
    class Assigning(Window):
        @rule
        def look(self):
            when(self.stage == 1)
            self.stage = 2 if self.left == 77 else 1

    assert marks(Assigning, "is seen") == "✓"


def test_a_timeout_begins_again_after_a_phase_has_stopped_it():
    class Waiting(Window):
        """The first window is too short. The second opens at 100, so the timeout expires at 60."""

        @timeout(after=40)
        def look(self):
            when(self.stage == 1 and (self.left > 170 or 0 < self.left <= 100))
            self.stage = 2

        @invariant
        def is_on_time(self):
            return self.left <= 60 if self.stage == 2 else self.stage == 0 or self.left >= 60

    assert marks(Waiting, "is seen", "is on time") == "✓✓"


def test_a_timer_that_is_used_as_a_number_has_all_its_values():
    class Storing(Window):
        noted = Var(Range(201))

        @timeout(after=23)
        def look(self):
            when(self.stage == 1)
            self.noted = self.left
            self.stage = 2

        @reachable
        def is_noted(self):
            return self.noted == 177

    assert marks(Storing, "is noted") == "✓"


class Stamps(Alone):
    """A timestamp is taken at 100 to 200. After as long again, it is copied with 500 added."""

    first = Var(Optional(Instant))
    second = Var(Instant)
    stage = Var(Range(3))

    @timeout(i=Election.Node, after=(100, 200))
    def go_on(self, i):
        when(self.stage < 2)
        if self.first is None:
            self.first = self.now(i)
        else:
            self.second = self.first + 500
        self.stage += 1

    @reachable
    def may_be_copied_early(self):
        return self.second - self.now(0) == 400

    @reachable
    def may_be_copied_late(self):
        return self.first is not None and self.second == 0 and self.now(0) - self.first == 200

    @reachable
    def may_be_long_ago(self):
        return self.now(0) - self.second == 5000

    @invariant
    def never_earlier(self):
        return self.second - self.now(0) <= 400

    @invariant
    def never_apart(self):
        return self.first is None or self.stage < 2 or self.second - self.first == 500


def test_a_copy_of_an_instant_keeps_its_age():
    assert_borders(Stamps)
