"""The runs of ``conclave failover``, which measure as those of models do (``engines/zones/kernels_failovers.py``).

Their nodes start at different moments, as real ones do: nodes whose clocks tick together would split their votes far
more often. The model has no such start, so a run that is to be replayed does without it.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from fractions import Fraction
from functools import partial
from random import Random
from typing import Any

import numpy as np

from conclave.base import budgets
from conclave.base.channel import Channel
from conclave.base.cores import usable_cores
from conclave.base.deadline import GaveUp, without_deadlines
from conclave.base.errors import ModelFault, ModelMistake
from conclave.base.numerals import format_count
from conclave.base.worker import Worker
from conclave.engines.zones.failovers import MAX_STEPS, MEASUREMENT, Waits
from conclave.engines.zones.kernels_failovers import RECOVERED, UNRECOVERED, UNSETTLED, WITHOUT_FAULT
from conclave.explaining.failover.experiment import Experiment
from conclave.explaining.failover.sampler import Sampler
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.trace import Trace
from conclave.specs.election import uniqueness
from conclave.specs.failover import has_working_leader, works_alone, works_with_followers
from conclave.systems.executables.live.model import as_live_system
from conclave.systems.executables.live.states import NEVER, UNIFORM_HABITS, TimedState
from conclave.systems.executables.runs.planned import PlannedRun
from conclave.systems.executables.runs.plans import SEND, Fault, Plan, Scale, Until, Victim
from conclave.systems.executables.runs.search import Search
from conclave.systems.programs.live.behavior import SEEDS
from conclave.systems.programs.live.replay import LiveViolation, Replayer
from conclave.systems.programs.live.run import Rules
from conclave.systems.programs.live.swarm import possible_faults


class NodeSampler(Sampler):
    pilots = 2
    batch = 24
    default_events = budgets.FAILOVER_NODE_EVENTS
    tick = Fraction(1)

    def __init__(self, request: Request, experiment: Experiment, is_replayable: bool) -> None:
        model: Any = experiment.model
        model._constants.behavior.dialogues.processes.deviations.are_tolerated = True
        self._experiment = experiment
        self._is_replayable = is_replayable
        self._deadline = request.deadline
        self._cores = min(request.threads or usable_cores(), self.batch // 3)
        self._workers: list[Worker] = []
        self._stack = ExitStack()
        self._stack.callback(model._constants.behavior.close)
        self._search = Search(as_live_system(model), (), False, MAX_STEPS)
        self._scale = self._search.probe(1)
        self.longest_duration = self._scale.failover

    def close(self) -> None:
        self._stack.close()

    def measure_all(self, seeds: Sequence[int], waits: Waits) -> list[np.void]:
        count = min(self._cores, len(seeds))
        while len(self._workers) < count - 1:
            self._workers.append(self._stack.enter_context(Worker("the runs of the nodes", self._serve)))
        busy = self._workers[: count - 1]
        for k, worker in enumerate(busy, 1):
            worker.send((seeds[k::count], waits))
        parts = [self._measure(seeds[::count], waits), *(worker.receive() for worker in busy)]
        return [parts[k % count][k // count] for k in range(len(seeds))]

    def _serve(self, channel: Channel) -> None:
        with without_deadlines():
            while True:
                channel.send(self._measure(*channel.receive()))

    def _measure(self, seeds: Sequence[int], waits: Waits) -> list[np.void]:
        return [self._take(seed, waits).result for seed in seeds]

    def _take(self, seed: int, waits: Waits) -> _FailoverRun:
        def take() -> _FailoverRun:
            run = _FailoverRun(self._search.rules, self._experiment, self._scale, waits, Random(seed))
            run.measure(starts_together=self._is_replayable)
            return run

        return self._search.repeating(take)

    def trace(self, seed: int, waits: Waits, events: str | None) -> Trace | None:
        if not self._is_replayable:
            return None
        run = self._take(seed, waits)
        choices = run.recorded(int(run.result[events]) if events else None)
        model = self._search.rules.model
        finding = LiveViolation("", choices, model._constants.world)
        trace = Replayer(model, self._deadline, has_new_libraries=False).repeat(finding)
        if trace is not None:
            repeated: Any = trace.model
            self._stack.callback(repeated._constants.behavior.close)
        return trace


class _FailoverRun(PlannedRun):
    """A *calm* is a stretch in which all follow the same working leader, or one on each side of a cut."""

    link_capacity = NEVER  # a node may be paused for good

    def __init__(self, rules: Rules, experiment: Experiment, scale: Scale, waits: Waits, random: Random) -> None:
        self.result: Any = np.zeros(1, MEASUREMENT)[0]
        self.result["election"] = -1
        self._followed: list[int] = []
        self._calm_start = self._sent_before_calm = 0
        self._outage_start: int | None = None
        self._struck = Counter[str]()
        self._healed = self._grace = 0
        seeds = random.choices(range(UNIFORM_HABITS, SEEDS, UNIFORM_HABITS), k=rules.model._constants.size)
        super().__init__(rules, (), Plan(tuple(seeds), random.getrandbits(30)), scale, {})
        self.behavior.least_latency = round(experiment.least_latency)
        self.has_followers = scale.has_followers
        self._experiment = experiment
        self._waits = waits
        self._draws = random
        if not self.system.longest_stall:  # a node that is paused for good cannot learn who leads
            can_hear = self.system.can_hear
            vars(self.system)["can_hear"] = lambda i, leader: not self.system.is_paused(i) and can_hear(i, leader)

    def measure(self, starts_together: bool) -> None:
        """Take the run, and fill in ``result``."""
        result = self.result
        result["ending"] = UNSETTLED
        if not starts_together and not self._experiment.is_cold:
            self._start_one_by_one()
        if self._experiment.is_cold or self._await_strike():
            self._measure_recovery()
        result["events"] = self.work

    def _start_one_by_one(self) -> None:
        system = self.system
        starts = sorted((self._draws.randrange(self._waits.scale), i) for i in system.Node)
        unstarted = {*system.Node}
        is_up = system.is_up
        vars(system)["is_up"] = lambda i: i not in unstarted and is_up(i)
        self._note_fault()
        for time, i in starts:
            self._go_on(partial(int, time))
            unstarted.remove(i)
            self._note_fault()
        vars(system)["is_up"] = is_up

    def _await_strike(self) -> bool:
        """Go on to a random moment of a settled calm, and count the messages before it. Return whether there is one."""
        scale = self._waits.scale
        length = 2 * scale + sum(self._draws.randrange(scale) for _ in range(3))
        while self._await_calm(length - scale, self._waits.patience):
            calm_start = self._calm_start
            sent = self.sent
            if self._await_calm(length, calm_start) and self._calm_start == calm_start:
                self.result["messages_at_rest"] = self.sent - sent
                return True
        return False

    def _measure_recovery(self) -> None:
        result = self.result
        waits = self._waits
        sent = self._begin_strikes()
        if sent is None:
            result["ending"] = WITHOUT_FAULT
            return

        strike = int(result["strike"])
        has_recovered = self._await_calm(waits.rest, strike + waits.patience)
        self._note_calm()
        result["ending"] = RECOVERED if has_recovered else UNRECOVERED
        outage = 0 if self._outage_start is None else self.now - self._outage_start
        result["is_outage_open"] = outage >= max(result["outage"], waits.rest)
        result["recovery"] = self._calm_start - strike
        result["messages"] = self._sent_before_calm - sent
        result["can_elect"] = self.system.can_elect()
        for k, kind in enumerate(self._experiment.strikes.values()):
            result["missed_strikes"] |= (sum(self._struck[name] for name in kind.rules) < kind.times) << k

    def _begin_strikes(self) -> int | None:
        """Go on to the first fault, and return the messages before it; None if none strikes."""
        self._waiting = [*self._faults()]
        if self._experiment.is_cold:
            self._count_from_now()
        while self._waiting and not self._waiting[0].occurrence:
            self._strike(self._draws.choice(self.system.Node), [])
        end = self.now + self._waits.patience
        if not self._experiment.is_cold:
            self._go_on(lambda: end if (self._waiting or self._armed) and not self._struck else self.now)
        return self._sent_before_strike if self._struck or self._experiment.is_cold else None

    def _faults(self) -> Iterator[Fault]:
        """Each lasts as long as it may, but a node restarts at once."""
        possible = [rule.name for rule in possible_faults(self.rules) if rule.at_head is None]
        for kind in self._experiment.strikes.values():
            for name in [name for name in possible if name in kind.rules][:1] * kind.times:
                length = 0 if name.startswith("crash") else NEVER
                yield Fault(name, SEND, 0, Victim.LEADER, Until.TIME, length, self._draws.getrandbits(30))

    def _count_from_now(self) -> None:
        self._calm_start = self.result["strike"] = self.now
        self._sent_before_calm = self._sent_before_strike = self.sent
        self.result["outage"] = self.result["broken_calm"] = 0

    def _await_calm(self, length: int, deadline: int) -> bool:
        """Go on until a calm has lasted so long after the faults. Return whether one that begins in time does."""

        def is_calm() -> bool:
            return bool(self._followed) and self._calm_start <= deadline + self._grace

        def end() -> int:
            if is_calm():
                return max(self._calm_start, self.last_fault, self._healed) + length
            return deadline + self._grace

        self._go_on(end)
        return is_calm()

    def _go_on(self, end: Callable[[], int]) -> None:
        while True:
            if len(self.choices) > MAX_STEPS:
                problem = f"a run takes more than {format_count(MAX_STEPS)} steps"
                raise GaveUp(f"{problem}: if these take no time, give the messages a latency=")
            if self._end_faults() or self.take_step():
                continue
            if self.now >= (until := min([end(), NEVER - 1, *(one.end for one in self._lasting)])):
                return
            if not self.pass_time(until):  # nothing waits for it
                self.now = self.system._clock = until

    # What the run reports

    def _plan_end(self, fault: Fault, values: tuple[int, ...], leaders: list[int], victim: int) -> None:
        super()._plan_end(fault, values, leaders, victim)
        healed = max(self._healed, self.now)
        self._healed = max([healed, *(one.end for one in self._lasting if one.end < NEVER)])
        self._grace += self._healed - healed

    def _on_fault(self, name: str) -> None:
        if not self._struck and not self._experiment.is_cold:
            self._count_from_now()
        self._struck[name] += 1

    def _note_leaders(self, i: int | None, before: TimedState | None) -> None:
        super()._note_leaders(i, before)
        self._note_calm()

    def _note_calm(self) -> None:
        result = self.result
        if not result["has_two_leaders"] and not uniqueness(self.system):
            result["has_two_leaders"] = 1
            result["events_until_two_leaders"] = len(self.choices)

        goal = works_with_followers if self.has_followers else works_alone
        followed = [leader for leader in self.leaders if goal(self.system, leader)]
        if followed != self._followed:
            if self._followed:
                result["broken_calm"] = max(result["broken_calm"], self.now - self._calm_start)
            elif result["election"] < 0:
                result["election"] = self.now
            self._followed = followed
            self._calm_start = self.now
            self._sent_before_calm = self.sent

        if self._outage_start is not None:
            result["outage"] = max(result["outage"], self.now - self._outage_start)
        if has_working_leader(self.system):
            self._outage_start = None
        elif self._outage_start is None:
            self._outage_start = self.now

    def _end(self, problem: Exception) -> None:
        if not isinstance(problem, ModelFault):
            raise GaveUp("a run has come to a step that a party refuses to take")
        remedy = "conclave run with the same faults looks for a short such run"
        raise ModelMistake(f"a random run has a model error: {problem.problem}", remedy, problem.position)
