"""Forward reachability with a passed and a waiting list, and the transitions between the zones that it finds.

A new zone enters both lists, unless a passed zone of its location *covers* (subsumes) it. It replaces the zones that it
covers or can merge with. The search goes breadth first, but a zone takes the level of any that it replaces, so that it
overtakes their successors.

Each zone notes which zones have covered its successors, and a replaced zone notes which one has replaced it. The graph
follows from that.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_locations import (
    FAILED,
    FULL,
    TOO_MANY_CLOCKS,
    Edge,
    Space,
    allocate,
    apply_guard,
    description_of,
    edge_of,
    find_labels,
    scratch_dbm,
)
from conclave.engines.zones.kernels_matrix import (
    MAX_CLOCKS,
    Location,
    apply_delay,
    assign_clocks,
    copy_dbm,
    intersect,
    is_lu_simulated,
    join_hull,
    merge_zones,
    summary_of,
    widen_hull,
)
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import (
    LANES,
    Bytes,
    Halves,
    Ints,
    Lanes,
    Longs,
    export,
    inline,
    kernel,
)
from conclave.semantics.native.kernels.kernel_machine import higher_lanes, load_lanes, store_lanes

LEVELS = 1 << 16
RECENT_ZONES = 32
NEAR_COLUMNS = 3
"""A zone tries to merge with the most recent ones of its location, and those whose summaries differ in so few lanes. In
the README's heartbeat model with eight nodes, trying all saves 4 % of the zones, and takes four times as many tests."""
JOINS_BEFORE_WIDENING = 1000
"""Two timers with nearly equal periods enlarge a hull by one tick in each round."""

# What a search does with a label.
SKIP = 0
FOLLOW = 1
NOTE = 2  # it appears in the graph as a self-loop
FAIL = 3

# When a move is no race (``races.py``). The turn of a delivery is positive.
ANY_TURN = 0
LAST_TURN = -1
CROSSING_TURN = -2  # the last, unless the crossing has begun, which makes a location urgent


class Zone(Struct):
    """A symbolic state: a location with a DBM.

    Its DBM follows it in memory. A covered zone stays, since runs are traced back through it.
    """

    location: Location
    edge: int  # by which it was reached; 0 for a root
    older: int  # the previous zone of its location
    next_waiting: int
    level: int  # -1 once it is covered
    number: int  # in the graph; for a covered zone, the address of the zone that covers it
    covers: Longs  # by successor: the zone that has covered it, as from ``find_cover``; 0 if it is not taken


class PassedList(Struct):
    """The zones of a location that are not covered, including those that still wait.

    Their summaries follow it in memory, and then their addresses.
    """

    count: int
    capacity: int
    joins: int  # how often its hull has grown


class ZoneSet(Struct):
    """The settings, the passed and waiting lists, and the findings of one ``ZoneSearch``."""

    space: Space
    action: Bytes  # by label
    cost: Longs  # by label: the levels that it adds
    limits_races: int  # whether the next three fields count
    turn: Longs  # by label
    pending_at: (
        Longs  # by label: where a location's description says whether the delivery is pending; 0 if it always is
    )
    takes_races: Bytes  # by location
    is_excluded: Bytes  # by the number of a representative
    first_excluded: int  # so are all from this number on
    is_symmetric: int
    is_exact: int  # whether only an equivalent zone covers another
    has_hulls: int  # whether each location keeps one zone, the convex hull of all that reach it
    joins_before_widening: int
    recent_zones: int
    outage_limit: int  # where the clock of an outage stops

    newest: Longs  # by location: the head of the chain of all its zones, covered ones included
    passed: Longs  # by location: its ``PassedList``, or 0
    first_waiting: Longs  # the waiting list, which is a queue for each level
    last_waiting: Longs
    level: int  # no zone waits at a lower one
    deepest: int
    stored: int  # the number of zones in the passed lists
    reached: int  # the number of their locations
    transitions: int
    work: int

    longest_outage: int
    worst: int  # its location
    failed: int  # the location of a model error
    failed_label: int


@inline
def dbm_of(zone: int) -> Ints:
    """Return the DBM of the zone at an address."""
    return Ints(zone + Zone.bytes)


@inline
def limit_outage(zones: ZoneSet, location: Location) -> None:
    """Set the L bound of the outage's clock, if the location has one, to the limit of this search.

    All searches share the locations, and each has its own limit.
    """
    if location.first_clock[1] > 1:
        location.l_bound[1] = zones.outage_limit


@inline
def summary_at(passed: PassedList, place: int) -> int:
    """Return the address of a summary in a passed list."""
    return int(passed) + PassedList.bytes + 4 * LANES * place


