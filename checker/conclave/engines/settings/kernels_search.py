"""Forward reachability at one setting, with exact zones or with one convex hull for each location.

A zone covers another by inclusion, not by simulation, so the zones of a finished search are an inductive invariant.
No proof trusts this search: ``kernels_tile.py`` derives each bound again. The order is that of ``engines/zones/``.
"""

from __future__ import annotations

from conclave.engines.settings.kernels_automaton import (
    TO_HORIZON,
    TO_TARGET,
    OpenAutomaton,
    OpenLocation,
    Transition,
    add_transition,
    find_transitions,
    meets_guard,
    new_record,
    open_location,
    take_transition,
    transition_at,
)
from conclave.engines.settings.kernels_bounds import (
    NO_BOUND,
    BoundTable,
    are_within,
    bound_sum,
    close_bounds,
    is_union_convex,
    join_bounds,
    value_sum,
)
from conclave.engines.zones.kernels_matrix import Location, copy_dbm
from conclave.engines.zones.kernels_search import LEVELS
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import Bytes, Ints, Longs, export, inline, kernel


class OpenZone(Struct):
    """A location with a DBM of bounds, which follows it in memory."""

    location: OpenLocation
    transition: Transition  # by which it was reached
    older: OpenZone
    next_waiting: int
    level: int
    is_waiting: int

    # For ``kernels_tile.py``:
    is_needed: Bytes  # by entry; 0 unless the proof uses the zone
    arrivals: int

    next_passed: OpenZone  # beside the DBM, with which it is read


class OpenSearch(OpenAutomaton):
    """The waiting list and the findings of a search."""

    has_hulls: int
    joins_before_widening: int
    cost: Longs  # by label: the levels that it adds
    root: OpenZone  # has no clock, and a transition to each initial location
    first_waiting: Longs  # by level
    last_waiting: Longs
    level: int
    deepest: int
    work: int
    ending: int  # the transition without a target that has stopped the search, or 0
    scratch: Ints  # a DBM


@inline
def bounds_of(zone: OpenZone) -> Ints:
    return Ints(int(zone) + OpenZone.bytes)


@export
def has_room(search: OpenSearch) -> int:
    """Return whether all records and numbers have fitted so far. Otherwise, the results are void."""
    space = search.space
    return int(search.free <= search.limit and space.free <= space.limit and search.table.has_overflowed == 0)


@kernel
def extrapolate(table: BoundTable, dbm: Ints, location: OpenLocation) -> None:
    """Add valuations that can do no more: a clock beyond its L bound may be older, and an outage younger."""
    size = location.clocks
    values = table.values
    is_canonical = True
    for i in range(1, size):
        deadline = location.invariant[i]
        l_bound = values[location.l_bound[i]]
        if deadline == NO_BOUND:
            for j in range(size):
                if j != i:
                    dbm[j * size + i] = NO_BOUND
        elif location.l_bound[i] != deadline:
            is_beyond = -values[dbm[i]] >= l_bound
            for j in range(size):
                known = values[dbm[i * size + j]]
                if j != i and (is_beyond or known >= l_bound) and value_sum(values[deadline], values[dbm[j]]) > known:
                    dbm[i * size + j] = bound_sum(table, deadline, dbm[j])
                    is_canonical = is_canonical and is_beyond
    if not is_canonical:
        close_bounds(table, dbm, size)


@kernel
def enqueue_zone(search: OpenSearch, zone: OpenZone) -> None:
    zone.is_waiting = 1
    if search.first_waiting[zone.level] == 0:
        search.first_waiting[zone.level] = int(zone)
    else:
        OpenZone(search.last_waiting[zone.level]).next_waiting = int(zone)
    search.last_waiting[zone.level] = int(zone)
    search.level = min(search.level, zone.level)
    search.deepest = max(search.deepest, zone.level)


@kernel
def enlarge_hull(search: OpenSearch, hull: OpenZone, dbm: Ints) -> None:
    """Let a DBM include the hull so far. If that keeps growing, the growing bounds jump to the deadlines."""
    location = hull.location
    size = location.clocks
    join_bounds(search.table.values, dbm, bounds_of(hull), size)
    location.joins += 1
    if location.joins > search.joins_before_widening:
        for i in range(size):
            for entry in range(i * size, (i + 1) * size):
                if dbm[entry] != bounds_of(hull)[entry]:
                    dbm[entry] = location.invariant[i]
        close_bounds(search.table, dbm, size)


