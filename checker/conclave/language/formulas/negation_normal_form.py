"""Negation normal form (NNF) of LTL formulas, the input of the Büchi automaton construction.

Only atoms are negated. Conjunctions and disjunctions hold sets, so order and repetition are irrelevant. The smart
constructors apply standard LTL simplifications.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from conclave.base.errors import UsageError
from conclave.language.formulas.formula import (
    FALSE,
    TRUE,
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
    """An atom or its negation."""

    atom: Atom | StepAtom
    positive: bool


@dataclass(frozen=True)
class NnfConstant:
    """True or false."""

    value: bool


@dataclass(frozen=True)
class NnfAnd:
    """A conjunction of at least two formulas."""

    parts: frozenset[Nnf]


@dataclass(frozen=True)
class NnfOr:
    """A disjunction of at least two formulas."""

    parts: frozenset[Nnf]


@dataclass(frozen=True)
class NnfNext:
    """The operand holds in the next state."""

    operand: Nnf


@dataclass(frozen=True)
class NnfUntil:
    """``right`` eventually holds, and ``left`` holds until then."""

    left: Nnf
    right: Nnf


@dataclass(frozen=True)
class NnfRelease:
    """``right`` holds forever, or up to and including a state in which ``left`` holds."""

    left: Nnf
    right: Nnf


type Nnf = Literal | NnfConstant | NnfAnd | NnfOr | NnfNext | NnfUntil | NnfRelease

NNF_TRUE = NnfConstant(True)
NNF_FALSE = NnfConstant(False)


def to_nnf(formula: Formula, positive: bool = True) -> Nnf:
    """Return the NNF of an LTL formula, or of its negation if not ``positive``."""
    match formula:
        case Constant(value):
            return NnfConstant(value == positive)
        case Atom() | StepAtom():
            return Literal(formula, positive)
        case Not(operand):
            return to_nnf(operand, not positive)
        case And(left, right):
            operands = to_nnf(left, positive), to_nnf(right, positive)
            return conjunction(*operands) if positive else disjunction(*operands)
        case Or(left, right):
            operands = to_nnf(left, positive), to_nnf(right, positive)
            return disjunction(*operands) if positive else conjunction(*operands)
        case Implies(left, right):
            return to_nnf(Or(~left, right), positive)
        case Next(operand):
            return make_next(to_nnf(operand, positive))
        case Eventually(operand):
            return to_nnf(Until(TRUE, operand), positive)
        case Always(operand):
            return to_nnf(Release(FALSE, operand), positive)
        case Until(left, right):
            operands = to_nnf(left, positive), to_nnf(right, positive)
            return make_until(*operands) if positive else make_release(*operands)
        case Release(left, right):
            operands = to_nnf(left, positive), to_nnf(right, positive)
            return make_release(*operands) if positive else make_until(*operands)
        case WeakUntil(left, right):
            return to_nnf(Release(right, Or(left, right)), positive)
        case LeadsTo(left, right):
            return to_nnf(Always(Or(~left, Eventually(right))), positive)
    raise UsageError(f"{formula} is not a formula of linear time")


def negated(literal: Literal) -> Literal:
    return Literal(literal.atom, not literal.positive)


def always_parts(parts: Iterable[Nnf]) -> list[NnfRelease]:
    return [part for part in parts if isinstance(part, NnfRelease) and part.left == NNF_FALSE]


def _eventually_parts(parts: Iterable[Nnf]) -> list[NnfUntil]:
    return [part for part in parts if isinstance(part, NnfUntil) and part.left == NNF_TRUE]


def conjunction(*operands: Nnf) -> Nnf:
    parts: set[Nnf] = set()
    for part in operands:
        parts |= part.parts if isinstance(part, NnfAnd) else {part}
    parts.discard(NNF_TRUE)
    if NNF_FALSE in parts or any(isinstance(part, Literal) and negated(part) in parts for part in parts):
        return NNF_FALSE

    # G p & G q = G (p & q)
    forever = always_parts(parts)
    if len(forever) > 1:
        parts.difference_update(forever)
        return conjunction(*parts, make_release(NNF_FALSE, conjunction(*(part.right for part in forever))))

    # F G p & F G q = F (G p & G q)
    persistent = [part for part in _eventually_parts(parts) if always_parts([part.right])]
    if len(persistent) > 1:
        parts.difference_update(persistent)
        return conjunction(*parts, make_until(NNF_TRUE, conjunction(*(part.right for part in persistent))))

    # Absorption: p & (p | q) = p
    parts = {part for part in parts if not (isinstance(part, NnfOr) and part.parts & parts)}
    if len(parts) < 2:
        return parts.pop() if parts else NNF_TRUE
    return NnfAnd(frozenset(parts))


def disjunction(*operands: Nnf) -> Nnf:
    parts: set[Nnf] = set()
    for part in operands:
        parts |= part.parts if isinstance(part, NnfOr) else {part}
    parts.discard(NNF_FALSE)
    if NNF_TRUE in parts or any(isinstance(part, Literal) and negated(part) in parts for part in parts):
        return NNF_TRUE

    # F p | F q = F (p | q)
    eventual = _eventually_parts(parts)
    if len(eventual) > 1:
        parts.difference_update(eventual)
        return disjunction(*parts, make_until(NNF_TRUE, disjunction(*(part.right for part in eventual))))

    # G F p | G F q = G (F p | F q)
    recurring = [part for part in always_parts(parts) if _eventually_parts([part.right])]
    if len(recurring) > 1:
        parts.difference_update(recurring)
        return disjunction(*parts, make_release(NNF_FALSE, disjunction(*(part.right for part in recurring))))

    # Absorption: p | (p & q) = p
    parts = {part for part in parts if not (isinstance(part, NnfAnd) and part.parts & parts)}
    if len(parts) < 2:
        return parts.pop() if parts else NNF_FALSE
    return NnfOr(frozenset(parts))


def make_next(operand: Nnf) -> Nnf:
    if isinstance(operand, NnfConstant) or is_prefix_independent(operand):
        return operand
    return NnfNext(operand)


def is_prefix_independent(formula: Nnf) -> bool:
    """Return whether the formula has the same value at every position of a run, as G F p and F G p do."""
    match formula:
        case NnfRelease(left, NnfUntil(inner, _)) if left == NNF_FALSE and inner == NNF_TRUE:
            return True
        case NnfUntil(left, NnfRelease(inner, _)) if left == NNF_TRUE and inner == NNF_FALSE:
            return True
        case NnfAnd(parts) | NnfOr(parts):
            return all(is_prefix_independent(part) for part in parts)
    return False


def make_until(left: Nnf, right: Nnf) -> Nnf:
    if isinstance(right, NnfConstant) or left in (NNF_FALSE, right):
        return right
    if left == NNF_TRUE and is_prefix_independent(right):
        return right
    if isinstance(right, NnfUntil) and left in (NNF_TRUE, right.left):
        # p U (p U q) = p U q, and F (p U q) = F q
        return right if left == right.left else make_until(NNF_TRUE, right.right)
    return NnfUntil(left, right)


def make_release(left: Nnf, right: Nnf) -> Nnf:
    if isinstance(right, NnfConstant) or left in (NNF_TRUE, right):
        return right
    if left == NNF_FALSE and is_prefix_independent(right):
        return right
    if isinstance(right, NnfRelease) and left in (NNF_FALSE, right.left):
        # p R (p R q) = p R q, and G (p R q) = G q
        return right if left == right.left else make_release(NNF_FALSE, right.right)
    return NnfRelease(left, right)


def sorted_operands(parts: frozenset[Nnf]) -> list[Nnf]:
    """Sort the operands of ``NnfAnd`` or ``NnfOr`` in the same order in every process, as certificates require."""
    return sorted(parts, key=_sort_key)


def _sort_key(formula: Nnf) -> str:
    if isinstance(formula, Literal):
        return f"{formula.atom} {formula.positive}"
    if isinstance(formula, NnfAnd | NnfOr):
        operands = sorted(map(_sort_key, formula.parts))
    elif isinstance(formula, NnfConstant):
        operands = []
    else:
        operands = [*map(_sort_key, vars(formula).values())]
    return f"{_TAGS[type(formula)]}({', '.join(operands)})"


_TAGS = {NnfConstant: "Truth", NnfAnd: "All", NnfOr: "Some", NnfNext: "After", NnfUntil: "Till", NnfRelease: "Freed"}
"""Stored certificates depend on the order of these strings, so they must not follow the names of the classes."""


def from_nnf(formula: Nnf) -> Formula:
    """Convert a formula without an until back, such as a state predicate or a safety property."""
    match formula:
        case NnfConstant(value):
            return Constant(value)
        case Literal(atom, is_positive):
            return atom if is_positive else ~atom
        case NnfAnd(parts) | NnfOr(parts):
            operator = And if isinstance(formula, NnfAnd) else Or
            return balanced_tree(operator, [*map(from_nnf, sorted_operands(parts))])
        case NnfNext(operand):
            return Next(from_nnf(operand))
    assert isinstance(formula, NnfRelease)
    right = from_nnf(formula.right)
    return Always(right) if formula.left == NNF_FALSE else Release(from_nnf(formula.left), right)


def balanced_tree(operator: type[And | Or], parts: Sequence[Formula]) -> Formula:
    """Join ``parts`` in a balanced tree, since a chain of thousands would overflow the stack."""
    half = len(parts) // 2
    if not half:
        return parts[0]
    return operator(balanced_tree(operator, parts[:half]), balanced_tree(operator, parts[half:]))
