"""Is some moment of some run such? Formulas about one state and the step that is taken out of it."""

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
"""Transitions that are looked at together."""


def some_moment(graph: Graph, claim: Formula, valuation: Valuation) -> bool:
    """Whether a formula without operators of time holds at some moment of some run through the states of a graph.

    A moment is a state with a transition out of it, or a terminal state without. Raises ``UsageError`` for operators
    of time. Every state of the graph is taken for reachable.
    """
    ends = np.flatnonzero(graph.terminal)
    if ends.size and at_moments(claim, valuation, ends, None).any():
        return True
    for first in range(0, graph.transitions, CHUNK):
        edges = np.arange(first, min(first + CHUNK, graph.transitions))
        sources = np.searchsorted(graph.offsets, edges, side="right") - 1
        if at_moments(claim, valuation, sources, graph.labels[edges]).any():
            return True
    return False


def fulfilled_at_first(graph: Graph, claim: Formula, valuation: Valuation) -> Formula | None:
    """What a formula waits for, if that is true in every initial state: then it holds whatever the steps do."""
    match claim:
        case Eventually(of) | Until(right=of) | Branching(operator="F", parts_=(of,)):
            speaks_of_a_state = not any(
                isinstance(part, (StepAtom, LinearUnary, LinearBinary, Branching)) for part in of.walk()
            )
            is_true = speaks_of_a_state and at_moments(of, valuation, np.asarray(graph.initial, np.int64), None).all()
            return of if is_true else None
        case Implies(right=of):
            return fulfilled_at_first(graph, of, valuation)
        case Or(left, right):
            found = [fulfilled_at_first(graph, part, valuation) for part in (left, right)]
            return next((one for one in found if one is not None), None)
        case And(left, right):
            one, other = (fulfilled_at_first(graph, part, valuation) for part in (left, right))
            return None if one is None or other is None else And(one, other)
    return None


def at_moments(claim: Formula, valuation: Valuation, states: NDArray[Any], labels: NDArray[Any] | None) -> BoolArray:
    """For each moment whether the formula holds; labels: None where no step is taken."""
    match claim:
        case Constant(value):
            return np.full(states.size, value)
        case Atom(name=name):
            return np.take(valuation.atoms[name], states)
        case StepAtom(name=name):
            return np.zeros(states.size, np.bool_) if labels is None else np.asarray(valuation.steps[name])[labels]
        case Not(of):
            return ~at_moments(of, valuation, states, labels)
        case And(left, right):
            return at_moments(left, valuation, states, labels) & at_moments(right, valuation, states, labels)
        case Or(left, right):
            return at_moments(left, valuation, states, labels) | at_moments(right, valuation, states, labels)
        case Implies(left, right):
            return ~at_moments(left, valuation, states, labels) | at_moments(right, valuation, states, labels)
    raise UsageError(f"{claim} does not speak of one moment alone")
