"""Recognizes common LTL formulas that need no automaton: a violation is a path to a trigger, then a fair SCC."""

from collections.abc import Sequence
from dataclasses import dataclass

from conclave.language.formulas.formula import FALSE, TRUE, Always, And, Eventually, Formula
from conclave.language.formulas.negation_normal_form import (
    Nnf,
    balanced_tree,
    from_nnf,
    to_nnf,
)
from conclave.language.formulas.patterns import Pattern, patterns_of

MAX_ACCEPTANCE_SETS = 30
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
    def is_safety(self) -> bool:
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
    violation = to_nnf(formula, positive=False)
    match patterns_of(violation):
        case []:
            return FormulaShape(None, TRUE, first=FALSE)
        case [Pattern(first, trigger, within, lasting, recurring)] if len(recurring) <= MAX_ACCEPTANCE_SETS:
            hold = conjunction(within + lasting)
            recur = tuple(map(from_nnf, recurring))
            if not trigger and not lasting:
                shape = FormulaShape(None, hold, recur, conjunction(first))
            else:
                shape = FormulaShape(conjunction(trigger + within + lasting), hold)

            # The shape may lose information, so accept it only if it translates back to the same formula.
            forever = Always(balanced_tree(And, [shape.hold, *map(Eventually, shape.recur)]))
            if shape.trigger is None:
                meaning = shape.first & forever
            else:
                meaning = Eventually(conjunction(trigger) & forever)
            return shape if to_nnf(meaning) == violation else None
    return None


def conjunction(parts: Sequence[Nnf]) -> Formula:
    return balanced_tree(And, [*map(from_nnf, parts)]) if parts else TRUE
