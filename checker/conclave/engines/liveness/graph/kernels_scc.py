"""Kernels that find the SCCs of a graph in compressed sparse rows, and classify them by fairness.

A ``region`` array restricts ``tarjan`` to a subgraph, so that nothing is copied. ``classify_components`` then visits
each SCC once, and notes which acceptance sets it meets, and which fairness groups it enables and takes. An SCC that
only starves a strongly fair group may still contain a fair loop, so its other vertices form a region of the next round.

``liveness/ltl/emptiness.py`` has the argument, and alternates the two kernels until no region is left.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.kernel_language import Bytes, Halves, Ints, Longs, export

DONE = (1 << 31) - 1
"""The low-link of a vertex that has been assigned to its SCC."""


@export
def tarjan(
    offsets: Longs,
    targets: Halves,
    region: Ints,
    roots: Longs,
    root_count: int,
    low: Ints,
    component: Ints,
    order: Ints,
    bounds: Ints,
    pending: Ints,
    path: Ints,
    path_edge: Longs,
    path_visit: Ints,
) -> int:
    """Find the SCCs that are reachable from ``roots`` within each root's region, and return their number.

    This is R. Tarjan, *Depth-first search and linear graph algorithms* (SIAM J. Comput. 1(2), 1972), made iterative,
    with one number per vertex as in D. Pearce, *A space-efficient algorithm for finding strongly connected components*
    (IPL 116, 2016).

    region: negative for the vertices to ignore.
    low: the low-links, initially 0.
    component, order, bounds: outputs, as in ``Sccs``. ``bounds`` needs one extra slot.
    pending, path, path_edge, path_visit: stacks with a slot for each vertex.
    """
    stack_size = 0
    finished = 0
    count = 0
    visits = 0
    depth = 0
    bounds[0] = 0

    for k in range(root_count):
        root = roots[k]
        if low[root] != 0 or region[root] < 0:
            continue
        visits += 1
        low[root] = visits
        path[0] = root
        path_edge[0] = offsets[root]
        path_visit[0] = visits
        pending[stack_size] = root
        stack_size += 1
        depth = 1

        while depth > 0:
            vertex = path[depth - 1]
            edge = path_edge[depth - 1]
            end = offsets[vertex + 1]
            lowest = low[vertex]
            descended = False
            while edge < end:
                target = targets[edge]
                edge += 1
                target_low = low[target]
                if target_low == 0:
                    if region[target] == region[vertex]:
                        # Suspend this vertex at its next edge, and descend.
                        low[vertex] = lowest
                        path_edge[depth - 1] = edge
                        visits += 1
                        low[target] = visits
                        path[depth] = target
                        path_edge[depth] = offsets[target]
                        path_visit[depth] = visits
                        pending[stack_size] = target
                        stack_size += 1
                        depth += 1
                        descended = True
                        break
                else:
                    # A finished target has the low-link ``DONE``, and so changes nothing.
                    lowest = min(lowest, target_low)
            if descended:
                continue

            low[vertex] = lowest
            depth -= 1
            # Nothing below the vertex leads further up, so it is the root of an SCC.
            if lowest == path_visit[depth]:
                while True:
                    stack_size -= 1
                    member = pending[stack_size]
                    low[member] = DONE
                    component[member] = count
                    order[finished] = member
                    finished += 1
                    if member == vertex:
                        break
                count += 1
                bounds[count] = finished
            elif depth > 0:
                parent = path[depth - 1]
                low[parent] = min(low[parent], lowest)
    return count


@export
def classify_components(
    offsets: Longs,
    targets: Halves,
    labels: Halves,
    state_offsets: Longs,
    state_labels: Halves,
    state_of: Ints,
    has_states: int,
    group_of_label: Ints,
    label_count: int,
    weak: Bytes,
    vertex_acceptance: Ints,
    has_vertex_acceptance: int,
    edge_acceptance: Ints,
    has_edge_acceptance: int,
    required: int,
    stutters: int,
    component: Ints,
    order: Ints,
    bounds: Ints,
    count: int,
    enabled: Longs,
    enabled_at: Longs,
    taken: Bytes,
    touched: Ints,
    next_region: Ints,
    next_roots: Longs,
    fair: Ints,
    fair_sizes: Longs,
    counts: Longs,
) -> int:
    """Classify each SCC as fair, unfair or undecided. Return the total number of vertices in fair SCCs.

    enabled, enabled_at, taken: buffers indexed by group, initially 0, -1 and 0.
    next_region: output, initially -1; the undecided SCCs without the states that enable a starved, strong group.
    counts: receives the number of next roots and the number of fair SCCs.
    """
    roots = 0
    members = 0
    fair_count = 0

    for c in range(count):
        first = bounds[c]
        last = bounds[c + 1]
        size = last - first
        # A single vertex matters only if it stutters or has a self-loop.
        if size == 1:
            vertex = order[first]
            begin = offsets[vertex]
            end = offsets[vertex + 1]
            if begin == end:
                visited = 0
                if has_vertex_acceptance != 0:
                    visited = vertex_acceptance[vertex]
                if stutters != 0 and visited & required == required:
                    fair[members] = vertex
                    members += 1
                    fair_sizes[fair_count] = 1
                    fair_count += 1
                continue
            has_self_loop = False
            for edge in range(begin, end):
                if targets[edge] == vertex:
                    has_self_loop = True
            if not has_self_loop:
                continue

        # Collect the acceptance sets visited, the groups taken, and how many vertices enable each group.
        accepted = 0
        touched_count = 0
        for i in range(first, last):
            vertex = order[i]
            if has_vertex_acceptance != 0:
                accepted |= vertex_acceptance[vertex]
            for edge in range(offsets[vertex], offsets[vertex + 1]):
                if component[targets[edge]] == c:
                    if has_edge_acceptance != 0:
                        accepted |= edge_acceptance[edge]
                    if labels[edge] < label_count:
                        group = group_of_label[labels[edge]]
                        if group >= 0:
                            taken[group] = 1
            state = vertex
            if has_states != 0:
                state = state_of[vertex]
            for edge in range(state_offsets[state], state_offsets[state + 1]):
                group = group_of_label[state_labels[edge]]
                if group >= 0 and enabled_at[group] != vertex:
                    enabled_at[group] = vertex
                    if enabled[group] == 0:
                        touched[touched_count] = group
                        touched_count += 1
                    enabled[group] += 1

        # A starved weak group that every vertex enables spoils each loop in the SCC. A starved strong group
        # spoils only the loops through the vertices that enable it.
        is_unfair = accepted & required != required
        must_refine = False
        for k in range(touched_count):
            group = touched[k]
            if taken[group] == 0:
                if weak[group] == 0:
                    must_refine = True
                elif enabled[group] == size:
                    is_unfair = True

        if not is_unfair and not must_refine:
            for i in range(first, last):
                fair[members] = order[i]
                members += 1
            fair_sizes[fair_count] = size
            fair_count += 1
        # Streett refinement: keep only the vertices that enable no starved, strongly fair group.
        elif not is_unfair:
            for i in range(first, last):
                vertex = order[i]
                state = vertex
                if has_states != 0:
                    state = state_of[vertex]
                is_kept = True
                for edge in range(state_offsets[state], state_offsets[state + 1]):
                    group = group_of_label[state_labels[edge]]
                    if group >= 0 and weak[group] == 0 and taken[group] == 0:
                        is_kept = False
                        break
                if is_kept:
                    next_region[vertex] = c
                    next_roots[roots] = vertex
                    roots += 1

        # Clear the buffers for the next SCC.
        for k in range(touched_count):
            group = touched[k]
            enabled[group] = 0
            enabled_at[group] = -1
            taken[group] = 0

    counts[0] = roots
    counts[1] = fair_count
    return members
