"""Concrete evaluation of expressions. It is slow, and meant for tests and single states."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from conclave.semantics.transitions.expr import Expr, Op, postorder
from conclave.semantics.transitions.system import CellState, Instance, TransitionSystem

# Every operator is total: both branches of an ITE are evaluated, also where one of them would divide by zero.
_OPERATORS: dict[Op, Callable[..., Any]] = {
    Op.NOT: lambda a: not a,
    Op.AND: lambda *parts: all(parts),
    Op.OR: lambda *parts: any(parts),
    Op.ITE: lambda condition, a, b: a if condition else b,
    Op.NARROW: lambda a: a,
    Op.BIT: lambda k: 1 << k if k >= 0 else 0,
    Op.POPCOUNT: lambda a: a.bit_count() if a >= 0 else 0,
    Op.FIFO_EMPTY: tuple,
    Op.POP: lambda queue: queue[1:],
    Op.LENGTH: len,
    Op.EQ: lambda a, b: a == b,
    Op.LT: lambda a, b: a < b,
    Op.LE: lambda a, b: a <= b,
    Op.ADD: lambda a, b: a + b,
    Op.SUB: lambda a, b: a - b,
    Op.MUL: lambda a, b: a * b,
    Op.FLOORDIV: lambda a, b: a // b if b else 0,
    Op.MOD: lambda a, b: a % b if b else 0,
    Op.BITAND: lambda a, b: a & b,
    Op.BITOR: lambda a, b: a | b,
    Op.BITXOR: lambda a, b: a ^ b,
    Op.PUSH: lambda queue, element: (*queue, element),
    Op.PREPEND: lambda queue, element: (element, *queue),
    Op.ITEM: lambda queue, k: queue[k] if 0 <= k < len(queue) else 0,
}


def evaluate(roots: Sequence[Expr], cells: Sequence[Any]) -> list[Any]:
    """Evaluate expressions in the state ``cells``. Booleans may be returned as 0 and 1."""
    return evaluator(*roots)(cells)


def evaluator(*roots: Expr) -> Callable[[Sequence[Any]], list[Any]]:
    """Return a function that evaluates the expressions in a state. It sorts their subexpressions only once."""
    order = list(postorder(roots))

    def evaluate_in(cells: Sequence[Any]) -> list[Any]:
        values = _values(order, cells)
        return [values[root] for root in roots]

    return evaluate_in


def _values(order: Sequence[Expr], cells: Sequence[Any]) -> dict[Expr, Any]:
    """Evaluate expressions that are listed in topological order."""
    values: dict[Expr, Any] = {}
    for expr in order:
        values[expr] = value_of(expr, [values[arg] for arg in expr.args], cells)
    return values


def value_of(expr: Expr, args: list[Any], cells: Sequence[Any]) -> Any:
    """Apply the operator of ``expr`` to the concrete values ``args``."""
    op = expr.op
    if op in _OPERATORS:
        return _OPERATORS[op](*args)

    if op is Op.CONST:
        return expr.data
    if op is Op.CELL:
        return cells[expr.data]
    if op is Op.FIFO_CELL:
        return cells[expr.data[0]]

    if op is Op.PICK:
        index, *items = args
        return items[index] if 0 <= index < len(items) else items[0]
    if op is Op.EXTRACT:
        shift, width = expr.data
        return args[0] >> shift & ((1 << width) - 1)
    if op is Op.CONCAT:
        value = offset = 0
        for arg, width in zip(args, expr.data, strict=True):
            value |= (arg & ((1 << width) - 1)) << offset
            offset += width
        return value
    if op is Op.ENTRY:
        return expr.data.word(args[0])
    raise AssertionError(op)


class StepEvaluator:
    """Computes the successors of concrete states, evaluating each shared expression once per state."""

    def __init__(self, system: TransitionSystem) -> None:
        self.system = system
        roots: list[Expr] = []
        for instance in system.instances:
            roots += [instance.guard, instance.error, *instance.updates.values()]
            if instance.message_code is not None:
                roots.append(instance.message_code)
        self._steps = list(postorder(roots))

    def successors(self, cells: CellState) -> Iterator[tuple[Instance, int, CellState | None]]:
        """Yield the instance, label and successor of each enabled step. The successor is None for a model error."""
        values = _values(self._steps, cells)
        for instance in self.system.instances:
            label = instance.label
            if instance.message_code is not None:
                label += values[instance.message_code]

            if values[instance.error]:
                yield instance, label, None
            elif values[instance.guard]:
                yield instance, label, apply_updates(instance, cells, [values[e] for e in instance.updates.values()])


def successors(system: TransitionSystem, cells: CellState) -> Iterator[tuple[Instance, int, CellState | None]]:
    """Return the enabled steps of one state. For many states, ``StepEvaluator`` is faster."""
    return StepEvaluator(system).successors(cells)


def apply_updates(instance: Instance, cells: CellState, values: Sequence[Any]) -> CellState:
    """Return the state after an instance whose updates have these values."""
    after = list(cells)
    for number, value in zip(instance.updates, values, strict=True):
        after[number] = value if isinstance(value, tuple) else int(value)
    return tuple(after)
