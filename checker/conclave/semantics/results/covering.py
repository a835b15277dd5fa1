"""Decides whether an engine's answer covers the question that was asked about a model."""

from collections.abc import Iterable, Iterator, Sequence

from conclave.base.deadline import Cause
from conclave.base.text import Summarized
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.assumptions import AssumptionKind
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import USE_EXPLORER, Outcome, Stop, Verdict


def find_gap(limits: Iterable[Limit], known: Sequence[Verdict] = ()) -> Limit | None:
    """Return a limit that keeps a proof from being about the model, or None if the proof covers the question.

    known: all that is known about the same configuration, from any engine.

    The model's own bounds are part of the question. A model error has a verdict of its own, so a proof may leave out
    the runs that end in one, until such a run is known. Every other limit must be shown to leave out no run.
    """
    errors = [verdict for verdict in known if verdict.outcome is Outcome.MODEL_ERROR]
    for limit in limits:
        if limit.is_of_engine:
            return limit
        if limit.kind is LimitKind.OPEN_SIZE and not any(map(_shows_that_sizes_suffice, known)):
            return limit
        if limit.kind in (LimitKind.CAPACITY, LimitKind.MODEL_ERRORS) and errors:
            return limit
    return None


def covers(verdict: Verdict, known: Sequence[Verdict] = ()) -> bool:
    """Return whether a verdict decides its property. One with a run does: no limit takes that run away."""
    if verdict.outcome is Outcome.UNKNOWN:
        return False
    return verdict.trace is not None or find_gap(verdict.limits, known) is None


def describe_limits(verdict: Verdict, known: Sequence[Verdict]) -> Iterator[str]:
    """Yield a phrase for each limit that no other proof has lifted, unless the assumptions or the cutoffs name it."""
    for limit in verdict.limits:
        is_named = limit.kind is LimitKind.TIMING or (verdict.is_proof and limit.kind is not LimitKind.MODEL_ERRORS)
        if not is_named and not (verdict.is_proof and is_lifted(limit, verdict, known)):
            bound = Summarized(f"up to the horizon: {limit.text}", f"only while {limit.text}")
            yield bound if limit.is_horizon else f"only {limit.text}"


def shared_cutoffs(verdicts: Iterable[Verdict]) -> tuple[Cutoff, ...]:
    """Return the limits within which all of the proofs hold. Of two values for one limit, that is the lower."""
    found = [(cutoff, _reach(verdict, cutoff)) for verdict in verdicts for cutoff in verdict.bounded_by]
    lowest = {cutoff.kind: min(reach for other, reach in found if other.kind is cutoff.kind) for cutoff, _ in found}
    return tuple(dict.fromkeys(cutoff for cutoff, reach in found if reach == lowest[cutoff.kind]))


def _reach(proof: Verdict, cutoff: Cutoff) -> float:
    if cutoff.kind is CutoffKind.EARLY_TIMEOUTS:
        early = (one for one in proof.assumptions if one.kind is AssumptionKind.EARLY_TIMEOUTS)
        return min(one.covered for one in early if one.covered is not None)
    return proof.widening if cutoff.can_be_widened else 1


def is_lifted(limit: Limit, proof: Verdict, known: Sequence[Verdict]) -> bool:
    """Return whether another proof shows that a limit leaves out no run."""
    if limit.is_horizon:
        return proof.is_proved_beyond
    if not limit.excludes_errors or limit.is_of_engine:
        return False
    # No run is left out if none of the same runs has a model error.
    error_free = filter(_shows_that_sizes_suffice, known)
    return any(one.extent.setting == proof.extent.setting and {*one.limits} <= {*proof.limits} for one in error_free)


def withdraw_uncovered(verdicts: Sequence[Verdict]) -> tuple[Verdict, ...]:
    """Return the verdicts on one configuration, with "unknown" in place of each that does not cover its question."""
    return tuple(_withdraw_if_uncovered(verdict, verdicts) for verdict in verdicts)


def _withdraw_if_uncovered(verdict: Verdict, known: Sequence[Verdict]) -> Verdict:
    gap = find_gap(verdict.limits, known)
    if gap is None or verdict.outcome is Outcome.UNKNOWN or verdict.trace is not None:
        return verdict

    runs = f"runs in which {gap.text}" if gap.is_horizon else gap.text
    reason = with_remedies(f"the proof covers only {runs}, and the model may have others", USE_EXPLORER)
    cause = Cause.HORIZON if gap.is_horizon else Cause.INCONCLUSIVE
    return verdict.as_unknown(Stop(cause, reason))


def _shows_that_sizes_suffice(verdict: Verdict) -> bool:
    """An engine reports the overflow of an open size as a model error, so none overflows if there is no such error."""
    is_proved = verdict.property == NO_MODEL_ERROR.name and verdict.outcome is Outcome.HOLDS
    return is_proved and not any(limit.excludes_errors or limit.is_of_engine for limit in verdict.limits)
