"""Finds a short fair, accepting loop in a fair SCC: by exact search if the SCC is small, otherwise greedily."""

from collections import deque
from collections.abc import Iterable
from functools import reduce
from itertools import combinations
from typing import NamedTuple

import numpy as np

from conclave.engines.liveness.graph.csr import Int32Array
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_paths import copy_subgraph, walk_to_nearest
from conclave.engines.liveness.graph.lasso import Steps
from conclave.engines.liveness.ltl.emptiness import EMPTY, Arena

Loop = list[int]
"""A sequence of edge indices of an SCC."""

MAX_EXACT_VERTICES = 200
"""In a larger SCC, loops are built greedily."""

MAX_EXACT_VISITS = 1_500
"""The exact search gives up after this many values of ``LoopProgress``."""

MAX_LENGTH_TO_SHORTEN = 100
"""Longer greedy loops keep their detours, since finding them is quadratic in the length."""


class LoopProgress(NamedTuple):
    """The end of a path, and what the path still needs to be a fair loop.

    acceptance: the bit set of the acceptance sets that are still to be visited.
    weak: the weakly fair groups that have always been enabled and never taken.
    enabled, taken: the strongly fair groups that have been enabled, and that have been taken.
    """

    vertex: int
    acceptance: int
    weak: frozenset[int]
    enabled: frozenset[int]
    taken: frozenset[int]

    @property
    def is_fair(self) -> bool:
        return not self.acceptance and not self.weak and self.enabled <= self.taken


