"""Finds the reachable zones, and the transitions between them.

A zone is stored unless another one of its location covers it. It absorbs those with which its union is convex. The
search goes breadth first, but a zone takes the level of any that it covers, so that it overtakes their successors.

Each zone notes which zones have covered its successors, and a covered zone notes its heir. The graph follows from that.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_locations import (
    FAILED,
    FULL,
    Edge,
    Space,
    allocate,
    apply_guard,
    edge_of,
    find_labels,
    scratch_matrix,
    step_back,
)
from conclave.engines.zones.kernels_matrix import (
    UNBOUNDED,
    Location,
    absorb_zone,
    constrain,
    copy_matrix,
    gather_clocks,
    intersect,
    is_simulated,
    is_within,
    let_time_pass,
    summary_of,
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
MAX_WORK_BACKWARD = 100_000_000
"""About a second. Timers that drift apart give each location ever more ways out."""
RECENT_ZONES = 32
NEAR_COLUMNS = 3
"""A zone tries to absorb the most recent ones of its location, and those whose summaries differ in so few lanes. In
the README's heartbeat model with eight nodes, trying all saves 4 % of the zones, and takes four times as many tests."""

# What a search does with a label.
SKIP = 0
FOLLOW = 1
NOTE = 2  # it appears in the graph as a self-loop
FAIL = 3


class Zone(Struct):
    """Its matrix follows it in memory. A covered zone stays, since runs are traced back through it."""

    location: Location
    edge: int  # by which it was reached; 0 for a root
    older: int  # the previous zone of its location
    next_waiting: int
    level: int  # -1 once it is covered
    number: int  # in the graph; for a covered zone, the address of the zone that covers it
    covers: Longs  # by successor: the zone that has covered it, as from ``find_cover``; 0 if it is not taken


class Shelf(Struct):
    """The zones of a location that are not covered. Their summaries follow it in memory, and then their addresses."""

    count: int
    room: int


class ZoneSet(Struct):
    space: Space
    action: Bytes  # by label
    cost: Longs  # by label: the levels that it adds
    is_excluded: Bytes  # by the number of a representative
    is_symmetric: int
    is_exact: int  # whether only an equivalent zone covers another
    outage_limit: int  # where the clock of an outage stops

    newest: Longs  # by location
    shelves: Longs
    first_waiting: Longs  # by level
    last_waiting: Longs
    level: int
    deepest: int
    stored: int
    transitions: int
    work: int

    longest_outage: int
    worst: int  # its location
    failed: int  # the location of a model error
    failed_label: int


@inline
def matrix_of(zone: int) -> Ints:
    return Ints(zone + Zone.bytes)


@inline
def limit_outage(zones: ZoneSet, location: Location) -> None:
    """All searches share the locations, and each has its own limit."""
    if location.first[1] > 1:
        location.shortest[1] = zones.outage_limit


@inline
def summary_at(shelf: Shelf, place: int) -> int:
    return int(shelf) + Shelf.bytes + 4 * LANES * place


@inline
def zones_on(shelf: Shelf) -> Longs:
    return Longs(summary_at(shelf, shelf.room))


@inline
def append_zone(shelf: Shelf, zone: int, summary: Lanes) -> None:
    store_lanes(summary_at(shelf, shelf.count), LANES, summary)
    zones_on(shelf)[shelf.count] = zone
    shelf.count += 1


@kernel
def shelf_with_room(zones: ZoneSet, location: Location) -> Shelf:
    old = Shelf(zones.shelves[location.number])
    room = 1
    if int(old) != 0:
        if old.count < old.room:
            return old
        room = 2 * old.room
    shelf = Shelf(allocate(zones.space, Shelf.bytes + (4 * LANES + 8) * room))
    if zones.space.obstacle == FULL:  # a large shelf would exceed the margin
        return old
    shelf.room = room
    for place in range(room >> 1):
        append_zone(shelf, zones_on(old)[place], load_lanes(summary_at(old, place), LANES))
    zones.shelves[location.number] = int(shelf)
    return shelf


@export
def find_cover(zones: ZoneSet, location: Location, matrix: Ints) -> int:
    """Return a zone that covers the matrix, or 0. It is negated if it covers a renamed copy."""
    limit_outage(zones, location)
    shelf = Shelf(zones.shelves[location.number])
    if int(shelf) == 0:
        return 0
    size = location.clocks
    renamed = matrix
    for k in range(1 + location.symmetries * zones.is_symmetric):
        if k > 0:
            renamed = scratch_matrix(zones.space, 2)
            gather_clocks(matrix, size, Bytes(location.renamed + (k - 1) * size), renamed, size)
        summary = summary_of(renamed, location)
        zones.work += shelf.count
        place = shelf.count
        while place > 0:
            place -= 1
            if higher_lanes(summary, load_lanes(summary_at(shelf, place), LANES)) != 0:
                continue
            zone = zones_on(shelf)[place]
            is_covered = is_simulated(renamed, matrix_of(zone), location)
            if is_covered and (zones.is_exact == 0 or is_simulated(matrix_of(zone), renamed, location)):
                return zone if k == 0 else -zone
    return 0


