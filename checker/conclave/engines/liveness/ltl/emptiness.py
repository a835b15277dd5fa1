"""Builds the product of a state graph with a Büchi automaton, and finds its fair SCCs.

An SCC is fair if it contains every acceptance set, and every weakly fair group is taken in it or disabled in one of its
states. If a strongly fair group is enabled in the SCC but never taken, the states that enable it are removed and the
rest is decomposed again.

This is Streett emptiness: E. A. Emerson, C.-L. Lei, *Modalities for model checking*, Sci. Comput. Program. 8, 1987; O.
Lichtenstein, A. Pnueli, *Checking that finite state concurrent programs satisfy their linear specification*, POPL 1985.
"""

from dataclasses import dataclass

import numpy as np

from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.engines.liveness.graph.csr import NO_STEP, Graph, Int32Array, Int64Array, UInt32Array
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_scc import classify_components
from conclave.engines.liveness.graph.scc import find_sccs, trim
from conclave.engines.liveness.graph.shortest_paths import PathTree, breadth_first
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.ltl.buchi import BuchiAutomaton
from conclave.engines.liveness.ltl.kernels_product import (
    BYTES_PER_VERTEX,
    EDGES,
    FULL,
    OUT_OF_MEMORY,
    VERTICES,
    expand_vertices,
)
from conclave.language.formulas.formula import Atom

EMPTY = np.empty(0, np.int32)

MAX_CORE_FRACTION = 0.5
"""If trimming leaves at most this fraction of the vertices, the SCC search is restricted to them."""

MAX_STATE_PAIRS = 1 << 34
"""Limit on the number of graph states times the number of automaton states."""

INITIAL_CAPACITY = 1024
NO_LIMIT = np.iinfo(np.int64).max


@dataclass(frozen=True)
class Arena:
    """The graph on which emptiness is checked: the state graph, or its product with a Büchi automaton.

    offsets, targets, labels: compressed sparse rows, as in ``Graph``.
    state_of: the state in ``graph`` of each vertex; empty if the vertices are the states.
    vertex_acceptance, edge_acceptance: bit sets of acceptance sets; empty if unused.
    required: the bit set of all acceptance sets, each of which a run must visit infinitely often.
    stutters: whether a vertex without edges stutters forever (state graph) or is a dead end (product).
    """

    graph: Graph
    fairness: FairnessGroups
    offsets: Int64Array
    targets: UInt32Array
    labels: UInt32Array
    state_of: Int32Array
    vertex_acceptance: Int32Array
    edge_acceptance: Int32Array
    required: int
    stutters: bool

    @staticmethod
    def from_graph(
        graph: Graph,
        fairness: FairnessGroups,
        vertex_acceptance: Int32Array = EMPTY,
        edge_acceptance: Int32Array = EMPTY,
        required: int = 0,
    ) -> Arena:
        arrays = graph.offsets, graph.targets, graph.labels
        return Arena(graph, fairness, *arrays, EMPTY, vertex_acceptance, edge_acceptance, required, stutters=True)

    @property
    def vertices(self) -> int:
        return int(self.offsets.size) - 1

    def state(self, vertex: int) -> int:
        return int(self.state_of[vertex]) if self.state_of.size else vertex


@dataclass(frozen=True)
class FairSccs:
    """Fair SCCs: number c is ``vertices[bounds[c]:bounds[c + 1]]``. ``tree`` has the paths to them, if computed."""

    vertices: Int32Array
    bounds: Int64Array
    tree: PathTree | None = None

    @property
    def count(self) -> int:
        return int(self.bounds.size) - 1

    def members(self, scc: int) -> Int32Array:
        return self.vertices[self.bounds[scc] : self.bounds[scc + 1]]


