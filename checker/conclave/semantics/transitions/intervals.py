"""Interval arithmetic on expressions, for many boxes at once. A box gives each cell a range of values."""

from collections.abc import Callable, Mapping
from functools import reduce
from typing import Any, NamedTuple

import numpy as np

from conclave.semantics.transitions.batch import Column, scalar_value
from conclave.semantics.transitions.expr import Expr, Op, Sort, postorder


class Interval(NamedTuple):
    """Bounds on a value in each box. If the value is known in all boxes, both are one object."""

    low: Column
    high: Column


class Boxes:
    """Bounds the values of expressions. A cell that ``cells`` omits may have any value.

    work: the number of operands that were read.
    """

    def __init__(self, cells: Mapping[int, Interval]) -> None:
        self._cells = cells
        self._known: dict[Expr, Interval | None] = {}
        """None stands for the bounds that the expression has in all states."""
        self.work = 0

    def bounds(self, root: Expr) -> Interval:
        for expr in postorder([root], self._known):
            self._known[expr] = self._narrowed(expr)
        return self._interval(root)

    def _interval(self, expr: Expr) -> Interval:
        return self._known[expr] or _static(expr)

    def _narrowed(self, expr: Expr) -> Interval | None:
        if expr.op is Op.CELL:
            cell = self._cells.get(expr.data)
            return cell if cell is None or expr.kind is Sort.INT else _monotone(lambda a: a != 0, cell)
        if expr.kind is Sort.FIFO or expr.op is Op.ENTRY or all(self._known[arg] is None for arg in expr.args):
            return None
        if expr.args[0].kind is Sort.FIFO:
            return None

        self.work += len(expr.args)
        args = [self._interval(arg) for arg in expr.args]
        if expr.op in _MONOTONE or all(arg.low is arg.high for arg in args):
            return _monotone(lambda *values: scalar_value(expr, list(values)), *args)
        if expr.op in _RULES:
            return _RULES[expr.op](*args)

        is_exact = reduce(np.logical_and, (arg.low == arg.high for arg in args))
        if expr.op is Op.EXTRACT:
            shift, _ = expr.data
            is_exact = args[0].low >> shift == args[0].high >> shift
        elif expr.op is Op.PICK:
            is_exact = args[0].low == args[0].high
        if not np.any(is_exact):
            return None

        low = scalar_value(expr, [arg.low for arg in args])
        if expr.op is Op.PICK:
            return _select(is_exact, Interval(low, scalar_value(expr, [arg.high for arg in args])), _static(expr))
        return _select(is_exact, Interval(low, low), _static(expr))


def _static(expr: Expr) -> Interval:
    number: Any = np.bool_ if expr.kind is Sort.BOOL else np.int64
    low = number(expr.low)
    return Interval(low, low if expr.is_const else number(expr.high))


def _monotone(function: Callable[..., Column], *args: Interval) -> Interval:
    """Apply a function that does not decrease with any argument, or any function to arguments that are known."""
    low = function(*(arg.low for arg in args))
    if all(arg.low is arg.high for arg in args):
        return Interval(low, low)
    return Interval(low, function(*(arg.high for arg in args)))


def _select(condition: Column, a: Interval, b: Interval) -> Interval:
    if np.all(condition):
        return a
    return Interval(np.where(condition, a.low, b.low), np.where(condition, a.high, b.high))


def _equal(a: Interval, b: Interval) -> Interval:
    return Interval((a.low == b.high) & (a.high == b.low), (a.low <= b.high) & (b.low <= a.high))


def _choose(condition: Interval, a: Interval, b: Interval) -> Interval:
    either = Interval(np.minimum(a.low, b.low), np.maximum(a.high, b.high))
    return _select(condition.low, a, _select(condition.high, either, b))


def _multiply(a: Interval, b: Interval) -> Interval:
    corners = [x * y for x in a for y in b]
    return Interval(reduce(np.minimum, corners), reduce(np.maximum, corners))


def _as_bits(mask: Interval) -> Interval:
    """Return the bits that all values of a mask have, and those that some may have."""
    if mask.low is mask.high:
        return mask
    low = np.maximum(mask.low, 0)
    free: Column = low ^ np.maximum(mask.high, 0)
    for shift in (1, 2, 4, 8, 16, 32):
        free = free | free >> shift
    return Interval(low & ~free, low | free)


def _bitwise(function: Callable[..., Column]) -> Callable[..., Interval]:
    return lambda *masks: _monotone(function, *map(_as_bits, masks))


_MONOTONE = frozenset({Op.AND, Op.OR, Op.ADD, Op.NARROW, Op.BIT})

_RULES: dict[Op, Callable[..., Interval]] = {
    Op.NOT: lambda a: Interval(~a.high, ~a.low),
    Op.EQ: _equal,
    Op.LT: lambda a, b: Interval(a.high < b.low, a.low < b.high),
    Op.LE: lambda a, b: Interval(a.high <= b.low, a.low <= b.high),
    Op.SUB: lambda a, b: Interval(a.low - b.high, a.high - b.low),
    Op.MUL: _multiply,
    Op.ITE: _choose,
    Op.BITAND: _bitwise(np.bitwise_and),
    Op.BITOR: _bitwise(np.bitwise_or),
    Op.POPCOUNT: _bitwise(lambda a: np.bitwise_count(a).astype(np.int64)),
}