@inline
def is_near(summary: Lanes, other: Lanes) -> bool:
    differing = higher_lanes(summary, other) | higher_lanes(other, summary)
    for _ in range(NEAR_COLUMNS):
        differing &= differing - 1
    return differing == 0


@kernel
def take_over(zones: ZoneSet, shelf: Shelf, new: Zone) -> bool:
    """Remove the zones that a new one covers or can absorb. Return whether it has grown."""
    location = new.location
    matrix = matrix_of(int(new))
    summary = summary_of(matrix, location)
    has_grown = False
    count = shelf.count
    zones.work += count
    shelf.count = 0
    for place in range(count):
        old = Zone(zones_on(shelf)[place])
        other = load_lanes(summary_at(shelf, place), LANES)
        if higher_lanes(other, summary) != 0 or not is_simulated(matrix_of(int(old)), matrix, location):
            is_candidate = count - place <= RECENT_ZONES or is_near(summary, other)
            if not is_candidate or not absorb_zone(matrix, matrix_of(int(old)), location):
                append_zone(shelf, int(old), other)
                continue
            has_grown = True
            summary = summary_of(matrix, location)
        new.level = min(new.level, old.level)
        old.level = -1
        old.number = int(new)
        zones.stored -= 1
    return has_grown


@inline
def new_zone(zones: ZoneSet, location: Location, matrix: Ints) -> int:
    zone = Zone(allocate(zones.space, Zone.bytes + 4 * location.clocks * location.clocks))
    copy_matrix(matrix, matrix_of(int(zone)), location.clocks)
    zone.location = location
    zone.older = zones.newest[location.number]
    zones.newest[location.number] = int(zone)
    zones.stored += 1
    return int(zone)


@export
def add_zone(zones: ZoneSet, location: Location, matrix: Ints, edge: int, level: int) -> int:
    """Add the valuations of a matrix, and those after a delay. Return their cover, like ``find_cover``."""
    limit_outage(zones, location)
    let_time_pass(matrix, location)
    cover = find_cover(zones, location, matrix)
    if cover != 0:
        return cover

    size = location.clocks
    zone = Zone(new_zone(zones, location, matrix))
    zone.edge = edge
    zone.level = min(level, LEVELS - 1)
    may_grow = zones.is_exact == 0 and zone.older != 0
    while may_grow:
        may_grow = take_over(zones, Shelf(zones.shelves[location.number]), zone)
    shelf = shelf_with_room(zones, location)
    if zones.space.obstacle != FULL:
        append_zone(shelf, int(zone), summary_of(matrix_of(int(zone)), location))

    if zones.first_waiting[zone.level] == 0:
        zones.first_waiting[zone.level] = int(zone)
    else:
        Zone(zones.last_waiting[zone.level]).next_waiting = int(zone)
    zones.last_waiting[zone.level] = int(zone)
    zones.level = min(zones.level, zone.level)
    zones.deepest = max(zones.deepest, zone.level)

    if location.first[1] > 1 and matrix[size] > zones.longest_outage:
        zones.longest_outage = matrix[size]
        zones.worst = int(location)
    return int(zone)


@kernel
def may_take(zones: ZoneSet, zone: Zone, label: int) -> bool:
    """Leave the valuations in which the move may happen in the first scratch matrix."""
    matrix = scratch_matrix(zones.space, 0)
    copy_matrix(matrix_of(int(zone)), matrix, zone.location.clocks)
    return apply_guard(zones.space, zone.location, label, matrix) != 0


@kernel
def matrix_after(space: Space, edge: Edge) -> Ints:
    """Go on from ``may_take``."""
    matrix = scratch_matrix(space, 1)
    gather_clocks(scratch_matrix(space, 0), edge.source.clocks, edge.origins, matrix, edge.target.clocks)
    return matrix


@kernel
def expand_zone(zones: ZoneSet, zone: Zone) -> None:
    space = zones.space
    location = zone.location
    level = zone.level
    zones.failed = int(location)
    zones.failed_label = -1
    if find_labels(space, location) == 0:
        space.obstacle = FAILED
        return

    zone.covers = Longs(allocate(space, 8 * location.fanout))
    for k in range(location.fanout):
        label = location.labels[k]
        action = zones.action[label]
        zones.work += location.clocks
        if action == FAIL and may_take(zones, zone, label):
            space.obstacle = FAILED
            zones.failed_label = label
        if action == NOTE and may_take(zones, zone, label):
            zone.covers[k] = int(zone)
        if action == FOLLOW and may_take(zones, zone, label):
            edge = Edge(edge_of(space, location, k, zones.is_symmetric))
            if zones.is_excluded[edge.orbit] == 0 and space.obstacle == 0:
                zones.transitions += 1
                matrix = matrix_after(space, edge)
                zone.covers[k] = add_zone(zones, edge.target, matrix, int(edge), level + zones.cost[label])


