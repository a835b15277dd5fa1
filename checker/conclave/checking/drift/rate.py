"""Checks a model with a ``drift_rate``."""

from collections.abc import Iterator
from math import ceil

from conclave.base.deadline import Cause
from conclave.base.errors import UsageError
from conclave.base.exact import as_fraction
from conclave.checking.drift.candidates import EXACT, RateChoice, Rates, slow_sets
from conclave.checking.drift.searches import DriftSearches
from conclave.engines.smt.effort import BOUNDED
from conclave.language.data.variant import ClockSetting, copy_model, with_clocks
from conclave.language.model import Model
from conclave.language.timeouts.parameters import RESOLUTION
from conclave.language.timeouts.rates import DRIFT_RATE, drift_rate_of, refuse_drift_rate, show_rate
from conclave.language.timeouts.stretching import fixed_rates
from conclave.language.timeouts.timer_clocks import clocks_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers, has_fine_ticks
from conclave.language.timers import has_instants
from conclave.questions.follow_up import Ask, follow_up
from conclave.questions.search_sequence import StandInSearch
from conclave.questions.time_method import ENGINES_WITH_DELAYS, time_method
from conclave.refuting.clocks.real_runs import is_due_to_rounding
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N, SIMULATE
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import Run, Stop, Verdict
from conclave.semantics.traces.trace import Trace

_QUANTITIES = {"count_messages": "--count-messages", "chances": "--chances"}
_COARSE_TICKS = 20
"""A search of single ticks divides the longest duration into at least so many."""


def check_with_rate(request: Request, engine: str, check: Ask) -> Run:
    """Return the verdicts for clocks within the model's rate. ``check`` takes a copy to its final verdicts."""
    for option, flag in _QUANTITIES.items():
        if request.options.get(option):
            refuse_drift_rate(request.model, flag)

    if request.policy.prefers_zones is False:  # the ticks of stretched durations are far too many
        request = request.with_policy(prefers_zones=None)

    searches = DriftSearches(request, engine, check)
    in_order = _searches_with_timers if has_drifting_timers(request.model) else _searches_in_order
    return searches.run_all(in_order(request, engine, searches))


def _searches_in_order(request: Request, engine: str, searches: DriftSearches) -> Iterator[StandInSearch]:
    model = request.model
    needs_ticks = engine not in (SIMULATE, EVERY_N) and bool(time_method(request, engine).obstacles)
    if engine in ENGINES_WITH_DELAYS:  # ticks check its temporal properties, and come first in a suite
        prefers_temporal = engine == BOUNDED or not request.selection.states
        needs_ticks |= not request.question.is_single or (prefers_temporal and bool(request.selection.temporal))
    widened = with_clocks(_in_coarse_ticks(model) if needs_ticks else model, ClockSetting())
    yield searches.widened(widened, _border(widened), _if_untimed)

    if suspects := searches.suspects:
        assert suspects[0].trace is not None
        if time_method(follow_up(request, model, [suspect.property for suspect in suspects])).obstacles:
            model = _in_coarse_ticks(model)
        yield from searches.refuting(_with_fixed_rates(model, suspects[0].trace), _if_real)
    if searches.sequence.wanted(searches.lacks_failover):
        rates = _choice(model).with_parts(1) if model.parameters[RESOLUTION] else _choice(model).readable()
        all_slow = ClockSetting(rates.of(clocks_of(model), clocks_of(model)))
        yield searches.measuring(with_clocks(model, all_slow), _if_real)
    yield from searches.testing_vacuity(_with_fixed_rates(model, None), _if_real)


def _searches_with_timers(request: Request, engine: str, searches: DriftSearches) -> Iterator[StandInSearch]:
    model = request.model
    if not has_fine_ticks(model):
        raise UsageError(
            f"{DRIFT_RATE} needs timers of many ticks: give their real durations, as in milliseconds, or give drift="
        )
    kind = "an Instant" if has_instants(model) else "a Timer"
    for cause, way_round in time_method(request, engine).obstacles:
        raise UsageError(f"with {kind}, {DRIFT_RATE} needs zones, but {cause}: {way_round}")

    yield searches.widened(with_clocks(model, ClockSetting()), _border(model))
    yield from searches.refuting(_with_extreme_rates(model), _if_real)
    yield searches.measuring(_with_exact_clocks(model), _if_real)
    yield from searches.testing_vacuity(_with_extreme_rates(model), _if_real)


def _border(widened: Model) -> Stop:
    finer = f"a finer {RESOLUTION}= than {timing_of(widened).resolution}"
    remedy = finer if widened.parameters.get(RESOLUTION) else "the durations that race a wider margin"
    return Stop(
        Cause.INCONCLUSIVE,
        with_remedies(
            f"the setting lies at the border for {DRIFT_RATE}={show_rate(drift_rate_of(widened))}: such a run exists "
            "if each timer drifts by itself, but none was found with one rate for each clock",
            f"give {remedy}",
        ),
    )


def _with_exact_clocks(model: Model) -> Model:
    return with_clocks(model, ClockSetting(EXACT.of(clocks_of(model), ())))


def _choice(model: Model) -> RateChoice:
    return RateChoice(_with_exact_clocks(model), drift_rate_of(model))


def _in_coarse_ticks(model: Model) -> Model:
    if model.parameters[RESOLUTION]:
        return model
    timing = timing_of(_with_exact_clocks(model))
    needed = ceil(_COARSE_TICKS / max(1, *timing.waits.values()))
    parts = next(parts for parts in (1, 2, 5, 10, _COARSE_TICKS) if parts >= needed)
    return copy_model(model, parameters={RESOLUTION: as_fraction(timing.resolution) / parts})


def _with_fixed_rates(model: Model, suspect: Trace | None) -> Iterator[Model]:
    """Yield the copies to search. Exact clocks come first, so that a run has drift only if it needs that."""
    yield _with_exact_clocks(model)
    clocks = clocks_of(model)
    choice = _choice(model)
    splits = slow_sets(clocks, suspect)

    def copies(rates: Rates, slow_clocks: list[frozenset[str]]) -> Iterator[Model]:
        return (with_clocks(model, ClockSetting(rates.of(clocks, slow))) for slow in slow_clocks if rates != EXACT)

    if model.parameters[RESOLUTION]:
        yield from copies(choice.with_parts(1), splits)
        return
    yield from copies(choice.readable(), splits)
    if (closest := choice.closest()) != choice.readable():
        yield from copies(closest, splits)


def _with_extreme_rates(model: Model) -> Iterator[Model]:
    """Likewise for a model whose timers fix the tick, so that no rate needs a finer one."""
    yield _with_exact_clocks(model)
    clocks = clocks_of(model)
    rates = Rates(1 - drift_rate_of(model), 1 + drift_rate_of(model))
    yield from (with_clocks(model, ClockSetting(rates.of(clocks, slow))) for slow in slow_sets(clocks, None))


def _if_untimed(verdict: Verdict) -> Verdict | None:
    """Keep the run of an engine that has asked about any timing."""
    return verdict if verdict.trace is not None and not timing_of(verdict.trace.model).has_durations else None


def _if_real(verdict: Verdict) -> Verdict | None:
    has_fixed_rates = verdict.trace is not None and fixed_rates(verdict.trace.model)
    return verdict if has_fixed_rates and not is_due_to_rounding(verdict) else None