def find_fair_sccs(arena: Arena, region: Int32Array, roots: Int64Array) -> FairSccs:
    """Return all fair SCCs that are reachable from ``roots`` without leaving the root's region."""
    on_cycles = trim(arena.offsets, arena.targets, region).core
    core_size = np.count_nonzero(on_cycles)
    terminals = accepting_terminals(arena, region)
    if core_size == 0 and not terminals.size:
        return FairSccs(EMPTY, np.zeros(1, np.int64))
    # Trimming has not helped enough to pay for the search of reachable vertices below.
    if core_size > MAX_CORE_FRACTION * arena.vertices:
        return _refine_sccs(arena, region, roots)

    tree = None
    is_reached = region < 0
    is_reached[roots] = True
    if not is_reached.all():
        tree = breadth_first(arena.offsets, arena.targets, region, roots)
        is_reached = tree.depth >= 0
    singletons = terminals[is_reached[terminals] & ~on_cycles[terminals]]
    core = on_cycles & is_reached
    sccs = _refine_sccs(arena, np.where(core, region, np.int32(-1)), np.flatnonzero(core))

    vertices = np.concatenate([singletons.astype(np.int32), sccs.vertices])
    bounds = np.concatenate([np.arange(singletons.size, dtype=np.int64), sccs.bounds + singletons.size])
    return FairSccs(vertices, bounds, tree)


def _refine_sccs(arena: Arena, region: Int32Array, roots: Int64Array) -> FairSccs:
    """Decompose and classify until no SCC is undecided."""
    vertices = [EMPTY]
    sizes = [np.zeros(1, np.int64)]
    weak = ~arena.fairness.is_strong
    groups = arena.fairness.groups
    group_of_label = arena.fairness.group_of_label
    per_group = np.zeros(groups, np.int64), np.full(groups, -1, np.int64), np.zeros(groups, np.bool_)

    while roots.size:
        component, order, bounds = find_sccs(arena.offsets, arena.targets, region, roots)
        # Weak fairness never needs a second decomposition, so the kernel writes no region then.
        region = EMPTY if weak.all() else np.full(arena.vertices, -1, np.int32)
        roots = np.empty(order.size, np.int64)
        counts = np.zeros(2, np.int64)
        fair = np.empty_like(order)
        fair_sizes = np.empty(bounds.size, np.int64)

        members = call(
            classify_components,
            *(arena.offsets, arena.targets, arena.labels),
            *(arena.graph.offsets, arena.graph.labels, arena.state_of, arena.state_of.size),
            *(group_of_label, group_of_label.size, weak),
            *(arena.vertex_acceptance, arena.vertex_acceptance.size, arena.edge_acceptance, arena.edge_acceptance.size),
            *(arena.required, arena.stutters),
            *(component, order, bounds, bounds.size - 1),
            *(*per_group, np.empty(groups, np.int32)),
            *(region, roots, fair, fair_sizes, counts),
        )

        roots = roots[: counts[0]].copy()
        vertices.append(fair[:members].copy())
        sizes.append(fair_sizes[: counts[1]].copy())
    return FairSccs(np.concatenate(vertices), np.cumsum(np.concatenate(sizes)))


def accepting_terminals(arena: Arena, region: Int32Array) -> Int64Array:
    """Return the vertices of ``region`` that have no edges and in which stuttering is accepted."""
    if not arena.stutters:
        return np.empty(0, np.int64)
    terminals = np.flatnonzero((arena.offsets[1:] == arena.offsets[:-1]) & (region >= 0))
    visited = arena.vertex_acceptance[terminals] if arena.vertex_acceptance.size else np.zeros(terminals.size, np.int32)
    return np.asarray(terminals[visited & arena.required == arena.required], np.int64)


