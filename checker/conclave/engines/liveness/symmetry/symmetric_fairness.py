"""Finds the fair SCCs of a quotient graph, whose edges permute the nodes (processes).

Every successor is permuted to its representative, so one fairness group has different numbers in different states. In
each SCC we therefore translate all groups to the numbering of one state, the *root*. The cycles through the root
generate a permutation group, and an orbit of fairness groups under it is a *thread*. A run that takes all cycles
infinitely often treats all members of a thread equally, so fairness can be decided per thread.

Example: two nodes pass a token with ``give(i)``. Each always enables a weakly fair step ``log(i)``, which changes
nothing if node i holds the token, and otherwise ends the run. In the quotient, the SCC is one state, in which node 0
holds the token:

    root --give(0), then swap the nodes--> root
    root --log(0)--> root

``log(1)`` is always enabled and never taken inside the SCC, which looks unfair. But the swap puts both ``log`` steps
into one thread, which is taken. Indeed, the model has the fair loop ``log(0) give(0) log(1) give(1)``.

See E. A. Emerson, A. P. Sistla, *Utilizing symmetry when model checking under fairness assumptions*, TOPLAS 19(4),
1997.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from itertools import pairwise

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import BoolArray, Int32Array, Int64Array, edges_from
from conclave.engines.liveness.graph.scc import Sccs, find_sccs, trim
from conclave.engines.liveness.graph.shortest_paths import breadth_first
from conclave.engines.liveness.ltl.emptiness import Arena, FairSccs, accepting_terminals
from conclave.engines.search.symmetry.group import Permutation

Permutations = NDArray[np.uint8]
"""One permutation per row, which maps node k to ``row[k]``."""

CHUNK = 1 << 20
"""Number of transitions that are processed in one batch."""


@dataclass(frozen=True)
class AnnotatedScc:
    """A fair SCC with its permutations.

    frames: for each member, the permutation along a path from the root to it.
    generators: the permutations of cycles through the root, which generate the SCC's group.
    """

    members: Int32Array
    frames: Permutations
    generators: tuple[Permutation, ...]


@dataclass(frozen=True)
class AnnotatedFairSccs(FairSccs):
    """Fair SCCs with their annotations. A terminal state has None."""

    annotations: tuple[AnnotatedScc | None, ...] = ()


@dataclass(frozen=True)
class ThreadAnalysis:
    """The fair-SCC search on a quotient graph.

    nodes: the number of permuted processes.
    permutations: returns the permutation of each given edge.
    action: returns how a permutation maps the *requirements*: the fairness groups, then the acceptance sets.
    """

    arena: Arena
    nodes: int
    permutations: Callable[[Int64Array], Permutations]
    action: Callable[[Permutation], Int64Array]

    def fair_sccs(self, region: Int32Array, roots: Int64Array) -> AnnotatedFairSccs:
        """Return all fair SCCs that are reachable from ``roots`` without leaving the root's region."""
        arena = self.arena
        core = trim(arena.offsets, arena.targets, region).core
        terminals = accepting_terminals(arena, region)
        if terminals.size or core.any():
            is_reached = breadth_first(arena.offsets, arena.targets, region, roots).depth >= 0
            terminals = terminals[is_reached[terminals]]
            core &= is_reached

        sccs: list[AnnotatedScc] = []
        roots = np.flatnonzero(core)
        while roots.size:
            fair, region = _CyclicSccs(self, find_sccs(arena.offsets, arena.targets, region, roots)).classify()
            sccs += fair
            roots = np.flatnonzero(region >= 0)

        sizes = [0, *[1] * terminals.size, *(scc.members.size for scc in sccs)]
        members = np.concatenate([terminals.astype(np.int32), *(scc.members for scc in sccs)])
        return AnnotatedFairSccs(members, np.cumsum(sizes), None, (*[None] * terminals.size, *sccs))

    def cycle_permutations(self, edges: Int64Array, sources: Permutations, targets: Permutations) -> Permutations:
        """For each edge, compose the frame of its source, its own permutation, and the inverse frame of its target."""
        return _compose(_compose(sources, self.permutations(edges)), invert_rows(targets))


