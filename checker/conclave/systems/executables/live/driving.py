"""How live runs take the steps of executable nodes, and choose among them."""

from __future__ import annotations

import time
from functools import cached_property
from typing import TYPE_CHECKING, Any

from conclave.language.model import Rule, State
from conclave.language.network import FIFO
from conclave.language.steps import Step
from conclave.systems.actors.local import EventOutcomes
from conclave.systems.executables.live.model import LiveNodes
from conclave.systems.executables.live.states import TimedState
from conclave.systems.programs.live.behavior import SEEDS
from conclave.systems.programs.live.binding import ALARM
from conclave.systems.programs.live.driving import Driving
from conclave.systems.programs.live.events import EventQueue, Queues
from conclave.systems.programs.live.places import OF_LINKS
from conclave.systems.programs.live.swarm import Swarm, possible_faults, seeded

_SOURCE = 1
"""The place of the sender among the arguments of a rule on messages."""
_RATES = (0.0, 0.5, 1.0, 1.0, 1.5)
"""How often a fault strikes in as many steps that send as there are nodes."""
_AT_ONCE = 0.7
_SHRINKING_ROUNDS = 50
_MAX_SHRINKING_STEPS = 6000


class _PlainNodes(LiveNodes):
    if TYPE_CHECKING:
        _states: list[TimedState]

    def _local(self, i: int) -> TimedState:
        return self._states[self.actor[i]]

    def _apply(self, i: int, step: EventOutcomes) -> None:
        vars(self)["_last_event"] = step
        vars(self).pop("_last_outlook", None)
        super()._apply(i, step)

    def _outlook(self) -> tuple[int, list[TimedState]]:
        """A run asks several times before each tick."""
        values = vars(self)
        if "_last_outlook" not in values:
            values["_last_outlook"] = super()._outlook()
        outlook: tuple[int, list[TimedState]] = values["_last_outlook"]
        return outlook

    def _pass_ticks(self, count: int) -> None:
        super()._pass_ticks(count)
        vars(self).pop("_last_outlook", None)

    def _urgent_steps(self) -> list[tuple[str, tuple[int, ...]]]:
        """Return the starts, timeouts and arrivals that are due, each as its rule and its arguments."""
        now = self._clock
        messages = self._tables.numbering.messages
        links: Any = self.net
        is_fifo = self.order is FIFO
        steps: list[tuple[str, tuple[int, ...]]] = []
        for i in filter(self._is_active, self.Member):
            local = self._local(i)
            if not local.is_running:
                steps.append(("on_start", (i, 0)))
                continue
            is_waking = local.life.advance and self._is_waking(i)
            if is_waking or local.alarm <= now:
                steps.append(("on_timeout", (i, ALARM, 0)))
            for j, queues in enumerate(() if is_waking else links.queues):
                if (link := queues[i]) and not self._stall_ends[j][i]:
                    for number in link[:1] if is_fifo else dict.fromkeys(link):
                        if messages[number].value.due <= now:
                            steps.append(("on_message", (i, j, number, 0)))
        return steps


class _NodeQueue(EventQueue):
    steady = ("is_up", "is_paused", "_is_active")

    def load(self, state: State) -> None:
        super().load(state)
        self._values.pop("_last_outlook", None)

    def pending(self) -> list[tuple[str, tuple[int, ...]]]:
        if self._pending is None:
            system: Any = self.system
            self._pending = system._urgent_steps()
        return self._pending


class NodeQueues(Queues):
    queue_class = _NodeQueue
    before = (_PlainNodes,)
    behind = ()


class _NodeSwarm(Swarm):
    @cached_property
    def _seed(self) -> int:
        return self._random.randrange(1, SEEDS)

    def _seeded(self, step: Step) -> Step:
        """Only starts have a seed, from which a life draws all its numbers."""
        return seeded(step, self._seed) if step.rule == "on_start" else step


class _ElectionSwarm(_NodeSwarm):
    """A brief run whose faults all fall into the first election, each on a node that has just sent something.

    Most mistakes of elections need two candidates and a fault between two of their messages. Such runs hit that often.
    """

    def run(self, max_length: int) -> None:
        run = self._run
        random = self._random
        n = run.rules.model.n
        rates = [(rule, random.choice(_RATES) / n) for rule in possible_faults(run.rules)]
        aftermath = random.choice((3, 3, 3, 10)) * n
        while len(run.steps) < max_length and not run.is_over and not run.violations:
            if run.first_leader is not None and len(run.steps) > run.first_leader + aftermath:
                return
            if self._recover():
                continue
            if not self._take_urgent():
                self._faults = []  # nothing is left to strike when the run is idle
                if not self._pass_time():
                    run.end()
            elif not run.is_over and run.queue.last_event.outcomes[0].sent:
                for rule, rate in rates:
                    if random.random() < rate and not run.is_spent(rule) and self._strike_sender(rule):
                        self._plan_recoveries()

    def _strike_sender(self, rule: Rule) -> bool:
        run = self._run
        place = _SOURCE if rule.network is not None else 0
        steps = run.steps_of(rule)
        victim = self._last_process
        if rule.name == "pause" and self._random.random() < 0.5:  # a receiver then gets its message late
            victim, _ = self._random.choice(run.queue.last_event.outcomes[0].sent)
        if rule.network is not None or rule.subject is not None or rule.name in OF_LINKS:
            steps = [step for step in steps if step.arguments[place].value == victim]
        self._random.shuffle(steps)
        return any(map(run.take, steps))

    def _duration(self, recovery: Rule) -> int:
        """A node that is back at once has lost only its memory."""
        if recovery.name.startswith("restart") and self._random.random() < _AT_ONCE:
            return 0
        return super()._duration(recovery)


class NodeDriving(Driving):
    swarm_class = _NodeSwarm
    brief_class = _ElectionSwarm
    seconds_after_violation = 1.0

    model: LiveNodes

    def shrinking_steps(self, length: int) -> int:
        return min(_SHRINKING_ROUNDS * length, _MAX_SHRINKING_STEPS)

    def details(self) -> tuple[str, ...]:
        return (f"latencies up to {self.model.latency} ms",)

    def seconds(self) -> float:
        """The processor time of this process would leave out that of the nodes."""
        return time.monotonic()
