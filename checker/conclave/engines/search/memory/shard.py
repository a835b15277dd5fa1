"""Shards: the hash partitions of the visited set, with their buffers, transition logs, buckets and state numbers.

The words of a state select its shard, and its root identifies it there. The order of discovery thus depends neither on
the threads nor on the shape of the tree.
"""

from bisect import bisect_right
from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from conclave.engines.search.memory.allocation import DENSE_FROM, HUGE_PAGE, release, reserve, reserve_words
from conclave.engines.search.memory.checks import FirstViolations
from conclave.engines.search.memory.sleep_sets import MAX_SKIP_BYTES
from conclave.semantics.native.kernels import structs

_PADDING = 16
"""Elements after the last root or sleep set that kernels may read but do not use."""

MAX_LOG_BYTES = 1 << 31
LOG_DIVISOR = 3
"""The logs take at most ``MAX_LOG_BYTES``, and at most the search's memory divided by this."""

_LOG_ENTRY_BYTES = 12
"""A word in ``log`` and half a word in ``log_ends``."""

LAYOUTS = ((structs.SLOTS_24, 24), (structs.SLOTS_28, 28))
"""Pairs of slots per bucket and bits per state ID. The second is for shards that outgrow the first."""

MAX_SHARD_STATES = 1 << LAYOUTS[-1][1]

_MAX_LOAD = 0.9


class ScratchBuffers:
    """Owns the arrays whose addresses are in ``fields``.

    nodes: maximum number of tree nodes.
    queue: approximate number of entries per queue, beyond one batch. An entry is a root and a kind.
    """

    def __init__(self, fields: structs.Scratch, words: int, nodes: int, fanout: int, queue: int) -> None:
        self.fields = fields
        batch = fanout + structs.LOOKUPS
        lengths = {
            "batch": structs.BATCH * (words + structs.LANES),
            "numbers": structs.BATCH * 2 * nodes + structs.LANES,
            "out": (batch + 1) * words + structs.LANES,
            "gathered": batch * words + structs.LANES,
            "labels": fanout + 4 * structs.LOOKUPS,
            "successors": batch * (nodes + structs.SuccessorRecord.size) + structs.LANES,
            "free_ids": structs.IdRange.size * nodes,
            "parents": structs.BATCH + 1,
            "jobs": (batch * nodes + 1) * structs.Lookup.size,
        }

        arrays = reserve_words([*lengths.values(), *[(batch + queue) * structs.QueueEntry.size] * structs.MAX_SHARDS])
        self._arrays = dict(zip(lengths, arrays, strict=False))
        self.queues = arrays[len(lengths) :]
        fields.set(**self._arrays)
        for k, entries in enumerate(self.queues):
            fields.queues[k] = entries.ctypes.data

    def invalidate(self) -> None:
        """Discard cached and reserved row IDs when the tree is replaced."""
        self._arrays["numbers"][:] = 0
        self._arrays["free_ids"][:] = 0


def scratch_bytes(words: int, nodes: int, fanout: int) -> int:
    """Estimate the size of the buffers, excluding queues."""
    per_successor = 8 * (2 * words + nodes) + structs.SuccessorRecord.bytes + structs.Lookup.bytes * nodes
    per_state = 8 * (words + structs.LANES + 2 * nodes)
    return (fanout + structs.LOOKUPS) * per_successor + structs.BATCH * per_state


