"""Turns fair SCCs into a short lasso, by heuristic choice of the SCC, the entry vertex and the prefix."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import pairwise

import numpy as np

from conclave.liveness.graph.csr import NO_STEP, STUTTER, Graph, Int32Array, Int64Array
from conclave.liveness.graph.lasso import Lasso, Path, Steps, fold_lasso
from conclave.liveness.graph.shortest_paths import PathTree
from conclave.liveness.ltl.emptiness import Arena, FairSccs
from conclave.liveness.ltl.fair_loops import LoopFinder, SccGraph

MAX_SCCS_TRIED = 6
MAX_STARTS_PER_SCC = 12

MAX_STEPS_TO_SHORTEN = 60

MAX_SHORTCUTS_TRIED = 300

VERTEX_BUDGET = 400_000
"""Approximate limit on SCC size times number of starts, so that large SCCs get fewer starts."""


@dataclass(frozen=True)
class PathStages:
    """A chain of shortest-path trees, each of which starts from vertices of the previous one."""

    trees: Sequence[PathTree]

    def depth(self, vertices: Int32Array) -> Int32Array:
        """Return the distance of each vertex, or -1 if it is unreachable."""
        return self.trees[-1].depth[vertices]

    def path(self, vertex: int) -> list[int]:
        """Return the vertices of a shortest path to ``vertex``."""
        path = [vertex]
        for tree in reversed(self.trees):
            path = tree.path(path[0]) + path[1:]
        return path


def shortest_lasso(arena: Arena, fair: FairSccs, stages: PathStages, prefix_arena: Arena | None = None) -> Lasso:
    """Return a short lasso into one of the fair SCCs, at least one of which ``stages`` must reach.

    The nearest and the smallest SCCs are tried, from several vertices each. ``prefix_arena`` is needed if the prefix
    may use edges that ``arena`` lacks.
    """
    depth = stages.depth(fair.vertices).astype(np.int64)
    depth[depth < 0] = np.iinfo(np.int64).max
    nearest = np.minimum.reduceat(depth, fair.bounds[:-1])
    sizes = np.diff(fair.bounds)
    reached = np.flatnonzero(nearest < np.iinfo(np.int64).max)
    by_depth = reached[np.argsort(nearest[reached], kind="stable")][:MAX_SCCS_TRIED]
    by_size = reached[np.lexsort((nearest[reached], sizes[reached]))][:MAX_SCCS_TRIED]
    best: tuple[tuple[int, int], int, Steps] | None = None
    for scc in dict.fromkeys([*by_depth.tolist(), *by_size.tolist()]):
        if best is not None and int(nearest[scc]) + 1 > best[0][0]:
            continue
        members = fair.members(scc)
        distance = depth[fair.bounds[scc] : fair.bounds[scc + 1]]
        for entry, loop in loops_in(arena, members, distance):
            rank = (int(distance[entry]) + len(loop), len(loop))
            if best is None or rank < best[0]:
                best = (rank, int(members[entry]), loop)
    assert best is not None
    return _assemble(prefix_arena or arena, stages, best[1], best[2])


def chained_lasso(arenas: Sequence[Arena], fair: FairSccs, stages: PathStages, prefix_arena: Arena) -> Lasso:
    """Return a lasso into the nearest fair SCC that loops once per arena. The arenas differ only in acceptance."""
    nearest = int(np.argmin(stages.depth(fair.vertices)))
    scc = int(np.searchsorted(fair.bounds, nearest, side="right")) - 1
    members, start = fair.members(scc), nearest - int(fair.bounds[scc])
    loop: list[tuple[int, int]] = []
    for arena in arenas:
        component = SccGraph.extract(arena, members)
        edges = LoopFinder(arena, component).greedy(start)
        loop += [(_label(component.labels[edge]), int(members[component.targets[edge]])) for edge in edges]
    return _assemble(prefix_arena, stages, int(members[start]), tuple(loop))


def loops_in(arena: Arena, members: Int32Array, distance: Int64Array) -> list[tuple[int, Steps]]:
    """Return some fair loops of one SCC, each as the index of its entry in ``members`` and its steps."""
    first = int(members[0])
    if members.size == 1 and arena.offsets[first] == arena.offsets[first + 1]:
        return [(0, ((STUTTER, first),))]
    component = SccGraph.extract(arena, members)
    finder = LoopFinder(arena, component)
    by_distance = np.argsort(distance, kind="stable")
    half = max(1, min(MAX_STARTS_PER_SCC, VERTEX_BUDGET // members.size) // 2)
    spread = by_distance[np.linspace(0, by_distance.size - 1, half, dtype=np.int64)]
    starts = dict.fromkeys([*by_distance[:half].tolist(), *spread.tolist()])
    loops = []
    for start in starts:
        loop = finder.loop(start)
        # Rotate the loop so that it starts at its nearest vertex.
        entries = [component.source(edge) for edge in loop]
        shift = min(range(len(loop)), key=lambda k: int(distance[entries[k]]))
        loop = loop[shift:] + loop[:shift]
        steps = tuple((_label(component.labels[edge]), int(members[component.targets[edge]])) for edge in loop)
        loops.append((entries[shift], steps))
    return loops


def _label(label: int | np.uint32) -> int:
    return STUTTER if int(label) == NO_STEP else int(label)


def _assemble(arena: Arena, stages: PathStages, entry: int, loop: Steps) -> Lasso:
    vertices = stages.path(entry)
    prefix = _steps(arena, vertices)
    run = Lasso(arena.state(vertices[0]), prefix, tuple((label, arena.state(vertex)) for label, vertex in loop))
    return fold_lasso(run)


def _steps(arena: Arena, vertices: list[int]) -> Steps:
    """Return the label and target state of each edge along a path."""
    steps = []
    for vertex, successor in pairwise(vertices):
        first, last = int(arena.offsets[vertex]), int(arena.offsets[vertex + 1])
        edge = first + int(np.flatnonzero(arena.targets[first:last] == successor)[0])
        steps.append((_label(arena.labels[edge]), arena.state(successor)))
    return tuple(steps)


def path_along(graph: Graph, vertices: list[int]) -> Path:
    """Return the run that visits the given states in order."""
    steps = []
    for state, successor in pairwise(vertices):
        steps.append(next((label, target) for label, target in graph.successors(state) if target == successor))
    return Path(vertices[0], tuple(steps))


def shorten_lasso(lasso: Lasso, is_counterexample: Callable[[Lasso], bool]) -> Lasso:
    """Shorten a counterexample by cutting out the part between two visits of a state, or making it the loop."""
    steps = (*lasso.prefix, *lasso.loop)
    if len(steps) > MAX_STEPS_TO_SHORTEN:
        return lasso
    states = (*lasso.states, lasso.loop_state)
    shorter: list[Lasso] = []
    for i in range(len(steps)):
        for j in range(i + 1, len(states)):
            if states[i] != states[j]:
                continue
            shorter.append(Lasso(lasso.initial, steps[:i], steps[i:j]))
            if j <= len(lasso.prefix):
                shorter.append(Lasso(lasso.initial, steps[:i] + lasso.prefix[j:], lasso.loop))
            elif i >= len(lasso.prefix) and j - i < len(lasso.loop):
                shorter.append(Lasso(lasso.initial, lasso.prefix, steps[len(lasso.prefix) : i] + steps[j:]))
    by_length = sorted(shorter, key=lambda run: (len(run.labels), len(run.loop)))
    for candidate in by_length[:MAX_SHORTCUTS_TRIED]:
        if len(candidate.labels) >= len(steps):
            break
        if is_counterexample(candidate):
            return shorten_lasso(fold_lasso(candidate), is_counterexample)
    return lasso
