"""Memory for logging transitions during a search, as long as that is cheap: see ``kernels_log.py``."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from conclave.search.memory.allocation import reserve
from conclave.search.memory.shard import Shard

MAX_BYTES = 1 << 29
MEMORY_DIVISOR = 16
"""The logs take at most ``MAX_BYTES``, and at most the search's memory divided by this."""

_ENTRY_BYTES = 12


class EdgeLog:
    """The transition logs of all shards. Create it before the first expansion. Raises ``MemoryError``."""

    def __init__(self, shards: Sequence[Shard], memory: int) -> None:
        self._shards = shards
        capacity = min(MAX_BYTES, memory // MEMORY_DIVISOR) // _ENTRY_BYTES // len(shards)
        self._arrays = [(reserve(capacity, np.uint64), reserve(capacity, np.uint32)) for _ in shards]
        for shard, (log, ends) in zip(shards, self._arrays, strict=True):
            shard.fields.set(log=log, log_ends=ends, log_capacity=capacity)

    @property
    def is_complete(self) -> bool:
        """Whether every transition so far has been logged."""
        return all(shard.fields.log_capacity for shard in self._shards)

    def close(self) -> None:
        """Stop logging and free the memory. No kernel may be running."""
        for shard in self._shards:
            shard.fields.log_capacity = 0
        self._arrays = []
