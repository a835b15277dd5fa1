"""The proof obligations of an inductive invariant, as formulas that must be unsatisfiable.

- Initiation: an initial state violates the invariant.
- Consecution, for each rule instance: a step leads from the invariant to a state outside it.
- Safety: a state of the invariant violates the property or has a model error.

The invariant always includes type correctness and the goal itself, besides the lemmas.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import z3

from conclave.base.deadline import GaveUp
from conclave.smt.encoding import EncodedInstance
from conclave.smt.goal import SafetyGoal
from conclave.smt.limits import Limits
from conclave.smt.numbers import Term
from conclave.smt.variables import StateVector


@dataclass(frozen=True)
class Z3Obligation:
    """A named formula that must be unsatisfiable."""

    name: str
    formula: Term


def instance_name(goal: SafetyGoal, instance: EncodedInstance) -> str:
    """Return a name such as ``stand(i=0)``, plus the slot for a delivery from an unordered link."""
    system = goal.encoding.system
    step = instance.instance
    name = f"{system.rules[step.rule].name}({', '.join(str(argument) for argument in step.arguments)})"
    same_rule = (i for i in goal.encoding.instances if i.instance.rule == step.rule)
    slots = [i for i in same_rule if i.instance.arguments == step.arguments]
    return name if len(slots) == 1 else f"{name} slot {next(k for k, slot in enumerate(slots) if slot is instance)}"


def full_invariant(goal: SafetyGoal, lemmas: Sequence[Term]) -> Term:
    """Return the conjunction of type correctness, the goal and the lemmas."""
    return z3.And(goal.encoding.well_typed, z3.Not(goal.bad), *lemmas)


def obligations(goal: SafetyGoal, invariant: Term, after: StateVector) -> list[Z3Obligation]:
    """Return all obligations of an invariant over ``now``, in a fixed order."""
    encoding = goal.encoding
    primed = encoding.at(invariant, after)
    result = [Z3Obligation("initiation", z3.And(encoding.initial, z3.Not(invariant)))]
    for instance in encoding.instances:
        escapes = z3.And(invariant, encoding.relation(instance, after), z3.Not(primed))
        result.append(Z3Obligation(f"consecution of {instance_name(goal, instance)}", escapes))
    result.append(Z3Obligation("safety", z3.And(invariant, goal.bad)))
    return result


def first_unmet(pending: Sequence[Z3Obligation], limits: Limits) -> str | None:
    """Return the name of the first obligation that fails, or None. Each gets a fresh solver. May raise ``GaveUp``."""
    for obligation in pending:
        solver = limits.plain_solver()
        solver.add(obligation.formula)
        if limits.is_sat(solver):
            return obligation.name
    return None


def verify_inductive(goal: SafetyGoal, parts: Sequence[Term], limits: Limits) -> None:
    """Raise ``GaveUp`` unless fresh solvers confirm the invariant that ``parts`` strengthen."""
    unmet = first_unmet(obligations(goal, full_invariant(goal, parts), goal.encoding.vector("'")), limits)
    if unmet is not None:
        raise GaveUp(f"a second look refutes the invariant that was found: {unmet}")
