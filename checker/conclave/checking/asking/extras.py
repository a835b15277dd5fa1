"""Adds extras to a finished result, which stays as it is if they fail (``base/extras.py``)."""

from collections.abc import Callable
from dataclasses import replace

from conclave.base.deadline import ENDINGS, Deadline
from conclave.base.extras import extra
from conclave.checking import budgets
from conclave.checking.asking.findings import cut_short
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run


def with_extra(part: str, add: Callable[[Run], Run], request: Request, result: Run, is_timed: bool = True) -> Run:
    """Return ``add(result)``, or else ``result`` if a bug, the time, the memory or the user ends that work.

    is_timed: False if the work limits each of its parts itself.
    """
    limit = Deadline(with_overtime(request.deadline).remaining) if is_timed else Deadline()
    with extra(part, limit):
        try:
            added = add(result)
        except ENDINGS as ending:
            added = cut_short(request, result, ending)
        # Work that handles Ctrl-C takes the alarm for one.
        return replace(added, interrupted=result.interrupted) if limit.is_over else added
    return result


def with_overtime(deadline: Deadline) -> Deadline:
    """Return the end of the time for all extras of a check together."""
    if deadline.seconds is None:
        return Deadline()
    return Deadline(deadline.seconds + budgets.ADVICE_OVERTIME_SECONDS, deadline.started)
