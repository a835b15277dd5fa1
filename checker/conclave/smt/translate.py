"""Translates the compiler's expressions to Z3 terms."""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.compiler.expr import Expr, Op, Sort, postorder
from conclave.smt import numbers, queue_slots
from conclave.smt.numbers import Number, Term
from conclave.smt.queue_slots import SlotQueue

Translated = Any
"""A Boolean term, a ``Number`` or a ``SlotQueue``."""

_ARITHMETIC: dict[Op, Callable[[Number, Number, int, int], Number]] = {
    Op.ADD: numbers.add,
    Op.SUB: numbers.subtract,
    Op.MUL: numbers.multiply,
    Op.FLOORDIV: numbers.divide,
    Op.MOD: numbers.modulo,
}
_BITWISE: dict[Op, Callable[[Term, Term], Term]] = {
    Op.BITAND: lambda x, y: x & y,
    Op.BITOR: lambda x, y: x | y,
    Op.BITXOR: lambda x, y: x ^ y,
}
_COMPARISONS: dict[Op, Callable[[Number, Number], Term]] = {
    Op.EQ: numbers.equal,
    Op.LT: numbers.less,
    Op.LE: numbers.at_most,
}


class Translator:
    """Translates expressions over the given cell values, with memoization."""

    def __init__(self, cells: Mapping[int, Translated]) -> None:
        self._cells = cells
        self._cache: dict[Expr, Any] = {}

    def truth(self, expr: Expr) -> Term:
        """Translate a Boolean expression."""
        return self.value(expr)

    def value(self, expr: Expr) -> Any:
        """Translate an expression to a Boolean term, a ``Number`` or a ``SlotQueue``."""
        cache = self._cache
        if expr not in cache:
            for part in postorder([expr], cache):
                check_deadlines()
                cache[part] = self._translate(part, [cache[arg] for arg in part.args])
        return cache[expr]

    def values(self, exprs: Iterable[Expr]) -> list[Any]:
        return [self.value(expr) for expr in exprs]

    def _translate(self, expr: Expr, args: list[Any]) -> Translated:
        if expr.kind is Sort.BOOL:
            return self._truth(expr, args)
        if expr.kind is Sort.FIFO:
            return self._queue(expr, args)
        return self._number(expr, args)

    def _truth(self, expr: Expr, args: list[Any]) -> Term:
        op = expr.op
        if op is Op.CONST:
            return z3.BoolVal(bool(expr.data))
        if op is Op.CELL:
            return self._cells[expr.data]
        if op is Op.NOT:
            return z3.Not(args[0])
        if op is Op.AND:
            return z3.And(args)
        if op is Op.OR:
            return z3.Or(args)
        if op is Op.ITE:
            return z3.If(args[0], args[1], args[2])
        if op is Op.PICK:
            index, *items = args
            picked = items[0]
            for k in range(1, len(items)):
                picked = z3.If(numbers.equal(index, numbers.constant(k)), items[k], picked)
            return picked
        if op in _COMPARISONS:
            return self._comparison(expr, args)
        raise AssertionError(op)

    def _comparison(self, expr: Expr, args: list[Any]) -> Term:
        a, b = expr.args
        if a.kind is Sort.BOOL:
            return args[0] == args[1]
        # Comparing a queue's length with a constant needs only the flags of its slots.
        if a.op is Op.LENGTH and b.is_const:
            queue, k = self._cache[a.args[0]], b.data
            if expr.op is Op.EQ:
                return z3.And(queue_slots.at_least(queue, k), z3.Not(queue_slots.at_least(queue, k + 1)))
            return z3.Not(queue_slots.at_least(queue, k if expr.op is Op.LT else k + 1))
        if b.op is Op.LENGTH and a.is_const:
            queue, k = self._cache[b.args[0]], a.data
            if expr.op is not Op.EQ:
                return queue_slots.at_least(queue, k + 1 if expr.op is Op.LT else k)
        return _COMPARISONS[expr.op](args[0], args[1])

    def _number(self, expr: Expr, args: list[Any]) -> Number:
        op, low, high = expr.op, expr.low, expr.high
        if op is Op.CONST:
            return numbers.constant(expr.data)
        if op is Op.CELL:
            return numbers.rebound(self._cells[expr.data], low, high)
        if op in _ARITHMETIC:
            return _ARITHMETIC[op](args[0], args[1], low, high)
        if op in _BITWISE:
            return numbers.combine_masks(_BITWISE[op], args[0], args[1], low, high)
        if op is Op.ITE:
            return numbers.choose(args[0], args[1], args[2], low, high)
        if op is Op.PICK:
            return _pick(args[0], args[1:], low, high)
        if op is Op.NARROW:
            return numbers.rebound(args[0], low, high)
        if op is Op.BIT:
            return numbers.bit_at(args[0], low, high)
        if op is Op.POPCOUNT:
            return numbers.count_bits(args[0], low, high)
        if op is Op.EXTRACT:
            return numbers.extract(args[0], *expr.data)
        if op is Op.CONCAT:
            return numbers.concatenate(list(zip(args, expr.data, strict=True)))
        if op is Op.LENGTH:
            return queue_slots.length(args[0])
        if op is Op.ITEM:
            return queue_slots.item(args[0], args[1])
        raise AssertionError(op)

    def _queue(self, expr: Expr, args: list[Any]) -> SlotQueue:
        op = expr.op
        if op is Op.FIFO_EMPTY:
            return queue_slots.empty(*expr.data)
        if op is Op.FIFO_CELL:
            cell: SlotQueue = self._cells[expr.data[0]]
            return cell
        if op is Op.PUSH:
            return queue_slots.push(args[0], args[1])
        if op is Op.PREPEND:
            return queue_slots.prepend(args[0], args[1])
        if op is Op.POP:
            return queue_slots.pop(args[0])
        if op is Op.ITE:
            return queue_slots.select(args[0], args[1], args[2])
        raise AssertionError(op)


def _pick(index: Number, items: list[Number], low: int, high: int) -> Number:
    picked = numbers.rebound(items[0], low, high)
    for k in range(1, len(items)):
        if index.low <= k <= index.high:
            picked = numbers.choose(numbers.equal(index, numbers.constant(k)), items[k], picked, low, high)
    return picked
