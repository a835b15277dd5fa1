"""Global state numbers: states are ordered by level, then by shard, then by discovery."""

from __future__ import annotations

from bisect import bisect_right

import numpy as np
from numpy.typing import NDArray


class Numbering:
    """Converts between global numbers and per-shard IDs.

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