class Shard:
    """Owns the arrays whose addresses are in ``fields``. Raises ``MemoryError`` without address space.

    parts: number of parts of the properties. ``nodes`` and ``queue`` are as for ``ScratchBuffers``.
    """

    def __init__(
        self,
        fields: structs.Shard,
        words: int,
        nodes: int,
        fanout: int,
        rules: int,
        parts: int,
        max_states: int,
        queue: int,
    ) -> None:
        self.fields = fields
        self.roots: NDArray[np.uint64] = reserve(max_states + _PADDING, np.uint64)
        self.skips: NDArray[np.uint8] = reserve(MAX_SKIP_BYTES * max_states + _PADDING, np.uint8, huge=False)

        self.violations = FirstViolations(parts)
        counts: NDArray[np.int64] = reserve(3 * (rules + 1), np.int64)  # shares no cache line with other shards
        self.taken, self.enabled, self.fresh = counts.reshape(3, -1)
        self.scratch = ScratchBuffers(fields, words, nodes, fanout, queue)

        self.snapshot = np.zeros(3 + 3 * (rules + 1), np.int64)
        """At the start of the level: transitions, terminal and quiescent states, then taken, enabled and fresh."""
        fields.set(roots=self.roots, skips=self.skips, violations=self.violations.rows, snapshot=self.snapshot)
        fields.set(taken=self.taken, enabled=self.enabled, fresh=self.fresh, error=-1)

        self.released = 0
        """Number of states whose sleep sets have been freed."""
        self.filled = 0
        """Number of states in the buckets: all, except during rehashing; -1 if the buckets must be cleared first."""

    @property
    def states(self) -> int:
        return self.fields.states

    @property
    def capacity(self) -> int:
        return self.fields.capacity

    def queued(self, shards: int) -> tuple[NDArray[np.uint64], list[NDArray[np.uint64]]]:
        """Return a copy of the queued roots, and a view of them in each queue."""
        views = [self.scratch.queues[k][: 2 * self.fields.lengths[k] : 2] for k in range(shards)]
        return np.concatenate(views), views

    def requeue(self, views: list[NDArray[np.uint64]], roots: NDArray[np.uint64]) -> None:
        """Overwrite the roots in the views that ``queued`` returned."""
        begin = 0
        for view in views:
            view[:] = roots[begin : begin + view.size]
            begin += view.size

    def invalidate_buckets(self) -> None:
        """Mark the buckets to be cleared and rebuilt."""
        self.fields.dirty_end = self.fields.buckets + structs.CACHE_LINE * self.fields.bucket_count
        self.filled = -1


