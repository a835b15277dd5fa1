"""Builds the reachable part of the product of a state graph with a Büchi automaton."""

from __future__ import annotations

import numpy as np

from conclave.base.errors import UsageError
from conclave.language.formula import Atom
from conclave.liveness.graph.csr import NO_STEP, Graph, Int64Array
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
    first = np.cumsum([0, *map(len, automaton.transitions)], dtype=np.int64)
    want = np.array([t.positive for t in transitions], np.int64)
    care = np.array([t.positive | t.negative for t in transitions], np.int64)
    successor = np.array([t.target for t in transitions], np.int32)
    accepts = np.array([t.accepts for t in transitions], np.int32)
    arrays = (graph.offsets, graph.states, graph.targets, graph.labels)
    inputs = (*arrays, state_atoms, label_atoms, step_mask, first, want, care, successor)

    # The first pass numbers the vertices and counts the edges, so that the second can allocate exactly.
    initial = np.unique(graph.initial)
    roots, capacity = initial.size, max(INITIAL_CAPACITY, initial.size)
    state_of, automaton_of = np.empty(capacity, np.int32), np.empty(capacity, np.int32)
    state_of[:roots], automaton_of[:roots] = initial, 0
    vertex_of = np.zeros(graph.states * automaton.states, np.int32)
    vertex_of[initial] = np.arange(1, roots + 1)
    progress = np.array([0, roots, 0], np.int64)
    outcome = FULL if roots * BYTES_PER_VERTEX <= budget else OUT_OF_MEMORY
    while outcome == FULL:
        outcome = call(number_vertices, *inputs, vertex_of, state_of, automaton_of, capacity, budget, progress)
        if outcome == FULL:
            state_of, automaton_of = (np.append(a, np.empty(capacity, np.int32)) for a in (state_of, automaton_of))
            capacity *= 2
    vertices, edges = int(progress[VERTICES]), int(progress[EDGES])
    if outcome == OUT_OF_MEMORY:
        raise MemoryError(f"the product with the automaton, {vertices} nodes and more, has no room")

    state_of = state_of[:vertices].copy()
    offsets, acceptance = np.empty(vertices + 1, np.int64), np.empty(edges, np.int32)
    targets, labels = np.empty((2, edges), np.uint32)
    outputs = (offsets, targets, labels, acceptance)
    call(write_edges, *inputs, accepts, NO_STEP, vertex_of, state_of, automaton_of, vertices, *outputs)
    required = (1 << automaton.sets) - 1
    arena = Arena(graph, fairness, offsets, targets, labels, state_of, EMPTY, acceptance, required, stutters=False)
    return arena, np.arange(roots, dtype=np.int64)
