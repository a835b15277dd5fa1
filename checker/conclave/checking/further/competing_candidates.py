"""Checks the invariants of a synchronous model with competing candidates, too, if its algorithm needs no timing.

A violation replaces the verdict. A *holds* keeps its scope and its states, and a note says what else was covered.
"""

from collections.abc import Iterator
from contextlib import suppress
from functools import partial

from conclave.base import budgets
from conclave.base.deadline import Cause, GaveUp, Interrupted
from conclave.base.errors import UsageError
from conclave.base.text import Summarized
from conclave.language.data.sizes import open_sizes
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.language.timeouts.competition import competing_timing, present_timing
from conclave.questions.follow_up import follow_up, with_limits_of
from conclave.questions.ledger import report_finding
from conclave.questions.search import Check, obstacle_of, sample_unless_decided, search_or_sample
from conclave.questions.unknown import remedy_for
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N, SIMULATE
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import Run, Stop
from conclave.semantics.traces.trace_text import join_with_and
from conclave.verdicts.decision import carries_over
from conclave.verdicts.evidence import (
    Carries,
    CutShort,
    Doubt,
    Evidence,
    RelatedModel,
)

_FEW_NODES = 3
"""Beside a proof for every n, which ignores the given number."""


def start_competing_candidates(check: Check) -> None:
    """Let a worker run ahead. Only open sizes would have to wait for its answer."""
    variant = _with_competition(check)
    if variant is not None and not open_sizes(variant.model) and check.engine != SIMULATE:
        question = follow_up(check.request, variant.model, _invariants(check.request), budgets.COMPETITION_STATES)
        check.ahead.start_search(question, partial(search_or_sample, check.ask))


def competing_candidates(check: Check) -> Iterator[Evidence]:
    request = check.request
    variant = _with_competition(check)
    names = [proof.property for proof in check.proofs if proof.property in _invariants(request)]
    if not names or variant is None:
        return

    competing = f"competing candidates ({_timing(variant.model)})"
    try:
        found = _search(check, variant.model, names)
    except GaveUp as problem:
        yield from _untried(check, names, competing, problem.cause)
        return

    yield from variant.answers(found)
    if any(map(carries_over, variant.answers(found))):
        effect = f"violate {join_with_and(found.refuted)}" if found.refuted else "lead to the model error"
        yield f"{competing} {effect}; {_timing(request.model)} stops checking such runs"
    elif found.has_only_proofs:
        limit = ", up to the horizon" if any(verdict.horizon for verdict in found.verdicts) else ""
        yield DetailNote(f"with {competing}, the invariants hold too{limit}")
    elif cause := obstacle_of(found):
        yield from _untried(check, names, competing, cause)
    elif any(verdict.overflow for verdict in found.verdicts):
        yield f"{competing} are not covered: they lead to a model error, which that parameter shows"
    else:
        note = f"{competing} were only sampled for the invariants; give that parameter to check all such runs"
        yield Summarized(note, f"{competing} were only sampled")
        if request.deadline.seconds is not None:
            yield CutShort()


def _search(check: Check, model: Model, names: list[str]) -> Run:
    """Raise ``GaveUp`` after an interrupt, or if the worker does not answer in time."""
    request = check.request
    if check.result.interrupted:
        raise Interrupted("interrupted")
    question = follow_up(request, with_limits_of(check.result.model, model), names, budgets.COMPETITION_STATES)
    report = partial(report_finding, request)
    question = question.with_tactics(history=request.tactics.history)
    question = question.with_listener(on_verdict=report, on_progress=request.listener.on_progress)
    found = check.ahead.search(question, partial(search_or_sample, check.ask))
    # In a worker, a violation of another invariant may have ended the work.
    return found if found.figures is None else sample_unless_decided(check.ask, question, found)


def _untried(check: Check, names: list[str], competing: str, cause: Cause) -> Iterator[Evidence]:
    reason = with_remedies(f"{competing} were not tried", remedy_for(cause), f"write {_timing(check.request.model)}")
    yield Doubt(names, Stop(cause, reason))
    yield CutShort(cause is Cause.INTERRUPT)


def _with_competition(check: Check) -> RelatedModel | None:
    model = check.request.model
    nodes = {"n": _FEW_NODES} if check.engine == EVERY_N else {}
    with suppress(UsageError):  # a subclass may rule these values out
        variant = copy_model(model, parameters=competing_timing(model) | nodes, fixes_parameters=True)
        return RelatedModel(variant, Carries.RUNS)
    return None


def _invariants(request: Request) -> list[str]:
    always = (prop for prop in request.selection.states if prop.scope is Scope.ALWAYS and not prop.is_witness)
    return [NO_MODEL_ERROR.name, *(prop.name for prop in always)]


def _timing(model: Model) -> str:
    return " ".join(f"{name}={model.declared_parameters[name].show(value)}" for name, value in present_timing(model))
