"""Memory for logging transitions during a search, as long as that is cheap: see ``kernels_log.py``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.search.memory.memory import reserve
from conclave.search.memory.shard import Shard

MOST_BYTES = 1 << 29
SHARE = 16
"""The logs take at most ``MAX_BYTES``, and at most the search's memory divided by this."""

_PER_ENTRY = 12


class EdgeLog:
    """The transition logs of all shards. Create it before the first expansion. Raises ``MemoryError``."""

    def __init__(self, shards: Sequence[Shard], memory: int) -> None:
        self._shards = shards
        capacity = min(MOST_BYTES, memory // SHARE) // _PER_ENTRY // len(shards)
        self._arrays: list[tuple[NDArray[Any], NDArray[Any]]] = [
            (reserve(capacity, np.uint64), reserve(capacity, np.uint32)) for _ in shards
        ]
        for shard, (log, ends) in zip(shards, self._arrays, strict=True):
            shard.fields.set(log=log, log_ends=ends, log_room=capacity)

    @property
    def is_whole(self) -> bool:
        """Whether every transition so far has been logged."""
        return all(shard.fields.log_room for shard in self._shards)

    def close(self) -> None:
        """Stop logging and free the memory. No kernel may be running."""
        for shard in self._shards:
            shard.fields.log_room = 0
        self._arrays = []
