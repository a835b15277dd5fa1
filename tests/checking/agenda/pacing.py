"""Lets a test choose the attempts of a check, and stand in for the work of the user's question."""

from unittest.mock import patch

from conclave.base.deadline import check_deadlines
from conclave.base.work import Unit, tally
from conclave.checking.agenda import table
from conclave.checking.agenda.table import Attempt
from conclave.semantics.requests.progress import Progress
from conclave.verdicts.evidence import THE_MODEL

_MILLISECOND = Unit("millisecond of a test", 1_000_000)


def only(*attempts):
    return patch.object(table, "ATTEMPTS", attempts)


def guess(search, **fields) -> Attempt:
    """Return a row that applies to every request, and begins as early as any can."""
    return Attempt("a guess", search, THE_MODEL, lambda _: True, start=0, share=lambda _: 1.0)._replace(**fields)


def work(request, seconds: float = 0.05) -> None:
    """Count so many nominal seconds, and report a milestone."""
    tally(_MILLISECOND, round(1000 * seconds))
    request.report_progress(Progress(""))
    check_deadlines()
