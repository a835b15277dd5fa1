"""Tests each "holds up to the horizon" on runs of the lifted model, which ignores its bounds.

``look_beyond`` first repeats the counterexamples of the counted model. It then shares a fixed amount of work between
random walks, which are checked for bad states and prefixes, and the searches for loops (``loops.py``). Fair runs
after a few faults follow, and random runs in machine code if the walks were still finding new states. If a number
outgrows a type that may be extended, the search begins again with a wider one.

The walks are a sample: they can overturn a verdict, but prove none. They are seeded and limited by work, not by the
clock, so the result is the same on every machine.
"""

from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from math import inf
from random import Random

from conclave.base.deadline import Cause
from conclave.base.errors import ModelFault
from conclave.checking.beyond.bad_prefixes import BadPrefixSearch
from conclave.checking.beyond.bad_states import BadStateSearch, ViolationSearch
from conclave.checking.beyond.chance import without_unsupported_chances
from conclave.checking.beyond.counting import Counted, with_counted_verdicts
from conclave.checking.beyond.errands import Sample, WalkReport
from conclave.checking.beyond.findings import ESCAPE_NOTE, Findings
from conclave.checking.beyond.lifting import extensible_capacities, extensible_ranges, first_passed_bound, lift, lift_by
from conclave.checking.beyond.loops import LoopSearch
from conclave.checking.beyond.schedules import Scheduler
from conclave.checking.beyond.scout import Scout, Scouts
from conclave.checking.beyond.stepper import OutOfWork, Stepper, TypeTooSmall, Walk, Work
from conclave.engines.liveness.horizon.formulas import has_eventuality, may_have_bad_prefix
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.data.sizes import Size, open_sizes
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.step_properties import Refinement
from conclave.semantics.traces.widened_model import embed_state, has_within

_WORK = 20_000
"""The steps that the search may execute."""
_WORK_FOR_COUNTERS = 6_000
"""Likewise if only spreads bound the model or its counted copy. A search has then covered the runs in which counters
grow together.
"""
_SETTLING_WORK = 6_000
"""The further steps for runs that are fair to every step after their last fault."""
_REPORT_WORK = 10_000
"""The steps for shortening a counterexample, and for finding a way out of its loop."""
_RESERVE = 0.5
"""The share of the remaining steps that one attempt at a loop leaves to the other searches."""
_COMPILED_ROOM = 8
"""How far numbers may grow in compiled runs. Wider types take longer to compile."""
_NEAR = 20
_MAX_BACKTRACK = 8
_MAX_DISTANCE = 1000
_MAX_WALKS = 400
"""Counted from the last walk that came closer to a bound."""
_WALK_LENGTHS = (15, 15, 30, 30, 60, 120)
_SETTLING_WALKS = 40
_SETTLING_STEPS = 300
_SETTLING_LOOPS = 3
"""The first loops of a walk may still differ from the later ones, in how their numbers compare."""
_DISTURBANCES = (1, 0, 2, 1, 3)
_STEPS_BEFORE_DISTURBANCE = (0, 2, 6, 40, 40)


class _Obstacle(Exception):
    """No walk can be taken. The message says why."""


def look_beyond(
    result: Run, names: Collection[str], counted: Counted | None = None, scouts: Scouts | None = None
) -> Run:
    """Return ``result`` with other verdicts for those of the named properties that are decided beyond the horizon."""
    counted = counted or Counted()
    names = [name for name in names if name not in counted.proved]
    if names:
        is_covered = {*names} <= {*counted.holding, *counted.counterexamples}
        sample = sample_for(result, names, counted.ranges, is_covered)
        result = _look_for_violations(result, sample, counted, (scouts or Scouts()).walks)
    return with_counted_verdicts(without_unsupported_chances(result, counted), counted)


def sample_for(result: Run, names: Collection[str], ranges: Mapping[str, int], is_covered: bool) -> Sample:
    """is_covered: whether the counted copy has decided all these properties."""
    is_infinite = any(verdict.cause is Cause.UNBOUNDED for verdict in result.verdicts)
    return Sample(tuple(names), ranges, is_brief=is_covered or is_infinite or not has_within(result.model))


