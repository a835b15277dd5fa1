"""Backward reachability: finds the *ways out* of a set of locations, the valuations that can leave it in time.

If a leader is owed in these locations, clock 1 is that of the outage, and a run leaves in time only if that clock
is at most ``outage_limit``. The caller repeats ``add_ways_out`` until it adds no zone, and asks ``is_in_union``.

The zones are kept in the chains ``ZoneSet.newest``, with plain inclusion as subsumption. The passed and waiting lists
stay empty, and the DBMs are not packed. ``kernels_matrix.py`` has the notation.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_locations import Edge, allocate, apply_guard, scratch_dbm, step_back
from conclave.engines.zones.kernels_matrix import (
    UNBOUNDED,
    Location,
    assign_clocks,
    constrain,
    copy_dbm,
    intersect,
    is_included,
)
from conclave.engines.zones.kernels_passed import Zone, ZoneSet
from conclave.semantics.native.kernels.kernel_language import Bytes, Ints, Longs, export, inline, kernel

MAX_WORK_BACKWARD = 100_000_000
"""About a second. Timers that drift apart give each location ever more ways out."""


@inline
def dbm_of(zone: int) -> Ints:
    """Return the DBM of the zone at an address."""
    return Ints(zone + Zone.bytes)


@inline
def new_zone(zones: ZoneSet, location: Location, dbm: Ints) -> int:
    """Allocate a zone with a copy of the DBM, and return its address."""
    zone = Zone(allocate(zones.space, Zone.bytes + 4 * location.clocks * location.clocks))
    copy_dbm(dbm, dbm_of(int(zone)), location.clocks)
    zone.location = location
    zone.older = zones.newest[location.number]
    zones.newest[location.number] = int(zone)
    zones.stored += 1
    return int(zone)


@kernel
def oldest_way_out(zones: ZoneSet, location: Location, wanted: Ints) -> int:
    """Return the oldest zone of a location that intersects ``wanted``, or 0."""
    common = scratch_dbm(zones.space, 0)
    found = 0
    zone = zones.newest[location.number]
    while zone != 0:
        copy_dbm(dbm_of(zone), common, location.clocks)
        if intersect(common, wanted, location.clocks):
            found = zone
        zone = Zone(zone).older
    return found


@kernel
def is_in_one_zone(zones: ZoneSet, location: Location, dbm: Ints) -> bool:
    """Return whether a single zone of the location includes a canonical DBM."""
    zone = zones.newest[location.number]
    while zone != 0 and not is_included(dbm, dbm_of(zone), location.clocks):
        zones.work += location.clocks
        zone = Zone(zone).older
    return zone != 0


@export
def is_in_union(zones: ZoneSet, location: Location, dbm: Ints, stack: Ints) -> int:
    """Return whether the union of the location's zones includes a DBM. Past ``MAX_WORK_BACKWARD``, return 1 untested.

    Formula: for a zone Z that intersects D, each part {v in [D] : v[i] - v[j] > Z[i,j]} must be in the union.
    Requires: D is canonical, and ``stack`` has room for one DBM for each zone.
    Ensures: D' lacks only valuations that count as included, so a later call can continue with it.
    """
    size = location.clocks
    if zones.work > MAX_WORK_BACKWARD or is_in_one_zone(zones, location, dbm):
        return 1
    zone = oldest_way_out(zones, location, dbm)
    if zone == 0:
        return 0
    for i in range(size):
        for j in range(size):
            bound = dbm_of(zone)[i * size + j]
            if bound < dbm[i * size + j]:
                copy_dbm(dbm, stack, size)
                constrain(stack, size, j, i, -bound - 1)
                if is_in_union(zones, location, stack, Ints(int(stack) + 4 * size * size)) == 0:
                    return 0
                constrain(dbm, size, i, j, bound)
    return 1


@kernel
def replace_included(zones: ZoneSet, location: Location, dbm: Ints) -> None:
    """Add a zone, and unlink the zones of its location that it includes."""
    previous = Zone(new_zone(zones, location, dbm))
    while previous.older != 0:
        zones.work += location.clocks
        if is_included(dbm_of(previous.older), dbm, location.clocks):
            previous.older = Zone(previous.older).older
        else:
            previous = Zone(previous.older)


@kernel
def add_predecessor_zone(zones: ZoneSet, edge: Edge, slot: int, later: int, stack: Ints) -> None:
    """Add the valuations from which a delay and an edge lead into the zone ``later``, or anywhere if that is 0.

    The edge is taken within the limit of the outage, and at the deadline of the timer in ``slot``, unless that is 0.
    Symmetric copies of the zone are added, too.
    """
    location = edge.source
    size = location.clocks
    dbm = scratch_dbm(zones.space, 1)
    for i in range(size):
        deadline = location.invariant[i]
        for j in range(size):
            dbm[i * size + j] = UNBOUNDED if location.invariant[j] == UNBOUNDED else deadline
        dbm[i * size + i] = 0
    if location.first_clock[1] > 1:
        constrain(dbm, size, 1, 0, zones.outage_limit)
    apply_guard(zones.space, location, edge.label, dbm)
    first_timer = max(location.first_clock[slot], 2)  # the outage has no deadline
    for clock in range(first_timer, location.first_clock[slot + 1]):
        constrain(dbm, size, 0, clock, -location.invariant[clock])
    if later != 0 and step_back(zones.space, edge, dbm_of(later), dbm, 0) == 0:
        return
    if zones.space.obstacle != 0 or is_in_one_zone(zones, location, dbm):
        return

    for j in range(1, size * (1 - location.is_urgent)):  # a delay meets the lower bounds
        dbm[j] = UNBOUNDED
    replace_included(zones, location, dbm)
    for k in range(location.symmetries):
        assign_clocks(dbm, size, Bytes(location.renamed + k * size), stack, size)
        if not is_in_one_zone(zones, location, stack):
            replace_included(zones, location, stack)


@export
def add_ways_out(zones: ZoneSet, edges: Longs, count: int, slots: Longs, done: Longs, stack: Ints) -> int:
    """Take one backward step over each edge: from outside the set of locations, and from the new zones of its target.

    slots: by label, the slot of a timer that must be at its deadline, or 0.
    done: by edge, the address up to which the zones of its target have been handled; 0 at first.
    """
    for k in range(count):
        edge = Edge(edges[k])
        if zones.is_excluded[edge.orbit] != 0 and done[k] == 0:
            add_predecessor_zone(zones, edge, slots[edge.label], 0, stack)
        later = zones.newest[edge.target.number]
        since = done[k]
        done[k] = max(later, 1)
        while later > since and zones.work <= MAX_WORK_BACKWARD:
            add_predecessor_zone(zones, edge, slots[edge.label], later, stack)
            later = Zone(later).older
    return count
