"""Decides which verdicts of an engine are tested beyond the horizon, and what follows if that fails or has no time."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause, Deadline, GaveUp, interruptible
from conclave.base.stack import call_on_large_stack
from conclave.checking.beyond.errands import census_of
from conclave.checking.beyond.scout import Scouts
from conclave.checking.beyond.sending import report_on_copy, send_on_walks
from conclave.checking.verdicts.unknown import remedy_for, with_memory_note
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.notes import CertificateNote
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld

if TYPE_CHECKING:
    from conclave.checking.beyond.counting import Counted

_GRACE_SECONDS = 2.0
"""Time for looking beyond the horizon if an engine has used up the time limit on other properties."""


def revise_beyond_horizon(request: Request, result: Run, scouts: Scouts | None = None) -> Run:
    with scouts or Scouts(request) as own:
        return _without_refuted_certificates(result, _look_beyond(request, result, own))


def _look_beyond(request: Request, result: Run, scouts: Scouts) -> Run:
    """Test what holds up to the horizon on runs beyond it. Only a model with rules of its own can be lifted."""
    if request.is_bounded or not Traits.of(result.model).has_editable_rules:
        return result
    names = [verdict.property for verdict in result.verdicts if _ends_at_horizon(verdict)]
    temporal = {prop.name for prop, _ in request.selection.temporal}
    names += [v.property for v in result.verdicts if v.cause is Cause.UNBOUNDED and v.property in temporal]
    names = [name for name in names if name not in result.looked_beyond]
    if not names:
        return result
    result = replace(result, looked_beyond=result.looked_beyond.union(names))

    from conclave.checking.beyond.look import look_beyond

    counted = call_on_large_stack(lambda: _check_counted(request, result, names, scouts))
    result = replace(result, interrupted=result.interrupted or counted.is_interrupted)
    result = replace(
        result, is_cut_short=result.is_cut_short or counted.is_cut_short or request.deadline.remaining == 0
    )
    if counted.lacked_memory:
        result = with_memory_note(result, request, "the search beyond the horizon")
    remaining = 0.0 if result.interrupted else request.deadline.remaining
    limit = Deadline(None if remaining is None else remaining + _GRACE_SECONDS)
    try:
        with interruptible(limit):
            return call_on_large_stack(lambda: look_beyond(result, names, counted, scouts))
    except GaveUp as problem:
        reason = f"no violation up to the horizon, but the runs beyond it did not finish; {remedy_for(problem.cause)}"
        stop = Stop(problem.cause, reason)
        result = withheld(result, stop, lambda verdict: verdict.property in names and verdict.outcome is Outcome.HOLDS)
        return replace(result, interrupted=result.interrupted or limit.is_interrupted)


def _check_counted(request: Request, result: Run, names: list[str], scouts: Scouts) -> Counted:
    from conclave.checking.beyond.counting import Counted, counted_copy
    from conclave.checking.beyond.look import sample_for

    figures = result.figures
    is_infinite = any(verdict.cause is Cause.UNBOUNDED for verdict in result.verdicts)
    states = figures.states if figures is not None and (figures.complete or is_infinite) else None
    unknown = [v.property for v in result.verdicts if v.property in names and v.outcome is Outcome.UNKNOWN]
    census = census_of(result.model, names, states, unknown, is_infinite)
    scouts.set_paused(False)
    if not scouts.counted.is_on(census):
        scouts.counted.stop()
    if result.interrupted or request.deadline.remaining == 0:
        return Counted()

    copy = counted_copy(request, result.model, census)
    if copy is None:
        return Counted()

    send_on_walks(scouts, result.model, sample_for(result, names, copy.blank.ranges, copy.may_cover))
    try:
        return report_on_copy(scouts, request) or copy.check(request)
    except GaveUp as problem:
        return replace(copy.blank, is_interrupted=problem.cause is Cause.INTERRUPT, is_cut_short=True)


def _without_refuted_certificates(bounded: Run, result: Run) -> Run:
    """Delete a certificate that the engine has just written, if a run beyond the horizon overturns its verdict."""
    for proved, final in zip(bounded.verdicts, result.verdicts, strict=True):
        path = proved.certificate
        is_untested = final.cause not in (None, Cause.HORIZON)  # the runs beyond the horizon did not finish
        if path is None or final.certificate is not None or is_untested:
            continue
        if path.is_file() and not path.is_symlink():  # the user may have named a stream
            path.unlink()
        notes = [note for note in result.notes if not (isinstance(note, CertificateNote) and note.path == path)]
        notes.append(f"no certificate is kept: {final.property} is proved only with --bounded")
        result = replace(result, notes=tuple(notes))
    return result


def _ends_at_horizon(verdict: Verdict) -> bool:
    """Return whether a property holds up to the horizon, or is unknown because runs reach a ``within`` in vain."""
    if verdict.cause is Cause.HORIZON and verdict.trace is not None:
        return any(limit.kind is LimitKind.WITHIN for limit in verdict.limits)
    return verdict.outcome is Outcome.HOLDS and bool(verdict.horizon) and not verdict.has_witness
