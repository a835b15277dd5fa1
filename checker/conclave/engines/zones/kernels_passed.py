"""The passed lists of a forward search: for each location, the zones that no other *covers* (subsumes).

A new zone enters the list of its location, unless a passed zone covers it. It replaces the zones that it covers or can
merge with. That touches only the zones of one location and one ``ZoneStore``, so threads with different locations and
stores need no locks.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_locations import FULL, Space
from conclave.engines.zones.kernels_matrix import (
    MAX_CLOCKS,
    Location,
    apply_delay,
    assign_clocks,
    is_lu_simulated,
    join_hull,
    merge_zones,
    summary_of,
    widen_hull,
)
from conclave.engines.zones.kernels_packing import (
    PALETTE_BYTES,
    encode_entries,
    packed_bytes,
    unpack_dbm,
    write_packed,
)
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import (
    LANES,
    Bytes,
    Ints,
    Lanes,
    Longs,
    Word,
    address_of,
    inline,
    kernel,
)
from conclave.semantics.native.kernels.kernel_machine import (
    fetch_add,
    higher_lanes,
    load_lanes,
    prefetch,
    store_lanes,
    trailing_zeros,
)

RECENT_ZONES = 32
NEAR_COLUMNS = 3
"""A zone tries to merge with the most recent ones of its location, and those whose summaries differ in so few lanes. In
the README's heartbeat model with eight nodes, trying all saves 4 % of the zones, and takes four times as many tests."""
JOINS_BEFORE_WIDENING = 1000
"""Two timers with nearly equal periods enlarge a hull by one tick in each round."""


class Zone(Struct):
    """A symbolic state: a location with a DBM.

    Its packed DBM follows it in memory. A covered zone stays, since runs are traced back through it.
    """

    location: Location
    edge: int  # by which it was reached; 0 for a root
    older: int  # the previous zone of its location
    next_waiting: int
    level: int  # -1 once it is covered
    number: int  # in the graph; for a covered zone, the address of the zone that covers it
    covers: Longs  # by successor: the zone that has covered it, as from ``covering_zone``; 0 if it is not taken
    # With a lookahead, the edge of each successor follows these.


class PassedList(Struct):
    """The zones of a location that are not covered, including those that still wait.

    Their addresses follow it in memory, and then their summaries.
    """

    count: int
    capacity: int
    joins: int  # how often its hull has grown


class ZoneSet(Struct):
    """The settings, the passed and waiting lists, and the findings of one ``ZoneSearch``."""

    space: Space
    round: Bytes  # its ``ZoneRound``
    action: Bytes  # by label
    cost: Longs  # by label: the levels that it adds
    limits_races: int  # whether the next three fields count
    turn: Longs  # by label
    pending_at: (
        Longs  # by label: where a location's description says whether the delivery is pending; 0 if it always is
    )
    takes_races: Bytes  # by location
    lookahead: int  # its ``Lookahead``, if it has the edges of ``kernels_eager.py``; or 0
    takes_eager_steps: int
    is_excluded: Bytes  # by the number of a representative
    first_excluded: int  # so are all from this number on
    is_symmetric: int
    is_exact: int  # whether only an equivalent zone covers another
    has_hulls: int  # whether each location keeps one zone, the convex hull of all that reach it
    joins_before_widening: int
    recent_zones: int
    max_successors: int  # of a round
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
    expanded: int  # with a lookahead: the zones that it has expanded
    eager_zones: int  # those of them that have had an eager step

    longest_outage: int
    worst: int  # its location
    failed: int  # the location of a model error
    failed_label: int


class ZoneStore(Struct, lines=True):
    """What one thread at a time needs to store zones. It begins as zeros, and holds none of the findings.

    It is followed in memory by the outgrown passed lists for each shape, three temporary DBMs, and a palette.
    """

    free: int  # its piece of the heap
    end: int
    piece: int  # the least bytes that it takes from the heap at once

    # What it has yet to add to the ``ZoneSet``.
    stored: int
    reached: int
    work: int

    # About the zone in hand.
    level: int
    replaced: int  # the head of the chain, by ``number``, of the zones that it replaces


_SHAPES = 32 * LANES
"""Of passed lists: the capacity is one of 32 powers of two, and a summary has up to ``LANES`` lanes."""
_DBM_BYTES = 4 * MAX_CLOCKS**2 + 1344
"""With room for a usual DBM to spare, so that the temporary ones do not compete for the same sets of the cache."""
STORE_BYTES = ZoneStore.bytes + 8 * _SHAPES + 3 * _DBM_BYTES + PALETTE_BYTES

# The scratch space of a store.
SUCCESSOR = 0
_RENAMED = 1
_UNPACKED = 2
_PALETTE = 3


@inline
def store_scratch(store: ZoneStore, number: int) -> Ints:
    return Ints(int(store) + ZoneStore.bytes + 8 * _SHAPES + _DBM_BYTES * number)


