"""Checks safety with more early timeouts than the one that an unstated budget gives the engines.

Any timing is tried first. If that has too many states, a bound is covered, and runs with more are sampled. Counts limit
these searches, not the clock, so their results are the same on every machine.
"""

from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause, GaveUp, time_limit
from conclave.checking.verdicts.unknown import remedy_for
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import UnstatedBudget, budget_of, with_early_timeouts
from conclave.runs.engine_names import EXPLORER, SIMULATE
from conclave.runs.request import Request
from conclave.runs.scope_text import Method
from conclave.runs.simulation_options import RUNS
from conclave.runs.verdict import Outcome, Run, Stop, Verdict, withheld

FALLBACK_BUDGET = 3
"""The early timeouts that are covered if any number is too many: each of three nodes may time out once."""

_MAX_STATES = 1_000_000
_MIN_GROWTH = 4
"""More early timeouts multiply the states at least by about this much, so a large search is not repeated with them."""
_RUNS = 2_000

Check = Callable[[Request, str], Run]


def check_more_early_timeouts(request: Request, result: Run, check: Check) -> tuple[Run, dict[str, int]]:
    """Return the revised result, and for each state property that still holds the budget that is covered."""
    names = _holding_state_properties(request, result)
    if not isinstance(budget_of(request.model), UnstatedBudget) or request.is_bounded or not names:
        return result, {}

    search = _Search(request, check, names)
    try:
        if result.interrupted:
            raise GaveUp("interrupted")
        with time_limit(request.deadline):
            search.run(is_small=_is_small(result))
    except GaveUp:
        search.has_stopped = True

    verdicts = tuple(search.decided.get(verdict.property, verdict) for verdict in result.verdicts)
    known = {verdict.property for verdict in verdicts}
    errors = [verdict for name, verdict in search.decided.items() if name not in known and verdict.trace is not None]
    result = replace(result, verdicts=(*errors, *verdicts))
    if search.has_stopped:
        cause = Cause.TIME if request.deadline.remaining == 0 else Cause.INTERRUPT
        reason = f"no violation with 1 early timeout, but more were not tried; {remedy_for(cause)}, or early_timeouts=1"
        result = withheld(result, Stop(cause, reason), lambda verdict: verdict.property in search.open)
    return result, search.covered


def _holding_state_properties(request: Request, result: Run) -> list[str]:
    """A proof for every n is about any timing already, and more runs cannot take a witness away."""
    names = {NO_MODEL_ERROR.name, *(prop.name for prop in request.selection.states if not prop.is_witness)}
    holding = (verdict for verdict in result.verdicts if verdict.outcome is Outcome.HOLDS)
    return [v.property for v in holding if v.property in names and v.extent.method is not Method.EVERY_N]


def _is_small(result: Run) -> bool:
    figures = result.figures
    return figures is None or (figures.complete and _MIN_GROWTH * figures.states <= _MAX_STATES)


class _Search:
    """The searches with larger budgets. ``open`` has the properties that hold so far, but not under any timing."""

    def __init__(self, request: Request, check: Check, names: Collection[str]) -> None:
        self._request = request
        self._check = check
        self.open = list(names)
        self.decided: dict[str, Verdict] = {}
        self.covered = dict.fromkeys(names, 1)
        self.has_stopped = False

    def run(self, is_small: bool) -> None:
        if is_small:
            self._ask(EXPLORER, UNLIMITED)
            self._ask(EXPLORER, FALLBACK_BUDGET)
        self._ask(SIMULATE, UNLIMITED)

    def _ask(self, engine: str, budget: int) -> None:
        if not self.open:
            return

        request = replace(
            self._request,
            model=with_early_timeouts(self._request.model, budget),
            properties=tuple(self.open),
            options={RUNS.name: _RUNS} if engine == SIMULATE else {},
            max_states=_MAX_STATES,
            on_verdict=None,
            on_partial_result=None,
        )
        found = self._check(request, engine)
        for verdict in found.verdicts:
            self._take(verdict, budget)
        if found.interrupted or request.deadline.remaining == 0:
            raise GaveUp("stopped")

    def _take(self, verdict: Verdict, budget: int) -> None:
        name = verdict.property
        # Without a bound, the links of a model may fill faster than they empty. That is no error of the algorithm.
        is_error = verdict.outcome is Outcome.MODEL_ERROR and verdict.overflow is None
        is_refuted = is_error or verdict.outcome is Outcome.VIOLATED
        if is_refuted or (verdict.outcome is Outcome.HOLDS and name in self.open):
            self.decided[name] = verdict
            self.covered[name] = budget
        if is_refuted or (verdict.outcome is Outcome.HOLDS and budget == UNLIMITED):
            with suppress(ValueError):  # a model error is reported even if it was not asked for
                self.open.remove(name)
