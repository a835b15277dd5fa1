"""Checks the invariants of a synchronous model with competing candidates, too, if its algorithm needs no timing.

A violation replaces the verdict. A *holds* keeps its scope and its states, and a note says what else was covered.
"""

from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Deadline, GaveUp, Interrupted, OutOfTime, time_limit
from conclave.base.errors import UsageError
from conclave.checking.timing.more_early_timeouts import GRACE_SECONDS, SAMPLED_RUNS, SEARCH_SHARE, Check
from conclave.checking.verdicts.unknown import remedy_for
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.language.timeouts.rivals import present_timing, rival_timing
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld
from conclave.semantics.traces.trace_text import join_with_and

_MAX_STATES = 500_000


def check_with_rivals(request: Request, result: Run, check: Check) -> Run:
    model = request.model
    invariants = {prop.name for prop in request.selection.states if prop.scope is Scope.ALWAYS and not prop.is_witness}
    invariants.add(NO_MODEL_ERROR.name)
    names = [verdict.property for verdict in result.verdicts if verdict.is_proof and verdict.property in invariants]
    if not names:
        return result
    try:
        rivals = type(model)(**{**model.parameters, **rival_timing(model)})
    except UsageError:  # a subclass rules these values out
        return result

    competing = f"competing candidates ({_timing(rivals)})"
    quiet = replace(request, on_verdict=None, on_partial_result=None, options={}, max_states=_MAX_STATES)
    try:
        if result.interrupted:
            raise Interrupted("interrupted")
        found = _search(replace(quiet, model=rivals, properties=names), check)
    except GaveUp as problem:
        reason = f"{competing} were not tried; {remedy_for(problem.cause)}, or write {_timing(model)}"
        result = replace(result, interrupted=isinstance(problem, Interrupted))
        return withheld(result, Stop(problem.cause, reason), lambda verdict: verdict.property in names)

    failures = _failures(found)
    if failures:
        effect = f"violate {join_with_and(found.violated)}" if found.violated else "lead to the model error"
        note = f"{competing} {effect}; {_timing(model)} stops checking such runs"
    elif found.holds:
        note = f"with {competing}, the invariants hold too"
        note += ", up to the horizon" if any(verdict.horizon for verdict in found.verdicts) else ""
    elif _has_error(found):
        note = f"{competing} are not covered: they lead to a model error, which that parameter shows"
    else:
        note = f"{competing} were only sampled for the invariants; give that parameter to check all such runs"
    verdicts = {verdict.property: verdict for verdict in result.verdicts} | failures
    is_cut_short = result.is_cut_short or not (found.holds or failures)
    return replace(result, verdicts=tuple(verdicts.values()), notes=(*result.notes, note), is_cut_short=is_cut_short)


def _search(request: Request, check: Check) -> Run:
    """Explore, and sample if that does not end. Raise ``GaveUp`` if not even the sample is taken."""
    remaining = request.deadline.remaining
    with suppress(OutOfTime):
        found = _ask(request, EXPLORER, None if remaining is None else SEARCH_SHARE * remaining, check)
        if found.holds or _failures(found):
            return found

    remaining = request.deadline.remaining
    sample = replace(request, options={RUNS.name: SAMPLED_RUNS})
    return _ask(sample, SIMULATE, None if remaining is None else remaining + GRACE_SECONDS, check)


def _ask(request: Request, engine: str, seconds: float | None, check: Check) -> Run:
    deadline = Deadline(seconds)
    deadline.check_time()
    with time_limit(deadline):
        found = check(replace(request, deadline=deadline), engine)
    if not _failures(found):
        deadline.check_time()
        if found.interrupted:
            raise Interrupted("interrupted")
    return found


def _failures(result: Run) -> dict[str, Verdict]:
    """A failed assertion counts. An overflow does not, since the sizes were chosen for synchronous runs."""
    errors = (verdict for verdict in result.verdicts if verdict.outcome is Outcome.MODEL_ERROR)
    return result.violated | {verdict.property: verdict for verdict in errors if verdict.overflow is None}


def _has_error(result: Run) -> bool:
    return any(verdict.outcome is Outcome.MODEL_ERROR for verdict in result.verdicts)


def _timing(model: Model) -> str:
    return " ".join(f"{name}={model.declared_parameters[name].show(value)}" for name, value in present_timing(model))
