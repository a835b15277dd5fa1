"""Temporal formulas matched to the pattern "a trigger, then always, eventually always, and infinitely often".

The patterns over-approximate. Every run that satisfies the formula matches one of them, but whatever the formula says
beyond them is dropped. So if no fair run matches a pattern of a property's negation, the property holds.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import islice, product

from conclave.language.formula import Atom, StepAtom
from conclave.language.negation_normal_form import NO, YES, All, Freed, Literal, Normal, Some, Till, Truth, in_order

MOST_CASES = 64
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

    first: tuple[Normal, ...] = ()
    trigger: tuple[Normal, ...] = ()
    within: tuple[Normal, ...] = ()
    lasting: tuple[Normal, ...] = ()
    recurring: tuple[Normal, ...] = ()
    ceasing: tuple[str, ...] = ()


def patterns_of(formula: Normal) -> list[Pattern] | None:
    """Return patterns that cover all runs that satisfy a formula; None if that takes more than ``MAX_CASES``."""
    cases = list(islice(_cases(formula), MOST_CASES + 1))
    return None if len(cases) > MOST_CASES else [_pattern(conjuncts) for conjuncts in cases]


def _cases(formula: Normal) -> Iterator[list[Normal]]:
    """Split a formula into a disjunction of conjunctions, as far as that exposes temporal operators."""
    if isinstance(formula, All):
        for chosen in product(*(islice(_cases(part), MOST_CASES + 1) for part in in_order(formula.parts))):
            yield [part for case in chosen for part in case]
    elif isinstance(formula, Some) and not _is_of_state(formula):
        for part in in_order(formula.parts):
            yield from _cases(part)
    elif isinstance(formula, Till) and isinstance(formula.right, Some) and not _is_of_state(formula.right):
        for part in in_order(formula.right.parts):
            yield [Till(YES, part)]
    elif formula != NO:
        yield [formula]


def _pattern(conjuncts: list[Normal]) -> Pattern:
    pattern = _with_always(Pattern(first=tuple(filter(_is_of_state, conjuncts))), conjuncts, from_trigger=True)
    for conjunct in conjuncts:
        if isinstance(conjunct, Till):  # Its left operand is dropped.
            later = _conjuncts(conjunct.right)
            trigger = () if pattern.trigger else tuple(filter(_is_of_state, later))
            pattern = _with_always(replace(pattern, trigger=pattern.trigger or trigger), later, bool(trigger))
    return pattern


def _with_always(pattern: Pattern, conjuncts: list[Normal], from_trigger: bool) -> Pattern:
    """Add the conjuncts of the form "always p", which apply from the trigger on, or else from some state on."""
    bodies = [conjunct.right for conjunct in conjuncts if isinstance(conjunct, Freed) and conjunct.left == NO]
    for part in (part for body in bodies for part in _conjuncts(body)):
        if _is_of_state(part) and from_trigger:
            pattern = replace(pattern, within=(*pattern.within, part))
        elif _is_of_state(part):
            pattern = replace(pattern, lasting=(*pattern.lasting, part))
        elif isinstance(part, Literal) and isinstance(part.of, StepAtom) and not part.positive:
            pattern = replace(pattern, ceasing=(*pattern.ceasing, part.of.name))
        elif isinstance(part, Till) and _is_of_state(part.right):
            pattern = replace(pattern, recurring=(*pattern.recurring, part.right))
    return pattern


def _conjuncts(formula: Normal) -> list[Normal]:
    return in_order(formula.parts) if isinstance(formula, All) else [formula]


def _is_of_state(formula: Normal) -> bool:
    if isinstance(formula, All | Some):
        return all(map(_is_of_state, formula.parts))
    return isinstance(formula, Truth) or (isinstance(formula, Literal) and isinstance(formula.of, Atom))
