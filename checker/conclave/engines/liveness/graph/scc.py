"""Strongly connected components (SCCs) of a subgraph."""

from typing import NamedTuple

import numpy as np

from conclave.engines.liveness.graph.csr import BoolArray, Int32Array, Int64Array, UInt32Array
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_csr import TRIMMED, trim_sources
from conclave.engines.liveness.graph.kernels_scc import tarjan


class Sccs(NamedTuple):
    """A decomposition into SCCs, in reverse topological order.

    component: the SCC of each vertex, or -1 if it was not reached. Edges between SCCs lead to lower numbers.
    order: the reached vertices, grouped by SCC.
    bounds: SCC c is ``order[bounds[c]:bounds[c + 1]]``.
    """

    component: Int32Array
    order: Int32Array
    bounds: Int32Array


def find_sccs(offsets: Int64Array, targets: UInt32Array, region: Int32Array, roots: Int64Array) -> Sccs:
    """Find the SCCs that are reachable from ``roots``.

    ``region`` defines the subgraph: a vertex exists if its entry is non-negative, and an edge if both ends have the
    same entry.
    """
    vertices = offsets.size - 1
    component = np.full(vertices, -1, np.int32)
    low = np.zeros(vertices, np.int32)

    order, bounds, pending, path, path_visit = np.empty((5, vertices + 1), np.int32)
    path_edge = np.empty(vertices, np.int64)
    stacks = (pending, path, path_edge, path_visit)
    count = call(tarjan, offsets, targets, region, roots, roots.size, low, component, order, bounds, *stacks)
    return Sccs(component, order[: bounds[count]].copy(), bounds[: count + 1].copy())


class Trimmed(NamedTuple):
    """The mask of the vertices that a cycle can reach, and all others in topological order."""

    core: BoolArray
    order: Int32Array


def trim(
    offsets: Int64Array, targets: UInt32Array, region: Int32Array, only: tuple[UInt32Array, BoolArray] | None = None
) -> Trimmed:
    """Divide the vertices whose entry in ``region`` is not negative.

    only: the label of each edge, and the mask of the labels whose edges count.
    """
    labels, followed = only or (targets, np.ones(1, np.bool_))
    vertices = offsets.size - 1
    in_degree = np.zeros(vertices, np.uint8)
    excess, order = np.zeros((2, vertices), np.int32)
    edges = offsets, targets, labels, followed, followed.size - 1
    count = call(trim_sources, *edges, region, vertices, in_degree, excess, order)
    return Trimmed((in_degree != TRIMMED) & (region >= 0), order[:count])


def acyclic_sccs(offsets: Int64Array, targets: UInt32Array) -> Sccs | None:
    """Return each vertex as an SCC of its own, or None if the graph has a cycle.

    The order stays close to that of the numbers. A pass along it reads memory almost sequentially, whereas the
    depth-first order of ``find_sccs`` misses the cache at nearly every edge of a large graph.
    """
    vertices = offsets.size - 1
    trimmed = trim(offsets, targets, np.zeros(vertices, np.int32))
    if trimmed.core.any():
        return None
    order = trimmed.order[::-1].copy()
    bounds = np.arange(vertices + 1, dtype=np.int32)
    component = np.empty(vertices, np.int32)
    component[order] = bounds[:-1]
    return Sccs(component, order, bounds)


def has_cycle(offsets: Int64Array, targets: UInt32Array, region: Int32Array) -> bool:
    """Return whether the vertices with the entry 0 in ``region`` contain a cycle. The other entries must be -1."""
    return bool(trim(offsets, targets, region).core.any())
