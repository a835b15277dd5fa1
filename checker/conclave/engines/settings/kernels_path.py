"""Traces a search back from its ending, and states what the path asks of the times of its steps.

A *constraint* is a triple (i, j, bound), which says that time i - time j is within the bound. Time 0 is the start, and
time k that of the k-th transition.
"""

from __future__ import annotations

from conclave.engines.settings.kernels_automaton import Transition
from conclave.engines.settings.kernels_bounds import NO_BOUND, ZERO, close_bounds, has_gap, tighter_bound
from conclave.engines.settings.kernels_search import OpenSearch, OpenZone, bounds_of
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS, copy_dbm
from conclave.semantics.native.kernels.kernel_language import Ints, Longs, export, inline, kernel


@kernel
def restrict_to_predecessors(search: OpenSearch, transition: Transition, wanted: Ints) -> bool:
    """Replace ``wanted`` by the valuations from which a transition and a delay lead into it. Return whether any do.

    For a transition without a target, these are all that satisfy its guard.
    """
    dbm = search.scratch
    source = transition.source
    size = source.clocks
    for i in range(size):
        for j in range(size):
            dbm[i * size + j] = ZERO if i == j else NO_BOUND
        dbm[i * size] = source.invariant[i]
        if source.invariant[i] != NO_BOUND:
            dbm[i] = ZERO
    dbm[transition.clock] = transition.lower
    for i in range(transition.uppers):
        dbm[i * size] = tighter_bound(search.table, dbm[i * size], transition.upper[i], ZERO)

    target = transition.target
    if int(target) != 0:
        for i in range(1 - target.is_urgent, target.clocks):
            for j in range(target.clocks):
                entry = transition.origins[i] * size + transition.origins[j]
                dbm[entry] = tighter_bound(search.table, dbm[entry], wanted[i * target.clocks + j], ZERO)
    copy_dbm(dbm, wanted, size)
    return close_bounds(search.table, wanted, size)


@export
def zone_before(search: OpenSearch, transition: Transition, wanted: Ints, later: int) -> int:
    """Take ``wanted`` back over a transition, and return the oldest zone before ``later`` that intersects it, or 0.

    All zones that were merged into that zone are older, so its own transition leads to a wanted valuation.
    Only a hull may have valuations that neither has.
    """
    if not restrict_to_predecessors(search, transition, wanted):
        return 0
    table = search.table
    size = transition.source.clocks
    found = 0
    zone = OpenZone(transition.source.newest)
    while int(zone) != 0:
        search.work += size
        if int(zone) < later and not has_gap(table.values, bounds_of(zone), wanted, size):
            for k in range(size * size):
                search.scratch[k] = tighter_bound(table, wanted[k], bounds_of(zone)[k], ZERO)
            if close_bounds(table, search.scratch, size):
                found = int(zone)
        zone = zone.older
    return found


@inline
def append_constraint(constraints: Longs, count: int, i: int, j: int, bound: int) -> int:
    """Append a constraint unless its bound is infinite, and return the new count."""
    constraints[3 * count] = i
    constraints[3 * count + 1] = j
    constraints[3 * count + 2] = bound
    return count + int(bound != NO_BOUND)


@kernel
def keeps_deadline(transition: Transition, clock: int) -> bool:
    """Return whether a clock goes on with its deadline, so that a later constraint implies the present one."""
    target = transition.target
    if int(target) != 0:
        for heir in range(target.clocks):
            if transition.origins[heir] == clock and target.invariant[heir] == transition.source.invariant[clock]:
                return True
    return False


@export
def write_constraints(transitions: Longs, length: int, resets: Longs, constraints: Longs) -> int:
    """Write the constraints of a path, and return their number. ``resets`` has twice ``MAX_CLOCKS`` zeros."""
    count = 0
    for now in range(1, length + 1):
        transition = Transition(transitions[now - 1])
        source = transition.source
        resets[0] = now
        count = append_constraint(constraints, count, now - 1, now, ZERO)
        if source.is_urgent != 0:
            count = append_constraint(constraints, count, now, now - 1, ZERO)
        if transition.clock != 0:
            count = append_constraint(constraints, count, resets[transition.clock], now, transition.lower)
        for clock in range(1, transition.uppers):
            count = append_constraint(constraints, count, now, resets[clock], transition.upper[clock])
        for clock in range(1, source.clocks):
            if not keeps_deadline(transition, clock):
                count = append_constraint(constraints, count, now, resets[clock], source.invariant[clock])

        if now < length:
            for clock in range(source.clocks):
                resets[MAX_CLOCKS + clock] = resets[clock]
            for clock in range(transition.target.clocks):
                resets[clock] = resets[MAX_CLOCKS + transition.origins[clock]]
    return count


@export
def postpone_times(constraints: Longs, count: int, limits: Longs, times: Longs, causes: Longs) -> int:
    """Make a pass of the Bellman-Ford algorithm in each direction, and return whether any time has moved.

    ``limits`` has a number for each bound. ``causes`` gets for each time the constraint that has last moved it.
    """
    has_moved = 0
    for turn in range(2 * count):
        k = min(turn, 2 * count - 1 - turn)
        j = constraints[3 * k + 1]
        earliest = times[constraints[3 * k]] - limits[constraints[3 * k + 2]]
        if earliest > times[j]:
            times[j] = earliest
            causes[j] = k
            has_moved = 1
    return has_moved


@export
def time_on_cycle(constraints: Longs, causes: Longs, length: int, visitors: Longs) -> int:
    """Return a time that is among its own causes, or -1. The limits of such a cycle have a negative sum."""
    for time in range(length):
        visitors[time] = -1
    for start in range(length):
        time = start
        while visitors[time] < 0 and causes[time] >= 0:
            visitors[time] = start
            time = constraints[3 * causes[time]]
        if visitors[time] == start:
            return time
    return -1
