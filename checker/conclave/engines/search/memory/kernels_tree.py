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

from conclave.engines.search.memory.kernels_rows import (
    children_at,
    hash_of_word,
    hash_of_words,
    home_entry,
    intern,
    intern_pair,
    lane_mask,
    likely_entry,
    prefetch_row,
    row_address,
)
from conclave.semantics.native.kernels.fields import Structs
from conclave.semantics.native.kernels.kernel_language import Longs, Word, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import (
    compare_eight,
    copy_masked,
    load,
    load_byte,
    load_unaligned,
    prefetch,
    store,
    store_unaligned,
    trailing_zeros,
)
from conclave.semantics.native.kernels.structs import IdRange, Lookup, Scratch, SuccessorRecord, Tree, TreeNode


@inline
def root_mask(nibbles: int) -> Word:
    return 0xFFFFFFFFFFFFFFFF >> Word(64 - 4 * nibbles)


@inline
def root_position(roots: int, nibbles: int, k: int) -> tuple[int, int]:
    """Return the byte address and the bit offset of the ``k``-th root.

    The offset is 4 only for an odd number of nibbles, that is, at most 60 bits, so one load always suffices.
    """
    return roots + (nibbles * k >> 1), 4 * (nibbles * k & 1)


@inline
def root_at(roots: int, nibbles: int, k: int) -> Word:
    """Load the ``k``-th root. Seven bytes after the last one must be readable."""
    address, shift = root_position(roots, nibbles, k)
    return load_unaligned(address) >> Word(shift) & root_mask(nibbles)


@inline
def store_root(roots: int, nibbles: int, k: int, root: Word) -> None:
    """Append the ``k``-th root, zeroing the bits after it."""
    address, shift = root_position(roots, nibbles, k)
    if shift == 0:  # reading a new page before writing it would cost an extra page fault
        store_unaligned(address, root)
    else:
        store_unaligned(address, root << 4 | Word(load_byte(address) & 15))


@inline
def replace_root(roots: int, nibbles: int, k: int, root: Word) -> None:
    """Overwrite the ``k``-th root, preserving its neighbors."""
    address, shift = root_position(roots, nibbles, k)
    neighbors = load_unaligned(address) & ~(root_mask(nibbles) << Word(shift))
    store_unaligned(address, root << Word(shift) | neighbors)


# The row IDs of a state are followed by a cache: for each leaf, 1 + the ID of the row that was last decompressed.


@inline
def row_ids_bytes(tree: Tree) -> int:
    return 16 * tree.node_count


@kernel
def unpack_roots(tree: Tree, roots: int, begin: int, count: int, out: int) -> None:
    """Write the row IDs of all tree nodes for ``count`` states from ``begin`` on, and prefetch the rows."""
    size = row_ids_bytes(tree)
    root_size = tree.root_nibbles
    for k in range(tree.top_count):
        top = tree.tops[k]
        node = tree.nodes[top]
        for i in range(count):
            row_ids = Longs(out + size * i)
            row_ids[top] = int(root_at(roots, root_size, begin + i) >> node.shift & node.mask)
            prefetch_row(node, row_ids[top])

    # Children have lower numbers than their pair, so each pair's row ID is known when its turn comes.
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
            prefetch_row(tree.nodes[left], left_row)
            prefetch_row(tree.nodes[right], right_row)
        pair -= 1


@kernel
def decompress(tree: Tree, row_ids: Longs, state: int) -> None:
    """Write the words of a state from its row IDs. Scattered leaves that are already in place are skipped."""
    nodes = tree.node_count
    for leaf in range(tree.leaves):
        node = tree.nodes[leaf]
        row_id = row_ids[leaf]
        row = row_address(node, row_id)
        width = node.width

        if int(node.scattered) == 0:
            target = state + node.offset
            for k in range(0, width, 8):
                copy_masked(target + 8 * k, row + 8 * k, lane_mask(width - k))
        elif row_ids[nodes + leaf] != row_id + 1:
            row_ids[nodes + leaf] = row_id + 1
            scattered = node.scattered
            for k in range(width):
                store(state + scattered[k], load(row + 8 * k))


@inline
def leaf_words(node: TreeNode, state: int, target: int) -> int:
    """Return the address of a leaf's words in a state. Scattered words are gathered at ``target``."""
    scattered = node.scattered
    if int(scattered) == 0:
        return state + node.offset
    for k in range(node.width):
        store(target + 8 * k, load(state + scattered[k]))
    return target


@inline
def pack_root(tree: Tree, row_ids: Longs) -> Word:
    root = Word(0)
    for k in range(tree.top_count):
        top = tree.tops[k]
        root |= Word(row_ids[top]) << tree.nodes[top].shift
    return root


@inline
def children_of(node: TreeNode, row_ids: Longs) -> Word:
    """Return the row IDs of a pair's children as one word."""
    return Word(row_ids[node.left]) << 32 | Word(row_ids[node.right])


@inline
def owner_shard(hash_sum: int, shards: int) -> int:
    return hash_sum & (shards - 1)


# Successors are compressed in batches, with one pass over all changed nodes for each stage of a lookup, so that cache
# misses overlap.


@inline
def row_ids_of(record: SuccessorRecord) -> Longs:
    return Longs(int(record) + SuccessorRecord.bytes)


