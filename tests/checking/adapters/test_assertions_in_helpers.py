"""To a proof for every n an assertion is a guard, so one that fails is looked for wherever it stands."""

import pytest

from conclave.checking.adapters.every_n.model_errors import find_failed_assertion
from conclave.semantics.requests.request import Request
from tests.random_models import RandomModel

MODEL = """\
from conclave import *
def require(condition):
    assert condition
def require_first(i):
    require(i == 0)
class Checks:
    @staticmethod
    def first(i):
        if i:
            raise ValueError
class M(Election):
    leads = Map(Election.Node, bool)
    @rule(i=Election.Node)
    def go(self, i):
        when(not self.leads[i] and (i == 0 or i > 4))
        {assertion}
        self.leads[i] = True
    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    "assertion", ["def inner(): assert i == 0\n        inner()", "require_first(i)", "Checks.first(i)"]
)
def test_a_failed_assertion_is_found_in_any_helper(assertion: str) -> None:
    assert find_failed_assertion(Request(RandomModel(MODEL.format(assertion=assertion), ()).model())) is not None
