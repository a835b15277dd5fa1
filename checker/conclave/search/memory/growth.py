"""Grows the dictionaries and buckets of a search for its next round, within the memory limit."""

from __future__ import annotations

import time
from collections.abc import Generator
from typing import TYPE_CHECKING

from conclave.native.kernels import structs
from conclave.search.memory.buckets import MAX_SHARD_STATES, bucket_bytes, max_capacity
from conclave.search.memory.tree import GROWTH

if TYPE_CHECKING:
    from conclave.search.memory.memory_search import MemorySearch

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


def run_to_end(task: Maintenance) -> bool:
    while True:
        try:
            next(task)
        except StopIteration as end:
            return bool(end.value)


def grow(search: MemorySearch, rows: int) -> bool:
    """Make space for ``rows`` more rows and for the queued states. Return False if memory or state IDs run out."""
    if not search.tree.grow(rows, (search.limit - search.memory) // 2, growth_factor(search)):
        return False
    incoming = _incoming(search)
    needed = [shard.states + incoming[k] for k, shard in enumerate(search.shards)]
    search.is_out_of_numbers = max(needed) > MAX_SHARD_STATES
    if search.is_out_of_numbers:
        return False
    is_short = any(count > shard.capacity for count, shard in zip(needed, search.shards, strict=True))
    if is_short and not _grow_buckets(search, max(needed)):
        return False
    free = search.limit - search.memory
    search.control.capacity = min(search.max_states, search.states + int(free // 4 / _bytes_per_new_state(search)))
    shards = len(search.shards)
    rounds = search.control.rounds
    search.control.max_rounds = min(search.max_rounds - 2, rounds + free // 4 // (8 * shards * (shards + 2)))
    return search.control.capacity >= sum(needed) and search.control.max_rounds > rounds


def growth_factor(search: MemorySearch, is_scarce: bool = False) -> float:
    """Return the factor by which full tables grow. ``is_scarce`` rules out ``MAX_GROWTH``."""
    states = max(shard.states for shard in search.shards)
    if states < FAST_GROWTH_UNTIL and not is_scarce:
        return MAX_GROWTH
    return 2 if states < DOUBLING_UNTIL else GROWTH


def row_headroom(search: MemorySearch) -> int:
    """Return how many rows the threads may add to a dictionary between two checks of its capacity."""
    return (search.fanout + structs.LOOKUPS + structs.ID_BLOCK) * search.pool.size


def _bytes_per_new_state(search: MemorySearch) -> float:
    """Return the size of an unexpanded state, excluding buckets and dictionaries."""
    return search.tree.shape.root_nibbles / 2 + search.skip_bytes


def _incoming(search: MemorySearch) -> list[int]:
    """Return the number of successors queued for each shard."""
    return [sum(shard.fields.lengths[k] for shard in search.shards) for k in range(len(search.shards))]


def _grow_buckets(search: MemorySearch, needed: int) -> bool:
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


def rehash(search: MemorySearch, end: float) -> None:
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
                begin, stop = shard.filled, min(shard.filled + REHASH_CHUNK, shard.states)
                shard.invalidate_buckets()  # after an interrupt, start over, so that no state is inserted twice
                search.kernels.rehash_states(search.control, k, begin, stop)
                shard.filled = stop
                if time.perf_counter() >= end:
                    return 0
        return 0

    search.pool.run(threads, work)
