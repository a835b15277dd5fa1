"""The states to which all searches for loops are confined, and the longest path in the order that is left."""

from random import Random

import networkx
import numpy as np
import pytest

from conclave.engines.liveness.costs.bounds import longest_stretch
from conclave.engines.liveness.graph.csr import Graph
from conclave.engines.liveness.graph.scc import trim
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.search.exploration import explore
from conclave.semantics.requests.request import Request
from tests.language.snippets import load_class

LADDER = """
from conclave import *
class Ladder(Model):
    left = Var(Range(3), initial=2)
    rung = Var(Range(5))
    @rule
    def climb(self):
        self.rung = min(self.rung + 1, 4)
        {climb}
    @fault
    def fall(self):
        when(self.left > 0 and self.rung == 4)
        self.rung = 0
        {fall}
"""


def on_cycles(graph: networkx.DiGraph) -> set[int]:
    shared = (part for part in networkx.strongly_connected_components(graph) if len(part) > 1)
    return set(networkx.nodes_with_selfloops(graph)).union(*shared)


@pytest.mark.soundness
@pytest.mark.parametrize("fall", ["self.left -= 1", "if self.left > 1: self.left -= 1", "self.left = 1", "pass"])
@pytest.mark.parametrize("climb", ["pass", "if self.rung == 2 and self.left < 2: self.left += 1", "self.left = 2"])
def test_a_fault_is_left_out_only_if_its_budget_runs_out(climb: str, fall: str) -> None:
    runs = RunGraph(explore(Request(load_class(LADDER.format(climb=climb, fall=fall))())))
    edges = [(s, t) for s in range(runs.graph.states) for _, t in runs.graph.successors(s)]
    core = set(np.flatnonzero(runs.core))
    assert core >= on_cycles(networkx.DiGraph(edges))
    if (climb, fall) == ("pass", "self.left -= 1"):
        assert len(core) == 3  # the top rung, with each budget


@pytest.mark.soundness
def test_longest_stretch() -> None:
    """Label 0 is free, 1 counts, and 2 is not allowed. Copies of an edge overflow the byte of its target."""
    allowed, counted = np.array([[1, 1, 0], [0, 1, 0]], np.bool_)
    for random in map(Random, range(150)):
        moves = [(random.randrange(8), random.randrange(8), random.randrange(3)) for _ in range(12)]
        sources, targets, labels = np.array(sorted(moves + moves[:1] * random.choice([0, 253, 300]))).T
        graph = Graph.from_arrays(np.searchsorted(sources, range(9)), targets, labels, [0])
        goal = np.array([k > 0 and random.random() < 0.3 for k in range(8)])

        best = [0] * 8
        for _ in range(80):  # Bellman and Ford: a cycle that counts takes some state beyond all simple paths
            for source, target, label in moves:
                if label < 2 and not goal[source]:
                    best[source] = max(best[source], label + best[target])

        trimmed = trim(graph.offsets, graph.targets, np.zeros(8, np.int32))
        found = longest_stretch(graph, goal, allowed, counted, trimmed)
        assert found.value == (max(best) if max(best) < 8 else None)
        assert found.path is None or sum(label for label, _ in found.path.steps) == found.value
