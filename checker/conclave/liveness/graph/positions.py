"""Evaluates non-temporal formulas at positions of runs. A position is a state and the step taken from it, if any."""

from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import UsageError
from conclave.language.formula import (
    And,
    Atom,
    Constant,
    CtlFormula,
    Eventually,
    Formula,
    Implies,
    LtlBinary,
    LtlUnary,
    Not,
    Or,
    StepAtom,
    Until,
)
from conclave.liveness.graph.csr import BoolArray, Graph
from conclave.liveness.graph.valuation import Valuation

CHUNK = 1 << 20
"""Number of transitions that are evaluated in one batch."""


def holds_somewhere(graph: Graph, formula: Formula, valuation: Valuation) -> bool:
    """Return whether a non-temporal formula holds at some position. All states are assumed to be reachable."""
    terminals = np.flatnonzero(graph.terminal)
    if terminals.size and evaluate_at(formula, valuation, terminals, None).any():
        return True
    for first in range(0, graph.transitions, CHUNK):
        edges = np.arange(first, min(first + CHUNK, graph.transitions))
        sources = np.searchsorted(graph.offsets, edges, side="right") - 1
        if evaluate_at(formula, valuation, sources, graph.labels[edges]).any():
            return True
    return False


def initially_met_goal(graph: Graph, formula: Formula, valuation: Valuation) -> Formula | None:
    """Return the goal of an eventuality if all initial states satisfy it, so that ``formula`` holds trivially."""
    match formula:
        case Eventually(goal) | Until(right=goal) | CtlFormula(operator="F", operands=(goal,)):
            temporal = (StepAtom, LtlUnary, LtlBinary, CtlFormula)
            is_state_formula = not any(isinstance(part, temporal) for part in goal.walk())
            is_true = is_state_formula and evaluate_at(goal, valuation, np.asarray(graph.initial, np.int64), None).all()
            return goal if is_true else None
        case Implies(right=goal):
            return initially_met_goal(graph, goal, valuation)
        case Or(left, right):
            goals = [initially_met_goal(graph, part, valuation) for part in (left, right)]
            return next((met for met in goals if met is not None), None)
        case And(left, right):
            lhs, rhs = (initially_met_goal(graph, part, valuation) for part in (left, right))
            return None if lhs is None or rhs is None else And(lhs, rhs)
    return None


def evaluate_at(formula: Formula, valuation: Valuation, states: NDArray[Any], labels: NDArray[Any] | None) -> BoolArray:
    """Evaluate ``formula`` at the given positions, or raise ``UsageError``. ``labels`` is None if no step is taken."""
    match formula:
        case Constant(value):
            return np.full(states.size, value)
        case Atom(name=name):
            return np.take(valuation.atoms[name], states)
        case StepAtom(name=name):
            return np.zeros(states.size, np.bool_) if labels is None else np.asarray(valuation.steps[name])[labels]
        case Not(operand):
            return ~evaluate_at(operand, valuation, states, labels)
        case And(left, right):
            return evaluate_at(left, valuation, states, labels) & evaluate_at(right, valuation, states, labels)
        case Or(left, right):
            return evaluate_at(left, valuation, states, labels) | evaluate_at(right, valuation, states, labels)
        case Implies(left, right):
            return ~evaluate_at(left, valuation, states, labels) | evaluate_at(right, valuation, states, labels)
    raise UsageError(f"{formula} does not speak of one moment alone")
