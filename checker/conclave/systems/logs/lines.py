"""Reads the lines of log files in UTF-8: plain or gzipped, with or without color codes.

Most lines do not concern elections, so files are read in blocks, and only lines with a keyword are cut out.
"""

import gzip
import re
from codecs import getincrementaldecoder
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from io import IncrementalNewlineDecoder
from pathlib import Path

from conclave.base.errors import UsageError

BLOCK = 1 << 22
FIRST_BLOCK = 1 << 16
"""The first block usually determines the format, after which fewer keywords are needed."""

NO_BREAK_SPACE = "\u00a0"
"""Occurs in logs copied from web pages."""

COLORS = re.compile(r"\x1b\[[0-9;]*[A-Za-z]")

GZIP_MAGIC = b"\x1f\x8b"

WIDE_TEXT = re.compile(r"(?:[^\0]\0{1,3}){4}")
"""UTF-16 without a byte order mark is valid UTF-8, in which no keyword would be found."""


@dataclass
class LineReader:
    """Reads a file incrementally, so that each call continues where the previous one stopped."""

    file: str
    total: int = 0
    """Number of lines read, with or without a keyword."""
    first: str = ""
    last: str = ""
    _offset: int = 0
    _partial: str = ""
    _decoder: IncrementalNewlineDecoder = field(
        default_factory=lambda: IncrementalNewlineDecoder(getincrementaldecoder("utf-8-sig")(), translate=True)
    )

    def lines(self, keywords: Sequence[str], to_end: bool = True) -> Iterator[tuple[int, str]]:
        """Yield the number and text of each new line that contains a keyword.

        The caller may change ``keywords`` between lines. If ``to_end``, an unterminated last line counts too.
        """
        for block in self._blocks():
            complete, end, self._partial = (self._partial + block).rpartition("\n")
            if end:
                yield from self._matching_lines(complete + end, keywords)

        if to_end and self._partial:
            rest = self._partial
            self._partial = ""
            yield from self._matching_lines(rest, keywords)

    def _matching_lines(self, text: str, keywords: Sequence[str]) -> Iterator[tuple[int, str]]:
        offsets = (offset for word in keywords for offset in _occurrences(text, word))
        starts = sorted({text.rfind("\n", 0, offset) + 1 for offset in offsets})

        counted = 0
        number = self.total + 1
        for start in starts:
            number += text.count("\n", counted, start)
            counted = start
            end = text.find("\n", start)
            line = text[start : len(text) if end < 0 else end]
            yield number, COLORS.sub("", line)

        self.total += text.count("\n") + (not text.endswith("\n"))
        self.first = self.first or text[: text.find("\n")]
        self.last = text[text.rfind("\n", 0, -1) + 1 :]

    def _blocks(self) -> Iterator[str]:
        try:
            with open(self.file, "rb") as raw:
                is_compressed = raw.read(len(GZIP_MAGIC)) == GZIP_MAGIC
            with gzip.open(self.file) if is_compressed else open(self.file, "rb") as file:
                file.seek(self._offset)
                while block := file.read(BLOCK if self._offset else FIRST_BLOCK):
                    self._offset = file.tell()
                    text = self._decoder.decode(block)
                    if not self.total and WIDE_TEXT.match(text.lstrip("\0")):
                        raise self._not_utf8(1, 0)
                    yield text.replace(NO_BREAK_SPACE, " ")
        except UnicodeDecodeError as error:
            number = self.total + 1 + error.object[: error.start].count(b"\n")
            raise self._not_utf8(number, error.object[error.start]) from None
        except (EOFError, gzip.BadGzipFile) as error:
            raise UsageError(f"{self.file} is damaged: {error}; compress it again") from None
        except OSError as error:
            raise UsageError(f"{self.file} cannot be read: {error.strerror}") from None

    def _not_utf8(self, number: int, byte: int) -> UsageError:
        return UsageError(
            f"{self.file}:{number}: the byte {byte:#04x} is not UTF-8 text. If the log is in UTF-16 or another "
            "encoding, save it as UTF-8, for example with iconv -f UTF-16 -t UTF-8; if it is no log, leave it out"
        )


def _occurrences(text: str, word: str) -> Iterator[int]:
    """Yield the offset of the first occurrence in each line."""
    offset = text.find(word)
    while offset >= 0:
        yield offset
        end = text.find("\n", offset)
        offset = text.find(word, end) if end >= 0 else -1


def stem(file: str) -> str:
    """Return a file's name without suffixes such as ``.log.1.gz``."""
    name = Path(file).name
    return re.sub(r"(?i)(\.(log|txt|json|jsonl|out|err|gz|\d+)|[.-]\d{4}-?\d\d-?\d\d[\dT-]*)+$", "", name) or name