@inline
def passed_zones(passed: PassedList) -> Longs:
    """Return the addresses of the zones in a passed list, the oldest first."""
    return Longs(summary_at(passed, passed.capacity))


@inline
def append_zone(passed: PassedList, zone: int, summary: Lanes) -> None:
    """Append a zone to a passed list, which must have room for it."""
    store_lanes(summary_at(passed, passed.count), LANES, summary)
    passed_zones(passed)[passed.count] = zone
    passed.count += 1


@kernel
def passed_list_with_room(zones: ZoneSet, location: Location) -> PassedList:
    """Return the passed list of a location, with room for one more zone unless the memory is ``FULL``."""
    old = PassedList(zones.passed[location.number])
    capacity = 1
    if int(old) != 0:
        if old.count < old.capacity:
            return old
        capacity = 2 * old.capacity
    passed = PassedList(allocate(zones.space, PassedList.bytes + (4 * LANES + 8) * capacity))
    if zones.space.obstacle == FULL:  # a long list would exceed the margin
        return old
    passed.capacity = capacity
    for place in range(capacity >> 1):
        append_zone(passed, passed_zones(old)[place], load_lanes(summary_at(old, place), LANES))
    zones.passed[location.number] = int(passed)
    return passed


@export
def find_cover(zones: ZoneSet, location: Location, dbm: Ints) -> int:
    """Return a passed zone that subsumes a canonical DBM, or 0. It is negated if it subsumes a renamed copy."""
    limit_outage(zones, location)
    passed = PassedList(zones.passed[location.number])
    if int(passed) == 0:
        return 0
    size = location.clocks
    renamed = dbm
    for k in range(1 + location.symmetries * zones.is_symmetric):
        if k > 0:
            renamed = scratch_dbm(zones.space, 2)
            assign_clocks(dbm, size, Bytes(location.renamed + (k - 1) * size), renamed, size)
        summary = summary_of(renamed, location)
        zones.work += passed.count
        place = passed.count
        while place > 0:
            place -= 1
            if higher_lanes(summary, load_lanes(summary_at(passed, place), LANES)) != 0:
                continue
            zone = passed_zones(passed)[place]
            is_covered = is_lu_simulated(renamed, dbm_of(zone), location)
            if is_covered and (zones.is_exact == 0 or is_lu_simulated(dbm_of(zone), renamed, location)):
                return zone if k == 0 else -zone
    return 0


@inline
def is_near(summary: Lanes, other: Lanes) -> bool:
    """Return whether two summaries differ in at most ``NEAR_COLUMNS`` lanes."""
    differing = higher_lanes(summary, other) | higher_lanes(other, summary)
    for _ in range(NEAR_COLUMNS):
        differing &= differing - 1
    return differing == 0


@kernel
def remove_subsumed(zones: ZoneSet, passed: PassedList, new: Zone) -> bool:
    """Remove the passed zones that a new one subsumes or can merge with. Return whether a merge has widened it."""
    location = new.location
    dbm = dbm_of(int(new))
    summary = summary_of(dbm, location)
    has_grown = False
    count = passed.count
    zones.work += count
    passed.count = 0
    for place in range(count):
        old = Zone(passed_zones(passed)[place])
        other = load_lanes(summary_at(passed, place), LANES)
        if higher_lanes(other, summary) != 0 or not is_lu_simulated(dbm_of(int(old)), dbm, location):
            is_candidate = count - place <= zones.recent_zones or is_near(summary, other)
            if not is_candidate or not merge_zones(dbm, dbm_of(int(old)), location):
                append_zone(passed, int(old), other)
                continue
            has_grown = True
            summary = summary_of(dbm, location)
        replace_zone(zones, old, new)
    return has_grown


@kernel
def replace_hull(zones: ZoneSet, passed: PassedList, new: Zone) -> None:
    """Let a new zone take the place of the only passed one, and enlarge it until it subsumes that."""
    location = new.location
    dbm = dbm_of(int(new))
    old = passed_zones(passed)[0]
    passed.count = 0
    passed.joins += 1
    is_slow = passed.joins > zones.joins_before_widening
    if is_slow or not is_lu_simulated(dbm_of(old), dbm, location):
        join_hull(dbm, dbm_of(old), location.clocks)
    if is_slow:
        widen_hull(dbm, dbm_of(old), location)
    replace_zone(zones, Zone(old), new)


@inline
def replace_zone(zones: ZoneSet, old: Zone, new: Zone) -> None:
    """Note that a new zone covers an old one, which has left its passed list."""
    new.level = min(new.level, old.level)
    old.level = -1
    old.number = int(new)
    zones.stored -= 1


