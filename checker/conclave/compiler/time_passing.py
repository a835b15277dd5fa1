"""What the rules by which time passes do with timers; see ``language/timers.py``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.symbolic_values import NONE, Static, Value, truth


def timers_run(run: Evaluator, arguments: Sequence[Any]) -> Value:
    """Whether any timer runs, or any that follows a clock."""
    terms, current = run.terms, run.context.current
    return truth(terms.or_(*(terms.lt(terms.int(0), current(cell)) for cell in _cells(run, arguments))))


def count_down(run: Evaluator, arguments: Sequence[Any]) -> Static:
    """Every timer that runs goes down by one, or every one that follows a clock."""
    terms, context = run.terms, run.context
    for cell in _cells(run, arguments):
        left = context.current(cell)
        less = terms.narrow(terms.sub(left, terms.int(1)), 0, left.high)
        context.put(cell, terms.ite(terms.lt(terms.int(0), left), less, left))
    return NONE


def _cells(run: Evaluator, arguments: Sequence[Any]) -> list[int]:
    """The cells of the timers that a call is about: of all, or of those that follow a clock."""
    clocks = [_known(argument) for argument in arguments[1:]]
    places = run.context.cells.places
    return [
        places[timer.variable].rows[0][timer.leaf]
        for timer in run.model._timers
        if not clocks or timer.clock == clocks[0]
    ]


def _known(value: Any) -> Any:
    """The node that a value is; rules say which by a parameter or a loop, so that it is known."""
    return value.type.join((value.leaf.data,)) if isinstance(value, Value) else value.value
