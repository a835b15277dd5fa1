"""State conditions that imply an LTL formula on terminating runs, which stutter forever in their last state."""

from __future__ import annotations

from collections.abc import Iterator

from conclave.language.formula import OR, Atom, StepAtom
from conclave.language.negation_normal_form import (
    NO,
    YES,
    After,
    All,
    Freed,
    Literal,
    Normal,
    Some,
    Till,
    Truth,
    conjunction,
    disjunction,
)


def ending(formula: Normal) -> Normal:
    """Return a propositional condition on a run's last state that makes ``formula`` hold at every position.

    The condition is sufficient, but not always necessary.
    """
    match formula:
        case Truth():
            return formula
        case All(parts):
            return conjunction(*map(ending, parts))
        case Some(parts):
            return disjunction(*map(ending, parts))
        case Till(left, right):
            left_condition = YES if left == YES else ending(left)
            return disjunction(ending(right), conjunction(left_condition, at_rest(right)))
        case After(inner) | Freed(_, inner):
            return ending(inner)
    return NO


def at_rest(formula: Normal) -> Normal:
    """Return the condition on a state under which ``formula`` holds on the run that stutters there forever."""
    match formula:
        case Literal(Atom()):
            return formula
        case Literal(_, positive):  # A stuttering run takes no step.
            return Truth(not positive)
        case All(parts):
            return conjunction(*map(at_rest, parts))
        case Some(parts):
            return disjunction(*map(at_rest, parts))
        case After(inner) | Till(_, inner) | Freed(_, inner):
            return at_rest(inner)
    return formula


def fulfilled(formula: Normal) -> Normal:
    """Return a state condition such that ``formula`` holds on every run that satisfies it at least once."""
    match formula:
        case Till(left, right) if left == YES:
            return _now(right)
        case All(parts):
            return conjunction(*map(fulfilled, parts))
        case Some(parts):
            return disjunction(*map(fulfilled, parts))
    return formula if isinstance(formula, Truth) else NO


def _now(formula: Normal) -> Normal:
    """Return a state condition that makes ``formula`` hold at that position, whatever follows."""
    match formula:
        case Truth() | Literal(Atom()):
            return formula
        case All(parts):
            return conjunction(*map(_now, parts))
        case Some(parts):
            return disjunction(*map(_now, parts))
        case Till(_, right):
            return _now(right)
    return NO


def steps_that_end(formula: Normal) -> Iterator[str]:
    """Yield the step names such that ``formula`` holds on every run that takes one of them infinitely often."""
    match formula:
        case Some(parts):
            for part in parts:
                yield from steps_that_end(part)
        case Freed(never, Till(always, recurring)) if (never, always) == (NO, YES):
            for disjunct in recurring.parts if isinstance(recurring, Some) else (recurring,):
                if isinstance(disjunct, Literal) and isinstance(disjunct.of, StepAtom) and disjunct.positive:
                    yield from disjunct.of.name.split(OR)
