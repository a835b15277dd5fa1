"""Tests each proof up to a horizon on runs of the lifted model, which ignores its bounds.

``look_beyond`` first repeats the counterexamples of the unbounded model. It then shares a fixed amount of work between
random walks, which are checked for bad states and prefixes, and the searches for loops (``loops.py``). Fair runs
after a few faults follow, and random runs in machine code if the walks were still finding new states. If a number
outgrows a type that may be extended, the search begins again with a wider one.

The walks are a sample: they can overturn a verdict, but prove none. They are seeded and limited by work, not by the
clock, so the result is the same on every machine.
"""

from collections.abc import Collection, Iterator
from contextlib import suppress
from functools import partial
from itertools import islice
from math import inf
from random import Random

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.errors import ModelFault
from conclave.engines.counterexamples.confirm import counts_steps
from conclave.engines.liveness.horizon.formulas import has_eventuality, may_have_bad_prefix
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Property
from conclave.language.timeouts.waits import has_fine_ticks
from conclave.language.timers import has_instants
from conclave.questions.ahead import JobsAhead
from conclave.questions.lifted.lifting import TypeTooSmall, extensible_capacities, extensible_ranges, lift
from conclave.questions.lifted.walks import RANDOM_RUNS, Unbounded, WalkReport, WalksBeyond, walks_key
from conclave.refuting.walks.bad_prefixes import BadPrefixSearch
from conclave.refuting.walks.bad_states import BadStateSearch, ViolationSearch
from conclave.refuting.walks.findings import FindingsBeyond
from conclave.refuting.walks.loops import LoopSearch
from conclave.refuting.walks.passed_bounds import passes_bound
from conclave.refuting.walks.schedules import Scheduler
from conclave.refuting.walks.stepper import OutOfWork, Stepper, Walk, Work
from conclave.refuting.walks.wider_bounds import is_spurious
from conclave.semantics.interpreter.number_slots import reaches_bound
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.step_properties import Refinement
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.widened_model import embed_state, has_bound
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import (
    Carries,
    Evidence,
    RelatedAnswer,
)
from conclave.workers.log import logged

# Too little work leaves a ◐ that a walk would have refuted, and too much slows down every check
# with a horizon. The tests are in ``tests/checking/beyond/``. A value that names none is a judgment, not a measurement.

_RESERVE = 0.5
"""The share of the remaining steps that one attempt at a loop leaves. With 0, one hard proof starves the others."""

_COST_OF_INSTANTS = 5
"""With instants, no state recurs, so each wait asks all guards anew."""

_MAX_WALKS = 400
"""Since the last walk that came closer to a bound. This ends a tiny model, whose known steps cost almost no work. If it
ends a large one before its work does, no compiled runs follow.
"""
_WALK_LENGTHS = (15, 15, 30, 30, 60, 120)
"""Short walks try many beginnings, and long ones reach large numbers."""
_NEAR = 20
"""Most walks get this far. To a bound that is further away, some follow the way that an earlier walk has found."""
_FOLLOWING_SHARE = 0.6
"""If all did, they would share one beginning."""
_MAX_BACKTRACK = 8
"""They leave that way up to so many steps before its end, which may be a dead end."""
_MAX_DISTANCE = 1000
"""Each walk inspects that way again, so a longer one would use up the work. 10 fails the test of ``WALK_STEPS``."""

# ``test_after_faults.py`` misses a loop with a tenth of the budget or of these steps, and without disturbances.
_SETTLING_STEPS = 300
"""Enough for several elections, so that a loop of them can close."""
_SETTLING_WALKS = 40
"""Like ``_MAX_WALKS``, this only ends a tiny model."""
_SETTLING_LOOPS = 3
"""The first loops of a walk may still differ from the later ones, in how their numbers compare."""
_DISTURBANCES = (1, 0, 2, 1, 3)
"""The faults in successive walks. One comes first, since a large model has work for few walks."""
_STEPS_BEFORE_DISTURBANCE = (0, 2, 6, 40, 40)
"""A fault comes at the start, during the first election, or after it."""


class _Obstacle(Exception):
    """No walk can be taken. The message says why."""


