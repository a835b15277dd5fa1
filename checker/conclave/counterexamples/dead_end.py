"""Confirms and explains CTL counterexamples: runs to a state from which a goal is unreachable."""

from __future__ import annotations

from conclave.counterexamples.confirm import Observer
from conclave.counterexamples.failure import affirmed, denied
from conclave.language.formula import And as Both
from conclave.language.formula import Atom, Branching, Constant, Formula, Implies, Not, Or, is_propositional
from conclave.language.model import State
from conclave.language.properties import Telling
from conclave.runs.real_numbers import with_real_numbers
from conclave.runs.replay import ReplayError
from conclave.runs.trace import Trace

LOOKED_AT = 150
"""Number of states that the interpreter searches before it trusts the engine's result."""


def confirm_dead_end(trace: Trace, formula: Formula) -> None:
    """Search for the supposedly unreachable goal, and raise ``ReplayError`` if it is found.

    This covers ``AG p``, ``AG EF p`` and ``AG (q -> EF p)``, up to ``MAX_CONFIRMED_STATES`` states.
    """
    observer = Observer(trace.model)
    last = trace.states[-1]
    match formula:
        case Branching(path="A", operator="G", parts_=(Implies(premise, _),)) if is_propositional(premise):
            if not is_true(observer, premise, last):
                raise ReplayError(f"the run that is to refute {formula} ends in a state where {premise} does not hold")
    goal = goal_of(formula)
    if goal is None:
        match formula:
            case Branching(path="A", operator="G", parts_=(invariant,)) if is_propositional(invariant) and is_true(
                observer, invariant, last
            ):
                raise ReplayError(f"the run that is to refute {formula} ends in a state where {invariant} holds")
        return
    seen = {last}
    stack = [last]
    while stack and len(seen) < LOOKED_AT:
        state = stack.pop()
        if is_true(observer, goal, state):
            raise ReplayError(f"{goal} is said to be out of reach, but the interpreter reaches it")
        for outcome in observer.interpreter.outcomes(state):
            if outcome.state is not None and outcome.state not in seen:
                seen.add(outcome.state)
                stack.append(outcome.state)


def why_dead_end(trace: Trace, formula: Formula, wording: Telling) -> str:
    goal = goal_of(formula)
    when = f"after step {len(trace)}" if len(trace) else "from the start"
    details = ""
    if wording.told_by is not None:
        denormalized = with_real_numbers(trace)
        denormalized.model.load(denormalized.states[-1])
        details = f": {wording.told_by(denormalized.model)}"
    if goal is not None:
        problem = wording.otherwise or f"there is no way left to a state where {affirmed(goal)}"
        if not len(trace):  # The goal was never reachable.
            problem = problem.replace("no longer", "not")
        return f"{when} {problem}{details}"
    match formula:
        case Branching(path="A", operator="G", parts_=(invariant,)):
            return f"{when} {denied(invariant)}{details}"
    return f"'{formula}' fails in the initial state of this run{details}"


def goal_of(formula: Formula) -> Formula | None:
    """Return ``p`` if the formula is ``AG EF p`` or ``AG (q -> EF p)`` with a propositional ``p``."""
    match formula:
        case Branching(
            path="A",
            operator="G",
            parts_=(
                Branching(path="E", operator="F", parts_=(p,))
                | Implies(_, Branching(path="E", operator="F", parts_=(p,))),
            ),
        ):
            return p if is_propositional(p) else None
    return None


def is_true(observer: Observer, formula: Formula, state: State) -> bool:
    """Evaluate a propositional formula in a state."""
    match formula:
        case Constant(value):
            return value
        case Atom():
            return observer.holds(formula, state)
        case Not(operand):
            return not is_true(observer, operand, state)
        case Both(left, right):
            return is_true(observer, left, state) and is_true(observer, right, state)
        case Or(left, right):
            return is_true(observer, left, state) or is_true(observer, right, state)
        case Implies(left, right):
            return not is_true(observer, left, state) or is_true(observer, right, state)
    raise AssertionError(formula)
