"""Chooses the plans of a search, and takes their runs in slices that any process can take with the same result.

The first runs are plain, and a few last ever longer. Brief and long plans get the same number of events. Each fault
*sweeps* each new place of a run without faults. A run's *margin* is the time by which it has missed two leaders, or the
limit of ``leader_within``. Half of the other plans mutate that with the least margin. Early on, each fault also
*outlasts* the patience of the nodes once.
"""

import gc
from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, field
from functools import partial
from itertools import islice
from random import Random
from typing import Any, NamedTuple

from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope
from conclave.semantics.results.outage import Outage
from conclave.systems.actors.binding import rebind
from conclave.systems.executables.live.states import NEVER
from conclave.systems.executables.runs.loop import PlainRun
from conclave.systems.executables.runs.planned import PlannedRun, end_of
from conclave.systems.executables.runs.plans import Places, Plan, Planner, Scale
from conclave.systems.executables.runs.recovery import RECOVERY, time_in_vain
from conclave.systems.programs.leaderless import LEADER_WITHIN
from conclave.systems.programs.live.behavior import SEEDS
from conclave.systems.programs.live.binding import LiveSystem, run_behavior
from conclave.systems.programs.live.interface import RareDeviation
from conclave.systems.programs.live.replay import Leaderless
from conclave.systems.programs.live.run import Choice, LiveRun, Rules
from conclave.systems.programs.live.swarm import possible_faults

SLICE_EVENTS = 2500
_SLICE_RUNS = 100
_PLAIN_RUNS = 3
_RUNS_BEFORE_OUTLASTING = 30
"""These find most mistakes with shorter runs."""
_EVENTS_PER_FAILURE = 250
"""A node that has failed needs a new process, which takes as long as so many events."""
_PROBE_EVENTS = 30_000
_PROBE_STEPS = 3000
_MOST_OF_A_KIND = 6
"""A plan has no more faults of one kind, whatever its budget."""
_FAILURES = 100
"""After so many runs without a smaller margin, the least one counts as a local minimum, and is given up."""
_STATES_PER_MODEL = 20_000


@dataclass
class Knowledge:
    """What the runs so far have taught. ``best`` is the plan with the least ``margin``."""

    scale: Scale
    places: Places = field(default_factory=dict)
    best: Plan | None = None
    margin: int = NEVER
    failures: int = 0

    def learn(self, other: Knowledge) -> None:
        for rule, places in other.places.items():
            known = self.places.setdefault(rule, {})
            known.update({place: max(count, known.get(place, 0)) for place, count in places.items()})
        if other.best is not None and (self.best is None or other.margin <= self.margin):
            self.best = other.best
            self.margin = other.margin
            self.failures = other.failures


class Slice(NamedTuple):
    """Some runs, which their seed and the knowledge decide. ``names`` has the properties that are still open."""

    seed: int
    number: int
    knowledge: Knowledge
    names: frozenset[str]


class Summary(NamedTuple):
    """What is kept of a run. ``violations`` has the steps that lead to each."""

    plan: Plan
    steps: int
    milliseconds: int
    has_leader: bool
    closest_call: int | None
    leaderless: Leaderless | None
    violations: dict[str, list[Choice]]


