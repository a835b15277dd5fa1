"""How live runs take the steps of executable nodes, and choose among them."""

from __future__ import annotations

import time
from functools import cached_property
from typing import TYPE_CHECKING, Any

from conclave.language.network import FIFO
from conclave.language.steps import Step
from conclave.systems.actors.local import EventOutcomes
from conclave.systems.executables.live.model import LiveNodes
from conclave.systems.executables.live.states import TimedState
from conclave.systems.programs.live.behavior import SEEDS
from conclave.systems.programs.live.binding import ALARM
from conclave.systems.programs.live.events import EventQueue, Queues
from conclave.systems.programs.live.simulation import Driving
from conclave.systems.programs.live.swarm import Swarm, seeded


class _PlainNodes(LiveNodes):
    if TYPE_CHECKING:
        _states: list[TimedState]

    def _local(self, i: int) -> TimedState:
        return self._states[self.actor[i]]

    def _apply(self, i: int, step: EventOutcomes) -> None:
        vars(self)["_last_event"] = step
        super()._apply(i, step)

    def _ticks_to_next_alarm(self) -> int | None:
        """A run asks several times before each tick."""
        values = vars(self)
        if "_next_alarm" not in values:
            values["_next_alarm"] = super()._ticks_to_next_alarm()
        alarm: int | None = values["_next_alarm"]
        return alarm

    def _pass_ticks(self, count: int) -> None:
        super()._pass_ticks(count)
        vars(self).pop("_next_alarm", None)


class _NodeQueue(EventQueue):
    steady = ("is_up", "is_paused", "_is_active")

    def pending(self) -> list[tuple[str, tuple[int, ...]]]:
        if self._pending is not None:
            return self._pending

        system: Any = self.system
        vars(system).pop("_next_alarm", None)
        now = system._clock
        messages = system._tables.numbering.messages
        is_fifo = system.order is FIFO
        steps = self._pending = []
        for i in filter(system._is_active, system.Member):
            local = system._local(i)
            if not local.is_running:
                steps.append(("on_start", (i, 0)))
                continue
            is_waking = local.life.advance and system._is_waking(i)
            if is_waking or local.alarm <= now:
                steps.append(("on_timeout", (i, ALARM, 0)))
            for j, queues in enumerate(() if is_waking else system.net.queues):
                if (link := queues[i]) and not system._stall_ends[j][i]:
                    for number in link[:1] if is_fifo else dict.fromkeys(link):
                        if messages[number].value.due <= now:
                            steps.append(("on_message", (i, j, number, 0)))
        return steps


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


class NodeDriving(Driving):
    swarm_class = _NodeSwarm
    shrinking_steps = 10_000
    ends_at_violation = True

    def seconds(self) -> float:
        """The processor time of this process would leave out that of the nodes."""
        return time.monotonic()
