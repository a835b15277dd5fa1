"""The kernel that builds the product of a state graph with a Büchi automaton."""

from __future__ import annotations

from conclave.semantics.native.kernels.kernel_language import Halves, Ints, Longs, export, inline

BYTES_PER_VERTEX = 96
BYTES_PER_EDGE = 12
"""Memory for the product, including the SCC search on it."""

ALL_NUMBERED = 0
FULL = 1
OUT_OF_MEMORY = 2

NEXT = 0
VERTICES = 1
EDGES = 2
"""Indices into ``progress``: the next vertex to expand, and the numbers of vertices and edges so far."""


@inline
def state_matches(atoms: int, want: int, care: int, step_mask: int) -> bool:
    """Return whether a state satisfies the part of a guard that does not depend on the step."""
    return (atoms & care & ~step_mask) == (want & ~step_mask)


@export
def expand_vertices(
    offsets: Longs,
    states: int,
    targets: Halves,
    labels: Halves,
    state_atoms: Longs,
    label_atoms: Longs,
    step_mask: int,
    first: Longs,
    want: Longs,
    care: Longs,
    successor: Ints,
    accepts: Ints,
    no_step: int,
    vertex_of: Ints,
    state_of: Ints,
    automaton_of: Ints,
    capacity: int,
    free_memory: int,
    progress: Longs,
    writes_edges: int,
    out_offsets: Longs,
    out_targets: Halves,
    out_labels: Halves,
    out_accepts: Ints,
) -> int:
    """Number the reachable vertices breadth first and count their edges, resuming from ``progress``.

    Return ``FULL`` if ``capacity`` is exhausted, ``OUT_OF_MEMORY`` if the product exceeds ``free_memory`` bytes, and
    otherwise ``ALL_NUMBERED``.

    state_atoms, label_atoms: the bit set of true atoms for each state and each label.
    step_mask: the bit set of the atoms that describe labels.
    first: the index of the first transition of each automaton state.
    want, care, successor: a transition is enabled if ``atoms & care == want``, and leads to ``successor``.
    accepts: the acceptance sets of each automaton transition.
    no_step: the label of stuttering in a terminal state.
    vertex_of: at ``automaton state * states + state``, the vertex number plus one, or 0 if there is none yet.
    state_of, automaton_of: the state of the graph and of the automaton in each vertex, with ``capacity`` slots.
    writes_edges: whether to store the edges in the ``out_`` arrays, which needs their count from an earlier pass.
    """
    vertex = progress[NEXT]
    vertices = progress[VERTICES]
    edges = progress[EDGES]

    while vertex < vertices:
        state = state_of[vertex]
        buchi_state = automaton_of[vertex]
        begin = offsets[state]
        end = offsets[state + 1]
        for transition in range(first[buchi_state], first[buchi_state + 1]):
            if not state_matches(state_atoms[state], want[transition], care[transition], step_mask):
                continue
            step_want = want[transition] & step_mask
            # A terminal state stutters, which no step atom matches.
            if begin == end and step_want != 0:
                continue

            base = successor[transition] * states
            tests_step = (care[transition] & step_mask) != 0
            # A terminal state gets one pass, for its stuttering edge.
            for edge in range(begin, max(end, begin + 1)):
                target = state
                label = no_step
                if begin < end:
                    label = labels[edge]
                    if tests_step and (label_atoms[label] & care[transition]) != step_want:
                        continue
                    target = targets[edge]

                if writes_edges != 0:
                    out_targets[edges] = vertex_of[base + target] - 1
                    out_labels[edges] = label
                    out_accepts[edges] = accepts[transition]
                edges += 1
                if vertex_of[base + target] == 0:
                    if vertices == capacity:
                        # On resumption, this vertex's edges are recounted; its targets keep their numbers.
                        progress[NEXT] = vertex
                        progress[VERTICES] = vertices
                        return FULL
                    state_of[vertices] = target
                    automaton_of[vertices] = successor[transition]
                    vertices += 1
                    vertex_of[base + target] = vertices

        vertex += 1
        progress[EDGES] = edges
        if writes_edges != 0:
            out_offsets[vertex] = edges
        if vertex < vertices and vertices * BYTES_PER_VERTEX + edges * BYTES_PER_EDGE > free_memory:
            progress[VERTICES] = vertices
            return OUT_OF_MEMORY

    progress[VERTICES] = vertices
    return ALL_NUMBERED