class _CyclicSccs:
    """The SCCs of a region that contain a cycle, renumbered from 0."""

    def __init__(self, threads: ThreadAnalysis, sccs: Sccs) -> None:
        component, order, bounds = sccs
        self.threads = threads
        self.arena = threads.arena

        vertices = np.flatnonzero(component >= 0)
        edges, sources = edges_from(self.arena.offsets, vertices)
        sources = vertices[sources]
        source_scc = component[sources]
        is_inner = source_scc == component[self.arena.targets[edges]]

        is_cyclic = np.zeros(bounds.size, np.bool_)  # the last entry stands for SCC -1
        is_cyclic[source_scc[is_inner]] = True
        self.component = np.where(is_cyclic, np.cumsum(is_cyclic) - 1, -1)[component]
        """The SCC of each vertex, or -1."""

        self.members = [order[bounds[k] : bounds[k + 1]] for k in np.flatnonzero(is_cyclic)]
        self.count = len(self.members)
        is_kept = is_cyclic[source_scc]
        self.edges = edges[is_kept]
        """The edges that start in these SCCs. ``sources`` and ``is_inner`` are parallel to this array."""
        self.sources = sources[is_kept]
        self.is_inner = is_inner[is_kept]

    def classify(self) -> tuple[list[AnnotatedScc], Int32Array]:
        """Return the fair SCCs, and the regions to decompose again for strong fairness."""
        region = np.full(self.arena.vertices, -1, np.int32)
        if not self.edges.size:
            return [], region

        frames = self._frames()
        generators = self._generators(frames)
        thread_of = np.tile(np.arange(self.threads.action(tuple(range(self.threads.nodes))).size), (self.count, 1))
        for scc, perms in generators.items():
            thread_of[scc] = _orbit_minima(thread_of.shape[1], map(self.threads.action, perms))

        is_fair, is_removed = self._check_threads(frames, thread_of)
        is_undecided = np.zeros(self.count, np.bool_)
        is_undecided[self.component[is_removed]] = True

        fair = []
        for scc in np.flatnonzero(is_fair).tolist():
            members = self.members[scc]
            if is_undecided[scc]:
                region[members[~is_removed[members]]] = scc
            else:
                fair.append(AnnotatedScc(members, frames[members], tuple(generators.get(scc, ()))))
        return fair, region

    def _frames(self) -> Permutations:
        """Return, for each vertex, the permutation along a shortest path from the root of its SCC."""
        arena = self.arena
        inner = self.edges[self.is_inner]
        sources = self.sources[self.is_inner]
        targets = arena.targets[inner]
        roots = np.array([members[0] for members in self.members], np.int64)
        tree = breadth_first(arena.offsets, arena.targets, self.component.astype(np.int32), roots)

        # The frame of a vertex is that of its parent, followed by the tree edge between them.
        edge_to = np.zeros(arena.vertices, np.int64)
        is_tree_edge = (tree.parent[targets] == sources) & (tree.depth[targets] > 0)
        edge_to[targets[is_tree_edge]] = np.flatnonzero(is_tree_edge)
        permutations = self.threads.permutations(inner)

        frames = np.tile(np.arange(self.threads.nodes, dtype=np.uint8), (arena.vertices, 1))
        members = np.concatenate(self.members)
        by_depth = members[np.argsort(tree.depth[members], kind="stable")]
        starts = np.searchsorted(tree.depth[by_depth], np.arange(1, int(tree.depth.max()) + 2))
        for begin, end in pairwise(starts.tolist()):
            level = by_depth[begin:end]
            frames[level] = _compose(frames[tree.parent[level]], permutations[edge_to[level]])
        return frames

    def _generators(self, frames: Permutations) -> dict[int, list[Permutation]]:
        """Return, for each SCC, the distinct non-identity permutations of the cycles that its edges close."""
        inner_edges = self.edges[self.is_inner]
        sources = self.sources[self.is_inner]
        by_scc: dict[int, dict[Permutation, None]] = {}
        for begin in range(0, inner_edges.size, CHUNK):
            inner = inner_edges[begin : begin + CHUNK]
            at_source = sources[begin : begin + CHUNK]
            cycles = self.threads.cycle_permutations(inner, frames[at_source], frames[self.arena.targets[inner]])
            differs = (cycles != np.arange(self.threads.nodes)).any(axis=1)
            rows, perm_of_edge = unique_rows(cycles[differs])
            perms = [tuple(row) for row in rows.tolist()]
            pairs = np.unique(self.component[at_source[differs]] * (len(perms) + 1) + perm_of_edge)
            for scc, perm in zip(*np.divmod(pairs, len(perms) + 1), strict=True):
                by_scc.setdefault(int(scc), {})[perms[perm]] = None
        return {scc: list(perms) for scc, perms in by_scc.items()}

    def _check_threads(self, frames: Permutations, thread_of: Int64Array) -> tuple[BoolArray, BoolArray]:
        """Return which SCCs may be fair, and which vertices enable a starved, strongly fair thread."""
        arena = self.arena
        fairness = self.arena.fairness
        component = self.component
        size = thread_of.shape[1]
        groups = fairness.groups
        cyclic = np.concatenate(self.members)
        unique_frames, frame_of = unique_rows(frames[cyclic])
        to_root = np.array([self.threads.action(tuple(row)) for row in invert_rows(unique_frames).tolist()])
        frame_at = np.zeros(arena.vertices, np.int64)
        frame_at[cyclic] = frame_of

        def thread_index(vertices: Int64Array, items: Int64Array) -> Int64Array:
            """Return the flat (SCC, thread) index of each requirement, numbered as at its vertex."""
            sccs = component[vertices]
            return np.asarray(sccs * size + thread_of[sccs, to_root[frame_at[vertices], items]])

        # Count the (vertex, group) pairs that enable each thread, and mark the threads taken inside the SCC.
        group = fairness.group_of_label[arena.labels[self.edges]]
        is_fair_edge = group >= 0
        enabled = np.sort(self.sources[is_fair_edge] * groups + group[is_fair_edge], kind="stable")
        enabled = enabled[np.diff(enabled, prepend=-1) > 0]  # each group once per vertex
        vertices = enabled // max(groups, 1)
        group_ids = enabled % max(groups, 1)
        counts = np.bincount(thread_index(vertices, group_ids), minlength=self.count * size).reshape(self.count, size)
        taken = np.zeros(self.count * size, np.bool_)
        inside = is_fair_edge & self.is_inner
        taken[thread_index(self.sources[inside], group[inside])] = True
        is_starved = (counts > 0) & ~taken.reshape(self.count, size)

        # A starved weak thread makes the SCC unfair if every vertex enables all of its groups.
        thread_size = np.zeros_like(counts)
        np.add.at(thread_size, (np.arange(self.count)[:, None], thread_of), 1)
        weak = np.pad(~fairness.is_strong, (0, size - groups))
        always_enabled = counts == thread_size * np.array([members.size for members in self.members])[:, None]
        is_fair = ~(is_starved & weak & always_enabled).any(axis=1)

        # Every thread of acceptance sets must be visited.
        visited = np.zeros(self.count * size, np.bool_)
        for bit in range(size - groups):
            accepting = cyclic[arena.vertex_acceptance[cyclic] >> bit & 1 == 1]
            visited[thread_index(accepting, np.full(accepting.size, groups + bit))] = True
        is_fair &= np.take_along_axis(visited.reshape(self.count, size), thread_of[:, groups:], axis=1).all(axis=1)

        enables_starved = (is_starved & ~weak).ravel()[thread_index(vertices, group_ids)]
        is_removed = np.zeros(arena.vertices, np.bool_)
        is_removed[vertices[enables_starved]] = True
        return is_fair, is_removed


