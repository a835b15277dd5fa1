"""Derives the *tile* of a finished search: inequalities between the parameters under which its proof stands.

Some entries of the zones are marked as *needed*. Read as forms, they describe a set of valuations at any setting.
The claim is that at each setting of the tile, every reachable state satisfies the needed entries of a used zone of its
location. That holds for the root, which has no clock. For each transition of a used zone, one of these applies:

* It is disabled. Its guard and an entry of the zone add up to a bound on 0, which the tile *demands* to be negative.
* It has a target. One zone there is chosen, and is used. For each needed entry of that zone, a sum of entries of the
  source, of the guard and of a deadline bounds the same difference of clocks after the step and any delay.
  The tile demands that the sum is at most that entry.
* A bound of the model cuts it off, which the proof reports.

Each entry in such a sum is needed in turn, unless it follows from 0 <= v <= U, which all reachable states satisfy.
A sum of true bounds is true at every setting, so the claim follows by induction. Violations and model errors are
transitions without a target, so they are disabled.

The values at the searched setting only guide the choices. So the argument needs neither canonical DBMs nor a correct
search. It does need locations and edges that are the same at all settings, and durations that are not negative.
A run in ticks is also one in dense time.
"""

from __future__ import annotations

from conclave.engines.settings.kernels_automaton import (
    TO_HORIZON,
    TO_TARGET,
    Transition,
    find_transitions,
    meets_guard,
    new_record,
    take_transition,
    transition_at,
)
from conclave.engines.settings.kernels_bounds import BELOW_ZERO, NO_BOUND, ZERO, bound_sum, combined_bound, value_sum
from conclave.engines.settings.kernels_search import OpenSearch, OpenZone, bounds_of, has_room, including_zone
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import Bytes, export, inline, kernel

# The cost of a derivation is the number of entries that become needed, or one of these.
NARROWS_TILE = 3
IMPOSSIBLE = 4


class Arrival(Struct):
    """A transition of a used zone, in the chain of the zone that includes its successor."""

    zone: OpenZone
    transition: Transition
    next: int


class NeededEntry(Struct):
    """An entry that remains to be derived, on a stack."""

    zone: OpenZone
    row: int
    column: int
    next: int


class Derivation(Struct):
    """The best way so far to derive ``goal`` in a zone: as D[i,j] + D[k,m] + ``rest``."""

    zone: OpenZone
    goal: int
    cost: int
    value: int
    i: int
    j: int
    k: int
    m: int
    rest: int


class Tiling(Struct):
    """The progress and the results of the derivation of one tile."""

    search: OpenSearch
    best: Derivation
    unlinked: OpenZone  # the head of the queue of used zones whose transitions remain to be treated
    last_used: OpenZone
    underived: NeededEntry

    zones: int
    has_failed: int  # whether the zones are not inductive
    is_demanded: Bytes  # by bound: its form must be at least 0, or above 0 if it is strict
    is_cut_off: Bytes  # by label


@kernel
def demand_at_most(tiling: Tiling, bound: int, goal: int) -> None:
    """Restrict the tile to the settings at which one finite bound implies another."""
    if bound == goal:
        return
    table = tiling.search.table
    value = table.values[bound]
    goal_value = table.values[goal]
    slack = (goal_value + 1 & ~1) - (value + 1 & ~1)
    is_strict = goal_value & ~value & 1
    tiling.is_demanded[combined_bound(table, goal, -1, bound, slack - is_strict)] = 1


@inline
def follows_from_deadline(tiling: Tiling, zone: OpenZone, i: int, j: int) -> bool:
    """Return whether an entry is the deadline of its row, or more by a constant."""
    table = tiling.search.table
    bound = bounds_of(zone)[i * zone.location.clocks + j]
    deadline = zone.location.invariant[i]
    return table.values[bound] >= table.values[deadline] and table.slopes[bound] == table.slopes[deadline]


