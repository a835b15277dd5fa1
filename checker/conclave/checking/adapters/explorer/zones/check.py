"""Answers a request by a search of zones. A long one begins again, with symmetry and without obsolete messages.

A violated invariant is reported as soon as a zone has it. After a complete search, random runs audit the zones, and
their graph decides the other properties. A limited search of ticks takes those that stay undecided.
In a long check, another process takes the random runs beside the search, and finds the time without a leader.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

import numpy as np

from conclave.base.deadline import Cause, GaveUp, cancel_alarm, interruptible
from conclave.base.numerals import plural
from conclave.base.stopwatch import AUDIT, REDUCTIONS, activity
from conclave.base.thresholds import threshold
from conclave.checking import budgets
from conclave.checking.adapters.explorer.dropping import find_obsolete
from conclave.checking.adapters.explorer.zones.ahead import Ahead
from conclave.checking.adapters.explorer.zones.temporal import Conditions, ZoneRuns
from conclave.checking.asking.background import Background
from conclave.checking.asking.log import logged_search
from conclave.checking.asking.spurious import unless_spurious
from conclave.checking.asking.unknown import SMALLER, all_unknown, stop_with_remedy
from conclave.checking.further.changing_leaders import lasting_recovery
from conclave.checking.hints.lints import reading_notes
from conclave.checking.sizes.growth_text import most_varied
from conclave.checking.verdicts.states import inapplicable_properties, never_enabled_notes
from conclave.checking.verdicts.trivial_models import mark_empty_uniqueness
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.search.symmetry.proof import SampledStates
from conclave.engines.search.symmetry.symmetry_reduction import node_domain
from conclave.engines.zones.audit import audit_zones, random_walk
from conclave.engines.zones.automaton import Automaton, Kind
from conclave.engines.zones.concrete import run_of
from conclave.engines.zones.folding import CAPACITY, can_fold
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.kernels_matrix import UNBOUNDED, Location
from conclave.engines.zones.schedule import Event, schedule_to, stay_in
from conclave.engines.zones.search import ZoneSearch, initial_locations
from conclave.engines.zones.space import Undecided, ZoneSpace
from conclave.engines.zones.symmetry import Renamed, find_renamings, identity
from conclave.language.data.counters import with_dead_counters_of
from conclave.language.data.sizes import resized
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty, is_checked_if_enabled
from conclave.language.rules import RuleKind
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy
from conclave.semantics.frontend.class_body import unchecked_predicates
from conclave.semantics.native.compiled import NativeSystem, compile_native
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.scope_text import SKIPS_IGNORED, Extent, Method, belongs_to_environment
from conclave.semantics.results.verdict import (
    STOPPED_AT_ERROR,
    Outcome,
    RuleStatistics,
    Run,
    Statistics,
    Stop,
    Verdict,
    VerdictBuilder,
)
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.system import IgnoredMessages
from conclave.specs.election import recovery
from conclave.specs.operation import leader_within

_MANY_ZONES = 30_000
"""Finding so many takes about as long as the proofs of symmetry and of obsolete messages."""
_SAMPLES = 8
"""The locations on which a symmetry is tested. More take longer than a proof that fails."""
_SAMPLED_VALUES = 300
"""The locations in which an unknown counts the values of each variable. They take about 0.2 s."""
_ZONES_PER_AUDIT = 10_000
_AUDITS = range(2, 20)
"""The number of random runs. Each takes about as long as a few thousand zones."""
_TICKS_PER_STATE = 10
"""A zone has at least about one state for so many ticks of the longest duration. A hopeless search is not begun."""


def check_with_zones(request: Request, check_with_ticks: Callable[[Request], Run]) -> Run:
    """Answer a request by zones, and pass what they leave undecided to ``check_with_ticks``."""
    try:
        with Background.of(request) as background:
            check = _ZoneCheck(request, background)
            result = check.run()
    except Undecided:
        return logged_search(EXPLORER, check_with_ticks, request)
    except GaveUp as problem:
        return all_unknown(request, EXPLORER, stop_with_remedy(problem.cause, problem))
    names = [*check.undecided, *_at_horizon_for_good(request, result)]
    if not names or result.interrupted or result.lacked_resources:
        return result

    limit = request.max_states or budgets.TICK_STATES // (10 if result.violated else 1)
    assert result.figures is not None
    if result.figures.states * max(timing_of(request.model).waits.values()) > _TICKS_PER_STATE * limit:
        return result
    rest = replace(request, properties=names, max_states=limit, on_partial_result=None)
    found = logged_search(EXPLORER, check_with_ticks, rest)
    answers = {v.property: v for v in found.verdicts if v.trace is not None or (v.is_final and found.is_complete)}
    verdicts = (answers.get(verdict.property, verdict) for verdict in result.verdicts)
    return replace(result, verdicts=tuple(verdicts), interrupted=found.interrupted)


def check_folded(request: Request) -> Run:
    """Prove properties for a stall of any length. The failover time is only an upper bound, and nothing is refuted."""
    model = resized(request.model, dict.fromkeys(request.model.networks, CAPACITY))
    try:
        with Background.of(request) as background:
            return _FoldedCheck(replace(request, model=model, asks_about_starvation=True), background).run()
    except Undecided as problem:
        return all_unknown(request, EXPLORER, Stop(Cause.INCONCLUSIVE, str(problem)))


def _at_horizon_for_good(request: Request, result: Run) -> list[str]:
    """Return the properties that a bound leaves unknown, unless the copy without bounds will be asked."""
    names = [verdict.property for verdict in result.verdicts if Safeguard.NO_PROGRESS in verdict.safeguards]
    if not names or request.is_bounded or result.model.counting:
        return names
    from conclave.checking.beyond.unbounded_copy import unbounded_copy

    return names if unbounded_copy(request) is None else []


class _ZoneCheck:
    """One search of zones, and the verdicts that follow from it.

    The findings are attributes, so that they survive the end of the time.
    """

    is_folded = False

    def __init__(self, request: Request, background: Background) -> None:
        self._request = request
        self._background = background
        self._states = request.selection.states
        control = compile_for_search(replace(request, model=control_copy(request.model)), self._states)
        self._model = request.gaps.real if request.gaps else with_dead_counters_of(control.model, request.model)
        self._automaton = Automaton(control, self.is_folded)
        self._in_passing = lasting_recovery(request)
        self._lasting_leader: Verdict | None = None
        self._conditions = Conditions(control, [*request.selection.temporal, *self._in_passing])
        self._left_out = inapplicable_properties(self._states, control)
        self._started = request.deadline.elapsed
        if self.is_folded and not can_fold(self._automaton):
            raise Undecided("the links do not fold")

        self._verdicts: dict[str, Verdict] = {}
        self.undecided: list[str] = []
        self._runs: ZoneRuns | None = None
        self._renamings: list[Renamed] | None = None
        self._ignored: list[IgnoredMessages] | None = None
        self._native: NativeSystem | None = None
        with interruptible(request.deadline):
            self._reduce()
            self._begin()

    def run(self) -> Run:
        """Search and decide. If time or memory runs out, or the user interrupts, return the verdicts so far."""
        request = self._request
        try:
            with interruptible(request.deadline):
                stop = self._explore()
                if stop is None:
                    self._decide()
        except FullLink as error:  # the caller asks again with longer links
            stop = self._fail(error.trace)
        except (GaveUp, KeyboardInterrupt) as problem:
            cause = request.deadline.cause_of(problem)
            if request.deadline.is_over:
                cancel_alarm()
            ending = "out of time" if cause is Cause.TIME else "interrupted"
            stop = stop_with_remedy(cause, f"{ending} after {self._count}{self._most_varied()}", SMALLER)
        except MemoryError:
            stop = stop_with_remedy(Cause.MEMORY, f"out of memory after {self._count}{self._most_varied()}", SMALLER)
        return self._result(stop)

    # The search.

    @activity(REDUCTIONS)
    def _reduce(self, samples: SampledStates | None = None) -> bool:
        """Prove the reductions that the budget asks for, each once. Return whether there is a new one."""
        request = self._request
        budget = request.budget
        automaton = self._automaton
        asked = _ZoneCheck, request.selection.names
        may_rename = not request.options.get("no_symmetry") and not self._conditions.names_nodes
        is_promising = budget.has_many_zones and budget.symmetries.get(asked, True)
        wants_renamings = may_rename and is_promising and self._renamings is None

        has_new = False
        proof = Ahead("symmetry", lambda _: find_renamings(automaton, self._conditions.sets, samples))
        if budget.drops_messages and self._ignored is None:
            if wants_renamings:
                proof.start(self._background, self._model)
            found = find_obsolete(request, automaton.control, wants_idle=False)
            self._ignored = [link for link in found if link.obsolete is not None]
            if self._ignored:
                self._native = None
                has_new = True
        if wants_renamings:
            (self._renamings,) = proof.results()
            budget.symmetries[asked] = len(self._renamings) > 1
            has_new |= len(self._renamings) > 1
        return has_new

    def _begin(self) -> None:
        """Start a new search with the reductions that are proved so far."""
        automaton = self._automaton
        if self._native is None:
            system = replace(automaton.system, ignored=tuple(self._ignored or ()))
            self._native = compile_native(system, optimized=False)
        memory = self._request.memory * 3 // 4  # the rest is for the graph
        self._space = ZoneSpace(automaton, self._native, memory, self._renamings or [identity(automaton)])
        self._search = ZoneSearch(self._space).from_start(initial_locations(self._space))
        self._tested = 0
        self._start_walks()

    def _start_walks(self) -> None:
        """Prepare the random runs of the audit, and start them in another process if the search is large."""
        self._walks = Ahead(AUDIT, partial(random_walk, self._search, self._model))
        if self._request.budget.has_many_zones:
            self._walks.start(self._background, self._model, _AUDITS[-1])

    def _explore(self) -> Stop | None:
        """Run the search. Return why it stopped early, or None if it is complete."""
        request = self._request
        for _ in self._search.slices():
            self._find_violations()
            self._report_progress()
            self._walks.collect()
            stored = self._search.fields.stored
            is_many = stored > threshold(_MANY_ZONES, low=0)
            is_decided = request.selection.names <= self._verdicts.keys()
            if is_many and is_decided and not request.options.get("exhaustive"):
                return Stop(Cause.NOT_NEEDED, f"the search ended after {self._count}; add --exhaustive")
            if is_many and not self._search.has_failed and self._add_reduction():
                self._begin()
                return self._explore()
            if request.max_states is not None and stored > request.max_states:
                return Stop(Cause.NOT_NEEDED, f"the search reached its limit after {self._count}")
        return self._fail(self._failing_run()) if self._search.has_failed else None

    def _add_reduction(self) -> bool:
        """Turn on the reductions that a search of this size is worth. Return whether there is a new one.

        Without obsolete messages, a proof names the spread of its counters. So they stay while they cost little.
        """
        budget = self._request.budget
        before = budget.has_many_zones, budget.drops_messages
        has_backlogs = bool(self._model.parameters[SLOW_LINKS] or self._automaton.timing.pauses)
        is_large = self._search.fields.stored > threshold(4 * _MANY_ZONES, low=0)
        budget.has_many_zones = True
        if self._request.zones_may_drop_messages:
            budget.drops_messages |= has_backlogs or is_large or not self._model.counting
        if before == (budget.has_many_zones, budget.drops_messages):
            return False

        has_new = self._reduce(self._samples())
        if not has_new and not before[0]:
            self._start_walks()
        return has_new

    def _samples(self) -> SampledStates | None:
        """Return some locations on which a symmetry is tested before its proof."""
        space = self._space
        if (node := node_domain(self._model)) is None:
            return None
        spacing = space.fields.count // _SAMPLES
        return SampledStates(space.native, node, lambda k: space.state_of(k * spacing), _SAMPLES)

    def _find_violations(self) -> None:
        """Record a counterexample for each invariant of the model that a newly reached location violates."""
        locations = self._space.locations[self._tested :]
        locations = locations[self._search.has_reached(locations)]
        self._tested = self._space.fields.count
        violated = self._space.column(Location.violated, locations)
        for k, prop in enumerate(self._states):
            found = locations[violated >> k & 1 == 1]
            if found.size and prop.scope is Scope.ALWAYS and prop.name not in self._verdicts:
                confirm = partial(self._violation, prop, int(found[0]))
                self._verdicts[prop.name] = unless_spurious(self._space.system, self._builder, prop, confirm)
                if self._request.on_verdict is not None:
                    self._request.on_verdict(self._verdicts[prop.name])

    def _violation(self, prop: Property, location: int) -> Verdict:
        """Return the verdict for a location that violates a state property, with a replayed run to it."""
        run = run_of(self._space, self._model, schedule_to(self._search, stay_in(self._space, location)))
        if prop.scope is not Scope.ALWAYS:  # until nothing waits
            run.follow([Event(UNBOUNDED, None)])
        return confirm_violation(self._builder, prop, run.trace())

    def _failing_run(self) -> Trace:
        """Return a run that ends with the model error that stopped the search."""
        fields = self._search.fields
        end = stay_in(self._space, fields.failed, label=fields.failed_label)
        run = run_of(self._space, self._model, schedule_to(self._search, end))
        for outcome in run.interpreter.outcomes(run.state):
            if outcome.fault is not None:
                return run.trace(outcome.step)
        raise ReplayError("the zones have a model error in a state where the interpreter finds none")

    def _fail(self, trace: Trace) -> Stop:
        """Record a model error, and withdraw all proofs."""
        assert trace.fault is not None
        self._verdicts = {name: verdict for name, verdict in self._verdicts.items() if not verdict.is_proof}
        self._verdicts[NO_MODEL_ERROR.name] = self._builder.model_error(NO_MODEL_ERROR, trace.fault, trace)
        return STOPPED_AT_ERROR

    def _report_progress(self) -> None:
        request = self._request
        fields = self._search.fields
        if request.on_progress is not None:
            seconds = request.deadline.elapsed
            rate = fields.transitions / (seconds - self._started)
            counts = fields.stored, fields.transitions, self._search.depth, 0, self._space.memory, request.memory
            violated = tuple(name for name, verdict in self._verdicts.items() if verdict.outcome is Outcome.VIOLATED)
            request.on_progress(Progress(request.title, *counts, rate, seconds, violated=violated, unit="zone"))
        request.deadline.attend()

    # The verdicts of a complete search.

    def _decide(self) -> None:
        """Audit a complete search, and decide the remaining properties on its graph."""
        request = self._request
        zones = ZoneGraph(self._search)
        runs = ZoneRuns(zones, self._model, self._conditions)
        is_large = zones.zones.size > threshold(_MANY_ZONES, low=0)
        if is_large and any(prop.function is recovery for prop, _ in request.selection.temporal):
            runs.figure.start(self._background, self._model)
        with activity(AUDIT):
            zones_per_run = _ZONES_PER_AUDIT * (4 if self.is_folded else 1)  # its runs are longer, and have long links
            count = _AUDITS[min(zones.zones.size // zones_per_run, len(_AUDITS) - 1)]
            audit_zones(self._search, self._walks.results(count))
        if request.gaps is not None:
            from conclave.engines.audit.gaps import audit_gaps

            audit_gaps(self._space.native, request.gaps)
        self._runs = runs
        builder = self._builder
        for name, early in self._verdicts.items():  # these were found while the search was under way
            self._verdicts[name] = replace(early, scope=builder.scope, extent=builder.extent)
        self._verdicts[NO_MODEL_ERROR.name] = builder.build(NO_MODEL_ERROR, Outcome.HOLDS)

        if request.asks_about_starvation and NO_STARVED_TIMEOUT.name not in request.properties:
            with suppress(Undecided):
                self._verdicts[NO_STARVED_TIMEOUT.name] = runs.passing_of_time(builder)
        for prop in self._states:
            self._record(prop, partial(self._state_verdict, runs, prop))
        for temporal, formula in request.selection.temporal:
            self._record(temporal, partial(runs.verdict, temporal, formula, builder))
        for temporal, formula in self._in_passing:
            with suppress(Undecided):
                if self._verdicts[temporal.name].is_proof:
                    decide = partial(runs.verdict, temporal, formula, builder)
                    self._lasting_leader = unless_spurious(self._space.system, builder, temporal, decide)

    def _record(self, prop: Property | TemporalProperty, decide: Callable[[], Verdict]) -> None:
        """Record the verdict of a property that has none yet. If zones do not decide it, add it to ``undecided``."""
        if prop.name in self._verdicts:
            return
        try:
            self._verdicts[prop.name] = unless_spurious(self._space.system, self._builder, prop, decide)
        except Undecided as problem:
            self.undecided.append(prop.name)
            reason = f"{problem}, and ticks have too many states; resolution= searches them all"
            self._verdicts[prop.name] = self._builder.unknown(prop, Stop(Cause.INCONCLUSIVE, reason))

    def _state_verdict(self, runs: ZoneRuns, prop: Property) -> Verdict:
        """Decide a state property in the locations to which it applies."""
        if prop.function is leader_within:
            return runs.time_limit(prop, self._builder)
        k = self._states.index(prop)
        locations = runs.zones.locations[_in_scope(runs.zones, prop.scope)]
        violating = locations[self._space.column(Location.violated, locations) >> k & 1 == 1]
        if violating.size:
            return self._violation(prop, int(violating[0]))

        vacuous = None
        if not locations.size:
            vacuous = f"no {'quiescent' if prop.scope is Scope.QUIESCENT else 'terminal'} state is reachable"
            vacuous += " before the horizon" if self._builder.extent.horizon else ""
        elif prop.lacking is not None and self._space.system.predicates[k].is_always_true:
            vacuous = prop.lacking.missing
        return self._builder.build(prop, Outcome.HOLDS, vacuous=vacuous)

    # The result.

    @property
    def _count(self) -> str:
        return plural(self._search.fields.stored, "zone")

    def _most_varied(self) -> str:
        """Return a clause that names the variables with the most values in a sample of locations, or an empty text."""
        space = self._space
        count = space.fields.count
        if count < _SAMPLED_VALUES or self._request.is_follow_up:
            return ""
        numbers = range(0, count, count // _SAMPLED_VALUES)
        states = [space.system.decode(space.native.layout.unpack(space.state_of(number))) for number in numbers]
        model = space.system.model
        return f"; {most_varied(model, states, model.networks)}"  # a stalled link always has the most

    @property
    def _builder(self) -> VerdictBuilder:
        system = self._space.system
        details = (SKIPS_IGNORED,) if system.ignored else ()
        extent = Extent(Method.PARTIAL, self._search.fields.stored, details=details, unit="zone")
        if self._runs is not None:
            reached = int(self._runs.at_horizon.sum())
            limits = system.horizon if reached or system.may_miss_horizon else ()
            extent = replace(extent, method=Method.EXHAUSTIVE, limits=limits, states_at_horizon=reached or None)
        return VerdictBuilder(EXPLORER, self._model, extent, finds_shortest=False)

    def _result(self, stop: Stop | None) -> Run:
        """Return the result of the check, with ``stop`` as the reason for each missing verdict."""
        request = self._request
        model = self._model
        chosen = request.selection
        asked = [NO_MODEL_ERROR, *chosen.properties]
        verdicts = {prop.name: self._builder.unknown(prop, stop) for prop in asked if stop} | self._verdicts
        listed = (verdicts[prop.name] for prop in asked if prop.name not in self._left_out)
        rules = () if self._runs is None else tuple(_rule_statistics(self._runs.zones))
        result = Run(
            model,
            request.name,
            parameters=shown_parameters(model),
            verdicts=tuple(listed),
            figures=self._statistics(),
            rules=rules,
            notes=(*never_enabled_notes(model, rules), *reading_notes(model)),
            interrupted=stop is not None and stop.cause is Cause.INTERRUPT,
            left_out={
                **self._left_out,
                **chosen.left_out,
                **({} if request.properties else unchecked_predicates(type(model))),
            },
            lasting_leader=self._lasting_leader,
            starvation=None if NO_STARVED_TIMEOUT in asked else verdicts.get(NO_STARVED_TIMEOUT.name),
        )
        runs = self._runs
        return result if runs is None else mark_empty_uniqueness(result, chosen.states, runs.unreached.__contains__)

    def _statistics(self) -> Statistics:
        fields = self._search.fields
        elapsed = self._request.deadline.elapsed
        runs = self._runs
        return Statistics(
            states=fields.stored,
            transitions=fields.transitions if runs is None else runs.graph.transitions,
            depth=self._search.depth,
            terminal=0 if runs is None else int(_in_scope(runs.zones, Scope.STUCK).sum()),
            quiescent=0 if runs is None else int(_in_scope(runs.zones, Scope.QUIESCENT).sum()),
            memory=self._space.memory,
            seconds=elapsed - self._started,
            total=elapsed,
            complete=runs is not None,
            bits=self._space.native.layout.bits,
            initial=len(self._space.native.initial),
            has_zones=True,
        )


class _FoldedCheck(_ZoneCheck):
    """A check with folded links. It uses no reduction, since these ignore the marks of a folded link."""

    is_folded = True

    def _reduce(self, samples: SampledStates | None = None) -> bool:
        return False

    def _violation(self, prop: Property, location: int) -> Verdict:
        return self._builder.unknown(prop, Stop(Cause.INCONCLUSIVE, "a path over folded links violates it"))


def _in_scope(zones: ZoneGraph, scope: Scope) -> BoolArray:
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
    return ~has_timer & ~zones.enabling(busy)


def _rule_statistics(zones: ZoneGraph) -> Iterator[RuleStatistics]:
    """Yield for each rule how many zones enable it, and how many transitions take it."""
    space = zones.space
    for rule in space.system.model.rules:
        labels = np.array([move.rule is rule and move.has_target for move in space.automaton.moves])
        enabled = int(zones.enabling(labels).sum())
        may_be_hidden = space.system.ignored and rule.network is not None
        if enabled or not (belongs_to_environment(rule) or may_be_hidden):
            taken = int(zones.graph.labeled(labels).sum())
            is_fault = rule.kind is RuleKind.FAULT
            yield RuleStatistics(rule.name, enabled, taken, 0, position=rule.position, is_fault=is_fault)
