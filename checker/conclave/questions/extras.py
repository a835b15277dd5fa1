"""Adds extras to a finished result, which stays as it is if they fail (``base/extras.py``)."""

from collections.abc import Callable
from dataclasses import replace

from conclave.base import budgets
from conclave.base.deadline import ENDINGS, Deadline
from conclave.base.errors import InternalError
from conclave.base.extras import extra
from conclave.questions.ledger import cut_short
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Verdict


def with_extra(part: str, add: Callable[[Run], Run], request: Request, result: Run, is_timed: bool = True) -> Run:
    """Return ``add(result)``, or else ``result`` if a bug, the time, the memory or the user ends that work.

    is_timed: False if the work limits each of its parts itself.
    """
    limit = Deadline(with_overtime(request.deadline).remaining) if is_timed else Deadline()
    with extra(part, limit):
        try:
            added = without_new_proofs(result, add(result))
        except ENDINGS as ending:
            added = cut_short(request, result, ending)
        # Work that handles Ctrl-C takes the alarm for one.
        return replace(added, interrupted=result.interrupted) if limit.is_over else added
    return result


def without_new_proofs(known: Run, revised: Run) -> Run:
    """Return what untrusted code has made of a result. Raise ``InternalError`` if it claims a proof that was none."""
    claims = [_claim(verdict) for verdict in known.verdicts if verdict.is_proof]
    for verdict in revised.verdicts:
        if verdict.is_proof and _claim(verdict) not in claims:
            raise InternalError(f"an explanation has changed the verdict on {verdict.property}")
    return revised


def _claim(proof: Verdict) -> tuple[object, ...]:
    return proof.property, proof.scope, proof.bounded_by, proof.limits, proof.assumptions, proof.vacuous


def with_overtime(deadline: Deadline) -> Deadline:
    """Return the end of the time for all extras of a check together."""
    if deadline.seconds is None:
        return Deadline()
    return Deadline(deadline.seconds + budgets.ADVICE_OVERTIME_SECONDS, deadline.started)
