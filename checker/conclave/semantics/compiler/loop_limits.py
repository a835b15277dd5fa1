"""Limits the unrolling of loops: the total iterations of nested ones, and the point at which a ``while`` has ended.

``NestedLoops`` multiplies the lengths of the open loops, and refuses a step that would take too long to unroll.
``RunningStates`` enumerates the few cells that the condition of a ``while`` reads, to show that no state enters
another iteration. If in doubt, it lets the unrolling go on, so it never cuts off an iteration that can happen.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.data.loop_sizes import loop_sizes
from conclave.language.model import Model, Rule
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Op, Terms, cell_of

MAX_NESTED_ITERATIONS = 2_000_000
"""Limit for one step or property. Unrolling this many iterations takes minutes."""

_GRACE_ITERATIONS = 3_000
"""Iterations unrolled before the limit applies, since many loops exit early or are rarely entered."""

_FREE_ITERATIONS = 40
"""A survey executes a step with no more iterations than this in full."""

_MAX_STATES = 512
"""Limit on the combinations of cell values that are enumerated."""

_MAX_EVALUATIONS = 150_000
"""Limit on the expressions evaluated for one loop."""


class NestedLoops:
    """The stack of loops being unrolled in one step or property."""

    def __init__(self) -> None:
        self._totals = [1]
        """For each depth, the product of the lengths of that loop and the enclosing loops."""
        self._iterations = 0
        self._refusal: ModelMistake | None = None
        self.max_turns: int | None = None
        """For a survey: after the first few iterations in all, each loop takes only this many more."""
        self.is_cut = False
        self.while_sizes: Mapping[str, int] = {}
        """The open sizes of ``while`` loops, while the method of a rule to which they apply is executed."""

    def turns(self, length: int) -> Iterator[int]:
        """Yield the indices of the iterations of the innermost loop. A survey gets some that are spread evenly."""
        for k in range(length):
            limit = self.max_turns
            may_cut = self._iterations >= _FREE_ITERATIONS and self._totals[-1] <= MAX_NESTED_ITERATIONS
            if limit is not None and may_cut and length - k > limit:
                self.is_cut = True
                yield from (k + turn * (length - 1 - k) // (limit - 1) for turn in range(limit))
                return
            yield k

    def enter(self, length: int) -> None:
        self._totals.append(self._totals[-1] * length)

    def count_iteration(self, node: Node) -> None:
        """Count an iteration of the innermost loop. Raise ``ModelMistake`` if too many are ahead.

        Every later call raises too, since execution continues in search of more mistakes.
        """
        self._iterations += 1
        if self._refusal is None and self._iterations > _GRACE_ITERATIONS and self._totals[-1] > MAX_NESTED_ITERATIONS:
            self._refusal = ModelMistake(
                f"loops within each other have {self._totals[-1]} turns; at most {MAX_NESTED_ITERATIONS} are possible",
                "use smaller domains, or make a loop's variable a parameter of the rule",
                node.position,
            )
        if self._refusal is not None:
            raise self._refusal

    def leave(self) -> None:
        self._totals.pop()


def while_sizes_in(model: Model, rule: Rule) -> Mapping[str, int]:
    """Return the open sizes of ``while`` loops that apply to the method of a rule."""
    sizes = loop_sizes(model)
    if not sizes:
        return sizes
    from conclave.semantics.interpreter.timer_guards import has_sized_loops

    return sizes if has_sized_loops(model, rule) else {}


class RunningStates:
    """Over-approximates the states in which a loop is still running. Expensive conditions are ignored.

    It enumerates the few cells that the loop's condition reads.
    """

    def __init__(self) -> None:
        self._cells: dict[Expr, Sequence[Any]] = {}
        self._conditions: list[Expr] = []
        self._needed: set[Expr] = set()
        self._budget = _MAX_EVALUATIONS

    def remain(self, condition: Expr) -> bool:
        """Return whether some state may satisfy this iteration's condition and all earlier ones."""
        if self._budget <= 0:
            return True

        added = [self._add(part) for part in (condition.args if condition.op is Op.AND else (condition,))]
        if not any(added):
            # Nothing was cheap enough to track, which is likely to repeat. Give up after a few such iterations.
            self._budget -= _MAX_EVALUATIONS // 4
            return True

        # Expressions are numbered as they are created, so this order has arguments first.
        order = sorted(self._needed, key=lambda expr: expr.number)
        numbers = list(map(cell_of, self._cells))
        from conclave.semantics.transitions.evaluate_expr import value_of

        for values in product(*self._cells.values()):
            cells: Any = dict(zip(numbers, values, strict=True))
            results: dict[Expr, Any] = {}
            for expr in order:
                results[expr] = value_of(expr, [results.get(arg, 0) for arg in expr.args], cells)
            self._budget -= len(order)
            if self._budget <= 0 or all(results[expr] for expr in self._conditions):
                return True
        return False

    def _add(self, condition: Expr) -> bool:
        """Track a condition if it is cheap. Only the lengths of queues are enumerated, not their elements."""
        new: set[Expr] = set()
        worklist = [condition]
        while worklist:
            expr = worklist.pop()
            is_unbounded = expr.op is Op.LENGTH and expr.high > Terms.shape(expr.args[0])[1]
            if expr.op in (Op.ITEM, Op.ENTRY) or is_unbounded:
                return False
            if expr not in new and expr not in self._needed:
                new.add(expr)
                worklist += expr.args[:1] if expr.op in (Op.PUSH, Op.PREPEND) else expr.args

        read = sorted((expr for expr in new if cell_of(expr) is not None), key=lambda expr: expr.number)
        cells = self._cells | {cell: _values(cell) for cell in read}
        if math.prod(map(len, cells.values())) > _MAX_STATES or len(set(map(cell_of, cells))) < len(cells):
            return False

        self._cells = cells
        self._needed |= new
        self._conditions.append(condition)
        return True


def _values(cell: Expr) -> Sequence[Any]:
    """Return the values of a cell, largest first, since a full collection keeps a loop running longest."""
    if cell.op is Op.FIFO_CELL:
        return [(0,) * length for length in range(cell.data[2], -1, -1)]
    return range(cell.high, cell.low - 1, -1)