@inline
def new_zone(zones: ZoneSet, location: Location, dbm: Ints) -> int:
    """Allocate a zone with a copy of the DBM, and return its address. It is neither passed nor waiting yet."""
    zone = Zone(allocate(zones.space, Zone.bytes + 4 * location.clocks * location.clocks))
    copy_dbm(dbm, dbm_of(int(zone)), location.clocks)
    zone.location = location
    zone.older = zones.newest[location.number]
    zones.newest[location.number] = int(zone)
    zones.stored += 1
    return int(zone)


@inline
def add_waiting(zones: ZoneSet, zone: Zone) -> None:
    """Append a zone to the waiting list of its level."""
    zone.next_waiting = 0
    if zones.first_waiting[zone.level] == 0:
        zones.first_waiting[zone.level] = int(zone)
    else:
        Zone(zones.last_waiting[zone.level]).next_waiting = int(zone)
    zones.last_waiting[zone.level] = int(zone)
    zones.level = min(zones.level, zone.level)
    zones.deepest = max(zones.deepest, zone.level)


@export
def add_zone(zones: ZoneSet, location: Location, dbm: Ints, edge: int, level: int) -> int:
    """Apply the delay to a DBM in place, and add it to the passed and waiting lists unless it is subsumed.

    Return the new zone, or else the result of ``find_cover``. The preconditions are those of ``apply_delay``.
    """
    limit_outage(zones, location)
    apply_delay(dbm, location)
    cover = find_cover(zones, location, dbm)
    if cover != 0:
        return cover

    size = location.clocks
    zone = Zone(new_zone(zones, location, dbm))
    zone.edge = edge
    zone.level = min(level, LEVELS - 1)
    if zone.older == 0:
        zones.reached += 1
    elif zones.has_hulls != 0:
        replace_hull(zones, PassedList(zones.passed[location.number]), zone)
    else:
        may_grow = zones.is_exact == 0
        while may_grow:
            may_grow = remove_subsumed(zones, PassedList(zones.passed[location.number]), zone)
    passed = passed_list_with_room(zones, location)
    if zones.space.obstacle != FULL:
        append_zone(passed, int(zone), summary_of(dbm_of(int(zone)), location))

    add_waiting(zones, zone)

    if location.first_clock[1] > 1 and dbm_of(int(zone))[size] > zones.longest_outage:
        zones.longest_outage = dbm_of(int(zone))[size]
        zones.worst = int(location)
    return int(zone)


@kernel
def restrict_to_guard(zones: ZoneSet, zone: Zone, label: int) -> bool:
    """Write the intersection of a zone and a move's guard to scratch DBM 0. Return whether it has any valuation."""
    dbm = scratch_dbm(zones.space, 0)
    copy_dbm(dbm_of(int(zone)), dbm, zone.location.clocks)
    return apply_guard(zones.space, zone.location, label, dbm) != 0


@kernel
def dbm_after(space: Space, edge: Edge) -> Ints:
    """Return scratch DBM 0 after the clock update of an edge. Call it after ``restrict_to_guard`` succeeds."""
    dbm = scratch_dbm(space, 1)
    assign_clocks(scratch_dbm(space, 0), edge.source.clocks, edge.origins, dbm, edge.target.clocks)
    return dbm


@kernel
def turn_of(zones: ZoneSet, location: Location, label: int) -> int:
    """Return the turn of a move in a location."""
    place = zones.pending_at[label]
    if place != 0 and description_of(zones.space, location)[place] == 0:
        return ANY_TURN
    if zones.turn[label] == CROSSING_TURN and location.is_urgent != 0:
        return ANY_TURN
    return zones.turn[label]


@kernel
def first_turn(zones: ZoneSet, location: Location) -> int:
    """Return the turn of the first pending delivery, or ``ANY_TURN`` if the location takes all its moves."""
    if zones.limits_races != 0 and zones.takes_races[location.number] == 0:
        for k in range(location.fanout):
            turn = turn_of(zones, location, location.labels[k])
            if turn > 0:
                return turn
    return ANY_TURN


