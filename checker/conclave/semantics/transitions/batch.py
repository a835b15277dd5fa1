"""Evaluates expressions and steps on many states at once, with NumPy.

A batch is a matrix with one row per state. A scalar cell takes one column. A queue takes one for its length and one per
slot, head first, with 0 in unused slots. Constant cells have no columns.
"""

import operator
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import reduce
from itertools import accumulate
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.language.data.types import FifoLeaf
from conclave.semantics.transitions.expr import Expr, Op, Sort, postorder
from conclave.semantics.transitions.system import CellState, Instance, TransitionSystem

Rows = NDArray[np.int64]
"""A batch, of shape (states, columns)."""
Mask = NDArray[np.bool_]
Column = NDArray[Any]
"""One value per state, or a single value that is broadcast."""


@dataclass(frozen=True)
class QueueColumn:
    """One queue per state. ``length`` has shape (states,), and ``items`` (states, capacity)."""

    length: Column
    items: NDArray[np.int64]


class BatchEvaluator:
    """The column layout of a system, and the vectorized evaluation of its expressions."""

    def __init__(self, system: TransitionSystem) -> None:
        self.system = system
        self.columns: dict[int, slice] = {}
        """The columns of each cell, by cell number."""
        self.width = 0
        for number in system.variable_cells:
            leaf = system.cells[number].leaf
            width = 1 + leaf.capacity if isinstance(leaf, FifoLeaf) else 1
            self.columns[number] = slice(self.width, self.width + width)
            self.width += width

    def rows(self, states: Iterable[CellState]) -> Rows:
        """Convert states, given as cell values, to a batch."""
        rows = []
        for cells in states:
            row: list[int] = []
            for number, columns in self.columns.items():
                value = cells[number]
                if isinstance(self.system.cells[number].leaf, FifoLeaf):
                    capacity = columns.stop - columns.start - 1
                    row += [len(value), *value, *[0] * (capacity - len(value))]
                else:
                    row.append(int(value))
            rows.append(row)
        return np.array(rows, np.int64).reshape(len(rows), self.width)

    def cells(self, row: NDArray[np.int64]) -> CellState:
        """Convert one row to cell values, constants included."""
        cells: list[Any] = [self.system.constants.get(cell.number) for cell in self.system.cells]
        for number, columns in self.columns.items():
            values = [int(value) for value in row[columns]]
            is_queue = isinstance(self.system.cells[number].leaf, FifoLeaf)
            cells[number] = tuple(values[1 : 1 + values[0]]) if is_queue else values[0]
        return tuple(cells)

    def evaluate(self, roots: Sequence[Expr], rows: Rows) -> list[Column]:
        """Evaluate Boolean and integer expressions in each state. Raise ``ValueError`` for a queue."""
        values = self._evaluate(roots, rows)
        if any(isinstance(value, QueueColumn) for value in values):
            raise ValueError("a queue is no column")
        return values

    def _evaluate(self, roots: Sequence[Expr], rows: Rows) -> list[Any]:
        values: dict[Expr, Any] = {}
        for expr in postorder(roots):
            check_deadlines()
            values[expr] = self._value(expr, [values[arg] for arg in expr.args], rows)
        return [values[root] for root in roots]

    def _value(self, expr: Expr, args: list[Any], rows: Rows) -> Any:
        if expr.op is Op.CELL:
            column = rows[:, self.columns[expr.data].start]
            return column != 0 if expr.kind is Sort.BOOL else column
        if expr.op is Op.FIFO_CELL:
            columns = self.columns[expr.data[0]]
            return QueueColumn(rows[:, columns.start], rows[:, columns.start + 1 : columns.stop])
        return _queue(expr, args, len(rows)) if expr.kind is Sort.FIFO else scalar_value(expr, args)

    def successors(self, instance: Instance, rows: Rows) -> Rows:
        """Apply ``instance``, which must be enabled, to each state."""
        result = rows.copy()
        for number, value in zip(instance.updates, self._evaluate([*instance.updates.values()], rows), strict=True):
            columns = self.columns[number]
            if isinstance(value, QueueColumn):
                result[:, columns.start] = value.length
                result[:, columns.start + 1 : columns.stop] = value.items
            else:
                result[:, columns.start] = value
        return result

    def masks(self, conditions: Sequence[Expr], rows: Rows) -> list[Mask]:
        return [np.broadcast_to(np.asarray(value, bool), len(rows)) for value in self.evaluate(conditions, rows)]

    def enabled(self, instance: Instance, rows: Rows) -> Mask:
        """Return the mask of the states in which ``instance`` is enabled and has no model error."""
        guard, error = self.masks([instance.guard, instance.error], rows)
        return guard & ~error


