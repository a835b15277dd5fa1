"""Migrates a running search to another tree shape or root layout, to save memory or when IDs overflow."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import uninterrupted
from conclave.native.kernels import structs
from conclave.search.memory.growth import Chore, grow, growth_of, rows_of_a_batch
from conclave.search.memory.memory import reserve, trim
from conclave.search.memory.shape import ROOT_BITS, Shape, nibbles_of_root, plain_shape
from conclave.search.memory.tree import Tree
from conclave.search.memory.tree_tuning import TreeSample, best_shape, cost_of

if TYPE_CHECKING:
    from conclave.search.memory.memory_search import MemorySearch

WORTHWHILE = 0.85
SAMPLE = 1 << 17
PART = 24
"""A sample holds at least one in this many states. How often values repeat in it predicts the number of rows."""

USUAL_SAMPLE = 1 << 13
LEAST_SAMPLE = 1000
STRETCH = 1 << 17
"""States of a shard that are migrated between two checks of memory."""

STRETCH_ROOM = 1 << 10
"""Spare rows allocated in each dictionary before each chunk."""

_QUEUED = ROOT_BITS // 4
"""Size of a root in a queue."""

GROWTH = 1.25
"""Roots are sized for this multiple of the current rows, if there are enough bits."""


def reshape(search: MemorySearch, waste: int, is_early: bool) -> Chore:
    """Migrate to a clearly better shape, if the dictionaries take at least ``waste`` bytes per state.

    is_early: the search may still turn out small, so shrinking the roots is not worth the time.
    """
    states, free = search.states, search.limit - search.memory
    if search.tree.memory >= waste * states and free >= (waste + ROOT_BITS // 8) * states:
        sample = _sample(search, rows_of_a_batch(search))
        shape = best_shape(sample)
        if cost_of(sample, shape) < WORTHWHILE * cost_of(sample, search.tree.shape):
            yield from replant(search, shape)
    if not is_early:
        narrow_roots(search)
        trim()  # memory freed by the samples and by the compiler
    return True


def make_room(search: MemorySearch) -> Chore:
    """Prepare for the next round: reshape the tree if necessary, then grow. Return False if memory runs out."""
    rows = rows_of_a_batch(search)
    return (yield from make_names(search, rows)) and grow(search, rows)


def make_names(search: MemorySearch, headroom: int) -> Chore:
    """Make the roots able to address ``headroom`` more rows. Return False if memory runs out."""
    if not search.tree.is_too_narrow(headroom) or share_root(search, headroom):
        return True
    if search.states >= LEAST_SAMPLE and (yield from replant(search, best_shape(_sample(search, headroom)), headroom)):
        return True
    return (yield from replant(search, plain_shape(search.words), headroom))


def share_root(search: MemorySearch, headroom: int) -> bool:
    """Redistribute the root bits for ``headroom`` more rows. Return False if bits or memory run out."""
    free = max(0, search.limit - search.memory)
    for growth in (GROWTH, 1):
        tops = search.tree.shared(headroom, growth)
        if tops is not None and (nibbles_of_root(tops) - search.tree.shape.root_nibbles) * search.states // 2 <= free:
            _rename(search, tops)
            return True
    return False


def narrow_roots(search: MemorySearch) -> None:
    """Shrink the roots if fewer nibbles will suffice for a while."""
    tops = search.tree.shared(rows_of_a_batch(search), GROWTH)
    if tops is not None and nibbles_of_root(tops) < search.tree.shape.root_nibbles:
        _rename(search, tops)


def _rename(search: MemorySearch, tops: tuple[tuple[int, int], ...]) -> None:
    """Convert all stored and queued roots to the layout ``tops``."""
    with uninterrupted():
        before = search.tree.shape.root_nibbles
        moves = search.tree.share_root(tops)
        after = search.tree.shape.root_nibbles
        layout = moves, len(tops)
        threads = search.workers

        def work(thread: int) -> int:
            for shard in search.shards[thread::threads]:
                search.kernels.rename(shard.roots, before, shard.states, *layout, after)
                queued, views = shard.queued(len(search.shards))
                search.kernels.rename(queued, _QUEUED, queued.size, *layout, _QUEUED)
                shard.requeue(views, queued)
            return 0

        search.team.run(threads, work)
        for shard in search.shards:
            shard.soil_buckets()


def _sample(search: MemorySearch, headroom: int) -> TreeSample:
    """Sample the states, using at most half of the free memory."""
    fitting = (search.limit - search.memory) // (4 * 8 * search.words)
    count = min(max(USUAL_SAMPLE, search.states // PART), SAMPLE, search.states, max(fitting, LEAST_SAMPLE))
    return TreeSample(some_states(search, count), search.states, headroom)


def some_states(search: MemorySearch, count: int) -> NDArray[np.uint64]:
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


def replant(search: MemorySearch, shape: Shape, headroom: int = 0) -> Chore:
    """Recompress all states in a tree of another shape. The search must not advance meanwhile.

    Return False, and change nothing, if both trees do not fit in memory together, or if the new root cannot address all
    rows plus ``headroom``.
    """
    free = search.limit - search.memory - shape.root_nibbles * search.states // 2
    threads = search.workers
    try:
        tree = Tree(search.kernels, shape, search.limit)
        scratches = [search.new_scratch() for _ in range(threads)]
    except MemoryError:  # no address space
        return False
    queues = [shard.queued(len(search.shards)) for shard in search.shards]
    old_roots = [*(shard.roots for shard in search.shards), *(_packed(search, roots) for roots, _ in queues)]
    counts = [*(shard.states for shard in search.shards), *(roots.size for roots, _ in queues)]
    new_roots: list[NDArray[np.uint64]] = [reserve(old.size, np.uint64) for old in old_roots]
    done = [0] * len(old_roots)
    rows = headroom + (structs.BATCH + structs.STOCK) * threads

    def work(thread: int) -> int:
        for k in range(thread, len(old_roots), threads):
            stop = min(done[k] + STRETCH, counts[k])
            arguments = (old_roots[k], done[k], stop, tree.description, new_roots[k])
            done[k] = search.kernels.replant(search.control, scratches[thread].fields, *arguments)
        return 0

    while any(done[k] < counts[k] for k in range(len(old_roots))):
        if tree.is_too_narrow(rows) or not tree.grow(rows, free - tree.memory, growth_of(search), STRETCH_ROOM):
            return False
        search.control.threads = threads
        search.team.run(threads, work)
        yield
    if tree.is_too_narrow(headroom):
        return False
    with uninterrupted():
        search.tree = tree
        search.control.set(tree=tree.description)
        search.scratch.forget()
        for k, shard in enumerate(search.shards):
            shard.scratch.forget()
            shard.renew_roots(new_roots[k])
            roots, views = queues[k]
            shard.requeue(views, _unpacked(search, new_roots[len(search.shards) + k], roots.size))
            shard.soil_buckets()
    return True


def _packed(search: MemorySearch, roots: NDArray[np.uint64]) -> NDArray[np.uint64]:
    """Pack one-word roots to the tree's root size, with one word of padding."""
    packed = np.append(roots, np.uint64(0))
    _resize(search, packed, roots.size, _QUEUED, search.tree.shape.root_nibbles)
    return packed


def _unpacked(search: MemorySearch, packed: NDArray[np.uint64], count: int) -> NDArray[np.uint64]:
    roots = packed[: count + 1].copy()
    _resize(search, roots, count, search.tree.shape.root_nibbles, _QUEUED)
    return roots[:count]


def _resize(search: MemorySearch, roots: NDArray[np.uint64], count: int, before: int, after: int) -> None:
    """Change the size of packed roots from ``before`` to ``after`` nibbles."""
    identity = np.array([0, -1, 0], np.int64)  # a move that keeps all bits in place
    search.kernels.rename(roots, before, count, identity, 1, after)
