"""Kernels that scan, trim and transpose a graph in compressed sparse rows."""

from __future__ import annotations

from conclave.semantics.native.kernels.kernel_language import Bytes, Halves, Ints, Longs, export, inline

TRIMMED = 255
"""The in-degree that marks a vertex as removed."""
_SATURATED = 254
"""From this in-degree on, the rest is counted in a second array. Bytes keep the first in the cache."""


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
def copy_part(
    offsets: Longs,
    targets: Halves,
    labels: Halves,
    states: int,
    is_source: Bytes,
    is_label: Bytes,
    new_offsets: Longs,
    new_targets: Halves,
    new_labels: Halves,
) -> int:
    """Copy the edges with such a source and label, and return their number. The copies need one extra slot."""
    count = 0
    new_offsets[0] = 0
    for state in range(states):
        if is_source[state] != 0:
            for edge in range(offsets[state], offsets[state + 1]):
                new_targets[count] = targets[edge]
                new_labels[count] = labels[edge]
                count += is_label[labels[edge]]
        new_offsets[state + 1] = count
    return count


@export
def look_up(table: Bytes, indices: Halves, count: int, values: Bytes) -> int:
    for k in range(count):
        values[k] = table[indices[k]]
    return count


@export
def divert_edges(
    offsets: Longs, targets: Halves, labels: Halves, states: int, region: Ints, avoided: Bytes, diverted: Halves
) -> int:
    """Copy the targets of the states in ``region``, with the number ``states`` for those of avoided labels."""
    for state in range(states):
        if region[state] >= 0:
            for edge in range(offsets[state], offsets[state + 1]):
                diverted[edge] = max(targets[edge], states * avoided[labels[edge]])
    return states


@export
def find_edge(offsets: Longs, labels: Halves, states: int, is_source: Bytes, is_label: Bytes) -> int:
    """Return the first edge with such a source and label, or -1."""
    for state in range(states):
        if is_source[state] != 0:
            for edge in range(offsets[state], offsets[state + 1]):
                if is_label[labels[edge]] != 0:
                    return edge
    return -1


@inline
def lower_degree(in_degree: Bytes, excess: Ints, vertex: int, amount: int) -> None:
    rest = amount
    if in_degree[vertex] == _SATURATED:
        rest = max(amount - excess[vertex], 0)
        excess[vertex] -= amount - rest
    in_degree[vertex] -= rest


@export
def trim_sources(
    offsets: Longs,
    targets: Halves,
    labels: Halves,
    followed: Bytes,
    last_label: int,
    region: Ints,
    vertices: int,
    in_degree: Bytes,
    excess: Ints,
    order: Ints,
) -> int:
    """Repeatedly remove the vertices of in-degree 0, list them in ``order``, and return their number.

    This is faster than an SCC search (A. B. Kahn, *Topological sorting of large networks*, CACM 5(11), 1962).

    followed: whether the edges with a label count. All from ``last_label`` on share an entry.
    region: negative for the vertices to ignore.
    in_degree, excess: initially 0. The former becomes ``TRIMMED`` for the removed vertices.
    """
    for vertex in range(vertices):
        if region[vertex] >= 0:
            for edge in range(offsets[vertex], offsets[vertex + 1]):
                target = targets[edge]
                amount = followed[min(labels[edge], last_label)]
                if in_degree[target] == _SATURATED:
                    excess[target] += amount
                else:
                    in_degree[target] += amount

    # Sweeps read memory sequentially, so they beat the queue as long as each removes many vertices.
    tail = 0
    is_productive = True
    while is_productive:
        before = tail
        for vertex in range(vertices):
            if in_degree[vertex] == 0 and region[vertex] >= 0:
                in_degree[vertex] = TRIMMED
                order[tail] = vertex
                tail += 1
                for edge in range(offsets[vertex], offsets[vertex + 1]):
                    lower_degree(in_degree, excess, targets[edge], followed[min(labels[edge], last_label)])
        is_productive = (tail - before) * 128 > vertices

    head = tail
    for vertex in range(vertices):
        if in_degree[vertex] == 0 and region[vertex] >= 0:
            in_degree[vertex] = TRIMMED
            order[tail] = vertex
            tail += 1
    while head < tail:
        vertex = order[head]
        head += 1
        for edge in range(offsets[vertex], offsets[vertex + 1]):
            target = targets[edge]
            lower_degree(in_degree, excess, target, followed[min(labels[edge], last_label)])
            if in_degree[target] == 0 and region[target] >= 0:
                in_degree[target] = TRIMMED
                order[tail] = target
                tail += 1
    return tail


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
