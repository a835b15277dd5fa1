"""Fair components looked for where cycles are, and everywhere: the same ones; and what peeling leaves."""

from __future__ import annotations

from random import Random

import networkx
import numpy as np
import pytest
from hypothesis import given, note

from conclave.engines.liveness.graph.csr import Graph, Int32Array
from conclave.engines.liveness.graph.scc import trim
from conclave.engines.liveness.ltl import emptiness
from conclave.engines.liveness.ltl.emptiness import Arena, find_fair_sccs
from tests.engines.liveness.generate import fairness_of, graph_of, graphs, random_case
from tests.engines.liveness.oracle import Case
from tests.generation.drawing import randoms, seeded
from tests.generation.examples import map_examples
from tests.random_cases import cases

pytestmark = pytest.mark.quick

EXAMPLES = cases(1500)


def random_arena(rng: Random, case: Case) -> tuple[Arena, Int32Array]:
    """The graph with random acceptance, and a region of it."""
    graph = graph_of(case)
    sets = rng.randint(0, 2)
    met = np.array([rng.randrange(1 << sets) for _ in case.edges], np.int32)
    region = np.array([-1 if rng.random() < 0.2 else 0 for _ in case.edges], np.int32)
    note(f"{sets=}, {met=}, {region=}")
    return Arena.from_graph(graph, fairness_of(case), met, required=(1 << sets) - 1), region


def found(arena: Arena, region: Int32Array) -> set[frozenset[int]]:
    fair = find_fair_sccs(arena, region, arena.graph.initial)
    return {frozenset(fair.members(k).tolist()) for k in range(fair.count)}


def test_trimming_does_not_change_the_fair_sccs(monkeypatch: pytest.MonkeyPatch) -> None:
    def compare(case: Case, rng: Random) -> bool:
        arena, region = random_arena(rng, case)
        monkeypatch.setattr(emptiness, "MAX_CORE_FRACTION", 2.0)
        by_peeling = found(arena, region)
        monkeypatch.setattr(emptiness, "MAX_CORE_FRACTION", -1.0)
        assert by_peeling == found(arena, region)
        return bool(by_peeling)

    assert EXAMPLES // 4 < sum(map_examples(compare, graphs(), randoms(), seeds=range(EXAMPLES))) < EXAMPLES


@seeded(EXAMPLES)
@given(graphs(), randoms())
def test_trimming_keeps_the_vertices_reachable_from_cycles(case: Case, rng: Random) -> None:
    """The nodes on cycles of the region, and what they lead to there."""
    arena, region = random_arena(rng, case)
    whole = networkx.DiGraph()
    inside = np.flatnonzero(region == 0).tolist()
    whole.add_nodes_from(inside)
    edges = ((s, t) for s in inside for _, t in arena.graph.successors(s))
    whole.add_edges_from((s, t) for s, t in edges if region[t] == 0)
    on_cycles = {node for part in networkx.strongly_connected_components(whole) for node in part if len(part) > 1}
    on_cycles |= set(networkx.nodes_with_selfloops(whole))
    expected = on_cycles.union(*(networkx.descendants(whole, node) for node in on_cycles))
    which = trim(arena.offsets, arena.targets, region).core
    assert set(np.flatnonzero(which).tolist()) == expected


def test_in_degree_overflow() -> None:
    hub = 300
    graph = Graph.from_arrays(
        [*range(hub + 1), hub + 1, hub + 1], [hub] * hub + [hub + 1], [0] * (hub + 1), list(range(hub))
    )
    arena = Arena.from_graph(graph, fairness_of(random_case(Random(0), fair=False)))
    region = np.zeros(graph.states, np.int32)
    assert not trim(arena.offsets, arena.targets, region).core.any()
    assert found(arena, region) == {frozenset([hub + 1])}
