"""Translates the compiler's expressions to Z3 terms."""

import operator
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.smt import numbers, queue_slots
from conclave.engines.smt.connectives import and_, ite, not_, or_
from conclave.engines.smt.numbers import Number, Term
from conclave.semantics.transitions.expr import Expr, Op, Sort, postorder

Translated = Any
"""A Boolean term, a ``Number`` or a ``SlotQueue``."""

_LOGIC: dict[Op, Callable[..., Term]] = {Op.NOT: not_, Op.AND: and_, Op.OR: or_, Op.ITE: ite}
_QUEUES: dict[Op, Callable[..., Translated]] = {
    Op.PUSH: queue_slots.push,
    Op.PREPEND: queue_slots.prepend,
    Op.POP: queue_slots.pop,
    Op.ITE: queue_slots.select,
    Op.LENGTH: queue_slots.length,
    Op.ITEM: queue_slots.item,
}
_ARITHMETIC: dict[Op, Callable[..., Number]] = {
    Op.ADD: numbers.add,
    Op.SUB: numbers.subtract,
    Op.MUL: numbers.multiply,
    Op.FLOORDIV: numbers.divide,
    Op.MOD: numbers.modulo,
    Op.BITAND: partial(numbers.combine_masks, operator.and_),
    Op.BITOR: partial(numbers.combine_masks, operator.or_),
    Op.BITXOR: partial(numbers.combine_masks, operator.xor),
    Op.BIT: numbers.bit_at,
    Op.POPCOUNT: numbers.count_bits,
    Op.NARROW: numbers.rebound,
    Op.ITE: numbers.choose,
}
"""These functions take the bounds of the result after the operands."""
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
        is_bool = expr.kind is Sort.BOOL
        low = expr.low
        high = expr.high

        match expr.op:
            case Op.CONST:
                return z3.BoolVal(bool(expr.data)) if is_bool else numbers.constant(expr.data)
            case Op.CELL:
                return self._cells[expr.data] if is_bool else numbers.rebound(self._cells[expr.data], low, high)
            case Op.FIFO_CELL:
                return self._cells[expr.data[0]]
            case Op.FIFO_EMPTY:
                return queue_slots.literal(expr.data[0], expr.data[1], ())
            case Op.EXTRACT:
                return numbers.extract(args[0], *expr.data)
            case Op.CONCAT:
                return numbers.concatenate(list(zip(args, expr.data, strict=True)))
            case Op.PICK:
                return _pick(expr, args[0], args[1:])
            case op if op in _COMPARISONS:
                return self._comparison(expr, args)
            case op if expr.kind is Sort.INT and op in _ARITHMETIC:
                return _ARITHMETIC[op](*args, low, high)

        functions = _LOGIC if is_bool else _QUEUES
        return functions[expr.op](*args)

    def _comparison(self, expr: Expr, args: list[Any]) -> Term:
        a, b = expr.args
        if a.kind is Sort.BOOL:
            return args[0] == args[1]

        # Comparing a queue's length with a constant needs only the flags of its slots.
        if a.op is Op.LENGTH and b.is_const:
            queue = self._cache[a.args[0]]
            k = b.data
            if expr.op is Op.EQ:
                return z3.And(queue_slots.at_least(queue, k), z3.Not(queue_slots.at_least(queue, k + 1)))
            return z3.Not(queue_slots.at_least(queue, k if expr.op is Op.LT else k + 1))
        if b.op is Op.LENGTH and a.is_const:
            queue = self._cache[b.args[0]]
            k = a.data
            if expr.op is not Op.EQ:
                return queue_slots.at_least(queue, k + 1 if expr.op is Op.LT else k)
        return _COMPARISONS[expr.op](args[0], args[1])


def _pick(expr: Expr, index: Number, items: list[Translated]) -> Translated:
    """Select one of ``items`` by a chain of conditionals, with the first item as the default."""
    if expr.kind is Sort.BOOL:
        picked = items[0]
        for k, item in enumerate(items[1:], start=1):
            hit = numbers.equal(index, numbers.constant(k))
            picked = z3.If(hit, item, picked)
        return picked

    picked = numbers.rebound(items[0], expr.low, expr.high)
    for k, item in enumerate(items[1:], start=1):
        if index.low <= k <= index.high:
            hit = numbers.equal(index, numbers.constant(k))
            picked = numbers.choose(hit, item, picked, expr.low, expr.high)
    return picked
