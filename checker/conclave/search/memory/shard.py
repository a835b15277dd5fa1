"""A shard: one hash partition of the visited set, with the buffers to expand its states.

The words of a state select its shard, and its root identifies it there. The order of discovery thus depends neither on
the threads nor on the shape of the tree.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels import structs
from conclave.search.memory.allocation import reserve
from conclave.search.memory.checks import FirstViolations
from conclave.search.memory.label_kinds import MAX_SKIP_BYTES
from conclave.search.memory.scratch import ScratchBuffers

_PADDING = 16
"""Elements after the last root or sleep set that kernels may read but do not use."""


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

    def replace_roots(self, roots: NDArray[np.uint64]) -> None:
        self.roots = roots
        self.fields.set(roots=roots)

    def queued(self, shards: int) -> tuple[NDArray[np.uint64], list[NDArray[np.uint64]]]:
        """Return a copy of the queued roots, and a view of them in each queue."""
        views = [self.scratch.queue(k)[: 2 * self.fields.lengths[k] : 2] for k in range(shards)]
        return np.concatenate(views), views

    def requeue(self, views: list[NDArray[np.uint64]], roots: NDArray[np.uint64]) -> None:
        """Overwrite the roots in the views that ``queued`` returned."""
        begin = 0
        for view in views:
            view[:] = roots[begin : begin + view.size]
            begin += view.size

    def drop_buckets(self) -> None:
        self.filled = -1
        self.fields.capacity = self.fields.bucket_count = 0

    def invalidate_buckets(self) -> None:
        """Mark the buckets to be cleared and rebuilt."""
        self.fields.dirty_end = self.fields.buckets + structs.CACHE_LINE * self.fields.bucket_count
        self.filled = -1

    def assign_buckets(self, address: int, count: int, capacity: int, slots: int, dirty_end: int) -> None:
        """Use ``count`` buckets at ``address``, which may hold stale data up to ``dirty_end``."""
        self.fields.set(dirty_end=dirty_end, buckets=address, bucket_count=count, slots=slots, capacity=capacity)
