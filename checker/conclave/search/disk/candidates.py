"""The exact hash table that collects the successors of a level and returns them sorted."""

from __future__ import annotations

import numpy as np

from conclave.native.kernels.load_kernels import Kernels
from conclave.search.disk.files import Words
from conclave.search.disk.kernels_disk import Disk
from conclave.search.memory.memory import reserve

_FILL = 0.7

_GROWTH = 3
_LEAST_GROWTH = 1.5
_MOST_PLACES = (1 << 32) - 1


class Candidates:
    """An order-preserving hash table of ``words``-word states, which are inserted up to ``batch`` at a time.

    It exceeds ``limit`` bytes only if not even a few batches fit.
    """

    def __init__(self, kernels: Kernels, fields: Disk, words: int, batch: int, limit: int) -> None:
        self._kernels, self._fields = kernels, fields
        self._width, self._batch, self.limit = words + 1, batch, limit
        self._least = int(2 * batch / _FILL)
        self._table: Words = np.zeros((0, self._width), np.uint64)

    @property
    def memory(self) -> int:
        return self._table.nbytes

    @property
    def count(self) -> int:
        return self._fields.count

    def begin(self, expected: int) -> None:
        """Start an empty table for about ``expected`` states, reusing the memory if the size is unchanged."""
        count = max(self._least, min(int(expected / _FILL), self._places_within(self.limit)))
        if count == self._fields.places:
            self._kernels.clear_table(self._fields)
        else:
            self.free()
            self._allot(count)

    def free(self) -> None:
        self._table = np.zeros((0, self._width), np.uint64)
        self._fields.count = self._fields.rows = self._fields.places = 0
        self._fields.limit = -1

    def grow(self) -> bool:
        """Rehash into a larger table. Return False if both tables do not fit in memory at once."""
        size = self._fields.places
        new_size = min(_GROWTH * size, self._places_within(self.limit - self._table.nbytes))
        if new_size < _LEAST_GROWTH * size:
            return False
        old, fields = self._table, self._fields.copy()
        self._allot(new_size)
        if self._kernels.collect_rows(self._fields, old, len(old)) < len(old):
            self._table, self._fields.memory[:] = old, fields.memory
            return False
        return True

    def rows(self) -> Words:
        """Sort the tagged states in place. The table must be reset before it is used again."""
        return self._table[: self._kernels.sort_table(self._fields)]

    def _places_within(self, size: int) -> int:
        return min(_MOST_PLACES, size // (8 * self._width) - self._tail)

    @property
    def _tail(self) -> int:
        """Rows after the last slot, which guarantee that any batch fits in an empty table."""
        return self._batch + 1

    def _allot(self, count: int) -> None:
        count = max(count, self._least)
        rows = count + self._tail
        self._table = reserve(rows * self._width, np.uint64).reshape(rows, self._width)
        self._fields.set(table=self._table, places=count, rows=rows, count=0, limit=int(_FILL * count) - self._batch)