def _compose(first: Permutations, second: Permutations) -> Permutations:
    """Compose row by row: apply ``first``, then ``second``."""
    return np.take_along_axis(second, first, axis=1)


def invert_rows(permutations: Permutations) -> Permutations:
    inverses = np.empty_like(permutations)
    np.put_along_axis(inverses, permutations, np.arange(permutations.shape[1], dtype=np.uint8)[None, :], axis=1)
    return inverses


def unique_rows(rows: Permutations) -> tuple[Permutations, Int64Array]:
    """Return the distinct rows, and the index of each row among them."""
    # Four bits per node make one integer of a row, which is faster to sort than rows.
    keys = sum((rows[:, k].astype(np.int64) << 4 * k for k in range(rows.shape[1])), np.zeros(len(rows), np.int64))
    _, first, index_of_row = np.unique(keys, return_index=True, return_inverse=True)
    return rows[first], index_of_row


def _orbit_minima(size: int, generators: Iterable[Int64Array]) -> Int64Array:
    """Map each of ``size`` elements to the least element of its orbit."""
    least = np.arange(size)
    images = list(generators)
    while True:
        previous = least.copy()
        for image in images:
            least = np.minimum(least, least[image])
            np.minimum.at(least, image, least)
        if (least == previous).all():
            return least