def scalar_value(expr: Expr, args: list[Any]) -> Any:
    if expr.op is Op.CONST:
        return np.bool_(bool(expr.data)) if expr.kind is Sort.BOOL else np.int64(expr.data)
    if expr.op is Op.EXTRACT:
        shift, width = expr.data
        return args[0] >> shift & ((1 << width) - 1)
    if expr.op is Op.CONCAT:
        fields = zip(args, expr.data, accumulate(expr.data, initial=0), strict=False)
        return sum(((arg & ((1 << width) - 1)) << offset for arg, width, offset in fields), np.int64(0))
    return _OPERATORS[expr.op](*args)


_CHOOSE_LIMIT = 32
"""``np.choose`` accepts only a limited number of arrays."""


def _pick(index: Column, *items: Any) -> Any:
    if len(items) < _CHOOSE_LIMIT:
        return np.choose(np.clip(index, 0, len(items) - 1), items)

    picked = items[0]
    for k, item in enumerate(items[1:], start=1):
        picked = np.where(index == k, item, picked)
    return picked


def _item(queue: QueueColumn, index: Any) -> Column:
    capacity = queue.items.shape[1]
    slot = np.broadcast_to(np.clip(index, 0, capacity - 1), len(queue.items))
    return np.take_along_axis(queue.items, slot[:, None], axis=1)[:, 0]


_OPERATORS: dict[Op, Callable[..., Any]] = {
    Op.NOT: operator.invert,
    Op.AND: lambda *parts: reduce(operator.and_, parts),
    Op.OR: lambda *parts: reduce(operator.or_, parts),
    Op.EQ: operator.eq,
    Op.LT: operator.lt,
    Op.LE: operator.le,
    Op.ITE: np.where,
    Op.PICK: _pick,
    Op.LENGTH: lambda queue: queue.length,
    Op.ITEM: _item,
    Op.NARROW: lambda a: a,
    Op.ADD: operator.add,
    Op.SUB: operator.sub,
    Op.MUL: operator.mul,
    Op.FLOORDIV: lambda a, b: a // np.where(b == 0, 1, b),
    Op.MOD: lambda a, b: a % np.where(b == 0, 1, b),
    Op.BITAND: operator.and_,
    Op.BITOR: operator.or_,
    Op.BITXOR: operator.xor,
    Op.BIT: lambda k: np.int64(1) << np.clip(k, 0, 62),
    Op.POPCOUNT: lambda a: np.bitwise_count(a).astype(np.int64),
}


def _queue(expr: Expr, args: list[Any], count: int) -> QueueColumn:
    op = expr.op
    if op is Op.FIFO_EMPTY:
        return QueueColumn(np.zeros(count, np.int64), np.zeros((count, expr.data[1]), np.int64))
    if op is Op.ITE:
        condition = np.broadcast_to(args[0], count)
        return QueueColumn(
            np.where(condition, args[1].length, args[2].length),
            np.where(condition[:, None], args[1].items, args[2].items),
        )

    queue: QueueColumn = args[0]
    items = np.zeros_like(queue.items)
    if op is Op.POP:
        items[:, :-1] = queue.items[:, 1:]
        return QueueColumn(np.maximum(queue.length - 1, 0), items)

    if op is Op.PREPEND:
        items[:, 1:] = queue.items[:, :-1]
        items[:, 0] = args[1]
    else:
        assert op is Op.PUSH
        items[:] = queue.items
        # A full queue has no slot for the element, and stays as it is.
        is_open = queue.length < items.shape[1]
        items[is_open, queue.length[is_open]] = np.broadcast_to(args[1], count)[is_open]
    return QueueColumn(np.minimum(queue.length + 1, items.shape[1]), items)
