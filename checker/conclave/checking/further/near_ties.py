"""Finds the runs in which timers miss a tie by less than a tick.

Ticks keep two timers that do not tie a whole tick further apart than time does. So what holds only without ties is
checked again with a much finer tick.
"""

from collections.abc import Iterator
from copy import copy
from dataclasses import replace
from math import ceil

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import exact
from conclave.checking.asking.follow_up import follow_up
from conclave.checking.asking.search import Check
from conclave.checking.evidence import Answer, Carries, Doubt, Evidence, Figure, if_cut_short
from conclave.checking.further.tied_outages import known_figure
from conclave.checking.questions import uses_zones
from conclave.language.data.sizes import resized, size_overrides
from conclave.language.timeouts.expansion import ONLY_UNTIED
from conclave.language.timeouts.parameters import LEADER_WITHIN, RESOLUTION
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers
from conclave.semantics.results.assumptions import AssumptionKind
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.outage import TIME_LIMIT, Failover
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Run, Stop
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT

_PARTS_FOR_ZONES = 100
_PARTS_FOR_TICKS = 4
_MANY_STATES = 100_000
_MANY_ZONES = 20_000
_MIN_STATES = 500_000
"""The finer search may take this many, or four times as many as the first."""
_APPROACHED = "outages come as close to this time as timers can come to a tie"


def near_ties(check: Check) -> Iterator[Evidence]:
    result = check.result
    model = result.model
    if any(timer.variable in model.declared_variables for timer in bound_timers(model)):
        return  # with a Timer, time is discrete
    has_limit = bool(_assuming(check, AssumptionKind.UNTIED_OUTAGES))
    names = _assuming(check, AssumptionKind.TIES_STOP)
    if has_limit:
        names += [TIME_LIMIT, NO_STARVED_TIMEOUT.name]
    elif not names or not _is_worthwhile(result):
        return

    found = _search_finer(check, names)
    verdicts = () if found is None else found.verdicts
    coarse = known_figure(result)
    if coarse is None and has_limit:  # another engine has answered
        coarse = check.explore(model, [NO_STARVED_TIMEOUT.name]).failover
    finer = None if found is None else _finer_figure(found, coarse, timing_of(model).resolution)
    if coarse is not None and coarse.excludes_ties:
        yield Figure(finer or replace(coarse, is_exact=False))

    if has_limit and not _keeps_limit(coarse, finer, exact(model.parameters[LEADER_WITHIN])):
        cause = next((verdict.cause for verdict in verdicts if verdict.lacked_resources), None)
        reason = "no violation in whole ticks, but an outage may last longer if timers miss a tie by less than a tick"
        yield Doubt([TIME_LIMIT], Stop(cause or Cause.INCONCLUSIVE, reason, Safeguard.TIED_OUTAGES))
    yield from (Answer(verdict, Carries.RUNS) for verdict in verdicts if verdict.property in names)
    if found is not None and (has_limit or found.interrupted):
        yield from if_cut_short(found)


def _assuming(check: Check, kind: AssumptionKind) -> list[str]:
    return [proof.property for proof in check.proofs if any(one.kind is kind for one in proof.assumptions)]


def _is_worthwhile(result: Run) -> bool:
    """Chance ends near ties, too, so only an exact time in long ticks is worth a long search."""
    figures = result.figures
    if figures is None or any(one.kind is LimitKind.WITHIN for verdict in result.verdicts for one in verdict.limits):
        return False  # zones do not decide liveness in runs that reach a ``within``
    if figures.has_zones:
        return figures.states <= _MANY_ZONES
    time = result.failover
    return figures.states <= _MANY_STATES or (time is not None and time.excludes_ties and time.is_exact)


def _finer_figure(found: Run, coarse: Failover | None, tick: float) -> Failover | None:
    """The least upper bound of the time is a number of whole ticks, as all durations are."""
    finer = found.failover
    if finer is None or finer.time is None:
        return None
    if coarse is not None and coarse.time is not None and finer.time <= coarse.time:
        return coarse
    longest = ceil(exact(finer.time) / tick) * tick
    # Each near tie loses one part of the tick. With few parts, these may add up to a whole one.
    is_exact = finer.is_exact and found.figures is not None and found.figures.has_zones
    return replace(finer, time=longest, is_exact=is_exact, explanation=_APPROACHED if longest > finer.time else "")


def _keeps_limit(coarse: Failover | None, finer: Failover | None, limit: float) -> bool:
    return finer is not None and finer.time is not None and finer.time <= limit and (finer.is_exact or finer is coarse)


def _search_finer(check: Check, names: list[str]) -> Run | None:
    model = check.result.model
    figures = check.result.figures
    by_zones = copy(check)
    by_zones.request = replace(check.request, prefers_zones=True)
    has_zones = uses_zones(follow_up(by_zones.request, model, names))
    tick = exact(timing_of(model).resolution) / (_PARTS_FOR_ZONES if has_zones else _PARTS_FOR_TICKS)
    given = {name: model.parameters[name] for name in model.__given__}
    try:
        finer = resized(type(model)(**given | {RESOLUTION: tick}), {**size_overrides(model), ONLY_UNTIED: 1})
        return by_zones.explore(finer, names, max(_MIN_STATES, 4 * figures.states if figures else 0))
    except (ModelMistake, UsageError):  # its durations may have too many ticks
        return None
