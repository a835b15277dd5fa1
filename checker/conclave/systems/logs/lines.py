"""The lines of log files as people save them: compressed, in UTF-16, with colors or without, and of any length.

Files are read in blocks, and only lines with one of the words that a format looks for become Python objects: most lines
of a log have nothing to do with elections.
"""

from __future__ import annotations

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
"""The first one tells the format, as a rule: then fewer words have to be looked for."""

NO_BREAK = "\u00a0".encode()
"""A space as web pages have it, from where logs are copied."""

COLORS = re.compile(rb"\x1b\[[0-9;]*[A-Za-z]")


@dataclass
class Reader:
    """Reads a file from where it has come to. A file that grows is read on by the next call.

    Only the words that are looked for decide which lines are given; ``total`` counts them all.
    """

    file: str
    total: int = 0
    """Lines read so far."""
    first: str = ""
    last: str = ""
    _place: int = 0
    _rest: bytes = b""
    """The beginning of a line whose end is still to come."""

    def lines(self, words: Sequence[str], to_end: bool = True) -> Iterator[tuple[int, str]]:
        """The number and the text of each new line that has one of the words.

        words: they may change from one line to the next. to_end: whether the last line counts if nothing ends it;
        otherwise more is expected.
        """
        for block in self._blocks():
            whole, end, self._rest = (self._rest + block).rpartition(b"\n")
            if end:
                yield from self._found(whole + end, words)
        if to_end and self._rest:
            rest, self._rest = self._rest, b""
            yield from self._found(rest, words)

    def _found(self, text: bytes, words: Sequence[str]) -> Iterator[tuple[int, str]]:
        places = (place for word in words for place in _places(text, word.encode()))
        starts = sorted({text.rfind(b"\n", 0, place) + 1 for place in places})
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
        """What the file holds from here on, as UTF-8."""
        try:
            with open(self.file, "rb") as raw:
                is_compressed = raw.read(2) == b"\x1f\x8b"
            with gzip.open(self.file) if is_compressed else open(self.file, "rb") as file:
                start = file.read(4)
                file.seek(self._place)
                yield from self._decoded(file, start)
        except (EOFError, gzip.BadGzipFile) as problem:
            raise UsageError(f"{self.file} is damaged: {problem}; compress it again") from None
        except OSError as problem:
            raise UsageError(f"{self.file} cannot be read: {problem.strerror}") from None

    def _decoded(self, file: Any, start: bytes) -> Iterator[bytes]:
        wide = _wide(start)
        decoder = getincrementaldecoder(wide)(errors="replace") if wide else None
        while block := file.read(BLOCK if self._place else FIRST_BLOCK):
            if self._place == 0:
                block = block.removeprefix(BOM_UTF8)
            self._place = file.tell()
            block = decoder.decode(block).lstrip("\ufeff").encode() if decoder else block
            if b"\r" in block and b"\n" not in block:
                block = block.replace(b"\r", b"\n")  # as some old programs end lines
            yield block.replace(NO_BREAK, b" ") if NO_BREAK in block else block


def _wide(start: bytes) -> str | None:
    """The encoding of a file whose characters have two bytes; Windows often saves such logs."""
    if start.startswith(BOM_UTF16_LE) or (len(start) == 4 and start[1] == start[3] == 0 < start[0]):
        return "utf-16-le"
    if start.startswith(BOM_UTF16_BE) or (len(start) == 4 and start[0] == start[2] == 0 < start[1]):
        return "utf-16-be"
    return None


def _places(text: bytes, word: bytes) -> Iterator[int]:
    """The first place of a word in each line that has it."""
    place = text.find(word)
    while place >= 0:
        yield place
        end = text.find(b"\n", place)
        place = text.find(word, end) if end >= 0 else -1


def stem(file: str) -> str:
    """What a file is called, without endings such as ``.log.1.gz``."""
    name = Path(file).name
    return re.sub(r"(\.(log|txt|json|jsonl|out|err|gz|\d+)|[.-]\d{4}-?\d\d-?\d\d[\dT-]*)+$", "", name) or name