def try_sample(model: Model, sample: Sample) -> WalkReport:
    """Take the walks in the interpreter, and say only how they end."""
    try:
        search = _walked(model, sample, Counted())
    except _Obstacle:
        return WalkReport(is_clear=False, is_out_of_work=False, ranges={}, exceeded={})
    return WalkReport(not search.has_found, search.is_out_of_work, search.ranges, search.exceeded)


def _look_for_violations(result: Run, sample: Sample, counted: Counted, scout: Scout[Sample, WalkReport]) -> Run:
    try:
        search = None
        if scout.is_on(sample) and not counted.counterexamples:
            search = _after_scout(result.model, sample, scout)
        scout.stop()
        if search is None:
            search = _walked(result.model, sample, counted)
            if search.is_out_of_work:
                search.run_compiled()
    except _Obstacle as obstacle:
        return _untested(result, str(obstacle))

    verdicts = tuple(search.revise(verdict) for verdict in result.verdicts)
    return replace(result, verdicts=verdicts, notes=(*result.notes, *search.notes))


def _after_scout(model: Model, sample: Sample, scout: Scout[Sample, WalkReport]) -> "_Search | None":
    """Return a search that has taken only the compiled runs, or None if it has to repeat the scout's walks."""
    if not scout.is_back:  # use the time for what the usual report calls for
        usual = WalkReport(is_clear=True, is_out_of_work=True, ranges=sample.ranges, exceeded={})
        search = _after_report(model, sample, usual)
        if _clear_report(model, scout) == usual:
            return search

    report = _clear_report(model, scout)
    return None if report is None else _after_report(model, sample, report)


def _clear_report(model: Model, scout: Scout[Sample, WalkReport]) -> WalkReport | None:
    """Return the report if the walks have found nothing, and would get no further with the sizes of ``model``."""
    report = scout.wait()
    if report is None or not report.is_clear:
        return None
    if not report.exceeded:
        return report

    lifted = lift(model, report.ranges)
    if lifted is None or any(open_sizes(lifted)[size] > value for size, value in report.exceeded.items()):
        return None
    return report._replace(exceeded={})


def _after_report(model: Model, sample: Sample, report: WalkReport) -> "_Search":
    sample = sample._replace(ranges=report.ranges)
    search = _Search(model, Stepper(_lifted(model, sample), Work(inf), ()), sample)
    if report.is_out_of_work:
        search.run_compiled()
    return search


def _walked(model: Model, sample: Sample, counted: Counted) -> "_Search":
    """Return a search that has taken the walks in the interpreter. It begins again whenever a type is extended."""
    work = Work(_WORK_FOR_COUNTERS if sample.is_brief else _WORK)
    lifted = _lifted(model, sample)
    extensible = extensible_ranges(lifted) | extensible_capacities(lifted)
    extensible = {name: size for name, size in extensible.items() if name not in sample.ranges}
    while True:
        try:
            search = _Search(model, Stepper(lifted, work, extensible), sample)
            search.adopt(counted)
            search.run()
            search.run_until_settled()
        except OutOfWork:
            raise _Obstacle("it has too many steps in one state") from None
        except TypeTooSmall as error:
            name = error.args[0]
            wider = {**sample.ranges, name: extensible.pop(name)}
            if extended := lift(model, wider):
                lifted = extended
                sample = sample._replace(ranges=wider)
        else:
            extensible.clear()
            return search


def _lifted(model: Model, sample: Sample) -> Model:
    lifted = lift(model, sample.ranges)
    if lifted is None:
        raise _Obstacle("its types have no room for larger numbers")
    return lifted


def _untested(result: Run, obstacle: str) -> Run:
    note = f"no run beyond the horizon of the model was tried, since {obstacle}; check it with wider bounds, too"
    return replace(result, notes=(*result.notes, note))