def look_beyond(result: Run, sample: WalksBeyond, unbounded: Unbounded, ahead: JobsAhead) -> Iterator[Evidence]:
    """Yield the runs beyond the horizon in which properties of the sample fail."""
    try:
        search = _searched(result.model, sample, unbounded, ahead)
    except _Obstacle as obstacle:
        yield f"no run beyond the horizon of the model was tried, since {obstacle}; check it with wider bounds, too"
        return

    for verdict in result.verdicts:
        if verdict.cause is Cause.HORIZON and verdict.trace is not None:
            search.continue_run(verdict.property, verdict.trace)
    for verdict in result.verdicts:
        # A run that may be spurious can explain an unknown, but takes no proof away.
        carries = Carries.RUNS | Carries.DOUBTS if verdict.outcome is Outcome.UNKNOWN else Carries.RUNS
        yield RelatedAnswer(search.revise(verdict), carries)


def walk_beyond(result: Run, names: Collection[str]) -> Run:
    """Like ``look_beyond``, for verdicts that come from no plan, and so from no unbounded copy."""
    sample = WalksBeyond(tuple(names), {}, is_brief=not has_bound(result.model))
    return decide(result, look_beyond(result, sample, Unbounded(), JobsAhead()))


def report_on_walks(model: Model, sample: WalksBeyond) -> WalkReport | None:
    """Take the walks in the interpreter. Return None if they meet a counterexample or an obstacle."""
    with suppress(_Obstacle):
        search = _walked(model, sample, Unbounded())
        if not search.refuted:
            return WalkReport(search.is_out_of_work, search.ranges)
    return None


def has_near_bound(model: Model, sample: WalksBeyond) -> bool:
    """Guess whether the model reaches its horizon. Some bounds are only a precaution."""
    with suppress(_Obstacle, OutOfWork):
        _Search(model, Stepper(_lifted(model, sample), Work(budgets.GUESSING_STEPS), ()), sample).walk_to_bound()
        return True
    return False


def _has_compiled_runs(model: Model) -> bool:
    """Machine code takes one tick at a time, so with fine ones its runs end before any bound."""
    return has_bound(model) and not has_fine_ticks(model)


def start_compiled_runs(model: Model, sample: WalksBeyond, ahead: JobsAhead) -> None:
    names = [prop.name for prop in _state_properties(model, sample)]
    if names and _has_compiled_runs(model):
        from conclave.refuting.walks.compiled_runs import compiled_runs

        ahead.start(compiled_runs(model, sample.ranges, names))


def _searched(model: Model, sample: WalksBeyond, unbounded: Unbounded, ahead: JobsAhead) -> _Search:
    report: WalkReport | None = None
    if ahead.is_available and sample.has_walks:
        walks = walks_key(model, sample)
        if not ahead.has_answered(walks):  # else this process has nothing to do meanwhile
            start_compiled_runs(model, sample, ahead)
        if not unbounded.counterexamples:  # walks that were taken ahead have not repeated them
            report = ahead.answer(walks)

    if report is not None:
        sample = sample._replace(ranges=report.ranges)
        search = _Search(model, Stepper(_lifted(model, sample), Work(inf), ()), sample)
        has_more_states = report.is_out_of_work
    else:
        search = _walked(model, sample, unbounded)
        has_more_states = search.is_out_of_work

    if has_more_states:
        search.run_compiled(ahead)
    return search


def _state_properties(model: Model, sample: WalksBeyond) -> list[Property]:
    """The abstract model of a refinement keeps its own bounds."""
    states = select_properties(model, list(sample.names)).states
    return [prop for prop in states if not prop.is_witness and not isinstance(prop.function, Refinement)]


def _walked(model: Model, sample: WalksBeyond, unbounded: Unbounded) -> _Search:
    with logged(RANDOM_RUNS, model) as entry:
        search = _walked_with_room(model, sample, unbounded)
    entry.answer = "a violation" if search.refuted else "no violation"
    return search


