"""Computes the exact minimum and maximum cost of reaching a goal, such as the number of messages or steps.

The cost of a run is the sum of its transition weights up to the first goal state. If no cycle before the goal has
positive weight, dynamic programming over the SCCs in reverse topological order gives both bounds. Otherwise such a
cycle shows that the maximum is unbounded, and the minimum is a shortest path (E. W. Dijkstra, Numer. Math. 1, 1959).
"""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike

from conclave.base.errors import UsageError
from conclave.language.formula import TRUE
from conclave.liveness.components import strong_components
from conclave.liveness.emptiness import Arena, fair_components
from conclave.liveness.extremes import PossibleRuns, cheapest, extremes, first_heavy_edge, way_out
from conclave.liveness.fairness import Fairness
from conclave.liveness.graph import BoolArray, Graph, GraphArrays, Int32Array, Int64Array, UInt32Array
from conclave.liveness.lasso import Lasso, Path, Steps
from conclave.liveness.lasso_check import observe, treated_unfairly
from conclave.liveness.runs import Stages, path_along, shortest_lasso
from conclave.liveness.shortest_paths import PathTree, search
from conclave.liveness.valuation import Valuation

HEAVIEST = (1 << 32) - 1


@dataclass(frozen=True)
class Extreme:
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
class Bounds:
    """Bounds on the cost of runs, up to the first goal state.

    ``*_to_goal`` covers the runs that reach the goal, and ``*_to_end`` those that terminate without reaching it.
    ``most`` covers all runs, infinite ones included.
    """

    most_to_goal: Extreme
    fewest_to_goal: Extreme
    most_to_end: Extreme
    fewest_to_end: Extreme
    most: Extreme


def bounds(
    graph: GraphArrays,
    goal: ArrayLike,
    *,
    edge_weights: ArrayLike | None = None,
    fairness: Fairness | None = None,
) -> Bounds:
    """Compute the minimum and maximum cost of reaching a goal state.

    goal: a bool for each state.
    edge_weights: a non-negative integer for each transition; 1 by default.
    fairness: if given, ``most.fair`` says whether a fair run avoids the goal at infinite cost. By default, every run is
        fair.

    Raise ``UsageError`` if a weight is negative or an array does not match the graph.
    """
    csr = Graph.of(graph)
    weights = _weights(csr, edge_weights)
    goals = np.ascontiguousarray(goal, np.bool_)
    if goals.size != csr.states:
        raise UsageError(f"the goal has {goals.size} values for {csr.states} states")
    if fairness is not None:
        fairness.fits(csr)
    return _Search(csr, goals, weights, fairness).bounds()


