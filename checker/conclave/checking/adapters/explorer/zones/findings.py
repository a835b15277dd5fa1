"""Turns one search of zones into verdicts: violated invariants as it finds them, and the rest from its graph.

Each counterexample is replayed. A complete search is audited with random walks before its graph proves anything, and a
model error withdraws all proofs.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from typing import Any

import numpy as np

from conclave.base.deadline import Cause, OutOfTime, under_deadline
from conclave.base.stopwatch import AUDIT, activity
from conclave.base.text import Text
from conclave.base.thresholds import threshold
from conclave.base.work import Allowance, spending
from conclave.checking.adapters.explorer.zones.ahead import PiecesAhead
from conclave.checking.adapters.explorer.zones.temporal import Conditions, UnluckyLoop, ZoneRuns
from conclave.checking.further.changing_leaders import lasting_recovery
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.search.search import NoConcreteRun
from conclave.engines.zones.audit import Visit, audit_dead_values, audit_zones
from conclave.engines.zones.automaton import Kind
from conclave.engines.zones.following import run_of
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.schedule import schedule_to, stay_in
from conclave.engines.zones.search import Approximation, ZoneSearch, initial_locations
from conclave.engines.zones.space import LoadArrays
from conclave.engines.zones.undecided import Undecided, UnrealPath
from conclave.language.diagnostics.source_positions import definition_of
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty, is_checked_if_enabled
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.questions.ahead import JobsAhead
from conclave.questions.spurious import unless_spurious
from conclave.questions.time_method import ROUND_DURATIONS, Fallback, time_method
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import FROM_SETTLED, limit_of_races, without_bars
from conclave.semantics.results.reasons import COLD_START, Rerun, detail, with_remedies
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import BY_HULLS, SKIPS_IGNORED, WITH_EAGER_STEPS, Extent, Method
from conclave.semantics.results.verdict import (
    STOPPED_AT_ERROR,
    Outcome,
    Stop,
    Verdict,
    VerdictBuilder,
)
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.semantics.traces.trace import Trace
from conclave.specs.election import recovery
from conclave.specs.operation import leader_within
from conclave.verdicts.decision import has_run

MANY_ZONES = 30_000
"""Finding so many takes about as long as the proofs of symmetry and of obsolete messages."""
_ZONES_PER_AUDIT = 10_000
AUDITS = range(2, 20)
"""The number of random runs. Each takes about as long as a few thousand zones."""


class ZoneFindings:
    """A search from the initial states, and the verdicts that follow from it.

    The findings are attributes, so that they survive the end of the time. ``model`` replays the runs.
    """

    def __init__(self, request: Request, model: Model, conditions: Conditions, search: ZoneSearch) -> None:
        self._request = request
        self._model = model
        self._conditions = conditions
        self._states = request.selection.states
        self._space = search.space
        self.verdicts: dict[str, Verdict] = {}
        self.undecided: list[str] = []
        self.lasting_leader: Verdict | None = None
        self.runs: ZoneRuns | None = None
        """The graph, once the search is complete and audited."""
        self._violating: dict[str, int] = {}
        """For each violated invariant, the location to which a run was sought last."""
        self._begin(search)

    def _begin(self, search: ZoneSearch) -> None:
        self.search = search.from_start(initial_locations(search.space))
        self._tested = 0
        self._unreached = np.empty(0, np.int64)
        """The violating locations that only another search of the same space has reached."""

    # During the search.

    def find_violations(self) -> None:
        """Record a counterexample for each invariant of the model that a newly reached location violates."""
        invariants = {k: prop for k, prop in enumerate(self._states) if prop.scope is Scope.ALWAYS}
        open_bits = sum(1 << k for k, prop in invariants.items() if prop.name not in self.verdicts)
        locations = np.append(self._unreached, self._space.locations[self._tested :])
        self._tested = self._space.fields.count
        locations = locations[self._space.column(Location.violated, locations) & open_bits != 0]
        is_reached = self.search.has_reached(locations)
        self._unreached = locations[~is_reached]

        violated = self._space.column(Location.violated, locations) & open_bits
        for k, prop in invariants.items():
            found = locations[is_reached & (violated >> k & 1 == 1)]
            if found.size:
                self._violating[prop.name] = int(found[0])
                self._record_violation(prop, int(found[0]))

    def progress(self) -> dict[str, Any]:
        """Return what a checkpoint saves beside the arrays of the search. That includes no verdict."""
        return {"counters": self.search.counters(), "violating": dict(self._violating)}

    def restore_search(self, progress: Mapping[str, Any], load: LoadArrays) -> None:
        """Bring the search to the point at which it had this ``progress``."""
        self.search.restore(progress["counters"], load)

    def replay_violations(self, progress: Mapping[str, Any]) -> None:
        """Record the counterexamples that a restored search had found before it was saved."""
        violating = progress["violating"]
        self._violating |= violating
        for prop in self._states:
            if prop.name in violating and prop.name not in self.verdicts:
                self._record_violation(prop, violating[prop.name])

    def find_lassos(self) -> None:
        """Record the counterexamples to LTL formulas in the graph of an unfinished search."""
        temporal = self._request.selection.temporal
        asked = [
            (prop, formula) for prop, formula in temporal if prop.name not in self.verdicts and not is_ctl(formula)
        ]
        if not asked:
            return
        runs = ZoneRuns(ZoneGraph(self.search), self._model, self._conditions, wants_figure=False)
        for prop, formula in asked:
            with suppress(Undecided), self._within(Allowance(self.search.seconds, "the search for lassos")):
                verdict = self._unless_unreal(prop, partial(runs.verdict, prop, formula, self.builder))
                if has_run(verdict):
                    self.verdicts[prop.name] = verdict

    def _record_violation(self, prop: Property, location: int) -> None:
        confirm = partial(self._violation, prop, location)
        self._report(self._unless_unreal(prop, confirm))

    def _unless_unreal(self, prop: Property | TemporalProperty, decide: Callable[[], Verdict]) -> Verdict:
        try:
            return unless_spurious(self._space.system, self.builder, prop, decide)
        except UnrealPath as path:
            return self.builder.unknown(prop, Stop(Cause.INCONCLUSIVE, str(path)))

    def _report(self, verdict: Verdict) -> None:
        self.verdicts[verdict.property] = verdict
        if self._request.listener.on_verdict is not None:
            self._request.listener.on_verdict(verdict)

    def _violation(self, prop: Property, location: int) -> Verdict:
        """Return the verdict for a location that violates a state property, with a replayed run to it."""
        if self._space.automaton.is_folded:
            return self.builder.unknown(prop, Stop(Cause.INCONCLUSIVE, "a path over folded links violates it"))
        run = run_of(self._space, self._model, schedule_to(self.search, stay_in(self._space, location)))
        if prop.scope is not Scope.ALWAYS:
            run.wait_out()
        return confirm_violation(self.builder, prop, run.trace())

    def failing_run(self) -> Trace:
        """Return a run that ends with the model error that stopped the search."""
        fields = self.search.fields
        end = stay_in(self._space, fields.failed, label=fields.failed_label)
        return run_of(self._space, self._model, schedule_to(self.search, end)).failing_trace()

    def fail(self, trace: Trace) -> Stop:
        """Record a model error, and withdraw all proofs."""
        assert trace.fault is not None
        self.verdicts = {name: verdict for name, verdict in self.verdicts.items() if not verdict.is_proof}
        self.verdicts[NO_MODEL_ERROR.name] = self.builder.model_error(NO_MODEL_ERROR, trace.fault, trace)
        return STOPPED_AT_ERROR

    # After it.

    def decide(self, walks: PiecesAhead[list[Visit]], ahead: JobsAhead) -> None:
        """Audit a complete search with the walks, and decide the remaining properties on its graph."""
        is_default = self._request.policy.may_postpone_proofs  # suites record the figure
        runs = ZoneRuns(ZoneGraph(self.search), self._model, self._conditions, self._is_last, is_default)
        if self._is_last:
            self._prepare_figure(runs, ahead)
            audit_dead_values(self._space, self._model)
            self._audit(runs.zones, walks)
        self.runs = runs
        builder = self.builder
        for name, early in self.verdicts.items():  # these were found while the search was under way
            self.verdicts[name] = replace(early, scope=builder.scope, extent=builder.extent)
        self.verdicts[NO_MODEL_ERROR.name] = builder.build(NO_MODEL_ERROR, Outcome.HOLDS)

        request = self._request
        if self._asks_about_starvation:
            with suppress(Undecided), self._limited():
                self.verdicts[NO_STARVED_TIMEOUT.name] = runs.passing_of_time(builder)
        for prop in self._states:
            self._record(prop, partial(self._state_verdict, runs, prop))
        for temporal, formula in request.selection.temporal:
            self._record(temporal, partial(runs.verdict, temporal, formula, builder))
        if not self._is_last:
            return
        for temporal, formula in lasting_recovery(request):
            with suppress(Undecided), self._limited():
                if temporal.name in self.verdicts and self.verdicts[temporal.name].is_proof:
                    decide = partial(runs.verdict, temporal, formula, builder)
                    self.lasting_leader = unless_spurious(self._space.system, builder, temporal, decide)

    @property
    def _asks_about_starvation(self) -> bool:
        """Whether to show in passing that time cannot stop, as any proof of liveness does.

        A claim with probability 1 may stay open, and the invariants should not have to wait for another search then.
        """
        request = self._request
        if NO_STARVED_TIMEOUT.name in request.properties:
            return False
        has_claim = any(prop.is_almost_sure for prop, _ in request.selection.temporal)
        is_exact_in_time = not self._space.automaton.timing.waits_for_halts and not has_unstated_budget(request.model)
        return request.question.asks_about_starvation or (has_claim and is_exact_in_time)

    @property
    def _is_last(self) -> bool:
        """Whether no stage with more races follows. The proofs of an earlier one never become verdicts."""
        return not self.search.omits_races or self.search.races == self._request.policy.races

    def keep_only_runs(self) -> None:
        """Forget all that a larger graph may decide otherwise."""
        self.verdicts = {name: verdict for name, verdict in self.verdicts.items() if has_run(verdict)}
        self.undecided = []
        self.runs = None

    def _prepare_figure(self, runs: ZoneRuns, ahead: JobsAhead) -> None:
        """Let another process find the failover time of a large graph."""
        is_large = self.search.fields.stored > threshold(MANY_ZONES, low=0)
        has_figure = self._space.automaton.timing.has_durations
        if is_large and has_figure and any(prop.function is recovery for prop, _ in self._request.selection.temporal):
            runs.figure.start(ahead, self._model)

    def _limited(self) -> AbstractContextManager[None]:
        """Return the context in which one question is put to the graph."""
        return nullcontext()

    @contextmanager
    def _within(self, allowance: Allowance) -> Iterator[None]:
        """Raise ``Undecided`` if a question spends the allowance, or meets a path that is no run."""
        try:
            with spending(allowance) as deadline, under_deadline(deadline):
                yield
        except NoConcreteRun, ReplayError:
            raise Undecided("a path of the zones is no run") from None
        except OutOfTime:
            if not allowance.is_spent():
                raise
            raise Undecided("the question has spent its work") from None
        finally:
            self.search.abandon()

    def _audit(self, zones: ZoneGraph, walks: PiecesAhead[list[Visit]]) -> None:
        with activity(AUDIT):
            is_folded = self._space.automaton.is_folded
            zones_per_run = _ZONES_PER_AUDIT * (4 if is_folded else 1)  # its runs are longer, and have long links
            count = AUDITS[min(zones.zones.size // zones_per_run, len(AUDITS) - 1)]
            audit_zones(self.search, walks.results(count))
        if self._request.tactics.gaps is not None:
            from conclave.engines.audit.gaps import audit_gaps

            audit_gaps(self._space.native, self._request.tactics.gaps)

    def _record(self, prop: Property | TemporalProperty, decide: Callable[[], Verdict]) -> None:
        """Record the verdict of a property that has none yet. If zones do not decide it, add it to ``undecided``."""
        if prop.name in self.verdicts:
            return
        try:
            self.verdicts[prop.name] = self._unless_unreal(prop, decide)
        except UnluckyLoop as loop:
            self.undecided.append(prop.name)
            self.verdicts[prop.name] = loop.verdict
        except Undecided as problem:
            self.undecided.append(prop.name)
            remedy = "count the timers in a larger unit, or give more --seconds and --memory"
            if self._space.automaton.timing.has_durations:
                remedy = f"resolution= searches them all, or {ROUND_DURATIONS}"
            if self.search.omits_races:
                remedy = Rerun("give more --races", ("--races",))
            too_many = detail(", and ticks have too many states", ", and a search of every instant is too large")
            reason = with_remedies(Text(str(problem), too_many), remedy)
            if self._request.policy.is_settled and not self.search.omits_races:
                reason = with_remedies(str(problem), problem.remedy or COLD_START)
            if time_method(self._request).fallback is Fallback.NONE_FOR_INSTANTS:
                problem.position = problem.position or definition_of(prop.function)
                reason = problem.without_ticks()
            self.verdicts[prop.name] = self.builder.unknown(prop, Stop(Cause.INCONCLUSIVE, reason))

    def _state_verdict(self, runs: ZoneRuns, prop: Property) -> Verdict:
        """Decide a state property in the locations to which it applies."""
        if prop.function is leader_within:
            return runs.time_limit(prop, self.builder)
        k = self._states.index(prop)
        locations = runs.zones.locations[in_scope(runs.zones, prop.scope)]
        violating = locations[self._space.column(Location.violated, locations) >> k & 1 == 1]
        if violating.size:
            return self._violation(prop, int(violating[0]))

        vacuous = None
        if prop.needs_end_state and not locations.size:
            vacuous = f"no {'quiescent' if prop.scope is Scope.QUIESCENT else 'terminal'} state is reachable"
            vacuous += " before the horizon" if self.builder.extent.horizon else ""
        elif prop.lacking is not None and self._space.system.predicates[k].is_always_true:
            vacuous = prop.lacking.missing
        return self.builder.build(prop, Outcome.HOLDS, vacuous=vacuous)

    @property
    def builder(self) -> VerdictBuilder:
        system = self._space.system
        details = [SKIPS_IGNORED] if system.ignored else []
        if self.search.approximation is Approximation.HULLS:
            details.append(BY_HULLS)
        if self.search.eager is not None:
            details.append(WITH_EAGER_STEPS)
        of_start = () if self._space.lead_in is None else (FROM_SETTLED,)
        extent = Extent(Method.PARTIAL, self.search.fields.stored, details=tuple(details), limits=of_start, unit="zone")
        if self.runs is not None:
            reached = int(self.runs.at_horizon.sum())
            limits = (*of_start, *(without_bars(system.horizon) if reached or system.may_miss_horizon else ()))
            if self.search.omits_races:
                limits = (*limits, limit_of_races(self.search.races))
            extent = replace(extent, method=Method.EXHAUSTIVE, limits=limits, states_at_horizon=reached or None)
        return VerdictBuilder(EXPLORER, self._model, extent, finds_shortest=False)


def in_scope(zones: ZoneGraph, scope: Scope) -> BoolArray:
    """Return the mask of the vertices in which a state property of this scope is checked.

    While a timer runs, a tick is enabled.
    """
    if scope is Scope.ALWAYS:
        return np.ones_like(zones.is_urgent)
    space = zones.space
    (has_timer,) = zones.values(
        [space.system.terms.or_(*(s.runs for s in space.automaton.clocks.timer_states.values()))]
    )
    busy = space.labels_of(lambda move: move.kind is not Kind.IDLING and not is_checked_if_enabled(move.rule, scope))
    phases = space.automaton.phases
    if phases is None or phases.boundary is None:
        return zones.is_expanded & ~has_timer & ~zones.enabling(busy) & ~zones.has_bars()

    # The boundary of a Truncation never rests. So a state does if nothing else happens in a whole round of its phases.
    crossings = space.labels_of(lambda move: move.kind is Kind.CROSSING)
    others = (slot.count for cell, slot in space.automaton.clocks.phases.items() if cell != phases.boundary)
    has_other_phase, is_crossing = zones.values([space.system.terms.or_(*others), phases.is_crossing])
    is_calm = zones.is_expanded & ~has_timer & ~has_other_phase & ~zones.enabling(busy & ~crossings)
    return zones.components(is_calm, crossings).vertices & is_calm & ~is_crossing
