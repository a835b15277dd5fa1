"""The states of a run as tables: a row for every variable, a column for every node, and what each step changes.

A map within a variable has a table of its own: of records, with a column for each field.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from conclave.language.model import Model, State
from conclave.language.types import BoolType, MapType, OptionalType, Plain, RecordType, Type
from conclave.runs.parties import node_type
from conclave.runs.words import budget_names, printable, short_node_name, variable_words

_MOST_HEADS = 12
"""Maps of more keys than this are told in a cell."""

_ABSENT = object()
"""What a field of a record holds that is not there."""

_Read = Callable[[Any], Any]


@dataclass(frozen=True)
class Cell:
    """A part of a state. place: what it is called, such as ``leader[2]``. read: its value, of a state."""

    place: str
    of: Type
    read: _Read

    def text(self, state: State) -> str:
        """What a state holds there; nothing for a field of a record that is not there."""
        value = self.read(state)
        return "" if value is _ABSENT else _words(self.of, value)


@dataclass(frozen=True)
class Row:
    """Some cells beside each other, each under its head; where there are no heads, a single one.

    apart: it stands in a table of its own, with all that have the same heads. budget: it only counts faults.
    own: it is a variable of the algorithm, not of the environment.
    """

    name: str
    heads: tuple[str, ...]
    cells: tuple[Cell, ...]
    apart: bool = False
    budget: bool = False
    own: bool = False

    def texts(self, state: State) -> list[str]:
        """What a state holds there."""
        return [cell.text(state) for cell in self.cells]


class StateTable:
    """How to lay out the states of a model."""

    def __init__(self, model: Model) -> None:
        nodes = node_type(model)
        self.columns = tuple(short_node_name(model, node) for node in ([] if nodes is None else nodes.values()))
        self.first: State = tuple(of.first for of in model.variables.values())
        budgets = budget_names(model)
        rows: list[Row] = []
        for number, (name, of) in enumerate(model.variables.items()):
            if name not in model.networks and of.size > 1:
                cell = Cell(printable(name), of, _item(number))
                found = _of_nodes(cell, self.columns) if _is_by(of, nodes) else _of_all(cell)
                rows.extend(replace(row, budget=name in budgets, own=_is_own(model, name)) for row in found)
        self.rows = sorted(rows, key=lambda row: (row.apart, row.budget, not row.heads))

    def cells(self, state: State) -> list[str]:
        """The text of every cell, row by row."""
        return [text for row in self.rows for text in row.texts(state)]

    def places(self) -> list[str]:
        """What each cell is called: ``leader[2]``."""
        return [cell.place for row in self.rows for cell in row.cells]

    def as_data(self, states: tuple[State, ...], is_whole: bool = False) -> dict[str, Any]:
        """The table for the script of a page: the first state whole, of every other the cells that differ.

        ``first`` are the first values of their types, which are shown faintly. What stays there is left out,
        unless the table ``is_whole`` and it is the algorithm's own.
        """
        told: list[Any] = []
        last: list[str] = []
        shown = [
            row
            for row in self.rows
            if (is_whole and row.own) or any(row.texts(state) != row.texts(self.first) for state in states)
        ]
        for state in states:
            cells = [text for row in shown for text in row.texts(state)]
            told.append([[k, text] for k, text in enumerate(cells) if not last or last[k] != text])
            last = cells
        rows = [
            {
                "name": row.name,
                "heads": row.heads,
                "first": row.texts(self.first),
                "apart": row.apart,
                "budget": row.budget,
                "own": row.own,
            }
            for row in shown
        ]
        return {"columns": self.columns, "rows": rows, "states": told}


def _is_own(model: Model, name: str) -> bool:
    home = next((base for base in type(model).__mro__ if name in vars(base)), None)
    return home is not None and not home.__module__.startswith("conclave.language.")


def _is_by(of: Type, keys: Type | None) -> bool:
    return isinstance(of, MapType) and keys is not None and of.domain == keys


def _of_nodes(whole: Cell, columns: tuple[str, ...]) -> Iterator[Row]:
    """The rows of a variable that each node has."""
    each = list(_elements(whole))
    for parts in zip(*(_fields(cell) for cell in each), strict=True):
        if _is_nested(parts[0].of):
            for cell in parts:
                yield from _nested(cell)
        else:
            name = whole.place + parts[0].place.removeprefix(each[0].place)
            yield Row(name, columns, parts)


def _of_all(whole: Cell) -> Iterator[Row]:
    """The rows of a variable that is nobody's own."""
    for cell in _fields(whole):
        if _is_nested(cell.of):
            yield from _nested(cell)
        else:
            yield Row(cell.place, (), (cell,))


def _is_nested(of: Type) -> bool:
    """Whether a part has a table of its own."""
    return isinstance(of, MapType) and not isinstance(of.of, BoolType) and 1 < len(of.keys) <= _MOST_HEADS


def _nested(whole: Cell) -> Iterator[Row]:
    """A map within a variable: a line for each record, or one in all."""
    each = list(_elements(whole))
    if isinstance(_inner(each[0].of), RecordType):
        for cell in each:
            parts = tuple(_fields(cell))
            yield Row(cell.place, tuple(part.place.removeprefix(f"{cell.place}.") for part in parts), parts, apart=True)
    else:
        heads = tuple(cell.place.removeprefix(f"{whole.place}[").removesuffix("]") for cell in each)
        yield Row(whole.place, heads, tuple(each), apart=True)


def _inner(of: Type) -> Type:
    return of.of if isinstance(of, OptionalType) else of


def _elements(whole: Cell) -> Iterator[Cell]:
    """The elements of a map."""
    of = whole.of
    assert isinstance(of, MapType)
    for k, key in enumerate(of.keys):
        yield Cell(printable(f"{whole.place}[{of.domain.show(key)}]"), of.of, _item(k, whole.read))


def _fields(whole: Cell) -> Iterator[Cell]:
    """The fields of a record, also of one that need not be there; anything else is one part."""
    of = _inner(whole.of)
    if not isinstance(of, RecordType):
        yield whole
        return
    for k, (field, part) in enumerate(of.fields):
        yield from _fields(Cell(printable(f"{whole.place}.{field}"), part, _item(k, whole.read)))


def _item(k: int, get: _Read = lambda state: state) -> _Read:
    def read(state: Plain) -> Plain:
        whole = get(state)
        return _ABSENT if whole is None or whole is _ABSENT else whole[k]

    return read


def _words(of: Type, value: Plain) -> str:
    """The text of a cell: truth values as signs, a map of truth values as the set of keys that are true."""
    if isinstance(of, BoolType):
        return "✓" if value else "–"
    if isinstance(of, MapType) and isinstance(of.of, BoolType):
        return printable(
            "{" + ", ".join(of.domain.show(k) for k, held in zip(of.keys, value, strict=True) if held) + "}"
        )
    return printable(variable_words(of, value))
