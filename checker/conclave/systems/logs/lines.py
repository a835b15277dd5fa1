"""Reads the lines of log files: plain or gzipped, UTF-8 or UTF-16, with or without color codes.

Most lines do not concern elections, so files are read in blocks, and only lines with a keyword are decoded.
"""

import gzip
import re
from codecs import BOM_UTF8, BOM_UTF16_BE, BOM_UTF16_LE, getincrementaldecoder
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError

BLOCK = 1 << 22
FIRST_BLOCK = 1 << 16
"""The first block usually determines the format, after which fewer keywords are needed."""

NO_BREAK_SPACE = "\u00a0".encode()
"""Occurs in logs copied from web pages."""

COLORS = re.compile(rb"\x1b\[[0-9;]*[A-Za-z]")

GZIP_MAGIC = b"\x1f\x8b"


@dataclass
class LineReader:
    """Reads a file incrementally, so that each call continues where the previous one stopped."""

    file: str
    total: int = 0
    """Number of lines read, with or without a keyword."""
    first: str = ""
    last: str = ""
    _offset: int = 0
    _partial: bytes = b""

    def lines(self, keywords: Sequence[str], to_end: bool = True) -> Iterator[tuple[int, str]]:
        """Yield the number and text of each new line that contains a keyword.

        The caller may change ``keywords`` between lines. If ``to_end``, an unterminated last line counts too.
        """
        for block in self._blocks():
            complete, end, self._partial = (self._partial + block).rpartition(b"\n")
            if end:
                yield from self._matching_lines(complete + end, keywords)

        if to_end and self._partial:
            rest = self._partial
            self._partial = b""
            yield from self._matching_lines(rest, keywords)

    def _matching_lines(self, text: bytes, keywords: Sequence[str]) -> Iterator[tuple[int, str]]:
        offsets = (offset for word in keywords for offset in _occurrences(text, word.encode()))
        starts = sorted({text.rfind(b"\n", 0, offset) + 1 for offset in offsets})

        counted = 0
        number = self.total + 1
        for start in starts:
            number += text.count(b"\n", counted, start)
            counted = start
            end = text.find(b"\n", start)
            line = text[start : len(text) if end < 0 else end].rstrip(b"\r")
            yield number, COLORS.sub(b"", line).decode(errors="replace")

        self.total += text.count(b"\n") + (not text.endswith(b"\n"))
        self.first = self.first or text[: text.find(b"\n")].decode(errors="replace")
        self.last = text[text.rfind(b"\n", 0, -1) + 1 :].decode(errors="replace")

    def _blocks(self) -> Iterator[bytes]:
        try:
            with open(self.file, "rb") as raw:
                is_compressed = raw.read(len(GZIP_MAGIC)) == GZIP_MAGIC
            with gzip.open(self.file) if is_compressed else open(self.file, "rb") as file:
                yield from self._decoded(file)
        except (EOFError, gzip.BadGzipFile) as error:
            raise UsageError(f"{self.file} is damaged: {error}; compress it again") from None
        except OSError as error:
            raise UsageError(f"{self.file} cannot be read: {error.strerror}") from None

    def _decoded(self, file: Any) -> Iterator[bytes]:
        encoding = _utf16_encoding(file.read(4))
        file.seek(self._offset)
        decoder = getincrementaldecoder(encoding)(errors="replace") if encoding else None

        while block := file.read(BLOCK if self._offset else FIRST_BLOCK):
            if self._offset == 0:
                block = block.removeprefix(BOM_UTF8)
            self._offset = file.tell()

            if decoder:  # keywords are searched for in UTF-8
                block = decoder.decode(block).lstrip("\ufeff").encode()
            if b"\r" in block and b"\n" not in block:
                block = block.replace(b"\r", b"\n")  # old line endings
            if NO_BREAK_SPACE in block:
                block = block.replace(NO_BREAK_SPACE, b" ")
            yield block


def _utf16_encoding(start: bytes) -> str | None:
    """Detect UTF-16, which is common on Windows, from the first four bytes."""
    # Without a byte order mark, the zero bytes of two ASCII characters show the order.
    if start.startswith(BOM_UTF16_LE) or (len(start) == 4 and start[1] == start[3] == 0 < start[0]):
        return "utf-16-le"
    if start.startswith(BOM_UTF16_BE) or (len(start) == 4 and start[0] == start[2] == 0 < start[1]):
        return "utf-16-be"
    return None


def _occurrences(text: bytes, word: bytes) -> Iterator[int]:
    """Yield the offset of the first occurrence in each line."""
    offset = text.find(word)
    while offset >= 0:
        yield offset
        end = text.find(b"\n", offset)
        offset = text.find(word, end) if end >= 0 else -1


def stem(file: str) -> str:
    """Return a file's name without suffixes such as ``.log.1.gz``."""
    name = Path(file).name
    return re.sub(r"(?i)(\.(log|txt|json|jsonl|out|err|gz|\d+)|[.-]\d{4}-?\d\d-?\d\d[\dT-]*)+$", "", name) or name