class EdgeLog:
    """The transition logs of all shards: see ``kernels_query.py``. Create it before the first expansion.

    Raises ``MemoryError``.
    """

    def __init__(self, shards: Sequence[Shard], memory: int) -> None:
        self._shards = shards
        capacity = min(MAX_LOG_BYTES, memory // LOG_DIVISOR) // _LOG_ENTRY_BYTES // len(shards)
        self._arrays = [(reserve(capacity, np.uint64), reserve(capacity, np.uint32)) for _ in shards]
        for shard, (log, ends) in zip(shards, self._arrays, strict=True):
            shard.fields.set(log=log, log_ends=ends, log_capacity=capacity)

    @property
    def is_complete(self) -> bool:
        """Whether every transition so far has been logged."""
        return all(shard.fields.log_capacity for shard in self._shards)

    def release(self, shard: int, states: int) -> None:
        """Free the transitions of a shard's first states. Freeing a part of a huge page would split it."""
        log, ends = self._arrays[shard]
        per_page = HUGE_PAGE // log.itemsize
        release(log, 0, int(ends[states - 1]) // per_page * per_page)

    def close(self) -> None:
        """Stop logging and free the memory. No kernel may be running."""
        for shard in self._shards:
            shard.fields.log_capacity = 0
        self._arrays = []


class Buckets:
    """The buckets of all shards, which have equal capacity and take at most ``max_bytes``.

    They share one region, so that they reach huge pages early. A large region grows in place: clearing pages that the
    process already has is cheaper than faulting in new ones.
    """

    def __init__(self, max_bytes: int) -> None:
        self._max_bytes = max_bytes
        self._region: NDArray[np.uint64] = np.zeros(0, np.uint64)
        self._used = 0  # bytes in use
        self._dirty = 0  # bytes ever used

    @property
    def memory(self) -> int:
        return self._used

    def reallocate(self, shards: Sequence[Shard], capacity: int, min_capacity: int) -> None:
        """Replace the buckets with ones for about ``capacity`` states per shard. Raises ``MemoryError``.

        The size is rounded to huge pages, downward if that leaves ``min_capacity``. The memory may be reused, so shards
        must clear their buckets before filling them.
        """
        for shard in shards:
            shard.filled = -1
            shard.fields.capacity = shard.fields.bucket_count = 0

        size = bucket_bytes(capacity, len(shards))
        if size > self._region.nbytes:
            # Let go of the old region first, so that both never exist at once.
            self._region = np.zeros(0, np.uint64)
            self._used = self._dirty = 0
            reserved = size if size < DENSE_FROM else max(size, self._max_bytes)
            self._region = reserve(reserved // 8, np.uint64, dense=True)

        begin = -(-self._region.ctypes.data // structs.CACHE_LINE) * structs.CACHE_LINE
        slots, bits = layout_for(capacity)
        dirty_end = self._region.ctypes.data + self._dirty
        rounded_down = size // HUGE_PAGE * HUGE_PAGE
        rounded_up = min(-(-size // HUGE_PAGE) * HUGE_PAGE, self._region.nbytes)
        for used in (rounded_down, rounded_up):
            per_shard = (self._region.ctypes.data + used - begin) // structs.CACHE_LINE // len(shards)
            fitting = min(int((per_shard - 2) * slots * _MAX_LOAD), 1 << bits)
            if fitting >= min_capacity:
                break

        self._used = used
        self._dirty = max(self._dirty, used)
        for k, shard in enumerate(shards):
            address = begin + k * per_shard * structs.CACHE_LINE
            shard.fields.set(
                dirty_end=dirty_end, buckets=address, bucket_count=per_shard, slots=slots, capacity=fitting
            )


def bucket_bytes(capacity: int, shards: int) -> int:
    """Return the memory needed for ``capacity`` states in each shard."""
    slots, _ = layout_for(capacity)
    return (shards * (int(capacity / _MAX_LOAD / slots) + 3) + 1) * structs.CACHE_LINE


def layout_for(capacity: int) -> tuple[int, int]:
    """Return the slots per bucket and the bits per state ID for a shard of this capacity."""
    return next((layout for layout in LAYOUTS if capacity <= 1 << layout[1]), LAYOUTS[-1])


def max_capacity(memory: float, states: int, per_state: float, shards: int) -> int:
    """Return the largest capacity per shard that fits in ``memory`` bytes.

    per_state: bytes outside the buckets for each state beyond the existing ``states``.
    """
    capacities = []
    for slots, bits in LAYOUTS:
        in_buckets = structs.CACHE_LINE / (_MAX_LOAD * slots)
        fitting = (memory + states * per_state) / (in_buckets + per_state)
        capacities.append(min(int(fitting) // shards, 1 << bits))
    return max(capacities)


class Numbering:
    """Converts between global numbers and per-shard IDs. States are ordered by level, shard and discovery.

    starts: shape (levels + 1, shards); the first ID of each level in each shard, and finally the totals.
    """

    def __init__(self, starts: NDArray[np.int64]) -> None:
        self.starts = starts
        self._level_starts = starts.sum(axis=1)
        sizes = np.diff(starts, axis=0)
        before = np.cumsum(sizes, axis=1) - sizes
        self.shifts: NDArray[np.int64] = self._level_starts[:-1, None] + before - starts[:-1]
        """By level and shard, the offset from an ID to the global number."""

    @property
    def states(self) -> int:
        return int(self._level_starts[-1])

    def number(self, shard: int, state: int) -> int:
        level = bisect_right(self.starts[:-1, shard], state) - 1
        return state + int(self.shifts[level, shard])

    def level(self, number: int) -> int:
        """Return the level of a state. Raises ``IndexError`` if there is no such state."""
        if not 0 <= number < self.states:
            raise IndexError(f"there is no state {number} among {self.states}")
        return bisect_right(self._level_starts[:-1], number) - 1

    def locate(self, number: int) -> tuple[int, int]:
        """Return the shard of a state and its ID there."""
        level = self.level(number)
        shard = bisect_right(self.starts[level] + self.shifts[level], number) - 1
        return shard, number - int(self.shifts[level, shard])
