"""A tile has only settings at which its proof stands."""

from itertools import product

import pytest

from conclave import (
    Param,
    Range,
    Timer,
    Var,
    find_settings,
    invariant,
    rule,
    timeout,
    when,
)
from tests.witnesses.borders import Alone, Terms, TwoMessages, Watchdog

pytestmark = [pytest.mark.soundness, pytest.mark.usefixtures("low_thresholds")]


def test_a_model_error_stays_disabled():
    safe = find_settings(Watchdog, work=(10, 100), patience=(10, 1000))
    assert [safe.outcome_at(work=50, patience=patience).value for patience in (50, 51)] == ["model error", "holds"]


def assert_safe_exactly_if(is_safe, model, name: str, **parameters) -> None:
    """Compare the formula with a condition, at each whole setting of the ranges."""
    safe = find_settings(model, properties=name, **parameters)
    for values in product(*(range(int(low), int(high) + 1) for low, high in safe.box.values())):
        setting = dict(zip(safe.box, values, strict=True))
        assert safe.outcome_at(**setting).value == ("holds" if is_safe(**setting) else "violated"), setting


class Chain(Alone):
    """Two tasks, with an urgent step between them, take from a + b to 2a + 2b. An alarm rings at c."""

    a = Param(2)
    b = Param(2)
    c = Param(12)
    stage = Var(Range(4))
    has_rung = Var(bool)

    @timeout(after=(a, 2 * a))
    def first(self):
        when(self.stage == 0)
        self.stage = 1

    @rule(prompt=True)
    def hand_over(self):
        when(self.stage == 1)
        self.stage = 2

    @timeout(after=(b, 2 * b))
    def second(self):
        when(self.stage == 2)
        self.stage = 3

    @timeout(after=c)
    def ring(self):
        when(not self.has_rung)
        self.has_rung = True

    @invariant
    def ends_before(self):
        return self.stage == 3 or not self.has_rung

    @invariant
    def ends_after(self):
        return self.stage < 3 or self.has_rung


def test_upper_bounds_add_up():
    assert_safe_exactly_if(lambda a, b, c: 2 * a + 2 * b < c, Chain, "ends before", a=(1, 4), b=(1, 4), c=(1, 14))


def test_lower_bounds_add_up():
    assert_safe_exactly_if(lambda a, b, c: a + b > c, Chain, "ends after", a=(1, 4), b=(1, 4), c=(1, 14))


def test_each_way_into_a_zone_limits_the_tile():
    class Shortcut(Chain):
        @timeout(after=3)
        def skip(self):
            when(self.stage == 0)
            self.stage = 2

    assert_safe_exactly_if(lambda a, b, c: min(a, 3) + b > c, Shortcut, "ends after", a=(1, 6), b=(1, 4), c=(1, 9))


def test_a_message_has_its_deadline():
    assert_safe_exactly_if(lambda latency: latency < 51, TwoMessages, "never later", latency=(1, 70))


class Leased(Alone):
    """A lease of 30 is taken, and released after two tasks."""

    a = Param(5)
    b = Param(5)
    left = Timer(most=30)
    stage = Var(Range(4))

    @timeout(after=lambda m: m.a if m.stage == 1 else m.b)
    def go_on(self):
        when(self.stage < 3)
        if self.stage == 0:
            self.left = 30
        self.stage += 1

    @invariant
    def is_covered(self):
        return self.stage in (0, 3) or self.left > 0

    @invariant
    def is_used_up(self):
        return self.stage < 3 or self.left <= 10


def test_a_phase_ends_before_the_steps_of_its_instant():
    assert_safe_exactly_if(lambda a, b: a + b < 30, Leased, "is covered", a=(1, 25), b=(1, 25))
    assert_safe_exactly_if(lambda a, b: a + b >= 20, Leased, "is used up", a=(1, 25), b=(1, 25))


def test_a_tile_names_the_bound_that_cuts_off_a_step():
    assert find_settings(Terms, properties="stays low", period=(50, 200)).bounded_by


class Laps(Alone):
    """A lap takes ``lap``, and the next begins at once. The hull of its location grows until the alarm at 40."""

    lap = Param(2)
    patience = Param(9)
    has_rung = Var(bool)
    has_stopped = Var(bool)
    is_late = Var(bool)

    @timeout(after=(1, lap))
    def run(self):
        when(not self.has_stopped)
        self.has_stopped = self.has_rung

    @timeout(after=lambda m: m.patience if m.has_rung else 40)
    def ring(self):
        when(not self.has_stopped)
        self.is_late = self.has_rung
        self.has_rung = True

    @invariant
    def stops_in_time(self):
        return not self.is_late


def test_a_widened_hull_gives_a_tile():
    assert_safe_exactly_if(lambda lap, patience: lap < patience, Laps, "stops in time", lap=(2, 5), patience=(1, 9))
