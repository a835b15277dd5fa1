"""Rewrites temporal formulas for models with a horizon, beyond which runs are unknown.

A step beyond a bound leads to a sink state in which every atom takes the value that favors the formula. A run can
therefore refute the formula only before the horizon, or by staying within the bounds forever.
"""

from conclave.language.formulas.formula import Atom, Eventually, Formula, Implies, LeadsTo, Not, StepAtom, Until
from conclave.runs.horizon import HORIZON, at_horizon

AT_HORIZON = Atom("at the horizon", at_horizon)
"""Holds in the states in which a bound cuts off a step."""

IN_SINK = Atom("beyond the horizon")
"""Holds only in the sink state."""

TO_SINK = StepAtom(HORIZON.name)
"""Matches the steps into the sink state."""


def up_to_horizon(formula: Formula) -> Formula:
    """Weaken ``formula`` so that nothing beyond the horizon can refute it."""
    return _weaken(formula, is_positive=True)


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
    """Return whether an LTL formula contains an eventuality, which a truncated run cannot refute."""
    return any(isinstance(part, Eventually | Until | LeadsTo) for part in formula.walk())
