"""The shape of a compression tree: how words are grouped into leaves, and how the root is laid out.

A memory-efficient shape is chosen from a sample of states, by greedy clustering of their words. A tree node has one row
for each distinct value of the words below it, so correlated words belong together. Words that vary independently are
better kept apart: they then need few rows, at the cost of some root bits. The 64 bits of the root must also suffice for
the states still to be found.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from math import log, log2

import numpy as np
from numpy.typing import NDArray

ROOT_BITS = 64
MAX_ID_BITS = 32

LEAF_WORDS = 8
"""Words per leaf in the default shape, unless that gives too many leaves."""

MAX_LEAVES = 64
"""A set of leaves must fit in one word."""

MAX_TUNED_LEAVES = 6
MAX_TUNED_NODES = 2 * MAX_TUNED_LEAVES - 1

MAX_CLUSTERS = 64
"""Maximum number of initial clusters, since merging takes at least quadratic time."""

_ENTRY_BYTES = 6
"""Approximate table space per row, including free entries."""

_HASH_BYTES = 1
"""Size of the stored hash of a leaf row."""

PLANNED_GROWTH = 8
"""The shape is chosen for this multiple of the current states."""

_SPARE_BITS = 1

SLACK = 0.5
"""Extra bytes per state that are acceptable for a shape with fewer leaves, which is faster."""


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
    leaf_words = tuple(tuple(range(ends[k], ends[k + 1])) for k in range(leaves))
    *pairs, tops = ((2 * k, 2 * k + 1) for k in range(leaves - 1))  # nodes are numbered level by level
    return TreeShape(leaf_words, tuple(pairs), tuple((node, MAX_ID_BITS) for node in tops))


class TreeSample:
    """Word hashes of sampled states, from which the number of rows of any tree node can be estimated."""

    def __init__(self, states: NDArray[np.uint64], total: int, headroom: int = 0) -> None:
        """``states`` is a sample of ``total`` states. Roots must address at least ``headroom`` more rows."""
        self.headroom = headroom
        random = np.random.Generator(np.random.PCG64(3))
        factors = random.integers(0, 1 << 64, (2, states.shape[1]), np.uint64) | np.uint64(1)

        self.states, self.words = states.shape
        self._hashes = np.empty((self.words, self.states), np.uint64)
        for word, hashes in enumerate(self._hashes):
            mixed = (states[:, word] ^ factors[0, word]) * factors[1, word]
            hashes[:] = (mixed ^ mixed >> np.uint64(29)) * factors[0, word]

        self._merged: dict[tuple[WordCluster, WordCluster, bool], WordCluster] = {}
        self.scale = total * PLANNED_GROWTH / self.states
        """Ratio of the planned number of states to the sample size."""

    def cluster(self, words: Sequence[int]) -> WordCluster:
        """Estimate the rows of a leaf with these words, extrapolating their growth within the sample."""
        hashes = self._hashes[list(words)].sum(axis=0, dtype=np.uint64)
        rows = _count_distinct(hashes)
        growth = 0.0  # the exponent with which the rows grow in the states, over the last three doublings
        if rows > 1:
            growth = log2(rows / _count_distinct(hashes[: self.states // 8])) / 3
        return WordCluster(tuple(words), rows * self.scale ** min(growth, 1.0), self.headroom)

    def merge(self, a: WordCluster, b: WordCluster, as_leaf: bool) -> WordCluster:
        """Merge two clusters into a leaf, or into a pair if that is allowed and smaller."""
        key = (a, b, as_leaf)
        if key not in self._merged:
            leaf = self.cluster(a.words + b.words)
            pair = WordCluster(leaf.words, leaf.rows, self.headroom, (a, b))
            both_leaves = a.pair is None and b.pair is None
            self._merged[key] = leaf if as_leaf or (both_leaves and leaf.cost <= pair.cost) else pair
        return self._merged[key]


def _count_distinct(hashes: NDArray[np.uint64]) -> int:
    """Estimate the number of distinct hashes by linear counting.

    K.-Y. Whang, B. T. Vander-Zanden and H. M. Taylor, *A Linear-Time Probabilistic Counting Algorithm for Database
    Applications* (1990).
    """
    bits = max(1, (4 * len(hashes) - 1).bit_length())
    taken = np.zeros(1 << bits, np.bool_)
    taken[(hashes >> np.uint64(64 - bits)).astype(np.int64)] = True
    free = taken.size - np.count_nonzero(taken)
    return max(1, round(taken.size * log(taken.size / free)))


@dataclass(frozen=True)
class WordCluster:
    """A candidate tree node: its words, their estimated number of distinct values and, for a pair, its children."""

    words: tuple[int, ...]
    rows: float
    headroom: int = 0
    pair: tuple[WordCluster, WordCluster] | None = None

    @property
    def bits(self) -> int:
        """Width of a row ID, with some bits to spare."""
        if self.rows <= 1:
            return 0
        return min(MAX_ID_BITS, int(log2(self.rows * (1 << _SPARE_BITS) + self.headroom) + 1))

    @cached_property
    def cost(self) -> float:
        """Bytes of the rows in this subtree."""
        if self.pair is None:
            return self.rows * (_ENTRY_BYTES + _HASH_BYTES + 8 * len(self.words))
        width = -(-(self.pair[0].bits + self.pair[1].bits) // 8)
        return self.rows * (_ENTRY_BYTES + width) + self.pair[0].cost + self.pair[1].cost


def estimate_cost(sample: TreeSample, shape: TreeShape) -> float:
    """Estimate the bytes of all rows in a tree of this shape."""
    clusters = [sample.cluster(leaf) for leaf in shape.leaves]
    for left, right in shape.pairs:
        words = clusters[left].words + clusters[right].words
        children = clusters[left], clusters[right]
        clusters.append(WordCluster(words, sample.cluster(words).rows, sample.headroom, children))
    return sum(clusters[node].cost for node, _ in shape.tops)


def best_shape(sample: TreeSample) -> TreeShape:
    """Return the shape with the fewest leaves whose estimated cost is close to the best."""
    singletons = [sample.cluster((word,)) for word in range(sample.words)]
    constant = [cluster for cluster in singletons if cluster.rows <= 1]
    varying = [cluster.words[0] for cluster in singletons if cluster.rows > 1]
    size = max(1, -(-len(varying) // MAX_CLUSTERS))
    clusters = [sample.cluster(varying[k : k + size]) for k in range(0, len(varying), size)]
    clusters.sort(key=lambda cluster: cluster.rows)
    if len(clusters) < 2:
        clusters = singletons
        constant = []

    while len(clusters) > MAX_TUNED_LEAVES:
        clusters = _merge_cheapest(clusters, sample, leaves_only=True)
    candidates = [_fit_root(clusters, sample)]
    while len(clusters) > 2:
        clusters = _merge_cheapest(clusters, sample, leaves_only=True)
        candidates.append(_fit_root(clusters, sample))

    # The candidates have fewer and fewer leaves, so the last one that is cheap enough is the fastest.
    max_cost = min(map(_cost, candidates)) + SLACK * sample.scale * sample.states
    best = next(candidate for candidate in reversed(candidates) if _cost(candidate) <= max_cost)
    return _shape_of(best, [word for cluster in constant for word in cluster.words])


def _fit_root(clusters: Sequence[WordCluster], sample: TreeSample) -> Sequence[WordCluster]:
    """Merge clusters until their row IDs fit in a root."""
    while sum(cluster.bits for cluster in clusters) > ROOT_BITS:
        clusters = _merge_cheapest(clusters, sample, leaves_only=False)
    return clusters


def _cost(clusters: Sequence[WordCluster]) -> float:
    return sum(cluster.cost for cluster in clusters)


def _merge_cheapest(clusters: Sequence[WordCluster], sample: TreeSample, leaves_only: bool) -> list[WordCluster]:
    """Merge the two clusters with the lowest cost per root bit saved."""

    def price(pair: tuple[WordCluster, WordCluster]) -> float:
        a, b = pair
        merged = sample.merge(*pair, leaves_only)
        return max(merged.cost - a.cost - b.cost, 0.0) / max(a.bits + b.bits - merged.bits, 0.25)

    best = min(((a, b) for i, a in enumerate(clusters) for b in clusters[:i]), key=price)
    return [*(cluster for cluster in clusters if cluster not in best), sample.merge(*best, leaves_only)]


def _shape_of(clusters: Sequence[WordCluster], constant: Sequence[int]) -> TreeShape:
    """Convert clusters to a shape. The ``constant`` words join the leaf with the fewest rows."""
    leaves: list[WordCluster] = []
    pairs: list[tuple[WordCluster, WordCluster]] = []

    def visit(cluster: WordCluster) -> None:
        if cluster.pair is None:
            leaves.append(cluster)
        else:
            visit(cluster.pair[0])
            visit(cluster.pair[1])
            pairs.append(cluster.pair)

    for cluster in clusters:
        visit(cluster)

    number = {cluster.words: k for k, cluster in enumerate(leaves)}
    for k, (left, right) in enumerate(pairs):
        number[left.words + right.words] = len(leaves) + k

    smallest = min(range(len(leaves)), key=lambda k: leaves[k].rows)
    leaf_words = [list(leaf.words) for leaf in leaves]
    leaf_words[smallest] += constant

    # The bits of the root that are left over are shared among the tops.
    spare = ROOT_BITS - sum(cluster.bits for cluster in clusters)
    tops: list[tuple[int, int]] = []
    for cluster in clusters:
        extra = min(MAX_ID_BITS - cluster.bits, spare // (len(clusters) - len(tops)))
        spare -= extra
        tops.append((number[cluster.words], cluster.bits + extra))

    numbered = tuple((number[left.words], number[right.words]) for left, right in pairs)
    return TreeShape(tuple(map(tuple, leaf_words)), numbered, tuple(tops))