class LoopFinder:
    """Finds fair loops in a copy of one fair SCC, in which vertex k is ``members[k]`` of the arena."""

    def __init__(self, arena: Arena, members: Int32Array) -> None:
        self.arena = arena
        self.members = members
        size = members.size
        local = np.full(arena.vertices, -1, np.int32)
        local[members] = np.arange(size, dtype=np.int32)
        max_edges = int((arena.offsets[members + 1] - arena.offsets[members]).sum())

        self.offsets = np.empty(size + 1, np.int64)
        self.targets, self.labels = np.empty((2, max_edges), np.uint32)
        self.edge_acceptance = np.empty(max_edges if arena.edge_acceptance.size else 0, np.int32)
        graph = (arena.offsets, arena.targets, arena.labels, arena.edge_acceptance, arena.edge_acceptance.size)
        call(copy_subgraph, *graph, members, size, local, self.offsets, self.targets, self.labels, self.edge_acceptance)

        self.vertex_acceptance = arena.vertex_acceptance[members] if arena.vertex_acceptance.size else EMPTY
        self.states = np.ascontiguousarray(arena.state_of[members] if arena.state_of.size else members, np.int32)
        self.exact = size <= MAX_EXACT_VERTICES
        self.strong = frozenset(np.flatnonzero(arena.fairness.is_strong).tolist())
        self._enabled: dict[int, frozenset[int]] = {}

        self._parent_edge = np.full(size, -1, np.int64)  # each walk resets it to -1
        self._parent, self._queue = np.empty((2, size), np.int32)
        self._walk = np.empty(size + 1, np.int64)

    def source(self, edge: int) -> int:
        return int(np.searchsorted(self.offsets, edge, side="right")) - 1

    def steps(self, loop: Loop) -> Steps:
        """Return the label of each edge, and its target in the arena."""
        return tuple((int(self.labels[edge]), int(self.members[self.targets[edge]])) for edge in loop)

    def _visit(self, vertex: int) -> tuple[int, frozenset[int]]:
        """Return the acceptance sets of ``vertex``, and the fairness groups that it enables."""
        if vertex not in self._enabled:
            self._enabled[vertex] = self.arena.fairness.enabled(self.arena.graph, int(self.states[vertex]))
        sets = int(self.vertex_acceptance[vertex]) if self.vertex_acceptance.size else 0
        return sets, self._enabled[vertex]

    def _begin(self, start: int) -> LoopProgress:
        sets, enabled = self._visit(start)
        return LoopProgress(
            vertex=start,
            acceptance=self.arena.required & ~sets,
            weak=enabled - self.strong,
            enabled=enabled & self.strong,
            taken=frozenset(),
        )

    def _advance(self, progress: LoopProgress, edge: int) -> LoopProgress:
        target = int(self.targets[edge])
        group = self.arena.fairness.group(int(self.labels[edge]))
        sets, enabled = self._visit(target)
        if self.edge_acceptance.size:
            sets |= int(self.edge_acceptance[edge])

        weak = (progress.weak & enabled) - {group}
        strong = progress.enabled | (enabled & self.strong)
        return LoopProgress(target, progress.acceptance & ~sets, weak, strong, progress.taken | ({group} & self.strong))

    def loop(self, start: int) -> Loop:
        """Return a short fair loop through ``start``."""
        loop = self.shortest(start) if self.exact else None
        if loop is None:
            self.exact = False  # the exact search would fail from other starts, too
            loop = self.greedy(start)
            if len(loop) <= MAX_LENGTH_TO_SHORTEN:
                loop = self.remove_detours(loop)
        return loop

    def walk(self, start: int, goal: int, acceptance: int, take: Iterable[int], disable: Iterable[int]) -> Loop:
        """Return a shortest non-empty walk from ``start`` to any of the following goals.

        goal: a vertex, or -1.
        acceptance: a bit set of acceptance sets to visit.
        take, disable: the groups to take, and the groups for which to reach a vertex that disables them.
        """
        graph = self.arena.graph
        fairness = self.arena.fairness
        masks = np.zeros((2, fairness.groups), np.bool_)
        masks[0, list(take)] = True
        masks[1, list(disable)] = True

        sets = (self.vertex_acceptance, self.vertex_acceptance.size, self.edge_acceptance, self.edge_acceptance.size)
        groups = (self.states, graph.offsets, graph.labels, fairness.group_of_label, fairness.group_of_label.size)
        goals = (start, goal, acceptance, *masks, fairness.groups, np.full(fairness.groups, -1, np.int64))
        buffers = (self._parent_edge, self._parent, self._queue, self._walk)

        length = call(walk_to_nearest, self.offsets, self.targets, self.labels, *sets, *groups, *goals, *buffers)
        return [int(edge) for edge in self._walk[:length][::-1]]

    def greedy(self, start: int) -> Loop:
        """Build a fair loop through ``start`` by always walking to the nearest unmet requirement."""
        loop = Loop()
        progress = self._begin(start)
        while not (loop and progress.is_fair and progress.vertex == start):
            vertex, acceptance, weak, enabled, taken = progress
            goal = start if progress.is_fair else -1  # Return only once nothing else is left to do.
            edges = self.walk(vertex, goal, acceptance, take=weak | (enabled - taken), disable=weak)
            assert edges, "the SCC has no fair loop"
            loop = loop + edges
            progress = reduce(self._advance, edges, progress)
        return loop

    def shortest(self, start: int) -> Loop | None:
        """Search breadth first for a shortest fair loop through ``start``. Give up after ``MAX_EXACT_VISITS``."""
        queue = deque([(self._begin(start), Loop())])
        seen = {queue[0][0]}
        while queue and len(seen) <= MAX_EXACT_VISITS:
            progress, path = queue.popleft()
            for edge in range(self.offsets[progress.vertex], self.offsets[progress.vertex + 1]):
                after = self._advance(progress, edge)
                if after.vertex == start and after.is_fair:
                    return [*path, edge]
                if after not in seen:
                    seen.add(after)
                    queue.append((after, [*path, edge]))
        return None

    def remove_detours(self, loop: Loop) -> Loop:
        """Cut inner cycles out of ``loop``, longest first, as long as it stays fair."""
        visits = [self.source(edge) for edge in loop]
        cycles = [(j - i, i, j) for i, j in combinations(range(len(loop)), 2) if visits[i] == visits[j]]
        for _, i, j in sorted(cycles, reverse=True):
            # Cutting at a repeated vertex leaves two loops, and either may be fair by itself.
            for shorter in (loop[i:j], loop[:i] + loop[j:]):
                if reduce(self._advance, shorter, self._begin(self.source(shorter[0]))).is_fair:
                    return self.remove_detours(shorter)
        return loop
