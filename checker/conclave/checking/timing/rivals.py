"""Checks the invariants of a synchronous model with competing candidates, too, if its algorithm needs no timing.

A violation replaces the verdict. A *holds* keeps its scope and its states, and a note says what else was covered.
"""

from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import GaveUp, Interrupted, OutOfTime, time_limit
from conclave.base.errors import UsageError
from conclave.checking.asking.follow_up import Ask, as_sample, as_search, follow_up, with_sizes_of
from conclave.checking.verdicts.unknown import remedy_for
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.language.timeouts.rivals import present_timing, rival_timing
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld
from conclave.semantics.traces.trace_text import join_with_and

_MAX_STATES = 500_000
"""Under a second, which a synchronous model with many nodes loses in every check, as in ``benchmarks.default``."""


def check_with_rivals(request: Request, result: Run, ask: Ask) -> Run:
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
    question = follow_up(request, with_sizes_of(result.model, rivals), names, _MAX_STATES)
    try:
        if result.interrupted:
            raise Interrupted("interrupted")
        found = _search(replace(question, on_progress=request.on_progress, budget=request.budget), ask)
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


def _search(request: Request, ask: Ask) -> Run:
    """Explore, and sample if that does not end. Raise ``GaveUp`` if not even the sample is taken."""
    with suppress(OutOfTime):
        found = _ask_in_time(as_search(request), EXPLORER, ask)
        if found.holds or _failures(found):
            return found
        request = replace(request, model=with_sizes_of(found.model, request.model))
    return _ask_in_time(as_sample(request), SIMULATE, ask)


def _ask_in_time(request: Request, engine: str, ask: Ask) -> Run:
    deadline = request.deadline
    deadline.check_time()
    with time_limit(deadline):
        found = ask(request, engine)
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
