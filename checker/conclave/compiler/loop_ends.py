"""That a ``while`` loop has ended in every state, shown by trying all values of the few cells that it depends on."""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import product
from typing import Any

from conclave.compiler.evaluate_expr import value_of
from conclave.compiler.expr import Expr, Op, Terms, cell_of

_MOST_STATES = 512
_EFFORT = 150_000
"""Expressions that are evaluated for one loop."""


class Survivors:
    """The states in which a loop may still go on. Conditions that are too much work are left out: more survive."""

    def __init__(self) -> None:
        self._cells: dict[Expr, Sequence[Any]] = {}
        self._conditions: list[Expr] = []
        self._needed: set[Expr] = set()
        self._effort = _EFFORT

    def remain(self, condition: Expr) -> bool:
        """Whether some state may meet the condition of this turn, and those of all before."""
        if self._effort <= 0:
            return True
        added = [self._add(part) for part in (condition.args if condition.op is Op.AND else (condition,))]
        if not any(added):
            self._effort -= _EFFORT // 4
            return True
        order, numbers = sorted(self._needed, key=lambda one: one.number), list(map(cell_of, self._cells))
        for values in product(*self._cells.values()):
            cells: Any = dict(zip(numbers, values, strict=True))
            known: dict[Expr, Any] = {}
            for one in order:
                known[one] = value_of(one, [known.get(arg, 0) for arg in one.args], cells)
            self._effort -= len(order)
            if self._effort <= 0 or all(known[one] for one in self._conditions):
                return True
        return False

    def _add(self, condition: Expr) -> bool:
        """Of queues only the lengths are tried, so a condition must not look at their elements."""
        new: set[Expr] = set()
        waiting = [condition]
        while waiting:
            one = waiting.pop()
            is_unbounded = one.op is Op.LENGTH and one.high > Terms.shape(one.args[0])[1]
            if one.op in (Op.ITEM, Op.ENTRY) or is_unbounded:
                return False
            if one not in new and one not in self._needed:
                new.add(one)
                waiting += one.args[:1] if one.op in (Op.PUSH, Op.PREPEND) else one.args
        read = sorted((one for one in new if cell_of(one) is not None), key=lambda one: one.number)
        cells = self._cells | {one: _values(one) for one in read}
        if math.prod(map(len, cells.values())) > _MOST_STATES or len(set(map(cell_of, cells))) < len(cells):
            return False
        self._cells = cells
        self._needed |= new
        self._conditions.append(condition)
        return True


def _values(cell: Expr) -> Sequence[Any]:
    """The largest first: a full collection keeps a loop going longest."""
    if cell.op is Op.FIFO_CELL:
        return [(0,) * length for length in range(cell.data[2], -1, -1)]
    return range(cell.high, cell.low - 1, -1)
