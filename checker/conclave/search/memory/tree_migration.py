"""Migrates a running search to another tree shape or root layout, to save memory or when IDs overflow."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import uninterrupted
from conclave.native.kernels import structs
from conclave.search.memory.allocation import reserve, trim
from conclave.search.memory.growth import Maintenance, grow, growth_factor, row_headroom
from conclave.search.memory.tree import CompressionTree
from conclave.search.memory.tree_shape import ROOT_BITS, TreeShape, default_shape, nibbles_of_root
from conclave.search.memory.tree_tuning import TreeSample, best_shape, estimate_cost

if TYPE_CHECKING:
    from conclave.search.memory.memory_search import MemorySearch

MAX_COST_RATIO = 0.85
MAX_SAMPLE = 1 << 17
SAMPLE_DIVISOR = 24
"""A sample holds at least one in this many states. How often values repeat in it predicts the number of rows."""

DEFAULT_SAMPLE = 1 << 13
MIN_SAMPLE = 1000
MIGRATION_CHUNK = 1 << 17
"""States of a shard that are migrated between two checks of memory."""

MIGRATION_SLACK = 1 << 10
"""Spare rows allocated in each dictionary before each chunk."""

_QUEUED_NIBBLES = ROOT_BITS // 4
"""Size of a root in a queue."""

ROOT_GROWTH = 1.25
"""Roots are sized for this multiple of the current rows, if there are enough bits."""


def reshape(search: MemorySearch, waste: int, is_early: bool) -> Maintenance:
    """Migrate to a clearly better shape, if the dictionaries take at least ``waste`` bytes per state.

    is_early: the search may still turn out small, so shrinking the roots is not worth the time.
    """
    states, free = search.states, search.limit - search.memory
    if search.tree.memory >= waste * states and free >= (waste + ROOT_BITS // 8) * states:
        sample = _sample(search, row_headroom(search))
        shape = best_shape(sample)
        if estimate_cost(sample, shape) < MAX_COST_RATIO * estimate_cost(sample, search.tree.shape):
            yield from migrate(search, shape)
    if not is_early:
        narrow_roots(search)
        trim()  # memory freed by the samples and by the compiler
    return True


def ensure_capacity(search: MemorySearch) -> Maintenance:
    """Prepare for the next round: reshape the tree if necessary, then grow. Return False if memory runs out."""
    rows = row_headroom(search)
    return (yield from _ensure_root_bits(search, rows)) and grow(search, rows)


def _ensure_root_bits(search: MemorySearch, headroom: int) -> Maintenance:
    """Make the roots able to address ``headroom`` more rows. Return False if memory runs out."""
    if not search.tree.is_too_narrow(headroom) or widen_roots(search, headroom):
        return True
    if search.states >= MIN_SAMPLE and (yield from migrate(search, best_shape(_sample(search, headroom)), headroom)):
        return True
    return (yield from migrate(search, default_shape(search.words), headroom))


def widen_roots(search: MemorySearch, headroom: int) -> bool:
    """Redistribute the root bits for ``headroom`` more rows. Return False if bits or memory run out."""
    free = max(0, search.limit - search.memory)
    for growth in (ROOT_GROWTH, 1):
        tops = search.tree.plan_root(headroom, growth)
        if tops is not None and (nibbles_of_root(tops) - search.tree.shape.root_nibbles) * search.states // 2 <= free:
            _repack_roots(search, tops)
            return True
    return False


def narrow_roots(search: MemorySearch) -> None:
    """Shrink the roots if fewer nibbles will suffice for a while."""
    tops = search.tree.plan_root(row_headroom(search), ROOT_GROWTH)
    if tops is not None and nibbles_of_root(tops) < search.tree.shape.root_nibbles:
        _repack_roots(search, tops)


def _repack_roots(search: MemorySearch, tops: tuple[tuple[int, int], ...]) -> None:
    """Convert all stored and queued roots to the layout ``tops``."""
    with uninterrupted():
        before = search.tree.shape.root_nibbles
        moves = search.tree.set_root_layout(tops)
        after = search.tree.shape.root_nibbles
        layout = moves, len(tops)
        threads = search.useful_threads

        def work(thread: int) -> int:
            for shard in search.shards[thread::threads]:
                search.kernels.repack(shard.roots, before, shard.states, *layout, after)
                queued, views = shard.queued(len(search.shards))
                search.kernels.repack(queued, _QUEUED_NIBBLES, queued.size, *layout, _QUEUED_NIBBLES)
                shard.requeue(views, queued)
            return 0

        search.pool.run(threads, work)
        for shard in search.shards:
            shard.invalidate_buckets()


def _sample(search: MemorySearch, headroom: int) -> TreeSample:
    """Sample the states, using at most half of the free memory."""
    fitting = (search.limit - search.memory) // (4 * 8 * search.words)
    wanted = min(max(DEFAULT_SAMPLE, search.states // SAMPLE_DIVISOR), MAX_SAMPLE)
    count = min(wanted, search.states, max(fitting, MIN_SAMPLE))
    return TreeSample(random_states(search, count), search.states, headroom)


def random_states(search: MemorySearch, count: int) -> NDArray[np.uint64]:
    """Return the words of ``count`` states, chosen with a fixed seed."""
    random = np.random.Generator(np.random.PCG64(7))
    chosen = np.sort(random.integers(0, search.states, count))
    ends = np.cumsum([shard.states for shard in search.shards])
    states = np.empty((count, search.words), np.uint64)
    begin = 0
    for k, end in enumerate(np.searchsorted(chosen, ends).tolist()):
        ids = chosen[begin:end] - (ends[k] - search.shards[k].states)
        arguments = (ids, len(ids), states[begin:])
        search.kernels.read_states(search.control, search.scratch.fields, k, *arguments)
        begin = end
    return states


def migrate(search: MemorySearch, shape: TreeShape, headroom: int = 0) -> Maintenance:
    """Recompress all states in a tree of another shape. The search must not advance meanwhile.

    Return False, and change nothing, if both trees do not fit in memory together, or if the new root cannot address all
    rows plus ``headroom``.
    """
    free = search.limit - search.memory - shape.root_nibbles * search.states // 2
    threads = search.useful_threads
    queues = [shard.queued(len(search.shards)) for shard in search.shards]
    old_roots = [*(shard.roots for shard in search.shards), *(_pack_roots(search, roots) for roots, _ in queues)]
    counts = [*(shard.states for shard in search.shards), *(roots.size for roots, _ in queues)]
    try:
        tree = CompressionTree(search.kernels, shape, search.limit)
        scratches = [search.new_scratch() for _ in range(threads)]
        new_roots = [reserve(old.size, np.uint64) for old in old_roots]
    except MemoryError:  # no address space
        return False
    done = [0] * len(old_roots)
    rows = headroom + (structs.BATCH + structs.ID_BLOCK) * threads

    def work(thread: int) -> int:
        for k in range(thread, len(old_roots), threads):
            stop = min(done[k] + MIGRATION_CHUNK, counts[k])
            arguments = (old_roots[k], done[k], stop, tree.fields, new_roots[k])
            done[k] = search.kernels.recompress(search.control, scratches[thread].fields, *arguments)
        return 0

    while any(done[k] < counts[k] for k in range(len(old_roots))):
        if tree.is_too_narrow(rows) or not tree.grow(rows, free - tree.memory, growth_factor(search), MIGRATION_SLACK):
            return False
        search.control.threads = threads
        search.pool.run(threads, work)
        yield
    if tree.is_too_narrow(headroom):
        return False
    with uninterrupted():
        search.tree = tree
        search.control.set(tree=tree.fields)
        search.scratch.invalidate()
        for k, shard in enumerate(search.shards):
            shard.scratch.invalidate()
            shard.replace_roots(new_roots[k])
            roots, views = queues[k]
            shard.requeue(views, _unpack_roots(search, new_roots[len(search.shards) + k], roots.size))
            shard.invalidate_buckets()
    return True


def _pack_roots(search: MemorySearch, roots: NDArray[np.uint64]) -> NDArray[np.uint64]:
    """Pack one-word roots to the tree's root size, with one word of padding."""
    packed = np.append(roots, np.uint64(0))
    _resize(search, packed, roots.size, _QUEUED_NIBBLES, search.tree.shape.root_nibbles)
    return packed


def _unpack_roots(search: MemorySearch, packed: NDArray[np.uint64], count: int) -> NDArray[np.uint64]:
    roots = packed[: count + 1].copy()
    _resize(search, roots, count, search.tree.shape.root_nibbles, _QUEUED_NIBBLES)
    return roots[:count]


def _resize(search: MemorySearch, roots: NDArray[np.uint64], count: int, before: int, after: int) -> None:
    """Change the size of packed roots from ``before`` to ``after`` nibbles."""
    identity = np.array([0, -1, 0], np.int64)  # a move that keeps all bits in place
    search.kernels.repack(roots, before, count, identity, 1, after)
