"""Prepares a running search for its next round, within the memory limit.

Dictionaries and buckets grow. To save memory or when IDs overflow, the states migrate to another tree shape or root
layout.
"""

import time
from collections.abc import Generator
from typing import Protocol

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import uninterrupted
from conclave.engines.search.memory.allocation import reserve, trim
from conclave.engines.search.memory.shard import (
    MAX_SHARD_STATES,
    Buckets,
    ScratchBuffers,
    Shard,
    bucket_bytes,
    max_capacity,
)
from conclave.engines.search.memory.thread_pool import ThreadPool
from conclave.engines.search.memory.tree import GROWTH, CompressionTree
from conclave.engines.search.memory.tree_shape import (
    ROOT_BITS,
    TreeSample,
    TreeShape,
    best_shape,
    default_shape,
    estimate_cost,
    nibbles_of_root,
)
from conclave.semantics.native.kernels import structs
from conclave.semantics.native.kernels.load_kernels import Kernels

MIN_CAPACITY = 1 << 13
FAST_GROWTH_UNTIL = 1 << 14
DOUBLING_UNTIL = 3 << 18
MAX_GROWTH = 8
"""Full tables grow by this factor up to ``FAST_GROWTH_UNTIL`` states per shard, if memory is plentiful. They double up
to ``DOUBLING_UNTIL`` states. After that, and if they are large, they grow by ``GROWTH``.
"""

REHASH_CHUNK = 1 << 19
"""States rehashed between two checks of the clock."""

_BUCKET_FRACTION = 15 / 16
"""Fraction of the free memory available for buckets and the states that they will hold."""

Maintenance = Generator[None, None, bool]
"""Work that can be paused or abandoned at each yield. It returns whether the search can continue."""

MAX_COST_RATIO = 0.85
"""Migrating takes time, so a new shape must cost less than this fraction of the current one."""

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


class SearchTables(Protocol):
    """The part of a search in memory that holds its states. This module enlarges and replaces what is in it."""

    tree: CompressionTree
    shards: list[Shard]
    buckets: Buckets
    scratch: ScratchBuffers
    control: structs.Control
    kernels: Kernels
    pool: ThreadPool
    words: int
    fanout: int
    limit: int
    """Bytes for states and tables."""
    max_states: int
    max_rounds: int
    """Address space is reserved for so many states and rounds."""
    is_out_of_numbers: bool

    @property
    def states(self) -> int: ...
    @property
    def memory(self) -> int: ...
    @property
    def skip_bytes(self) -> int: ...
    @property
    def useful_threads(self) -> int: ...
    def new_scratch(self) -> ScratchBuffers: ...


def run_to_end(task: Maintenance) -> bool:
    while True:
        try:
            next(task)
        except StopIteration as end:
            return bool(end.value)


