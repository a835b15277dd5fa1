"""The phases of timers and instants keep all that a comparison can tell."""

import pytest

from conclave import Election, Instant, Map, Param, Var, timeout
from tests.witnesses.marks import marks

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