@kernel
def allocate_in(space: Space, store: ZoneStore, size: int) -> int:
    """Return the address of ``size`` zeroed bytes, like ``allocate``. Other stores may do so at the same time."""
    size = size + 7 & ~7
    address = store.free
    if address + size <= store.end:
        store.free += size
        return address

    piece = store.piece
    taken = size if 8 * size > piece else piece  # so at most an eighth of a piece stays unused
    address = fetch_add(address_of(space.free), taken)
    if address + taken > space.limit:
        space.obstacle = FULL
    if taken > size:
        store.free = address + size
        store.end = address + taken
    return address


@inline
def packed_dbm(zone: int) -> Ints:
    """Return the packed DBM of the zone at an address."""
    return Ints(zone + Zone.bytes)


@inline
def unpacked_dbm(store: ZoneStore, zone: int, location: Location) -> Ints:
    """Return the DBM of the zone at an address. The next call overwrites it."""
    dbm = store_scratch(store, _UNPACKED)
    unpack_dbm(packed_dbm(zone), location.clocks, dbm)
    return dbm


@inline
def limit_outage(zones: ZoneSet, location: Location) -> None:
    """Set the L bound of the outage's clock, if the location has one, to the limit of this search.

    All searches share the locations, and each has its own limit.
    """
    if location.first_clock[1] > 1 and location.l_bound[1] != zones.outage_limit:  # other cores keep their copy
        location.l_bound[1] = zones.outage_limit


@inline
def summary_lanes(location: Location) -> int:
    """Return how many lanes of a summary are stored. The others are 0."""
    return min(location.clocks, LANES)


@inline
def passed_zones(passed: PassedList) -> Longs:
    """Return the addresses of the zones in a passed list, the oldest first."""
    return Longs(int(passed) + PassedList.bytes)


@inline
def summary_at(passed: PassedList, lanes: int, place: int) -> int:
    """Return the address of a summary in a passed list."""
    return int(passed) + PassedList.bytes + 8 * passed.capacity + 4 * lanes * place


@inline
def append_zone(passed: PassedList, lanes: int, zone: int, summary: Lanes) -> None:
    """Append a zone to a passed list, which must have room for it."""
    store_lanes(summary_at(passed, lanes, passed.count), lanes, summary)
    passed_zones(passed)[passed.count] = zone
    passed.count += 1


@inline
def outgrown_lists(store: ZoneStore, lanes: int, capacity: int) -> Longs:
    """Return the place of the head of a chain, by ``count``, of unused passed lists with this shape."""
    return Longs(int(store) + ZoneStore.bytes + 8 * (LANES * trailing_zeros(Word(capacity)) + lanes - 1))


@kernel
def passed_list_with_room(zones: ZoneSet, store: ZoneStore, location: Location) -> int:
    """Return the passed list of a location, with room for one more zone; or 0 if the memory is ``FULL``."""
    old = PassedList(zones.passed[location.number])
    capacity = 1
    if int(old) != 0:
        if old.count < old.capacity:
            return int(old)
        capacity = 2 * old.capacity

    lanes = summary_lanes(location)
    unused = outgrown_lists(store, lanes, capacity)
    passed = PassedList(unused[0])
    if int(passed) != 0:
        unused[0] = passed.count
    else:
        size = PassedList.bytes + (4 * lanes + 8) * capacity
        passed = PassedList(allocate_in(zones.space, store, size))
        if int(passed) + size > zones.space.limit:  # a long list would exceed the margin
            return 0
    passed.count = 0
    passed.capacity = capacity
    zones.passed[location.number] = int(passed)

    if int(old) != 0:
        for place in range(old.count):
            append_zone(passed, lanes, passed_zones(old)[place], load_lanes(summary_at(old, lanes, place), lanes))
        unused = outgrown_lists(store, lanes, old.capacity)
        old.count = unused[0]
        unused[0] = int(old)
    return int(passed)


@kernel
def covering_zone(zones: ZoneSet, store: ZoneStore, location: Location, dbm: Ints) -> int:
    """Return a passed zone that subsumes a canonical DBM, or 0. It is negated if it subsumes a renamed copy."""
    passed = PassedList(zones.passed[location.number])
    if int(passed) == 0:
        return 0
    size = location.clocks
    lanes = summary_lanes(location)
    renamed = dbm
    for k in range(1 + location.symmetries * zones.is_symmetric):
        if k > 0:
            renamed = store_scratch(store, _RENAMED)
            assign_clocks(dbm, size, Bytes(location.renamed + (k - 1) * size), renamed, size)
        summary = summary_of(renamed, location)
        store.work += passed.count
        place = passed.count
        while place > 0:
            place -= 1
            if higher_lanes(summary, load_lanes(summary_at(passed, lanes, place), lanes)) != 0:
                continue
            zone = passed_zones(passed)[place]
            other = unpacked_dbm(store, zone, location)
            is_covered = is_lu_simulated(renamed, other, location)
            if is_covered and (zones.is_exact == 0 or is_lu_simulated(other, renamed, location)):
                return zone if k == 0 else -zone
    return 0


@inline
def is_near(differing: int) -> bool:
    """Return whether a mask has at most ``NEAR_COLUMNS`` lanes."""
    for _ in range(NEAR_COLUMNS):
        differing &= differing - 1
    return differing == 0