@kernel
def expand_zone(zones: ZoneSet, zone: Zone) -> None:
    """Add the successors of a zone: for each edge, apply the guard, the clock update and the delay."""
    space = zones.space
    location = zone.location
    level = zone.level
    zones.failed = int(location)
    zones.failed_label = -1
    if find_labels(space, location) == 0:
        space.obstacle = FAILED
        return

    zone.covers = Longs(allocate(space, 8 * location.fanout))
    first = first_turn(zones, location)
    for k in range(location.fanout):
        label = location.labels[k]
        if first != ANY_TURN and zones.turn[label] != first and turn_of(zones, location, label) != ANY_TURN:
            continue
        action = zones.action[label]
        zones.work += location.clocks
        if action == FAIL and restrict_to_guard(zones, zone, label):
            space.obstacle = FAILED
            zones.failed_label = label
        if action == NOTE and restrict_to_guard(zones, zone, label):
            zone.covers[k] = int(zone)
        if action == FOLLOW and restrict_to_guard(zones, zone, label):
            edge = Edge(edge_of(space, location, k, zones.is_symmetric))
            if edge.target.clocks == MAX_CLOCKS:  # another search may have made this location, and given up
                space.obstacle = TOO_MANY_CLOCKS
            if edge.orbit < zones.first_excluded and zones.is_excluded[edge.orbit] == 0 and space.obstacle == 0:
                zones.transitions += 1
                dbm = dbm_after(space, edge)
                zone.covers[k] = add_zone(zones, edge.target, dbm, int(edge), level + zones.cost[label])


@export
def expand_zones(zones: ZoneSet, work: int) -> int:
    """Expand waiting zones, the lowest level first, for about ``work`` units. Return whether any may still wait."""
    end = zones.work + work
    while zones.level <= zones.deepest and zones.work < end and zones.space.obstacle == 0:
        zone = Zone(zones.first_waiting[zones.level])
        if int(zone) == 0:
            zones.level += 1
            continue
        zones.first_waiting[zones.level] = zone.next_waiting
        if zone.level >= 0:
            expand_zone(zones, zone)
    return int(zones.level <= zones.deepest)


@export
def admit_races(zones: ZoneSet) -> int:
    """Let the locations of a finished search take their races, for which their zones wait again."""
    for number in range(zones.space.count):
        passed = PassedList(zones.passed[number])
        if int(passed) == 0:
            continue
        if first_turn(zones, Zone(passed_zones(passed)[0]).location) != ANY_TURN:
            for place in range(passed.count):
                add_waiting(zones, Zone(passed_zones(passed)[place]))
        zones.takes_races[number] = 1
    return zones.reached


@export
def add_root_zones(zones: ZoneSet, sources: Longs, edges: Longs, count: int) -> int:
    """Add zones of another search; or, where an edge is given, their successors."""
    for k in range(count):
        source = Zone(sources[k])
        edge = Edge(edges[k])
        if zones.space.obstacle != 0:
            break
        if int(edge) == 0:
            dbm = scratch_dbm(zones.space, 1)
            copy_dbm(dbm_of(int(source)), dbm, source.location.clocks)
            add_zone(zones, source.location, dbm, 0, 0)
        elif restrict_to_guard(zones, source, edge.label):
            add_zone(zones, edge.target, dbm_after(zones.space, edge), int(edge), 0)
    return count


@export
def number_zones(zones: ZoneSet, stored: Longs) -> int:
    """List the stored zones, and return an upper bound on their transitions."""
    count = 0
    fanout = 0
    for location in range(zones.space.count):
        passed = PassedList(zones.passed[location])
        if int(passed) == 0:
            continue
        for place in range(passed.count):
            zone = Zone(passed_zones(passed)[passed.count - 1 - place])
            zone.number = count
            stored[count] = int(zone)
            count += 1
            fanout += max(zone.location.fanout, 0)
    return fanout


@export
def link_zones(
    zones: ZoneSet, stored: Longs, count: int, offsets: Longs, targets: Halves, labels: Halves, edges: Longs
) -> int:
    """Append the transitions of some zones. An edge is negated if its cover renames."""
    end = offsets[0]
    for number in range(count):
        zone = Zone(stored[number])
        location = zone.location
        fanout = 0 if int(zone.covers) == 0 else location.fanout  # a zone may still wait
        for k in range(fanout):
            cover = zone.covers[k]
            if cover == 0:
                continue
            target = Zone(max(cover, -cover))
            while target.level < 0:
                target = Zone(target.number)
            targets[end] = target.number
            labels[end] = location.labels[k]
            edge = location.edges[2 * k + zones.is_symmetric]
            edges[end] = edge if cover > 0 else -edge
            end += 1
        offsets[number + 1] = end
    return end


@export
def first_zone_in(zones: ZoneSet, location: Location, wanted: Ints) -> int:
    """Return the oldest zone of a location that intersects ``wanted``, or 0. Covered zones count.

    All zones that were merged into it are older, so its own edge leads to a wanted valuation, unless it is a hull.
    """
    common = scratch_dbm(zones.space, 0)
    found = 0
    zone = zones.newest[location.number]
    while zone != 0:
        copy_dbm(dbm_of(zone), common, location.clocks)
        if intersect(common, wanted, location.clocks):
            found = zone
        zone = Zone(zone).older
    return found
