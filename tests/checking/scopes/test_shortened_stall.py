"""A shortened stall is relative to the default one, which differs between the copies of a model."""

from fractions import Fraction

import pytest

from conclave.checking.scopes.sequence import EasierScope
from conclave.language.data.variant import copy_model
from conclave.language.timeouts.timing import timing_of
from conclave.models.raft_timed import RaftTimed
from conclave.semantics.requests.questions import longest_stall, with_finer_tick

pytestmark = pytest.mark.soundness


def shortened(rate):
    model = RaftTimed(n=2, shortest=1000, longest=2000, latency=5, drift_rate=rate)
    return EasierScope({"longest_stall": 5}).model(model)


@pytest.mark.parametrize("rate", [0, Fraction(1, 100)])
def test_near_ties_keep_it(rate):
    assert longest_stall(with_finer_tick(shortened(rate), Fraction(1, 100))) == 5


@pytest.mark.parametrize("changes", [{"resolution": Fraction(1, 100)}, {"drift_rate": 0}, {"longest": 1500}])
def test_it_lasts_at_least_a_tick_in_any_copy(changes):
    copy = copy_model(shortened(Fraction(1, 100)), parameters=changes)
    assert timing_of(copy).longest_stall >= 1
