"""Extracts the progress obligations of a temporal formula: goals that a run must reach to satisfy it."""

from dataclasses import dataclass, replace
from itertools import product

from conclave.language.formulas.formula import (
    TRUE,
    Always,
    And,
    CtlFormula,
    Eventually,
    Formula,
    Implies,
    LeadsTo,
    Not,
    Or,
    StepAtom,
    Until,
    is_propositional,
)


@dataclass(frozen=True)
class ProgressObligation:
    """A run violates the formula if it reaches ``start``, then never ``met``, and eventually no more ``goals``.

    is_anywhere: whether ``start`` may hold at any position, rather than only the first.
    goals: state predicates or step atoms.
    is_immediate: whether a goal must be reachable from the start state itself, as for ``EF``.
    avoids_faults: whether it must be reachable without a fault.
    """

    start: Formula = TRUE
    is_anywhere: bool = False
    met: tuple[Formula, ...] = ()
    goals: tuple[Formula, ...] = ()
    is_immediate: bool = False
    avoids_faults: bool = False

    @property
    def is_unconditional(self) -> bool:
        """Whether the obligation applies at every position."""
        return self.is_anywhere and self.start == TRUE


def progress_obligations(formula: Formula) -> list[ProgressObligation]:
    """Return the obligations of ``formula``. Only common patterns are recognized."""
    return [obligation for obligation in _extract(formula, True) if obligation.goals]


def _extract(formula: Formula, positive: bool) -> list[ProgressObligation]:
    """Return the obligations of ``formula`` if ``positive``, otherwise those of its negation."""
    if is_propositional(formula):
        return [ProgressObligation(start=Not(formula) if positive else formula)]
    match formula:
        case Not(body):
            return _extract(body, not positive)
        case Implies(left, right):
            return _extract(Or(Not(left), right), positive)
        case LeadsTo(left, right):
            return _extract(Always(Implies(left, Eventually(right))), positive)
        case And(left, right) | Or(left, right):
            lhs = _extract(left, positive)
            rhs = _extract(right, positive)
            if isinstance(formula, And) == positive:
                return [*lhs, *rhs]
            merged = (_disjunction(a, b) for a, b in product(lhs, rhs))
            return [obligation for obligation in merged if obligation is not None]
        case Always(body) | Eventually(body):
            if isinstance(formula, Always) == positive:  # Negation swaps the two operators.
                return _always(body, positive)
            return _eventually(body, positive)
        case Until(_, body) | CtlFormula(path="A", operator="F", operands=(body,)) if positive:
            return _eventually(body, positive)
        case CtlFormula(path="A", operator="G", operands=(body,)) if positive:
            return _always(body, positive)
        case CtlFormula(path="E", operator="F", operands=(body,)) if positive and is_propositional(body):
            return [ProgressObligation(goals=(body,), is_immediate=True, avoids_faults=formula.avoids_faults)]
    return []


def _always(operand: Formula, positive: bool) -> list[ProgressObligation]:
    return [replace(obligation, is_anywhere=True) for obligation in _extract(operand, positive) if obligation.goals]


def _eventually(body: Formula, positive: bool) -> list[ProgressObligation]:
    goal = _as_goal(body, positive)
    if goal is not None:
        return [ProgressObligation(met=(goal,), goals=(goal,))]

    # For FG p, having met p once is not enough.
    if isinstance(body, Always if positive else Eventually):
        goal = _as_goal(body.parts[0], positive)
        if goal is not None:
            return [ProgressObligation(is_anywhere=True, goals=(goal,))]

    return [ob for ob in _extract(body, positive) if ob.is_unconditional and not ob.is_immediate]


def _as_goal(operand: Formula, positive: bool) -> Formula | None:
    """Return ``operand``, or its negation, if that is a state formula or a step atom."""
    while isinstance(operand, Not):
        operand = operand.operand
        positive = not positive
    if is_propositional(operand):
        return operand if positive else Not(operand)
    if positive and isinstance(operand, StepAtom):
        return operand
    return None


def _disjunction(a: ProgressObligation, b: ProgressObligation) -> ProgressObligation | None:
    """Return the obligation to fulfill ``a`` or ``b``, or None if they start at different positions."""
    goals = (*a.goals, *b.goals)
    if a.goals and b.goals and a.is_immediate != b.is_immediate:
        return None
    for unconditional, rest in ((a, b), (b, a)):
        if unconditional.is_unconditional and not unconditional.is_immediate:
            return replace(rest, goals=goals)
    if a.is_anywhere or b.is_anywhere:
        return None

    return ProgressObligation(
        start=And(a.start, b.start),
        met=(*a.met, *b.met),
        goals=goals,
        is_immediate=a.is_immediate or b.is_immediate,
        avoids_faults=a.avoids_faults or b.avoids_faults,
    )
