"""Hulls have every run, however often they grow."""

import pytest

from conclave import (
    Election,
    Param,
    Range,
    Var,
    atom,
    eventually,
    invariant,
    leads_to,
    reachable,
    temporal,
    timeout,
    when,
)
from tests.witnesses.marks import marks

pytestmark = [pytest.mark.soundness, pytest.mark.usefixtures("low_thresholds")]


class Beats(Election):
    """The gap between two timers grows by 3 in each round, and reaches 3 100 after more than 1 000 rounds."""

    n = Param(1)
    period = Param(10_000)
    is_ahead = Var(bool)
    is_far = Var(bool)

    @timeout(by=None, after=period)
    def early(self):
        self.is_ahead = True

    @timeout(by=None, after=period + 3)
    def late(self):
        self.is_ahead = False

    @timeout(by=None, after=3_100)
    def notice(self):
        when(self.is_ahead)
        self.is_far = True

    def is_leader(self, i):
        return True

    @invariant
    def stay_close(self):
        return not self.is_far


def test_a_hull_that_keeps_growing_is_not_final():
    assert marks(Beats, "stay close") == "✗"


class Detour(Beats):
    """Beside the beats, a window is open from 100 to 110, or from 180 to 190. Its hull is also open at 150."""

    period = Param(300)
    probe_at = Param(150)
    stage = Var(Range(5))
    is_probed = Var(bool)
    is_hit = Var(bool)

    @timeout(is_direct=bool, after=10)
    def choose(self, is_direct):
        when(self.stage == 0)
        self.stage = 2 if is_direct else 1

    @timeout(after=lambda m: (1, 80, 90, 10, 1)[m.stage])
    def go_on(self):
        when(0 < self.stage < 4)
        self.stage += 1

    @timeout(after=probe_at)
    def probe(self):
        when(not self.is_probed)
        self.is_probed = True
        self.is_hit = self.stage == 3

    @reachable
    def hit(self):
        return self.is_hit

    @invariant
    def is_missed(self):
        return not self.is_hit

    @temporal
    def probe_comes(self):
        return eventually(atom(lambda m: m.is_probed, "probed"))

    @temporal
    def miss_comes(self):
        return eventually(atom(lambda m: m.is_probed and not m.is_hit, "missed"))

    @temporal
    def hit_is_followed(self):
        return leads_to(atom(lambda m: m.is_hit, "hit"), atom(lambda m: m.stage == 4, "closed"))


def test_a_state_that_only_a_hull_has_is_no_witness_and_no_occasion():
    assert marks(Detour, "hit", "is missed", "miss comes") == "✗✓✓"
    assert marks(Detour, "probe comes", "hit is followed") == "✓○"


def test_a_quiescent_state_that_only_a_hull_has_is_no_occasion():
    class Stopping(Detour):
        @timeout(after=300)
        def early(self):
            when(not self.is_hit)
            self.is_ahead = True

        @timeout(after=303)
        def late(self):
            when(not self.is_hit)
            self.is_ahead = False

        def leader_of(self, i):
            return 0

    assert marks(Stopping, "agreement") == "○"


def test_a_hull_has_both_zones_that_it_joins():
    assert [marks(Detour, "is missed", probe_at=time) for time in (100, 190)] == ["✗", "✗"]


class FailingBeats(Beats):
    @timeout(after=31)
    def complain(self):
        when(self.is_ahead)
        assert not self.is_ahead


def test_hulls_that_a_model_error_stops_prove_nothing():
    assert marks(FailingBeats, "no model error", "stay close") == "!?"
