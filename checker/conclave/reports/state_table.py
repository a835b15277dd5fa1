"""Lays out the states of a trace as tables, with a row per variable and a column per node.

A nested map gets its own table. If it holds records, that table has a column per field.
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
"""A map with more keys is shown in a single cell."""

_ABSENT = object()
"""The value of a field of an optional record that is None."""

_Read = Callable[[Any], Any]


@dataclass(frozen=True)
class Cell:
    """A part of a state, with a ``path`` such as ``leader[2]`` and a function that reads it from a state."""

    place: str
    of: Type
    read: _Read

    def text(self, state: State) -> str:
        value = self.read(state)
        return "" if value is _ABSENT else _words(self.of, value)


@dataclass(frozen=True)
class Row:
    """A row with one cell per heading, or a single cell if there are no headings.

    is_nested: whether the row goes into a separate table, shared by the rows with the same headings.
    is_budget: whether the variable only counts faults.
    is_algorithm: whether the variable belongs to the algorithm rather than the environment.
    """

    name: str
    heads: tuple[str, ...]
    cells: tuple[Cell, ...]
    apart: bool = False
    budget: bool = False
    own: bool = False

    def texts(self, state: State) -> list[str]:
        return [cell.text(state) for cell in self.cells]


class StateTable:
    """The table layout for the states of a model."""

    def __init__(self, model: Model) -> None:
        nodes = node_type(model)
        self.columns = tuple(short_node_name(model, node) for node in ([] if nodes is None else nodes.values()))
        self.first: State = tuple(value_type.first for value_type in model.variables.values())
        budgets = budget_names(model)
        rows: list[Row] = []
        for number, (name, value_type) in enumerate(model.variables.items()):
            if name not in model.networks and value_type.size > 1:
                cell = Cell(printable(name), value_type, _item(number))
                variable_rows = _of_nodes(cell, self.columns) if _is_by(value_type, nodes) else _of_all(cell)
                rows.extend(replace(row, budget=name in budgets, own=_is_own(model, name)) for row in variable_rows)
        self.rows = sorted(rows, key=lambda row: (row.apart, row.budget, not row.heads))

    def cells(self, state: State) -> list[str]:
        return [text for row in self.rows for text in row.texts(state)]

    def places(self) -> list[str]:
        return [cell.place for row in self.rows for cell in row.cells]

    def as_data(self, states: tuple[State, ...], is_whole: bool = False) -> dict[str, Any]:
        """Return the table for a page's script: the first state in full, then only the changed cells.

        ``first`` holds each type's first value, which the page dims. Rows that never leave it are omitted, except for
        the algorithm's variables if ``is_whole``.
        """
        deltas: list[Any] = []
        previous: list[str] = []
        shown = [
            row
            for row in self.rows
            if (is_whole and row.own) or any(row.texts(state) != row.texts(self.first) for state in states)
        ]
        for state in states:
            cells = [text for row in shown for text in row.texts(state)]
            deltas.append([[k, text] for k, text in enumerate(cells) if not previous or previous[k] != text])
            previous = cells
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
        return {"columns": self.columns, "rows": rows, "states": deltas}


def _is_own(model: Model, name: str) -> bool:
    owner = next((base for base in type(model).__mro__ if name in vars(base)), None)
    return owner is not None and not owner.__module__.startswith("conclave.language.")


def _is_by(value_type: Type, key_type: Type | None) -> bool:
    return isinstance(value_type, MapType) and key_type is not None and value_type.domain == key_type


def _of_nodes(parent: Cell, columns: tuple[str, ...]) -> Iterator[Row]:
    elements = list(_elements(parent))
    for parts in zip(*(_fields(cell) for cell in elements), strict=True):
        if _is_nested(parts[0].of):
            for cell in parts:
                yield from _nested(cell)
        else:
            name = parent.place + parts[0].place.removeprefix(elements[0].place)
            yield Row(name, columns, parts)


def _of_all(parent: Cell) -> Iterator[Row]:
    for cell in _fields(parent):
        if _is_nested(cell.of):
            yield from _nested(cell)
        else:
            yield Row(cell.place, (), (cell,))


def _is_nested(typ: Type) -> bool:
    return isinstance(typ, MapType) and not isinstance(typ.of, BoolType) and 1 < len(typ.keys) <= _MOST_HEADS


def _nested(parent: Cell) -> Iterator[Row]:
    """Yield the rows of a nested map: one per record, or a single row for other values."""
    elements = list(_elements(parent))
    if isinstance(_inner(elements[0].of), RecordType):
        for cell in elements:
            parts = tuple(_fields(cell))
            yield Row(cell.place, tuple(part.place.removeprefix(f"{cell.place}.") for part in parts), parts, apart=True)
    else:
        headings = tuple(cell.place.removeprefix(f"{parent.place}[").removesuffix("]") for cell in elements)
        yield Row(parent.place, headings, tuple(elements), apart=True)


def _inner(value_type: Type) -> Type:
    return value_type.of if isinstance(value_type, OptionalType) else value_type


def _elements(parent: Cell) -> Iterator[Cell]:
    map_type = parent.of
    assert isinstance(map_type, MapType)
    for k, key in enumerate(map_type.keys):
        yield Cell(printable(f"{parent.place}[{map_type.domain.show(key)}]"), map_type.of, _item(k, parent.read))


def _fields(parent: Cell) -> Iterator[Cell]:
    """Flatten a record, optional or not, into its fields. Any other cell is yielded unchanged."""
    record = _inner(parent.of)
    if not isinstance(record, RecordType):
        yield parent
        return
    for k, (field, field_type) in enumerate(record.fields):
        yield from _fields(Cell(printable(f"{parent.place}.{field}"), field_type, _item(k, parent.read)))


def _item(k: int, get: _Read = lambda state: state) -> _Read:
    def read(state: Plain) -> Plain:
        container = get(state)
        return _ABSENT if container is None or container is _ABSENT else container[k]

    return read


def _words(typ: Type, value: Plain) -> str:
    """Format a value, showing Booleans as symbols and a Boolean map as the set of its true keys."""
    if isinstance(typ, BoolType):
        return "✓" if value else "–"
    if isinstance(typ, MapType) and isinstance(typ.of, BoolType):
        return printable(
            "{" + ", ".join(typ.domain.show(k) for k, flag in zip(typ.keys, value, strict=True) if flag) + "}"
        )
    return printable(variable_words(typ, value))
