"""Finds a short fair, accepting loop in a fair SCC: by exact search if the SCC is small, otherwise greedily."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import combinations
from typing import NamedTuple

import numpy as np

from conclave.liveness.graph.csr import Int32Array, Int64Array, UInt32Array
from conclave.liveness.graph.fairness import FairnessKind
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.kernels_paths import copy_subgraph, walk_to_nearest
from conclave.liveness.ltl.emptiness import Arena

Loop = list[int]
"""A sequence of edge indices of an SCC."""


MAX_EXACT_VISITS = 1_500
MAX_LENGTH_TO_SHORTEN = 100

MAX_EXACT_VERTICES = 200


class LoopProgress(NamedTuple):
    """A state of the exact search.

    acceptance: the bit set of the acceptance sets that are still to be visited.
    weak: the weakly fair groups that have always been enabled and never taken.
    enabled, taken: the strongly fair groups that have been enabled, and that have been taken.
    """

    vertex: int
    acceptance: int
    weak: frozenset[int]
    enabled: frozenset[int]
    taken: frozenset[int]


@dataclass(frozen=True)
class SccGraph:
    """The subgraph induced by one SCC, with its vertices renumbered from 0."""

    vertices: Int32Array
    offsets: Int64Array
    targets: UInt32Array
    labels: UInt32Array
    edge_acceptance: Int32Array
    vertex_acceptance: Int32Array

    @staticmethod
    def extract(arena: Arena, vertices: Int32Array) -> SccGraph:
        local = np.full(arena.vertices, -1, np.int32)
        local[vertices] = np.arange(vertices.size, dtype=np.int32)
        max_edges = int((arena.offsets[vertices + 1] - arena.offsets[vertices]).sum())
        offsets = np.empty(vertices.size + 1, np.int64)
        targets, labels = np.empty((2, max_edges), np.uint32)
        accepts = np.empty(max_edges if arena.edge_acceptance.size else 0, np.int32)
        graph = (arena.offsets, arena.targets, arena.labels, arena.edge_acceptance, arena.edge_acceptance.size)
        count = call(copy_subgraph, *graph, vertices, vertices.size, local, offsets, targets, labels, accepts)
        targets, labels, accepts = targets[:count].copy(), labels[:count].copy(), accepts[:count].copy()
        acceptance = arena.vertex_acceptance[vertices] if arena.vertex_acceptance.size else arena.vertex_acceptance
        return SccGraph(vertices, offsets, targets, labels, accepts, acceptance)

    def source(self, edge: int) -> int:
        return int(np.searchsorted(self.offsets, edge, side="right")) - 1


class LoopFinder:
    """Finds fair loops in one fair SCC."""

    def __init__(self, arena: Arena, component: SccGraph) -> None:
        self.arena = arena
        self.component = component
        self.exact = component.vertices.size <= MAX_EXACT_VERTICES
        self._enabled: dict[int, frozenset[int]] = {}
        self.strong = [kind is FairnessKind.STRONG for kind in arena.fairness.kinds]
        vertices = component.vertices
        self._parent_edge = np.full(vertices.size, -1, np.int64)  # each walk resets it to -1
        self._parent, self._queue = np.empty((2, vertices.size), np.int32)
        self._walk = np.empty(vertices.size + 1, np.int64)
        self.states = np.ascontiguousarray(arena.state_of[vertices] if arena.state_of.size else vertices, np.int32)

    def enabled(self, vertex: int) -> frozenset[int]:
        """Return the fairness groups that ``vertex`` enables."""
        if vertex not in self._enabled:
            self._enabled[vertex] = self.arena.fairness.enabled(self.arena.graph, int(self.states[vertex]))
        return self._enabled[vertex]

    def loop(self, start: int) -> Loop:
        """Return a short fair loop through ``start``."""
        loop = self.shortest(start) if self.exact else None
        if loop is None:
            self.exact = False  # the exact search would fail from other starts, too
            loop = self.greedy(start)
            if len(loop) <= MAX_LENGTH_TO_SHORTEN:
                loop = self.remove_detours(loop)
        return loop

    def group(self, edge: int) -> int:
        """Return the fairness group of ``edge``, or -1."""
        label = int(self.component.labels[edge])
        group_of_label = self.arena.fairness.group_of_label
        return int(group_of_label[label]) if label < group_of_label.size else -1

    def accepts(self, vertex: int, edge: int | None) -> int:
        """Return the acceptance sets of ``vertex`` and, if given, of ``edge``."""
        sets = int(self.component.vertex_acceptance[vertex]) if self.component.vertex_acceptance.size else 0
        if edge is not None and self.component.edge_acceptance.size:
            sets |= int(self.component.edge_acceptance[edge])
        return sets

    def walk(
        self, start: int, goal: int, acceptance: int = 0, take: Iterable[int] = (), disable: Iterable[int] = ()
    ) -> Loop:
        """Return a shortest non-empty walk from ``start`` to any of the following goals.

        goal: a vertex, or -1.
        acceptance: a bit set of acceptance sets to visit.
        take, disable: the groups to take, and the groups for which to reach a vertex that disables them.
        """
        scc, graph, fairness = self.component, self.arena.graph, self.arena.fairness
        masks = np.zeros((2, fairness.groups), np.bool_)
        masks[0, list(take)] = masks[1, list(disable)] = True
        sets = (scc.vertex_acceptance, scc.vertex_acceptance.size, scc.edge_acceptance, scc.edge_acceptance.size)
        groups = (self.states, graph.offsets, graph.labels, fairness.group_of_label, fairness.group_of_label.size)
        goals = (start, goal, acceptance, *masks, fairness.groups, np.full(fairness.groups, -1, np.int64))
        buffers = (self._parent_edge, self._parent, self._queue, self._walk)
        length = call(walk_to_nearest, scc.offsets, scc.targets, scc.labels, *sets, *groups, *goals, *buffers)
        return [int(edge) for edge in self._walk[:length][::-1]]

    def is_fair(self, loop: Loop) -> bool:
        """Return whether ``loop`` visits all acceptance sets and satisfies all fairness constraints."""
        accepted, taken = 0, set()
        always: frozenset[int] | None = None
        ever: set[int] = set()
        for edge in loop:
            vertex = self.component.source(edge)
            accepted |= self.accepts(vertex, edge)
            taken.add(self.group(edge))
            enabled = self.enabled(vertex)
            always = enabled if always is None else always & enabled
            ever |= enabled
        if accepted & self.arena.required != self.arena.required:
            return False
        weakly = all(self.strong[group] or group in taken for group in always or ())
        return weakly and all(not self.strong[group] or group in taken for group in ever)

    def greedy(self, start: int) -> Loop:
        """Build a fair loop through ``start`` by always walking to the nearest unmet requirement."""
        loop: Loop = []
        acceptance = self.arena.required & ~self.accepts(start, None)
        enabled = self.enabled(start)
        weak = {group for group in enabled if not self.strong[group]}
        strong = {group for group in enabled if self.strong[group]}
        taken: set[int] = set()
        current = start

        def follow(edges: Loop) -> None:
            nonlocal acceptance, current
            for edge in edges:
                group = self.group(edge)
                taken.add(group)
                current = int(self.component.targets[edge])
                acceptance &= ~self.accepts(self.component.source(edge), edge) & ~self.accepts(current, None)
                now_enabled = self.enabled(current)
                weak.intersection_update(now_enabled)
                weak.discard(group)
                strong.update(g for g in now_enabled if self.strong[g])
                strong.difference_update(taken)
                loop.append(edge)

        while True:
            if acceptance or weak or strong:
                follow(self.walk(current, -1, acceptance, weak | strong, weak))
            elif current != start or not loop:
                follow(self.walk(current, start))
            else:
                return loop

    def shortest(self, start: int) -> Loop | None:
        """Search breadth first for a shortest fair loop through ``start``. Give up after ``MAX_EXACT_VISITS``."""
        component = self.component
        enabled = self.enabled(start)
        strong = frozenset(group for group in enabled if self.strong[group])
        acceptance = self.arena.required & ~self.accepts(start, None)
        initial = LoopProgress(start, acceptance, enabled - strong, strong, frozenset())
        parents: dict[LoopProgress, tuple[LoopProgress, int] | None] = {initial: None}
        queue = deque([initial])
        while queue and len(parents) <= MAX_EXACT_VISITS:
            progress = queue.popleft()
            vertex, missing, weak, seen, taken = progress
            for edge in range(int(component.offsets[vertex]), int(component.offsets[vertex + 1])):
                target, group = int(component.targets[edge]), self.group(edge)
                now_enabled = self.enabled(target)
                after = LoopProgress(
                    target,
                    missing & ~self.accepts(vertex, edge) & ~self.accepts(target, None),
                    (weak & now_enabled) - {group},
                    seen | frozenset(g for g in now_enabled if self.strong[g]),
                    taken | {group} if group >= 0 and self.strong[group] else taken,
                )
                if target == start and not after.acceptance and not after.weak and after.enabled <= after.taken:
                    loop = [edge]
                    link = parents[progress]
                    while link is not None:
                        loop.append(link[1])
                        link = parents[link[0]]
                    return loop[::-1]
                if after not in parents:
                    parents[after] = (progress, edge)
                    queue.append(after)
        return None

    def remove_detours(self, loop: Loop) -> Loop:
        """Cut inner cycles out of ``loop``, longest first, as long as it stays fair."""
        visits = [self.component.source(edge) for edge in loop]
        cycles = [(j - i, i, j) for i, j in combinations(range(len(loop)), 2) if visits[i] == visits[j]]
        for _, i, j in sorted(cycles, reverse=True):
            for shorter in (loop[i:j], loop[:i] + loop[j:]):
                if self.is_fair(shorter):
                    return self.remove_detours(shorter)
        return loop
