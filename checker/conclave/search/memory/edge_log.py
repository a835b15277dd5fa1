"""The memory in which a search notes its transitions, as long as that is cheap: see ``kernels_log``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.search.memory.memory import reserve
from conclave.search.memory.shard import Shard

MOST_BYTES = 1 << 29
SHARE = 16
"""Logs take no more than these bytes, and no more than one part in so many of the memory of a search."""

_PER_ENTRY = 12


class EdgeLog:
    """The logs of all shards, from before the first state is expanded. Raises ``MemoryError`` without address space."""

    def __init__(self, shards: Sequence[Shard], memory: int) -> None:
        self._shards = shards
        room = min(MOST_BYTES, memory // SHARE) // _PER_ENTRY // len(shards)
        self._arrays: list[tuple[NDArray[Any], NDArray[Any]]] = [
            (reserve(room, np.uint64), reserve(room, np.uint32)) for _ in shards
        ]
        for shard, (log, ends) in zip(shards, self._arrays, strict=True):
            shard.fields.set(log=log, log_ends=ends, log_room=room)

    @property
    def is_whole(self) -> bool:
        """Whether all transitions so far are in it."""
        return all(shard.fields.log_room for shard in self._shards)

    def close(self) -> None:
        """Note nothing more, and give the memory back. No kernel may be at work."""
        for shard in self._shards:
            shard.fields.log_room = 0
        self._arrays = []
