"""Warns of a model with one state, without any leader, or without equal terms. Its uniqueness may be vacuous.

The warnings only give the remedy: it is the vacuous uniqueness that fails the check (``Run.holds``).
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial

from conclave.base.errors import ModelFault
from conclave.engines.search.exploration import Exploration
from conclave.language.diagnostics.source_positions import (
    class_position,
)
from conclave.language.diagnostics.warnings import EMPTY_MODEL, ModelWarning, warn
from conclave.language.election import Election, has_leaders
from conclave.language.faults.crashes import Crashes
from conclave.language.properties import Property
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.election_properties import may_be_trivial
from conclave.semantics.results.scope_text import NO_FAULTS, describe_faults
from conclave.semantics.results.verdict import Outcome, Run
from conclave.specs import election

_NOBODY_LEADS = "no node leads in any reachable state"
_NO_EQUAL_TERMS = "no two nodes ever have the same term, so any number of them may lead"

_Condition = Callable[[Election], bool]

_SAMPLES = 30
"""Number of states in which the interpreter tests a condition before compiled code scans all states."""


def mark_if_trivial(exploration: Exploration, result: Run) -> Run:
    """Warn if the model has only one state, or if no node ever leads. Uniqueness then holds vacuously."""
    model = exploration.model
    search = exploration.search
    if not exploration.is_complete or not may_be_trivial(model):
        return result

    if search.states == 1:
        cause = "no step is enabled in it" if search.terminal_states else "no step changes it"
        remedy = "check the guards and the initial values; a variable starts with the first value of its type"
        if isinstance(model, Crashes) and describe_faults(model) == NO_FAULTS:
            remedy = f"if all steps wait for a fault, allow one, such as crashes=1; otherwise {remedy}"
        remedy = Advisor.of(model).idle_remedy(remedy)
        problem = f"the model has only one state: {cause}"
        # Harmless: the verdicts are true of that state, and a model may rightly rest until a fault happens.
        warn(model, ModelWarning(EMPTY_MODEL, problem, remedy, class_position(type(model))))

    return mark_empty_uniqueness(result, exploration.properties, partial(_holds_nowhere, exploration))


def mark_empty_uniqueness(
    result: Run, properties: Sequence[Property], holds_nowhere: Callable[[_Condition], bool], warns: bool = True
) -> Run:
    """Mark uniqueness as vacuous if nothing puts it to the test. Only a search of all runs ``warns`` of the model."""
    model = result.model
    if not has_leaders(model) or not may_be_trivial(model):
        return result
    is_asked = any(prop.function is election.uniqueness for prop in properties)
    has_terms = type(model).term_of is not Election.term_of and model.n > 1

    reason = _reason_for_no_leaders(result, holds_nowhere, warns)
    if not reason and is_asked and has_terms and holds_nowhere(election.has_equal_terms):
        reason = _NO_EQUAL_TERMS
        remedy = "return a term that rivals share, or delete term_of to allow only one leader at a time"
        if warns:  # harmless beside the vacuous uniqueness below, which fails the check
            warn(model, ModelWarning(EMPTY_MODEL, reason, remedy, class_position(type(model))))
    verdicts = (
        replace(verdict, vacuous=reason)
        if reason and is_asked and verdict.property == "uniqueness" and verdict.outcome is Outcome.HOLDS
        else verdict
        for verdict in result.verdicts
    )
    return replace(result, verdicts=tuple(verdicts))


def _reason_for_no_leaders(result: Run, holds_nowhere: Callable[[_Condition], bool], warns: bool) -> str:
    """Warn, and return the reason, if no node ever leads."""
    model = result.model
    advice = Advisor.of(model).leaderless_advice()
    if advice is None or not holds_nowhere(election.elected):
        return ""

    has_steps = result.figures is not None and (result.figures.states > 1 or result.figures.has_zones)
    from conclave.semantics.results.last_tick import ends_at_last_tick

    # Harmless: a check of uniqueness fails for the reason that is returned, and one of termination is refuted.
    if warns and has_steps and any(map(ends_at_last_tick, result.verdicts)):
        remedy = f"if an election takes longer, give a larger last_tick; otherwise, {advice.remedy}"
        warn(model, ModelWarning(EMPTY_MODEL, "no node leads before the last tick", remedy, advice.position))
    elif warns and has_steps:
        warn(model, ModelWarning(EMPTY_MODEL, _NOBODY_LEADS, advice.remedy, advice.position))

    return "; ".join(filter(None, (_NOBODY_LEADS, Advisor.of(model).leaderless_cause())))


def _holds_nowhere(exploration: Exploration, condition: _Condition) -> bool:
    import numpy as np

    from conclave.engines.search.memory.state_graph import evaluate

    search = exploration.search
    interpreter = Interpreter(exploration.model)
    if not exploration.has_random_access:
        return False

    last = (search.representatives or search.states) - 1
    # A leader is most likely in the deepest states, so the sample starts there.
    try:
        sample = dict.fromkeys(last * k // _SAMPLES for k in range(_SAMPLES, -1, -1))
        if any(interpreter.evaluate(condition, exploration.state(number)) for number in sample):
            return False
    except ModelFault:
        return False

    compiled = exploration.system.compile_predicate(condition.__name__, condition)
    # Representatives speak for all states only if the predicate is symmetric, too.
    prover = getattr(search, "prover", None)
    if prover is not None and not all(prover.maps_to(compiled, compiled, perm) for perm in prover.proved):
        return False
    address = exploration.native.predicates_address([compiled])
    return not np.any(evaluate(exploration.all_in_memory, address, exploration.request.threads))
