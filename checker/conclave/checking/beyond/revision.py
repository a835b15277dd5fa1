"""Decides which verdicts of an engine are tested beyond the horizon, and what follows if that fails or has no time."""

from dataclasses import replace

from conclave.base.deadline import Cause, Deadline, GaveUp, interruptible
from conclave.base.stack import call_on_large_stack
from conclave.checking.verdicts.unknown import remedy_for
from conclave.runs.limits import LimitKind
from conclave.runs.request import Request
from conclave.runs.subject import subject_of
from conclave.runs.verdict import Outcome, Run, Verdict

_GRACE_SECONDS = 2.0
"""Time for looking beyond the horizon if an engine has used up the time limit on other properties."""


def revise_beyond_horizon(request: Request, result: Run) -> Run:
    return _without_refuted_certificates(result, _look_beyond(request, result))


def _look_beyond(request: Request, result: Run) -> Run:
    """Test what holds up to the horizon on runs beyond it. Only a model with rules of its own can be lifted."""
    if request.is_bounded or not subject_of(result.model).has_editable_rules:
        return result
    names = [verdict.property for verdict in result.verdicts if _ends_at_horizon(verdict)]
    temporal = {prop.name for prop, _ in request.selection.temporal}
    names += [v.property for v in result.verdicts if v.cause is Cause.UNBOUNDED and v.property in temporal]
    names = [name for name in names if name not in result.looked_beyond]
    if not names:
        return result
    result = replace(result, looked_beyond=result.looked_beyond.union(names))

    from conclave.checking.beyond.counting import check_counted
    from conclave.checking.beyond.look import look_beyond

    counted = call_on_large_stack(lambda: check_counted(request, result, names))
    result = replace(result, interrupted=result.interrupted or counted.is_interrupted)
    remaining = 0.0 if result.interrupted else request.deadline.remaining
    limit = Deadline(None if remaining is None else remaining + _GRACE_SECONDS)
    try:
        with interruptible(limit):
            return call_on_large_stack(lambda: look_beyond(result, names, counted))
    except GaveUp as problem:
        reason = f"no violation up to the horizon, but the runs beyond it did not finish; {remedy_for(problem.cause)}"
        verdicts = tuple(
            replace(v, outcome=Outcome.UNKNOWN, cause=problem.cause, reason=reason, vacuous=None)
            if v.property in names and v.outcome is Outcome.HOLDS
            else v
            for v in result.verdicts
        )
        return replace(result, verdicts=verdicts, interrupted=result.interrupted or limit.is_interrupted)


def _without_refuted_certificates(bounded: Run, result: Run) -> Run:
    """Delete a certificate that the engine has just written, if a run beyond the horizon overturns its verdict."""
    for proved, final in zip(bounded.verdicts, result.verdicts, strict=True):
        path = proved.certificate
        if path is None or final.certificate is not None:
            continue
        if path.is_file() and not path.is_symlink():  # the user may have named a stream
            path.unlink()
        notes = [note for note in result.notes if not note.endswith(str(path))]
        notes.append(f"no certificate is kept: {final.property} is proved only with --bounded")
        result = replace(result, notes=tuple(notes))
    return result


def _ends_at_horizon(verdict: Verdict) -> bool:
    """Return whether a property holds up to the horizon, or is unknown because runs reach a ``within`` in vain."""
    if verdict.cause is Cause.HORIZON and verdict.trace is not None:
        return any(limit.kind is LimitKind.WITHIN for limit in verdict.limits)
    return verdict.outcome is Outcome.HOLDS and bool(verdict.horizon) and not verdict.has_witness