@export
def expand_zones(zones: ZoneSet, work: int) -> int:
    """Do about so much work. Return whether zones still wait."""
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
def add_root_zones(zones: ZoneSet, sources: Longs, edges: Longs, count: int) -> int:
    """Add zones of another search; or, where an edge is given, their successors."""
    for k in range(count):
        source = Zone(sources[k])
        edge = Edge(edges[k])
        if zones.space.obstacle != 0:
            break
        if int(edge) == 0:
            matrix = scratch_matrix(zones.space, 1)
            copy_matrix(matrix_of(int(source)), matrix, source.location.clocks)
            add_zone(zones, source.location, matrix, 0, 0)
        elif may_take(zones, source, edge.label):
            add_zone(zones, edge.target, matrix_after(zones.space, edge), int(edge), 0)
    return count


@export
def number_zones(zones: ZoneSet, stored: Longs) -> int:
    """List the stored zones, and return an upper bound on their transitions."""
    count = 0
    fanout = 0
    for location in range(zones.space.count):
        shelf = Shelf(zones.shelves[location])
        if int(shelf) == 0:
            continue
        for place in range(shelf.count):
            zone = Zone(zones_on(shelf)[shelf.count - 1 - place])
            zone.number = count
            stored[count] = int(zone)
            count += 1
            fanout += zone.location.fanout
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
        for k in range(location.fanout):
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
    """Return the oldest zone with a wanted valuation, or 0. All that it has absorbed is older, so its edge gave one."""
    common = scratch_matrix(zones.space, 0)
    found = 0
    zone = zones.newest[location.number]
    while zone != 0:
        copy_matrix(matrix_of(zone), common, location.clocks)
        if intersect(common, wanted, location.clocks):
            found = zone
        zone = Zone(zone).older
    return found


@kernel
def is_in_one(zones: ZoneSet, location: Location, matrix: Ints) -> bool:
    zone = zones.newest[location.number]
    while zone != 0 and not is_within(matrix, matrix_of(zone), location.clocks):
        zones.work += location.clocks
        zone = Zone(zone).older
    return zone != 0


@export
def is_in_union(zones: ZoneSet, location: Location, matrix: Ints, stack: Ints) -> int:
    """Return 0 if a valuation is found in no zone of the location. The matrix loses some of the others."""
    size = location.clocks
    if zones.work > MAX_WORK_BACKWARD or is_in_one(zones, location, matrix):
        return 1
    zone = first_zone_in(zones, location, matrix)
    if zone == 0:
        return 0
    for i in range(size):
        for j in range(size):
            bound = matrix_of(zone)[i * size + j]
            if bound < matrix[i * size + j]:
                copy_matrix(matrix, stack, size)
                constrain(stack, size, j, i, -bound - 1)
                if is_in_union(zones, location, stack, Ints(int(stack) + 4 * size * size)) == 0:
                    return 0
                constrain(matrix, size, i, j, bound)
    return 1


@kernel
def replace_smaller(zones: ZoneSet, location: Location, matrix: Ints) -> None:
    previous = Zone(new_zone(zones, location, matrix))
    while previous.older != 0:
        zones.work += location.clocks
        if is_within(matrix_of(previous.older), matrix, location.clocks):
            previous.older = Zone(previous.older).older
        else:
            previous = Zone(previous.older)


@kernel
def add_way_out(zones: ZoneSet, edge: Edge, slot: int, later: int, stack: Ints) -> None:
    """Add the valuations that take an edge within the limit, when the timer in a slot is due, and into a later zone."""
    location = edge.source
    size = location.clocks
    matrix = scratch_matrix(zones.space, 1)
    for i in range(size):
        deadline = location.longest[i]
        for j in range(size):
            matrix[i * size + j] = UNBOUNDED if location.longest[j] == UNBOUNDED else deadline
        matrix[i * size + i] = 0
    constrain(matrix, size, 1, 0, zones.outage_limit)
    apply_guard(zones.space, location, edge.label, matrix)
    for clock in range(max(location.first[slot], 2), location.first[slot + 1]):  # the outage has no deadline
        constrain(matrix, size, 0, clock, -location.longest[clock])
    if later != 0 and step_back(zones.space, edge, matrix_of(later), matrix, 0) == 0:
        return
    if zones.space.obstacle != 0 or is_in_one(zones, location, matrix):
        return

    for j in range(1, size * (1 - location.is_urgent)):  # a delay meets the lower bounds
        matrix[j] = UNBOUNDED
    replace_smaller(zones, location, matrix)
    for k in range(location.symmetries):
        gather_clocks(matrix, size, Bytes(location.renamed + k * size), stack, size)
        if not is_in_one(zones, location, stack):
            replace_smaller(zones, location, stack)


@export
def add_ways_out(zones: ZoneSet, edges: Longs, count: int, slots: Longs, done: Longs, stack: Ints) -> int:
    """Go back over each edge, from outside the region and from the zones beyond its address in ``done``."""
    for k in range(count):
        edge = Edge(edges[k])
        if zones.is_excluded[edge.orbit] != 0 and done[k] == 0:
            add_way_out(zones, edge, slots[edge.label], 0, stack)
        later = zones.newest[edge.target.number]
        since = done[k]
        done[k] = max(later, 1)
        while later > since and zones.work <= MAX_WORK_BACKWARD:
            add_way_out(zones, edge, slots[edge.label], later, stack)
            later = Zone(later).older
    return count
