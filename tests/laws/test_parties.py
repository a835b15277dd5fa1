"""Only an external process that takes part may speak for a leader that has lost its links."""

import pytest

from tests.laws.question import HOLDS, VIOLATED, Question, answer
from tests.laws.relations import require
from tests.random_cases import some

pytestmark = pytest.mark.soundness

LOYAL_FOLLOWERS = """
from conclave import Election, Map, Network, Party, receive, rule, timeout, when

N = Election.Node


class M(Election):
    leader = Map(N, N)
    net = Network(N, carries=None)

    @timeout(i=N, after=50)
    def beat(self, i):
        when(i == 0)
        for j in range(1, self.n):
            self.net.send(i, j, None)

    @receive(net)
    def learn(self, i, sender, message):
        self.leader[i] = sender

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def can_elect(self):
        return self.majority_is_up()
"""

UNUSED = ['store = Party("store")', 'Stores = Party("store", count=2)', "pass"]
UNUSED.append(f"{UNUSED[0]}; requests = Network(N, store, carries=None)")
USES = [
    "@rule(s=store)\n    def appoint(self, s): self.leader[0] = 0",
    "@rule(i=N)\n    def read(self, i): when(self.is_up(self.store)); self.leader[i] = 0",
]


def assert_recovery(right: str, *members: str) -> None:
    source = "\n    ".join([LOYAL_FOLLOWERS, *members])
    question = Question(source).given(n=3, cut_links=2, slow_links=0).about("recovery")
    require(answer(question).verdicts["recovery"] == right, f"recovery is not {right}", question)


@pytest.mark.parametrize("declaration", some(UNUSED, 1))
def test_an_unused_party_excuses_no_isolated_leader(declaration: str) -> None:
    assert_recovery(VIOLATED, declaration)


@pytest.mark.parametrize("use", some(USES, 1))
def test_a_store_may_speak_for_an_isolated_leader(use: str) -> None:
    assert_recovery(HOLDS, UNUSED[0], use)
