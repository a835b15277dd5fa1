"""Kernels that scan, trim and transpose a graph in compressed sparse rows."""

from __future__ import annotations

from conclave.semantics.native.kernels.kernel_language import Bytes, Halves, Ints, Longs, export

SETTLED = 255
"""The in-degree that marks a vertex as removed by a sweep."""


@export
def mark_idle_states(offsets: Longs, labels: Halves, groups: Ints, states: int, is_idle: Bytes) -> int:
    """Mark the non-terminal states that enable no fairness group."""
    for state in range(states):
        edge = offsets[state]
        end = offsets[state + 1]
        while edge < end:
            if groups[labels[edge]] >= 0:
                break
            edge += 1
        is_idle[state] = int(edge == end and end > offsets[state])
    return states


@export
def count_selected(offsets: Longs, states: int, selected: Bytes, counts: Longs) -> int:
    """Write the offsets of the graph that has only the selected edges."""
    count = 0
    counts[0] = 0
    for state in range(states):
        for edge in range(offsets[state], offsets[state + 1]):
            count += selected[edge]
        counts[state + 1] = count
    return count


@export
def copy_selected(values: Halves, edges: int, selected: Bytes, copies: Halves) -> int:
    """Copy the selected values, without a branch. ``copies`` needs one extra slot."""
    count = 0
    for edge in range(edges):
        copies[count] = values[edge]
        count += selected[edge]
    return count


@export
def look_up(table: Bytes, indices: Halves, count: int, values: Bytes) -> int:
    for k in range(count):
        values[k] = table[indices[k]]
    return count


@export
def trim_sources(offsets: Longs, targets: Halves, region: Ints, vertices: int, in_degree: Bytes, queue: Ints) -> int:
    """Repeatedly remove the vertices of in-degree 0. Return how many remain, or -1 if an in-degree overflows.

    The remaining vertices are those that a cycle can reach. This is faster than an SCC search (A. B. Kahn, *Topological
    sorting of large networks*, CACM 5(11), 1962).

    region: negative for the vertices to ignore.
    in_degree: initially 0; afterwards 0 or ``SETTLED`` for the removed vertices.
    queue: a buffer with a slot for each vertex.
    """
    remaining = 0
    for vertex in range(vertices):
        if region[vertex] >= 0:
            remaining += 1
            for edge in range(offsets[vertex], offsets[vertex + 1]):
                count = in_degree[targets[edge]] + 1
                if count == SETTLED and region[targets[edge]] >= 0:
                    return -1  # the in-degree does not fit into a byte
                in_degree[targets[edge]] = count

    # Sweeps read memory sequentially, so they beat the queue as long as each removes many vertices.
    is_productive = True
    while is_productive:
        removed = 0
        for vertex in range(vertices):
            if in_degree[vertex] == 0 and region[vertex] >= 0:
                in_degree[vertex] = SETTLED
                removed += 1
                for edge in range(offsets[vertex], offsets[vertex + 1]):
                    in_degree[targets[edge]] -= 1
        remaining -= removed
        is_productive = removed * 32 > vertices

    tail = 0
    for vertex in range(vertices):
        if in_degree[vertex] == 0 and region[vertex] >= 0:
            queue[tail] = vertex
            tail += 1
    head = 0
    while head < tail:
        vertex = queue[head]
        head += 1
        for edge in range(offsets[vertex], offsets[vertex + 1]):
            target = targets[edge]
            in_degree[target] -= 1
            if in_degree[target] == 0 and region[target] >= 0:
                queue[tail] = target
                tail += 1
    return remaining - tail


@export
def reverse_edges(offsets: Longs, targets: Halves, states: int, reverse: Longs, sources: Halves, cursor: Longs) -> int:
    """Transpose the graph by counting sort, and return the number of edges.

    reverse: receives the offsets; ``states + 1`` entries, initially 0.
    cursor: a buffer with a slot for each state.
    """
    transitions = offsets[states]
    for edge in range(transitions):
        reverse[targets[edge] + 1] += 1
    for state in range(states):
        cursor[state] = reverse[state]
        reverse[state + 1] += reverse[state]

    for state in range(states):
        for edge in range(offsets[state], offsets[state + 1]):
            target = targets[edge]
            sources[cursor[target]] = state
            cursor[target] += 1
    return transitions
