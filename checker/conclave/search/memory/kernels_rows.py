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

from conclave.native.kernels.fields import Structs
from conclave.native.kernels.kernel_language import Word, address_of, export, inline, kernel, outline
from conclave.native.kernels.kernel_machine import (
    add_shared,
    claim_half,
    differ,
    fold,
    hash_eight,
    load,
    load_half,
    load_packed,
    load_shared_half,
    prefetch,
    store,
    store_byte,
    store_half,
)
from conclave.native.kernels.structs import STOCK, Node, Stock, Tree

MANY = 1 << 12  # row count from which IDs are reserved in blocks
AHEAD = 16  # in entries, while a table is rehashed

_MIX = 0x9FB21C651E98DF25
_LOW = 0xFFFFFFFF


@inline
def row_of(node: Node, row: int) -> int:
    return node.rows + row * node.stride


@inline
def ask_for_row(node: Node, row: int) -> None:
    """Prefetch both ends of a row, which often spans two cache lines."""
    begin = row_of(node, row)
    prefetch(begin)
    prefetch(begin + node.reach)


@inline
def packed_at(node: Node, row: int) -> Word:
    """Load a packed pair row. Seven bytes after it must be readable."""
    return load_packed(row_of(node, row)) & 0xFFFFFFFFFFFFFFFF >> Word(64 - 8 * node.stride)


@inline
def children_at(node: Node, row: int) -> tuple[int, int]:
    """Return the two row IDs in a pair row."""
    packed = packed_at(node, row)
    split = node.split
    return int(packed >> split), int(packed & (1 << split) - 1)


@inline
def packed_of(pair: Word, node: Node) -> Word:
    """Pack two 32-bit IDs into a pair row."""
    return pair >> 32 << node.split | pair & _LOW


@inline
def hash_of_words(words: int, node: Node) -> Word:
    """Hash a leaf, as the sum of the hashes of its words."""
    width = node.width
    salt = node.salt
    total = hash_eight(words, first_of(width), salt)
    for k in range(8, width, 8):
        total += hash_eight(words + 8 * k, first_of(width - k), salt + 16 * k)
    return total


@inline
def first_of(count: int) -> Word:
    """Return a mask of the first ``count`` of eight lanes."""
    return 255 >> Word(max(8 - count, 0))


@inline
def hash_of_word(word: Word) -> Word:
    """Hash a pair, a root or a single-word state."""
    return fold(word ^ 0x2545F4914F6CDD1D, 0x9E3779B97F4A7C15)


@inline
def entry_of(hashed: Word, node: Node) -> int:
    """Return the address at which probing starts."""
    return node.table + 4 * int((fold(hashed, _MIX) >> 32) * Word(node.entries) >> 32)


@inline
def tag_of_row(hashed: Word, node: Node) -> int:
    """Return the tag of a hash, at its bit position in an entry."""
    return int(fold(hashed, _MIX)) & node.tags


@inline
def row_in(entry: int, tag_mask: int) -> int:
    """Return the row ID in an entry, or -1 if the entry is free."""
    return (entry & ~tag_mask) - 1


@inline
def end_of_table(node: Node) -> int:
    return node.table + 4 * node.entries


@inline
def likely_entry(hashed: Word, node: Node, entry: int) -> tuple[int, int]:
    """Probe from ``entry`` to the first entry that is free or has a matching tag. Return its address and row ID."""
    tags = node.tags
    tag = tag_of_row(hashed, node)
    content = load_shared_half(entry)
    end = end_of_table(node)
    while content != 0 and content & tags != tag:
        entry += 4
        if entry == end:
            entry = node.table
        content = load_shared_half(entry)
    return entry, row_in(content, tags)


@inline
def differ_in(a: int, b: int, width: int) -> bool:
    difference = differ(a, b) & first_of(width)
    for k in range(8, width, 8):
        difference |= differ(a + 8 * k, b + 8 * k) & first_of(width - k)
    return difference != 0


@outline
def next_row(node: Node, ids: Stock) -> int:
    if ids.next == ids.end:
        size = STOCK - (node.count & (STOCK - 1)) if node.count >= MANY else 1
        ids.next = add_shared(address_of(node.count), size)
        ids.end = ids.next + size
    ids.next += 1
    return ids.next - 1


@kernel
def intern(words: int, hashed: Word, node: Node, entry: int, id_ranges: Structs[Stock]) -> int:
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
        content = load_shared_half(entry)
        if content == 0:
            if new_row < 0:
                new_row = next_row(node, id_ranges[node.number])
                row = row_of(node, new_row)
                node.shares[new_row] = int(hashed)
                for k in range(width):
                    store(row + 8 * k, load(words + 8 * k))
            content = claim_half(entry, tag | new_row + 1)
            if content == 0:
                return new_row
        if content & tags == tag:
            row = row_in(content, tags)
            if not differ_in(row_of(node, row), words, width):
                if new_row >= 0:
                    id_ranges[node.number].next = new_row  # another thread won the race: return the ID
                return row
        entry += 4
        if entry == end:
            entry = table


@kernel
def intern_pair(pair: Word, hashed: Word, node: Node, entry: int, id_ranges: Structs[Stock]) -> int:
    """Return the ID of a pair of 32-bit IDs, inserting it if it is new."""
    table = node.table
    tags = node.tags
    tag = tag_of_row(hashed, node)
    end = end_of_table(node)
    packed = packed_of(pair, node)
    new_row = -1
    while True:
        content = load_shared_half(entry)
        if content == 0:
            if new_row < 0:
                new_row = next_row(node, id_ranges[node.number])
                for k in range(node.stride):  # bytewise, since other threads may write the next row
                    store_byte(row_of(node, new_row) + k, int(packed >> Word(8 * k)))
            content = claim_half(entry, tag | new_row + 1)
            if content == 0:
                return new_row
        if content & tags == tag:
            row = row_in(content, tags)
            if packed_at(node, row) == packed:
                if new_row >= 0:
                    id_ranges[node.number].next = new_row
                return row
        entry += 4
        if entry == end:
            entry = table


@export
def grow_table(node: Node, larger: Node, begin: int, end: int) -> int:
    """Rehash the entries from ``begin`` to ``end`` into ``larger``, a copy of ``node`` with a larger table."""
    table = node.table
    tags = node.tags
    for k in range(begin, end + AHEAD):
        if k < end:
            ask_for_row(node, row_in(load_half(table + 4 * k), tags))
        if k >= begin + AHEAD:
            row = row_in(load_half(table + 4 * (k - AHEAD)), tags)
            if row >= 0:
                put_into_table(larger, row)
    return 0


@inline
def hash_of_row(node: Node, row: int) -> Word:
    if node.width == 0:
        left, right = children_at(node, row)
        return hash_of_word(Word(left) << 32 | Word(right))
    return hash_of_words(row_of(node, row), node)


@inline
def put_into_table(node: Node, row: int) -> None:
    """Add an entry for a row that has none."""
    hashed = hash_of_row(node, row)
    entry = entry_of(hashed, node)
    while load_half(entry) != 0:
        entry += 4
        if entry == end_of_table(node):
            entry = node.table
    store_half(entry, tag_of_row(hashed, node) | row + 1)


@kernel
def crowded(tree: Tree, rows: int) -> bool:
    """Return whether some dictionary cannot take ``rows`` more rows."""
    is_full = False
    for k in range(tree.node_count):
        is_full |= tree.nodes[k].count + rows > tree.nodes[k].limit
    return is_full