@kernel
def absorb_passed(search: OpenSearch, new: OpenZone) -> bool:
    """Remove the passed zones that a new one includes or can merge with. Return whether a merge has enlarged it."""
    values = search.table.values
    size = new.location.clocks
    has_grown = False
    previous = new
    while int(previous.next_passed) != 0:
        old = previous.next_passed
        search.work += 4 * size
        if not are_within(values, bounds_of(old), bounds_of(new), size):
            if not is_union_convex(values, bounds_of(new), bounds_of(old), size):
                previous = old
                continue
            join_bounds(values, bounds_of(new), bounds_of(old), size)
            has_grown = True
        previous.next_passed = old.next_passed
        old.is_waiting = 0
        new.level = min(new.level, old.level)
    return has_grown


@kernel
def including_zone(search: OpenSearch, zone: OpenZone, dbm: Ints, size: int) -> OpenZone:
    """Return the first passed zone from this one on that includes a DBM, or 0."""
    values = search.table.values
    while int(zone) != 0 and not are_within(values, dbm, bounds_of(zone), size):
        search.work += size
        zone = zone.next_passed
    return zone


@kernel
def add_successor(search: OpenSearch, source: OpenZone, transition: Transition) -> None:
    """Add the successor of a zone to the passed and waiting lists, unless a passed zone includes it."""
    dbm = search.scratch
    take_transition(search, bounds_of(source), transition, dbm)
    target = transition.target
    size = target.clocks
    search.work += size * size
    if int(including_zone(search, OpenZone(target.passed), dbm, size)) != 0:
        return
    extrapolate(search.table, dbm, target)
    if search.has_hulls != 0 and target.passed != 0:
        enlarge_hull(search, OpenZone(target.passed), dbm)

    zone = OpenZone(new_record(search, OpenZone.bytes + 4 * size * size))
    copy_dbm(dbm, bounds_of(zone), size)
    zone.location = target
    zone.transition = transition
    if transition.edge != 0:
        zone.level = min(source.level + search.cost[transition.label], LEVELS - 1)
    zone.older = OpenZone(target.newest)
    target.newest = int(zone)
    zone.next_passed = OpenZone(target.passed)
    target.passed = int(zone)
    may_grow = True
    while may_grow:
        may_grow = absorb_passed(search, zone)
    enqueue_zone(search, zone)


@export
def begin_search(search: OpenSearch, initial: Longs, count: int) -> int:
    """Forget the last search, and let the root wait. The heap must have room for the transitions of the root."""
    for level in range(search.deepest + 1):
        search.first_waiting[level] = 0
    for number in range(search.space.count):
        search.opened[number] = 0
    search.deepest = 0
    search.ending = 0

    start = OpenLocation(new_record(search, OpenLocation.bytes))
    start.clocks = 1
    start.invariant = Ints(search.zeros)
    start.transitions = new_record(search, count * Transition.bytes)
    while start.fanout < count and has_room(search) != 0:
        target = open_location(search, Location(initial[start.fanout]))
        transition = add_transition(search, start, TO_TARGET)
        transition.target = target
        transition.origins = Bytes(search.zeros)
    search.root = OpenZone(new_record(search, OpenZone.bytes + 4))
    search.root.location = start
    enqueue_zone(search, search.root)
    return count


@kernel
def add_successors(search: OpenSearch, zone: OpenZone) -> None:
    find_transitions(search, zone.location)
    for index in range(zone.location.fanout):
        transition = transition_at(zone.location, index)
        if transition.leads == TO_HORIZON or not meets_guard(search.table.values, bounds_of(zone), transition):
            continue
        if transition.leads != TO_TARGET:
            search.ending = int(transition)
            return
        if has_room(search) != 0:
            add_successor(search, zone, transition)


@export
def continue_search(search: OpenSearch, work: int) -> int:
    """Expand waiting zones, the lowest level first, for about ``work`` units. Return whether work remains."""
    end = search.work + work
    while search.level <= search.deepest and search.ending == 0:
        if search.work > end or has_room(search) == 0:
            return 1
        zone = OpenZone(search.first_waiting[search.level])
        if int(zone) == 0:
            search.level += 1
            continue
        search.first_waiting[search.level] = zone.next_waiting
        if zone.is_waiting != 0:
            zone.is_waiting = 0
            add_successors(search, zone)
    return 0