class Search:
    """Takes runs in this process."""

    def __init__(
        self, model: LiveSystem, properties: Sequence[Property], checks_recovery: bool, max_steps: int
    ) -> None:
        self.rules = Rules(rebind(model, run_behavior(model).restarted()))
        self.max_steps = max_steps
        self._properties = [prop for prop in properties if not prop.is_about_steps]
        self.names = frozenset([*(prop.name for prop in self._properties), *[RECOVERY] * checks_recovery])
        self._budget = [rule.name for rule in possible_faults(self.rules) for _ in range(self._times(rule))]
        self._longest_outage: tuple[bool, int] = False, -1

    def _times(self, rule: Any) -> int:
        from conclave.questions.fault_kinds import kind_of

        if rule.at_head is not None:
            return 0
        model = self.rules.model
        kind = kind_of(model, rule)
        budget = getattr(model, kind) if kind in model.parameters else 2
        return _MOST_OF_A_KIND // 2 if budget == UNLIMITED else min(budget, _MOST_OF_A_KIND)

    def planner(self, random: Random, knowledge: Knowledge) -> Planner:
        model = self.rules.model
        return Planner(random, model.n, model._constants.size, self._budget, knowledge.scale, knowledge.places)

    def repeating[T](self, take: Callable[[], T], is_audited: bool = True) -> T:
        """Call a function that takes runs. After a rare deviation of a node, call it again with new processes."""
        while True:
            behavior = run_behavior(self.rules.model)
            try:
                if is_audited:
                    behavior.end_run()
                if behavior.size > _STATES_PER_MODEL:
                    self._forget_steps()
                    gc.collect()
                nodes: Any = run_behavior(self.rules.model)
                with nodes.stepping(), nodes.dialogues.processes.pinned():
                    return take()
            except RareDeviation:
                self._forget_steps()

    def _forget_steps(self) -> None:
        model = self.rules.model
        self.rules = Rules(rebind(model, run_behavior(model).restarted()))

    def first_plan(self, seed: int) -> Plan:
        return Plan((Random(seed).randrange(1, SEEDS),) * self.rules.model._constants.size, 0)

    def probe(self, seed: int) -> Scale:
        return self.repeating(partial(self._probe, seed), is_audited=False)

    def _probe(self, seed: int) -> Scale:
        """Elect a leader, and let it crash, whatever faults are allowed.

        This run tests nothing. But the first one that does has the same beginning, and gets the recorded replies.
        """
        plan = self.first_plan(seed)
        run = PlainRun(self.rules, (), plan.seeds, plan.order)
        sending = 0

        def await_leader() -> int | None:
            nonlocal sending
            start = run.now
            while not run.leaders and not run.is_over and run.work < _PROBE_EVENTS and len(run.choices) < _PROBE_STEPS:
                sent = run.sent
                if not run.take_step() and not run.pass_time(2 * run.now + 1000):
                    break
                sending += run.sent > sent
            return run.now - start if run.leaders else None

        first = await_leader()
        election = max(sending, 1) + 1
        failover = None
        if first is not None:
            while not run.is_settled(first) and not run.is_over and len(run.choices) < _PROBE_STEPS:
                if not run.take_step() and not run.pass_time(run.last_change + first):
                    break
            run.system.crashes_left = run.system.n
            for leader in run.leaders:
                run.take_fault(self.rules.by_name["crash"], (leader,))
            failover = await_leader() if run.system.can_elect() else None
        waits = tuple(sorted(self.rules.model._constants.world.durations))
        longest = max(failover or max(waits, default=0), first or 0, 2 * self.rules.model.parameters["latency"], 1)
        return Scale(longest, min(election, 20 * run.system.n), first is not None, run.has_followers, waits)

    def take(self, part: Slice) -> Iterator[Summary]:
        """Yield the runs of a slice, which changes its knowledge."""
        names = set(part.names)
        drawn = self._drawn_runs(part, names)
        if not part.number:
            yield from islice(drawn, _RUNS_BEFORE_OUTLASTING)
            yield from self._outlasting_runs(part, names)
        yield from drawn

    def _outlasting_runs(self, part: Slice, names: set[str]) -> Iterator[Summary]:
        """These add nothing to the knowledge: the places that they reach are too late for other plans."""
        knowledge = deepcopy(part.knowledge)
        planner = self.planner(Random(part.seed), knowledge)
        for rule in filter(end_of, dict.fromkeys(self._budget)):
            for plan in planner.outlasting(self.first_plan(part.seed), rule):
                yield self._summary(self.perform(plan, knowledge, names), knowledge.scale, names)

    def _drawn_runs(self, part: Slice, names: set[str]) -> Iterator[Summary]:
        knowledge = part.knowledge
        random = Random(f"{part.seed} {part.number}")
        planner = self.planner(random, knowledge)
        spent = [0, 0]
        sweep: list[Plan] = []
        for count in range(_SLICE_RUNS):
            if sum(spent) >= SLICE_EVENTS and not sweep:
                return
            is_brief = spent[True] <= spent[False]
            if not part.number and not count:
                plan = self.first_plan(part.seed)
            elif not part.number and count < _PLAIN_RUNS:
                plan = planner.plain()._replace(linger=2 * count * knowledge.scale.failover)
            elif not count and not part.number & part.number - 1:
                plan = planner.long() if part.number > 1 else planner.plain()
                plan = plan._replace(linger=(2 + 4 * part.number) * knowledge.scale.failover)
            elif sweep and not is_brief:
                plan = sweep.pop()  # the later a place is found, the rarer it is
            elif knowledge.best is not None and random.random() < 0.5:
                plan = planner.mutated(knowledge.best)
            else:
                plan = planner.brief() if is_brief else planner.long()

            run = self.perform(plan, knowledge, names)
            sweep += (one for place, time in run.places.new.items() for one in planner.sweep(plan, place, time))
            spent[bool(plan.brief)] += run.work + _EVENTS_PER_FAILURE * (NO_MODEL_ERROR.name in run.violations)
            self._note_margin(run, knowledge)
            yield self._summary(run, knowledge.scale, names)

    def _summary(self, run: PlannedRun, scale: Scale, names: set[str]) -> Summary:
        """Judge a run, and remove what it violates from the open ``names``."""
        violations = self._violations(run, scale, names)
        names.difference_update(violations)
        has_leader = run.first_leader is not None
        summary = len(run.choices), run.now, has_leader, run.closest_call, self._leaderless(run), violations
        return Summary(run.plan, *summary)

    def perform(self, plan: Plan, knowledge: Knowledge, names: set[str], max_steps: int = NEVER) -> PlannedRun:
        properties = [prop for prop in self._properties if prop.name in names]

        def take() -> PlannedRun:
            run = PlannedRun(self.rules, properties, plan, knowledge.scale, knowledge.places)
            run.perform(min(max_steps, self.max_steps))
            return run

        return self.repeating(take)

    def _note_margin(self, run: PlannedRun, knowledge: Knowledge) -> None:
        margin = NEVER if run.closest_call is None else run.closest_call
        limit = self.rules.model._constants.leader_within
        if margin == NEVER and limit is not None and run.gaps.longest is not None and LEADER_WITHIN in self.names:
            margin = NEVER // 2 + limit - run.gaps.longest.ticks
        knowledge.failures = 0 if margin < knowledge.margin else knowledge.failures + 1
        if margin <= knowledge.margin and margin < NEVER and not run.violations:
            knowledge.best = run.plan._replace(linger=0)
            knowledge.margin = margin
        if knowledge.failures > _FAILURES:
            knowledge.best = None
            knowledge.margin = NEVER

    def _violations(self, run: PlannedRun, scale: Scale, names: set[str]) -> dict[str, list[Choice]]:
        found = {name: run.recorded(steps) for name, steps in run.violations.items()}
        if not found and not run.is_over and run.is_quiescent:
            found |= self._violations_at_end(run, names)
        # Without a limit, nodes that never elect get the advice on termination, and no long wait in each run.
        if run.is_unrecovered and RECOVERY in names and (scale.has_leader or run.system.recovery_within):
            found |= self.after_long_wait(run)
        return found

    def _violations_at_end(self, run: PlannedRun, names: set[str]) -> dict[str, list[Choice]]:
        """Only the interpreter knows whether a state counts as the end of a run."""
        at_end = (prop for prop in self._properties if prop.scope is not Scope.ALWAYS and prop.name in names)
        if not (suspects := [prop for prop in at_end if not run.holds(prop)]):
            return {}

        def judge() -> LiveRun:
            judged = LiveRun(self.rules, suspects)
            if all(map(judged.follow, run.recorded())):
                judged.end()
            return judged

        judged = self.repeating(judge)
        return dict.fromkeys(judged.violations, judged.choices)

    def after_long_wait(self, run: PlannedRun) -> dict[str, list[Choice]]:
        """Wait much longer, and return what that violates. The run keeps the steps that it has recorded."""
        steps = len(run.choices)
        gaps = deepcopy(run.gaps)
        now = run.now
        try:
            with run.behavior.stepping():
                if time_in_vain(run) is not None:
                    return {RECOVERY: run.recorded(steps)}
            return {NO_MODEL_ERROR.name: run.recorded()} if NO_MODEL_ERROR.name in run.violations else {}
        except RareDeviation:
            self._forget_steps()
            return {}
        finally:
            del run.choices[steps:]
            run.gaps = gaps
            run.now = now

    def _leaderless(self, run: PlannedRun) -> Leaderless | None:
        """Return the run up to the end of its longest time without a leader, if none so far has been longer."""
        is_given_up = run.is_unrecovered and run.gaps.since is not None
        gap = run.gaps.open(run.now, len(run.choices)) if is_given_up or LEADER_WITHIN in run.violations else None
        gap = gap or run.gaps.longest
        if gap is None:
            return None
        outage = Outage(gap.ticks, gap.is_open, is_given_up and (run.is_quiescent or run.first_leader is None))
        if outage.rank <= self._longest_outage:
            return None
        self._longest_outage = outage.rank
        world = deepcopy(self.rules.model._constants.world)
        return Leaderless(outage, run.recorded(gap.steps), world, run.first_leader is not None)
