"""Checks the invariants of a synchronous model with competing candidates, too, if its algorithm needs no timing.

A violation replaces the verdict. A *holds* keeps its scope and its states, and a note says what else was covered.
"""

from contextlib import suppress
from dataclasses import replace
from functools import partial

from conclave.base.deadline import GaveUp, Interrupted, OutOfTime, time_limit
from conclave.base.errors import UsageError
from conclave.checking.asking.background import Background
from conclave.checking.asking.follow_up import Ask, as_sample, as_search, follow_up, with_sizes_of
from conclave.checking.asking.unknown import remedy_for
from conclave.language.data.sizes import open_sizes
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.language.timeouts.rivals import present_timing, rival_timing
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld
from conclave.semantics.traces.trace_text import join_with_and

_MAX_STATES = 500_000
"""With more, a model with many nodes loses more time in every check: see Paxos in ``python -m benchmarks --brief``.

The search is not skipped if it cannot end, since its first levels have violations that are too rare for the sample.
"""


def start_rivals(request: Request, ask: Ask, background: Background) -> None:
    """Search beside the first question. Only open sizes would have to wait for its answer."""
    rivals = _with_rivals(request.model)
    if rivals is not None and not open_sizes(rivals):
        background.start_search(follow_up(request, rivals, _invariants(request), _MAX_STATES), partial(_search, ask))


def check_with_rivals(request: Request, result: Run, ask: Ask, background: Background) -> Run:
    model = request.model
    rivals = _with_rivals(model)
    names = [v.property for v in result.verdicts if v.is_proof and v.property in _invariants(request)]
    if not names or rivals is None:
        return result

    competing = f"competing candidates ({_timing(rivals)})"
    question = follow_up(request, with_sizes_of(result.model, rivals), names, _MAX_STATES)
    question = replace(question, on_progress=request.on_progress, budget=request.budget)
    try:
        if result.interrupted:
            raise Interrupted("interrupted")
        found = background.search(question, partial(_search, ask))
        if found.figures is not None:  # in the background, a violation of another invariant may have ended the work
            found = _sample_unless_decided(question, found, ask)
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


def _with_rivals(model: Model) -> Model | None:
    with suppress(UsageError):  # a subclass may rule these values out
        return type(model)(**{**model.parameters, **rival_timing(model)})
    return None


def _invariants(request: Request) -> list[str]:
    always = (prop for prop in request.selection.states if prop.scope is Scope.ALWAYS and not prop.is_witness)
    return [NO_MODEL_ERROR.name, *(prop.name for prop in always)]


def _search(ask: Ask, request: Request, engine: str) -> Run:
    """Explore, and sample if that does not end. Raise ``GaveUp`` if not even the sample is taken."""
    try:
        explored = _ask_in_time(as_search(request), engine, ask)
    except OutOfTime:
        return _ask_in_time(as_sample(request), SIMULATE, ask)
    return _sample_unless_decided(request, explored, ask)


def _sample_unless_decided(request: Request, explored: Run, ask: Ask) -> Run:
    if explored.holds or _failures(explored):
        return explored
    sized = replace(request, model=with_sizes_of(explored.model, request.model))
    return _ask_in_time(as_sample(sized), SIMULATE, ask)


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
