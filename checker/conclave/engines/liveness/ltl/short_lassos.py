"""Turns fair SCCs into a short lasso, by heuristic choice of the SCC, the entry vertex and the prefix."""

from collections.abc import Callable, Sequence
from itertools import combinations, pairwise

import numpy as np

from conclave.engines.liveness.graph.csr import NO_STEP, STUTTER, Int32Array, Int64Array
from conclave.engines.liveness.graph.lasso import Lasso, Steps, fold_lasso
from conclave.engines.liveness.graph.shortest_paths import PathTree
from conclave.engines.liveness.ltl.emptiness import Arena, FairSccs
from conclave.engines.liveness.ltl.fair_loops import LoopFinder

MAX_SCCS_TRIED = 6
MAX_STARTS_PER_SCC = 12

MAX_STEPS_TO_SHORTEN = 60
"""Longer lassos are not shortened, since every pair of their positions is a candidate."""
MAX_SHORTCUTS_TRIED = 300

VERTEX_BUDGET = 400_000
"""Approximate limit on SCC size times number of starts, so that large SCCs get fewer starts."""


def shortest_lasso(arena: Arena, fair: FairSccs, tree: PathTree, prefix_arena: Arena | None = None) -> Lasso:
    """Return a short lasso into one of the fair SCCs, at least one of which ``tree`` must reach.

    The nearest and the smallest SCCs are tried, from several vertices each. ``prefix_arena`` is needed if the prefix
    may use edges that ``arena`` lacks.
    """
    depth = tree.depth[fair.vertices].astype(np.int64)
    depth[depth < 0] = np.iinfo(np.int64).max
    nearest = np.minimum.reduceat(depth, fair.bounds[:-1])
    sizes = np.diff(fair.bounds)
    reached = np.flatnonzero(nearest < np.iinfo(np.int64).max)
    by_depth = reached[np.argsort(nearest[reached], kind="stable")][:MAX_SCCS_TRIED]
    by_size = reached[np.lexsort((nearest[reached], sizes[reached]))][:MAX_SCCS_TRIED]

    best: tuple[tuple[int, int], int, Steps] | None = None  # rank (total length, loop length), entry, loop
    for scc in dict.fromkeys([*by_depth.tolist(), *by_size.tolist()]):
        if best is not None and int(nearest[scc]) + 1 > best[0][0]:
            continue  # Even a loop of one step would not do better.
        members = fair.members(scc)
        distance = depth[fair.bounds[scc] : fair.bounds[scc + 1]]
        for entry, loop in loops_in(arena, members, distance):
            rank = (int(distance[entry]) + len(loop), len(loop))
            if best is None or rank < best[0]:
                best = (rank, int(members[entry]), loop)

    assert best is not None
    _, best_entry, best_loop = best
    return _assemble(prefix_arena or arena, tree, best_entry, best_loop)


def chained_lasso(arenas: Sequence[Arena], fair: FairSccs, tree: PathTree, prefix_arena: Arena) -> Lasso:
    """Return a lasso into the nearest fair SCC that loops once per arena. The arenas differ only in acceptance."""
    nearest = int(np.argmin(tree.depth[fair.vertices]))
    scc = int(np.searchsorted(fair.bounds, nearest, side="right")) - 1
    members = fair.members(scc)
    start = nearest - int(fair.bounds[scc])
    finders = (LoopFinder(arena, members) for arena in arenas)
    loop = (step for finder in finders for step in finder.steps(finder.greedy(start)))
    return _assemble(prefix_arena, tree, int(members[start]), tuple(loop))


def loops_in(arena: Arena, members: Int32Array, distance: Int64Array) -> list[tuple[int, Steps]]:
    """Return some fair loops of one SCC, each as the index of its entry in ``members`` and its steps."""
    first = int(members[0])
    if members.size == 1 and arena.offsets[first] == arena.offsets[first + 1]:
        return [(0, ((STUTTER, first),))]

    finder = LoopFinder(arena, members)
    # Half of the starts are the nearest vertices; the others are spread over all distances.
    by_distance = np.argsort(distance, kind="stable")
    half = max(1, min(MAX_STARTS_PER_SCC, VERTEX_BUDGET // members.size) // 2)
    spread = by_distance[np.linspace(0, by_distance.size - 1, half, dtype=np.int64)]
    starts = dict.fromkeys([*by_distance[:half].tolist(), *spread.tolist()])

    loops = []
    for start in starts:
        loop = finder.loop(start)
        # Rotate the loop so that it starts at its nearest vertex.
        entries = [finder.source(edge) for edge in loop]
        shift = min(range(len(loop)), key=lambda k: int(distance[entries[k]]))
        loops.append((entries[shift], finder.steps(loop[shift:] + loop[:shift])))
    return loops


def _assemble(arena: Arena, tree: PathTree, entry: int, loop: Steps) -> Lasso:
    vertices = tree.path(entry)
    steps = []
    for vertex, successor in pairwise(vertices):
        edges = slice(arena.offsets[vertex], arena.offsets[vertex + 1])
        steps.append((int(arena.labels[edges][arena.targets[edges] == successor][0]), successor))

    run = tuple((STUTTER if label == NO_STEP else label, arena.state(vertex)) for label, vertex in (*steps, *loop))
    return fold_lasso(Lasso(arena.state(vertices[0]), run[: len(steps)], run[len(steps) :]))


def shorten_lasso(lasso: Lasso, is_counterexample: Callable[[Lasso], bool]) -> Lasso:
    """Shorten a counterexample by cutting out the part between two visits of a state, or making it the loop."""
    steps = (*lasso.prefix, *lasso.loop)
    if len(steps) > MAX_STEPS_TO_SHORTEN:
        return lasso

    states = (*lasso.states, lasso.loop_state)
    shorter: list[Lasso] = []
    for i, j in combinations(range(len(states)), 2):
        if states[i] == states[j]:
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
