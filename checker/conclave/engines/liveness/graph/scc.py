"""Strongly connected components (SCCs) of a subgraph."""

from typing import NamedTuple

import numpy as np

from conclave.engines.liveness.graph.csr import Int32Array, Int64Array, UInt32Array
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_csr import trim_sources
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


def has_cycle(offsets: Int64Array, targets: UInt32Array, region: Int32Array) -> bool:
    """Return whether the vertices with the entry 0 in ``region`` contain a cycle. The other entries must be -1."""
    vertices = region.size
    members = np.flatnonzero(region == 0)
    buffers = np.zeros(vertices, np.uint8), np.empty(vertices, np.int32)
    remaining = call(trim_sources, offsets, targets, region, vertices, *buffers)
    if remaining >= 0:
        return remaining > 0

    # An in-degree is too large for trimming. A cycle is a self-loop, or puts several vertices into one SCC.
    sources = np.repeat(np.arange(vertices, dtype=np.uint32), np.diff(offsets))
    has_loop = bool((region[sources[sources == targets]] == 0).any())
    return has_loop or find_sccs(offsets, targets, region, members).bounds.size - 1 < members.size
