"""The dictionaries of tree compression, which intern short rows of words and identify each by an ID.

A leaf row holds state words. A pair row holds two row IDs, packed into as few bytes as possible. Rows are found through
a hash table of 32-bit entries with linear probing. The low bits of an entry hold the row ID plus one, the remaining
bits hold a tag taken from the hash, and 0 marks a free entry. The hash is scaled to the table, which can therefore have
any size.

Lookup and insertion are lock-free. A row is written before its entry is claimed, so a thread that sees the entry also
sees the row. In large dictionaries, a shard reserves ``ID_BLOCK`` IDs at once to avoid false sharing, so some IDs may
be unused.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.fields import Structs
from conclave.semantics.native.kernels.kernel_language import Word, address_of, export, inline, kernel, outline
from conclave.semantics.native.kernels.kernel_machine import (
    claim_half,
    compare_eight,
    fetch_add,
    folded_multiply,
    hash_eight,
    load,
    load_acquire_half,
    load_half,
    load_unaligned,
    prefetch,
    store,
    store_byte,
    store_half,
)
from conclave.semantics.native.kernels.structs import ID_BLOCK, IdRange, Tree, TreeNode

ID_BLOCKS_FROM = 1 << 12  # row count from which IDs are reserved in blocks
PREFETCH_DISTANCE = 16  # in entries, while a table is rehashed

_MIX = 0x9FB21C651E98DF25
_LOW = 0xFFFFFFFF


@inline
def row_address(node: TreeNode, row: int) -> int:
    return node.rows + row * node.stride


@inline
def prefetch_row(node: TreeNode, row: int) -> None:
    """Prefetch both ends of a row, which often spans two cache lines."""
    begin = row_address(node, row)
    prefetch(begin)
    prefetch(begin + node.reach)


@inline
def load_pair(node: TreeNode, row: int) -> Word:
    """Load a packed pair row. Seven bytes after it must be readable."""
    return load_unaligned(row_address(node, row)) & 0xFFFFFFFFFFFFFFFF >> Word(64 - 8 * node.stride)


@inline
def children_at(node: TreeNode, row: int) -> tuple[int, int]:
    """Return the two row IDs in a pair row."""
    packed = load_pair(node, row)
    split = node.split
    return int(packed >> split), int(packed & (1 << split) - 1)


@inline
def pack_pair(pair: Word, node: TreeNode) -> Word:
    """Pack two 32-bit IDs into a pair row."""
    return pair >> 32 << node.split | pair & _LOW


@inline
def hash_of_words(words: int, node: TreeNode) -> Word:
    """Hash a leaf, as the sum of the hashes of its words."""
    width = node.width
    salt = node.salt
    total = hash_eight(words, lane_mask(width), salt)
    for k in range(8, width, 8):
        total += hash_eight(words + 8 * k, lane_mask(width - k), salt + 16 * k)
    return total


@inline
def lane_mask(count: int) -> Word:
    """Return a mask of the first ``count`` of eight lanes."""
    return 255 >> Word(max(8 - count, 0))


@inline
def hash_of_word(word: Word) -> Word:
    """Hash a pair, a root or a single-word state."""
    return folded_multiply(word ^ 0x2545F4914F6CDD1D, 0x9E3779B97F4A7C15)


@inline
def home_entry(hashed: Word, node: TreeNode) -> int:
    """Return the address at which probing starts."""
    return node.table + 4 * int((folded_multiply(hashed, _MIX) >> 32) * Word(node.entries) >> 32)


@inline
def tag_of_row(hashed: Word, node: TreeNode) -> int:
    """Return the tag of a hash, at its bit position in an entry."""
    return int(folded_multiply(hashed, _MIX)) & node.tags


@inline
def row_of_entry(entry: int, tag_mask: int) -> int:
    """Return the row ID in an entry, or -1 if the entry is free."""
    return (entry & ~tag_mask) - 1


@inline
def end_of_table(node: TreeNode) -> int:
    return node.table + 4 * node.entries


@inline
def likely_entry(hashed: Word, node: TreeNode, entry: int) -> tuple[int, int]:
    """Probe from ``entry`` to the first entry that is free or has a matching tag. Return its address and row ID."""
    tags = node.tags
    tag = tag_of_row(hashed, node)
    content = load_acquire_half(entry)
    end = end_of_table(node)
    while content != 0 and content & tags != tag:
        entry += 4
        if entry == end:
            entry = node.table
        content = load_acquire_half(entry)
    return entry, row_of_entry(content, tags)


@inline
def rows_differ(a: int, b: int, width: int) -> bool:
    difference = compare_eight(a, b) & lane_mask(width)
    for k in range(8, width, 8):
        difference |= compare_eight(a + 8 * k, b + 8 * k) & lane_mask(width - k)
    return difference != 0


@outline
def allocate_row(node: TreeNode, ids: IdRange) -> int:
    if ids.next == ids.end:
        size = ID_BLOCK - (node.count & (ID_BLOCK - 1)) if node.count >= ID_BLOCKS_FROM else 1
        ids.next = fetch_add(address_of(node.count), size)
        ids.end = ids.next + size
    ids.next += 1
    return ids.next - 1


@kernel
def intern(words: int, hashed: Word, node: TreeNode, entry: int, id_ranges: Structs[IdRange]) -> int:
    """Return the ID of a leaf row, inserting it if it is new. The dictionary must have capacity.

    Probing starts at ``entry``. Seven words after ``words`` must be readable.
    """
    width = node.width
    table = node.table
    tags = node.tags
    tag = tag_of_row(hashed, node)
    end = end_of_table(node)
    new_row = -1

    while True:
        content = load_acquire_half(entry)
        if content == 0:
            if new_row < 0:
                new_row = allocate_row(node, id_ranges[node.number])
                row = row_address(node, new_row)
                node.hash_bytes[new_row] = int(hashed)
                for k in range(width):
                    store(row + 8 * k, load(words + 8 * k))
            # If another thread has claimed the entry first, its row may be the same, so it is compared below.
            content = claim_half(entry, tag | new_row + 1)
            if content == 0:
                return new_row

        if content & tags == tag:
            row = row_of_entry(content, tags)
            if not rows_differ(row_address(node, row), words, width):
                if new_row >= 0:
                    id_ranges[node.number].next = new_row  # another thread was first: return the ID
                return row
        entry += 4
        if entry == end:
            entry = table


@kernel
def intern_pair(pair: Word, hashed: Word, node: TreeNode, entry: int, id_ranges: Structs[IdRange]) -> int:
    """Return the ID of a pair of 32-bit IDs, inserting it if it is new."""
    table = node.table
    tags = node.tags
    tag = tag_of_row(hashed, node)
    end = end_of_table(node)
    packed = pack_pair(pair, node)
    new_row = -1

    while True:
        content = load_acquire_half(entry)
        if content == 0:
            if new_row < 0:
                new_row = allocate_row(node, id_ranges[node.number])
                for k in range(node.stride):  # bytewise, since other threads may write the next row
                    store_byte(row_address(node, new_row) + k, int(packed >> Word(8 * k)))
            content = claim_half(entry, tag | new_row + 1)
            if content == 0:
                return new_row

        if content & tags == tag:
            row = row_of_entry(content, tags)
            if load_pair(node, row) == packed:
                if new_row >= 0:
                    id_ranges[node.number].next = new_row
                return row
        entry += 4
        if entry == end:
            entry = table


@export
def grow_table(node: TreeNode, larger: TreeNode, begin: int, end: int) -> int:
    """Rehash the entries from ``begin`` to ``end`` into ``larger``, a copy of ``node`` with a larger table."""
    table = node.table
    tags = node.tags
    for k in range(begin, end + PREFETCH_DISTANCE):
        if k < end:
            prefetch_row(node, row_of_entry(load_half(table + 4 * k), tags))
        if k >= begin + PREFETCH_DISTANCE:
            row = row_of_entry(load_half(table + 4 * (k - PREFETCH_DISTANCE)), tags)
            if row >= 0:
                insert_entry(larger, row)
    return 0


@inline
def hash_of_row(node: TreeNode, row: int) -> Word:
    if node.width == 0:
        left, right = children_at(node, row)
        return hash_of_word(Word(left) << 32 | Word(right))
    return hash_of_words(row_address(node, row), node)


@inline
def insert_entry(node: TreeNode, row: int) -> None:
    """Add an entry for a row that has none."""
    hashed = hash_of_row(node, row)
    entry = home_entry(hashed, node)
    while load_half(entry) != 0:
        entry += 4
        if entry == end_of_table(node):
            entry = node.table
    store_half(entry, tag_of_row(hashed, node) | row + 1)


@kernel
def lacks_capacity(tree: Tree, rows: int) -> bool:
    """Return whether some dictionary cannot take ``rows`` more rows."""
    is_full = False
    for k in range(tree.node_count):
        is_full |= tree.nodes[k].count + rows > tree.nodes[k].limit
    return is_full
