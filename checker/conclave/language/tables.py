"""Live tables: Python functions of an integer that compiled steps can call. Rows are computed lazily and cached.

To the engines, ``look_up`` is a pure function. Only machine code can call back into Python for a missing row, so
solvers and other processes do not support models with tables.
"""

import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from conclave.language.data.types import IntType, Plain

WORD_BITS = 52
"""Width of keys and words, limited by the JavaScript numbers that pages compute with."""

NO_KEY = -1
"""The key of a step that is disabled before its lookup."""

ROW_LOCK = threading.RLock()
"""Held while a row is computed, so the functions need not be thread-safe."""


class Constants:
    """The base class of objects whose attributes never change, so that rules may read them."""


class Table:
    """A memoized function whose result for a key is a row of numbers with the given bit ``widths``.

    If the function raises, the step or property that needs the row has a model error.

    failure: the message that a page shows for that error.
    is_total: whether the function accepts any key and never raises, which makes lookups cheaper.
    """

    def __init__(
        self, function: Callable[[int], Sequence[int]], widths: Sequence[int], failure: str = "", is_total: bool = False
    ) -> None:
        self.function = function
        self.widths = widths
        self.failure = failure
        self.is_total = is_total
        self.rows: dict[int, Sequence[int] | BaseException] = {}

        # Fields start at bit 1, since the lowest bit of a column says whether the row is valid.
        self.field_offsets: list[tuple[Column, int]] = []
        """For each field, its column and its bit offset in that column."""
        column = Column(self)
        offset = 1
        for width in widths:
            if offset + width > WORD_BITS:
                column = Column(self)
                offset = 1
            self.field_offsets.append((column, offset))
            offset += width

    def row(self, key: int) -> Sequence[int] | BaseException:
        """Return the function's result for ``key``, or the exception that it raised."""
        known = self.rows.get(key)
        if known is not None:
            return known

        with ROW_LOCK:
            if key not in self.rows:
                try:
                    row = self.function(key)
                    assert not any(value >> width for value, width in zip(row, self.widths, strict=True)), row
                    self.rows[key] = row
                except BaseException as error:  # It cannot propagate through machine code.
                    self.rows[key] = error.with_traceback(None)
            return self.rows[key]


@dataclass(eq=False)
class Column:
    """One word of each row of a table. Its lowest bit is set, unless the row failed or the key is ``NO_KEY``."""

    table: Table
    native: Any = None
    """The lookup structure that machine code uses."""

    def word(self, key: int) -> int:
        table = self.table
        if not 0 <= key < 1 << WORD_BITS or isinstance(row := table.row(key), BaseException):
            return 0
        return 1 + sum(
            value << bit for value, (column, bit) in zip(row, table.field_offsets, strict=True) if column is self
        )

    def computed_words(self) -> dict[int, int]:
        return {key: self.word(key) for key in sorted(self.table.rows)}


def look_up(table: Table, key: int, place: int) -> int:
    """Return one field of a row, in a rule or a property. Only ``key`` may be unknown at compile time."""
    row = table.row(key)
    if isinstance(row, BaseException):
        raise _without_frames(row)
    return row[place]


def _without_frames(error: BaseException) -> BaseException:
    """Return a copy. A row must have no traceback, whose frames would keep a finished search and its memory alive."""
    copy = type(error).__new__(type(error), *error.args)  # ``__init__`` may take other arguments than ``args``
    vars(copy).update(vars(error))
    return copy


@dataclass(frozen=True)
class NumberedType(IntType):
    """Integers that stand for interned Python objects.

    describe: formats one object.
    changes: lists each attribute in which two objects differ, with both values.
    parts: returns the attributes of an object by name, and whether it is running.
    is_shown: whether reports show the value as a step argument.
    """

    describe: Callable[[int], str] = field(compare=False)
    changes: Callable[[int, int], list[tuple[str, str, str]]] | None = field(default=None, compare=False)
    parts: Callable[[int], tuple[dict[str, str], bool]] | None = field(default=None, compare=False)
    is_shown: bool = field(default=True, compare=False)

    def show(self, value: Plain) -> str:
        return self.describe(value)
