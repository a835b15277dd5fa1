"""Temporal formulas matched to the pattern "a trigger, then always, eventually always, and infinitely often".

The patterns over-approximate. Every run that satisfies the formula matches one of them, but whatever the formula says
beyond them is dropped. So if no fair run matches a pattern of a property's negation, the property holds.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import islice, product

from conclave.language.formulas.formula import Atom, StepAtom
from conclave.language.formulas.negation_normal_form import (
    NNF_FALSE,
    NNF_TRUE,
    Literal,
    Nnf,
    NnfAnd,
    NnfConstant,
    NnfOr,
    NnfUntil,
    always_parts,
    sorted_operands,
)

MAX_CASES = 64
"""The maximum number of patterns for one formula."""


@dataclass(frozen=True)
class Pattern:
    """A set of runs, described by state formulas. All formulas in a field apply.

    first: holds in the initial state.
    trigger: holds in some state; if it is empty, the initial state is the trigger.
    invariant: holds from the trigger on.
    persistent: holds from some state on.
    recurring: each holds infinitely often.
    finite_steps: names of steps that are taken only finitely often.
    """

    first: tuple[Nnf, ...] = ()
    trigger: tuple[Nnf, ...] = ()
    invariant: tuple[Nnf, ...] = ()
    persistent: tuple[Nnf, ...] = ()
    recurring: tuple[Nnf, ...] = ()
    finite_steps: tuple[str, ...] = ()


def patterns_of(formula: Nnf) -> list[Pattern] | None:
    """Return patterns that cover all runs that satisfy a formula; None if that takes more than ``MAX_CASES``."""
    cases = list(islice(_cases(formula), MAX_CASES + 1))
    if len(cases) > MAX_CASES:
        return None
    return [_pattern(conjuncts) for conjuncts in cases]


def _cases(formula: Nnf) -> Iterator[list[Nnf]]:
    """Split a formula into a disjunction of conjunctions, as far as that exposes temporal operators."""
    if isinstance(formula, NnfAnd):
        for chosen in product(*(islice(_cases(part), MAX_CASES + 1) for part in sorted_operands(formula.parts))):
            yield [part for case in chosen for part in case]
    elif isinstance(formula, NnfOr) and not is_state_formula(formula):
        for part in sorted_operands(formula.parts):
            yield from _cases(part)
    elif isinstance(formula, NnfUntil) and isinstance(formula.right, NnfOr) and not is_state_formula(formula.right):
        for part in sorted_operands(formula.right.parts):
            yield [NnfUntil(NNF_TRUE, part)]
    elif formula != NNF_FALSE:
        yield [formula]


def _pattern(conjuncts: list[Nnf]) -> Pattern:
    pattern = _with_always(Pattern(first=tuple(filter(is_state_formula, conjuncts))), conjuncts, from_trigger=True)
    for conjunct in conjuncts:
        if isinstance(conjunct, NnfUntil):  # Its left operand is dropped.
            later = _conjuncts(conjunct.right)

            # A pattern has one trigger, so only the first "until" that offers one supplies it.
            trigger = () if pattern.trigger else tuple(filter(is_state_formula, later))
            pattern = _with_always(
                replace(pattern, trigger=pattern.trigger or trigger), later, from_trigger=bool(trigger)
            )
    return pattern


def _with_always(pattern: Pattern, conjuncts: list[Nnf], from_trigger: bool) -> Pattern:
    """Add the conjuncts of the form "always p", which apply from the trigger on, or else from some state on."""
    bodies = [conjunct.right for conjunct in always_parts(conjuncts)]
    for part in (part for body in bodies for part in _conjuncts(body)):
        if is_state_formula(part) and from_trigger:
            pattern = replace(pattern, invariant=(*pattern.invariant, part))
        elif is_state_formula(part):
            pattern = replace(pattern, persistent=(*pattern.persistent, part))
        elif isinstance(part, Literal) and isinstance(part.atom, StepAtom) and not part.positive:
            pattern = replace(pattern, finite_steps=(*pattern.finite_steps, part.atom.name))
        elif isinstance(part, NnfUntil) and is_state_formula(part.right):
            pattern = replace(pattern, recurring=(*pattern.recurring, part.right))
    return pattern


def _conjuncts(formula: Nnf) -> list[Nnf]:
    return sorted_operands(formula.parts) if isinstance(formula, NnfAnd) else [formula]


def is_state_formula(formula: Nnf) -> bool:
    if isinstance(formula, NnfAnd | NnfOr):
        return all(map(is_state_formula, formula.parts))
    return isinstance(formula, NnfConstant) or (isinstance(formula, Literal) and isinstance(formula.atom, Atom))
