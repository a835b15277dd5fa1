"""The product with an automaton, compared with one that is built node by node."""

from __future__ import annotations

import numpy as np
import pytest
from hypothesis import given

from conclave.engines.liveness.graph.csr import NO_STEP
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.ltl import emptiness
from conclave.engines.liveness.ltl.buchi import BuchiAutomaton, BuchiTransition, to_buchi
from conclave.engines.liveness.ltl.emptiness import build_product
from conclave.engines.liveness.ltl.kernels_product import BYTES_PER_EDGE, BYTES_PER_VERTEX
from conclave.language.formulas.formula import Atom, Formula
from tests.engines.liveness import oracle
from tests.engines.liveness.generate import arrays, fairness_of, formulas, graph_of, graphs
from tests.engines.liveness.oracle import Case
from tests.generation.drawing import seeded
from tests.random_cases import cases

pytestmark = pytest.mark.soundness

EXAMPLES = cases(300)
"""Random cases."""

Node = tuple[int, int]
Edge = tuple[int, int, int]


def plain_product(case: oracle.Case, automaton: BuchiAutomaton) -> tuple[list[Node], list[list[Edge]]]:
    """The nodes in the order in which they are found, and the edges of each: target, label, acceptance."""
    nodes = [(state, 0) for state in case.initial]
    edges: list[list[Edge]] = []
    for state, owed in nodes:  # which grow meanwhile
        row = []
        for move in automaton.transitions[owed]:
            for label, target in case.edges[state] or [(NO_STEP, state)]:
                moment = 0
                for k, of in enumerate(automaton.atoms):
                    if isinstance(of, Atom):
                        holds = case.atoms[of.name][state]
                    else:
                        holds = label != NO_STEP and case.steps[of.name][label]
                    moment |= holds << k
                if moment & move.positive != move.positive or moment & move.negative:
                    continue
                node = (target, move.target)
                if node not in nodes:
                    nodes.append(node)
                row.append((nodes.index(node), label, move.accepts))
        edges.append(row)
    return nodes, edges


@pytest.mark.parametrize("room", [1, emptiness.INITIAL_CAPACITY])
@seeded(EXAMPLES)
@given(graphs(), formulas(0, 3))
def test_products_of_random_graphs(monkeypatch: pytest.MonkeyPatch, room: int, case: Case, claim: Formula) -> None:
    monkeypatch.setattr(emptiness, "INITIAL_CAPACITY", room)
    automaton = to_buchi(claim)
    if not automaton.states:
        return
    values = Valuation(arrays(case.atoms), arrays(case.steps))
    nodes, edges = plain_product(case, automaton)
    arena, roots = build_product(graph_of(case), automaton, values, fairness_of(case))
    assert roots.tolist() == list(range(len(case.initial)))
    assert arena.state_of.tolist() == [state for state, _ in nodes]
    assert arena.offsets.tolist() == np.cumsum([0, *map(len, edges)]).tolist()
    found = zip(arena.targets.tolist(), arena.labels.tolist(), arena.edge_acceptance.tolist(), strict=True)
    assert list(found) == [edge for row in edges for edge in row]


@pytest.mark.parametrize("room", [1, emptiness.INITIAL_CAPACITY])
def test_a_product_respects_its_memory_limit(monkeypatch: pytest.MonkeyPatch, room: int) -> None:
    monkeypatch.setattr(emptiness, "INITIAL_CAPACITY", room)
    # 0 leads to nine others, which lead to themselves; the automaton reads everything
    case = oracle.Case([[(0, k) for k in range(1, 10)], *([(0, k)] for k in range(1, 10))], [0], {}, {}, [-1], [])
    automaton = BuchiAutomaton((), ((BuchiTransition(0, 0, 0, 0),),), 0)
    arguments = graph_of(case), automaton, Valuation({}, {}), fairness_of(case)
    # all ten nodes, and the edges of all but the last
    enough = 4 * 10 * 3 + 10 * BYTES_PER_VERTEX + 17 * BYTES_PER_EDGE
    arena, _ = build_product(*arguments, enough)
    assert (arena.vertices, arena.targets.size) == (10, 18)
    with pytest.raises(MemoryError, match="10 nodes and more, has no room"):
        build_product(*arguments, enough - 1)
    with pytest.raises(MemoryError, match="1 node and more, has no room"):
        build_product(*arguments, 4 * 10 * 3 + BYTES_PER_VERTEX - 1)
    with pytest.raises(MemoryError, match="10 states with an automaton of 1 has no room"):
        build_product(*arguments, 4 * 10 * 3 - 1)
