"""The locations and edges of an automaton. Each is made when the first zone gets there, and serves all searches.

An edge takes a compiled step, reads from its marks which clocks go on, and clears the marks. With symmetry, it then
renames the target to its representative. What remains for a zone is the origin of each clock.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_query import copy_words
from conclave.engines.search.symmetry.kernels_symmetry import compare
from conclave.engines.zones.kernels_folding import (
    Folding,
    add_further_copies,
    bit_of_message,
    count_dropped,
    fold_links,
)
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS, UNBOUNDED, Location, close_matrix, constrain
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import Bytes, Ints, Longs, Word, Words, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import call_check, call_step, folded_multiply, load

BUCKETS = 1 << 19
PER_SLOT = 4  # the length of ``Slot.description``

# Why a search cannot go on.
FULL = 1
TOO_MANY_CLOCKS = 2
FAILED = 3


class Space(Struct):
    # Addresses of functions; see ``space.py``.
    step: int
    check: int
    describe: int
    settle: int
    find_keys: int

    step_words: int
    words: int  # of a location, with the marks of folded links
    folding: Folding  # 0 if the links are exact
    slots: int
    kinds: int  # zeros, for ``step``
    needs_time: Bytes  # by label
    behind: Longs  # by label: how many messages follow the one that it takes or doubles, if that is not the head
    group: Words  # by label: the bit of its fairness group
    first_bound: Longs  # by label
    bounds: Longs  # triples of a slot, the place of the ticks in a description, and whether the bound is an upper one

    renamings: int  # the size of the symmetry group, whose first element is the identity
    parent: Longs  # by renaming: it is this earlier one, followed by a generator
    generator: Longs
    old_slots: Longs  # by renaming and slot
    nodes: int
    old_nodes: Longs  # by renaming and node

    free: int  # all records come from one block of memory
    limit: int
    buckets: Longs
    locations: Longs
    count: int
    obstacle: int

    described: int  # the location to which ``description`` belongs
    description: Longs
    expanded: int  # the location to which ``successors`` belong
    successors: int
    first_further: int  # the first of them that receives a further copy
    labels: Ints
    kept: Longs
    images: int  # by renaming: a state
    has_image: Bytes  # by renaming
    keys: Longs  # by node
    matrices: int  # scratch space


class Edge(Struct):
    source: Location
    target: Location
    label: int
    origins: Bytes
    orbit: int  # the number of the target's representative
    renaming: int
    kept: Word  # the first slots with deadlines whose oldest clock goes on
    releases: int  # whether time stops waiting for a clock that goes on


class FoldedEdge(Edge):
    folds: Word  # the bits of the messages that lose a copy
    repeats: Word  # the bit of the further copy that it receives, if any
    message: Word  # that copy


@inline
def allocate(space: Space, size: int) -> int:
    """The block has a margin beyond its limit, so the caller may finish the zone in hand."""
    address = space.free
    space.free += size + 7 & ~7
    if space.free > space.limit:
        space.obstacle = FULL
    return address


@inline
def scratch_matrix(space: Space, number: int) -> Ints:
    return Ints(space.matrices + 4 * MAX_CLOCKS * MAX_CLOCKS * number)


@kernel
def description_of(space: Space, location: Location) -> Longs:
    if space.described != int(location):
        call_check(space.describe, location.state, int(space.description))
        space.described = int(location)
    return space.description


@kernel
def image_by(space: Space, renaming: int) -> int:
    """Return a renamed copy of the state that ``least_renaming`` has had last."""
    image = space.images + 8 * space.words * renaming
    if renaming != 0 and space.has_image[renaming] == 0:
        copy_words(image_by(space, space.parent[renaming]), image, space.words)
        call_check(space.generator[renaming], image, image)
        space.has_image[renaming] = 1
    return image


@inline
def compare_keys(space: Space, one: int, other: int) -> int:
    for node in range(space.nodes):
        key = space.keys[space.old_nodes[one * space.nodes + node]]
        other_key = space.keys[space.old_nodes[other * space.nodes + node]]
        if key != other_key:
            return -1 if key < other_key else 1
    return 0


@kernel
def least_renaming(space: Space) -> int:
    """Return the renaming that turns the first of ``images`` into its representative.

    That is the least copy among those whose nodes have the least keys. A node keeps its key, so few copies are made.
    """
    if space.renamings == 1:
        return 0
    call_check(space.find_keys, space.images, int(space.keys))
    sorting = 0
    for k in range(1, space.renamings):
        space.has_image[k] = 0
        if compare_keys(space, k, sorting) < 0:
            sorting = k
    least = sorting
    for k in range(sorting + 1, space.renamings):
        is_sorted = compare_keys(space, k, sorting) == 0
        if is_sorted and compare(image_by(space, k), image_by(space, least), space.words) < 0:
            least = k
    return least


@export
def location_of(space: Space, state: int) -> int:
    key = Word(0)
    for k in range(space.words):
        key = folded_multiply(key ^ load(state + 8 * k), Word(0x9E3779B97F4A7C15))
    bucket = int(key) & BUCKETS - 1
    known = space.buckets[bucket]
    while known != 0:
        if compare(Location(known).state, state, space.words) == 0:
            return known
        known = Location(known).collision

    location = Location(allocate(space, Location.bytes))
    location.state = allocate(space, 8 * space.words)
    copy_words(state, location.state, space.words)
    location.collision = space.buckets[bucket]
    space.buckets[bucket] = int(location)
    location.number = space.count
    space.locations[space.count] = int(location)
    space.count += 1
    location.violated = call_check(space.check, location.state, 0)
    location.fanout = -1
    add_clocks(space, location)
    add_stabilizer(space, location)
    return int(location)


@kernel
def add_clocks(space: Space, location: Location) -> None:
    description = description_of(space, location)
    location.is_urgent = description[PER_SLOT * space.slots]
    first = Bytes(allocate(space, space.slots + 1))
    first[0] = 1
    for slot in range(space.slots):
        first[slot + 1] = min(first[slot] + description[PER_SLOT * slot], MAX_CLOCKS)
    size = first[space.slots]
    if size == MAX_CLOCKS:
        space.obstacle = TOO_MANY_CLOCKS

    location.first = first
    location.clocks = size
    location.shortest = Ints(allocate(space, 4 * size))
    location.longest = Ints(allocate(space, 4 * size))
    location.binds = Bytes(allocate(space, size))
    for slot in range(space.slots):
        for clock in range(first[slot], first[slot + 1]):
            location.shortest[clock] = description[PER_SLOT * slot + 1]
            location.longest[clock] = description[PER_SLOT * slot + 2]
            location.binds[clock] = description[PER_SLOT * slot + 3]


@kernel
def add_stabilizer(space: Space, location: Location) -> None:
    copy_words(location.state, space.images, space.words)
    least_renaming(space)
    first = location.first
    location.renamed = space.free
    for k in range(1, space.renamings):
        if compare_keys(space, k, 0) == 0 and compare(image_by(space, k), location.state, space.words) == 0:
            origins = Bytes(location.renamed + location.symmetries * location.clocks)
            location.symmetries += 1
            for slot in range(space.slots):
                for clock in range(first[slot], first[slot + 1]):
                    origins[clock] = clock - first[slot] + first[space.old_slots[k * space.slots + slot]]
    allocate(space, location.symmetries * location.clocks)


@kernel
def write_successors(space: Space, location: Location) -> int:
    space.expanded = int(location)
    count = call_step(space.step, location.state, space.successors, int(space.labels), 0, space.kinds)
    space.first_further = count
    if count < 0 or int(space.folding) == 0:
        return count
    return add_further_copies(space.folding, Words(location.state), space.successors, space.labels, count)


@export
def find_labels(space: Space, location: Location) -> int:
    """Return 0 if a step that waits for no timer is a model error."""
    if location.fanout < 0:
        location.fanout = write_successors(space, location)
        if location.fanout < 0:
            return 0
        location.labels = Ints(allocate(space, 4 * location.fanout))
        location.edges = Longs(allocate(space, 16 * location.fanout))
        for k in range(location.fanout):
            location.labels[k] = space.labels[k]
            location.enabled |= space.group[space.labels[k]]
    return 1


@export
def apply_guard(space: Space, location: Location, label: int, matrix: Ints) -> int:
    """Keep the valuations in which a move may happen, and return whether there are any."""
    if space.needs_time[label] != 0 and location.is_urgent != 0:
        return 0
    for k in range(space.first_bound[label], space.first_bound[label + 1]):
        slot = space.bounds[3 * k]
        clock = location.first[slot]
        if clock < location.first[slot + 1]:
            ticks = description_of(space, location)[space.bounds[3 * k + 1]]
            if space.bounds[3 * k + 2] != 0:
                is_left = constrain(matrix, location.clocks, clock, 0, ticks)
            else:
                is_left = constrain(matrix, location.clocks, 0, clock, -ticks)
            if not is_left:
                return 0
    return 1


@kernel
def folded_edge(space: Space, source: Location, successor: int) -> int:
    """Settle and fold the successor in ``images``."""
    folding = space.folding
    edge = FoldedEdge(allocate(space, FoldedEdge.bytes))
    count_dropped(folding, Words(source.state), Words(space.images))
    call_check(space.settle, space.images, int(space.kept))
    edge.folds = fold_links(folding, Words(source.state), Words(space.images))
    if successor >= space.first_further:
        edge.message = folding.repeated[successor]
        edge.repeats = bit_of_message(folding.link_of[source.labels[successor]], edge.message)
    return int(edge)


@export
def edge_of(space: Space, source: Location, successor: int, is_symmetric: int) -> int:
    place = 2 * successor + is_symmetric
    if source.edges[place] == 0:
        if space.expanded != int(source):
            write_successors(space, source)
        copy_words(space.successors + 8 * space.step_words * successor, space.images, space.step_words)
        if int(space.folding) == 0:
            edge = Edge(allocate(space, Edge.bytes))
            call_check(space.settle, space.images, int(space.kept))
        else:
            edge = Edge(folded_edge(space, source, successor))
        least = least_renaming(space)

        edge.source = source
        edge.label = source.labels[successor]
        edge.renaming = least * is_symmetric
        edge.target = Location(location_of(space, image_by(space, edge.renaming)))
        edge.orbit = edge.target.number
        if edge.renaming != least:
            edge.orbit = Location(location_of(space, image_by(space, least))).number
        add_origins(space, edge)
        source.edges[place] = int(edge)
    return source.edges[place]


@kernel
def add_origins(space: Space, edge: Edge) -> None:
    source = edge.source
    target = edge.target
    edge.origins = Bytes(allocate(space, target.clocks))
    for slot in range(space.slots):
        old_slot = space.old_slots[edge.renaming * space.slots + slot]
        oldest = source.first[old_slot]
        end = source.first[old_slot + 1]
        first = target.first[slot]
        kept = space.kept[old_slot]
        if oldest == end or kept == 0 or first == target.first[slot + 1]:
            continue
        clock = first
        for k in range(kept):
            is_folded = int(space.folding) != 0 and space.folding.is_folded[slot * MAX_CLOCKS + k] != 0
            if not is_folded and clock < target.first[slot + 1]:
                edge.origins[clock] = max(end - kept + k, oldest)  # a duplicate is as old as the head
                clock += 1
        # The messages before a lost or doubled one keep their places.
        for k in range(min(kept, end - oldest) - space.behind[edge.label]):
            edge.origins[first + k] = oldest + k
        edge.releases |= source.binds[oldest] & ~target.binds[first]
        goes_on = kept == end - oldest and edge.origins[first] == oldest
        if goes_on and slot == old_slot and slot < 64 and target.longest[first] != UNBOUNDED:
            edge.kept |= Word(1) << Word(slot)


@export
def evaluate_locations(holds: int, states: Longs, count: int, values: Words) -> int:
    for k in range(count):
        values[k] = call_check(holds, states[k], 0)
    return count


@export
def step_back(space: Space, edge: Edge, later: Ints, matrix: Ints, begins_outage: int) -> int:
    """Keep the valuations from which an edge and a delay lead into ``later``, and return whether there are any."""
    target = edge.target
    size = target.clocks
    outage = begins_outage * (target.first[1] - 1)
    # A delay changes no difference, so it can meet the lower bounds if the other bounds hold.
    for i in range(1 - target.is_urgent, size):
        row = edge.origins[i] * int(i != outage) * edge.source.clocks
        for j in range(size):
            place = row + edge.origins[j] * int(j != outage)
            matrix[place] = min(matrix[place], later[i * size + j])
    if not close_matrix(matrix, edge.source.clocks):
        return 0
    return apply_guard(space, edge.source, edge.label, matrix)
