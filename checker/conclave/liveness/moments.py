"""Evaluates non-temporal formulas at positions of runs. A position is a state and the step taken from it, if any."""

from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import UsageError
from conclave.language.formula import (
    And,
    Atom,
    Branching,
    Constant,
    Eventually,
    Formula,
    Implies,
    LinearBinary,
    LinearUnary,
    Not,
    Or,
    StepAtom,
    Until,
)
from conclave.liveness.graph import BoolArray, Graph
from conclave.liveness.valuation import Valuation

CHUNK = 1 << 20
"""Number of transitions that are evaluated in one batch."""


def some_moment(graph: Graph, formula: Formula, valuation: Valuation) -> bool:
    """Return whether a non-temporal formula holds at some position. All states are assumed to be reachable."""
    terminals = np.flatnonzero(graph.terminal)
    if terminals.size and at_moments(formula, valuation, terminals, None).any():
        return True
    for first in range(0, graph.transitions, CHUNK):
        edges = np.arange(first, min(first + CHUNK, graph.transitions))
        sources = np.searchsorted(graph.offsets, edges, side="right") - 1
        if at_moments(formula, valuation, sources, graph.labels[edges]).any():
            return True
    return False


def fulfilled_at_first(graph: Graph, formula: Formula, valuation: Valuation) -> Formula | None:
    """Return the goal of an eventuality if all initial states satisfy it, so that ``formula`` holds trivially."""
    match formula:
        case Eventually(goal) | Until(right=goal) | Branching(operator="F", parts_=(goal,)):
            is_state_formula = not any(
                isinstance(part, (StepAtom, LinearUnary, LinearBinary, Branching)) for part in goal.walk()
            )
            is_true = is_state_formula and at_moments(goal, valuation, np.asarray(graph.initial, np.int64), None).all()
            return goal if is_true else None
        case Implies(right=goal):
            return fulfilled_at_first(graph, goal, valuation)
        case Or(left, right):
            goals = [fulfilled_at_first(graph, part, valuation) for part in (left, right)]
            return next((met for met in goals if met is not None), None)
        case And(left, right):
            lhs, rhs = (fulfilled_at_first(graph, part, valuation) for part in (left, right))
            return None if lhs is None or rhs is None else And(lhs, rhs)
    return None


def at_moments(formula: Formula, valuation: Valuation, states: NDArray[Any], labels: NDArray[Any] | None) -> BoolArray:
    """Evaluate ``formula`` at the given positions, or raise ``UsageError``. ``labels`` is None if no step is taken."""
    match formula:
        case Constant(value):
            return np.full(states.size, value)
        case Atom(name=name):
            return np.take(valuation.atoms[name], states)
        case StepAtom(name=name):
            return np.zeros(states.size, np.bool_) if labels is None else np.asarray(valuation.steps[name])[labels]
        case Not(operand):
            return ~at_moments(operand, valuation, states, labels)
        case And(left, right):
            return at_moments(left, valuation, states, labels) & at_moments(right, valuation, states, labels)
        case Or(left, right):
            return at_moments(left, valuation, states, labels) | at_moments(right, valuation, states, labels)
        case Implies(left, right):
            return ~at_moments(left, valuation, states, labels) | at_moments(right, valuation, states, labels)
    raise UsageError(f"{formula} does not speak of one moment alone")
