"""Allocates the hash buckets of all shards in one region, so that they reach huge pages early.

A large region grows in place: clearing pages that the process already has is cheaper than faulting in new ones.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels import structs
from conclave.search.memory.allocation import DENSE_FROM, HUGE_PAGE, reserve
from conclave.search.memory.shard import Shard

LAYOUTS = ((structs.SLOTS_24, 24), (structs.SLOTS_28, 28))
"""Pairs of slots per bucket and bits per state ID. The second is for shards that outgrow the first."""

MAX_SHARD_STATES = 1 << LAYOUTS[-1][1]

_MAX_LOAD = 0.9


class Buckets:
    """The buckets of all shards, which have equal capacity and take at most ``max_bytes``."""

    def __init__(self, max_bytes: int) -> None:
        self._max_bytes = max_bytes
        self._region: NDArray[np.uint64] = np.zeros(0, np.uint64)
        self._used = self._dirty = 0  # bytes in use now, and bytes ever used

    @property
    def memory(self) -> int:
        return self._used

    def reallocate(self, shards: Sequence[Shard], capacity: int, min_capacity: int) -> None:
        """Replace the buckets with ones for about ``capacity`` states per shard. Raises ``MemoryError``.

        The size is rounded to huge pages, downward if that leaves ``min_capacity``. The memory may be reused, so shards
        must clear their buckets before filling them.
        """
        for shard in shards:
            shard.drop_buckets()
        size = bucket_bytes(capacity, len(shards))
        if size > self._region.nbytes:
            self._region = np.zeros(0, np.uint64)
            self._used = self._dirty = 0
            reserved = size if size < DENSE_FROM else max(size, self._max_bytes)
            self._region = reserve(reserved // 8, np.uint64, dense=True)
        begin = -(-self._region.ctypes.data // structs.CACHE_LINE) * structs.CACHE_LINE
        slots, bits = layout_for(capacity)
        dirty_end = self._region.ctypes.data + self._dirty
        for used in (size // HUGE_PAGE * HUGE_PAGE, min(-(-size // HUGE_PAGE) * HUGE_PAGE, self._region.nbytes)):
            per_shard = (self._region.ctypes.data + used - begin) // structs.CACHE_LINE // len(shards)
            fitting = min(int((per_shard - 2) * slots * _MAX_LOAD), 1 << bits)
            if fitting >= min_capacity:
                break
        self._used = used
        self._dirty = max(self._dirty, used)
        for k, shard in enumerate(shards):
            shard.assign_buckets(begin + k * per_shard * structs.CACHE_LINE, per_shard, fitting, slots, dirty_end)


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
