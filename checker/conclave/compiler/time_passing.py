"""The timer operations of the rules that advance time. See ``language/timers.py``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.symbolic_values import NONE, Static, Value, truth


def any_timer_running(evaluator: Evaluator, arguments: Sequence[Any]) -> Value:
    """Return the condition that some timer is running, optionally among the timers of one clock."""
    terms, current = evaluator.terms, evaluator.context.current
    return truth(terms.or_(*(terms.lt(terms.int(0), current(cell)) for cell in _timer_cells(evaluator, arguments))))


def count_down(evaluator: Evaluator, arguments: Sequence[Any]) -> Static:
    """Decrement every running timer, optionally only the timers of one clock."""
    terms, context = evaluator.terms, evaluator.context
    for cell in _timer_cells(evaluator, arguments):
        remaining = context.current(cell)
        decremented = terms.narrow(terms.sub(remaining, terms.int(1)), 0, remaining.high)
        context.put(cell, terms.ite(terms.lt(terms.int(0), remaining), decremented, remaining))
    return NONE


def _timer_cells(evaluator: Evaluator, arguments: Sequence[Any]) -> list[int]:
    """Return the cells of all timers, or of the timers that follow the clock in ``arguments``."""
    clocks = [_constant_node(argument) for argument in arguments[1:]]
    places = evaluator.context.cells.places
    timers = (timer for timer in evaluator.model._timers if not clocks or timer.clock == clocks[0])
    return [places[timer.variable].rows[0][timer.leaf] for timer in timers]


def _constant_node(value: Any) -> Any:
    """Return the node that a value denotes. It is a constant, since it comes from a rule parameter or a loop."""
    return value.type.join((value.leaf.data,)) if isinstance(value, Value) else value.value
