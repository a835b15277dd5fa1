"""Computes the exact minimum and maximum cost of reaching a goal, such as the number of messages or steps.

The cost of a run is the sum of its transition weights up to the first goal state. If no cycle before the goal has
positive weight, dynamic programming over the SCCs in reverse topological order gives both bounds. Otherwise such a
cycle shows that the maximum is unbounded, and the minimum is a shortest path (E. W. Dijkstra, Numer. Math. 1, 1959)."""

from dataclasses import dataclass, replace

import numpy as np
from numpy.typing import ArrayLike

from conclave.engines.liveness.costs.kernels_bounds import (
    COLUMNS,
    MAX_ANY,
    MAX_TO_END,
    MAX_TO_GOAL,
    MIN_TO_END,
    MIN_TO_GOAL,
    compute_scc_costs,
    find_heavy_edge,
    find_scc_exit,
    longest_in_order,
    run_dijkstra,
)
from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int64Array, UInt32Array, region_of
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.lasso import Lasso, Path, Steps, path_along
from conclave.engines.liveness.graph.scc import Sccs, Trimmed, find_sccs, trim
from conclave.engines.liveness.graph.shortest_paths import PathTree, breadth_first
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.ltl.emptiness import Arena, find_fair_sccs
from conclave.engines.liveness.ltl.lasso_check import observe, starved_groups
from conclave.engines.liveness.ltl.short_lassos import shortest_lasso
from conclave.language.formulas.formula import TRUE

MAX_WEIGHT = (1 << 32) - 1


@dataclass(frozen=True)
class Extremum:
    """The minimum or maximum cost over a set of runs.

    value: the exact cost; None if there is no such run or the cost is unbounded.
    path: a run that attains ``value``.
    lasso: if the cost is unbounded, a run whose loop has positive weight.
    fair: whether that lasso is fair. If not, fair runs have finite but arbitrarily large costs.
    """

    value: int | None = None
    path: Path | None = None
    lasso: Lasso | None = None
    fair: bool = False


@dataclass(frozen=True)
class CostBounds:
    """Bounds on the cost of runs, up to the first goal state.

    ``*_to_goal`` covers the runs that reach the goal, and ``*_to_end`` those that terminate without reaching it.
    ``most`` covers all runs, infinite ones included.
    """

    most_to_goal: Extremum
    fewest_to_goal: Extremum
    most_to_end: Extremum
    fewest_to_end: Extremum
    most: Extremum


def cost_bounds(
    graph: Graph, goal: ArrayLike, *, edge_weights: ArrayLike, fairness: FairnessGroups, acyclic: Sccs | None = None
) -> CostBounds:
    """Compute the minimum and maximum cost of reaching a goal state.

    goal: a bool for each state.
    edge_weights: a non-negative integer for each transition.
    fairness: decides ``most.fair``, which says whether a fair run avoids the goal at infinite cost.
    acyclic: the result of ``acyclic_sccs``, which is right for every goal and saves the search for SCCs.
    """
    weights = _as_weights(graph, edge_weights)
    goals = np.ascontiguousarray(goal, np.bool_)
    assert goals.size == graph.states and fairness.group_of_label.size >= graph.label_count
    return _CostAnalysis(graph, goals, weights, fairness, acyclic).bounds()


def maximum_cost(graph: Graph, goal: BoolArray, edge_weights: ArrayLike) -> Extremum:
    """Return the ``most`` of ``cost_bounds`` alone, without regard to fairness."""
    weights = _as_weights(graph, edge_weights)
    analysis = _CostAnalysis(graph, goal, weights, FairnessGroups.none(graph.label_count))
    most = analysis.maximum(MAX_ANY)
    if most.value == analysis.costs[:, MAX_TO_GOAL].max(initial=-1):  # a run that goes on to the goal says more
        return analysis.maximum(MAX_TO_GOAL)
    return most


