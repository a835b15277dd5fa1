"""The random runs of one check of executable nodes: it counts them, and shrinks those that violate a property."""

from collections.abc import Generator, Iterator, Sequence
from contextlib import closing
from copy import deepcopy
from dataclasses import replace
from random import Random

from conclave.base.work import NODE_EVENT
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.semantics.requests.property_selection import PropertySelection
from conclave.systems.executables.runs.lanes import take_slices
from conclave.systems.executables.runs.plans import Plan
from conclave.systems.executables.runs.recovery import RECOVERY
from conclave.systems.executables.runs.search import Knowledge, Search, Summary
from conclave.systems.programs.live.binding import LiveSystem, run_behavior
from conclave.systems.programs.live.driving import Driving
from conclave.systems.programs.live.replay import LiveViolation
from conclave.systems.programs.live.run import Choice, LiveRun
from conclave.systems.programs.live.shrinking import shrink
from conclave.systems.programs.live.simulation import Simulation

_SHRINKING_ROUNDS = 50
_MAX_SHRINKING_STEPS = 6000


class NodeDriving(Driving):
    work_after_violation = 1.0

    def simulation(self, selection: PropertySelection, seed: int, max_length: int) -> Simulation:
        return NodeSimulation(self.model, selection.states, seed, max_length, bool(self.temporal_properties(selection)))

    def temporal_properties(self, selection: PropertySelection) -> list[TemporalProperty]:
        return [prop for prop, _ in selection.temporal if prop.name == RECOVERY]

    def details(self) -> tuple[str, ...]:
        return (f"latencies up to {self.model.parameters['latency']} ms",)


class NodeSimulation(Simulation):
    def __init__(
        self, model: LiveSystem, properties: Sequence[Property], seed: int, max_length: int, checks_recovery: bool
    ) -> None:
        super().__init__()
        self._search = Search(model, properties, checks_recovery, max_length)
        self._properties = properties
        self._seed = seed

    def findings(self) -> Generator[LiveViolation | None]:
        search = self._search
        self._knowledge = Knowledge(search.probe(self._seed))
        rounds = 0
        with closing(
            take_slices(search, self._seed, self._knowledge, self.cores, lambda: search.names - self.found)
        ) as runs:
            for run in runs:
                if run is None:
                    rounds += 1
                    is_swept = rounds > 1 or NO_MODEL_ERROR.name in self.found  # nodes that fail make rounds slow
                    self.tally = replace(self.tally, is_swept=is_swept, has_long_runs=rounds > 1, is_sample=True)
                    continue
                self._count(run)
                for name, choices in run.violations.items():
                    if name not in self.found:
                        self.found.add(name)
                        yield self._shrunk(name, run.plan, choices)
                self.tally.is_sample |= run_behavior(search.rules.model).has_hung
                yield None

    def _count(self, run: Summary) -> None:
        tally = self.tally
        calls = [call for call in (tally.closest_call, run.closest_call) if call is not None]
        self.tally = replace(
            tally,
            runs=tally.runs + 1,
            steps=tally.steps + run.steps,
            work=tally.work + NODE_EVENT.seconds(run.steps + 1),
            max_steps=max(tally.max_steps, run.steps),
            max_seconds=max(tally.max_seconds, run.milliseconds / 1000),
            brief_runs=tally.brief_runs + bool(run.plan.brief),
            has_had_leader=tally.has_had_leader or run.has_leader,
            closest_call=min(calls, default=None),
        )
        if run.leaderless and (self.leaderless is None or run.leaderless.outage.rank > self.leaderless.outage.rank):
            self.leaderless = run.leaderless

    def _shrunk(self, name: str, plan: Plan, choices: list[Choice]) -> LiveViolation:
        search = self._search
        finding = LiveViolation(name, choices, deepcopy(search.rules.model._constants.world))
        self.on_violation(finding)
        steps = min(_SHRINKING_ROUNDS * len(choices), _MAX_SHRINKING_STEPS)
        if self.tally.runs == 1 or run_behavior(search.rules.model).has_hung:  # the first run is short and plain
            return finding
        if name == RECOVERY:
            return finding._replace(choices=self._with_fewer_faults(plan, choices), unshrunk=choices)

        shorter = self._by_other_plans(name, plan, choices, steps)
        asked = [prop for prop in self._properties if prop.name == name]
        shrunk = search.repeating(lambda: shrink(shorter, name, lambda: LiveRun(search.rules, asked), steps))
        return finding._replace(choices=shrunk, unshrunk=choices)

    def _by_other_plans(self, name: str, plan: Plan, choices: list[Choice], budget: int) -> list[Choice]:
        """Most steps of a run only wait for its faults. Similar plans, and brief ones, may have them earlier."""
        knowledge = deepcopy(self._knowledge)
        random = Random(self._seed)
        planner = self._search.planner(random, knowledge)
        simpler = [*_simpler_plans(plan)]
        while budget > 0 and len(choices) > 1:
            other = simpler.pop() if simpler else random.choice((planner.brief(), planner.mutated(plan)))
            run = self._search.perform(other, knowledge, {name}, len(choices) - 1)
            budget -= run.work + 1
            if run.violations.get(name, len(choices)) < len(choices):
                plan = other
                choices = run.recorded(run.violations[name])
                simpler = [*_simpler_plans(plan)]
        return choices

    def _with_fewer_faults(self, plan: Plan, choices: list[Choice]) -> list[Choice]:
        """Each long wait takes seconds, so only the last run gets one."""
        knowledge = deepcopy(self._knowledge)
        best = None
        simpler = [*_simpler_plans(plan)]
        while simpler:
            run = self._search.perform(simpler.pop(), knowledge, set())
            if run.is_unrecovered:
                best = run
                simpler = [*_simpler_plans(run.plan)]
        return best.recorded() if best is not None and RECOVERY in self._search.after_long_wait(best) else choices


def _simpler_plans(plan: Plan) -> Iterator[Plan]:
    """Yield the plans that linger less, have a fault earlier, or lack one. The last are the simplest."""
    if plan.linger:
        yield plan._replace(linger=0)
    for k, fault in enumerate(plan.faults):
        if fault.occurrence > 1:
            yield plan._replace(faults=(*plan.faults[:k], fault._replace(occurrence=1), *plan.faults[k + 1 :]))
    for k in range(len(plan.faults)):
        yield plan._replace(faults=plan.faults[:k] + plan.faults[k + 1 :])
