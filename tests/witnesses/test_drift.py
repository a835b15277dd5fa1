"""Widened durations stand for drifting clocks only if they have all their runs."""

import pytest

from conclave import Election, Param, Timer, Var, timeout, when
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
