"""Finds the faults that lie on no cycle, because each lowers a budget that no step raises."""

import math

from conclave.language.rules import RuleKind
from conclave.semantics.transitions.expr import Expr, Op, cell_of
from conclave.semantics.transitions.system import TransitionSystem

_MAX_DEPTH = 8


def spent_faults(system: TransitionSystem) -> set[int]:
    """Return the indices of these rules. Being bounded is not enough, since a model may refill a budget."""
    rises = [{cell: _rise(value, cell) for cell, value in step.updates.items()} for step in system.instances]
    may_rise = {cell for by_cell in rises for cell, rise in by_cell.items() if rise > 0}
    if system.reduction:
        may_rise.update(cell for _, values in system.reduction.resets for cell in values)

    faults = {k for k, rule in enumerate(system.rules) if rule.kind is RuleKind.FAULT}
    for step, by_cell in zip(system.instances, rises, strict=True):
        if not any(rise < 0 and cell not in may_rise for cell, rise in by_cell.items()):
            faults.discard(step.rule)
    return faults


def _rise(value: Expr, cell: int, depth: int = _MAX_DEPTH) -> float:
    """Return an upper bound on ``value`` minus the cell."""
    if cell_of(value) == cell:
        return 0
    if depth and value.op is Op.NARROW:
        return _rise(value.args[0], cell, depth - 1)
    if depth and value.op is Op.ADD:
        return _rise(value.args[0], cell, depth - 1) + value.args[1].high
    if depth and value.op is Op.ITE:
        return max(_rise(side, cell, depth - 1) for side in value.args[1:])
    return math.inf
