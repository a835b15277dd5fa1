"""The random runs that look for a leader, if no search has told whether a proof of uniqueness is vacuous."""

import pytest

from conclave import Election, Param, Range, Var, rule, when
from conclave.checking.further.empty_uniqueness import has_leader_in_random_runs


class Slow(Election):
    leads_at = Param(0)
    count = Var(Range(1001))

    @rule()
    def advance(self):
        when(self.count < 1000)
        self.count += 1

    def is_leader(self, i):
        return i == 0 and self.count == self.leads_at


@pytest.mark.middle
@pytest.mark.parametrize(("step", "is_found"), [(1000, True), (1001, False)])
def test_a_late_leader_is_found(step, is_found):
    assert has_leader_in_random_runs(Slow(n=2, leads_at=step)) is is_found
