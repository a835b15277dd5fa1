"""Rewrites temporal formulas for models with a horizon, beyond which runs are unknown.

A step beyond a bound leads to a sink state in which every atom takes the value that favors the formula. A run can
therefore refute the formula only before the horizon, or by staying within the bounds forever.
"""

from conclave.language.formulas.formula import Atom, Eventually, Formula, Implies, LeadsTo, Not, StepAtom
from conclave.language.formulas.negation_normal_form import (
    NNF_TRUE,
    Nnf,
    NnfAnd,
    NnfNext,
    NnfOr,
    NnfRelease,
    NnfUntil,
    to_nnf,
)
from conclave.semantics.interpreter.horizon import HORIZON, at_horizon

AT_HORIZON = Atom("at the horizon", at_horizon)
"""Holds in the states in which a bound cuts off a step."""

IN_SINK = Atom("beyond the horizon")
"""Holds only in the sink state."""

TO_SINK = StepAtom(HORIZON.name)
"""Matches the steps into the sink state."""


def up_to_horizon(formula: Formula) -> Formula:
    """Weaken ``formula`` so that nothing beyond the horizon can refute it."""
    return _weaken(formula, is_positive=True)


def before_horizon(formula: Formula) -> Formula:
    """Strengthen ``formula`` so that nothing beyond the horizon can help to satisfy it."""
    return _weaken(formula, is_positive=False)


def _weaken(formula: Formula, is_positive: bool) -> Formula:
    match formula:
        case Atom() if is_positive:
            return formula | IN_SINK
        case Atom():
            return formula & ~IN_SINK
        case StepAtom() if is_positive:
            return formula | TO_SINK | IN_SINK
        case StepAtom():
            return formula & ~TO_SINK & ~IN_SINK
        case Not(operand):
            return Not(_weaken(operand, not is_positive))
        case Implies(left, right) | LeadsTo(left, right):
            return type(formula)(_weaken(left, not is_positive), _weaken(right, is_positive))
    return formula.rebuild(*(_weaken(part, is_positive) for part in formula.parts))


def away_from_horizon(formula: Formula) -> Formula:
    """Restrict ``formula`` to the runs that never reach the horizon, for engines that have no sink state."""
    return formula | Eventually(AT_HORIZON)


def has_eventuality(formula: Formula) -> bool:
    """Return whether an LTL formula demands that something happens, which a truncated run cannot refute."""
    return _has_until(to_nnf(formula))


def _has_until(formula: Nnf) -> bool:
    match formula:
        case NnfAnd(parts) | NnfOr(parts):
            return any(map(_has_until, parts))
        case NnfNext(operand):
            return _has_until(operand)
        case NnfRelease(left, right):
            return _has_until(left) or _has_until(right)
    return isinstance(formula, NnfUntil)


def may_have_bad_prefix(formula: Formula) -> bool:
    """Return False if no finite run violates an LTL formula, since all that it demands may still happen later."""
    return _is_refutable(to_nnf(formula))


def _is_refutable(formula: Nnf) -> bool:
    match formula:
        case NnfAnd(parts):
            return any(map(_is_refutable, parts))
        case NnfOr(parts):
            return all(map(_is_refutable, parts))
        case NnfUntil(left, right):
            return _is_refutable(left) and _is_refutable(right)
        case NnfNext(operand) | NnfRelease(_, operand):
            return _is_refutable(operand)
    return formula != NNF_TRUE
