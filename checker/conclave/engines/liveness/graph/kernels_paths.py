"""Kernels for shortest paths and CTL fixpoints on a graph in compressed sparse rows.

The edges of vertex v are those from ``offsets[v]`` to ``offsets[v + 1]``, and ``targets`` has their ends. A kernel
allocates nothing, so the caller passes all outputs and queues as arrays.

``shortest_paths.py`` wraps the breadth-first search. ``liveness/ctl.py`` computes EX, EU and EG with the backward
searches. ``liveness/ltl/fair_loops.py`` copies an SCC, and walks through it to build a fair loop.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.kernel_language import Bytes, Halves, Ints, Longs, export


@export
def search_breadth_first(
    offsets: Longs,
    targets: Halves,
    region: Ints,
    sources: Longs,
    start: Ints,
    count: int,
    depth: Ints,
    parent: Ints,
    queue: Ints,
) -> int:
    """Search from ``count`` sources, each within its region. Return the number of vertices reached.

    start: the initial depth of each source, in ascending order.
    depth: output, initially -1.
    parent: output; -1 for a source.
    """
    head = 0
    tail = 0
    started = 0
    level = 0
    while head < tail or started < count:
        if head == tail:
            level = start[started]
        # A source joins the search when the level reaches its initial depth.
        while started < count:
            if start[started] > level:
                break
            source = sources[started]
            started += 1
            if depth[source] < 0 and region[source] >= 0:
                depth[source] = level
                parent[source] = -1
                queue[tail] = source
                tail += 1

        end = tail
        while head < end:
            vertex = queue[head]
            head += 1
            source_region = region[vertex]
            for edge in range(offsets[vertex], offsets[vertex + 1]):
                target = targets[edge]
                if depth[target] < 0 and region[target] == source_region:
                    depth[target] = level + 1
                    parent[target] = vertex
                    queue[tail] = target
                    tail += 1
        level += 1
    return tail


@export
def mark_predecessors(offsets: Longs, targets: Halves, states: int, goal: Bytes, marked: Bytes) -> int:
    """Mark the states with a successor in ``goal``, in a zeroed array. A terminal state is its own successor."""
    for state in range(states):
        begin = offsets[state]
        end = offsets[state + 1]
        if begin == end:
            marked[state] = goal[state]
        for edge in range(begin, end):
            if goal[targets[edge]] != 0:
                marked[state] = 1
                break
    return states


@export
def sweep_backward(
    offsets: Longs,
    targets: Halves,
    labels: Halves,
    followed: Bytes,
    last_label: int,
    states: int,
    through: Bytes,
    marked: Bytes,
) -> int:
    """Mark the states in ``through`` that have a marked successor, last state first. Return how many are new.

    One sweep misses only the paths that use an edge to a lower number, which are rare in breadth-first order.

    followed: whether the edges with a label count. All from ``last_label`` on share an entry.
    """
    count = 0
    for k in range(states):
        state = states - 1 - k
        if marked[state] == 0 and through[state] != 0:
            for edge in range(offsets[state], offsets[state + 1]):
                if marked[targets[edge]] & followed[min(labels[edge], last_label)] != 0:
                    marked[state] = 1
                    count += 1
                    break
    return count


@export
def search_backward(offsets: Longs, sources: Halves, through: Bytes, marked: Bytes, queue: Ints, states: int) -> int:
    """Mark all states that reach a marked one via ``through``, given the transposed graph. Return the total marked."""
    tail = 0
    for state in range(states):
        if marked[state] != 0:
            queue[tail] = state
            tail += 1

    head = 0
    while head < tail:
        state = queue[head]
        head += 1
        for edge in range(offsets[state], offsets[state + 1]):
            source = sources[edge]
            if marked[source] == 0 and through[source] != 0:
                marked[source] = 1
                queue[tail] = source
                tail += 1
    return tail


@export
def remove_dead_ends(
    offsets: Longs,
    targets: Halves,
    states: int,
    reverse_offsets: Longs,
    reverse_sources: Halves,
    kept: Bytes,
    out_degree: Ints,
    queue: Ints,
) -> int:
    """Unmark the states that have no infinite run within ``kept``, and count them. ``out_degree`` must be zeroed."""
    tail = 0
    for state in range(states):
        if kept[state] != 0:
            begin = offsets[state]
            end = offsets[state + 1]
            # A terminal state stutters, so it is its own successor.
            count = int(begin == end)
            for edge in range(begin, end):
                count += kept[targets[edge]]
            out_degree[state] = count

    for state in range(states):
        if kept[state] != 0 and out_degree[state] == 0:
            kept[state] = 0
            queue[tail] = state
            tail += 1

    # Removing a state may leave its predecessors without a successor.
    head = 0
    while head < tail:
        state = queue[head]
        head += 1
        for edge in range(reverse_offsets[state], reverse_offsets[state + 1]):
            source = reverse_sources[edge]
            if kept[source] != 0:
                out_degree[source] -= 1
                if out_degree[source] == 0:
                    kept[source] = 0
                    queue[tail] = source
                    tail += 1
    return tail


@export
def copy_subgraph(
    offsets: Longs,
    targets: Halves,
    labels: Halves,
    acceptance: Ints,
    has_acceptance: int,
    vertices: Ints,
    count: int,
    local: Ints,
    inner_offsets: Longs,
    inner_targets: Halves,
    inner_labels: Halves,
    inner_acceptance: Ints,
) -> int:
    """Copy the subgraph of the vertices whose ``local`` number is non-negative. Return its number of edges."""
    total = 0
    inner_offsets[0] = 0
    for i in range(count):
        vertex = vertices[i]
        for edge in range(offsets[vertex], offsets[vertex + 1]):
            target = local[targets[edge]]
            if target >= 0:
                inner_targets[total] = target
                inner_labels[total] = labels[edge]
                if has_acceptance != 0:
                    inner_acceptance[total] = acceptance[edge]
                total += 1
        inner_offsets[i + 1] = total
    return total


@export
def walk_to_nearest(
    offsets: Longs,
    targets: Halves,
    labels: Halves,
    vertex_acceptance: Ints,
    has_vertex_acceptance: int,
    edge_acceptance: Ints,
    has_edge_acceptance: int,
    states: Ints,
    state_offsets: Longs,
    state_labels: Halves,
    group_of_label: Ints,
    label_count: int,
    start: int,
    goal: int,
    acceptance: int,
    take: Bytes,
    disable: Bytes,
    groups: int,
    enabled_at: Longs,
    parent_edge: Longs,
    parent: Ints,
    queue: Ints,
    walk: Longs,
) -> int:
    """The kernel of ``LoopFinder.walk``. Fill ``walk`` backward, return its length. ``enabled_at`` starts at -1."""
    seeks_disabled = False
    for group in range(groups):
        seeks_disabled = seeks_disabled or disable[group] != 0

    queue[0] = start
    tail = 1
    head = 0
    last = -1
    origin = -1

    while head < tail and last < 0:
        vertex = queue[head]
        head += 1
        for edge in range(offsets[vertex], offsets[vertex + 1]):
            target = targets[edge]
            is_new = target != start and parent_edge[target] < 0
            is_goal = target == goal
            if has_edge_acceptance != 0:
                is_goal = is_goal or edge_acceptance[edge] & acceptance != 0
            if labels[edge] < label_count:
                group = group_of_label[labels[edge]]
                if group >= 0:
                    is_goal = is_goal or take[group] != 0
            if not is_goal and is_new:
                if has_vertex_acceptance != 0:
                    is_goal = vertex_acceptance[target] & acceptance != 0
                if seeks_disabled and not is_goal:
                    state = states[target]
                    # Stamping each enabled group with the vertex saves clearing ``enabled_at`` between vertices.
                    for state_edge in range(state_offsets[state], state_offsets[state + 1]):
                        group = group_of_label[state_labels[state_edge]]
                        if group >= 0:
                            enabled_at[group] = target
                    for group in range(groups):
                        if disable[group] != 0 and enabled_at[group] != target:
                            is_goal = True

            if is_goal:
                last = edge
                origin = vertex
                break
            if is_new:
                parent_edge[target] = edge
                parent[target] = vertex
                queue[tail] = target
                tail += 1

    length = 0
    if last >= 0:
        walk[0] = last
        length = 1
        while origin != start:
            walk[length] = parent_edge[origin]
            length += 1
            origin = parent[origin]

    # Reset only what this walk has touched, so that a short walk stays cheap in a large SCC.
    for i in range(tail):
        parent_edge[queue[i]] = -1
    return length
