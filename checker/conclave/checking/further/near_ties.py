"""Finds the outages in which timers miss a tie by less than a tick.

Ticks keep two timers that do not tie a whole tick further apart than time does. So the longest outage without a tie is
searched again with a much finer tick. Its least upper bound is a number of whole ticks, as all durations are.
"""

from collections.abc import Iterator
from copy import copy
from dataclasses import replace
from math import ceil

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import exact
from conclave.checking.asking.follow_up import follow_up, with_sizes_of
from conclave.checking.asking.search import Check
from conclave.checking.evidence import Answer, Carries, Doubt, Evidence, if_cut_short
from conclave.checking.questions import uses_zones
from conclave.language.timeouts.parameters import LEADER_WITHIN, RESOLUTION
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers
from conclave.semantics.results.outage import TIME_LIMIT, Failover
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Run, Stop
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT

_PARTS_FOR_ZONES = 100
_PARTS_FOR_TICKS = 4
_MAX_STATES = 2_000_000
_MANY_ZONES = 20_000
_APPROACHED = "outages come as close to this time as timers can come to a tie"


def near_ties(check: Check, figure: Failover, has_limit: bool) -> Iterator[Evidence]:
    """``figure`` leaves out ties. ``has_limit`` says that *leader within* rests on it."""
    result = check.result
    model = result.model
    is_discrete = any(timer.variable in model.declared_variables for timer in bound_timers(model))
    if figure.time is None or is_discrete:
        return
    has_many_zones = result.figures is not None and result.figures.has_zones and result.figures.states > _MANY_ZONES
    if has_many_zones and not has_limit:  # their ticks are short, and a second search is long
        return

    names = [verdict.property for verdict in result.verdicts if verdict.failover is not None]
    found = _search_finer(check, [TIME_LIMIT, NO_STARVED_TIMEOUT.name] if has_limit else names)
    finer = None if found is None else found.failover
    tick = timing_of(model).resolution
    if finer is None or finer.time is None:
        longest = None
        yield replace(figure, is_exact=False)
    elif (longest := ceil(exact(finer.time) / tick) * tick) > figure.time:
        yield replace(finer, time=longest, explanation=_APPROACHED if longest > finer.time else "")

    if has_limit and (longest is None or longest > exact(model.parameters[LEADER_WITHIN])):
        yield from _without_proof(found)
    if found is not None and (has_limit or found.interrupted):
        yield from if_cut_short(found)


def _search_finer(check: Check, names: list[str]) -> Run | None:
    model = check.result.model
    by_zones = copy(check)
    by_zones.request = replace(check.request, prefers_zones=True)
    has_zones = uses_zones(follow_up(by_zones.request, model, names))
    tick = exact(timing_of(model).resolution) / (_PARTS_FOR_ZONES if has_zones else _PARTS_FOR_TICKS)
    given = {name: model.parameters[name] for name in model.__given__}
    try:
        finer = with_sizes_of(model, type(model)(**given | {RESOLUTION: tick}))
        return by_zones.explore(finer, names, _MAX_STATES)
    except (ModelMistake, UsageError):  # its durations may have too many ticks
        return None


def _without_proof(found: Run | None) -> Iterator[Evidence]:
    verdicts = () if found is None else found.verdicts
    cause = next((verdict.cause for verdict in verdicts if verdict.lacked_resources), None)
    reason = "no violation in whole ticks, but an outage may last longer if timers miss a tie by less than a tick"
    yield Doubt([TIME_LIMIT], Stop(cause or Cause.INCONCLUSIVE, reason, Safeguard.TIED_OUTAGES))
    yield from (Answer(verdict, Carries.RUNS) for verdict in verdicts if verdict.property == TIME_LIMIT)
