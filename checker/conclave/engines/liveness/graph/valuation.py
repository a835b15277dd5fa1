"""The truth values of atoms on a state graph, and of non-temporal formulas in its states and steps."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import UsageError
from conclave.engines.liveness.graph.csr import BoolArray, Graph
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_csr import find_edge
from conclave.language.formulas.formula import (
    And,
    Atom,
    Constant,
    CtlFormula,
    Eventually,
    Formula,
    Implies,
    Not,
    Or,
    StepAtom,
    Until,
    is_propositional,
    steps_of,
)


@dataclass(frozen=True)
class Valuation:
    """A bool per state for each predicate in ``atoms``, and a bool per label for each step name in ``steps``."""

    atoms: Mapping[str, BoolArray]
    steps: Mapping[str, BoolArray]

    def states(self, formula: Formula, count: int) -> BoolArray:
        """Evaluate a propositional state formula in each of ``count`` states."""

        def leaf(part: Formula) -> BoolArray:
            if not isinstance(part, Atom):
                raise UsageError(f"{part} does not speak of one state alone")
            return np.asarray(self.atoms[part.name], np.bool_)

        return evaluate_connectives(formula, count, leaf)


def evaluate_connectives(formula: Formula, count: int, leaf: Callable[[Formula], BoolArray]) -> BoolArray:
    """Evaluate ``formula`` at ``count`` positions. ``leaf`` evaluates the operands of its Boolean connectives."""
    match formula:
        case Constant(value):
            return np.full(count, value)
        case Not(operand):
            return ~evaluate_connectives(operand, count, leaf)
        case And(left, right) | Or(left, right) | Implies(left, right):
            lhs = evaluate_connectives(left, count, leaf)
            rhs = evaluate_connectives(right, count, leaf)
            if isinstance(formula, And):
                return lhs & rhs
            if isinstance(formula, Or):
                return lhs | rhs
            return ~lhs | rhs
    return leaf(formula)


def holds_somewhere(graph: Graph, formula: Formula, valuation: Valuation) -> bool:
    """Return whether a non-temporal formula holds at some position. All states are assumed to be reachable."""
    # A terminal state is a position without a step, which the loop over transitions would miss.
    terminals = np.flatnonzero(graph.terminal)
    if terminals.size and evaluate_at(formula, valuation, terminals, None).any():
        return True

    # For all labels that match the same step names, the formula is one about the state.
    count = graph.label_count
    unseen = np.ones(count, np.bool_)
    matches = np.array([unseen, *(valuation.steps[name][:count] for name in steps_of(formula))], np.bool_).T

    def leaf(part: Formula) -> BoolArray:
        if isinstance(part, StepAtom):
            return np.full(graph.states, valuation.steps[part.name][label], np.bool_)
        if not isinstance(part, Atom):
            raise UsageError(f"{part} does not speak of one moment alone")
        return np.ascontiguousarray(valuation.atoms[part.name], np.bool_)

    while unseen.any():
        label = int(np.argmax(unseen))
        alike = np.asarray((matches == matches[label]).all(axis=1))
        unseen &= ~alike
        holds = evaluate_connectives(formula, graph.states, leaf)
        if call(find_edge, graph.offsets, graph.labels, graph.states, holds, alike) >= 0:
            return True
    return False


def initially_met_goal(graph: Graph, formula: Formula, valuation: Valuation) -> Formula | None:
    """Return the goal of an eventuality if all initial states satisfy it, so that ``formula`` holds trivially."""
    return met_goal(formula, lambda goal: bool(evaluate_at(goal, valuation, graph.initial, None).all()))


def met_goal(formula: Formula, is_met: Callable[[Formula], bool]) -> Formula | None:
    """The same without a graph: ``is_met`` tells whether all initial states satisfy a non-temporal formula."""
    match formula:
        case Eventually(goal) | Until(right=goal) | CtlFormula(operator="F", operands=(goal,)):
            return goal if is_propositional(goal) and is_met(goal) else None
        case Implies(right=goal):
            return met_goal(goal, is_met)
        case Or(left, right):
            goals = (met_goal(part, is_met) for part in (left, right))
            return next((met for met in goals if met is not None), None)
        case And(left, right):
            lhs = met_goal(left, is_met)
            rhs = met_goal(right, is_met)
            if lhs is not None and rhs is not None:
                return And(lhs, rhs)
    return None


def evaluate_at(formula: Formula, valuation: Valuation, states: NDArray[Any], labels: NDArray[Any] | None) -> BoolArray:
    """Evaluate ``formula`` at the given positions, or raise ``UsageError``. ``labels`` is None if no step is taken."""

    def leaf(part: Formula) -> BoolArray:
        if isinstance(part, Atom):
            return np.take(valuation.atoms[part.name], states)
        if not isinstance(part, StepAtom):
            raise UsageError(f"{part} does not speak of one moment alone")
        if labels is None:
            return np.zeros(states.size, np.bool_)
        is_named: BoolArray = np.asarray(valuation.steps[part.name])[labels]
        return is_named

    return evaluate_connectives(formula, states.size, leaf)
