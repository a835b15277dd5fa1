"""Files of sorted rows of 64-bit words, which are written once and read in blocks."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import UsageError

BLOCK_BYTES = 1 << 17
"""Approximate size of one read. The index has one entry per block."""

SUFFIX = ".conclave-states"

Words = NDArray[np.uint64]


def rows_per_block(width: int) -> int:
    return max(1, BLOCK_BYTES // (8 * width))


@dataclass(frozen=True)
class RowFile:
    """A complete file with ``width`` words per row.

    index: the first word of each block.
    digest: hash of the content; empty for a temporary file.
    """

    path: Path
    rows: int
    width: int
    index: Words
    digest: str

    @property
    def size(self) -> int:
        """Size in bytes."""
        return 8 * self.rows * self.width

    def read(self, begin: int, target: Words) -> Words:
        """Read rows from ``begin`` on into ``target``, and return the part that was filled."""
        with self.open() as reader:
            return reader.read(begin, target)

    def open(self) -> RowReader:
        return RowReader(self)

    def blocks(self) -> Iterator[Words]:
        """Yield all rows in blocks, which share one buffer."""
        buffer = np.empty((rows_per_block(self.width), self.width), np.uint64)
        begin = 0
        with self.open() as reader:
            while begin < self.rows:
                block = reader.read(begin, buffer)
                yield block
                begin += len(block)

    def as_dict(self) -> dict[str, Any]:
        """Return its entry in the manifest of a checkpoint."""
        return {"name": self.path.name, "rows": self.rows, "width": self.width, "digest": self.digest}


class RowReader:
    """A context manager for repeated reads from a ``RowFile``."""

    def __init__(self, file: RowFile) -> None:
        self._info = file
        self._file = file.path.open("rb", buffering=0)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self._file.close()

    def read(self, begin: int, target: Words) -> Words:
        rows = target[: self._info.rows - begin]
        self._file.seek(8 * self._info.width * begin)
        if _read_into(self._file, rows) != rows.nbytes:
            raise OSError(f"{self._info.path} is shorter than it was")
        return rows


def _bytes(rows: Words) -> memoryview:
    return rows.reshape(-1).view(np.uint8).data


def _read_into(file: Any, rows: Words) -> int:
    view, total = _bytes(rows), 0
    while total < len(view):
        count = file.readinto(view[total:])
        if not count:
            break
        total += count
    return total


class RowWriter:
    """Writes a ``RowFile``. A ``durable`` file is hashed, and synced when it is finished."""

    def __init__(self, path: Path, width: int, durable: bool) -> None:
        self.path, self.width, self._durable = path, width, durable
        self._file = path.open("wb", buffering=0)
        self._digest = hashlib.blake2b(digest_size=16)
        self._rows = 0
        self._index: list[Words] = []

    def append(self, rows: Words) -> None:
        if not len(rows):
            return
        stride = rows_per_block(self.width)
        self._index.append(rows[-self._rows % stride :: stride, 0].copy())
        view = _bytes(np.ascontiguousarray(rows))
        if self._durable:
            self._digest.update(view)
        while view:
            view = view[self._file.write(view) :]
        self._rows += len(rows)

    def finish(self) -> RowFile:
        if self._durable:
            os.fsync(self._file.fileno())
        self._file.close()
        index = np.concatenate(self._index) if self._index else np.zeros(0, np.uint64)
        digest = self._digest.hexdigest() if self._durable else ""
        return RowFile(self.path, self._rows, self.width, index, digest)

    def abandon(self) -> None:
        """Close and delete the file."""
        self._file.close()
        self.path.unlink(missing_ok=True)


def load_verified(directory: Path, entry: dict[str, Any]) -> RowFile:
    """Index the file of a manifest entry. Raises ``UsageError`` if it is missing or damaged."""
    path, width = directory / entry["name"], int(entry["width"])
    error = UsageError(f"the checkpoint in {directory} is damaged: {path.name} is not as it was written")
    digest = hashlib.blake2b(digest_size=16)
    index, rows, buffer = [], 0, np.empty((rows_per_block(width), width), np.uint64)
    try:
        if path.stat().st_size != 8 * width * int(entry["rows"]):
            raise error
        with path.open("rb", buffering=0) as file:
            while size := _read_into(file, buffer):
                digest.update(_bytes(buffer)[:size])
                index.append(buffer[0, 0])
                rows += size // (8 * width)
    except OSError:
        raise error from None
    if digest.hexdigest() != entry["digest"]:
        raise error
    return RowFile(path, rows, width, np.array(index, np.uint64), entry["digest"])


class FileStore:
    """A directory of row files. If it is ``durable``, dropped files remain until the next manifest is written."""

    def __init__(self, directory: Path, durable: bool) -> None:
        self.directory, self.durable = directory, durable
        self._next = 0
        self._dropped: list[RowFile] = []
        self._sizes: dict[Path, int] = {}

    @property
    def size(self) -> int:
        """Total size of the files in bytes."""
        return sum(self._sizes.values())

    def register(self, file: RowFile) -> RowFile:
        self._sizes[file.path] = file.size
        self._next = max(self._next, int(file.path.stem) + 1)
        return file

    def writer(self, width: int) -> RowWriter:
        self._next += 1
        return RowWriter(self.directory / f"{self._next:06}{SUFFIX}", width, self.durable)

    def write(self, width: int, blocks: Iterable[Words]) -> RowFile:
        writer = self.writer(width)
        try:
            for block in blocks:
                writer.append(block)
        except BaseException:
            writer.abandon()
            raise
        return self.register(writer.finish())

    def drop(self, file: RowFile) -> None:
        if self.durable:
            self._dropped.append(file)
        else:
            self._remove(file)

    def sweep(self) -> None:
        """Delete the dropped files."""
        while self._dropped:
            self._remove(self._dropped.pop())

    def _remove(self, file: RowFile) -> None:
        file.path.unlink(missing_ok=True)
        self._sizes.pop(file.path, None)
