"""Kernels for the minimum and maximum cost of reaching a goal: dynamic programming over SCCs, and Dijkstra.

Graphs are compressed sparse rows. A cost, state or edge of -1 means "none". Common parameters:

goal: for each state, whether it is a goal.
component: the SCC of each state; negative if no run reaches the state before a goal.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.kernel_language import Bytes, Halves, Ints, Longs, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import prefetch

# The columns of ``costs``. The costs of an SCC lie side by side, so that an edge needs one access to memory, not five.
MAX_TO_GOAL = 0
MAX_TO_END = 1
MAX_ANY = 2
MIN_TO_GOAL = 3
MIN_TO_END = 4
COLUMNS = 5


@inline
def min_cost(total: int, candidate: int) -> int:
    """Return the smaller cost, where a negative ``total`` stands for infinity."""
    return candidate if total < 0 or candidate < total else total


@export
def compute_scc_costs(
    offsets: Longs,
    targets: Halves,
    weights: Halves,
    goal: Bytes,
    component: Ints,
    order: Ints,
    bounds: Ints,
    components: int,
    costs: Longs,
    heavy: Bytes,
) -> int:
    """Compute the extreme costs from each SCC, which are exact if none is heavy.

    order, bounds: the states of each SCC, in reverse topological order.
    costs: output; a row for each SCC.
    heavy: output; whether an SCC contains an edge of positive weight.
    """
    for scc in range(components):
        if scc + 32 < components:  # in stages, since each address depends on what the stage ahead has fetched
            prefetch(int(offsets) + 8 * order[bounds[scc + 32]])
            edges = 4 * offsets[order[bounds[scc + 16]]]
            prefetch(int(targets) + edges)
            prefetch(int(weights) + edges)
            later = order[bounds[scc + 8]]
            for ahead in range(offsets[later], offsets[later + 1]):
                prefetch(int(goal) + targets[ahead])
                prefetch(int(component) + 4 * targets[ahead])
            soon = order[bounds[scc + 4]]
            for ahead in range(offsets[soon], offsets[soon + 1]):
                prefetch(int(costs) + 8 * COLUMNS * component[targets[ahead]])

        goal_max = -1
        end_max = -1
        any_max = 0
        goal_min = -1
        end_min = -1
        is_heavy = False

        for i in range(bounds[scc], bounds[scc + 1]):
            state = order[i]
            begin = offsets[state]
            end = offsets[state + 1]
            if begin == end:
                end_max = max(end_max, 0)
                end_min = 0

            for edge in range(begin, end):
                target = targets[edge]
                weight = weights[edge]
                if goal[target] != 0:
                    goal_max = max(goal_max, weight)
                    any_max = max(any_max, weight)
                    goal_min = min_cost(goal_min, weight)
                    continue

                next_scc = component[target]
                if next_scc == scc:
                    is_heavy = is_heavy or weight > 0
                    continue
                # The SCCs come in reverse topological order, so the costs of ``next_scc`` are final.
                row = COLUMNS * next_scc
                any_max = max(any_max, weight + costs[row + MAX_ANY])
                if costs[row + MAX_TO_GOAL] >= 0:
                    goal_max = max(goal_max, weight + costs[row + MAX_TO_GOAL])
                    goal_min = min_cost(goal_min, weight + costs[row + MIN_TO_GOAL])
                if costs[row + MAX_TO_END] >= 0:
                    end_max = max(end_max, weight + costs[row + MAX_TO_END])
                    end_min = min_cost(end_min, weight + costs[row + MIN_TO_END])

        row = COLUMNS * scc
        costs[row + MAX_TO_GOAL] = goal_max
        costs[row + MAX_TO_END] = end_max
        costs[row + MAX_ANY] = any_max
        costs[row + MIN_TO_GOAL] = goal_min
        costs[row + MIN_TO_END] = end_min
        heavy[scc] = int(is_heavy)
    return components


@export
def longest_in_order(
    offsets: Longs, targets: Halves, labels: Halves, gains: Ints, goal: Bytes, order: Ints, count: int, best: Ints
) -> int:
    """Raise ``best`` of each state that is no goal to the most that a label gains plus ``best`` of its target.

    order: topological for the labels whose gain is not negative. The others must never be the best.
    """
    for k in range(count):
        if k + 24 < count:  # three stages, since each address depends on what the stage ahead has fetched
            prefetch(int(offsets) + 8 * order[count - 25 - k])
            edges = 4 * offsets[order[count - 13 - k]]
            prefetch(int(targets) + edges)
            prefetch(int(labels) + edges)
            soon = order[count - 5 - k]
            for ahead in range(offsets[soon], offsets[soon + 1]):
                prefetch(int(best) + 4 * targets[ahead])
        state = order[count - 1 - k]
        if goal[state] == 0:
            most = 0
            for edge in range(offsets[state], offsets[state + 1]):
                most = max(most, gains[labels[edge]] + best[targets[edge]])
            best[state] = most
    return count


@export
def find_scc_exit(
    offsets: Longs,
    targets: Halves,
    weights: Halves,
    goal: Bytes,
    component: Ints,
    members: Ints,
    size: int,
    costs: Longs,
    column: int,
    value: int,
    to_goal: int,
    edge_out: Longs,
) -> int:
    """Return a state among ``members`` from which a run can leave their SCC at a total cost of ``value``.

    column: that of ``costs`` which has the cost that is attainable from each SCC.
    to_goal: whether the run may end in a goal.
    edge_out: receives the leaving edge, or -1 if the run ends in the returned state.
    """
    edge_out[0] = -1
    for i in range(size):
        state = members[i]
        begin = offsets[state]
        end = offsets[state + 1]
        if begin == end and value == 0:
            return state
        for edge in range(begin, end):
            target = targets[edge]
            rest = value - weights[edge]
            is_exit = False
            if goal[target] != 0:
                is_exit = to_goal != 0 and rest == 0
            elif component[target] != component[state]:
                is_exit = rest >= 0 and costs[COLUMNS * component[target] + column] == rest
            if is_exit:
                edge_out[0] = edge
                return state
    return -1


@export
def find_heavy_edge(
    offsets: Longs,
    targets: Halves,
    weights: Halves,
    component: Ints,
    states: int,
    heavy: Bytes,
    depth: Ints,
    edge_out: Longs,
) -> int:
    """Return the source of least ``depth`` of a positive edge inside a heavy SCC. Store the edge in ``edge_out``."""
    edge_out[0] = -1
    source = -1
    for state in range(states):
        if component[state] < 0 or heavy[component[state]] == 0:
            continue
        if source >= 0 and depth[state] >= depth[source]:
            continue
        for edge in range(offsets[state], offsets[state + 1]):
            if component[targets[edge]] == component[state] and weights[edge] > 0:
                source = state
                edge_out[0] = edge
                break
    return source


@export
def run_dijkstra(
    offsets: Longs,
    targets: Halves,
    weights: Halves,
    unit: int,
    step: int,
    goal: Bytes,
    initial: Longs,
    roots: int,
    distance: Longs,
    parent_edge: Longs,
    totals: Longs,
    vertices: Longs,
    nearest: Longs,
) -> int:
    """Find the cheapest paths from the ``roots`` initial states. An edge costs ``unit * weight + step``.

    distance, parent_edge: outputs, initially -1.
    totals, vertices: the binary heap, with a slot for each root and each edge.
    nearest: receives the cheapest goal state and the cheapest terminal state.
    """
    heap_size = 0
    for k in range(roots):
        distance[initial[k]] = 0
        heap_size = heap_push(totals, vertices, heap_size, 0, initial[k])
    nearest[0] = -1
    nearest[1] = -1

    while heap_size > 0:
        total = totals[0]
        vertex = vertices[0]
        heap_size = heap_pop(totals, vertices, heap_size)
        # An improved distance is pushed as a new entry, which leaves the old one stale.
        if total > distance[vertex]:
            continue
        if goal[vertex] != 0:
            if nearest[0] < 0:
                nearest[0] = vertex
            continue

        begin = offsets[vertex]
        end = offsets[vertex + 1]
        if begin == end and nearest[1] < 0:
            nearest[1] = vertex
        for edge in range(begin, end):
            target = targets[edge]
            candidate = total + weights[edge] * unit + step
            if distance[target] < 0 or candidate < distance[target]:
                distance[target] = candidate
                parent_edge[target] = edge
                heap_size = heap_push(totals, vertices, heap_size, candidate, target)
    return 0


@inline
def heap_less(total: int, vertex: int, other_total: int, other_vertex: int) -> bool:
    return total < other_total or (total == other_total and vertex < other_vertex)


@kernel
def heap_push(totals: Longs, vertices: Longs, size: int, total: int, vertex: int) -> int:
    """Insert an entry into a min-heap, and return the new size."""
    i = size
    while i > 0:
        parent = (i - 1) >> 1
        if not heap_less(total, vertex, totals[parent], vertices[parent]):
            break
        totals[i] = totals[parent]
        vertices[i] = vertices[parent]
        i = parent
    totals[i] = total
    vertices[i] = vertex
    return size + 1


@kernel
def heap_pop(totals: Longs, vertices: Longs, size: int) -> int:
    """Remove the minimum of a min-heap, and return the new size."""
    last = size - 1
    total = totals[last]
    vertex = vertices[last]
    i = 0

    while 2 * i + 1 < last:
        child = 2 * i + 1
        if child + 1 < last and heap_less(totals[child + 1], vertices[child + 1], totals[child], vertices[child]):
            child += 1
        if not heap_less(totals[child], vertices[child], total, vertex):
            break
        totals[i] = totals[child]
        vertices[i] = vertices[child]
        i = child

    totals[i] = total
    vertices[i] = vertex
    return last
