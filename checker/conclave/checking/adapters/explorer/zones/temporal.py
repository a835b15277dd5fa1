"""Verdicts on the runs of a model, from the graph of its zones.

A proof needs all of this: time cannot stop, no fair loop violates the property, chance stops the ties that it assumes
to stop, and no bound hides a loop. Each test errs on the side of ``Undecided``.
A claim with probability 1 is not violated by a loop that chance ends (``engines/zones/draws.py``).
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any

import numpy as np

from conclave.base import budgets
from conclave.base.deadline import Cause, OutOfTime, under_deadline
from conclave.base.stopwatch import activity
from conclave.base.text import Text
from conclave.base.work import Allowance, spending
from conclave.checking.adapters.explorer.zones.ahead import PiecesAhead
from conclave.checking.adapters.explorer.zones.horizon import Horizon
from conclave.checking.adapters.explorer.zones.outages import Outages
from conclave.checking.answers.excused_recovery import can_elect_after_loss
from conclave.checking.answers.temporal import as_unlucky, valuation_of, with_vacuity, witness_of
from conclave.engines.counterexamples.confirm import premise_of, reachability_goal
from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.decide import TemporalChecker, find_vacuity
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.labels import Labels
from conclave.engines.liveness.graph.shortest_paths import paths_from
from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.engines.liveness.graph.valuation import Valuation, holds_somewhere
from conclave.engines.liveness.ltl.shapes import FormulaShape, conjuncts, shape_of
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.liveness.run_graph import AtomValues
from conclave.engines.zones.following import run_of
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.loops import LoopQuery, may_stop_time
from conclave.engines.zones.schedule import Schedule, schedule_to, stay_in
from conclave.engines.zones.search import initial_locations
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.lifted_bounds import has_known_progress
from conclave.language.data.variant import variant_of
from conclave.language.election import has_leaders
from conclave.language.formulas.formula import TRUE, Atom, Formula, atom, atoms_of, avoids_faults, is_ctl, steps_of
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.model import Model, Rule
from conclave.language.properties import Property, TemporalProperty
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.timer_conditions import is_wider
from conclave.semantics.results import refutation
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.outage import Failover
from conclave.semantics.results.reasons import WIDER, with_remedies
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Outcome, Stop, Verdict, VerdictBuilder, horizon_of
from conclave.semantics.traces.random_loops import PartialDraw, chooses_at_random, needs_trap, random_rules_in_loop
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT, none_starves
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.semantics.transitions.system import TransitionSystem
from conclave.specs.election import elected, has_equal_terms, recovery, termination, uniqueness
from conclave.specs.operation import followed_by_all, no_deposal, stability, stays_in_office
from conclave.verdicts.violations import confirm_violation, formula_errors

if TYPE_CHECKING:
    from conclave.engines.zones.draws import Draws

_FAILOVER = "failover time"


class Conditions(StateFormulas):
    """What the formulas ask of a location. A symmetry may permute the members of each of the ``sets``."""

    def __init__(self, system: TransitionSystem, temporal: Sequence[tuple[TemporalProperty, Formula]]) -> None:
        super().__init__(system, system.terms)
        self.sets: list[list[Expr]] = []
        self.names_nodes = False
        """Whether a formula asks for a step with certain arguments, which a symmetry would not preserve."""
        for prop, formula in temporal:
            if prop is not NO_STARVED_TIMEOUT:
                with formula_errors(prop):
                    names = (name for text in steps_of(formula) for name in parse_step_names(system.model, text))
                    self.names_nodes |= any(name.required for name in names)
                    self.sets += ([*map(self.of, alike)] for alike in _asked(resolve_atoms(system.model, formula)))
        if timing_of(system.model).waits_for_halts:
            self.sets += ([*map(self.of, alike)] for alike in _asked(none_starves(system.model)))
        self.sets.append([self.error])

    def of(self, formula: Formula) -> Expr:
        """Return a state formula as an expression over the location."""
        return self.value(to_nnf(resolve_atoms(self.system.model, formula), positive=True))


def compile_questions(
    system: TransitionSystem, temporal: Sequence[tuple[TemporalProperty, Formula]], is_settled: bool = False
) -> Conditions:
    """Compile all predicates that a check will ask. They decide the phases of a timer, and which variables are dead."""
    if is_settled:
        from conclave.engines.zones.settled import leader_conditions

        leader_conditions(system)
    conditions = Conditions(system, temporal)
    for occasion in _occasions(system):
        system.compile_predicate(occasion.__name__, occasion)
    for prop, _ in temporal:
        with formula_errors(prop):
            if (witness := prop.witness(system.model)) is not None:
                for one in atoms_of(resolve_atoms(system.model, witness)).values():
                    conditions.of(one)
    return conditions


def _occasions(system: TransitionSystem) -> list[Callable[[Any], bool]]:
    """Return what uniqueness needs in order to be put to the test."""
    if not has_leaders(system.model):
        return []
    # Saturation keeps terms apart only if something compares them.
    has_terms = not system.gaps or any(one.python is uniqueness for one in system.predicates)
    return [elected, has_equal_terms] if has_terms else [elected]


def _asked(formula: Formula) -> Iterator[Sequence[Formula]]:
    """Yield the state formulas that deciding a formula evaluates, in sets whose members a symmetry may permute."""
    for part in conjuncts(formula):
        if is_ctl(part) or (shape := shape_of(part)) is None:
            yield from ([one] for one in atoms_of(part).values())
        else:
            yield from ([shape.first], [shape.hold], [shape.lasting], shape.recur)
            yield [] if shape.trigger is None else [shape.trigger]


def _if_affordable(find: Callable[[], Failover], zones: ZoneGraph) -> Failover | None:
    work = budgets.FAILOVER_WORK + budgets.FAILOVER_WORK_PER_ZONE * zones.search.fields.stored
    allowance = Allowance(work, "the search for the failover time")
    try:
        with spending(allowance) as deadline, under_deadline(deadline):
            return find()
    except OutOfTime:
        if not allowance.is_spent():
            raise
        return None


class _AtHorizon(Exception):
    """A violation may lie beyond the horizon, to which ``trace`` leads."""

    def __init__(self, trace: Trace) -> None:
        self.trace = trace

    def doubted(self, verdict: Verdict) -> Verdict:
        """Return the verdict as unknown, with the run to the horizon."""
        problem = Text("no violation up to ", horizon_of(verdict.limits), ", but one may follow beyond it")
        reason = with_remedies(problem, WIDER)
        return replace(verdict.as_unknown(Stop(Cause.HORIZON, reason, Safeguard.NO_PROGRESS)), trace=self.trace)


class UnluckyLoop(Undecided):
    """Other random durations may end a violating loop. ``verdict`` stands unless ticks decide."""

    def __init__(self, verdict: Verdict) -> None:
        super().__init__(verdict.reason)
        self.verdict = verdict


class ZoneRuns:
    """Decides temporal properties on the graph of a complete search, or raises ``Undecided``.

    may_lack_figure: whether a proof of recovery may come without a failover time that is slow to find.
    """

    def __init__(
        self,
        zones: ZoneGraph,
        model: Model,
        conditions: Conditions,
        wants_figure: bool = True,
        may_lack_figure: bool = False,
    ) -> None:
        self._wants_figure = wants_figure
        space = self._space = zones.space
        self.zones = zones
        self.model = model
        self.graph = replace(zones.graph, initial=zones.initial)
        self.labels = Labels(space.system, self.graph.labels)
        self._horizon = Horizon(zones)
        self.at_horizon = self._horizon.reached
        self._lacks_steps = self.at_horizon | zones.may_lack_races() | ~zones.is_expanded
        self._conditions = conditions
        self._faults = self.labels.faults()
        self._ties = space.labels_of(lambda move: move.rule.is_clocked_tie)
        outages = self.outages = Outages(zones, model)
        is_exact = not self.at_horizon.any() and not space.system.may_miss_horizon and not zones.search.omits_races
        is_folded = space.automaton.is_folded
        find = outages.upper_bound if is_folded else partial(outages.failover, is_exact)
        # The questions about ties and about isolation need the figure.
        is_optional = may_lack_figure and not self._ties.any() and not variant_of(model).counts_isolation
        self.figure = PiecesAhead(_FAILOVER, lambda _: _if_affordable(find, zones) if is_optional else find())

        occasions = _occasions(space.system)
        wanted = [space.system.compile_predicate(one.__name__, one) for one in occasions]
        possible = [conditions.terms.or_(one.value, one.error) for one in wanted]
        values = zones.values([*possible, *(one for alike in conditions.sets for one in alike)])
        self.unreached = [one for one, holds in zip(occasions, values, strict=False) if not holds.any()]
        """What uniqueness would need to be put to the test."""

    # What the tests for vacuity ask of a ``RunGraph``.

    def evaluate(self, atoms: Sequence[Atom]) -> None:
        self.zones.values([*map(self._conditions.of, atoms)])

    def values(self, atom: Atom) -> AtomValues:
        return AtomValues(self._where(atom), -1)

    def step_mask(self, text: str) -> BoolArray:
        return self.labels.matching(text)

    def holds_somewhere(self, formula: Formula, valuation: Valuation) -> bool:
        return holds_somewhere(self.graph, formula, valuation)

    # Verdicts.

    def passing_of_time(self, builder: VerdictBuilder) -> Verdict:
        """Return the verdict that no fair run without faults is Zeno, or raise ``Undecided``.

        The questions about ties need the figure even if recovery is not checked. A timeout without a duration can
        starve even while time passes.
        """
        if self._space.automaton.timing.waits_for_halts:
            return self._of_formula(NO_STARVED_TIMEOUT, none_starves(self.model), builder)
        self._require_passing_time()
        has_tied_limit = self._space.automaton.timing.leader_within is not None and self._ties.any()
        needs_figure = has_tied_limit or variant_of(self.model).counts_isolation
        failover = self._failover if needs_figure else None
        return builder.build(NO_STARVED_TIMEOUT, Outcome.HOLDS).revise_proof(failover=failover)

    def time_limit(self, prop: Property, builder: VerdictBuilder) -> Verdict:
        """Decide whether each outage without ties ends within ``leader_within``."""
        limit = self._space.automaton.timing.leader_within
        assert limit is not None
        if (trace := self.outages.lasting(limit + 1)) is not None:
            return refutation.confirm_violation(builder, prop, trace)
        verdict = builder.build(prop, Outcome.HOLDS)
        try:
            self._require_room(self.zones, self.outages.is_leaderless, LoopQuery(self.outages.untied))
        except _AtHorizon as doubt:
            return doubt.doubted(verdict)
        return verdict

    def verdict(self, prop: TemporalProperty, formula: Formula, builder: VerdictBuilder) -> Verdict:
        """Decide a temporal property. A counterexample is replayed, and a proof requires that time passes."""
        if prop is NO_STARVED_TIMEOUT:
            return self.passing_of_time(builder)
        return self._of_formula(prop, formula, builder)

    def _of_formula(self, prop: TemporalProperty, formula: Formula, builder: VerdictBuilder) -> Verdict:
        if self.zones.values([self._conditions.error])[0].any():
            raise Undecided("a predicate cannot be evaluated")

        formula = resolve_atoms(self.model, formula)
        verdict = builder.build(prop, Outcome.HOLDS)
        if prop.function is termination and self._space.lead_in is not None:
            self._require_passing_time()
            return verdict.revise_proof(is_met_initially=True)  # and not vacuous, which would blame the model
        try:
            schedule = next(filter(None, self._counterexamples(prop, formula)), None)
        except _AtHorizon as doubt:
            return doubt.doubted(verdict)
        if schedule is not None:
            run = run_of(self._space, self.model, schedule)
            # A prefix refutes stability only once the next step is known to be no fault.
            regular = {rule.name for rule in self.model.rules if rule.kind is not RuleKind.FAULT}
            further = [] if schedule.loop or is_ctl(formula) else run.interpreter.outcomes(run.state, regular)[:1]
            trace = run.trace(*(outcome.step for outcome in further))
            try:
                return self._violation(verdict, trace, prop, formula)
            except ReplayError:
                if self._space.lead_in is not None:  # the way there may satisfy the formula
                    raise Undecided("it fails from the settled cluster on, but not in the whole run") from None
                raise Undecided("zones find a loop that strong fairness or chance may end") from None

        self._require_passing_time()
        verdict = self._with_vacuity(prop, formula, verdict)
        has_figure = prop.function is recovery and self._space.automaton.timing.has_durations
        if not has_figure:
            return verdict
        return verdict.revise_proof(failover=self._failover_if_known if prop.is_almost_sure else self._failover)

    def _violation(self, verdict: Verdict, trace: Trace, prop: TemporalProperty, formula: Formula) -> Verdict:
        """Confirm a run. If chance may end its loop, a claim with probability 1 needs another."""
        if needs_trap(prop, trace):
            if self._partial_rule is not None:
                raise PartialDraw.of(self._partial_rule)
            if doomed := self._doomed_run(formula):
                return confirm_violation(verdict, self._trace(doomed), prop, formula, is_trapped=True)
            if not random_rules_in_loop(trace):
                raise UnluckyLoop(as_unlucky(confirm_violation(verdict, trace, prop, formula, is_trapped=True)))
        return confirm_violation(verdict, trace, prop, formula)

    def occasions(self, prop: TemporalProperty, formula: Formula) -> tuple[bool, bool]:
        """Return whether a proof is not vacuous in this graph; for recovery, also whether a lost leader has an heir."""
        if prop is NO_STARVED_TIMEOUT:
            return True, True
        proof = VerdictBuilder(EXPLORER, self.model).build(prop, Outcome.HOLDS)
        is_tested = not self._with_vacuity(prop, resolve_atoms(self.model, formula), proof).vacuous
        witness = witness_of(self, prop)
        if prop.function is not recovery or witness is None:
            return is_tested, True
        return is_tested, bool(can_elect_after_loss(self, witness, valuation_of(self, witness)))

    def _with_vacuity(self, prop: TemporalProperty, formula: Formula, verdict: Verdict) -> Verdict:
        if not steps_of(formula):
            checker = TemporalChecker(self.graph, valuation_of(self, formula), FairnessGroups.none(self.labels.count))
            verdict = replace(verdict, vacuous=find_vacuity(formula, checker.holds))
        return verdict if verdict.vacuous else with_vacuity(self, prop, formula, verdict)

    @cached_property
    def _failover(self) -> Failover | None:
        if not self._wants_figure:
            return None
        with activity(_FAILOVER):
            (figure,) = self.figure.results()
        if figure is not None and figure.excludes_ties:
            self._require_avoidable_ties()
        return figure

    @cached_property
    def _failover_if_known(self) -> Failover | None:
        """An unlucky loop may be too long to confirm. The proof stands without the figure, unless ties need that."""
        try:
            return self._failover
        except Undecided:
            if self._draws is None or self._ties.any():
                raise
            return None

    # Counterexamples.

    def _counterexamples(self, prop: TemporalProperty, formula: Formula) -> Iterator[Schedule | None]:
        """Yield a counterexample, or None, for each part of a formula."""
        if is_ctl(formula):
            yield self._dead_end(formula)
            return
        if prop.function is no_deposal:
            yield from self._deposed(np.ones_like(self._faults))
            return
        if prop.function is stability:
            yield from self._deposed(~self._faults)
        for shape in map(shape_of, conjuncts(formula)):
            if shape is not None and not shape.forbidden:
                yield from self._runs_despite_chance(shape) if prop.is_almost_sure else [self._run_of_shape(shape)]
            elif prop.function is not stability:
                remedy = "write it with always, eventually or leads_to over state predicates"
                raise Undecided("zones do not decide a formula of this form", remedy)

    def _runs_despite_chance(self, shape: FormulaShape) -> Iterator[Schedule | None]:
        """Yield the suspects for a claim with probability 1, the best first. A partial draw has no probabilities."""
        if self._partial_rule is None:
            yield self._run_of_shape(shape, self._draws)
        elif schedule := self._run_of_shape(shape):
            yield self._run_of_shape(shape, barred=self._space.labels_of(lambda move: chooses_at_random(move.rule)))
            yield schedule

    def _run_of_shape(
        self, shape: FormulaShape, draws: Draws | None = None, barred: BoolArray | np.bool_ = np.False_
    ) -> Schedule | None:
        """Return a run with the shape of a violation, or None if there is none.

        ``draws`` is as for ``LoopQuery``. The loop takes none of the ``barred`` labels.
        """
        zones = self.zones
        if shape.is_safety and shape.trigger is not None:
            return self._schedule_to(zones, self._where(shape.trigger))

        ceasing = self._ceasing(shape)
        spent = self._space.labels_of(lambda move: move.is_fault and move.rule.is_bounded)
        query = LoopQuery(~ceasing & ~spent & ~barred, [*map(self._conditions.of, shape.recur)], draws=draws)
        ties = ceasing & self._ties
        if shape.hold == TRUE and shape.first == TRUE and shape.trigger is None:
            return self._loop_among(zones, self._where(shape.lasting), query, ties)

        # If no such loop exists anywhere, it does not matter where the runs begin.
        anywhere = self._where(shape.lasting) & self._where(shape.hold)
        if not self.at_horizon.any() and not query.suspects(zones, anywhere):
            with suppress(Undecided):
                return self._loop_among(zones, anywhere, query, ties)
        zones = self._from_trigger(shape)
        return self._loop_among(zones, self._where(shape.lasting, zones), query, ties)

    def _doomed_run(self, formula: Formula) -> Schedule | None:
        """Return a violating lasso from whose loop only a fault leads to the goal, or None."""
        for shape in filter(None, map(shape_of, conjuncts(formula))):
            is_bad = np.all([self._where(part) for part in (shape.hold, shape.lasting, *shape.recur)], axis=0)
            hopeful = self.zones.locations[exists_until(self.graph, ~is_bad | self._lacks_steps, labels=~self._faults)]
            zones = self._from_trigger(shape)
            query = LoopQuery(~self._ceasing(shape) & ~self._faults)
            if schedule := query.find(zones, ~np.isin(zones.locations, hopeful)):
                return schedule
        return None

    def _loop_among(self, zones: ZoneGraph, vertices: BoolArray, query: LoopQuery, ties: BoolArray) -> Schedule | None:
        """Return a lasso whose loop stays among the vertices, or None. Raise if ties or the horizon may hide one."""
        if schedule := query.find(zones, vertices):
            return schedule
        if ties.any():
            self._require_avoidable_ties()
            if query.may_last_with_ties(zones, vertices, ties):
                raise Undecided("a race of random timers may return whichever durations are drawn")
        self._require_room(zones, vertices, query)
        return None

    def _ceasing(self, shape: FormulaShape) -> BoolArray:
        """Return the mask of the labels that a run of this shape takes only finitely often.

        Zones have no ticks, and tell a tie from an expiry only in order to leave it out.
        """
        rules = {rule.name: rule for rule in self.model.rules}
        names = {name.rule for step in shape.ceasing for name in parse_step_names(self.model, step.name)}
        ties = {name for name, rule in rules.items() if rule.is_clocked_tie}
        if not self._space.automaton.timing.has_durations:  # then each step but the tick has its own moves
            names = {name for name in names if rules[name].timing is Pace.TICK}
        if not all(rules[name].kind is RuleKind.FAULT for name in (names - ties if ties <= names else names)):
            raise Undecided("zones do not decide a formula about these steps", "note the step in a variable")
        masks = [np.zeros_like(self._ties), *(self.step_mask(step.name) for step in shape.ceasing)]
        return np.asarray(np.any(masks, axis=0))

    def _from_trigger(self, shape: FormulaShape) -> ZoneGraph:
        """Return the graph of the zones that are reachable within ``shape.hold``, from the trigger or the start."""
        zones = self.zones
        search = zones.search_again(region=zones.region(self._where(shape.hold)))
        if shape.trigger is None:
            may_start = zones.locations[self._where(shape.first) & self._where(shape.hold)]
            search.from_start(np.intersect1d(initial_locations(self._space), may_start))
        else:
            search.from_zones(zones.search, zones.zones[self._where(shape.trigger)])
        return ZoneGraph(search.finished())

    def _deposed(self, labels: BoolArray) -> Iterator[Schedule | None]:
        """Yield for each node a run of these labels in which it is the agreed leader and then loses office, or None.

        These are the parts of ``stability`` and ``no deposal`` that have no shape.
        """
        model = self.model
        assert has_leaders(model)
        start = ZoneGraph(self.zones.search_again(labels).from_start(initial_locations(self._space)).finished())
        for node in model.Node:
            followed = start.zones[self._where(followed_by_all(model, node), start)]
            later = ZoneGraph(self.zones.search_again(labels).from_zones(start.search, followed).finished())
            yield self._schedule_to(later, ~self._where(atom(stays_in_office, arguments=(node,)), later))

    def _dead_end(self, formula: Formula) -> Schedule | None:
        """Return a run to a state from which the goal of an ``AG EF`` formula is unreachable, or None.

        A goal is out of reach if no path leads there, and within reach if each run without faults and ties does.
        It suffices that they do so with probability 1.
        """
        self._require_passing_time()
        goal = reachability_goal(formula)
        if goal is None:
            raise Undecided("zones do not decide a formula of this form")
        premise = premise_of(formula)
        is_open = ~self._where(goal)
        asked = is_open if premise is None else is_open & self._where(premise)
        if (phases := self._space.automaton.phases) is not None:  # no run ends in the middle of a tick
            asked = asked & ~self.zones.values([phases.is_crossing])[0]
        labels = ~self._faults if avoids_faults(formula) else None
        hopeful = self.zones.locations[exists_until(self.graph, ~is_open | self._lacks_steps, labels=labels)]
        if schedule := self._schedule_to(self.zones, asked & ~np.isin(self.zones.locations, hopeful)):
            return schedule

        untied = ~self._faults & ~self._ties
        on_the_way = is_open & (paths_from(self.graph.part(is_open, ~self._faults), np.flatnonzero(asked)).depth >= 0)
        query = LoopQuery(untied, draws=self._draws)
        can_leave = False
        if phases is not None and (loops := query.suspects(self.zones, on_the_way)):
            from conclave.engines.zones.ways_out import can_always_leave

            # A fair run that misses the goal gets to one of these loops, and lets time pass there.
            can_leave = can_always_leave(self.zones, loops.vertices & ~self.zones.is_urgent, is_open, untied)
        if not can_leave and query.find(self.zones, on_the_way):
            raise Undecided("zones do not tell whether a loop can be left")
        self._require_avoidable_ties()
        self._require_room(self.zones, on_the_way, query)
        return None

    def _where(self, formula: Formula, zones: ZoneGraph | None = None) -> BoolArray:
        """Return the mask of the vertices that satisfy a state formula, by default in the whole graph."""
        return (zones or self.zones).values([self._conditions.of(formula)])[0]

    def _schedule_to(self, zones: ZoneGraph, vertices: BoolArray) -> Schedule | None:
        """Return a timed run to the location of the first of the vertices, or None if the mask is empty."""
        if not vertices.any():
            return None
        return schedule_to(zones.search, stay_in(self._space, int(zones.locations[vertices][0])))

    def _trace(self, schedule: Schedule) -> Trace:
        return run_of(self._space, self.model, schedule).trace()

    # What a proof needs.

    @cached_property
    def _draws(self) -> Draws | None:
        if not any(map(chooses_at_random, self.model.rules)):
            return None
        from conclave.engines.zones.draws import Draws

        return Draws(self.zones)

    @cached_property
    def _partial_rule(self) -> Rule | None:
        return None if self._draws is None else self._draws.partial_rule(self.model)

    @cached_property
    def _may_stop_time(self) -> bool:
        return may_stop_time(self.zones)

    def _require_passing_time(self) -> None:
        """Raise ``Undecided`` if a fair run without faults may be Zeno."""
        if self._may_stop_time:
            raise Undecided(
                "steps may follow each other forever in one instant", "give one step of their loop a duration"
            )

    def _require_avoidable_ties(self) -> None:
        """Raise ``Undecided`` unless the range of each random timeout is wide enough to avoid all ties.

        Chance can let the timers expire in the order in which they may, each more than a latency after the last.
        It does not choose the drift, so the range counts as on the fastest clock.
        """
        terms = self._conditions.terms
        clocks = self._space.automaton.clocks
        apart = terms.int(self._space.automaton.timing.latency + 1)
        are_narrow = []
        for timer in clocks.ties:
            state = clocks.timer_states[timer]
            ahead = terms.int(len(clocks.ties) - 1)
            may_return = (terms.lt(clocks.timer_states[other].shortest, apart) for other in clocks.ties)
            needed = terms.mul(terms.add(ahead, terms.number(terms.or_(*may_return))), apart)
            too_few = terms.sub(needed, terms.int(1))
            is_narrow = terms.not_(is_wider(terms, timer.stretch, state.shortest, state.longest, too_few))
            are_narrow.append(terms.and_(state.runs, state.is_random, is_narrow))
        if self._ties.any() and self.zones.values([terms.or_(*are_narrow)])[0].any():
            raise Undecided("the range of a random timeout may be too narrow to stop the ties", "widen it")

    def _require_room(self, zones: ZoneGraph, vertices: BoolArray, query: LoopQuery) -> None:
        """Raise ``_AtHorizon`` if a run of the query may continue past the horizon."""
        if has_known_progress(self._space.system.model):
            return
        if found := self._schedule_to(zones, self._horizon.doubts(zones, vertices, query)):
            raise _AtHorizon(self._trace(found))
