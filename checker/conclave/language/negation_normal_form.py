"""Negation normal form (NNF) of LTL formulas, the input of the Büchi automaton construction.

Only atoms are negated. Conjunctions and disjunctions hold sets, so order and repetition are irrelevant. The smart
constructors apply standard LTL simplifications.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from conclave.base.errors import UsageError
from conclave.language.formula import (
    Always,
    And,
    Atom,
    Constant,
    Eventually,
    Formula,
    Implies,
    LeadsTo,
    Next,
    Not,
    Or,
    Release,
    StepAtom,
    Until,
    WeakUntil,
)


@dataclass(frozen=True)
class Literal:
    of: Atom | StepAtom
    positive: bool


@dataclass(frozen=True)
class Truth:
    value: bool


@dataclass(frozen=True)
class All:
    """A conjunction of at least two formulas."""

    parts: frozenset[Normal]


@dataclass(frozen=True)
class Some:
    """A disjunction of at least two formulas."""

    parts: frozenset[Normal]


@dataclass(frozen=True)
class After:
    of: Normal


@dataclass(frozen=True)
class Till:
    left: Normal
    right: Normal


@dataclass(frozen=True)
class Freed:
    left: Normal
    right: Normal


Normal: TypeAlias = "Literal | Truth | All | Some | After | Till | Freed"

YES = Truth(True)
NO = Truth(False)


def normal(formula: Formula, positive: bool = True) -> Normal:
    """Return the NNF of an LTL formula, or of its negation if not ``positive``."""
    match formula:
        case Constant(value):
            return Truth(value == positive)
        case Atom() | StepAtom():
            return Literal(formula, positive)
        case Not(operand):
            return normal(operand, not positive)
        case And(left, right):
            operands = normal(left, positive), normal(right, positive)
            return conjunction(*operands) if positive else disjunction(*operands)
        case Or(left, right):
            operands = normal(left, positive), normal(right, positive)
            return disjunction(*operands) if positive else conjunction(*operands)
        case Implies(left, right):
            return normal(Or(~left, right), positive)
        case Next(operand):
            return after(normal(operand, positive))
        case Eventually(operand):
            return till(YES, normal(operand)) if positive else freed(NO, normal(operand, False))
        case Always(operand):
            return freed(NO, normal(operand)) if positive else till(YES, normal(operand, False))
        case Until(left, right):
            operands = normal(left, positive), normal(right, positive)
            return till(*operands) if positive else freed(*operands)
        case Release(left, right):
            operands = normal(left, positive), normal(right, positive)
            return freed(*operands) if positive else till(*operands)
        case WeakUntil(left, right):
            return normal(Release(right, Or(left, right)), positive)
        case LeadsTo(left, right):
            return normal(Always(Or(~left, Eventually(right))), positive)
    raise UsageError(f"{formula} is not a formula of linear time")


def negated(literal: Literal) -> Literal:
    return Literal(literal.of, not literal.positive)


def conjunction(*operands: Normal) -> Normal:
    parts: set[Normal] = set()
    for part in operands:
        parts |= part.parts if isinstance(part, All) else {part}
    parts.discard(YES)
    if NO in parts or any(isinstance(part, Literal) and negated(part) in parts for part in parts):
        return NO
    # G p & G q = G (p & q)
    forever = [part for part in parts if isinstance(part, Freed) and part.left == NO]
    if len(forever) > 1:
        parts.difference_update(forever)
        return conjunction(*parts, freed(NO, conjunction(*(part.right for part in forever))))
    # F G p & F G q = F (G p & G q)
    persistent = [
        part
        for part in parts
        if isinstance(part, Till) and part.left == YES and isinstance(part.right, Freed) and part.right.left == NO
    ]
    if len(persistent) > 1:
        parts.difference_update(persistent)
        return conjunction(*parts, till(YES, conjunction(*(part.right for part in persistent))))
    parts = {part for part in parts if not (isinstance(part, Some) and part.parts & parts)}
    if len(parts) < 2:
        return parts.pop() if parts else YES
    return All(frozenset(parts))


def disjunction(*operands: Normal) -> Normal:
    parts: set[Normal] = set()
    for part in operands:
        parts |= part.parts if isinstance(part, Some) else {part}
    parts.discard(NO)
    if YES in parts or any(isinstance(part, Literal) and negated(part) in parts for part in parts):
        return YES
    # F p | F q = F (p | q)
    eventual = [part for part in parts if isinstance(part, Till) and part.left == YES]
    if len(eventual) > 1:
        parts.difference_update(eventual)
        return disjunction(*parts, till(YES, disjunction(*(part.right for part in eventual))))
    # G F p | G F q = G (F p | F q)
    recurring = [
        part
        for part in parts
        if isinstance(part, Freed) and part.left == NO and isinstance(part.right, Till) and part.right.left == YES
    ]
    if len(recurring) > 1:
        parts.difference_update(recurring)
        return disjunction(*parts, freed(NO, disjunction(*(part.right for part in recurring))))
    parts = {part for part in parts if not (isinstance(part, All) and part.parts & parts)}
    if len(parts) < 2:
        return parts.pop() if parts else NO
    return Some(frozenset(parts))


def after(operand: Normal) -> Normal:
    return operand if isinstance(operand, Truth) or is_tail(operand) else After(operand)


def is_tail(formula: Normal) -> bool:
    """Return whether the formula has the same value at every position of a run, as G F p and F G p do."""
    match formula:
        case Freed(left, Till(inner, _)) if left == NO and inner == YES:
            return True
        case Till(left, Freed(inner, _)) if left == YES and inner == NO:
            return True
        case All(parts) | Some(parts):
            return all(is_tail(part) for part in parts)
    return False


def till(left: Normal, right: Normal) -> Normal:
    if isinstance(right, Truth) or left in (NO, right):
        return right
    if left == YES and is_tail(right):
        return right
    if isinstance(right, Till) and left in (YES, right.left):
        return right if left == right.left else till(YES, right.right)
    return Till(left, right)


def freed(left: Normal, right: Normal) -> Normal:
    if isinstance(right, Truth) or left in (YES, right):
        return right
    if left == NO and is_tail(right):
        return right
    if isinstance(right, Freed) and left in (NO, right.left):
        return right if left == right.left else freed(NO, right.right)
    return Freed(left, right)


def in_order(parts: frozenset[Normal]) -> list[Normal]:
    """Sort the operands of ``NnfAnd`` or ``NnfOr`` in the same order in every process, as certificates require."""
    return sorted(parts, key=_text)


def _text(formula: Normal) -> str:
    if isinstance(formula, Literal):
        return f"{formula.of} {formula.positive}"
    if isinstance(formula, All | Some):
        operands = sorted(map(_text, formula.parts))
    else:
        operands = [] if isinstance(formula, Truth) else [*map(_text, vars(formula).values())]
    return f"{_TAGS[type(formula)]}({', '.join(operands)})"


_TAGS = {Truth: "Truth", All: "All", Some: "Some", After: "After", Till: "Till", Freed: "Freed"}
"""Stored certificates depend on the order of these strings, so they must not follow the names of the classes."""
