"""Checks a model with ``drift`` and long durations by zones, and leaves to ticks what these do not decide."""

from collections.abc import Iterator
from fractions import Fraction
from functools import partial
from itertools import islice
from math import ceil

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.exact import as_fraction
from conclave.base.thresholds import threshold
from conclave.checking.drift.candidates import lateness
from conclave.checking.drift.retiming import with_drift_steps
from conclave.checking.drift.searches import DriftSearches
from conclave.language.data.variant import ClockSetting, with_clocks
from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of
from conclave.questions.follow_up import Ask
from conclave.questions.search_sequence import StandInSearch, is_open, seems_vacuous
from conclave.questions.time_method import WIDENED_BY_DRIFT
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import Run, Stop
from conclave.semantics.traces.trace import Trace
from conclave.verdicts.evidence import Relation, StandIn

_TICKS = StandIn(Relation.EQUIVALENT)
_HALVED = ClockSetting(replaces_drift=True, halves_drift=True)
_EXACT = ClockSetting(rates=(), replaces_drift=True)
_MAX_CANDIDATES = 8
"""Each costs a compilation. So many cover exact clocks, and a fast and a slow one for the three longest timeouts."""
_FEW_TICKS = 200
"""If no duration has more, single ticks get the first try: they give shortest runs, and an exact failover time."""

_BORDER = Stop(
    Cause.INCONCLUSIVE,
    with_remedies(
        "the setting lies at the border for this drift: such a run exists if each timer may drift by all of it, "
        "but none was found in which the clocks share it",
        "give the durations that race a wider margin",
        "give resolution= to search every tick",
    ),
)


def check_with_budget(request: Request, engine: str, check: Ask) -> Run:
    """Return the verdicts of a model with ``Drift.BUDGET``. ``check`` takes a copy to its final verdicts."""
    model = request.model
    if max(timing_of(model).waits.values()) <= threshold(_FEW_TICKS, low=0) and not request.policy.prefers_zones:
        by_ticks = check(_limited(request, budgets.DRIFT_TICKS_STATES), EXPLORER)
        if not any(map(is_open, by_ticks.verdicts)) or by_ticks.is_complete or by_ticks.interrupted:
            return by_ticks

    searches = DriftSearches(request, engine, check)
    return searches.run_all(_searches_in_order(request, searches, engine, check))


def _searches_in_order(request: Request, searches: DriftSearches, engine: str, check: Ask) -> Iterator[StandInSearch]:
    model = request.model
    retime = partial(with_drift_steps, model)
    yield searches.widened(with_clocks(model, WIDENED_BY_DRIFT), _BORDER, retime)

    if searches.suspects:
        invariants = {prop.name for prop in request.selection.states} - {TIME_LIMIT}
        halved = searches.widened(with_clocks(model, _HALVED), _BORDER, retime)
        yield halved._replace(wants=lambda verdict: verdict.property in invariants and searches.is_suspect(verdict))
    if suspects := searches.suspects:
        assert suspects[0].trace is not None
        yield from searches.refuting(islice(_with_fixed_rates(model, suspects[0].trace), _MAX_CANDIDATES), retime)

    # Any other rate may spend more than the drift.
    exact = with_clocks(model, _EXACT)
    yield searches.measuring(exact, retime)
    yield from searches.testing_vacuity([exact], retime)
    if not searches.sequence.has_model_error:
        yield StandInSearch(_TICKS, partial(_search_ticks, engine, check))
    if not searches.sequence.has_model_error:  # a proof is not worth a search that may never end
        yield StandInSearch(_TICKS, partial(_search_limited_ticks, check), seems_vacuous)


def _with_fixed_rates(model: Model, suspect: Trace) -> Iterator[Model]:
    """Yield copies in which one node's clock spends the whole drift during one of the timeouts."""
    yield with_clocks(model, _EXACT)
    timing = timing_of(model)
    drift = model.parameters["drift"] / as_fraction(timing.resolution)
    scores = lateness(suspect)
    clocks = sorted({timer.clock for timer in timing.timers.values() if timer.clock and timer.node is not None})
    for ticks in sorted(filter(None, {*timing.waits.values()}), reverse=True):
        share = min(Fraction(ceil(1000 * drift / ticks), 1000), Fraction(9, 10))
        for clock, sign in ((max(clocks, key=scores.__getitem__), 1), (min(clocks, key=scores.__getitem__), -1)):
            yield with_clocks(model, ClockSetting(((clock, 1 / (1 + sign * share)),), replaces_drift=True))


def _search_ticks(engine: str, check: Ask, request: Request) -> Run:
    if max(timing_of(request.model).waits.values()) <= _FEW_TICKS:
        return check(request, engine)
    return _search_limited_ticks(check, request)


def _search_limited_ticks(check: Ask, request: Request) -> Run:
    return check(_limited(request, budgets.TICK_STATES), EXPLORER)


def _limited(request: Request, max_states: int) -> Request:
    """Return the request for a search that may well not end, and so gets no attempts."""
    return request.with_question(is_single=False).with_tactics(max_states=request.tactics.max_states or max_states)
