"""NumPy wrappers for the cost kernels in ``kernels_bounds.py``.

An empty ``weights`` array gives every transition weight 1. A cost of -1 means that there is no such run.
"""

from __future__ import annotations

from typing import TypeAlias

import numpy as np

from conclave.liveness.costs.kernels_bounds import compute_scc_costs, find_heavy_edge, find_scc_exit, run_dijkstra
from conclave.liveness.graph.csr import BoolArray, Int32Array, Int64Array, UInt32Array
from conclave.liveness.graph.kernel_calls import call

SccCosts: TypeAlias = tuple[Int64Array, Int64Array, Int64Array, Int64Array, Int64Array, BoolArray]
"""For each SCC: the maximum cost to the goal, to a terminal state, and of any run; the minimum cost to the goal and to
a terminal state; and whether the SCC is *heavy*, that is, contains an edge of positive weight.
"""


def scc_costs(
    offsets: Int64Array,
    targets: UInt32Array,
    weights: UInt32Array,
    goal: BoolArray,
    component: Int32Array,
    order: Int32Array,
    bounds: Int32Array,
) -> SccCosts:
    """Compute the extreme costs from every SCC. They are exact if no SCC is heavy."""
    count = bounds.size - 1
    totals = np.empty((5, count), np.int64)
    heavy = np.empty(count, np.bool_)
    graph = (offsets, targets, weights, weights.size > 0)
    call(compute_scc_costs, *graph, goal, component, order, bounds, count, *totals, heavy)
    max_to_goal, max_to_end, max_any, min_to_goal, min_to_end = totals
    return max_to_goal, max_to_end, max_any, min_to_goal, min_to_end, heavy


def optimal_exit(
    offsets: Int64Array,
    targets: UInt32Array,
    weights: UInt32Array,
    goal: BoolArray,
    component: Int32Array,
    members: Int32Array,
    best: Int64Array,
    value: int,
    to_goal: bool,
) -> tuple[int, int]:
    """Return a state of an SCC, and an edge out (-1 if the run ends there), for a run that costs ``value``."""
    edge = np.empty(1, np.int64)
    graph = (offsets, targets, weights, weights.size > 0)
    state = call(find_scc_exit, *graph, goal, component, members, members.size, best, value, to_goal, edge)
    return state, int(edge[0])


def nearest_heavy_edge(
    offsets: Int64Array,
    targets: UInt32Array,
    weights: UInt32Array,
    component: Int32Array,
    heavy: BoolArray,
    depth: Int32Array,
) -> tuple[int, int]:
    """Return the source and index of the nearest edge of positive weight inside a heavy SCC."""
    edge = np.empty(1, np.int64)
    graph = (offsets, targets, weights, weights.size > 0)
    source = call(find_heavy_edge, *graph, component, component.size, heavy, depth, edge)
    return source, int(edge[0])


def dijkstra(
    offsets: Int64Array,
    targets: UInt32Array,
    weights: UInt32Array,
    goal: BoolArray,
    initial: Int64Array,
    unit: int = 1,
    step: int = 0,
) -> tuple[Int64Array, Int64Array, int, int]:
    """Return distances, parent edges, and the nearest goal and terminal. An edge costs ``unit * weight + step``."""
    distance, parent_edge = np.full((2, goal.size), -1, np.int64)
    settled = np.zeros(goal.size, np.bool_)
    queue = np.empty((2, initial.size + targets.size), np.int64)
    nearest = np.empty(2, np.int64)
    graph = (offsets, targets, weights, weights.size > 0, unit, step)
    call(run_dijkstra, *graph, goal, initial, initial.size, distance, parent_edge, settled, *queue, nearest)
    return distance, parent_edge, int(nearest[0]), int(nearest[1])
