"""Finds out whether a proof is due to the end of the default stall.

Silent runs (``timing/situations.py``) tell the length of a plain count in any model, but follow one schedule. So the
search is repeated with twice the stall while the memory of a process holds something new; in a small model, while any
situation is new. If messages can pile up before a busy process, a timer that gets further is new, too.
"""

from dataclasses import replace
from typing import NamedTuple

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.checking.asking.follow_up import FEW_SITUATIONS, FEW_STATES_FOR_STALLS
from conclave.checking.asking.log import asking
from conclave.checking.asking.search import Check
from conclave.checking.decision import carries_over
from conclave.checking.evidence import Answer, Carries, Doubt, Evidence, Figure, Variant, if_cut_short
from conclave.checking.further.tied_outages import known_figure
from conclave.checking.questions import with_more_patience
from conclave.checking.timing.assumptions import rests_on_timing
from conclave.checking.timing.variety import has_grown, variety_in
from conclave.language.data.lifted_bounds import is_widened
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Run, StallTest, Stop
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT

_MAX_STATES = 500_000
_MAX_DOUBLINGS = 4
"""A count without a limit takes new values with every stall."""


class Restart(NamedTuple):
    """The check begins again with ``model``. The counterexamples that are ``known`` stay, even if the time ends."""

    model: Model
    known: list[Answer]


@asking("length of a stall")
def longer_stall(check: Check) -> Restart | list[Evidence]:
    """Return what is known of the present stall, unless the check needs a longer one."""
    found = check.result
    names = [proof.property for proof in check.proofs if rests_on_timing(proof)]
    if check.request.selection.names.isdisjoint(names):
        return []
    if _test_of(found) is None:
        found = check.explore(found.model, [NO_MODEL_ERROR.name], _MAX_STATES)
    test = _test_of(found)
    if test is None:
        return _untested(check, names, found)
    if test.missing:
        return _restart(with_more_patience(found.model, test.missing), check.result)
    return _double(check, names, found, test)


def _double(check: Check, names: list[str], found: Run, test: StallTest) -> Restart | list[Evidence]:
    earlier = StallTest()
    is_counting = test.extremes > 0 or test.has_backlog
    with_figure = [*names, NO_STARVED_TIMEOUT.name] if TIME_LIMIT in names else names
    for _ in range(_MAX_DOUBLINGS):
        may_grow = test.situations > earlier.situations or test.has_backlog  # other delays may hide a short backlog
        if not is_counting and not (may_grow and _is_small(check, found, test)):
            return _figure(check.result, found)
        shorter = found
        timing = timing_of(found.model)
        doubled = Variant(with_more_patience(found.model, timing.longest_stall * timing.resolution), Carries.RUNS)
        is_worth_waiting = is_counting and not check.result.violated
        try:
            found = check.explore(doubled.model, with_figure, None if is_worth_waiting else _MAX_STATES)
        except ModelMistake:  # its links may be too long to compile
            break
        if is_counting:
            found = _with_room(check, names, found)
        if any(carries_over(one) for one in doubled.answers(found) if one.verdict.property != NO_STARVED_TIMEOUT.name):
            if is_widened(found.model):
                return _untested(check, names, found)
            return _restart(found.model, check.result, found)

        if any(v.outrun for v in found.verdicts) and not any(proof.outrun for proof in check.proofs):
            return _untested(check, names, found)  # a bound ends the longer stall, and hides what would come

        further = _test_of(found)
        if further is None or not found.is_complete:
            is_open = found.interrupted or found.lacked_resources or is_counting
            return _untested(check, names, found) if is_open else _figure(check.result, shorter)
        # At a horizon, the extremes include counters, which may take fewer values while a count takes more.
        is_at_horizon = variety_in(shorter).situations > 0
        is_counting = further.extremes > test.extremes or (is_at_horizon and has_grown(shorter, found))
        is_counting |= further.waited > test.waited
        is_counting |= TIME_LIMIT in names and _has_longer_outage(shorter, found)
        earlier = test
        test = further
    return _untested(check, names, found) if is_counting else _figure(check.result, found)


def _has_longer_outage(shorter: Run, longer: Run) -> bool:
    """Without a figure for the shorter stall, only the next search can tell."""
    old = known_figure(shorter)
    new = known_figure(longer)
    return new is not None and (old is None or old.time != new.time)


def _figure(result: Run, longest: Run) -> list[Evidence]:
    """A time without a leader that grows with the stall is not exact."""
    if result.failover is None or not _has_longer_outage(result, longest):
        return []
    return [Figure(replace(result.failover, is_exact=False))]


def _with_room(check: Check, names: list[str], found: Run) -> Run:
    """Twice the stall may need twice the bound."""
    is_at_horizon = found.holds and any(verdict.horizon for verdict in found.verdicts)
    if not is_at_horizon or check.request.is_bounded:
        return found
    from conclave.checking.further.wider_horizons import search_wider

    wider = search_wider(check, found, names, 2)
    if wider is None or (wider.holds and not has_grown(found, wider) and not variety_in(wider).has_far_threshold):
        return found
    return wider


def _restart(model: Model, *searches: Run) -> Restart:
    return Restart(model, [Answer(verdict, Carries.RUNS) for found in searches for verdict in found.verdicts])


def _is_small(check: Check, found: Run, test: StallTest) -> bool:
    """A search that skips messages has been long, however few states it counts."""
    is_few = found.figures is not None and found.figures.states <= FEW_STATES_FOR_STALLS
    budget = check.request.budget
    return test.situations <= FEW_SITUATIONS or (is_few and not budget.drops_messages and not budget.has_many_zones)


def _untested(check: Check, names: list[str], found: Run) -> list[Evidence]:
    cause = next((verdict.cause for verdict in found.verdicts if verdict.lacked_resources), None)
    timing = timing_of(check.result.model)
    remedy = f"give longest_stall={timing.longest_stall * timing.resolution} to accept it"
    reason = f"no violation with the default stall, but a longer one may bring something new; {remedy}"
    return [Doubt(names, Stop(cause or Cause.INCONCLUSIVE, reason, Safeguard.SHORT_STALL)), *if_cut_short(found)]


def _test_of(result: Run) -> StallTest | None:
    return next((verdict.stall_test for verdict in result.verdicts if verdict.stall_test is not None), None)
