"""Finds out whether a proof is due to the end of the default stall.

Silent runs (``situations.py``) tell the length of a plain count in a model of any size, but follow one schedule. So the
search is repeated with twice the stall while a number takes new values; in a small model, while anything does.
"""

from dataclasses import replace

from conclave.base.deadline import GaveUp, Interrupted, time_limit
from conclave.base.errors import ModelMistake
from conclave.checking.asking.follow_up import Ask, follow_up
from conclave.checking.questions import with_more_patience
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.forecast import Budget
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, StallTest, Verdict

_MAX_STATES = 500_000
_FEW_STATES = 100_000
"""Twice the stall has about five times the states, so a larger search is not repeated."""
_MAX_DOUBLINGS = 4
"""A count that decides nothing, such as a statistic, takes new values with every stall."""


def rests_on_stall(verdict: Verdict) -> bool:
    return verdict.is_proof and verdict.extent.method is not Method.EVERY_N


def with_longer_stall(request: Request, result: Run, ask: Ask) -> Model | None:
    """Return the model with the stall that the check needs, unless it has that. Raise ``GaveUp`` if that stays open."""
    names = [verdict.property for verdict in result.verdicts if rests_on_stall(verdict)]
    if request.selection.names.isdisjoint(names):
        return None
    if _test_of(result) is None:
        result = _search(request, result.model, [NO_MODEL_ERROR.name], ask, _MAX_STATES)
    test = _test_of(result)
    if test is not None and test.missing:
        return with_more_patience(result.model, test.missing)

    most = _MAX_STATES if result.violated else None  # a user with a counterexample should not wait long
    earlier = StallTest(0, 0, 0, may_count=True)
    for _ in range(_MAX_DOUBLINGS):
        if test is None or not test.may_count or result.figures is None:
            break
        is_counting = test.extremes > earlier.extremes
        if not is_counting and (test.situations <= earlier.situations or result.figures.states > _FEW_STATES):
            break
        timing = timing_of(result.model)
        try:
            doubled = with_more_patience(result.model, timing.longest_stall * timing.resolution)
            result = _search(request, doubled, names, ask, most if is_counting else _MAX_STATES)
        except ModelMistake:  # its links may be too long to compile
            break
        if any(v.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR) and v.overflow is None for v in result.verdicts):
            return result.model
        if is_counting and not result.is_complete and all(v.overflow is None for v in result.verdicts):
            raise GaveUp("a longer stall has too many states")
        earlier = test
        test = _test_of(result)
    return None


def _search(request: Request, model: Model, names: list[str], ask: Ask, max_states: int | None) -> Run:
    question = replace(follow_up(request, model, names, max_states), budget=Budget(has_many_states=True))
    with time_limit(request.deadline):
        found = ask(question, EXPLORER)
    request.deadline.check_time()
    if found.interrupted:
        raise Interrupted("interrupted")
    return found


def _test_of(result: Run) -> StallTest | None:
    return next((verdict.stall_test for verdict in result.verdicts if verdict.stall_test is not None), None)
