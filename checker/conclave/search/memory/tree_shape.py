"""The shape of a compression tree: how words are grouped into leaves, and how the root is laid out."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

ROOT_BITS = 64
MAX_ID_BITS = 32

LEAF_WORDS = 8
"""Words per leaf in the default shape, unless that gives too many leaves."""

MAX_LEAVES = 64
"""A set of leaves must fit in one word."""


@dataclass(frozen=True)
class TreeShape:
    """A forest whose nodes are numbered leaves first, children before parents. It is empty for single-word states.

    leaves: the word indices of each leaf.
    pairs: the two children of each inner node.
    tops: each node without a parent, with the width of its row ID in the root.
    """

    leaves: tuple[tuple[int, ...], ...]
    pairs: tuple[tuple[int, int], ...]
    tops: tuple[tuple[int, int], ...]

    @property
    def root_nibbles(self) -> int:
        return nibbles_of_root(self.tops) if self.tops else ROOT_BITS // 4

    def __post_init__(self) -> None:
        joined = [node for pair in self.pairs for node in pair]
        assert sorted(joined + [node for node, _ in self.tops]) == list(range(self.nodes))
        assert len(self.leaves) <= MAX_LEAVES
        assert all(max(pair) < len(self.leaves) + k for k, pair in enumerate(self.pairs))
        assert sum(bits for _, bits in self.tops) <= ROOT_BITS
        assert all(0 <= bits <= MAX_ID_BITS for _, bits in self.tops)

    @property
    def nodes(self) -> int:
        return len(self.leaves) + len(self.pairs)

    @property
    def words(self) -> int:
        """Words per state; 0 for single-word states, which have no leaves."""
        return sum(map(len, self.leaves))


def nibbles_of_root(tops: Sequence[tuple[int, int]]) -> int:
    return max(1, -(-sum(bits for _, bits in tops) // 4))


def default_shape(words: int) -> TreeShape:
    """Return a balanced tree over consecutive words. Its two tops get 32 bits each, so the root never overflows."""
    if words == 1:
        return TreeShape((), (), ())
    leaves = 2
    while words > leaves * LEAF_WORDS and leaves < MAX_LEAVES:
        leaves *= 2
    ends = [k * words // leaves for k in range(leaves + 1)]
    pairs: list[tuple[int, int]] = []
    level = list(range(leaves))
    while len(level) > 2:
        parents = []
        for left, right in zip(level[::2], level[1::2], strict=True):
            parents.append(leaves + len(pairs))
            pairs.append((left, right))
        level = parents
    leaf_words = tuple(tuple(range(ends[k], ends[k + 1])) for k in range(leaves))
    return TreeShape(leaf_words, tuple(pairs), tuple((node, MAX_ID_BITS) for node in level))
