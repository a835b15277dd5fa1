"""The most and the fewest weight before a goal, compared with an enumeration of simple paths and cycles."""

from __future__ import annotations

from dataclasses import replace
from random import Random

import networkx as nx
import numpy as np
import pytest
from hypothesis import given, note

from conclave.engines.liveness.costs.bounds import CostBounds, Extremum, cheapest_run, cost_bounds, dijkstra
from conclave.engines.liveness.graph.csr import Graph
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.lasso import Path
from conclave.engines.liveness.graph.scc import acyclic_sccs
from conclave.language.formulas.formula import always, always_eventually, atom, step
from conclave.language.rules import Fairness
from tests.engines.liveness import oracle
from tests.engines.liveness.generate import fairness_of, graph_of, graphs
from tests.generation.drawing import randoms, seeded
from tests.random_cases import cases

EXAMPLES = cases(1500)
"""Random cases."""


def bounds_of(graph: Graph, goal, edge_weights=None, fairness: FairnessGroups | None = None) -> CostBounds:
    """By default, steps are counted and every run is fair."""
    weights = np.ones(graph.transitions, np.uint8) if edge_weights is None else edge_weights
    return cost_bounds(graph, goal, edge_weights=weights, fairness=fairness or FairnessGroups.none(graph.label_count))


def total(case: oracle.Case, path, weight: dict) -> int:
    """The weight of a path, which must be a run of the graph."""
    state, found = path.initial, 0
    assert state in case.initial
    for label, target in path.steps:
        assert (label, target) in case.edges[state]
        found += weight[state, label, target]
        state = target
    return found


def enumerate_bounds(case: oracle.Case, goal: list[bool], weight: dict) -> dict[str, tuple]:
    """For the runs of each kind the fewest, and the most or infinity; (None, None) where there are none."""
    graph: nx.MultiDiGraph = nx.MultiDiGraph()
    graph.add_nodes_from(range(len(case.edges)))
    for state, row in enumerate(case.edges):
        for label, target in row:
            if not goal[state]:
                graph.add_edge(state, target, weight=weight[state, label, target])
    reached = set(case.initial).union(*(nx.descendants(graph, state) for state in case.initial))
    every = set(range(len(case.edges)))
    goals = {state for state in every if goal[state]}
    stuck = {state for state in every if not case.edges[state] and not goal[state]}
    found = {}
    for name, last in (("goal", goals), ("end", stuck), ("any", every)):
        can = last.union(*(nx.ancestors(graph, state) for state in last)) if last else set()
        part = graph.subgraph(reached & can)
        heavy = any(
            data["weight"] > 0
            for component in nx.strongly_connected_components(part)
            for *_, data in part.subgraph(component).edges(data=True)
        )
        totals = [0 for state in case.initial if state in last]
        for source in case.initial:
            for target in last & set(part):
                if source != target and source in part:
                    for path in nx.all_simple_edge_paths(part, source, target):
                        totals.append(sum(part.edges[edge]["weight"] for edge in path))
        if not totals:
            found[name] = (None, None)
        else:
            found[name] = (min(totals), float("inf") if heavy else max(totals))
    return found


def states_of(path: Path) -> list[int]:
    """The states that a run goes through."""
    return [path.initial, *(target for _, target in path.steps)]


