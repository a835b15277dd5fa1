"""Computes the exact minimum and maximum cost of reaching a goal, such as the number of messages or steps.

The cost of a run is the sum of its transition weights up to the first goal state. If no cycle before the goal has
positive weight, dynamic programming over the SCCs in reverse topological order gives both bounds. Otherwise such a
cycle shows that the maximum is unbounded, and the minimum is a shortest path (E. W. Dijkstra, Numer. Math. 1, 1959)."""

from dataclasses import dataclass
from typing import NamedTuple

import numpy as np
from numpy.typing import ArrayLike

from conclave.base.errors import UsageError
from conclave.language.formula import TRUE
from conclave.liveness.costs.kernels_bounds import compute_scc_costs, find_heavy_edge, find_scc_exit, run_dijkstra
from conclave.liveness.graph.csr import BoolArray, Graph, GraphArrays, Int32Array, Int64Array, UInt32Array
from conclave.liveness.graph.fairness import FairnessGroups
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.lasso import Lasso, Path, Steps
from conclave.liveness.graph.scc import Sccs, find_sccs
from conclave.liveness.graph.shortest_paths import PathTree, breadth_first
from conclave.liveness.graph.valuation import Valuation
from conclave.liveness.ltl.emptiness import Arena, find_fair_sccs
from conclave.liveness.ltl.lasso_check import observe, starved_groups
from conclave.liveness.ltl.short_lassos import PathStages, path_along, shortest_lasso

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

    @property
    def unbounded(self) -> bool:
        return self.lasso is not None

    def __str__(self) -> str:
        if self.unbounded:
            return "unbounded" if self.fair else "unbounded (by runs that are not fair for ever)"
        return "no such run" if self.value is None else str(self.value)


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
    graph: GraphArrays,
    goal: ArrayLike,
    *,
    edge_weights: ArrayLike | None = None,
    fairness: FairnessGroups | None = None,
) -> CostBounds:
    """Compute the minimum and maximum cost of reaching a goal state.

    goal: a bool for each state.
    edge_weights: a non-negative integer for each transition; 1 by default.
    fairness: if given, ``most.fair`` says whether a fair run avoids the goal at infinite cost. By default, every run is
        fair.

    Raise ``UsageError`` if a weight is negative or an array does not match the graph.
    """
    csr = Graph.wrap(graph)
    weights = _validate_weights(csr, edge_weights)
    goals = np.ascontiguousarray(goal, np.bool_)
    if goals.size != csr.states:
        raise UsageError(f"the goal has {goals.size} values for {csr.states} states")
    if fairness is not None:
        fairness.validate(csr)
    return _CostAnalysis(csr, goals, weights, fairness).bounds()


