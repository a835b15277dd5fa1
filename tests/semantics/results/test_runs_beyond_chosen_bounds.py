"""Only the explorer bounds a number by itself, so another engine may find a run beyond that bound."""

import pytest

from conclave import Election, Param, Var, check, rule
from conclave.base.errors import InternalError
from conclave.semantics.results.merging import merge

pytestmark = pytest.mark.soundness


class Standby(Election):
    patience = Param(1000)
    misses = Var(int)

    @rule
    def miss(self):
        self.misses += 1

    def is_leader(self, i):
        return i == 0 or self.misses * 50 >= self.patience


def uniqueness(**options):
    return check(Standby, n=2, properties="uniqueness", **options)


def test_a_run_beyond_the_bound_replaces_the_proof():
    searched = uniqueness(bounded=True)
    assert searched.verdict("uniqueness").sign == "◐"
    found = uniqueness(engine="simulate").verdict("uniqueness")
    assert len(merge(searched, [found]).violated["uniqueness"].trace) == 1000 // 50


def test_a_run_within_the_bound_contradicts_the_proof():
    with pytest.raises(InternalError, match="contradict"):
        merge(uniqueness(bounded=True), [uniqueness(patience=100).verdict("uniqueness")])
