"""Describes in English how an LTL formula fails on a run."""

from __future__ import annotations

from conclave.language.formula import (
    Always,
    And,
    Atom,
    Constant,
    Eventually,
    Formula,
    Implies,
    LeadsTo,
    Not,
    Or,
    StepAtom,
    is_propositional,
)
from conclave.liveness.ltl.lasso_check import ObservedRun, evaluate


def describe_failure(run: ObservedRun, formula: Formula) -> str:
    """Describe the violation by matching the formula against common patterns."""
    match formula:
        case And(left, right):
            return describe_failure(run, right if evaluate(run, left)[0] else left)
        case Implies(_, right):
            return describe_failure(run, right)
        case Or(left, right) if not is_propositional(formula):
            return f"{describe_failure(run, left)}, nor otherwise: {describe_failure(run, right)}"
        case Eventually(Always(p)) if is_propositional(p):
            if any(evaluate(run, p)[run.loop_start :]):
                return f"infinitely often, {describe_false(p)}"
            return _never_from_loop_on(run, p)
        case Eventually(p) if is_propositional(p):
            return f"at no moment {describe_true(p)}"
        case Always(Eventually(p)) if is_propositional(p):
            return _never_from_loop_on(run, p)
        case LeadsTo(p, q) | Always(Implies(p, Eventually(q))) if is_propositional(p) and is_propositional(q):
            unanswered = zip(evaluate(run, p), evaluate(run, Eventually(q)), strict=True)
            position = next(k for k, (requested, answered) in enumerate(unanswered) if requested and not answered)
            when = _describe_position(position)
            return f"{when} {describe_true(p)}, but from then on at no moment {describe_true(q)}"
        case Always(p) if is_propositional(p):
            return f"{_describe_position(evaluate(run, p).index(False))} {describe_false(p)}"
    return f"'{formula}' does not hold of this run"


def _never_from_loop_on(run: ObservedRun, p: Formula) -> str:
    if run.loop_start:
        return f"from step {run.loop_start + 1} on, {describe_false(p)}"
    return f"at no moment {describe_true(p)}"


def describe_true(formula: Formula) -> str:
    """Return a clause saying that a propositional formula holds."""
    match formula:
        case Atom(name=name):
            return f"'{name}' holds"
        case StepAtom(name=name):
            return f"the step {name} is taken"
        case Not(operand):
            return describe_false(operand)
        case And(left, right):
            return f"{describe_true(left)} and {describe_true(right)}"
        case Or(left, right):
            return f"{describe_true(left)} or {describe_true(right)}"
        case Constant(value):
            return "anything holds" if value else "the impossible holds"
    return f"'{formula}' holds"


def describe_false(formula: Formula) -> str:
    """Return a clause saying that a propositional formula does not hold."""
    match formula:
        case Atom(name=name, otherwise=negated_text):
            return negated_text or f"'{name}' does not hold"
        case StepAtom(name=name):
            return f"the step {name} is not taken"
        case Not(operand):
            return describe_true(operand)
        case Or(left, right):
            return f"{describe_false(left)} and {describe_false(right)}"
    return f"'{formula}' does not hold"


def _describe_position(position: int) -> str:
    return f"after step {position}" if position else "at first"