def grow(search: SearchTables, rows: int) -> bool:
    """Make space for ``rows`` more rows and for the queued states. Return False if memory or state IDs run out."""
    if not search.tree.grow(rows, (search.limit - search.memory) // 2, growth_factor(search)):
        return False

    incoming = [sum(shard.fields.lengths[k] for shard in search.shards) for k in range(len(search.shards))]
    needed = [shard.states + incoming[k] for k, shard in enumerate(search.shards)]
    search.is_out_of_numbers = max(needed) > MAX_SHARD_STATES
    if search.is_out_of_numbers:
        return False

    is_short = any(count > shard.capacity for count, shard in zip(needed, search.shards, strict=True))
    if is_short and not _grow_buckets(search, max(needed)):
        return False

    free = search.limit - search.memory
    # The kernels return to Python at these limits. Each spends a quarter of the free memory, which leaves room for
    # the dictionaries.
    search.control.capacity = min(search.max_states, search.states + int(free // 4 / _bytes_per_new_state(search)))
    shards = len(search.shards)
    rounds = search.control.rounds
    search.control.max_rounds = min(search.max_rounds - 2, rounds + free // 4 // (8 * shards * (shards + 2)))
    return search.control.capacity >= sum(needed) and search.control.max_rounds > rounds


def growth_factor(search: SearchTables, is_scarce: bool = False) -> float:
    """Return the factor by which full tables grow. ``is_scarce`` rules out ``MAX_GROWTH``."""
    states = max(shard.states for shard in search.shards)
    if states < FAST_GROWTH_UNTIL and not is_scarce:
        return MAX_GROWTH
    return 2 if states < DOUBLING_UNTIL else GROWTH


def row_headroom(search: SearchTables) -> int:
    """Return how many rows the threads may add to a dictionary between two checks of its capacity."""
    return (search.fanout + structs.LOOKUPS + structs.ID_BLOCK) * search.pool.size


def _bytes_per_new_state(search: SearchTables) -> float:
    """Return the size of an unexpanded state, excluding buckets and dictionaries."""
    return search.tree.shape.root_nibbles / 2 + search.skip_bytes


def _grow_buckets(search: SearchTables, needed: int) -> bool:
    """Give every shard buckets for at least ``needed`` states. Return False if they do not fit."""
    free = search.limit - search.memory + search.buckets.memory
    shards = len(search.shards)
    per_state = _bytes_per_new_state(search) + search.tree.memory / (shards * needed)

    factor = growth_factor(search, is_scarce=bucket_bytes(MAX_GROWTH * needed, shards) >= free // 8)
    capacity = max(MIN_CAPACITY, int(factor * needed))
    capacity = min(capacity, max_capacity(_BUCKET_FRACTION * free, search.states, per_state, shards))

    if capacity < needed + needed // 64:  # too small a gain to be worth rehashing
        return False
    search.buckets.reallocate(search.shards, capacity, min_capacity=min(capacity, needed + needed // 8))
    return True


def rehash(search: SearchTables, end: float) -> None:
    """Insert the stored states into new buckets, until done or until the time ``end``. Always makes progress."""
    pending = [k for k, shard in enumerate(search.shards) if shard.filled < shard.states]
    if not pending:
        return
    threads = min(search.useful_threads, len(pending))

    def work(thread: int) -> int:
        for k in pending[thread::threads]:
            shard = search.shards[k]
            if shard.filled < 0:
                search.kernels.clear_buckets(search.control, k)
                shard.filled = 0
            while shard.filled < shard.states:
                begin = shard.filled
                stop = min(shard.filled + REHASH_CHUNK, shard.states)
                shard.invalidate_buckets()  # after an interrupt, start over, so that no state is inserted twice
                search.kernels.rehash_states(search.control, k, begin, stop)
                shard.filled = stop
                if time.perf_counter() >= end:
                    return 0
        return 0

    search.pool.run(threads, work)


def reshape(search: SearchTables, waste: int, is_early: bool) -> Maintenance:
    """Migrate to a clearly better shape, if the dictionaries take at least ``waste`` bytes per state.

    is_early: the search may still turn out small, so shrinking the roots is not worth the time.
    """
    states = search.states
    free = search.limit - search.memory
    if search.tree.memory >= waste * states and free >= (waste + ROOT_BITS // 8) * states:
        sample = _sample(search, row_headroom(search))
        shape = best_shape(sample)
        if estimate_cost(sample, shape) < MAX_COST_RATIO * estimate_cost(sample, search.tree.shape):
            yield from migrate(search, shape)

    if not is_early:
        narrow_roots(search)
        trim()  # memory freed by the samples and by the compiler
    return True


def ensure_capacity(search: SearchTables) -> Maintenance:
    """Prepare for the next round: reshape the tree if necessary, then grow. Return False if memory runs out."""
    rows = row_headroom(search)
    return (yield from _ensure_root_bits(search, rows)) and grow(search, rows)


def _ensure_root_bits(search: SearchTables, headroom: int) -> Maintenance:
    """Make the roots able to address ``headroom`` more rows. Return False if memory runs out."""
    if not search.tree.is_too_narrow(headroom) or widen_roots(search, headroom):
        return True
    if search.states >= MIN_SAMPLE and (yield from migrate(search, best_shape(_sample(search, headroom)), headroom)):
        return True
    # The last resort: the root of the default shape has the most bits that a row ID can have.
    return (yield from migrate(search, default_shape(search.words), headroom))


def widen_roots(search: SearchTables, headroom: int) -> bool:
    """Redistribute the root bits for ``headroom`` more rows. Return False if bits or memory run out."""
    free = max(0, search.limit - search.memory)
    for growth in (ROOT_GROWTH, 1):
        tops = search.tree.plan_root(headroom, growth)
        if tops is not None and (nibbles_of_root(tops) - search.tree.shape.root_nibbles) * search.states // 2 <= free:
            _repack_roots(search, tops)
            return True
    return False


def narrow_roots(search: SearchTables) -> None:
    """Shrink the roots if fewer nibbles will suffice for a while."""
    tops = search.tree.plan_root(row_headroom(search), ROOT_GROWTH)
    if tops is not None and nibbles_of_root(tops) < search.tree.shape.root_nibbles:
        _repack_roots(search, tops)


def _repack_roots(search: SearchTables, tops: tuple[tuple[int, int], ...]) -> None:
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
        # The buckets hash the roots, which have changed.
        for shard in search.shards:
            shard.invalidate_buckets()


def _sample(search: SearchTables, headroom: int) -> TreeSample:
    """Sample the states, using at most half of the free memory."""
    fitting = (search.limit - search.memory) // (4 * 8 * search.words)
    wanted = min(max(DEFAULT_SAMPLE, search.states // SAMPLE_DIVISOR), MAX_SAMPLE)
    count = min(wanted, search.states, max(fitting, MIN_SAMPLE))
    return TreeSample(random_states(search, count), search.states, headroom)


def random_states(search: SearchTables, count: int) -> NDArray[np.uint64]:
    """Return the words of ``count`` states, chosen with a fixed seed."""
    random = np.random.Generator(np.random.PCG64(7))
    chosen = np.sort(random.integers(0, search.states, count))
    ends = np.cumsum([shard.states for shard in search.shards])
    states = np.empty((count, search.words), np.uint64)

    begin = 0
    for k, end in enumerate(np.searchsorted(chosen, ends).tolist()):
        ids = chosen[begin:end] - (ends[k] - search.shards[k].states)
        search.kernels.read_states(search.control, search.scratch.fields, k, ids, len(ids), states[begin:])
        begin = end
    return states


def migrate(search: SearchTables, shape: TreeShape, headroom: int = 0) -> Maintenance:
    """Recompress all states in a tree of another shape. The search must not advance meanwhile.

    Return False, and change nothing, if both trees do not fit in memory together, or if the new root cannot address all
    rows plus ``headroom``.
    """
    free = search.limit - search.memory - shape.root_nibbles * search.states // 2
    threads = search.useful_threads
    # Queued roots are converted too, like further shards. For that, they are packed like the stored ones.
    queues = [shard.queued(len(search.shards)) for shard in search.shards]
    packed = [
        _resized(search, roots, roots.size, _QUEUED_NIBBLES, search.tree.shape.root_nibbles) for roots, _ in queues
    ]
    old_roots = [*(shard.roots for shard in search.shards), *packed]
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

    # Up to here, the search was untouched. An interrupt must not leave it with parts of both trees.
    with uninterrupted():
        search.tree = tree
        search.control.set(tree=tree.fields)
        search.scratch.invalidate()
        for k, shard in enumerate(search.shards):
            shard.scratch.invalidate()
            shard.roots = new_roots[k]
            shard.fields.set(roots=shard.roots)
            roots, views = queues[k]
            queued = new_roots[len(search.shards) + k]
            shard.requeue(views, _resized(search, queued, roots.size, shape.root_nibbles, _QUEUED_NIBBLES))
            shard.invalidate_buckets()
    return True


def _resized(
    search: SearchTables, roots: NDArray[np.uint64], count: int, before: int, after: int
) -> NDArray[np.uint64]:
    """Return ``count`` packed roots with ``after`` nibbles in place of ``before``, and a word of padding."""
    resized = np.append(roots[:count], np.uint64(0))
    identity = np.array([0, -1, 0], np.int64)  # a move that keeps all bits in place
    search.kernels.repack(resized, before, count, identity, 1, after)
    return resized