class _Search:
    """Shares the work among random walks and the searches for loops. State properties are checked on all walks."""

    def __init__(self, model: Model, stepper: Stepper, sample: Sample) -> None:
        self._model = model
        self.ranges = sample.ranges
        self._stepper = stepper
        self._random = Random(0)
        self._approach: Walk | None = None
        """The first walk that got to a bound; until then, the longest one."""
        self._has_arrived = bool(model.counting)  # A spread is always near.
        self.notes: tuple[str, ...] = ()

        selection = select_properties(stepper.model, list(sample.names))
        # The abstract model of a refinement keeps its own bounds.
        states = [p for p in selection.states if not p.is_witness and not isinstance(p.function, Refinement)]
        if selection.errors:
            states.append(NO_MODEL_ERROR)
        self._safety: dict[str, ViolationSearch] = {prop.name: BadStateSearch(stepper, prop) for prop in states}
        self._state_properties = {prop.name for prop in states} - {NO_MODEL_ERROR.name}
        self._liveness: dict[str, LoopSearch] = {}
        self._adopted: set[str] = set()
        for prop, formula in selection.temporal:
            if is_ctl(formula):
                continue
            resolved = resolve_atoms(stepper.model, formula)
            if may_have_bad_prefix(resolved):
                self._safety[prop.name] = BadPrefixSearch(stepper, resolved)
            if has_eventuality(resolved):
                self._liveness[prop.name] = LoopSearch(stepper, resolved, self._random, prop.is_almost_sure)

    @property
    def has_found(self) -> bool:
        searches: list[ViolationSearch | LoopSearch] = [*self._safety.values(), *self._liveness.values()]
        return any(search.found is not None for search in searches)

    @property
    def is_out_of_work(self) -> bool:
        """Whether the work has ended while the walks still met new states."""
        return self._stepper.work.steps < 0

    @property
    def exceeded(self) -> dict[Size, int]:
        """The open sizes that some step has exceeded, with their values."""
        sizes = open_sizes(self._stepper.model)
        return {size: value for size, value in sizes.items() if size in self._stepper.interpreter.exceeded}

    def adopt(self, counted: Counted) -> None:
        """Repeat and judge runs of the counted copy. That is not paid from the work of the search."""
        with self._stepper.work.separately(inf):
            for name, trace in counted.counterexamples.items():
                walk = self._stepper.imitate(trace)
                for search in self._safety.values():
                    if search.found is None:
                        search.inspect(walk)
                if name in self._liveness and trace.loop_start is not None and len(walk.edges) == len(trace):
                    loops = self._liveness[name]
                    examine = loops.examine_trapped if counted.is_exact else loops.examine
                    with suppress(ModelFault):
                        examine(walk, trace.loop_start)
                    self._adopted.add(name)

    def run(self) -> None:
        work = self._stepper.work
        spent: dict[LoopSearch | None, float] = dict.fromkeys([None, *self._liveness.values()], 0)
        with suppress(OutOfWork):
            walks = 0
            while walks < _MAX_WALKS:
                safety = [search for search in self._safety.values() if search.found is None]
                waiting = [search for search in spent if (not search.is_done if search else safety)]
                if not waiting:
                    return

                turn = min(waiting, key=spent.__getitem__)
                before = work.steps
                approach = self._approach
                walk = self._walk(turn, reserve=work.steps * _RESERVE if len(waiting) > 1 else 0)
                for search in safety:
                    search.inspect(walk)
                spent[turn] += before - work.steps
                walks = walks + 1 if self._approach is approach else 0

    def run_until_settled(self) -> None:
        """Follow strongly fair runs after a few faults, until they end or repeat.

        If every fair run after some fault passes the bound, the bounded model shows nothing about that fault.
        """
        work = self._stepper.work
        try:
            with work.separately(_SETTLING_WORK), suppress(OutOfWork):
                for number in range(_SETTLING_WALKS):
                    if searches := [search for search in self._liveness.values() if not search.is_done]:
                        with suppress(ModelFault):
                            self._settle(searches, _DISTURBANCES[number % len(_DISTURBANCES)])
        except TypeTooSmall:
            work.steps = _WORK  # The whole search begins again.
            raise

    def _settle(self, searches: Collection[LoopSearch], disturbances: int) -> None:
        scheduler = Scheduler(self._stepper, self._random)
        walk = self._initial_walk()
        for _ in range(disturbances):
            next(scheduler.take_turns(walk, self._random.choice(_STEPS_BEFORE_DISTURBANCE)), None)
            scheduler.disturb(walk)
        for start in islice(scheduler.take_turns(walk, _SETTLING_STEPS), _SETTLING_LOOPS):
            for search in searches:
                search.examine_fair(walk, start)

    def run_compiled(self) -> None:
        """Go on in machine code."""
        work = self._stepper.work
        names = {name for name in self._state_properties if self._safety[name].found is None}
        if not names or not has_within(self._model):
            return
        lifted = lift_by(self._model, self.ranges, room=_COMPILED_ROOM, extra_capacity=0)
        if lifted is None:
            return

        from conclave.checking.beyond.compiled_runs import violating_runs

        for name, trace in violating_runs(self._model, lifted, names):
            work.steps = _REPORT_WORK
            with suppress(OutOfWork):
                self._safety[name].inspect(self._stepper.repeat(trace))

    def _walk(self, search: LoopSearch | None, reserve: float) -> Walk:
        """Take one walk. A search for a loop leaves ``reserve`` steps, so that it does not starve the others."""
        stepper = self._stepper
        walk = self._initial_walk()
        if search is None:
            return self._wander(walk)

        stepper.work.steps -= reserve
        try:
            with suppress(OutOfWork, ModelFault):  # A predicate need not be defined beyond the bounds.
                search.attempt(walk)
        finally:
            stepper.work.steps += reserve
        return walk

    def _initial_walk(self) -> Walk:
        stepper = self._stepper
        stepper.work.spend(5)
        initial = embed_state(self._model, stepper.model, random_initial_state(self._model, self._random))
        return Walk([stepper.vertex(initial)])

    def _wander(self, walk: Walk) -> Walk:
        """Return a random walk. A bound may be far away, so some branch off near the end of the way to it."""
        stepper = self._stepper
        random = self._random
        approach = self._approach
        is_far = approach is not None and (not self._has_arrived or len(approach.edges) > _NEAR)
        if approach is not None and is_far and random.random() < 0.6:
            walk = approach.prefix(max(0, len(approach.edges) - random.randrange(_MAX_BACKTRACK)))
        start = len(walk.edges)
        Scheduler(stepper, random).wander(walk, random.choice(_WALK_LENGTHS))
        if self._has_arrived:
            return walk

        for length, step in enumerate(list(walk.steps())[start:], start):
            stepper.work.spend(1)
            if first_passed_bound(stepper.model, [step]) is not None:
                self._has_arrived = True
                self._approach = walk.prefix(length)
                return walk
        if approach is None or len(approach.edges) < len(walk.edges) <= _MAX_DISTANCE:
            self._approach = walk
        return walk

    def revise(self, verdict: Verdict) -> Verdict:
        """Return the verdict that the search has found for the same property, or else ``verdict``."""
        work = self._stepper.work
        work.steps = _REPORT_WORK
        findings = Findings(self._model, self._stepper, verdict)
        safety = self._safety.get(verdict.property)
        if safety is not None and safety.found is not None:
            safety.shorten()
            work.steps = _REPORT_WORK
            safety.delete_faults()
            return findings.of_bad_state(safety.found)

        liveness = self._liveness.get(verdict.property)
        if liveness is None or liveness.found is None:
            return verdict
        improvements = [liveness.avoid_faults, liveness.shorten, liveness.delete_steps]
        if verdict.property in self._adopted:  # Random walks rarely find a shorter loop than the explorer's.
            improvements = [liveness.delete_steps]
        for improve in improvements:
            improve()
            work.steps = _REPORT_WORK
        revised = findings.of_loop(liveness.found)
        work.steps = _REPORT_WORK
        has_loop = revised.beyond and revised.trace and revised.trace.loop_start not in (None, len(revised.trace))
        if has_loop and not self.notes and liveness.can_escape(liveness.found):
            self.notes = (ESCAPE_NOTE.format(verdict.property),)
        return revised
