"""The exact hash table that collects the successors of a level and returns them sorted."""

from __future__ import annotations

import numpy as np

from conclave.native.kernels.load_kernels import Kernels
from conclave.search.disk.files import Words
from conclave.search.disk.kernels_disk import DiskControl
from conclave.search.memory.allocation import reserve

_MAX_LOAD = 0.7

_GROWTH = 3
_MIN_GROWTH = 1.5
_MAX_SLOTS = (1 << 32) - 1


class Candidates:
    """An order-preserving hash table of ``words``-word states, which are inserted up to ``batch`` at a time.

    It exceeds ``limit`` bytes only if not even a few batches fit.
    """

    def __init__(self, kernels: Kernels, fields: DiskControl, words: int, batch: int, limit: int) -> None:
        self._kernels, self._fields = kernels, fields
        self._width, self._batch, self.limit = words + 1, batch, limit
        self._min_slots = int(2 * batch / _MAX_LOAD)
        self._table: Words = np.zeros((0, self._width), np.uint64)

    @property
    def memory(self) -> int:
        return self._table.nbytes

    @property
    def count(self) -> int:
        return self._fields.count

    def reset(self, expected: int) -> None:
        """Start an empty table for about ``expected`` states, reusing the memory if the size is unchanged."""
        count = max(self._min_slots, min(int(expected / _MAX_LOAD), self._slots_fitting(self.limit)))
        if count == self._fields.slots:
            self._kernels.clear_table(self._fields)
        else:
            self.free()
            self._allocate(count)

    def free(self) -> None:
        self._table = np.zeros((0, self._width), np.uint64)
        self._fields.count = self._fields.rows = self._fields.slots = 0
        self._fields.limit = -1

    def grow(self) -> bool:
        """Rehash into a larger table. Return False if both tables do not fit in memory at once."""
        size = self._fields.slots
        new_size = min(_GROWTH * size, self._slots_fitting(self.limit - self._table.nbytes))
        if new_size < _MIN_GROWTH * size:
            return False
        old, fields = self._table, self._fields.copy()
        self._allocate(new_size)
        if self._kernels.collect_rows(self._fields, old, len(old)) < len(old):
            self._table, self._fields.memory[:] = old, fields.memory
            return False
        return True

    def sorted_rows(self) -> Words:
        """Sort the tagged states in place. The table must be reset before it is used again."""
        return self._table[: self._kernels.sort_table(self._fields)]

    def _slots_fitting(self, size: int) -> int:
        return min(_MAX_SLOTS, size // (8 * self._width) - self._overflow_rows)

    @property
    def _overflow_rows(self) -> int:
        """Rows after the last slot, which guarantee that any batch fits in an empty table."""
        return self._batch + 1

    def _allocate(self, count: int) -> None:
        count = max(count, self._min_slots)
        rows = count + self._overflow_rows
        self._table = reserve(rows * self._width, np.uint64).reshape(rows, self._width)
        self._fields.set(table=self._table, slots=count, rows=rows, count=0, limit=int(_MAX_LOAD * count) - self._batch)
