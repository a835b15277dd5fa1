"""Allocates and grows the dictionaries of a compression tree. See ``kernels_tree.py`` for the method.

Kernels cannot allocate, so ``CompressionTree`` keeps the arrays, and gives each node a ``limit`` on its rows. The
kernels return to Python before they could exceed it. ``grow`` then enlarges hash tables, widens the rows of pairs whose
IDs need more bits, and sets new limits. Rows lie in address space that is reserved at the start, and keep their IDs, so
growth leaves all stored roots valid.

If the root itself lacks bits, ``plan_root`` finds a new layout, to which ``growth.py`` converts the stored roots.
"""

import hashlib
from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import uninterrupted
from conclave.engines.search.memory.allocation import HUGE_PAGE, reserve
from conclave.engines.search.memory.tree_shape import MAX_ID_BITS, ROOT_BITS, TreeShape
from conclave.semantics.native.kernels import structs
from conclave.semantics.native.kernels.load_kernels import Kernels
from conclave.semantics.requests.memory_limit import free_address_space

_MAX_LOAD = 3 / 4

_MIN_ENTRIES = 1 << 13

GROWTH = 1.2
"""Maximum growth factor of a table that fills a huge page."""

_PAIR_BYTES = 4
"""Initial size of a pair row."""

_SPARE_DIVISOR = 8
"""A table takes at most the free memory divided by this for capacity that is not needed yet."""

_ENTRY_MASK = (1 << 32) - 1

_REHASH_CHUNK = 1 << 23
"""Entries rehashed between two chances to handle an interrupt."""

_SCARCE_FACTOR = 3
"""If address space is limited, the rows of all dictionaries together reserve this multiple of the memory limit."""

_SEED = b"\x14"
"""Seed of the word hashes, which do not depend on the shape."""