@inline
def changed_leaves(tree: Tree, words: int, state: int, parent: int) -> Word:
    """Return a mask of the leaves in which two states differ."""
    changed = Word(0)
    for k in range(0, words, 8):
        changed |= tree.changes[(k << 5) + int(compare_eight(state + 8 * k, parent + 8 * k))]
    return changed


@inline
def queue_leaf_lookups(
    tree: Tree, changed: Word, state: int, record: SuccessorRecord, gathered: int, lookups: int
) -> tuple[int, int]:
    """Append a lookup for each changed leaf. Return the new ends of ``lookups`` and ``gathered``."""
    while changed != 0:
        leaf = trailing_zeros(changed)
        changed &= changed - 1
        lookup = Lookup(lookups)
        lookup.node = tree.nodes[leaf]
        lookup.result = Longs(int(row_ids_of(record)) + 8 * leaf)
        words = leaf_words(lookup.node, state, gathered)
        lookup.content = Word(words)
        lookup.entry = int(record)
        if words == gathered:
            gathered += 8 * lookup.node.width
        lookups += Lookup.bytes
    return lookups, gathered


@kernel
def intern_leaves(lookups: int, end: int, id_ranges: Structs[IdRange]) -> None:
    """Perform the lookups of leaves, store their row IDs, and update the hash sums."""
    for at in range(lookups, end, Lookup.bytes):
        lookup = Lookup(at)
        node = lookup.node
        lookup.hashed = hash_of_words(int(lookup.content), node)
        entry = home_entry(lookup.hashed, node)
        prefetch(entry)
        SuccessorRecord(lookup.entry).hash_sum += int(lookup.hashed) - node.hash_bytes[lookup.result[0]]
        lookup.entry = entry

    prefetch_rows(lookups, end)
    for at in range(lookups, end, Lookup.bytes):
        lookup = Lookup(at)
        lookup.result[0] = intern(int(lookup.content), lookup.hashed, lookup.node, lookup.entry, id_ranges)


@inline
def prefetch_rows(lookups: int, end: int) -> None:
    """Prefetch the row that each lookup will probably compare."""
    for at in range(lookups, end, Lookup.bytes):
        lookup = Lookup(at)
        entry, row = likely_entry(lookup.hashed, lookup.node, lookup.entry)
        lookup.entry = entry
        prefetch_row(lookup.node, row)


@kernel
def intern_pairs(
    tree: Tree, records: int, records_end: int, stride: int, lookups: int, id_ranges: Structs[IdRange]
) -> None:
    """Intern the changed pairs of all successors, bottom up, one tree node at a time."""
    for pair in range(tree.leaves, tree.node_count):
        node = tree.nodes[pair]
        members = node.members
        end = lookups
        for at in range(records, records_end, stride):
            lookup = Lookup(end)
            row_ids = row_ids_of(SuccessorRecord(at))
            lookup.result = Longs(int(row_ids) + 8 * pair)
            lookup.node = node
            lookup.content = children_of(node, row_ids)
            lookup.hashed = hash_of_word(lookup.content)
            lookup.entry = home_entry(lookup.hashed, node)
            prefetch(lookup.entry)
            # Without a branch: the lookup of an unchanged pair is overwritten by the next one.
            end += Lookup.bytes * int(SuccessorRecord(at).changed & members != 0)

        prefetch_rows(lookups, end)
        for at in range(lookups, end, Lookup.bytes):
            lookup = Lookup(at)
            lookup.result[0] = intern_pair(lookup.content, lookup.hashed, node, lookup.entry, id_ranges)


@inline
def record_at(tree: Tree, scratch: Scratch, k: int) -> SuccessorRecord:
    return SuccessorRecord(scratch.successors + k * (SuccessorRecord.bytes + 8 * tree.node_count))


@kernel
def compress_unrelated(tree: Tree, scratch: Scratch, states: int, second: int, count: int) -> None:
    """Compress up to one batch of states without the help of a parent, and write their records.

    ``states`` and ``second`` are the addresses of the first two, which determine the stride. Seven words after each
    state must be readable, and the dictionaries must have enough capacity.
    """
    gathered = scratch.gathered
    end = scratch.jobs
    base_sum = 0  # cancels what intern_leaves subtracts for the old row ID 0
    for leaf in range(tree.leaves):
        base_sum += tree.nodes[leaf].hash_bytes[0]

    for k in range(count):
        state = states + (second - states) * k
        record = record_at(tree, scratch, k)
        if tree.leaves == 0:
            record.root = load(state)
            record.hash_sum = int(hash_of_word(load(state)))
        else:
            record.hash_sum = base_sum
            record.changed = 0xFFFFFFFFFFFFFFFF >> Word(64 - tree.leaves)
            for node in range(tree.node_count):
                row_ids_of(record)[node] = 0
            end, gathered = queue_leaf_lookups(tree, record.changed, state, record, gathered, end)

    if tree.leaves > 0:
        stride = int(record_at(tree, scratch, 1)) - scratch.successors
        last = scratch.successors + stride * count
        intern_leaves(scratch.jobs, end, scratch.free_ids)
        intern_pairs(tree, scratch.successors, last, stride, scratch.jobs, scratch.free_ids)
        for k in range(count):
            record = record_at(tree, scratch, k)
            record.root = pack_root(tree, row_ids_of(record))