def longest_stretch(
    graph: Graph, goal: BoolArray, allowed: BoolArray, counted: BoolArray, trimmed: Trimmed
) -> Extremum:
    """Return the most ``counted`` steps on a path of ``allowed`` labels before a goal, from any state that is none.

    trimmed: the graph with at least these labels. Without a cycle, one pass in its order suffices.
    """
    rest = trim(graph.offsets, graph.targets, region_of(trimmed.core & ~goal), (graph.labels, allowed))
    if rest.core.any():
        usable = replace(graph.restricted(graph.labeled(allowed)), initial=np.flatnonzero(~goal))
        return maximum_cost(usable, goal, usable.labeled(counted))

    # A step counts twice and the goal once, so that a path that goes on to the goal wins a tie.
    gains = np.where(allowed, 2 * counted, np.iinfo(np.int32).min).astype(np.int32)
    best = goal.astype(np.int32)
    for order in (rest.order, trimmed.order):
        call(longest_in_order, graph.offsets, graph.targets, graph.labels, gains, goal, order, order.size, best)

    start = state = int(np.argmax(np.where(goal, -1, best)))
    steps = []
    while not goal[state] and best[state]:
        steps.append(
            next((k, target) for k, target in graph.successors(state) if gains[k] + best[target] == best[state])
        )
        state = steps[-1][1]
    return Extremum(int(best[start]) // 2, Path(start, tuple(steps)))


def cheapest_run(graph: Graph, goal: ArrayLike, edge_weights: ArrayLike) -> Extremum:
    """Find a cheapest run to a goal state, breaking ties by length."""
    weights = _as_weights(graph, edge_weights)
    # Each step adds 1, and weights are scaled so that the length of a simple path only breaks ties.
    unit = graph.states + 1
    cheapest, _ = _minimum_costs(graph, np.ascontiguousarray(goal, np.bool_), weights, unit=unit, step=1)
    if cheapest.value is None:
        return cheapest
    return Extremum(cheapest.value // unit, cheapest.path)


def _as_weights(graph: Graph, edges: ArrayLike) -> UInt32Array:
    weights = np.ascontiguousarray(edges)
    assert weights.dtype.kind in "biu" and weights.size >= graph.transitions
    assert weights.min(initial=0) >= 0 and int(weights.max(initial=0)) <= MAX_WEIGHT
    return weights.astype(np.uint32, copy=False)


def _minimum_costs(
    graph: Graph, goal: BoolArray, weights: UInt32Array, unit: int = 1, step: int = 0
) -> tuple[Extremum, Extremum]:
    """Return the minimum costs to a goal and to a terminal state, by Dijkstra's algorithm."""
    distance, parent_edge, *nearest = dijkstra(graph, weights, goal, unit, step)

    def cheapest_to(last: int) -> Extremum:
        steps = []
        state = last
        while (edge := int(parent_edge[state])) >= 0:
            steps.append(graph.step(edge))
            state = graph.source(edge)
        return Extremum(int(distance[last]), Path(state, tuple(reversed(steps))))

    to_goal, to_end = (Extremum() if last < 0 else cheapest_to(last) for last in nearest)
    return to_goal, to_end


class _CostAnalysis:
    """The SCCs of the graph before the goal, with the extreme costs of each."""

    def __init__(
        self, graph: Graph, goal: BoolArray, weights: UInt32Array, fairness: FairnessGroups, acyclic: Sccs | None = None
    ) -> None:
        self.graph = graph
        self.goal = goal
        self.weights = weights
        self.fairness = fairness
        self.region = region_of(~goal)
        self.roots = graph.initial[~goal[graph.initial]]
        self.sccs = acyclic or find_sccs(graph.offsets, graph.targets, self.region, self.roots)
        self.component = self.sccs.component
        self.arrays = (graph.offsets, graph.targets, weights)
        self.heavy = np.empty(self.sccs.bounds.size - 1, np.bool_)
        """Whether each SCC contains an edge of positive weight."""
        self.costs = np.empty((self.heavy.size, COLUMNS), np.int64)
        call(compute_scc_costs, *self.arrays, self.goal, *self.sccs, self.heavy.size, self.costs, self.heavy)

    def bounds(self) -> CostBounds:
        # The kernel treats moves inside an SCC as free, so its minima may be too low if one is heavy.
        if self.heavy.any():
            fewest_to_goal, fewest_to_end = _minimum_costs(self.graph, self.goal, self.weights)
        else:
            fewest_to_goal = self.optimum(MIN_TO_GOAL)
            fewest_to_end = self.optimum(MIN_TO_END)

        most_to_goal, most_to_end, most = map(self.maximum, (MAX_TO_GOAL, MAX_TO_END, MAX_ANY))
        return CostBounds(most_to_goal, fewest_to_goal, most_to_end, fewest_to_end, most)

    def maximum(self, column: int) -> Extremum:
        """Return the maximum cost, or a cycle that makes it unbounded."""
        heavy = self.heavy.copy()
        heavy[heavy] = self.costs[heavy, column] >= 0
        if not heavy.any():
            return self.optimum(column)
        if column == MAX_ANY and (lasso := self.fair_lasso()):
            return Extremum(lasso=lasso, fair=True)

        lasso = self.positive_cycle(heavy)
        run = observe(self.graph, lasso, TRUE, Valuation({}, {}), self.fairness)
        return Extremum(lasso=lasso, fair=not starved_groups(run, self.fairness.kinds))

    def optimum(self, column: int) -> Extremum:
        """Return the best cost of this column over all initial states, with a run that attains it."""
        maximize = column not in (MIN_TO_GOAL, MIN_TO_END)
        ends = column in (MAX_TO_END, MIN_TO_END)
        initial = self.graph.initial
        at_goal = initial[self.goal[initial]]
        values = self.costs[self.component[self.roots], column]
        is_defined = values >= 0

        value = None
        start = -1
        if is_defined.any():
            roots = self.roots[is_defined]
            values = values[is_defined]
            index = int(np.argmax(values) if maximize else np.argmin(values))
            value = int(values[index])
            start = int(roots[index])

        # An initial state that is a goal belongs to no SCC, and gives a run of cost 0.
        if at_goal.size and not ends and (value is None or (not maximize and value > 0)):
            value = 0
            start = int(at_goal[0])

        if value is None:
            return Extremum()
        return Extremum(value, self.witness(column, start, value, to_goal=not ends))

    def witness(self, column: int, start: int, value: int, *, to_goal: bool) -> Path:
        """Build a run of cost ``value`` from ``start``, leaving each SCC by an optimal edge."""
        graph = self.graph
        _, order, bounds = self.sccs
        edge = np.empty(1, np.int64)
        steps = list[tuple[int, int]]()
        state = start

        while not self.goal[state] and not (column == MAX_ANY and value == 0):
            members = order[bounds[self.component[state]] : bounds[self.component[state] + 1]]
            scc = (self.component, members, members.size)
            source = call(find_scc_exit, *self.arrays, self.goal, *scc, self.costs, column, value, to_goal, edge)
            steps += self.steps_inside(state, source)
            if edge[0] < 0:
                break
            steps.append(graph.step(edge[0]))
            state = steps[-1][1]
            value -= int(self.weights[edge[0]])
        return Path(start, tuple(steps))

    def steps_inside(self, source: int, target: int) -> Steps:
        """Return a shortest path between two states of one SCC."""
        if source == target:
            return ()
        tree = breadth_first(self.graph.offsets, self.graph.targets, self.component, np.array([source], np.int64))
        return path_along(self.graph, tree.path(target)).steps

    def path_tree(self) -> PathTree:
        """Return the shortest paths through the states before the goal."""
        return breadth_first(self.graph.offsets, self.graph.targets, self.region, self.roots)

    def positive_cycle(self, heavy: BoolArray) -> Lasso:
        """Return a lasso, fair or not, whose loop has positive weight and lies in one of the ``heavy`` SCCs."""
        graph = self.graph
        tree = self.path_tree()
        edge = np.empty(1, np.int64)
        source = call(find_heavy_edge, *self.arrays, self.component, graph.states, heavy, tree.depth, edge)
        prefix = path_along(graph, tree.path(source))
        step = graph.step(edge[0])
        return Lasso(prefix.initial, prefix.steps, (step, *self.steps_inside(step[1], source)))

    def fair_lasso(self) -> Lasso | None:
        """Return a fair run of infinite cost that never reaches the goal, if there is one."""
        # A run has infinite cost exactly if it takes positive edges infinitely often: an acceptance set.
        positive = (self.weights > 0).astype(np.int32)
        arena = Arena.from_graph(self.graph, self.fairness, edge_acceptance=positive, required=1)
        fair = find_fair_sccs(arena, self.region, self.roots)
        return shortest_lasso(arena, fair, self.path_tree()) if fair.count else None


def dijkstra(
    graph: Graph, weights: UInt32Array, goal: BoolArray, unit: int = 1, step: int = 0
) -> tuple[Int64Array, Int64Array, int, int]:
    """Return distances, parent edges, and the nearest goal and terminal. An edge costs ``unit * weight + step``."""
    distance, parent_edge = np.full((2, goal.size), -1, np.int64)
    queue = np.empty((2, graph.initial.size + graph.transitions), np.int64)
    nearest = np.empty(2, np.int64)
    inputs = (graph.offsets, graph.targets, weights, unit, step, goal, graph.initial, graph.initial.size)
    call(run_dijkstra, *inputs, distance, parent_edge, *queue, nearest)
    return distance, parent_edge, int(nearest[0]), int(nearest[1])