def build_product(
    graph: Graph,
    automaton: BuchiAutomaton,
    valuation: Valuation,
    fairness: FairnessGroups,
    free_memory: int | None = None,
) -> tuple[Arena, Int64Array]:
    """Return the product and its initial vertices.

    An edge is a transition of the graph that the automaton can read. A terminal state stutters, which matches no step
    atom. Raise ``UsageError`` if the product is too large for any machine, and ``MemoryError`` if it exceeds
    ``free_memory`` bytes.
    """
    if graph.states * automaton.states > MAX_STATE_PAIRS:
        raise UsageError(
            f"{plural(graph.states, 'state')} times an automaton of {plural(automaton.states, 'state')} are too many"
        )
    budget = NO_LIMIT if free_memory is None else free_memory - 4 * graph.states * (automaton.states + 2)
    if budget < 0:
        raise MemoryError(
            f"the product of {plural(graph.states, 'state')} with an automaton of {automaton.states} has no room"
        )

    state_atoms, label_atoms, step_mask = _atom_bits(graph, automaton, valuation)

    transitions = [transition for row in automaton.transitions for transition in row]
    first = np.cumsum([0, *map(len, automaton.transitions)], dtype=np.int64)
    want = np.array([t.positive for t in transitions], np.int64)
    care = np.array([t.positive | t.negative for t in transitions], np.int64)
    successor = np.array([t.target for t in transitions], np.int32)
    accepts = np.array([t.accepts for t in transitions], np.int32)

    arrays = (graph.offsets, graph.states, graph.targets, graph.labels)
    inputs = (*arrays, state_atoms, label_atoms, step_mask, first, want, care, successor, accepts, NO_STEP)

    # The first pass numbers the vertices and counts the edges, so that the second can allocate exactly.
    initial = np.unique(graph.initial)
    roots = initial.size
    capacity = max(INITIAL_CAPACITY, initial.size)
    state_of = np.empty(capacity, np.int32)
    automaton_of = np.empty(capacity, np.int32)
    state_of[:roots] = initial
    automaton_of[:roots] = 0
    vertex_of = np.zeros(graph.states * automaton.states, np.int32)
    vertex_of[initial] = np.arange(1, roots + 1)

    progress = np.array([0, roots, 0], np.int64)
    outcome = FULL if roots * BYTES_PER_VERTEX <= budget else OUT_OF_MEMORY
    while outcome == FULL:
        numbering = (vertex_of, state_of, automaton_of, capacity, budget, progress)
        outcome = call(expand_vertices, *inputs, *numbering, False, *_edge_arrays(0, 0))
        if outcome == FULL:
            state_of, automaton_of = (np.append(a, np.empty(capacity, np.int32)) for a in (state_of, automaton_of))
            capacity *= 2

    vertices = int(progress[VERTICES])
    edges = int(progress[EDGES])
    if outcome == OUT_OF_MEMORY:
        raise MemoryError(f"the product with the automaton, {plural(vertices, 'node')} and more, has no room")

    state_of = state_of[:vertices].copy()
    outputs = _edge_arrays(vertices, edges)
    offsets, targets, labels, acceptance = outputs
    numbering = (vertex_of, state_of, automaton_of, vertices, NO_LIMIT, np.array([0, vertices, 0], np.int64))
    call(expand_vertices, *inputs, *numbering, True, *outputs)

    required = (1 << automaton.sets) - 1
    arena = Arena(graph, fairness, offsets, targets, labels, state_of, EMPTY, acceptance, required, stutters=False)
    return arena, np.arange(roots, dtype=np.int64)


def _atom_bits(graph: Graph, automaton: BuchiAutomaton, valuation: Valuation) -> tuple[Int64Array, Int64Array, int]:
    """Return the bit set of the true atoms for each state and for each label, and the bit set of all step atoms."""
    state_atoms = np.zeros(graph.states, np.int64)
    label_atoms = np.zeros(graph.label_count, np.int64)
    step_mask = 0
    for k, atom in enumerate(automaton.atoms):
        if isinstance(atom, Atom):
            state_atoms |= np.asarray(valuation.atoms[atom.name], np.int64) << k
        else:
            label_atoms |= np.asarray(valuation.steps[atom.name], np.int64)[: label_atoms.size] << k
            step_mask |= 1 << k
    return state_atoms, label_atoms, step_mask


def _edge_arrays(vertices: int, edges: int) -> tuple[Int64Array, UInt32Array, UInt32Array, Int32Array]:
    """Allocate the offsets, targets, labels and acceptance sets of a product."""
    targets, labels = np.empty((2, edges), np.uint32)
    return np.zeros(vertices + 1, np.int64), targets, labels, np.empty(edges, np.int32)
