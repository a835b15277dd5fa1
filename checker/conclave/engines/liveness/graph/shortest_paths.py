"""Unweighted shortest paths, by breadth-first search from several sources."""

from dataclasses import dataclass

import numpy as np

from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array, UInt32Array
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_paths import search_breadth_first


@dataclass(frozen=True)
class PathTree:
    """A breadth-first search tree.

    depth: the distance of each vertex from the nearest source, plus that source's depth in ``before``; -1 if unreached.
    parent: the predecessor on a shortest path; -1 for a source, and undefined if unreached.
    before: the tree whose paths lead to the sources, if any.
    """

    depth: Int32Array
    parent: Int32Array
    before: PathTree | None = None

    def path(self, vertex: int) -> list[int]:
        """Return the vertices of a shortest path to ``vertex``, both ends included."""
        path = [vertex]
        while (parent := int(self.parent[path[-1]])) >= 0:
            path.append(parent)
        path.reverse()

        if self.before is None:
            return path
        return self.before.path(path[0]) + path[1:]  # The source ends the one path and begins the other.


def breadth_first(
    offsets: Int64Array, targets: UInt32Array, region: Int32Array, sources: Int64Array, before: PathTree | None = None
) -> PathTree:
    """Search from ``sources``, each within its region. The paths continue those of ``before``, if given."""
    if before is None:
        start = np.zeros(sources.size, np.int32)
    else:  # The kernel needs the sources in ascending order of depth.
        sources = sources[np.argsort(before.depth[sources], kind="stable")]
        start = before.depth[sources]

    depth = np.full(offsets.size - 1, -1, np.int32)
    parent, queue = np.empty((2, depth.size), np.int32)
    call(search_breadth_first, offsets, targets, region, sources, start, sources.size, depth, parent, queue)
    return PathTree(depth, parent, before)


def paths_from(graph: Graph, sources: Int64Array) -> PathTree:
    return breadth_first(graph.offsets, graph.targets, np.zeros(graph.states, np.int32), sources)


def reached_from(graph: Graph, sources: BoolArray) -> BoolArray:
    return np.asarray(paths_from(graph, np.flatnonzero(sources)).depth >= 0)


def reached_after(graph: Graph, sources: BoolArray, labels: BoolArray) -> BoolArray:
    """Return the states at the end of the paths that leave a source by one of the labels."""
    targets = graph.part(sources, labels).targets
    return reached_from(graph, np.bincount(targets, minlength=graph.states) > 0)
