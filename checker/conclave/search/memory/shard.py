"""A shard: one hash partition of the visited set, with the buffers to expand its states.

The words of a state select its shard, and its root identifies it there. The order of discovery thus depends neither on
the threads nor on the shape of the tree.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels import structs
from conclave.search.memory.label_kinds import MOST_SKIP_BYTES
from conclave.search.memory.memory import reserve
from conclave.search.memory.questions import Violations
from conclave.search.memory.scratch import Scratch

_AHEAD = 16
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
        self.roots: NDArray[np.uint64] = reserve(max_states + _AHEAD, np.uint64)
        self.skips: NDArray[np.uint8] = reserve(MOST_SKIP_BYTES * max_states + _AHEAD, np.uint8, huge=False)
        self.violations = Violations(parts)
        counts: NDArray[np.int64] = reserve(3 * (rules + 1), np.int64)  # shares no cache line with other shards
        self.taken, self.enabled, self.fresh = counts.reshape(3, -1)
        self.scratch = Scratch(fields, words, nodes, fanout, queue)
        self.mark = np.zeros(3 + 3 * (rules + 1), np.int64)
        """At the start of the level: transitions, terminal and quiescent states, then taken, enabled and fresh."""
        fields.set(roots=self.roots, skips=self.skips, violations=self.violations.rows, mark=self.mark, error=-1)
        fields.set(taken=self.taken, enabled=self.enabled, fresh=self.fresh)
        self.forgotten = 0
        """Number of states whose sleep sets have been freed."""
        self.filled = 0
        """Number of states in the buckets: all, except during rehashing; -1 if the buckets must be cleared first."""

    @property
    def states(self) -> int:
        return self.fields.states

    @property
    def capacity(self) -> int:
        return self.fields.capacity

    def renew_roots(self, roots: NDArray[np.uint64]) -> None:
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

    def give_up_buckets(self) -> None:
        self.filled = -1
        self.fields.capacity = self.fields.total = 0

    def soil_buckets(self) -> None:
        """Mark the buckets to be cleared and rebuilt."""
        self.fields.soiled = self.fields.buckets + structs.LINE * self.fields.total
        self.filled = -1

    def take_buckets(self, address: int, count: int, capacity: int, slots: int, dirty_end: int) -> None:
        """Use ``count`` buckets at ``address``, which may hold stale data up to ``dirty_end``."""
        self.fields.set(soiled=dirty_end, buckets=address, total=count, slots=slots, capacity=capacity)
