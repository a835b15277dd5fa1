"""Finds the *goal* of a property such as ``eventually(p)``: a run that reaches it satisfies the property."""

from conclave.engines.liveness.ltl.shapes import shape_of
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.formulas.formula import TRUE, And, Formula, Implies, is_ctl, is_propositional, steps_of
from conclave.language.model import Model
from conclave.language.properties import TemporalProperty
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.verdicts.violations import formula_errors


def goal_of(model: Model, prop: TemporalProperty, formula: Formula) -> Formula | None:
    """Return a state formula that no counterexample ever satisfies, if the runs up to it also tell what is vacuous."""
    if is_ctl(formula) or _has_lasting_premise(formula):
        return None
    with formula_errors(prop):
        shape = shape_of(resolve_atoms(model, formula))
        witness = prop.witness(model)
    if shape is None or shape.trigger is not None or shape.hold == TRUE:
        return None
    if witness is not None and steps_of(witness):  # the goal would pass for a state in which no step is taken
        return None
    return ~shape.hold


def final_goal(request: Request) -> Formula | None:
    """Return the goal at which a search of zones ends each run. Any second property would need the rest of the run."""
    if not request.policy.ends_at_goal or request.selection.states:
        return None
    asked = [(prop, formula) for prop, formula in request.selection.temporal if prop is not NO_STARVED_TIMEOUT]
    return goal_of(request.model, *asked[0]) if len(asked) == 1 else None


def _has_lasting_premise(formula: Formula) -> bool:
    """Return whether the test for vacuity reads whole runs. Zones test no premise about steps, as that faults stop."""
    match formula:
        case Implies(premise, claim):
            return not (is_propositional(premise) or steps_of(premise)) or _has_lasting_premise(claim)
        case And(left, right):
            return _has_lasting_premise(left) or _has_lasting_premise(right)
    return False
