"""If a model asks about a link in any way, a leader without links needs a successor."""

import pytest

from conclave import Election, Map, Optional, rule, when
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness

Node = Election.Node


class Loyal(Election):
    """Node 0 leads permanently. The others notice that they have lost it, but elect nobody else."""

    leader = Map(Node, Optional(Node), initial=0)
    has_noticed = Map(Node, bool)

    def is_leader(self, i):
        return i == 0

    def leader_of(self, i):
        return self.leader[i]


def misses_leader(node, cluster):
    return cluster.suspects(node, 0)


class AsksInAFunction(Loyal):
    """The call is not on the first parameter of its function."""

    @rule(i=Node)
    def notice(self, i):
        when(misses_leader(i, self) and not self.has_noticed[i])
        self.has_noticed[i] = True


class AsksThroughAName(Loyal):
    """The method is not called where it is named."""

    @rule(i=Node)
    def notice(self, i):
        misses = self.suspects
        when(misses(i, 0) and not self.has_noticed[i])
        self.has_noticed[i] = True


@pytest.mark.parametrize("model", [AsksInAFunction, AsksThroughAName])
def test_a_leader_without_links_is_no_recovery(model):
    assert marks(model, "recovery", n=3, cut_links="0-all") == "✗"
