"""Finds what a property reads in a state, and turns it into questions."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import Any

from conclave.explaining.why.slicing.wording import Wording, own_names
from conclave.hints.recording.cells import cell_name, cell_type
from conclave.hints.recording.events import Cell, Value
from conclave.language.data.read_tracking import locations_read
from conclave.language.data.types import BoolType, MapType
from conclave.language.model import Model
from conclave.semantics.traces.shown_variables import hidden_names


def calls_by_node(wording: Wording, values: Sequence[Value]) -> Iterator[tuple[str, Value]]:
    """Yield each distinct call of the author's code, with the name of the node that is its only argument, if any."""
    labels = {f"({node})": wording.events.name(node) for node in wording.trace.nodes}
    for name, value in {value.name: value for value in values}.items():
        yield next((label for ending, label in labels.items() if name.endswith(ending)), ""), value


def cells_behind(wording: Wording, at: int, function: Callable[..., Any], *arguments: Any) -> list[Cell]:
    """Return the cells that a function reads, even if its code cannot be recorded."""
    model = wording.model
    hidden = hidden_names(model).union(model.networks)
    locations = locations_read(model, wording.trace.states[at], partial(function, model, *arguments))
    return list(dict.fromkeys(Cell(name, tuple(path)) for name, *path in locations if name not in hidden))


def entries_of(model: Model, cell: Cell) -> list[Cell]:
    """Split a map that is read as a whole. The set that a node holds stays one value."""
    typ = cell_type(model, cell)
    if not isinstance(typ, MapType) or (cell.path and isinstance(typ.element_type, BoolType)):
        return [cell]
    parts = (Cell(cell.variable, (*cell.path, index)) for index in range(len(typ.keys)))
    return [entry for part in parts for entry in entries_of(model, part)]


def questions_about(wording: Wording, cells: Iterable[Cell], at: int) -> list[str]:
    """Return a question for each cell in a state: the author's before those of faults, and the last written first."""
    model = wording.model
    own = own_names(model)
    entries = dict.fromkeys(entry for cell in cells for entry in entries_of(model, cell))
    latest = sorted(entries, key=lambda cell: (cell.variable not in own, -wording.writer(cell, at).number))
    step = "" if at == len(wording.trace) else f"@{at}"
    return [cell_name(model, cell) + step for cell in latest]
