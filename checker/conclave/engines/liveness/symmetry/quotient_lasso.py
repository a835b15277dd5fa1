"""Lifts a fair SCC of the quotient graph to a concrete fair lasso.

The SCC is unfolded into pairs of a representative and a permutation. A fair loop in the unfolding returns with the same
permutation, so it is a loop of the model itself.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from random import Random

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import STUTTER, BoolArray, Graph, Int64Array, edges_from, region_of
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.lasso import Lasso, Steps
from conclave.engines.liveness.graph.shortest_paths import PathTree
from conclave.engines.liveness.ltl.emptiness import Arena, find_fair_sccs
from conclave.engines.liveness.ltl.short_lassos import loops_in
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.symmetric_fairness import (
    AnnotatedFairSccs,
    AnnotatedScc,
    ThreadAnalysis,
    invert_rows,
    unique_rows,
)
from conclave.engines.search.symmetry.group import Permutation, compose, generated_group, inverse
from conclave.engines.search.symmetry.native_symmetry import unpack_names
from conclave.engines.search.symmetry.quotient_search import QuotientSearch
from conclave.language.formulas.formula import TRUE

MAX_UNFOLDED_VERTICES = 2_000_000

_WALK_LENGTHS = (1000, 4000, 16_000)

MAX_LOOPS_TRIED = 6
"""SCCs are unfolded, smallest first, until this many loops are found."""


class NeedsFullGraph(Exception):
    """A formula cannot be decided on the quotient graph."""


@dataclass(frozen=True, kw_only=True)
class QuotientLasso(Lasso):
    """A lasso of concrete states. If no step follows the prefix, the run stutters."""

    concrete_states: NDArray[np.uint64]
    concrete_labels: NDArray[np.uint32]
    prefix_length: int


@dataclass(frozen=True)
class UnfoldedScc:
    """The product of an SCC with its permutation group.

    With m members, vertex k is member ``k % m`` under ``permutations[k // m]``. The last vertex stands for all states
    outside the SCC.
    """

    scc: AnnotatedScc
    permutations: Sequence[Permutation]
    arena: Arena

    def decode(self, vertex: int) -> tuple[int, Permutation]:
        """Return the representative of ``vertex`` and the permutation accumulated on the way to it."""
        index, member = divmod(vertex, self.scc.members.size)
        frame: Permutation = tuple(self.scc.frames[member].tolist())
        return int(self.scc.members[member]), compose(self.permutations[index], frame)


@dataclass(frozen=True)
class _Candidate:
    """A counterexample of ``length`` steps: the entry state of its loop, and the loop, empty if the run ends."""

    length: int
    entry: int
    unfolded: UnfoldedScc | None = None
    start: int = 0
    loop: Steps = ()


def unfold(threads: ThreadAnalysis, scc: AnnotatedScc) -> UnfoldedScc | None:
    """Unfold an SCC, or return None if the result would be too large."""
    arena = threads.arena
    members = scc.members.astype(np.int64)
    perms = list(generated_group(scc.generators, threads.nodes))
    size = members.size
    if len(perms) * size > MAX_UNFOLDED_VERTICES:
        return None

    # Gather the edges of the members. A target outside the SCC becomes -1.
    member_index = np.full(arena.vertices, -1, np.int64)
    member_index[members] = np.arange(size)
    counts = arena.offsets[members + 1] - arena.offsets[members]
    edges, sources = edges_from(arena.offsets, members)
    targets = member_index[arena.targets[edges]]
    inner = np.flatnonzero(targets >= 0)

    cycle_perms = threads.cycle_permutations(edges[inner], scc.frames[sources[inner]], scc.frames[targets[inner]])
    generators, generator_of = unique_rows(cycle_perms)
    index_of = {perm: k for k, perm in enumerate(perms)}

    # Number the fairness groups and acceptance sets as the root does.
    groups = arena.fairness.groups
    group = arena.fairness.group_of_label[arena.labels[edges]]
    frames, frame_of = unique_rows(scc.frames)
    to_root = np.array([threads.action(tuple(row)) for row in invert_rows(frames).tolist()])[frame_of]
    root_group = np.where(group >= 0, to_root[sources, group], -1) if groups else group
    bits = to_root.shape[1] - groups
    accepted = [arena.vertex_acceptance[members] >> bit & 1 for bit in range(bits)]

    all_targets = []
    all_labels = []
    acceptance = np.zeros(len(perms) * size + 1, np.int32)

    # Copy the SCC once per permutation. An edge's label is its fairness group plus one, or 0 for none.
    for k, perm in enumerate(perms):
        composed = np.array([index_of[compose(perm, tuple(generator))] for generator in generators.tolist()], np.int64)
        edge_targets = np.full(edges.size, len(perms) * size)
        edge_targets[inner] = composed[generator_of] * size + targets[inner]
        action = threads.action(inverse(perm))
        all_targets.append(edge_targets)
        all_labels.append(np.where(root_group >= 0, np.append(action, np.int64(0))[root_group] + 1, 0))
        for bit, is_accepting in enumerate(accepted):
            acceptance[k * size : (k + 1) * size] |= is_accepting << (action[to_root[:, groups + bit]] - groups)

    offsets = np.concatenate([[0], np.cumsum(np.tile(counts, len(perms))), [len(perms) * edges.size]])
    graph = Graph.from_arrays(offsets, np.concatenate(all_targets), np.concatenate(all_labels), [0])
    fairness = FairnessGroups.from_array(np.arange(groups + 1) - 1, arena.fairness.kinds)
    return UnfoldedScc(scc, perms, Arena.from_graph(graph, fairness, acceptance, required=arena.required))


def lift_lasso(
    search: QuotientSearch,
    runs: RunGraph,
    threads: ThreadAnalysis,
    fair: AnnotatedFairSccs,
    tree: PathTree,
    avoided: BoolArray,
) -> QuotientLasso:
    """Return a short concrete lasso into one of the fair SCCs, or raise ``NeedsFullGraph`` if all are too large.

    avoided: the labels that the loop must not take.
    """
    depth = tree.depth.astype(np.int64)
    candidates: list[_Candidate] = []

    for index in np.argsort(np.diff(fair.bounds), kind="stable").tolist():
        members = fair.members(index)
        scc = fair.annotations[index]
        if depth[members].max() < 0:
            continue
        if scc is None:
            is_copy = int(members[0]) >= runs.graph_for(TRUE).first  # the edge to a stuttering copy is not a step
            candidates.append(_Candidate(int(depth[members[0]]) - is_copy, int(members[0])))
        elif sum(bool(candidate.loop) for candidate in candidates) >= MAX_LOOPS_TRIED:
            break
        elif unfolded := unfold(threads, scc) or _unfold_part(threads, scc, depth):
            candidates += _find_candidates(unfolded, depth)

    if not candidates:
        raise NeedsFullGraph
    return _concretize(search, runs, threads, tree, min(candidates, key=lambda candidate: candidate.length), avoided)


def _unfold_part(threads: ThreadAnalysis, scc: AnnotatedScc, depth: Int64Array) -> UnfoldedScc | None:
    """Unfold a fair part of a large SCC. A random walk tends to be fair, so the states that it visits contain one."""
    arena = threads.arena
    is_member = np.zeros(arena.vertices, np.bool_)
    is_member[scc.members] = True
    is_visited = np.zeros_like(is_member)
    vertex = scc.members[np.argmin(depth[scc.members])]
    random = Random(0)

    for length in _WALK_LENGTHS:
        for _ in range(length):
            is_visited[vertex] = True
            targets = arena.targets[arena.offsets[vertex] : arena.offsets[vertex + 1]]
            vertex = random.choice(targets[is_member[targets]].tolist())
        for part in threads.fair_sccs(region_of(is_visited), np.flatnonzero(is_visited)).annotations:
            if part is not None:
                return unfold(threads, part)
    return None


def _find_candidates(unfolded: UnfoldedScc, depth: Int64Array) -> Iterator[_Candidate]:
    arena = unfolded.arena
    region = np.zeros(arena.vertices, np.int32)
    region[-1] = -1  # the vertex for all states outside the SCC
    fair = find_fair_sccs(arena, region, np.arange(arena.vertices - 1))
    members = fair.members(0)  # the other SCCs are symmetric to this one
    distance = depth[unfolded.scc.members[members % unfolded.scc.members.size]]
    for start, loop in loops_in(arena, members, distance):
        entry, _ = unfolded.decode(int(members[start]))
        yield _Candidate(int(distance[start]) + len(loop), entry, unfolded, int(members[start]), loop)


def _concretize(
    search: QuotientSearch,
    runs: RunGraph,
    threads: ThreadAnalysis,
    tree: PathTree,
    choice: _Candidate,
    avoided: BoolArray,
) -> QuotientLasso:
    """Replay a run of representatives as a run of the model."""
    numbers = [runs.graph_for(TRUE).original(vertex) for vertex in tree.path(choice.entry)]
    if numbers[-1] == search.representatives:  # the sink, which stands for no state
        raise NeedsFullGraph
    if choice.unfolded is None and len(numbers) > 1 and numbers[-1] == numbers[-2]:
        numbers.pop()  # stuttering is not a step

    representatives = np.stack([search.quotient.state(number) for number in numbers])
    prefix, steps = search.runs.lift(representatives)
    states = list(prefix)
    labels = steps.tolist()
    before = len(labels)
    if choice.unfolded is not None:
        # Find the permutation from the unfolding to the concrete run, then match each edge with a concrete step.
        _, start_perm = choice.unfolded.decode(choice.start)
        _, packed = search.symmetry.canonicalize(np.stack(states[-1:]))
        first = compose(inverse(tuple(unpack_names(packed, threads.nodes)[0].tolist())), inverse(start_perm))
        groups = threads.action(inverse(first))
        for label, vertex in choice.loop:
            number, frame = choice.unfolded.decode(vertex)
            target = search.symmetry.permute(search.quotient.state(number), inverse(compose(first, frame)))
            group = -1 if label == 0 else int(groups[label - 1])
            successors, options = search.runs.successors(states[-1])
            is_allowed = (threads.arena.fairness.group_of_label == group) & ~avoided
            of_group = [runs.labels.original(k) for k in np.flatnonzero(is_allowed[: runs.labels.steps]).tolist()]
            fits = (successors == target).all(axis=1) & np.isin(options, of_group)
            if not fits.any():  # the confluent steps of a reduced search need not be symmetric
                raise NeedsFullGraph
            index = int(np.argmax(fits))
            states.append(successors[index].copy())
            labels.append(int(options[index]))

    run = np.stack(states)
    taken = np.array(labels, np.uint32)
    # The inherited fields are placeholders: ``QuotientGraph.lasso`` reads only the concrete ones.
    return QuotientLasso(0, (), ((STUTTER, 0),), concrete_states=run, concrete_labels=taken, prefix_length=before)
