"""Compiles a duration of an open copy that depends on the state; see ``language/timeouts/open_clock.py``.

An open time is an opaque constant, so Python computes with it for each value of the other operand. The result is a
list of forms, each with its condition.
"""

from collections.abc import Callable
from itertools import product
from math import prod
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.timeouts.clock import NO_DURATION, Timeout
from conclave.language.timeouts.open_clock import OpenClock
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.kinds import is_sequence
from conclave.semantics.compiler.symbolic_values import Aggregate, Value
from conclave.semantics.compiler.tabulation import MAX_ROWS, Rows, possible_values
from conclave.semantics.compiler.typed_values import integer
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.evaluate_expr import evaluator as evaluator_of
from conclave.semantics.transitions.expr import Expr, Op, subterms


def open_code(evaluator: Evaluator, timeout: Timeout, compute: Callable[[], Any], node: Node) -> Expr:
    """Return the codes of the duration that ``compute`` gives, as one number."""
    terms = evaluator.terms
    clock = timing_of(evaluator.model)
    assert isinstance(clock, OpenClock)
    is_before_step = not evaluator.context.changes

    def encode(value: Any) -> Value:
        if is_sequence(value):
            value = Aggregate(to_list(evaluator, value, node).items)
        code = terms.int(NO_DURATION)
        for plain, condition in _rows(evaluator, value, node):
            try:
                duration = clock.parse(plain)
            except ModelMistake:
                continue
            if all(clock.box.extremes(form)[1] >= 0 for form in clock.conditions_of(duration)):
                code = terms.ite(condition, terms.int(timeout.encode(duration)), code)
                if is_before_step:  # that is any state, so it has all durations
                    clock.varying.add(duration)
        return integer(code)

    with clock.box.computing_duration(timeout.rule.name, timeout.rule.position):
        return evaluator.number(evaluator.map_cases(compute(), encode, node), node)


def _rows(evaluator: Evaluator, value: Any, node: Node) -> Rows:
    """Return the values of a duration, if possible without those that no state has.

    The two ends of a range often depend on the same variable, and most pairs of them would be reversed.
    """
    rows = possible_values(evaluator, value, node)
    outcomes = _outcomes([condition for _, condition in rows])
    return rows if outcomes is None else [row for k, row in enumerate(rows) if any(found[k] for found in outcomes)]


def _outcomes(roots: list[Expr]) -> set[tuple[Any, ...]] | None:
    """Return the values that the expressions can have together; None if they read too many states to try."""
    cells = [term for term in subterms(roots) if term.op in (Op.CELL, Op.FIFO_CELL)]
    if any(cell.op is Op.FIFO_CELL for cell in cells) or prod(cell.high - cell.low + 1 for cell in cells) > MAX_ROWS:
        return None
    evaluate_in: Callable[[Any], list[Any]] = evaluator_of(*roots)
    numbers = [cell.data for cell in cells]
    states = product(*(range(cell.low, cell.high + 1) for cell in cells))
    return {tuple(evaluate_in(dict(zip(numbers, values, strict=True)))) for values in states}
