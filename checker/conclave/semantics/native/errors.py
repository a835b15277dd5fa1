"""Plans the test for a step's model error, most of whose cases are overflows of links.

Such a case repeats the path condition of a send. But it can hold only if a queue is nearly full before the step, which
is rare and quickly tested.
"""

from collections.abc import Sequence
from typing import NamedTuple

from conclave.semantics.transitions.expr import Expr, Op

_MAX_DEPTH = 40
"""Deeper expressions are not analyzed, since the analysis is recursive."""

_Growth = dict[Expr | None, int]
"""Bounds a length by the largest ``length(queue) + number``, over its items. The queue None is empty."""


class ErrorPlan(NamedTuple):
    """The cases of an error. The ``rare`` ones imply that some queue in ``lengths`` is at least that long."""

    common: list[Expr]
    rare: list[Expr]
    lengths: dict[Expr, int]


def plan_error(error: Expr) -> ErrorPlan:
    """Sort the cases of an error, and leave out some that can never hold."""
    plan = ErrorPlan([], [], {})
    growths: dict[Expr, _Growth | None] = {}

    for case in error.args if error.op is Op.OR else (error,):
        conjuncts = case.args if case.op is Op.AND else (case,)
        if _is_contradictory(conjuncts):
            continue

        # The failed check comes after its path condition.
        lengths = _required_lengths(conjuncts[-1], growths)
        if lengths is None:
            plan.common.append(case)
        elif lengths:
            plan.rare.append(case)
            for queue, length in lengths.items():
                plan.lengths[queue] = min(length, plan.lengths.get(queue, length))
    return plan


def _is_contradictory(conjuncts: Sequence[Expr]) -> bool:
    """Return whether the last conjunct denies a conjunction of the others, as after a test for None."""
    last = conjuncts[-1]
    return last.op is Op.NOT and last.args[0].op is Op.AND and all(part in conjuncts for part in last.args[0].args)


def _required_lengths(condition: Expr, growths: dict[Expr, _Growth | None]) -> dict[Expr, int] | None:
    """Return lengths of which some queue must have reached its own if the condition holds, or None if unknown."""
    if condition.op is not Op.LE or not condition.args[0].is_const:
        return None
    limit = condition.args[0].data
    length = condition.args[1]
    if _upper_bound(length) < limit:
        return {}

    growth = _growth(length, growths, _MAX_DEPTH)
    if growth is None or max(growth.values()) >= limit:
        return None
    return {queue: limit - number for queue, number in growth.items() if queue is not None}


def _upper_bound(number: Expr) -> int:
    """Bound a number. This sees that a link has room if the sender has cleared it in case it was full."""
    if number.op is Op.ITE:
        condition, replacement, old = number.args
        is_test_of_old = condition.op is Op.EQ and condition.args[0] is old and condition.args[1].is_const
        if is_test_of_old and condition.args[1].data == old.high:
            return max(replacement.high, old.high - 1)
    return number.high


def _growth(expr: Expr, known: dict[Expr, _Growth | None], depth: int) -> _Growth | None:
    """Bound a number or the length of a queue by the lengths before the step. Return None if that fails."""
    if expr.op is Op.FIFO_CELL:
        return {expr: 0}
    if expr.op is Op.FIFO_EMPTY or expr.is_const:
        return {None: expr.high}
    if depth == 0:
        return None

    if expr not in known:
        operands: Sequence[Expr] = ()
        if expr.op is Op.ITE:
            operands = expr.args[1:]
        elif expr.op in (Op.LENGTH, Op.POP, Op.PUSH, Op.PREPEND):
            operands = expr.args[:1]
        added = int(expr.op in (Op.PUSH, Op.PREPEND))
        known[expr] = _largest([_growth(operand, known, depth - 1) for operand in operands], added)
    return known[expr]


def _largest(growths: Sequence[_Growth | None], added: int) -> _Growth | None:
    largest: _Growth = {}
    for growth in growths:
        if growth is None:
            return None
        for queue, number in growth.items():
            largest[queue] = max(number + added, largest.get(queue, number))
    return largest or None