def cheapest_run(graph: GraphArrays, goal: ArrayLike, edge_weights: ArrayLike) -> Extremum:
    """Find a cheapest run to a goal state, breaking ties by length. Raise ``UsageError`` for invalid weights."""
    csr = Graph.wrap(graph)
    weights = _validate_weights(csr, edge_weights)
    # Each step adds 1, and weights are scaled so that the length of a simple path only breaks ties.
    unit = csr.states + 1
    cheapest, _ = _minimum_costs(csr, np.ascontiguousarray(goal, np.bool_), weights, unit, 1)
    return cheapest if cheapest.value is None else Extremum(cheapest.value // unit, cheapest.path)


def _validate_weights(graph: Graph, edges: ArrayLike | None) -> UInt32Array:
    if edges is None:
        return np.empty(0, np.uint32)
    weights = np.ascontiguousarray(edges)
    if weights.dtype == np.bool_:
        weights = weights.view(np.uint8)
    if weights.dtype.kind not in "iu":
        raise UsageError("weights are whole numbers")
    if weights.size < graph.transitions:
        raise UsageError(f"{weights.size} weights are given where {graph.transitions} are needed")
    if weights.size and int(weights.min()) < 0:
        raise UsageError("weights are not negative")
    if int(weights.max(initial=0)) > MAX_WEIGHT:
        raise UsageError(f"weights are at most {MAX_WEIGHT}")
    if weights.size == 0:
        weights = np.zeros(1, np.uint32)
    return weights.astype(np.uint32, copy=False)


def _minimum_costs(
    graph: Graph, goal: BoolArray, weights: UInt32Array, unit: int = 1, step: int = 0
) -> tuple[Extremum, Extremum]:
    """Return the minimum costs to a goal and to a terminal state, by Dijkstra's algorithm."""
    distance, parent_edge, *nearest = dijkstra(graph, weights, goal, unit, step)
    minima = []
    for last in nearest:
        if last < 0:
            minima.append(Extremum())
            continue
        steps: list[tuple[int, int]] = []
        state = last
        while parent_edge[state] >= 0:
            edge = int(parent_edge[state])
            steps.append((int(graph.labels[edge]), state))
            state = int(np.searchsorted(graph.offsets, edge, side="right")) - 1
        minima.append(Extremum(int(distance[last]), Path(state, tuple(reversed(steps)))))
    return minima[0], minima[1]


class _CostAnalysis:
    """The SCCs of the graph before the goal, with the extreme costs of each."""

    def __init__(self, graph: Graph, goal: BoolArray, weights: UInt32Array, fairness: FairnessGroups | None) -> None:
        self.graph = graph
        self.goal = goal
        self.weights = weights
        self.fairness = fairness
        self.region = np.where(goal, np.int32(-1), np.int32(0)).astype(np.int32, copy=False)
        self.roots = graph.initial[~goal[graph.initial]]
        self.sccs = find_sccs(graph.offsets, graph.targets, self.region, self.roots)
        self.component = self.sccs.component
        self.costs = scc_costs(graph, weights, goal, self.sccs)

    def bounds(self) -> CostBounds:
        costs = self.costs
        if costs.heavy.any():
            fewest_to_goal, fewest_to_end = _minimum_costs(self.graph, self.goal, self.weights)
        else:
            fewest_to_goal = self.optimum(costs.min_to_goal, maximize=False, ends=False)
            fewest_to_end = self.optimum(costs.min_to_end, maximize=False, ends=True)
        most_to_goal = self.maximum(costs.max_to_goal, ends=False)
        most_to_end = self.maximum(costs.max_to_end, ends=True)
        most = self.maximum(costs.max_any, ends=True, all_runs=True)
        return CostBounds(most_to_goal, fewest_to_goal, most_to_end, fewest_to_end, most)

    def maximum(self, best: Int64Array, *, ends: bool, all_runs: bool = False) -> Extremum:
        """Return the maximum cost, or a cycle that makes it unbounded."""
        heavy = self.costs.heavy & (best >= 0)
        if heavy.any():
            fair = self.fair_lasso() if all_runs and self.fairness is not None else None
            lasso = fair or self.positive_cycle(heavy)
            return Extremum(lasso=lasso, fair=fair is not None or self.is_fair(lasso))
        return self.optimum(best, maximize=True, ends=ends, anywhere=all_runs)

    def is_fair(self, lasso: Lasso) -> bool:
        if self.fairness is None:
            return True
        run = observe(self.graph, lasso, TRUE, Valuation({}, {}), self.fairness)
        return not starved_groups(run, self.fairness.kinds)

    def optimum(self, best: Int64Array, *, maximize: bool, ends: bool, anywhere: bool = False) -> Extremum:
        """Return the best cost over all initial states, with a run that attains it."""
        initial = self.graph.initial
        at_goal = initial[self.goal[initial]]
        values = best[self.component[self.roots]]
        is_defined = values >= 0
        value, start = None, -1
        if is_defined.any():
            roots, values = self.roots[is_defined], values[is_defined]
            index = int(np.argmax(values) if maximize else np.argmin(values))
            value, start = int(values[index]), int(roots[index])
        if at_goal.size and (not ends or anywhere) and (value is None or (not maximize and value > 0)):
            value, start = 0, int(at_goal[0])
        if value is None:
            return Extremum()
        return Extremum(value, self.witness(best, start, value, to_goal=not ends or anywhere, anywhere=anywhere))

    def witness(self, best: Int64Array, start: int, value: int, *, to_goal: bool, anywhere: bool) -> Path:
        """Build a run of cost ``value`` from ``start``, leaving each SCC by an optimal edge."""
        graph = self.graph
        steps: list[tuple[int, int]] = []
        state = start
        while not self.goal[state]:
            scc = int(self.component[state])
            if anywhere and value == 0:
                break
            source, edge = optimal_exit(graph, self.weights, self.goal, self.sccs, scc, best, value, to_goal)
            if source != state:
                tree = breadth_first(graph.offsets, graph.targets, self.component, np.array([state], np.int64))
                steps += path_along(graph, tree.path(source)).steps
            if edge < 0:
                break
            state = int(graph.targets[edge])
            value -= int(self.weights[edge]) if self.weights.size else 1
            steps.append((int(graph.labels[edge]), state))
        return Path(start, tuple(steps))

    def path_tree(self) -> PathTree:
        """Return the shortest paths through the states before the goal."""
        return breadth_first(self.graph.offsets, self.graph.targets, self.region, self.roots)

    def positive_cycle(self, heavy: BoolArray) -> Lasso:
        """Return a lasso, fair or not, whose loop has positive weight and lies in one of the ``heavy`` SCCs."""
        graph = self.graph
        tree = self.path_tree()
        source, edge = nearest_heavy_edge(graph, self.weights, self.component, heavy, tree.depth)
        prefix = path_along(graph, tree.path(source))
        target = int(graph.targets[edge])
        back = breadth_first(graph.offsets, graph.targets, self.component, np.array([target], np.int64))
        loop: Steps = ((int(graph.labels[edge]), target), *path_along(graph, back.path(source)).steps)
        return Lasso(prefix.initial, prefix.steps, loop)

    def fair_lasso(self) -> Lasso | None:
        """Return a fair run of infinite cost that never reaches the goal, if there is one."""
        assert self.fairness is not None
        graph = self.graph
        positive: Int32Array = np.ones(graph.transitions, np.int32)
        if self.weights.size:
            positive = self.weights.astype(np.bool_).astype(np.int32)
        arena = Arena.from_graph(graph, self.fairness, edge_acceptance=positive, required=1)
        fair = find_fair_sccs(arena, self.region, self.roots)
        return shortest_lasso(arena, fair, PathStages([self.path_tree()])) if fair.count else None


# Calls of the kernels. Empty ``weights`` give every transition weight 1. A cost of -1 means that there is no such run.


class SccCosts(NamedTuple):
    """The extreme costs from each SCC: to the goal, to a terminal state, and of any run.

    heavy: whether the SCC contains an edge of positive weight.
    """

    max_to_goal: Int64Array
    max_to_end: Int64Array
    max_any: Int64Array
    min_to_goal: Int64Array
    min_to_end: Int64Array
    heavy: BoolArray


def _arrays(graph: Graph, weights: UInt32Array) -> tuple[Int64Array, UInt32Array, UInt32Array, bool]:
    return graph.offsets, graph.targets, weights, weights.size > 0


def scc_costs(graph: Graph, weights: UInt32Array, goal: BoolArray, sccs: Sccs) -> SccCosts:
    """Compute the extreme costs from every SCC. They are exact if no SCC is heavy."""
    count = sccs.bounds.size - 1
    costs = SccCosts._make([*np.empty((5, count), np.int64), np.empty(count, np.bool_)])
    call(compute_scc_costs, *_arrays(graph, weights), goal, *sccs, count, *costs)
    return costs


def optimal_exit(
    graph: Graph,
    weights: UInt32Array,
    goal: BoolArray,
    sccs: Sccs,
    scc: int,
    best: Int64Array,
    value: int,
    to_goal: bool,
) -> tuple[int, int]:
    """Return a state of an SCC, and an edge out (-1 if the run ends there), for a run that costs ``value``."""
    edge, members = np.empty(1, np.int64), sccs.order[sccs.bounds[scc] : sccs.bounds[scc + 1]]
    arrays = _arrays(graph, weights)
    state = call(find_scc_exit, *arrays, goal, sccs.component, members, members.size, best, value, to_goal, edge)
    return state, int(edge[0])


def nearest_heavy_edge(
    graph: Graph, weights: UInt32Array, component: Int32Array, heavy: BoolArray, depth: Int32Array
) -> tuple[int, int]:
    """Return the source and index of the nearest edge of positive weight inside a heavy SCC."""
    edge = np.empty(1, np.int64)
    source = call(find_heavy_edge, *_arrays(graph, weights), component, component.size, heavy, depth, edge)
    return source, int(edge[0])


def dijkstra(
    graph: Graph, weights: UInt32Array, goal: BoolArray, unit: int = 1, step: int = 0
) -> tuple[Int64Array, Int64Array, int, int]:
    """Return distances, parent edges, and the nearest goal and terminal. An edge costs ``unit * weight + step``."""
    distance, parent_edge = np.full((2, goal.size), -1, np.int64)
    settled = np.zeros(goal.size, np.bool_)
    queue = np.empty((2, graph.initial.size + graph.transitions), np.int64)
    nearest = np.empty(2, np.int64)
    inputs = (*_arrays(graph, weights), unit, step, goal, graph.initial, graph.initial.size)
    call(run_dijkstra, *inputs, distance, parent_edge, settled, *queue, nearest)
    return distance, parent_edge, int(nearest[0]), int(nearest[1])