@seeded(EXAMPLES)
@given(graphs(), randoms())
def test_bounds_of_random_graphs(case: oracle.Case, rng: Random) -> None:
    """Compute the bounds of one random case twice."""
    states = len(case.edges)
    goal = [rng.random() < rng.choice([0.1, 0.4]) for _ in range(states)]
    kind = rng.choice(["steps", "edges"])
    per_edge = [rng.choice([0, 0, 0, 1, 2]) for row in case.edges for _ in row]
    weight = {}
    for k, (state, edge) in enumerate((state, edge) for state, row in enumerate(case.edges) for edge in row):
        weight[state, *edge] = per_edge[k] if kind == "edges" else 1
    fairness = fairness_of(case) if rng.random() < 0.5 else None
    note(f"{goal=}, {weight=}, {fairness=}")
    found = bounds_of(
        graph_of(case),
        goal,
        edge_weights=np.array(per_edge, np.uint8) if kind == "edges" else None,
        fairness=fairness,
    )
    expected = enumerate_bounds(case, goal, weight)

    def agree(bound: Extremum, value: float | None, last) -> None:
        message = f"{bound}, expected {value}"
        assert (bound == Extremum()) == (value is None), message
        assert (bound.lasso is not None) == (value == float("inf")), message
        if bound.lasso is not None:
            lasso = bound.lasso
            assert bound.fair == oracle.is_fair_run(case, lasso) or fairness is None
            run = zip(lasso.states, lasso.labels, (*lasso.states[1:], lasso.loop_state), strict=True)
            weights = [weight.get(taken, 0) for taken in run]
            assert sum(weights[len(lasso.prefix) :]) > 0, message
            assert not any(goal[state] for state in lasso.states), message
        elif value is not None:
            assert bound.value == value, message
            assert bound.path is not None
            assert total(case, bound.path, weight) == value, message
            states = states_of(bound.path)
            assert not any(goal[state] for state in states[:-1])
            assert last(states[-1]), message

    def is_end(state: int) -> bool:
        return not case.edges[state] and not goal[state]

    agree(found.most_to_goal, expected["goal"][1], lambda state: goal[state])
    agree(found.fewest_to_goal, expected["goal"][0], lambda state: goal[state])
    agree(found.most_to_end, expected["end"][1], is_end)
    agree(found.fewest_to_end, expected["end"][0], is_end)
    agree(found.most, expected["any"][1], lambda state: True)
    if fairness is not None and found.most.lasso is not None:
        assert found.most.fair == fair_for_ever(case, goal, weight)


@seeded(EXAMPLES)
@given(graphs(), randoms())
def test_the_order_of_an_acyclic_graph_serves_every_goal(case: oracle.Case, rng: Random) -> None:
    ranks = rng.sample(range(len(case.edges)), len(case.edges))
    forward = [[edge for edge in row if ranks[edge[1]] > ranks[state]] for state, row in enumerate(case.edges)]
    case = replace(case, edges=forward)
    graph = graph_of(case)
    goal = [rng.random() < 0.3 for _ in forward]
    weight = {(state, *edge): rng.randrange(3) for state, row in enumerate(forward) for edge in row}

    acyclic = acyclic_sccs(graph.offsets, graph.targets)
    assert acyclic is not None
    weights = np.array([*weight.values()], np.uint8)
    fairness = FairnessGroups.none(graph.label_count)
    found = cost_bounds(graph, goal, edge_weights=weights, fairness=fairness, acyclic=acyclic)
    expected = enumerate_bounds(case, goal, weight)
    assert (found.fewest_to_goal.value, found.most_to_goal.value) == expected["goal"]
    assert (found.fewest_to_end.value, found.most_to_end.value) == expected["end"]
    assert found.most.value == expected["any"][1]


def fair_for_ever(case: oracle.Case, goal: list[bool], weight: dict) -> bool:
    """Whether a fair run avoids the goal and adds weight for ever, by the logic's oracle."""
    edges, labels, groups = [], [], []
    for state, row in enumerate(case.edges):
        edges.append([])
        for label, target in row:
            edges[-1].append((len(labels), target))
            labels.append(weight[state, label, target] > 0)
            groups.append(case.group[label])
    split = oracle.Case(edges, case.initial, {"goal": goal}, {"heavy": labels}, groups, case.strong)
    return not oracle.holds(split, ~(always(~atom("goal")) & always_eventually(step("heavy"))))


