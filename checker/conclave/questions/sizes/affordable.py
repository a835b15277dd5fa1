"""How large a search may get if it follows a number to a distant end. A larger one gives that number a bound."""

from conclave.base import budgets
from conclave.questions.time_method import time_method
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run

MAX_CAPACITY = 128
"""The largest capacity of a queue, bag or link."""


def affordable_states(has_zones: bool) -> int:
    return budgets.AFFORDABLE_ZONES if has_zones else budgets.AFFORDABLE_STATES


def affordable(request: Request) -> Request:
    """Return the request with that limit on its states, unless it has one."""
    return request.with_tactics(
        max_states=request.tactics.max_states or affordable_states(time_method(request).is_by_zones)
    )


def is_too_deep(bounded: Run, doubled: Run, factor: float) -> bool:
    """Return whether ``factor`` times a bound needs too many levels, given searches with the bound and its double."""
    assert bounded.figures is not None and doubled.figures is not None
    return factor * (doubled.figures.depth - bounded.figures.depth) > budgets.AFFORDABLE_DEPTH


def is_unaffordable(found: Run) -> bool:
    """Return whether a search has stopped at that limit, without a model error to show for it."""
    figures = found.figures
    if figures is None or figures.complete or found.interrupted:
        return False
    has_error = any(verdict.outcome is Outcome.MODEL_ERROR for verdict in found.verdicts)
    return not has_error and figures.states >= affordable_states(figures.has_zones)
