"""Sorted rows: the hash table that collects and sorts successors, a k-way merge of files, and duplicate detection."""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import ExitStack

import numpy as np

from conclave.engines.search.disk.files import RowFile, Words
from conclave.engines.search.disk.kernels_disk import DiskControl
from conclave.engines.search.memory.allocation import reserve
from conclave.semantics.native.kernels.load_kernels import Kernels

MIN_BUFFER_ROWS = 64

_MAX_LOAD = 0.7

_GROWTH = 3
_MIN_GROWTH = 1.5
_MAX_SLOTS = (1 << 32) - 1


class Candidates:
    """An order-preserving hash table of ``words``-word states, which are inserted up to ``batch`` at a time.

    It exceeds ``limit`` bytes only if not even a few batches fit.
    """

    def __init__(self, kernels: Kernels, fields: DiskControl, words: int, batch: int, limit: int) -> None:
        self._kernels = kernels
        self._fields = fields
        self._width = words + 1
        self._batch = batch
        self.limit = limit
        self._overflow_rows = batch + 1
        """Rows after the last slot, which guarantee that any batch fits in an empty table."""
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

        old = self._table
        fields = self._fields.copy()
        self._allocate(new_size)
        # The table does not wrap around, so rows can run past its end. The old one is then kept.
        if self._kernels.collect_rows(self._fields, old, len(old)) < len(old):
            self._table = old
            self._fields.memory[:] = fields.memory
            return False
        return True

    def sorted_rows(self) -> Words:
        """Sort the tagged states in place. The table must be reset before it is used again."""
        return self._table[: self._kernels.sort_table(self._fields)]

    def _slots_fitting(self, size: int) -> int:
        return min(_MAX_SLOTS, size // (8 * self._width) - self._overflow_rows)

    def _allocate(self, count: int) -> None:
        count = max(count, self._min_slots)
        rows = count + self._overflow_rows
        self._table = _new_buffer(rows, self._width)
        self._fields.set(table=self._table, slots=count, rows=rows, count=0, limit=int(_MAX_LOAD * count) - self._batch)


class _MergeInput:
    """A file with a read buffer, whose unconsumed rows are those from ``begin`` to ``end``."""

    def __init__(self, file: RowFile, rows: int) -> None:
        self.file = file
        self.buffer: Words = _new_buffer(rows, file.width)
        self.begin = self.end = self._read = 0

    @property
    def is_at_end(self) -> bool:
        return self._read == self.file.rows

    def refill(self) -> None:
        remaining = self.end - self.begin
        # Reading only when half of the buffer is free keeps the reads large.
        if self.is_at_end or remaining > len(self.buffer) // 2:
            return

        self.buffer[:remaining] = self.buffer[self.begin : self.end]
        count = len(self.file.read(self._read, self.buffer[remaining:]))
        self._read += count
        self.begin = 0
        self.end = remaining + count


def merge_files(kernels: Kernels, files: Sequence[RowFile], words: int, memory: int) -> Iterator[Words]:
    """Yield the merged rows in blocks, which share one buffer, using about ``memory`` bytes.

    Of rows that agree in the first ``words`` words, the one from the first file is kept.
    """
    width = files[0].width
    rows = max(MIN_BUFFER_ROWS, memory // (16 * width * len(files)))
    sources = [_MergeInput(file, min(rows, max(file.rows, 1))) for file in files]
    out = _new_buffer(sum(len(source.buffer) for source in sources), width)
    ranges = np.zeros((len(files), 2), np.int64)

    while True:
        for source in sources:
            source.refill()
        unread = [source for source in sources if not source.is_at_end]
        # All rows below this bound have been read from every file.
        bound = min((source.buffer[source.end - 1, 0] for source in unread), default=None)

        taken = 0
        for span, source in zip(ranges, sources, strict=True):
            keys = source.buffer[source.begin : source.end, 0]
            count = len(keys) if bound is None else bisect_left(keys, bound)
            span[0] = source.buffer.ctypes.data + 8 * width * source.begin
            span[1] = span[0] + 8 * width * count
            source.begin += count
            taken += count

        if not taken:
            if bound is None:
                return
            raise RuntimeError("too many states have the same first word")

        size = kernels.merge_rows(ranges, len(files), 8 * width, words, out)
        yield out[: size // (8 * width)]


def _new_buffer(rows: int, width: int) -> Words:
    """Return a buffer whose memory goes back to the operating system as soon as it is freed."""
    return reserve(rows * width, np.uint64).reshape(rows, width)


class VisitedFile:
    """An open file of visited states, which ``resources`` closes. ``buffer`` holds one block."""

    def __init__(self, kernels: Kernels, file: RowFile, buffer: Words, resources: ExitStack) -> None:
        self._kernels = kernels
        self._file = file
        self._buffer = buffer
        self._stream = resources.enter_context(file.open())
        self._index = file.index.tolist()

    def drop_duplicates(self, rows: Words) -> Iterator[None]:
        """Clear the tags of the sorted ``rows`` that occur in the file, yielding after each block read."""
        address = rows.ctypes.data
        words = self._file.width
        row = 0
        block = 0

        while row < len(rows):
            # A match is in the block before the first one that starts with this word, or later.
            block = max(block, bisect_left(self._index, int(rows[row, 0])) - 1)
            if block >= len(self._index):
                return
            visited = self._file.read_from(self._stream, block * len(self._buffer), self._buffer)
            after = self._kernels.drop_visited(address, row, len(rows), visited, len(visited), words)
            row = (after - address) // (8 * (words + 1))
            block += 1
            yield