@seeded(EXAMPLES // 5)
@given(graphs(), randoms())
def test_the_cheapest_run_takes_no_needless_steps(case: oracle.Case, rng: Random) -> None:
    goal = [rng.random() < 0.3 for _ in case.edges]
    flat = [(state, *edge) for state, row in enumerate(case.edges) for edge in row]
    weight = {edge: rng.choice([0, 0, 1, 2]) for edge in flat}
    weights = np.array([weight[edge] for edge in flat], np.uint8)
    note(f"{goal=}, {weight=}")
    found = cheapest_run(graph_of(case), goal, weights)
    assert found.value == bounds_of(graph_of(case), goal, edge_weights=weights).fewest_to_goal.value
    if found.path is None:
        return
    assert total(case, found.path, weight) == found.value
    # by brute force: the fewest steps of all runs of this weight
    layer, steps = {(state, 0) for state in case.initial}, 0
    while not any(goal[state] and spent == found.value for state, spent in layer):
        layer = {
            (target, spent + weight[state, label, target])
            for state, spent in layer
            if not goal[state]
            for label, target in case.edges[state]
        }
        steps += 1
    assert len(found.path.steps) == steps


def test_cheapest_paths_in_wide_graphs() -> None:
    states, degree = 200, 6
    for seed in range(30):
        rng = np.random.default_rng(seed)
        targets = rng.integers(0, states, states * degree)
        weights = rng.integers(0, 50, targets.size, np.uint32)
        graph = Graph.from_arrays(np.arange(states + 1) * degree, targets, np.zeros_like(targets), [0, 1])
        distance, before, *nearest = dijkstra(graph, weights, np.zeros(states, np.bool_))
        assert nearest == [-1, -1]
        plain: nx.MultiDiGraph = nx.MultiDiGraph()
        plain.add_weighted_edges_from(zip(np.arange(targets.size) // degree, targets, weights.tolist(), strict=True))
        expected = nx.multi_source_dijkstra_path_length(plain, {0, 1})
        assert distance.tolist() == [expected.get(state, -1) for state in range(states)]
        last = before[before >= 0]
        assert (distance[last // degree] + weights[last] == distance[targets[last]]).all()


def test_the_nearest_heavy_cycle_is_the_witness() -> None:
    # 0 -> 1 -> 2 -> 3, where 1 and 3 go round; in the second graph their numbers are exchanged
    for near, targets in ((1, [1, 1, 2, 3, 3]), (3, [3, 1, 1, 3, 2])):
        offsets = [0, 1, 3, 4, 5] if near == 1 else [0, 1, 2, 3, 5]
        found = bounds_of(Graph.from_arrays(offsets, targets, [0] * 5, [0]), [False] * 4)
        assert found.most.lasso is not None
        assert found.most.lasso.states == (0, near)


def test_unfair_and_fair_cycles_are_distinguished() -> None:
    # 0 spins, and is free to go to 1
    graph = Graph.from_arrays([0, 2, 2], [0, 1], [0, 1], [0])
    goal = [False, True]
    unfair = bounds_of(graph, goal, fairness=FairnessGroups.from_array([0, 1], [Fairness.WEAK, Fairness.WEAK]))
    assert unfair.most.lasso is not None
    assert not unfair.most.fair
    fair = bounds_of(graph, goal, fairness=FairnessGroups.from_array([0, -1], [Fairness.WEAK]))
    assert fair.most.fair
    assert unfair.fewest_to_goal.value == 1
    assert unfair.most_to_end == Extremum()


def test_a_cycle_without_weight_is_no_obstacle() -> None:
    # 0 <-> 1 for nothing, 1 -> 2 for 5, 2 -> 3 for 2
    graph = Graph.from_arrays([0, 1, 3, 4, 4], [1, 0, 2, 3], [0, 0, 1, 2], [0])
    found: CostBounds = bounds_of(graph, [False, False, False, True], edge_weights=[0, 0, 5, 2])
    assert found.most_to_goal.value == 7
    assert found.fewest_to_goal.value == 7
    assert found.most.value == 7
    assert found.most_to_goal.path is not None
    assert states_of(found.most_to_goal.path) == [0, 1, 2, 3]


def test_the_largest_weights_add_up() -> None:
    # 0 -> 1 -> 2, and 0 -> 2
    graph = Graph.from_arrays([0, 2, 3, 3], [1, 2, 2], [0, 1, 0], [0])
    goal, largest = [False, False, True], (1 << 32) - 1
    for weights in (np.array([largest, 1, largest], np.uint32), [largest, 1, largest]):
        found = bounds_of(graph, goal, edge_weights=weights)
        assert (found.most_to_goal.value, found.fewest_to_goal.value) == (2 * largest, 1)
        assert cheapest_run(graph, goal, [largest] * 3).value == largest


def test_an_initial_goal_costs_nothing() -> None:
    graph = Graph.from_arrays([0, 1, 1], [1], [0], [0])
    found = bounds_of(graph, [True, False])
    assert (found.most_to_goal.value, found.fewest_to_goal.value, found.most.value) == (0, 0, 0)
    assert found.most_to_end == Extremum()


def test_wrong_weights_are_refused() -> None:
    graph = Graph.from_arrays([0, 1, 1], [1], [0], [0])
    for weights in ([-1], [1 << 32], [0.5], np.zeros(0, np.int32)):
        with pytest.raises(AssertionError):
            bounds_of(graph, [False, True], edge_weights=weights)
    with pytest.raises(AssertionError):
        bounds_of(graph, [False])
