"""Builds the reachable part of the product of a state graph with a Büchi automaton."""

from __future__ import annotations

import numpy as np

from conclave.base.errors import UsageError
from conclave.language.formula import Atom
from conclave.liveness.graph.csr import NO_STEP, Graph, Int32Array, Int64Array, UInt32Array
from conclave.liveness.graph.fairness import FairnessGroups
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.valuation import Valuation
from conclave.liveness.ltl.buchi import BuchiAutomaton
from conclave.liveness.ltl.emptiness import EMPTY, Arena
from conclave.liveness.ltl.kernels_product import (
    BYTES_PER_VERTEX,
    EDGES,
    FULL,
    OUT_OF_MEMORY,
    VERTICES,
    number_vertices,
    write_edges,
)

MAX_STATE_PAIRS = 1 << 34
"""Limit on the number of graph states times the number of automaton states."""

INITIAL_CAPACITY = 1024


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
        raise UsageError(f"{graph.states} states times an automaton of {automaton.states} states are too many")
    budget = np.iinfo(np.int64).max if free_memory is None else free_memory - 4 * graph.states * (automaton.states + 2)
    if budget < 0:
        raise MemoryError(f"the product of {graph.states} states with an automaton of {automaton.states} has no room")
    state_atoms = np.zeros(graph.states, np.int64)
    label_atoms = np.zeros(int(graph.labels.max()) + 1 if graph.transitions else 0, np.int64)
    step_mask = 0
    for k, atom in enumerate(automaton.atoms):
        if isinstance(atom, Atom):
            state_atoms |= np.asarray(valuation.atoms[atom.name], np.int64) << k
        else:
            label_atoms |= np.asarray(valuation.steps[atom.name], np.int64)[: label_atoms.size] << k
            step_mask |= 1 << k
    transitions = [transition for row in automaton.transitions for transition in row]
    first = np.cumsum([0, *(len(row) for row in automaton.transitions)])
    initial = np.unique(graph.initial)
    vertex_of = np.zeros(graph.states * automaton.states, np.int32)
    overflow_size, state_of, offsets, targets, labels, accepts = _run_kernels(
        graph.offsets,
        graph.targets,
        graph.labels,
        initial,
        state_atoms,
        label_atoms,
        step_mask,
        np.asarray(first, np.int64),
        np.array([t.positive for t in transitions], np.int64),
        np.array([t.positive | t.negative for t in transitions], np.int64),
        np.array([t.target for t in transitions], np.int32),
        np.array([t.accepts for t in transitions], np.int32),
        vertex_of,
        budget,
    )
    if overflow_size:
        raise MemoryError(f"the product with the automaton, {overflow_size} nodes and more, has no room")
    arena = Arena(
        graph,
        fairness,
        offsets,
        targets,
        labels,
        state_of,
        EMPTY,
        accepts,
        (1 << automaton.sets) - 1,
        False,
    )
    return arena, np.arange(initial.size, dtype=np.int64)


def _run_kernels(
    offsets: Int64Array,
    targets: UInt32Array,
    labels: UInt32Array,
    initial: Int64Array,
    state_atoms: Int64Array,
    label_atoms: Int64Array,
    step_mask: int,
    first: Int64Array,
    want: Int64Array,
    care: Int64Array,
    successor: Int32Array,
    accepts: Int32Array,
    vertex_of: Int32Array,
    budget: int,
) -> tuple[int, Int32Array, Int64Array, UInt32Array, UInt32Array, Int32Array]:
    """Return 0, the state of each vertex, and the offsets, targets, labels and acceptance of the edges.

    Beyond ``budget`` bytes, return the number of vertices so far instead of 0, and no edges. Two passes ensure that no
    array is larger than needed. ``vertex_of`` must be zeroed; see ``kernels_product.py``.
    """
    roots = int(initial.size)
    capacity = max(INITIAL_CAPACITY, roots)
    state_of, automaton_of = np.empty(capacity, np.int32), np.empty(capacity, np.int32)
    state_of[:roots], automaton_of[:roots] = initial, 0
    vertex_of[initial] = np.arange(1, roots + 1)
    graph = (offsets, offsets.size - 1, targets, labels, state_atoms, label_atoms, step_mask)
    automaton = (first, want, care, successor)
    progress = np.array([0, roots, 0], np.int64)
    outcome = FULL if roots * BYTES_PER_VERTEX <= budget else OUT_OF_MEMORY
    while outcome == FULL:
        outcome = call(
            number_vertices, *graph, *automaton, vertex_of, state_of, automaton_of, capacity, budget, progress
        )
        if outcome == FULL:
            state_of, automaton_of = (np.append(a, np.empty(capacity, np.int32)) for a in (state_of, automaton_of))
            capacity *= 2
    vertices, edges = int(progress[VERTICES]), int(progress[EDGES])
    if outcome == OUT_OF_MEMORY:
        empty = np.empty(0, np.uint32)
        return vertices, state_of, np.zeros(1, np.int64), empty, empty, np.empty(0, np.int32)
    state_of = state_of[:vertices].copy()
    out_offsets, out_accepts = np.empty(vertices + 1, np.int64), np.empty(edges, np.int32)
    out_targets, out_labels = np.empty((2, edges), np.uint32)
    outputs = (out_offsets, out_targets, out_labels, out_accepts)
    call(write_edges, *graph, *automaton, accepts, NO_STEP, vertex_of, state_of, automaton_of, vertices, *outputs)
    return 0, state_of, *outputs
