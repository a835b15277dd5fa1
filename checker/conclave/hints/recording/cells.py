"""Finds, names and shows the cells of a state, and the other values that the author's code computes."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import fields, is_dataclass
from enum import Enum
from typing import Any

from conclave.base.errors import ModelFault
from conclave.hints.recording.events import Access, Cell
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import INSTANT, MapType, OptionalType, Plain, RecordType, Type
from conclave.language.data.values import View, location_of, show, to_view
from conclave.language.instants import is_reading
from conclave.language.model import Model, State
from conclave.language.timers import has_instants

StatePath = tuple[int, ...]
"""A location in a state: a variable's index, followed by indices into its nested maps."""


def value_at(state: Plain, cell: StatePath) -> Plain:
    for index in cell:
        state = state[index]
    return state


def with_values(state: State, values: Mapping[StatePath, Plain]) -> State:
    for (index, *rest), value in values.items():
        item = with_values(state[index], {tuple(rest): value}) if rest else value
        state = (*state[:index], item, *state[index + 1 :])
    return state


def cell_of(value: Any) -> Cell | None:
    """Return the cell of which a value is a view."""
    location = location_of(value)
    return None if location is None else Cell(*location)


def is_self(model: Model, value: Any) -> bool:
    """Return whether a value is the model, or the ``self`` of one version of an upgrade, which has the same state."""
    return issubclass(type(value), Model) and vars(value) is vars(model)


def part_of(model: Model, container: Any, key: Any) -> Cell | None:
    """Return the cell of a variable of the model, an entry of a map, or a field of a record."""
    if is_self(model, container):
        return Cell(key) if key in model.variables and key not in model.networks else None
    whole = cell_of(container)
    return None if whole is None else inner_cell(model, whole, key)


def inner_cell(model: Model, whole: Cell, key: Any) -> Cell | None:
    """Return an entry or a field of a cell. Lists, sets and unions have no cells within."""
    typ = _required(cell_type(model, whole))
    if isinstance(typ, MapType) and key in typ.keys:
        return Cell(whole.variable, (*whole.path, typ.keys.index(key)))
    if isinstance(typ, RecordType) and not isinstance(typ, UnionType) and key in typ.names:
        return Cell(whole.variable, (*whole.path, typ.names.index(key)))
    return None


def cell_type(model: Model, cell: Cell) -> Type:
    typ = model.variables[cell.variable]
    for index in cell.path:
        whole = _required(typ)
        typ = whole.types[index] if isinstance(whole, RecordType) else whole.element_type
    return typ


def cell_name(model: Model, cell: Cell) -> str:
    """Return text such as ``peers[0].term``."""
    name = cell.variable
    for typ, index in _levels(model, cell):
        if isinstance(typ, RecordType):
            name += f".{typ.names[index]}"
        else:
            name += f"[{typ.domain.show(typ.keys[index]) if isinstance(typ, MapType) else index}]"
    return name


def cell_keys(model: Model, cell: Cell) -> tuple[Plain, ...]:
    """Return the keys of the maps that contain a cell, outermost first."""
    return tuple(typ.keys[index] for typ, index in _levels(model, cell) if isinstance(typ, MapType))


def cell_fields(model: Model, cell: Cell) -> list[str]:
    """Return the names of the fields that lead to a cell, outermost first."""
    return [typ.names[index] for typ, index in _levels(model, cell) if isinstance(typ, RecordType)]


def with_cell(model: Model, cell: Cell, state: State, value: Plain) -> State:
    path = list(model.variables).index(cell.variable), *cell.path
    return with_values(state, {path: value})


def cell_value(model: Model, cell: Cell, state: State) -> Plain:
    """Return the value of a cell; None if the state lacks it, as it does the fields of a record that is None."""
    value = state[list(model.variables).index(cell.variable)]
    for index in cell.path:
        if value is None or index >= len(value):
            return None
        value = value[index]
    return value


def changed_cells(model: Model, cell: Cell, before: State, after: State) -> Iterator[Cell]:
    """Yield the cell if it differs between two states; of a map, the entries that do."""
    if cell_value(model, cell, before) == cell_value(model, cell, after):
        return
    typ = cell_type(model, cell)
    if not isinstance(typ, MapType):
        yield cell
        return
    for index in range(len(typ.keys)):
        yield from changed_cells(model, Cell(cell.variable, (*cell.path, index)), before, after)


def show_cell(model: Model, cell: Cell, state: State) -> str:
    value = cell_value(model, cell, state)
    return "none" if value is None else cell_type(model, cell).show(value)


def show_part(model: Model, cell: Cell, within: Sequence[Access], state: State) -> str | None:
    """Format a part of a cell, such as an element of a list; None if the state lacks it."""
    try:
        part = to_view(cell_type(model, cell), cell_value(model, cell, state))
        for access in within:
            part = access(part)
    except ModelFault, LookupError, AttributeError, TypeError:
        return None
    return show_value(model, part)


def show_value(model: Model, value: Any) -> str:
    """Format a value of unknown type. The text is empty for what is no data, such as a function or an iterator."""
    if isinstance(value, Type):
        return ""
    if isinstance(value, int) and has_instants(model) and is_reading(value):
        return INSTANT.show(value)
    if value is None:
        return "none"
    if isinstance(value, View | Enum | int | float | str):
        return show(value)

    names = (
        [field.name for field in fields(value)] if is_dataclass(type(value)) else getattr(type(value), "_fields", None)
    )
    if names is not None:
        named = ", ".join(f"{name}={show_value(model, getattr(value, name))}" for name in names)
        return f"{type(value).__name__}({named})"
    if isinstance(value, dict):
        entries = (f"{show_value(model, key)}: {show_value(model, part)}" for key, part in value.items())
        return "{" + ", ".join(entries) + "}"
    if isinstance(value, set | frozenset):
        return "{" + ", ".join(sorted(show_value(model, part) for part in value)) + "}"
    if isinstance(value, list | tuple):
        elements = ", ".join(show_value(model, part) for part in value)
        if isinstance(value, list):
            return f"[{elements}]"
        return f"({elements},)" if len(value) == 1 else f"({elements})"
    return ""


def _levels(model: Model, cell: Cell) -> Iterator[tuple[Type, int]]:
    """Yield the type of each container of a cell, with the index into it."""
    for depth, index in enumerate(cell.path):
        yield _required(cell_type(model, Cell(cell.variable, cell.path[:depth]))), index


def _required(typ: Type) -> Any:
    return typ.element_type if isinstance(typ, OptionalType) else typ
