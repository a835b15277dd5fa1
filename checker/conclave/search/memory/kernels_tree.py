"""Tree compression: each state is stored, without loss, as a root of at most 64 bits.

The method follows Laarman, van de Pol and Weber, "Parallel Recursive State Compression for Free", SPIN 2011. The words
of a state are divided into leaves, and each leaf is interned in a dictionary. Pairs of tree nodes are interned in
further dictionaries where that saves memory. The root concatenates the row IDs of the *tops*, the nodes without a
parent, and is stored in whole nibbles. A single-word state is its own root. A successor shares most nodes with its
parent, so only the changed ones are looked up.

The low bits of a state's *hash sum*, the sum of the hashes of its words, select its shard. The shard thus depends
neither on the tree nor on row IDs, which vary with thread timing, and can be updated incrementally from the changed
leaves.
"""

from __future__ import annotations

from conclave.native.kernels.fields import Structs
from conclave.native.kernels.kernel_language import Longs, Word, inline, kernel
from conclave.native.kernels.kernel_machine import (
    copy_some,
    differ,
    load,
    load_byte,
    load_packed,
    prefetch,
    store,
    store_packed,
    trailing_zeros,
)
from conclave.native.kernels.structs import Job, Node, Record, Scratch, Stock, Tree
from conclave.search.memory.kernels_rows import (
    ask_for_row,
    children_at,
    entry_of,
    first_of,
    hash_of_word,
    hash_of_words,
    intern,
    intern_pair,
    likely_entry,
    row_of,
)


@inline
def mask_of_roots(nibbles: int) -> Word:
    return 0xFFFFFFFFFFFFFFFF >> Word(64 - 4 * nibbles)


@inline
def place_of_root(roots: int, nibbles: int, k: int) -> tuple[int, int]:
    """Return the byte address and the bit offset of the ``k``-th root.

    The offset is 4 only for an odd number of nibbles, that is, at most 60 bits, so one load always suffices.
    """
    return roots + (nibbles * k >> 1), 4 * (nibbles * k & 1)


@inline
def root_at(roots: int, nibbles: int, k: int) -> Word:
    """Load the ``k``-th root. Seven bytes after the last one must be readable."""
    address, shift = place_of_root(roots, nibbles, k)
    return load_packed(address) >> Word(shift) & mask_of_roots(nibbles)


@inline
def store_root(roots: int, nibbles: int, k: int, root: Word) -> None:
    """Append the ``k``-th root, zeroing the bits after it."""
    address, shift = place_of_root(roots, nibbles, k)
    if shift == 0:  # reading a new page before writing it would cost an extra page fault
        store_packed(address, root)
    else:
        store_packed(address, root << 4 | Word(load_byte(address) & 15))


@inline
def replace_root(roots: int, nibbles: int, k: int, root: Word) -> None:
    """Overwrite the ``k``-th root, preserving its neighbors."""
    address, shift = place_of_root(roots, nibbles, k)
    neighbors = load_packed(address) & ~(mask_of_roots(nibbles) << Word(shift))
    store_packed(address, root << Word(shift) | neighbors)


# The row IDs of a state are followed by a cache: for each leaf, 1 + the ID of the row that was last decompressed.


@inline
def size_of_numbers(tree: Tree) -> int:
    return 16 * tree.node_count


@kernel
def name_nodes(tree: Tree, roots: int, begin: int, count: int, out: int) -> None:
    """Write the row IDs of all tree nodes for ``count`` states from ``begin`` on, and prefetch the rows."""
    size = size_of_numbers(tree)
    root_size = tree.root_nibbles
    for k in range(tree.top_count):
        top = tree.tops[k]
        node = tree.nodes[top]
        for i in range(count):
            row_ids = Longs(out + size * i)
            row_ids[top] = int(root_at(roots, root_size, begin + i) >> node.shift & node.mask)
            ask_for_row(node, row_ids[top])
    pair = tree.node_count - 1
    while pair >= tree.leaves:
        node = tree.nodes[pair]
        left = node.left
        right = node.right
        for i in range(count):
            row_ids = Longs(out + size * i)
            left_row, right_row = children_at(node, row_ids[pair])
            row_ids[left] = left_row
            row_ids[right] = right_row
            ask_for_row(tree.nodes[left], left_row)
            ask_for_row(tree.nodes[right], right_row)
        pair -= 1


@kernel
def restore(tree: Tree, row_ids: Longs, state: int) -> None:
    """Write the words of a state from its row IDs. Scattered leaves that are already in place are skipped."""
    nodes = tree.node_count
    for leaf in range(tree.leaves):
        node = tree.nodes[leaf]
        row_id = row_ids[leaf]
        row = row_of(node, row_id)
        width = node.width
        if int(node.scattered) == 0:
            target = state + node.offset
            for k in range(0, width, 8):
                copy_some(target + 8 * k, row + 8 * k, first_of(width - k))
        elif row_ids[nodes + leaf] != row_id + 1:
            row_ids[nodes + leaf] = row_id + 1
            scattered = node.scattered
            for k in range(width):
                store(state + scattered[k], load(row + 8 * k))


@inline
def words_of(node: Node, state: int, target: int) -> int:
    """Return the address of a leaf's words in a state. Scattered words are gathered at ``target``."""
    scattered = node.scattered
    if int(scattered) == 0:
        return state + node.offset
    for k in range(node.width):
        store(target + 8 * k, load(state + scattered[k]))
    return target


@inline
def root_of(tree: Tree, row_ids: Longs) -> Word:
    root = Word(0)
    for k in range(tree.top_count):
        top = tree.tops[k]
        root |= Word(row_ids[top]) << tree.nodes[top].shift
    return root


