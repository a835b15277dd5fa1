"""Recognizes common LTL formulas that need no automaton: a violation is a path to a trigger, then a fair SCC."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from conclave.language.formula import FALSE, TRUE, Always, And, Constant, Eventually, Formula, Or
from conclave.language.negation_normal_form import All, Literal, Normal, Some, Truth, in_order, normal
from conclave.language.patterns import Pattern, patterns_of

MOST_SETS = 30
"""Acceptance sets are stored as bits of an int32."""


@dataclass(frozen=True)
class FormulaShape:
    """The violations of a formula, described by state formulas.

    A violating run starts in ``first`` and reaches ``trigger`` (at once, if that is None). From there on, ``hold`` is
    always true, and each formula in ``recur`` is true infinitely often.
    """

    trigger: Formula | None
    hold: Formula
    recur: tuple[Formula, ...] = ()
    first: Formula = TRUE

    @property
    def is_over_at_trigger(self) -> bool:
        """Whether reaching the trigger refutes the formula, however the run continues."""
        return self.trigger is not None and self.hold == TRUE and not self.recur


def conjuncts(formula: Formula) -> list[Formula]:
    """Split a formula into conjuncts, distributing ``always`` over conjunction."""
    match formula:
        case And(left, right):
            return conjuncts(left) + conjuncts(right)
        case Always(And(left, right)):
            return conjuncts(Always(left)) + conjuncts(Always(right))
        case _:
            return [formula]


def shape_of(formula: Formula) -> FormulaShape | None:
    """Return the shape of exactly the runs that violate ``formula``, or None if it needs an automaton."""
    violation = normal(formula, positive=False)
    match patterns_of(violation):
        case []:
            return FormulaShape(None, TRUE, first=FALSE)
        case [Pattern(first, trigger, within, lasting, recurring)] if len(recurring) <= MOST_SETS:
            hold, recur = _all(within + lasting), tuple(map(_formula, recurring))
            if not trigger and not lasting:
                shape = FormulaShape(None, hold, recur, _all(first))
            else:
                shape = FormulaShape(_all(trigger + within + lasting), hold)
            # The shape may lose information, so accept it only if it translates back to the same formula.
            forever = Always(_joined(And, [shape.hold, *map(Eventually, shape.recur)]))
            meaning = shape.first & forever if shape.trigger is None else Eventually(_all(trigger) & forever)
            return shape if normal(meaning) == violation else None
    return None


def _all(parts: Sequence[Normal]) -> Formula:
    return _joined(And, [*map(_formula, parts)]) if parts else TRUE


def _formula(state: Normal) -> Formula:
    if isinstance(state, All | Some):
        return _joined(And if isinstance(state, All) else Or, [*map(_formula, in_order(state.parts))])
    if isinstance(state, Literal):
        return state.of if state.positive else ~state.of
    assert isinstance(state, Truth)
    return Constant(state.value)


def _joined(operator: type[And | Or], parts: Sequence[Formula]) -> Formula:
    """Join ``parts`` in a balanced tree, since a chain of thousands would overflow the stack."""
    half = len(parts) // 2
    return operator(_joined(operator, parts[:half]), _joined(operator, parts[half:])) if half else parts[0]