def lightest(graph: GraphArrays, goal: ArrayLike, edge_weights: ArrayLike) -> Extreme:
    """Find a cheapest run to a goal state, breaking ties by length. Raise ``UsageError`` for invalid weights."""
    csr = Graph.of(graph)
    weights = _weights(csr, edge_weights)
    # Each step adds 1, and weights are scaled so that the length of a simple path only breaks ties.
    unit = csr.states + 1
    cheapest, _ = _shortest(csr, np.ascontiguousarray(goal, np.bool_), weights, unit, 1)
    return cheapest if cheapest.value is None else Extreme(cheapest.value // unit, cheapest.path)


def _weights(graph: Graph, edges: ArrayLike | None) -> UInt32Array:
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
    if int(weights.max(initial=0)) > HEAVIEST:
        raise UsageError(f"weights are at most {HEAVIEST}")
    if weights.size == 0:
        weights = np.zeros(1, np.uint32)
    return weights.astype(np.uint32, copy=False)


def _shortest(
    graph: Graph, goal: BoolArray, weights: UInt32Array, unit: int = 1, step: int = 0
) -> tuple[Extreme, Extreme]:
    """Return the minimum costs to a goal and to a terminal state, by Dijkstra's algorithm."""
    distance, parent_edge, *nearest = cheapest(graph.offsets, graph.targets, weights, goal, graph.initial, unit, step)
    minima = []
    for last in nearest:
        if last < 0:
            minima.append(Extreme())
            continue
        steps: list[tuple[int, int]] = []
        state = last
        while parent_edge[state] >= 0:
            edge = int(parent_edge[state])
            steps.append((int(graph.labels[edge]), state))
            state = int(np.searchsorted(graph.offsets, edge, side="right")) - 1
        minima.append(Extreme(int(distance[last]), Path(state, tuple(reversed(steps)))))
    return minima[0], minima[1]


class _Search:
    """The SCCs of the graph before the goal, with the extreme costs of each."""

    def __init__(self, graph: Graph, goal: BoolArray, weights: UInt32Array, fairness: Fairness | None) -> None:
        self.graph = graph
        self.goal = goal
        self.weights = weights
        self.fairness = fairness
        self.region = np.where(goal, np.int32(-1), np.int32(0)).astype(np.int32, copy=False)
        self.roots = graph.initial[~goal[graph.initial]]
        self.component, self.order, self.parts = strong_components(
            graph.offsets, graph.targets, self.region, self.roots
        )
        self.runs: PossibleRuns = extremes(
            graph.offsets,
            graph.targets,
            weights,
            goal,
            self.component,
            self.order,
            self.parts,
        )

    def bounds(self) -> Bounds:
        most_to_goal, most_to_end, most, least_to_goal, least_to_end, heavy = self.runs
        if heavy.any():
            fewest_to_goal, fewest_to_end = _shortest(self.graph, self.goal, self.weights)
        else:
            fewest_to_goal = self.extreme(least_to_goal, maximize=False, ends=False)
            fewest_to_end = self.extreme(least_to_end, maximize=False, ends=True)
        return Bounds(
            self.largest(most_to_goal, ends=False),
            fewest_to_goal,
            self.largest(most_to_end, ends=True),
            fewest_to_end,
            self.largest(most, ends=True, all_runs=True),
        )

    def largest(self, best: Int64Array, *, ends: bool, all_runs: bool = False) -> Extreme:
        """Return the maximum cost, or a cycle that makes it unbounded."""
        heavy = self.runs[5] & (best >= 0)
        if heavy.any():
            fair = self.fair_lasso() if all_runs and self.fairness is not None else None
            lasso = fair or self.cycle(heavy)
            return Extreme(lasso=lasso, fair=fair is not None or self.is_fair(lasso))
        return self.extreme(best, maximize=True, ends=ends, anywhere=all_runs)

    def is_fair(self, lasso: Lasso) -> bool:
        if self.fairness is None:
            return True
        run = observe(self.graph, lasso, TRUE, Valuation({}, {}), self.fairness)
        return not treated_unfairly(run, self.fairness.kinds)

    def extreme(self, best: Int64Array, *, maximize: bool, ends: bool, anywhere: bool = False) -> Extreme:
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
            return Extreme()
        return Extreme(value, self.attain(best, start, value, to_goal=not ends or anywhere, anywhere=anywhere))

    def attain(self, best: Int64Array, start: int, value: int, *, to_goal: bool, anywhere: bool) -> Path:
        """Build a run of cost ``value`` from ``start``, leaving each SCC by an optimal edge."""
        graph = self.graph
        steps: list[tuple[int, int]] = []
        state = start
        while not self.goal[state]:
            scc = int(self.component[state])
            if anywhere and value == 0:
                break
            source, edge = way_out(
                graph.offsets,
                graph.targets,
                self.weights,
                self.goal,
                self.component,
                self.order[self.parts[scc] : self.parts[scc + 1]],
                best,
                value,
                to_goal,
            )
            if source != state:
                tree = search(graph.offsets, graph.targets, self.component, np.array([state], np.int64))
                steps += path_along(graph, tree.path(source)).steps
            if edge < 0:
                break
            state = int(graph.targets[edge])
            value -= self.weight(edge)
            steps.append((int(graph.labels[edge]), state))
        return Path(start, tuple(steps))

    def weight(self, edge: int) -> int:
        return int(self.weights[edge]) if self.weights.size else 1

    def reach(self) -> PathTree:
        """Return the shortest paths through the states before the goal."""
        return search(self.graph.offsets, self.graph.targets, self.region, self.roots)

    def cycle(self, heavy: BoolArray) -> Lasso:
        """Return a lasso, fair or not, whose loop has positive weight and lies in one of the ``heavy`` SCCs."""
        graph = self.graph
        tree = self.reach()
        source, edge = first_heavy_edge(
            graph.offsets,
            graph.targets,
            self.weights,
            self.component,
            heavy,
            tree.depth,
        )
        prefix = path_along(graph, tree.path(source))
        target = int(graph.targets[edge])
        back = search(graph.offsets, graph.targets, self.component, np.array([target], np.int64))
        loop: Steps = (
            (int(graph.labels[edge]), target),
            *path_along(graph, back.path(source)).steps,
        )
        return Lasso(prefix.initial, prefix.steps, loop)

    def fair_lasso(self) -> Lasso | None:
        """Return a fair run of infinite cost that never reaches the goal, if there is one."""
        assert self.fairness is not None
        graph = self.graph
        positive: Int32Array = np.ones(graph.transitions, np.int32)
        if self.weights.size:
            positive = self.weights.astype(np.bool_).astype(np.int32)
        arena = Arena.of_states(graph, self.fairness, edge_acceptance=positive, required=1)
        fair = fair_components(arena, self.region, self.roots)
        return shortest_lasso(arena, fair, Stages([self.reach()])) if fair.count else None