class CompressionTree:
    """The dictionaries of all tree nodes, each with up to ``limit`` bytes of rows. Raises ``MemoryError``."""

    def __init__(self, kernels: Kernels, shape: TreeShape, limit: int) -> None:
        self._kernels = kernels
        self.shape = shape
        if free_address_space() is not None:
            limit = min(limit, _SCARCE_FACTOR * limit // max(shape.nodes, 1))

        memory = reserve(max(shape.nodes, 1) * structs.TreeNode.size, np.int64)  # aligned to a cache line
        self._memory: NDArray[np.int64] = memory.reshape(-1, structs.TreeNode.size)
        self.nodes = [structs.TreeNode(self._memory[node]) for node in range(shape.nodes)]
        self._tops = np.array([node for node, _ in shape.tops], np.int64)

        random = hashlib.shake_256(_SEED).digest(16 * shape.words)  # importing NumPy's generators is slow
        self._word_salts = np.frombuffer(random, np.uint64).reshape(2, -1) | np.uint64(1)

        self._salts: list[NDArray[np.uint64]] = []
        self._rows: list[NDArray[np.uint64]] = []
        self._hash_bytes: list[NDArray[np.uint8]] = []
        self._tables: list[NDArray[np.uint32]] = []
        self._scattered: list[NDArray[np.int64]] = []

        members = [1 << leaf for leaf in range(len(shape.leaves))]
        for node, fields in enumerate(self.nodes):
            fields.number = node
            if node < len(shape.leaves):
                self._init_leaf(fields, shape.leaves[node], limit)
            else:
                left, right = shape.pairs[node - len(shape.leaves)]
                members.append(members[left] | members[right])
                _init_pair(fields, left, right, members[node])
            self._rows.append(reserve(max(limit // 8, 1 << 16), np.uint64))
            fields.set(rows=self._rows[node])
            self._tables.append(reserve(_MIN_ENTRIES, np.uint32))
            _attach_table(fields, self._tables[node])

        self._change_masks = self._changes()
        self.fields = structs.Tree.new(leaves=len(shape.leaves), nodes=self._memory, node_count=shape.nodes)
        self.fields.set(tops=self._tops, top_count=len(shape.tops), changes=self._change_masks)
        self.set_root_layout(shape.tops)

    def _init_leaf(self, fields: structs.TreeNode, words: tuple[int, ...], limit: int) -> None:
        # The struct holds only addresses, so the lists keep the arrays alive.
        self._salts.append(self._salt(words))
        self._scattered.append(8 * np.array(words, np.int64))
        self._hash_bytes.append(reserve(max(limit // 8, 1 << 16), np.uint8))

        fields.set(salt=self._salts[-1], hash_bytes=self._hash_bytes[-1], width=len(words), offset=8 * words[0])
        is_contiguous = words == tuple(range(words[0], words[0] + len(words)))
        if not is_contiguous:
            fields.set(scattered=self._scattered[-1])
        fields.stride = 8 * len(words)
        fields.reach = 8 * max(len(words), structs.LANES) - 8

    @property
    def memory(self) -> int:
        return sum(node.count * _row_bytes(node) for node in self.nodes) + sum(table.nbytes for table in self._tables)

    def is_too_narrow(self, headroom: int) -> bool:
        """Return whether the root lacks the bits for ``headroom`` more rows in some dictionary."""
        return any(self.nodes[node].count + headroom > 1 << bits for node, bits in self.shape.tops)

    def plan_root(self, headroom: int, growth: float = 1) -> tuple[tuple[int, int], ...] | None:
        """Return the smallest root layout for ``growth`` times the current rows plus ``headroom``.

        Return None if that needs too many bits, or if states are their own roots.
        """
        if not self.shape.tops:
            return None

        needed = {node: int(growth * self.nodes[node].count + headroom).bit_length() for node, _ in self.shape.tops}
        spare = -sum(needed.values()) % 4
        if sum(needed.values()) > ROOT_BITS or max(needed.values()) > MAX_ID_BITS:
            return None

        # A root takes whole nibbles. The bits that this leaves over are shared out, the largest dictionaries first.
        by_size = sorted(needed, key=lambda node: -self.nodes[node].count)
        for k, node in enumerate(by_size):
            extra = min(MAX_ID_BITS - needed[node], -(-spare // (len(by_size) - k)))
            needed[node] += extra
            spare -= extra
        return tuple((node, needed[node]) for node, _ in self.shape.tops)

    def set_root_layout(self, tops: tuple[tuple[int, int], ...]) -> NDArray[np.uint64]:
        """Switch to a root layout. Return, for each top, its old shift, its old mask and its new shift."""
        moves = np.zeros((len(tops), 3), np.uint64)
        self.shape = replace(self.shape, tops=tops)
        self.fields.root_nibbles = self.shape.root_nibbles

        shift = 0
        for k, (node, bits) in enumerate(tops):
            fields = self.nodes[node]
            moves[k] = fields.shift, fields.mask, shift
            fields.shift = shift
            fields.mask = (1 << bits) - 1
            fields.limit = min(fields.limit, 1 << bits)  # until it grows
            shift += bits
        return moves

    def grow(self, headroom: int, free: int, factor: float = 1, slack: int = 0, must_fit_root: bool = True) -> bool:
        """Make space for ``headroom`` more rows in every dictionary. Return False if that takes over ``free`` bytes.

        factor: how much a full table grows if memory is plentiful.
        slack: rows to allocate beyond ``headroom``.
        must_fit_root: whether the root must be able to address the new rows.
        """
        for node, old in enumerate(self._tables):
            rows = self.nodes[node].count + headroom + slack
            if rows > _capacity(old.size):
                growth = factor if old.nbytes < HUGE_PAGE else min(factor, GROWTH)
                min_entries = int(rows / _MAX_LOAD + 1)
                entries = max(min_entries, min(int(growth * old.size), min_entries + free // _SPARE_DIVISOR // 4))
                free -= 4 * entries
                if entries >> MAX_ID_BITS or free < 0:
                    return False
                self._grow_table(node, entries)

        for pair, nodes in enumerate(self.shape.pairs, len(self.shape.leaves)):
            free -= self._widen(pair, nodes, headroom + slack, free)
        return free >= 0 and self._set_limits(headroom, free, must_fit_root)

    def _grow_table(self, node: int, entries: int) -> None:
        """Rehash a node into a table of ``entries`` entries. An interrupt leaves the old table in place."""
        fields = self.nodes[node]
        old = self._tables[node]
        table: NDArray[np.uint32] = reserve(entries, np.uint32, dense=True)
        larger = fields.copy()
        _attach_table(larger, table)

        for begin in range(0, old.size, _REHASH_CHUNK):
            end = min(begin + _REHASH_CHUNK, old.size)
            self._kernels.grow_table(fields, larger, begin, end)
        with uninterrupted():
            self._tables[node] = table
            _attach_table(fields, table)

    def _bits_of(self, pair: int) -> tuple[int, int]:
        """Return the widths of the two IDs in a pair row."""
        right = self.nodes[pair].split
        return 8 * self.nodes[pair].stride - right, right

    def _widen(self, pair: int, nodes: tuple[int, int], headroom: int, free: int) -> int:
        """Widen a pair's rows for ``headroom`` more rows in its children, and return the extra bytes needed.

        Nothing changes if they exceed ``free``.
        """
        fields = self.nodes[pair]
        stride = fields.stride
        left_bits, split = self._bits_of(pair)
        left_needs, right_needs = ((self.nodes[node].count + headroom).bit_length() for node in nodes)
        if left_needs <= left_bits and right_needs <= split:
            return 0

        wider = max(stride, -(-(left_needs + right_needs) // 8))
        extra = (wider - stride) * self.nodes[pair].count
        if wider * (fields.count + headroom) > self._rows[pair].nbytes - 16 * structs.LANES:
            return free + 1  # the wider rows exceed their reservation

        if extra <= free:
            # The spare bits are divided between the two IDs.
            new_split = min(right_needs + (8 * wider - left_needs - right_needs) // 2, MAX_ID_BITS)
            moves = np.array([(0, (1 << split) - 1, 0), (split, (1 << left_bits) - 1, new_split)], np.uint64)
            rows = self._rows[pair]
            count = self.nodes[pair].count
            with uninterrupted():
                self._kernels.repack(rows, 2 * stride, count, moves, len(moves), 2 * wider)
                fields.stride = wider
                fields.split = new_split
        return extra

    def _set_limits(self, headroom: int, free: int, must_fit_root: bool) -> bool:
        """Set the row limit of every dictionary. Return False if one leaves less than ``headroom``."""
        row_bytes = sum(map(_row_bytes, self.nodes))
        affordable = free // row_bytes if row_bytes else 0

        bits = dict(self.shape.tops) if must_fit_root else {}
        for pair, nodes in enumerate(self.shape.pairs, len(self.shape.leaves)):
            bits.update(zip(nodes, self._bits_of(pair), strict=True))

        for node in range(self.shape.nodes):
            fields = self.nodes[node]
            rows = 8 * (self._rows[node].size - 2 * structs.LANES) // fields.stride
            addressable = 1 << bits.get(node, MAX_ID_BITS)
            limit = min(_capacity(fields.entries), rows, addressable, fields.count + affordable)
            fields.limit = limit
            if limit < fields.count + headroom:
                return False
        return True

    def _salt(self, words: tuple[int, ...]) -> NDArray[np.uint64]:
        """Return two random words for each word of a leaf, in alternating blocks of eight."""
        groups = -(-len(words) // structs.LANES)
        salt = np.zeros((groups, 2, structs.LANES), np.uint64)
        for k, word in enumerate(words):
            salt[k // structs.LANES, :, k % structs.LANES] = self._word_salts[:, word]
        return salt

    def _changes(self) -> NDArray[np.uint64]:
        """Return the table that maps a block of eight words, and a mask of its changed words, to the changed leaves."""
        leaf_of = {word: leaf for leaf, words in enumerate(self.shape.leaves) for word in words}
        groups = -(-len(leaf_of) // structs.LANES)
        changes = np.zeros((groups, 1 << structs.LANES), np.uint64)
        masks = np.arange(1 << structs.LANES)
        for word, leaf in leaf_of.items():
            group, bit = divmod(word, structs.LANES)
            changes[group, masks >> bit & 1 == 1] |= np.uint64(1 << leaf)
        return changes


def _init_pair(fields: structs.TreeNode, left: int, right: int, members: int) -> None:
    fields.left = left
    fields.right = right
    fields.members = members
    fields.stride = _PAIR_BYTES
    fields.split = 4 * _PAIR_BYTES  # half of the bits of a row
    fields.reach = 7


def _row_bytes(node: structs.TreeNode) -> int:
    """Return the size of a row, including a leaf's hash byte but not its table entry."""
    return node.stride + (node.width > 0)


def _attach_table(fields: structs.TreeNode, table: NDArray[np.uint32]) -> None:
    rows = _capacity(table.size)
    # The bits of an entry that no row number needs.
    tags = _ENTRY_MASK >> rows.bit_length() << rows.bit_length()
    fields.set(table=table, entries=table.size, limit=rows, tags=tags)


def _capacity(entries: int) -> int:
    return int(entries * _MAX_LOAD)
