"""Confirms and explains CTL counterexamples: runs to a state from which a goal is unreachable."""

from __future__ import annotations

from conclave.counterexamples.confirm import Observer
from conclave.counterexamples.ltl_text import describe_false, describe_true
from conclave.language.formula import And, Atom, Constant, CtlFormula, Formula, Implies, Not, Or, is_propositional
from conclave.language.model import State
from conclave.language.properties import ReportHints
from conclave.runs.absolute_counters import with_absolute_counters
from conclave.runs.replay import ReplayError
from conclave.runs.trace import Trace

MAX_CONFIRMED_STATES = 150
"""Number of states that the interpreter searches before it trusts the engine's result."""


def confirm_dead_end(trace: Trace, formula: Formula) -> None:
    """Search for the supposedly unreachable goal, and raise ``ReplayError`` if it is found.

    This covers ``AG p``, ``AG EF p`` and ``AG (q -> EF p)``, up to ``MAX_CONFIRMED_STATES`` states.
    """
    observer = Observer(trace.model)
    last = trace.states[-1]
    if (premise := premise_of(formula)) is not None and not holds_in_state(observer, premise, last):
        raise ReplayError(f"the run that is to refute {formula} ends in a state where {premise} does not hold")
    goal = reachability_goal(formula)
    if goal is None:
        match formula:
            case CtlFormula(path="A", operator="G", operands=(invariant,)) if is_propositional(invariant):
                if holds_in_state(observer, invariant, last):
                    raise ReplayError(f"the run that is to refute {formula} ends in a state where {invariant} holds")
        return
    seen = {last}
    stack = [last]
    while stack and len(seen) < MAX_CONFIRMED_STATES:
        state = stack.pop()
        if holds_in_state(observer, goal, state):
            raise ReplayError(f"{goal} is said to be out of reach, but the interpreter reaches it")
        for outcome in observer.interpreter.outcomes(state):
            if outcome.state is not None and outcome.state not in seen:
                seen.add(outcome.state)
                stack.append(outcome.state)


def explain_dead_end(trace: Trace, formula: Formula, wording: ReportHints) -> str:
    goal = reachability_goal(formula)
    when = f"after step {len(trace)}" if len(trace) else "from the start"
    details = ""
    if wording.told_by is not None:
        denormalized = with_absolute_counters(trace)
        denormalized.model.load(denormalized.states[-1])
        details = f": {wording.told_by(denormalized.model)}"
    if goal is not None:
        problem = wording.otherwise or f"there is no way left to a state where {describe_true(goal)}"
        if not len(trace):  # The goal was never reachable.
            problem = problem.replace("no longer", "not")
        return f"{when} {problem}{details}"
    match formula:
        case CtlFormula(path="A", operator="G", operands=(invariant,)):
            return f"{when} {describe_false(invariant)}{details}"
    return f"'{formula}' fails in the initial state of this run{details}"


def premise_of(formula: Formula) -> Formula | None:
    """Return ``q`` if the formula is ``AG (q -> ...)`` with a propositional ``q``."""
    match formula:
        case CtlFormula(path="A", operator="G", operands=(Implies(premise, _),)) if is_propositional(premise):
            return premise
    return None


def reachability_goal(formula: Formula) -> Formula | None:
    """Return ``p`` if the formula is ``AG EF p`` or ``AG (q -> EF p)`` with a propositional ``p``."""
    match formula:
        case CtlFormula(path="A", operator="G", operands=(Implies(_, body) | body,)):
            match body:
                case CtlFormula(path="E", operator="F", operands=(p,)) if is_propositional(p):
                    return p
    return None


def holds_in_state(observer: Observer, formula: Formula, state: State) -> bool:
    """Evaluate a propositional formula in a state."""
    match formula:
        case Constant(value):
            return value
        case Atom():
            return observer.holds(formula, state)
        case Not(operand):
            return not holds_in_state(observer, operand, state)
        case And(left, right):
            return holds_in_state(observer, left, state) and holds_in_state(observer, right, state)
        case Or(left, right):
            return holds_in_state(observer, left, state) or holds_in_state(observer, right, state)
        case Implies(left, right):
            return not holds_in_state(observer, left, state) or holds_in_state(observer, right, state)
    raise AssertionError(formula)