@inline
def cost_of_entry(tiling: Tiling, zone: OpenZone, i: int, j: int) -> int:
    is_known = i == j or zone.is_needed[i * zone.location.clocks + j] != 0
    return int(not is_known and not follows_from_deadline(tiling, zone, i, j))


@kernel
def use_entry(tiling: Tiling, zone: OpenZone, i: int, j: int) -> int:
    """Return a finite entry of a zone, and see to it that it holds throughout the tile."""
    if i == j:
        return ZERO
    entry = i * zone.location.clocks + j
    if follows_from_deadline(tiling, zone, i, j):
        return zone.location.invariant[i]
    if zone.is_needed[entry] == 0:
        zone.is_needed[entry] = 1
        needed = NeededEntry(new_record(tiling.search, NeededEntry.bytes))
        needed.zone = zone
        needed.row = i
        needed.column = j
        needed.next = int(tiling.underived)
        tiling.underived = needed
    return bounds_of(zone)[entry]


@inline
def begin_derivation(tiling: Tiling, zone: OpenZone, goal: int) -> None:
    tiling.best.zone = zone
    tiling.best.goal = goal
    tiling.best.cost = IMPOSSIBLE


@inline
def offer_sum(tiling: Tiling, i: int, j: int, k: int, m: int, guard: int, deadline: int) -> None:
    """Keep D[i,j] + D[k,m] + guard + deadline if it implies the goal, and promises the largest tile so far."""
    table = tiling.search.table
    values = table.values
    slopes = table.slopes
    best = tiling.best
    zone = best.zone
    first = bounds_of(zone)[i * zone.location.clocks + j]
    second = bounds_of(zone)[k * zone.location.clocks + m]
    value = value_sum(value_sum(values[first], values[second]), value_sum(values[guard], values[deadline]))
    if value > values[best.goal]:
        return

    cost = NARROWS_TILE
    if slopes[first] + slopes[second] + slopes[guard] + slopes[deadline] == slopes[best.goal]:
        cost = cost_of_entry(tiling, zone, i, j) + cost_of_entry(tiling, zone, k, m)
    if cost < best.cost or (cost == best.cost and value < best.value):
        best.cost = cost
        best.value = value
        best.i = i
        best.j = j
        best.k = k
        best.m = m
        best.rest = bound_sum(table, guard, deadline)


@kernel
def accept_derivation(tiling: Tiling) -> None:
    table = tiling.search.table
    best = tiling.best
    if best.cost == IMPOSSIBLE:
        tiling.has_failed = 1
        return
    first = use_entry(tiling, best.zone, best.i, best.j)
    second = use_entry(tiling, best.zone, best.k, best.m)
    demand_at_most(tiling, bound_sum(table, bound_sum(table, first, second), best.rest), best.goal)


@kernel
def offer_difference(tiling: Tiling, transition: Transition, row: int, column: int, deadline: int) -> None:
    """Offer each bound on the difference of two clocks right after a transition, plus a deadline."""
    if tiling.best.cost == 0:
        return
    i = transition.origins[row]
    j = transition.origins[column]
    offer_sum(tiling, i, j, 0, 0, ZERO, deadline)
    for clock in range(transition.uppers):
        if tiling.best.cost == 0:
            return
        upper = transition.upper[clock]
        if upper != NO_BOUND and clock != 0:
            offer_sum(tiling, i, clock, 0, j, upper, deadline)
        if upper != NO_BOUND and transition.clock != 0:
            guard = bound_sum(tiling.search.table, upper, transition.lower)
            offer_sum(tiling, i, clock, transition.clock, j, guard, deadline)


