"""Files of sorted rows of 64-bit words, which are written once and read in blocks."""

import hashlib
import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from io import FileIO
from pathlib import Path
from typing import Any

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
        with self.open() as stream:
            return self.read_from(stream, begin, target)

    def open(self) -> FileIO:
        return FileIO(self.path)

    def read_from(self, stream: FileIO, begin: int, target: Words) -> Words:
        """Like ``read``, if the file is open already."""
        rows = target[: self.rows - begin]
        stream.seek(8 * self.width * begin)
        view = _bytes(rows)
        while view:
            count = stream.readinto(view)  # an unbuffered read may return less than was asked for
            if not count:
                raise OSError(f"{self.path} is shorter than it was")
            view = view[count:]
        return rows

    def blocks(self) -> Iterator[Words]:
        """Yield all rows in blocks, which share one buffer."""
        buffer = np.empty((rows_per_block(self.width), self.width), np.uint64)
        with self.open() as stream:
            for begin in range(0, self.rows, len(buffer)):
                yield self.read_from(stream, begin, buffer)

    def as_dict(self) -> dict[str, Any]:
        """Return its entry in the manifest of a checkpoint."""
        return {"name": self.path.name, "rows": self.rows, "width": self.width, "digest": self.digest}


def _bytes(rows: Words) -> memoryview:
    return rows.reshape(-1).view(np.uint8).data


class RowWriter:
    """Writes a ``RowFile``. A ``durable`` file is hashed, and synced when it is finished."""

    def __init__(self, path: Path, width: int, durable: bool) -> None:
        self.path = path
        self.width = width
        self._durable = durable
        self._file = path.open("wb", buffering=0)
        self._digest = hashlib.blake2b(digest_size=16)
        self._rows = 0
        self._index: list[Words] = []

    def append(self, rows: Words) -> None:
        if not len(rows):
            return

        stride = rows_per_block(self.width)
        # The index needs the rows that begin a block of the file, wherever in a block these rows start.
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
    file = RowFile(directory / entry["name"], entry["rows"], entry["width"], np.zeros(0, np.uint64), entry["digest"])
    digest = hashlib.blake2b(digest_size=16)
    index = []
    if file.path.parent != directory or file.path.suffix != SUFFIX:  # the search deletes the file when it is done
        raise UsageError(f"the checkpoint in {directory} is damaged: {entry['name']} is not one of its files")

    with suppress(OSError):
        for block in file.blocks():
            digest.update(_bytes(block))
            index.append(block[0, 0])
        if digest.hexdigest() == file.digest and file.path.stat().st_size == file.size:
            return replace(file, index=np.array(index, np.uint64))
    raise UsageError(f"the checkpoint in {directory} is damaged: {file.path.name} is not as it was written")


class FileStore:
    """A directory of row files. If it is ``durable``, dropped files remain until the next manifest is written."""

    def __init__(self, directory: Path, durable: bool) -> None:
        self.directory = directory
        self.durable = durable
        self._next = 0
        self._dropped: list[RowFile] = []
        self._sizes: dict[Path, int] = {}

    @property
    def size(self) -> int:
        """Total size of the files in bytes."""
        return sum(self._sizes.values())

    def register(self, file: RowFile) -> RowFile:
        self._sizes[file.path] = file.size
        # The files of a resumed search exist already, and their names must not be used again.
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
        self._dropped.append(file)
        if not self.durable:
            self.sweep()

    def sweep(self) -> None:
        """Delete the dropped files."""
        while self._dropped:
            path = self._dropped.pop().path
            path.unlink(missing_ok=True)
            self._sizes.pop(path, None)
