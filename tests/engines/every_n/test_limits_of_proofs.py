"""A bound on an ``int`` does not limit a proof for every n, whatever faults do to the links."""

import pytest

from benchmarks.drafts.tally import Tally
from conclave.engines.every_n.coverage import Coverage
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.semantics.results.limits import WITHOUT_MODEL_ERRORS

pytestmark = pytest.mark.soundness


@pytest.mark.parametrize("fault", ["crashes", "losses", "partitions"])
def test_a_fault_adds_no_horizon(fault):
    model = Tally(fixed=True, **{fault: 1})
    assert Coverage(model, translate_rules(model), []).limits() == (WITHOUT_MODEL_ERRORS,)