@kernel
def derive_entry(tiling: Tiling, needed: NeededEntry) -> None:
    """Derive an entry of a zone for each transition into it.

    A delay keeps lower bounds and differences. An upper bound follows from the difference to a clock with a deadline.
    """
    target = needed.zone.location
    row = needed.row
    column = needed.column
    arrival = Arrival(needed.zone.arrivals)
    while int(arrival) != 0 and has_room(tiling.search) != 0:
        tiling.search.work += target.clocks
        begin_derivation(tiling, arrival.zone, bounds_of(needed.zone)[row * target.clocks + column])
        if column != 0 or target.is_urgent != 0:
            offer_difference(tiling, arrival.transition, row, column, ZERO)
        else:
            for clock in range(1, target.clocks):
                offer_difference(tiling, arrival.transition, row, clock, target.invariant[clock])
        if row != 0 and column != 0:
            offer_difference(tiling, arrival.transition, 0, column, target.invariant[row])
        accept_derivation(tiling)
        arrival = Arrival(arrival.next)


@kernel
def keep_disabled(tiling: Tiling, zone: OpenZone, transition: Transition) -> None:
    """Derive 0 < 0 from a zone and a guard that it does not meet."""
    begin_derivation(tiling, zone, BELOW_ZERO)
    for clock in range(transition.uppers):
        offer_sum(tiling, transition.clock, clock, 0, 0, transition.lower, transition.upper[clock])
        offer_sum(tiling, 0, clock, 0, 0, ZERO, transition.upper[clock])
    accept_derivation(tiling)


@kernel
def use_zone(tiling: Tiling, zone: OpenZone) -> None:
    """Append a zone to the queue of used ones."""
    zone.is_needed = Bytes(new_record(tiling.search, zone.location.clocks * zone.location.clocks))
    zone.next_waiting = 0
    if int(tiling.unlinked) == 0:
        tiling.unlinked = zone
    else:
        tiling.last_used.next_waiting = int(zone)
    tiling.last_used = zone
    tiling.zones += 1


@kernel
def link_successor(tiling: Tiling, zone: OpenZone, transition: Transition) -> None:
    """Choose a zone that includes a successor, if possible one that is used already."""
    search = tiling.search
    take_transition(search, bounds_of(zone), transition, search.scratch)
    size = transition.target.clocks
    search.work += size * size
    cover = including_zone(search, OpenZone(transition.target.passed), search.scratch, size)
    if int(cover) == 0:
        tiling.has_failed = 1
        return
    while int(cover.is_needed) == 0:
        older = including_zone(search, cover.next_passed, search.scratch, size)
        if int(older) == 0:
            use_zone(tiling, cover)
        else:
            cover = older

    arrival = Arrival(new_record(search, Arrival.bytes))
    arrival.zone = zone
    arrival.transition = transition
    arrival.next = cover.arrivals
    cover.arrivals = int(arrival)


@kernel
def link_transitions(tiling: Tiling, zone: OpenZone) -> None:
    find_transitions(tiling.search, zone.location)
    for index in range(zone.location.fanout):
        transition = transition_at(zone.location, index)
        if has_room(tiling.search) == 0:
            return
        if not meets_guard(tiling.search.table.values, bounds_of(zone), transition):
            keep_disabled(tiling, zone, transition)
        elif transition.leads == TO_TARGET:
            link_successor(tiling, zone, transition)
        elif transition.leads == TO_HORIZON:
            tiling.is_cut_off[transition.label] = 1
        else:
            tiling.has_failed = 1


@export
def continue_tiling(tiling: Tiling, work: int) -> int:
    """Link all zones and then derive their needed entries, for about ``work`` units. Return whether work remains."""
    search = tiling.search
    end = search.work + work
    if tiling.zones == 0:
        use_zone(tiling, search.root)
    while search.work <= end and has_room(search) != 0:
        zone = tiling.unlinked
        needed = tiling.underived
        if int(zone) != 0:
            tiling.unlinked = OpenZone(zone.next_waiting)
            link_transitions(tiling, zone)
        elif int(needed) != 0:
            tiling.underived = NeededEntry(needed.next)
            derive_entry(tiling, needed)
        else:
            return 0
    return 1