@inline
def children_of(node: Node, row_ids: Longs) -> Word:
    """Return the row IDs of a pair's children as one word."""
    return Word(row_ids[node.left]) << 32 | Word(row_ids[node.right])


@inline
def owner_of(hash_sum: int, shards: int) -> int:
    return hash_sum & (shards - 1)


# Successors are compressed in batches, with one pass over all changed nodes for each stage of a lookup, so that cache
# misses overlap.


@inline
def numbers_in(record: Record) -> Longs:
    return Longs(int(record) + Record.bytes)


@inline
def changed_leaves(tree: Tree, words: int, state: int, parent: int) -> Word:
    """Return a mask of the leaves in which two states differ."""
    changed = Word(0)
    for k in range(0, words, 8):
        changed |= tree.changes[(k << 5) + int(differ(state + 8 * k, parent + 8 * k))]
    return changed


@inline
def leaf_jobs(tree: Tree, changed: Word, state: int, record: Record, gathered: int, lookups: int) -> tuple[int, int]:
    """Append a lookup for each changed leaf. Return the new ends of ``lookups`` and ``gathered``."""
    while changed != 0:
        leaf = trailing_zeros(changed)
        changed &= changed - 1
        lookup = Job(lookups)
        lookup.node = tree.nodes[leaf]
        lookup.number = Longs(int(numbers_in(record)) + 8 * leaf)
        words = words_of(lookup.node, state, gathered)
        lookup.content = Word(words)
        lookup.entry = int(record)
        if words == gathered:
            gathered += 8 * lookup.node.width
        lookups += Job.bytes
    return lookups, gathered


@kernel
def do_leaf_jobs(lookups: int, end: int, id_ranges: Structs[Stock]) -> None:
    """Perform the lookups of leaves, store their row IDs, and update the hash sums."""
    for at in range(lookups, end, Job.bytes):
        lookup = Job(at)
        node = lookup.node
        lookup.hashed = hash_of_words(int(lookup.content), node)
        entry = entry_of(lookup.hashed, node)
        prefetch(entry)
        Record(lookup.entry).share += int(lookup.hashed) - node.shares[lookup.number[0]]
        lookup.entry = entry
    ask_for_rows(lookups, end)
    for at in range(lookups, end, Job.bytes):
        lookup = Job(at)
        lookup.number[0] = intern(int(lookup.content), lookup.hashed, lookup.node, lookup.entry, id_ranges)


@inline
def ask_for_rows(lookups: int, end: int) -> None:
    """Prefetch the row that each lookup will probably compare."""
    for at in range(lookups, end, Job.bytes):
        lookup = Job(at)
        entry, row = likely_entry(lookup.hashed, lookup.node, lookup.entry)
        lookup.entry = entry
        ask_for_row(lookup.node, row)


@kernel
def do_pair_jobs(
    tree: Tree, records: int, records_end: int, stride: int, lookups: int, id_ranges: Structs[Stock]
) -> None:
    """Intern the changed pairs of all successors, bottom up, one tree node at a time."""
    for pair in range(tree.leaves, tree.node_count):
        node = tree.nodes[pair]
        members = node.members
        end = lookups
        for at in range(records, records_end, stride):
            lookup = Job(end)
            row_ids = numbers_in(Record(at))
            lookup.number = Longs(int(row_ids) + 8 * pair)
            lookup.node = node
            lookup.content = children_of(node, row_ids)
            lookup.hashed = hash_of_word(lookup.content)
            lookup.entry = entry_of(lookup.hashed, node)
            prefetch(lookup.entry)
            end += Job.bytes * int(Record(at).changed & members != 0)
        ask_for_rows(lookups, end)
        for at in range(lookups, end, Job.bytes):
            lookup = Job(at)
            lookup.number[0] = intern_pair(lookup.content, lookup.hashed, node, lookup.entry, id_ranges)


@inline
def record_at(tree: Tree, scratch: Scratch, k: int) -> Record:
    return Record(scratch.successors + k * (Record.bytes + 8 * tree.node_count))


@kernel
def compress_apart(tree: Tree, scratch: Scratch, states: int, second: int, count: int) -> None:
    """Compress up to one batch of states without the help of a parent, and write their records.

    ``states`` and ``second`` are the addresses of the first two, which determine the stride. Seven words after each
    state must be readable, and the dictionaries must have enough capacity.
    """
    gathered = scratch.gathered
    end = scratch.jobs
    base_sum = 0  # cancels what intern_leaves subtracts for the old row ID 0
    for leaf in range(tree.leaves):
        base_sum += tree.nodes[leaf].shares[0]
    for k in range(count):
        state = states + (second - states) * k
        record = record_at(tree, scratch, k)
        if tree.leaves == 0:
            record.root = load(state)
            record.share = int(hash_of_word(load(state)))
        else:
            record.share = base_sum
            record.changed = 0xFFFFFFFFFFFFFFFF >> Word(64 - tree.leaves)
            for node in range(tree.node_count):
                numbers_in(record)[node] = 0
            end, gathered = leaf_jobs(tree, record.changed, state, record, gathered, end)
    if tree.leaves > 0:
        stride = int(record_at(tree, scratch, 1)) - scratch.successors
        last = scratch.successors + stride * count
        do_leaf_jobs(scratch.jobs, end, scratch.stocks)
        do_pair_jobs(tree, scratch.successors, last, stride, scratch.jobs, scratch.stocks)
        for k in range(count):
            record = record_at(tree, scratch, k)
            record.root = root_of(tree, numbers_in(record))
