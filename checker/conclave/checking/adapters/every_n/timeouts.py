"""Proofs about a model with ``@timeout``. They take each timeout as a plain rule, and so cover any timing.

Every run of the model is a run without timing, and both end in the same states. A counterexample does not carry over.
"""

from collections.abc import Callable
from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.checking.adapters.every_n.small_instances import SmallInstances
from conclave.language.classes.referenced_names import is_mentioned
from conclave.language.data.variant import copy_model
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.timeouts.budget import (
    ANY_TIMING,
    EARLY_TIMEOUTS,
    EARLY_TIMEOUTS_LEFT,
    UnstatedBudget,
    budget_of,
    shown_budget,
    with_early_timeouts,
)
from conclave.language.timeouts.parameters import LEADER_WITHIN, has_durations, leader_limit
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.questions import FALLBACK_BUDGET
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import normalize_property_name
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict

_IGNORES_TIMING = f"a proof for every n ignores timing; use --engine {EXPLORER}"


def without_timing(model: Model) -> Model:
    """Return the model with plain rules for timeouts. Raise ``ModelMistake`` if that would change its other rules."""
    cls = type(model)
    if is_mentioned(cls, EARLY_TIMEOUTS) or is_mentioned(cls, EARLY_TIMEOUTS_LEFT):
        problem = f"a proof for every n is about any timing, but a method of {cls.__name__} reads {EARLY_TIMEOUTS}"
        raise ModelMistake(problem, "leave that parameter to @timeout", class_position(cls))
    if leader_limit(model) is not None:
        model = copy_model(model, parameters={LEADER_WITHIN: UNLIMITED})
    return with_early_timeouts(model, ANY_TIMING)


def prove_under_any_timing(request: Request, prove: Callable[[Request], Run]) -> Run:
    names = request.properties
    if names and leader_limit(request.model) is not None:
        names = tuple(name for name in names if normalize_property_name(name) != normalize_property_name(LEADER_WITHIN))
        if not names:
            return all_unknown(request, EVERY_N, Stop(Cause.UNSUPPORTED, _IGNORES_TIMING))

    result = prove(request.about(without_timing(request.model)).for_properties(names))
    refuted = [verdict.property for verdict in result.verdicts if verdict.outcome is Outcome.VIOLATED]

    model = request.model
    if isinstance(budget_of(model), UnstatedBudget):
        model = with_early_timeouts(model, FALLBACK_BUDGET)
    small = SmallInstances(request.about(model))
    timed = small.counterexamples(refuted)

    def with_timing(verdict: Verdict) -> Verdict:
        if verdict.property in timed:
            return timed[verdict.property]
        if verdict.property in refuted:
            # A suite may skip what is unsupported, but never an invariant whose proof has failed.
            cause = Cause.UNSUPPORTED if verdict.property in request.selection.temporal_names else Cause.INCONCLUSIVE
            unknown = verdict.as_unknown(Stop(cause, _why_unproved(verdict, small, model)), keeps_trace=False)
            return replace(unknown, position=verdict.position)  # where it is violated under any timing
        return verdict

    parameters = {name: value for name, value in result.parameters.items() if name != EARLY_TIMEOUTS}
    return replace(
        result, model=request.model, parameters=parameters, verdicts=tuple(map(with_timing, result.verdicts))
    )


def _why_unproved(violation: Verdict, small: SmallInstances, model: Model) -> str:
    """Explain a violation without timing. ``small`` has searched ``model``, which has timing, and found none."""
    assert violation.trace is not None
    n = violation.trace.model.parameters["n"]
    untimed = "is violated if timeouts may expire at any time"
    timed = small.confirmation(n, violation.property)
    if timed is None or not _is_saved_by_timing(violation, timed):
        return f"with n={n}, this {untimed}, and {_IGNORES_TIMING}"

    timing = "with its durations" if has_durations(type(model)) else f"with {EARLY_TIMEOUTS}={shown_budget(model)}"
    evidence = f"for n={n}, this holds{timed.qualifier} {timing}, but {untimed}"
    return f"the algorithm relies on timing: {evidence}. {_IGNORES_TIMING.capitalize()}"


def _is_saved_by_timing(violation: Verdict, timed: Verdict) -> bool:
    """Return False if the property may hold with timing only because nothing happens, or the search ends at a bound."""
    return not timed.vacuous and not (violation.beyond and timed.horizon)
