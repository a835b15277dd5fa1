"""Unweighted shortest paths, by breadth-first search from several sources."""

from dataclasses import dataclass

import numpy as np

from conclave.liveness.graph.csr import Int32Array, Int64Array, UInt32Array
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.kernels_paths import search_breadth_first


@dataclass(frozen=True)
class PathTree:
    """A breadth-first search tree.

    depth: the distance of each vertex from the nearest source, plus that source's start depth; -1 if unreached.
    parent: the predecessor on a shortest path; -1 for a source, and undefined if unreached.
    """

    depth: Int32Array
    parent: Int32Array

    def path(self, vertex: int) -> list[int]:
        """Return the vertices of a shortest path from a source to ``vertex``, both included."""
        path = [vertex]
        while (parent := int(self.parent[path[-1]])) >= 0:
            path.append(parent)
        return path[::-1]


def breadth_first(
    offsets: Int64Array, targets: UInt32Array, region: Int32Array, sources: Int64Array, start: Int32Array | None = None
) -> PathTree:
    """Search from ``sources``, each within its region. ``start`` gives their initial depths, 0 by default."""
    if start is None:
        start = np.zeros(sources.size, np.int32)
    else:
        by_depth = np.argsort(start, kind="stable")
        sources, start = sources[by_depth], start[by_depth]
    vertices = offsets.size - 1
    depth = np.full(vertices, -1, np.int32)
    parent, queue = np.empty((2, vertices), np.int32)
    graph = (offsets, targets, region)
    call(search_breadth_first, *graph, sources, start, sources.size, depth, parent, queue)
    return PathTree(depth, parent)
