"""Recognizes common LTL formulas that need no automaton: a violation is a path to a trigger, then a fair SCC."""

from collections.abc import Sequence
from dataclasses import dataclass

from conclave.language.formulas.formula import FALSE, TRUE, Always, And, Constant, Eventually, Formula, Or
from conclave.language.formulas.negation_normal_form import (
    Literal,
    Nnf,
    NnfAnd,
    NnfConstant,
    NnfOr,
    sorted_operands,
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
            recur = tuple(map(_to_formula, recurring))
            if not trigger and not lasting:
                shape = FormulaShape(None, hold, recur, conjunction(first))
            else:
                shape = FormulaShape(conjunction(trigger + within + lasting), hold)

            # The shape may lose information, so accept it only if it translates back to the same formula.
            forever = Always(_balanced_tree(And, [shape.hold, *map(Eventually, shape.recur)]))
            if shape.trigger is None:
                meaning = shape.first & forever
            else:
                meaning = Eventually(conjunction(trigger) & forever)
            return shape if to_nnf(meaning) == violation else None
    return None


def conjunction(parts: Sequence[Nnf]) -> Formula:
    return _balanced_tree(And, [*map(_to_formula, parts)]) if parts else TRUE


def _to_formula(state: Nnf) -> Formula:
    if isinstance(state, NnfAnd | NnfOr):
        operands = [*map(_to_formula, sorted_operands(state.parts))]
        operator = And if isinstance(state, NnfAnd) else Or
        return _balanced_tree(operator, operands)
    if isinstance(state, Literal):
        return state.atom if state.positive else ~state.atom
    assert isinstance(state, NnfConstant)
    return Constant(state.value)


def _balanced_tree(operator: type[And | Or], parts: Sequence[Formula]) -> Formula:
    """Join ``parts`` in a balanced tree, since a chain of thousands would overflow the stack."""
    half = len(parts) // 2
    if not half:
        return parts[0]
    return operator(_balanced_tree(operator, parts[:half]), _balanced_tree(operator, parts[half:]))
