"""Hulls have every run, however often they grow."""

import pytest

from conclave import Election, Param, Var, invariant, timeout, when
from tests.witnesses.marks import marks

pytestmark = [pytest.mark.soundness, pytest.mark.usefixtures("low_thresholds")]


class Beats(Election):
    """The gap between two timers grows by 3 in each round, and reaches 3 100 after more than 1 000 rounds."""

    n = Param(1)
    is_ahead = Var(bool)
    is_far = Var(bool)

    @timeout(by=None, after=10_000)
    def early(self):
        self.is_ahead = True

    @timeout(by=None, after=10_003)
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