@kernel
def remove_subsumed(zones: ZoneSet, store: ZoneStore, location: Location, dbm: Ints) -> bool:
    """Remove the passed zones that a DBM subsumes or can merge with. Return whether a merge has widened it."""
    passed = PassedList(zones.passed[location.number])
    lanes = summary_lanes(location)
    count = passed.count
    first_recent = max(count - zones.recent_zones, 0)
    for place in range(first_recent, count):
        prefetch(passed_zones(passed)[place] + Zone.bytes)
        prefetch(passed_zones(passed)[place] + Zone.bytes + 64)

    summary = summary_of(dbm, location)
    has_grown = False
    store.work += count
    passed.count = 0
    for place in range(count):
        old = passed_zones(passed)[place]
        other = load_lanes(summary_at(passed, lanes, place), lanes)
        lower = higher_lanes(other, summary)
        is_candidate = place >= first_recent or is_near(lower | higher_lanes(summary, other))
        if lower == 0 and is_lu_simulated(unpacked_dbm(store, old, location), dbm, location):
            replace_zone(store, Zone(old))
        elif is_candidate and merge_zones(dbm, unpacked_dbm(store, old, location), location):
            has_grown = True
            summary = summary_of(dbm, location)
            replace_zone(store, Zone(old))
        elif passed.count == place:
            passed.count += 1
        else:
            append_zone(passed, lanes, old, other)
    return has_grown


@kernel
def replace_hull(zones: ZoneSet, store: ZoneStore, location: Location, dbm: Ints) -> None:
    """Remove the only passed zone of a location, and enlarge a DBM until it subsumes that."""
    passed = PassedList(zones.passed[location.number])
    old = passed_zones(passed)[0]
    earlier = unpacked_dbm(store, old, location)
    passed.count = 0
    passed.joins += 1
    is_slow = passed.joins > zones.joins_before_widening
    if is_slow or not is_lu_simulated(earlier, dbm, location):
        join_hull(dbm, earlier, location.clocks)
    if is_slow:
        widen_hull(dbm, earlier, location)
    replace_zone(store, Zone(old))


@inline
def replace_zone(store: ZoneStore, old: Zone) -> None:
    """Note that the zone in hand covers an old one, which has left its passed list."""
    store.level = min(store.level, old.level)
    old.level = -1
    old.number = store.replaced
    store.replaced = int(old)
    store.stored -= 1


@kernel
def pack_zone(zones: ZoneSet, store: ZoneStore, location: Location, dbm: Ints) -> int:
    """Store the zone in hand, append it to its passed list, and return its address. This destroys the DBM."""
    size = location.clocks
    summary = summary_of(dbm, location)
    palette = store_scratch(store, _PALETTE)
    values = encode_entries(dbm, size, palette)
    needed = Zone.bytes + packed_bytes(size, values)
    zone = Zone(allocate_in(zones.space, store, needed))
    if int(zone) + needed > zones.space.limit:  # the lists of other threads may have used up the margin
        return 0
    write_packed(dbm, size, palette, values, packed_dbm(int(zone)))
    zone.location = location
    zone.level = store.level
    zone.older = zones.newest[location.number]
    zones.newest[location.number] = int(zone)
    store.stored += 1

    while store.replaced != 0:
        old = Zone(store.replaced)
        store.replaced = old.number
        old.number = int(zone)
    passed = passed_list_with_room(zones, store, location)
    if passed != 0:
        append_zone(PassedList(passed), summary_lanes(location), int(zone), summary)
    return int(zone)


class Successor(Struct):
    """A zone on its way into the lists."""

    location: Location
    edge: int  # 0 for a root
    level: int
    guarded: Ints  # the DBM of its source, within the guard of the edge
    cover: Longs  # its place in ``covers`` of its source
    next_in_part: int

    # The results of ``pass_zone``, which may also lower the level.
    zone: int  # 0 if it is not stored
    outage: int  # the longest in the zone


@kernel
def pass_zone(zones: ZoneSet, store: ZoneStore, new: Successor, dbm: Ints) -> int:
    """Apply the delay to the DBM of a successor, and add it to the passed list unless it is subsumed.

    Return the new zone, or else the result of ``covering_zone``; 0 if the memory is ``FULL``. This destroys the DBM.
    The preconditions are those of ``apply_delay``.
    """
    new.zone = 0
    if zones.space.obstacle == FULL:
        return 0
    location = new.location
    limit_outage(zones, location)
    apply_delay(dbm, location)
    cover = covering_zone(zones, store, location, dbm)
    if cover != 0:
        return cover

    store.level = new.level
    store.replaced = 0
    if zones.passed[location.number] == 0:
        store.reached += 1
    elif zones.has_hulls != 0:
        replace_hull(zones, store, location, dbm)
    else:
        may_grow = zones.is_exact == 0
        while may_grow:
            may_grow = remove_subsumed(zones, store, location, dbm)
    new.level = store.level
    new.outage = 0
    if location.first_clock[1] > 1:
        new.outage = dbm[location.clocks]
    new.zone = pack_zone(zones, store, location, dbm)
    if new.zone != 0:
        Zone(new.zone).edge = new.edge
    return new.zone