def _walked_with_room(model: Model, sample: WalksBeyond, unbounded: Unbounded) -> _Search:
    """Return a search that has taken the walks in the interpreter. It begins again whenever a type is extended."""
    work = Work(_affordable(model, budgets.BRIEF_WALK_STEPS if sample.is_brief else budgets.WALK_STEPS))
    lifted = _lifted(model, sample)
    extensible = extensible_ranges(lifted) | extensible_capacities(lifted)
    extensible = {name: size for name, size in extensible.items() if name not in sample.ranges}
    while True:
        try:
            search = _Search(model, Stepper(lifted, work, extensible), sample)
            search.adopt(unbounded)
            if sample.has_walks:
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


def _affordable(model: Model, steps: int) -> int:
    """Return the steps of this model that take about as long as so many ordinary ones."""
    return steps // _COST_OF_INSTANTS if has_instants(model) else steps


def _lifted(model: Model, sample: WalksBeyond) -> Model:
    lifted = lift(model, sample.ranges)
    if lifted is None:
        raise _Obstacle("its types have no room for larger numbers")
    return lifted


class _Search:
    """Shares the work among random walks and the searches for loops. State properties are checked on all walks."""

    def __init__(self, model: Model, stepper: Stepper, sample: WalksBeyond) -> None:
        self._model = model
        self.ranges = sample.ranges
        self._stepper = stepper
        self._random = Random(0)
        self._approach: Walk | None = None
        """The first walk that got to a bound; until then, the longest one."""
        self._has_arrived = bool(model.counting)  # A spread is always near.

        selection = select_properties(stepper.model, list(sample.names))
        states = _state_properties(stepper.model, sample)
        if selection.errors:
            states.append(NO_MODEL_ERROR)
        self._safety: dict[str, ViolationSearch] = {
            prop.name: BadStateSearch(stepper, prop, partial(is_spurious, stepper.model, prop.name)) for prop in states
        }
        self._state_properties = {prop.name for prop in states} - {NO_MODEL_ERROR.name}
        self._liveness: dict[str, LoopSearch] = {}
        for prop, formula in selection.temporal:
            if is_ctl(formula):
                continue
            resolved = resolve_atoms(stepper.model, formula)
            if counts_steps(resolved):
                stepper.tick = None
            test = partial(is_spurious, stepper.model, prop.name)
            if may_have_bad_prefix(resolved):
                self._safety[prop.name] = BadPrefixSearch(stepper, resolved, test)
            if has_eventuality(resolved):
                self._liveness[prop.name] = LoopSearch(stepper, resolved, self._random, prop.is_almost_sure, test)

    @property
    def refuted(self) -> set[str]:
        """The properties for which a counterexample was found."""
        searches: list[tuple[str, ViolationSearch | LoopSearch]] = [*self._safety.items(), *self._liveness.items()]
        return {name for name, search in searches if search.found is not None}

    @property
    def is_out_of_work(self) -> bool:
        """Whether the work has ended while the walks still met new states."""
        return self._stepper.work.steps < 0

    def adopt(self, unbounded: Unbounded) -> None:
        """Repeat and judge runs of the unbounded copy. That is not paid from the work of the search."""
        with self._stepper.work.separately(inf):
            for name, trace in unbounded.counterexamples.items():
                walk = self._stepper.imitate(trace)
                for search in self._safety.values():
                    if search.found is None:
                        search.inspect(walk)
                if name in self._liveness and trace.loop_start is not None and len(walk.edges) == len(trace):
                    with suppress(ModelFault):
                        self._liveness[name].examine_trapped(walk, trace.loop_start)

    def run(self) -> None:
        """Give each turn to the search that has spent the least. None stands for the random walks."""
        work = self._stepper.work
        spent: dict[LoopSearch | None, float] = dict.fromkeys([None, *self._liveness.values()], 0)
        with suppress(OutOfWork):
            walks = 0
            while walks < _MAX_WALKS:
                safety = [search for search in self._safety.values() if not search.is_done]
                loops = [search for search in self._liveness.values() if not search.is_done]
                waiting: list[LoopSearch | None] = [None, *loops] if safety else [*loops]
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

    def walk_to_bound(self) -> None:
        while not self._has_arrived:
            self._wander(self._initial_walk())

    def run_until_settled(self) -> None:
        """Follow strongly fair runs after a few faults, until they end or repeat.

        If every fair run after some fault passes the bound, the bounded model shows nothing about that fault.
        """
        work = self._stepper.work
        try:
            with work.separately(_affordable(self._model, budgets.SETTLING_WALK_STEPS)), suppress(OutOfWork):
                for number in range(_SETTLING_WALKS):
                    if searches := [search for search in self._liveness.values() if not search.is_done]:
                        with suppress(ModelFault):
                            self._settle(searches, _DISTURBANCES[number % len(_DISTURBANCES)])
        except TypeTooSmall:
            work.steps = _affordable(self._model, budgets.WALK_STEPS)  # The whole search begins again.
            raise

    def _settle(self, searches: Collection[LoopSearch], disturbances: int) -> None:
        scheduler = Scheduler(self._stepper, self._random)
        walk = self._initial_walk()
        for _ in range(disturbances):
            next(scheduler.take_turns(walk, self._random.choice(_STEPS_BEFORE_DISTURBANCE)), None)
            scheduler.disturb(walk)
        self._take_turns(walk, searches)

    def _take_turns(self, walk: Walk, searches: Collection[LoopSearch]) -> None:
        scheduler = Scheduler(self._stepper, self._random)
        for start in islice(scheduler.take_turns(walk, _SETTLING_STEPS), _SETTLING_LOOPS):
            for search in searches:
                search.examine_fair(walk, start)

    def continue_run(self, name: str, trace: Trace) -> None:
        """Look for a loop after the run that has made a property unknown. Random walks rarely get there."""
        search = self._liveness.get(name)
        if search is None or search.is_done:
            return
        with self._stepper.work.separately(budgets.SETTLING_WALK_STEPS), suppress(OutOfWork, ModelFault):
            prefix = self._stepper.repeat(trace)
            for _ in range(_SETTLING_WALKS):
                self._take_turns(prefix.prefix(len(prefix.edges)), [search])
                if search.is_done:
                    return

    def run_compiled(self, ahead: JobsAhead) -> None:
        """Go on in machine code."""
        work = self._stepper.work
        names = {name for name in self._state_properties if self._safety[name].found is None}
        if not names or not _has_compiled_runs(self._model):
            return

        from conclave.refuting.walks.compiled_runs import compiled_runs

        job = compiled_runs(self._model, self.ranges, names)
        found = ahead.answer(job.key)
        for name, trace in (job.work() if found is None else found).items():
            work.steps = budgets.SHORTENING_STEPS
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
        if approach is not None and is_far and random.random() < _FOLLOWING_SHARE:
            walk = approach.prefix(max(0, len(approach.edges) - random.randrange(_MAX_BACKTRACK)))
        start = len(walk.edges)
        Scheduler(stepper, random).wander(walk, random.choice(_WALK_LENGTHS))
        if self._has_arrived:
            return walk

        for length, step in enumerate(list(walk.steps())[start:], start):
            stepper.work.spend(1)
            after = walk.vertices[length + 1].state
            if passes_bound(stepper.model, [step]) or reaches_bound(stepper.model, after, chosen_bounds(self._model)):
                self._has_arrived = True
                self._approach = walk.prefix(length)
                return walk
        if approach is None or len(approach.edges) < len(walk.edges) <= _MAX_DISTANCE:
            self._approach = walk
        return walk

    def revise(self, verdict: Verdict) -> Verdict:
        """Return the verdict that the search has found for the same property, or else ``verdict``."""
        work = self._stepper.work
        work.steps = budgets.SHORTENING_STEPS
        findings = FindingsBeyond(self._model, self._stepper, verdict)
        safety = self._safety.get(verdict.property)
        if safety is not None and safety.found is not None:
            safety.shorten()
            work.steps = budgets.SHORTENING_STEPS
            safety.delete_faults()
            return findings.of_bad_state(safety.found)

        liveness = self._liveness.get(verdict.property)
        if liveness is None or liveness.found is None:
            return verdict
        liveness.delete_steps()
        work.steps = budgets.SHORTENING_STEPS
        return findings.of_loop(liveness.found)
