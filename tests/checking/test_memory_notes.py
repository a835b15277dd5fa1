"""If the memory limit has reduced what the verdicts cover, a note says so."""

import pytest

from conclave import Election, Map, Range, Var, check, rule, timeout, when


class Tries(Election):
    tries = Map(Election.Node, Range(9))
    leads = Var(bool)

    @rule
    def win(self):
        self.leads = True

    @timeout(i=Election.Node)
    def retry(self, i):
        when(not self.leads and self.tries[i] < 8 - i % 2)
        self.tries[i] += 1

    def is_leader(self, i):
        return i == 0 and self.leads


@pytest.mark.parametrize(("memory", "is_short"), [("4M", True), ("200M", False)])
def test_fewer_early_timeouts(memory, is_short):
    result = check(Tries, n=6, properties="uniqueness", memory=memory)
    assert result.holds
    assert any("too low for the search with more early timeouts" in note for note in result.notes) == is_short


@pytest.mark.middle
@pytest.mark.parametrize(("n", "is_short"), [(4, True), (2, False)])
def test_no_other_engines(n, is_short):
    result = check("bully", n=n, properties="uniqueness", memory="1M")
    assert any("1 MB is too low for the other engines" in note for note in result.notes) == is_short
