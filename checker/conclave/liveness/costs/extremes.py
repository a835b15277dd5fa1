"""NumPy wrappers for the cost kernels in ``kernels_bounds.py``.

An empty ``weights`` array gives every transition weight 1. A cost of -1 means that there is no such run.
"""

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from conclave.liveness.costs.kernels_bounds import compute_scc_costs, find_heavy_edge, find_scc_exit, run_dijkstra
from conclave.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array, UInt32Array
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.scc import Sccs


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
