"""The quick way to take a step of executable nodes, on plain lists; see ``programs/live/events.py``."""

from typing import TYPE_CHECKING, Any

from conclave.language.model import State
from conclave.language.network import FIFO
from conclave.systems.actors.local import EventOutcomes
from conclave.systems.executables.live.model import LiveNodes
from conclave.systems.executables.live.states import TimedState
from conclave.systems.programs.live.binding import ALARM
from conclave.systems.programs.live.events import EventQueue, Queues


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
    steady = ("is_up", "is_paused", "_is_active", "gets_through")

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
