"""The encoding with a delay step has every run of the model."""

import pytest

from conclave import Election, Param, Range, Timer, Var, timeout, when
from tests.witnesses.marks import marks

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
