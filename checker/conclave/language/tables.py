"""Live tables: Python functions of a number that compiled steps can ask. Each row is computed once, when first needed.

To the engines, ``look_up`` is a pure function. Only machine code can call Python for a missing row, so solvers and
other processes cannot take a model that has tables.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from conclave.language.types import IntType, Plain

BITS = 52
"""The width of keys and of words: pages compute with JavaScript's numbers."""

NOT_ASKED = -1
"""The key where a step is disabled before it asks."""

PYTHON = threading.RLock()
"""Held while a row is computed: the functions need not be thread-safe."""


class Table:
    """``function(key)`` returns a row: numbers of these ``widths`` in bits.

    If it raises, whoever asks for the row fails: a step or a property is a model error there.
    failure: what a page says then. is_total: whether the function never raises and may get any key, which
    costs less.
    """

    def __init__(
        self, function: Callable[[int], Sequence[int]], widths: Sequence[int], failure: str = "", is_total: bool = False
    ) -> None:
        self.function, self.widths, self.failure, self.is_total = function, widths, failure, is_total
        self.rows: dict[int, Sequence[int] | BaseException] = {}
        self.places: list[tuple[Column, int]] = []
        """For each field, the word that holds it and its lowest bit there."""
        column, at = Column(self), 1
        for width in widths:
            if at + width > BITS:
                column, at = Column(self), 1
            self.places.append((column, at))
            at += width

    def row(self, key: int) -> Sequence[int] | BaseException:
        """What the function returns for a key, or what it raises."""
        with PYTHON:
            if key not in self.rows:
                try:
                    row = self.function(key)
                    assert not any(value >> width for value, width in zip(row, self.widths, strict=True)), row
                    self.rows[key] = row
                except BaseException as problem:  # it cannot pass through machine code
                    self.rows[key] = problem
            return self.rows[key]


@dataclass(eq=False)
class Column:
    """One word of each row of a table. Its lowest bit is set, unless the row is a failure or is not asked for."""

    table: Table
    native: Any = None
    """Where machine code looks for it."""

    def word(self, key: int) -> int:
        """The word for a key."""
        table = self.table
        if not 0 <= key < 1 << BITS or isinstance(row := table.row(key), BaseException):
            return 0
        return 1 + sum(value << at for value, (column, at) in zip(row, table.places, strict=True) if column is self)

    def known(self) -> dict[int, int]:
        """The words of all rows that have been computed."""
        return {key: self.word(key) for key in sorted(self.table.rows)}


def look_up(table: Table, key: int, place: int) -> int:
    """A field of a row, in a rule or a property. ``table`` and ``place`` must be known while compiling."""
    row = table.row(key)
    if isinstance(row, BaseException):
        raise row.with_traceback(None)
    return row[place]


def has_tables(model: object) -> bool:
    """Whether a model, or a class of models, looks its steps up in live tables."""
    return bool(getattr(model if isinstance(model, type) else type(model), "__conclave_tables__", False))


@dataclass(frozen=True)
class NumberedType(IntType):
    """Numbers that stand for Python objects. words: shows one.

    changes: each attribute in which two differ, with both values. is_told: whether reports show it as an argument.
    """

    words: Callable[[int], str] = field(compare=False)
    changes: Callable[[int, int], list[tuple[str, str, str]]] | None = field(default=None, compare=False)
    is_told: bool = field(default=True, compare=False)

    def show(self, value: Plain) -> str:
        return self.words(value)
