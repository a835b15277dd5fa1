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
from conclave.liveness.lasso_check import ObservedRun, evaluate


def failure(run: ObservedRun, formula: Formula) -> str:
    """Describe the violation by matching the formula against common patterns."""
    match formula:
        case And(left, right):
            return failure(run, right if evaluate(run, left)[0] else left)
        case Implies(_, right):
            return failure(run, right)
        case Or(left, right) if not is_propositional(formula):
            return f"{failure(run, left)}, nor otherwise: {failure(run, right)}"
        case Eventually(Always(p)) if is_propositional(p):
            if any(evaluate(run, p)[run.loop_start :]):
                return f"infinitely often, {denied(p)}"
            return _never_from_loop_on(run, p)
        case Eventually(p) if is_propositional(p):
            return f"at no moment {affirmed(p)}"
        case Always(Eventually(p)) if is_propositional(p):
            return _never_from_loop_on(run, p)
        case LeadsTo(p, q) | Always(Implies(p, Eventually(q))) if is_propositional(p) and is_propositional(q):
            unanswered = zip(evaluate(run, p), evaluate(run, Eventually(q)), strict=True)
            position = next(k for k, (requested, answered) in enumerate(unanswered) if requested and not answered)
            return f"{_at(position)} {affirmed(p)}, but from then on at no moment {affirmed(q)}"
        case Always(p) if is_propositional(p):
            return f"{_at(evaluate(run, p).index(False))} {denied(p)}"
    return f"'{formula}' does not hold of this run"


def _never_from_loop_on(run: ObservedRun, p: Formula) -> str:
    return f"from step {run.loop_start + 1} on, {denied(p)}" if run.loop_start else f"at no moment {affirmed(p)}"


def affirmed(formula: Formula) -> str:
    """Return a clause saying that a propositional formula holds."""
    match formula:
        case Atom(name=name):
            return f"'{name}' holds"
        case StepAtom(name=name):
            return f"the step {name} is taken"
        case Not(operand):
            return denied(operand)
        case And(left, right):
            return f"{affirmed(left)} and {affirmed(right)}"
        case Or(left, right):
            return f"{affirmed(left)} or {affirmed(right)}"
        case Constant(value):
            return "anything holds" if value else "the impossible holds"
    return f"'{formula}' holds"


def denied(formula: Formula) -> str:
    """Return a clause saying that a propositional formula does not hold."""
    match formula:
        case Atom(name=name, otherwise=negated_text):
            return negated_text or f"'{name}' does not hold"
        case StepAtom(name=name):
            return f"the step {name} is not taken"
        case Not(operand):
            return affirmed(operand)
        case Or(left, right):
            return f"{denied(left)} and {denied(right)}"
    return f"'{formula}' does not hold"


def _at(position: int) -> str:
    return f"after step {position}" if position else "at first"
