"""Lays out the states of a trace as tables, with a row per variable and a column per node.

A nested map gets its own table. If it holds records, that table has a column per field. Actors get a row for each
attribute that changes, and each chosen expression gets a row.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from conclave.command.reports.run_words import lane_name
from conclave.explaining.expressions.shown_values import values_in
from conclave.language.data.types import INSTANT, BoolType, MapType, OptionalType, Plain, RecordType, Type
from conclave.language.election import identities_of
from conclave.language.model import Model, State
from conclave.language.tables import NumberedType
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.parties import node_type
from conclave.semantics.traces.shown_variables import shown_variables
from conclave.semantics.traces.trace_text import budget_names, format_variable, one_line, printable, short_node_name
from conclave.semantics.traces.variable_choice import ALL_VARIABLES, UserExpression, VariableChoice

_MAX_COLUMNS = 12
"""A map with more keys is shown in a single cell."""

_MAX_CONSTANT_ROWS = 8
"""An actor with more attributes gets rows only for those that change."""

_ABSENT = object()
"""The value of a field of an optional record that is None."""

_Getter = Callable[[Any], Any]


@dataclass(frozen=True)
class TableCell:
    """A part of a state, with a ``path`` such as ``leader[2]`` and a function that reads it from a state."""

    path: str
    value_type: Type
    read: _Getter

    def text(self, state: State) -> str:
        value = self.read(state)
        return "" if value is _ABSENT else _cell_text(self.value_type, value)


@dataclass(frozen=True)
class TableRow:
    """A row with one cell per heading, or a single cell if there are no headings.

    is_nested: whether the row goes into a separate table, shared by the rows with the same headings.
    is_budget: whether the variable only counts faults.
    is_algorithm: whether the variable belongs to the algorithm rather than the environment.
    attribute: the attribute of actors that the row shows, if any.
    is_expression: whether the row shows an expression of the user's. Its text is the ``path`` of the only cell.
    """

    name: str
    headings: tuple[str, ...]
    cells: tuple[TableCell, ...]
    is_nested: bool = False
    is_budget: bool = False
    is_algorithm: bool = False
    attribute: str = ""
    is_expression: bool = False

    def texts(self, state: State) -> list[str]:
        return [cell.text(state) for cell in self.cells]


class StateTable:
    """The table layout for the states of a model. The states of a ``run`` determine the rows of actors.

    ``initial`` has the identities that head the columns.
    """

    def __init__(
        self,
        model: Model,
        run: Sequence[State] = (),
        choice: VariableChoice = ALL_VARIABLES,
        initial: State | None = None,
    ) -> None:
        self._model = model
        self._choice = choice
        nodes = node_type(model)
        self.columns: tuple[str, ...] = ()
        if nodes is not None:
            name_of = lane_name if identities_of(model, initial) else short_node_name
            self.columns = tuple(name_of(model, node, initial) for node in nodes.values())
        self.first: State = tuple(value_type.first for value_type in model.variables.values())

        budgets = budget_names(model)
        rows = [*_clock_rows(model, self.columns)] if has_instants(model) else []
        for number, name, label, value_type in shown_variables(model):
            is_internal = bool(run) and name in budgets and name.endswith("stopwatch")
            if name not in model.networks and value_type.size > 1 and not is_internal:
                cell = TableCell(printable(label), value_type, _item_getter(number))
                is_per_node = isinstance(value_type, MapType) and nodes is not None and value_type.domain == nodes
                is_algorithm = _is_algorithm_variable(model, name)
                plain = _per_node_rows(cell, self.columns) if is_per_node else _global_rows(cell)
                attributes = list(_attribute_rows(cell, self.columns, run, bool(choice.shown)))
                for row in attributes or plain:
                    if not choice.shows(row.attribute or name):
                        continue
                    rows.append(replace(row, is_budget=name in budgets, is_algorithm=is_algorithm))

        if choice.expressions:
            rows += _expression_rows(model, choice)
        self.rows = sorted(rows, key=lambda row: (row.is_nested, row.is_budget, not row.headings))

    def cells(self, state: State) -> list[str]:
        return [text for row in self.rows for text in row.texts(state)]

    def paths(self) -> list[str]:
        return [cell.path for row in self.rows for cell in row.cells]

    def as_data(self, states: tuple[State, ...], is_whole: bool = False) -> dict[str, Any]:
        """Return the table for a page's script: the first state in full, then only the changed cells.

        ``first`` holds each type's first value, which the page dims. Rows that never leave it are omitted, except for
        the algorithm's variables if ``is_whole``.
        """
        for expression in self._choice.expressions:  # one worker computes all values, which the cells then find
            values_in(expression, self._model, [*states, self.first])

        shown = [
            row
            for row in self.rows
            if (is_whole and row.is_algorithm)
            or self._choice.shown
            or any(row.texts(state) != row.texts(self.first) for state in states)
            or isinstance(row.cells[0].value_type, NumberedType)
        ]

        deltas: list[list[list[int | str]]] = []
        previous: list[str] = []
        for state in states:
            cells = [text for row in shown for text in row.texts(state)]
            deltas.append([[k, text] for k, text in enumerate(cells) if not previous or previous[k] != text])
            previous = cells

        return {"columns": self.columns, "rows": [self.row_data(row) for row in shown], "states": deltas}

    def row_data(self, row: TableRow) -> dict[str, Any]:
        flags = {"apart": row.is_nested, "budget": row.is_budget, "own": row.is_algorithm}
        if row.is_expression:
            flags["expression"] = True
        return {"name": row.name, "heads": row.headings, "first": row.texts(self.first), **flags}


def _expression_rows(model: Model, choice: VariableChoice) -> Iterator[TableRow]:
    def read(expression: UserExpression, state: State) -> object:
        return values_in(expression, model, [state])[0]

    for expression in choice.expressions:
        cell = TableCell(one_line(expression.text), _ComputedType(), partial(read, expression))
        yield TableRow(cell.path, (), (cell,), is_expression=True)


class _ComputedType(Type):
    """The type of a cell that holds a ``ShownValue``."""

    def show(self, value: Plain) -> str:
        return one_line(str(value)) if value.truth is None else _cell_text(BoolType(), value.truth)


def _clock_rows(model: Any, columns: tuple[str, ...]) -> Iterator[TableRow]:
    """Yield what the clocks show. The monotonic ones get rows if they may differ from the wall clocks."""
    from conclave.explaining.timing.clock_readings import monotonic_reading, processes_of, wall_reading
    from conclave.language.faults.skew import skew_of
    from conclave.language.timeouts.rates import drift_rate_of
    from conclave.language.timeouts.suspend_parameters import suspends_of

    clocks = {"clock": wall_reading}
    if skew_of(model) or drift_rate_of(model) or suspends_of(model):
        clocks["monotonic clock"] = monotonic_reading
    for name, reading in clocks.items():
        cells = [
            TableCell(f"{name} of {short_node_name(model, process)}", INSTANT, partial(reading, model, process))
            for process in processes_of(model)
        ]
        yield TableRow(name, columns, tuple(cells[: len(columns)]))
        yield from (TableRow(cell.path, (), (cell,)) for cell in cells[len(columns) :])


def _is_algorithm_variable(model: Model, name: str) -> bool:
    owner = next((base for base in type(model).__mro__ if name in vars(base)), None)
    return owner is not None and not owner.__module__.startswith("conclave.language.")


def _per_node_rows(parent: TableCell, columns: tuple[str, ...]) -> Iterator[TableRow]:
    elements = list(_elements(parent))
    for parts in zip(*(_fields(cell) for cell in elements), strict=True):
        if _needs_own_table(parts[0].value_type):
            for cell in parts:
                yield from _nested_rows(cell)
        else:
            name = parent.path + parts[0].path.removeprefix(elements[0].path)
            yield TableRow(name, columns, parts)


def _attribute_rows(
    parent: TableCell, columns: tuple[str, ...], run: Sequence[State], has_constants: bool
) -> Iterator[TableRow]:
    """Yield the rows of a map of actors: those of the nodes, then those of each party."""
    typ = parent.value_type
    if not (run and isinstance(typ, MapType) and isinstance(typ.element_type, NumberedType)):
        return

    actors = list(_elements(parent))
    numbered = typ.element_type
    parts = typ.element_type.parts
    assert parts is not None

    def attribute(actor: TableCell, name: str) -> TableCell:
        text = replace(numbered, describe=lambda number: parts(number)[0].get(name, ""))
        return TableCell(f"{actor.path}.{name}", text, actor.read)

    def names(group: list[TableCell]) -> list[str]:
        histories = [[parts(actor.read(state)) for state in run] for actor in group]
        every = list({name: None for history in histories for values, _ in history for name in values})

        # What an actor holds while it is not running does not count as a change.
        running = [[values for values, is_running in history if is_running] for history in histories]
        changing = [name for name in every if any(len({v.get(name) for v in past}) > 1 for past in running)]
        return every if has_constants or len(every) <= _MAX_CONSTANT_ROWS else changing

    nodes = actors[: len(columns)]
    for name in names(nodes):
        yield TableRow(printable(name), columns, tuple(attribute(actor, name) for actor in nodes), attribute=name)

    for number, actor in list(enumerate(actors))[len(columns) :]:
        for name in names([actor]):
            yield TableRow(
                printable(f"{typ.domain.show(number)}: {name}"), (), (attribute(actor, name),), attribute=name
            )


def _global_rows(parent: TableCell) -> Iterator[TableRow]:
    for cell in _fields(parent):
        if _needs_own_table(cell.value_type):
            yield from _nested_rows(cell)
        else:
            yield TableRow(cell.path, (), (cell,))


def _needs_own_table(typ: Type) -> bool:
    return isinstance(typ, MapType) and not isinstance(typ.element_type, BoolType) and 1 < len(typ.keys) <= _MAX_COLUMNS


def _nested_rows(parent: TableCell) -> Iterator[TableRow]:
    """Yield the rows of a nested map: one per record, or a single row for other values."""
    elements = list(_elements(parent))
    if isinstance(_unwrap_optional(elements[0].value_type), RecordType):
        for cell in elements:
            parts = tuple(_fields(cell))
            headings = tuple(part.path.removeprefix(f"{cell.path}.") for part in parts)
            yield TableRow(cell.path, headings, parts, is_nested=True)
    else:
        headings = tuple(cell.path.removeprefix(f"{parent.path}[").removesuffix("]") for cell in elements)
        yield TableRow(parent.path, headings, tuple(elements), is_nested=True)


def _unwrap_optional(value_type: Type) -> Type:
    return value_type.element_type if isinstance(value_type, OptionalType) else value_type


def _elements(parent: TableCell) -> Iterator[TableCell]:
    map_type = parent.value_type
    assert isinstance(map_type, MapType)
    for k, key in enumerate(map_type.keys):
        path = printable(f"{parent.path}[{map_type.domain.show(key)}]")
        yield TableCell(path, map_type.element_type, _item_getter(k, parent.read))


def _fields(parent: TableCell) -> Iterator[TableCell]:
    """Flatten a record, optional or not, into its fields. Any other cell is yielded unchanged."""
    record = _unwrap_optional(parent.value_type)
    if not isinstance(record, RecordType):
        yield parent
        return
    for k, (field, field_type) in enumerate(record.fields):
        yield from _fields(TableCell(printable(f"{parent.path}.{field}"), field_type, _item_getter(k, parent.read)))


def _item_getter(k: int, get: _Getter = lambda state: state) -> _Getter:
    def read(state: Plain) -> Plain:
        container = get(state)
        return _ABSENT if container is None or container is _ABSENT else container[k]

    return read


def _cell_text(typ: Type, value: Plain) -> str:
    """Format a value, showing Booleans as symbols and a Boolean map as the set of its true keys."""
    if isinstance(typ, BoolType):
        return "✓" if value else "–"
    if isinstance(typ, MapType) and isinstance(typ.element_type, BoolType):
        members = (typ.domain.show(key) for key, flag in zip(typ.keys, value, strict=True) if flag)
        return printable("{" + ", ".join(members) + "}")
    return printable(format_variable(typ, value))
