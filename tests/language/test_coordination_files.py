"""A client of a coordination service may have several files."""

import pytest

from conclave import Coordination, check
from tests.language.own_names import derive

BODY = """
    claims = ()
    most = Param(2, "files that client 0 creates")
    made = Var(Range(most + 1))

    @rule(i=Election.Node)
    def make(self, i):
        when(self.can_call(i) and (self.made < self.most if i == 0 else self.position(i) is None))
        self.made += int(i == 0)
        self.create(i)

    @rule(i=Election.Node)
    def drop_newest(self, i):
        place = self.newest(i)
        when(self.can_call(i) and len(self.positions(i)) > 1)
        oldest = self.position(i)
        self.delete_at(place)
        assert self.position(i) == oldest

    @invariant
    def files_end_with_their_session(self):
        return all(self.has_session[i] or self.position(i) is None for i in self.Node)

    @invariant
    def they_are_told_apart(self):
        return all(
            (self.position(i), self.newest(i)) == (min(self.positions(i)), max(self.positions(i)))
            for i in self.Node
            if i in self.files
        )

    @reachable
    def all_at_once(self):
        return len(self.files) == self.most + 1 and len(self.positions(0)) == self.most
"""


@pytest.mark.parametrize("most", [2, pytest.param(5, marks=pytest.mark.full)])
def test_a_client_has_several_files(most):
    assert check(derive(Coordination, BODY), n=2, party_cuts=1, most=most, engine="explorer").holds
