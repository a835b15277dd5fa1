"""State conditions that imply an LTL formula on terminating runs, which stutter forever in their last state."""

from collections.abc import Iterator

from conclave.language.formulas.formula import OR, TRUE, Atom, CtlFormula, Formula, Implies, StepAtom, is_propositional
from conclave.language.formulas.negation_normal_form import (
    NNF_FALSE,
    NNF_TRUE,
    Literal,
    Nnf,
    NnfAnd,
    NnfConstant,
    NnfNext,
    NnfOr,
    NnfRelease,
    NnfUntil,
    conjunction,
    disjunction,
)


def final_condition(formula: Nnf) -> Nnf:
    """Return a propositional condition on a run's last state that makes ``formula`` hold at every position.

    The condition is sufficient, but not always necessary.
    """
    match formula:
        case NnfConstant():
            return formula
        case NnfAnd(parts):
            return conjunction(*map(final_condition, parts))
        case NnfOr(parts):
            return disjunction(*map(final_condition, parts))
        case NnfUntil(left, right):
            left_condition = NNF_TRUE if left == NNF_TRUE else final_condition(left)
            return disjunction(final_condition(right), conjunction(left_condition, stutter_condition(right)))
        case NnfNext(inner) | NnfRelease(_, inner):
            return final_condition(inner)
    return NNF_FALSE


def survives_prefixes(formula: Nnf) -> bool:
    """Return True only if ``formula`` holds on every run that has a suffix on which it holds."""
    match formula:
        case NnfAnd(parts) | NnfOr(parts):
            return all(map(survives_prefixes, parts))
        case NnfUntil(left, _):
            return left == NNF_TRUE
        case NnfRelease(_, inner):
            return survives_prefixes(inner)
    return isinstance(formula, NnfConstant)


def stutter_condition(formula: Nnf) -> Nnf:
    """Return the condition on a state under which ``formula`` holds on the run that stutters there forever."""
    match formula:
        case Literal(Atom()):
            return formula
        case Literal(_, positive):  # A stuttering run takes no step.
            return NnfConstant(not positive)
        case NnfAnd(parts):
            return conjunction(*map(stutter_condition, parts))
        case NnfOr(parts):
            return disjunction(*map(stutter_condition, parts))
        case NnfNext(inner) | NnfUntil(_, inner) | NnfRelease(_, inner):
            return stutter_condition(inner)
    return formula


def witness_condition(formula: Nnf) -> Nnf:
    """Return a state condition such that ``formula`` holds on every run that satisfies it at least once."""
    match formula:
        case NnfUntil(left, right) if left == NNF_TRUE:
            return _immediate_condition(right)
        case NnfAnd(parts):
            return conjunction(*map(witness_condition, parts))
        case NnfOr(parts):
            return disjunction(*map(witness_condition, parts))
    return formula if isinstance(formula, NnfConstant) else NNF_FALSE


def _immediate_condition(formula: Nnf) -> Nnf:
    """Return a state condition that makes ``formula`` hold at that position, whatever follows."""
    match formula:
        case NnfConstant() | Literal(Atom()):
            return formula
        case NnfAnd(parts):
            return conjunction(*map(_immediate_condition, parts))
        case NnfOr(parts):
            return disjunction(*map(_immediate_condition, parts))
        case NnfUntil(_, right):
            return _immediate_condition(right)
    return NNF_FALSE


def reachability_parts(formula: Formula) -> tuple[Formula, Formula] | None:
    """Return the propositional p and q of ``AG(p -> EF q)``, or None for a formula of another form."""
    match formula:
        case CtlFormula("A", "G", (inner,)):
            premise, then = (inner.left, inner.right) if isinstance(inner, Implies) else (TRUE, inner)
            match then:
                case CtlFormula("E", "F", (goal,)) if is_propositional(premise) and is_propositional(goal):
                    return premise, goal
    return None


def excusing_steps(formula: Nnf) -> Iterator[str]:
    """Yield the step names such that ``formula`` holds on every run that takes one of them infinitely often."""
    match formula:
        case NnfOr(parts):
            for part in parts:
                yield from excusing_steps(part)
        case NnfRelease(never, NnfUntil(always, recurring)) if (never, always) == (NNF_FALSE, NNF_TRUE):
            disjuncts = recurring.parts if isinstance(recurring, NnfOr) else (recurring,)
            for disjunct in disjuncts:
                if isinstance(disjunct, Literal) and isinstance(disjunct.atom, StepAtom) and disjunct.positive:
                    yield from disjunct.atom.name.split(OR)
