"""The histories of executable nodes, as trees with each reply, and the processes on which they are replayed.

A node cannot be copied or restored. To learn what it does after a history, ``Histories.after`` sends that history
again, followed by the new event, and so tests each time that the node repeats its replies.
"""

import weakref
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from conclave.base.errors import ModelMistake
from conclave.base.work import NODE_EVENT, spend
from conclave.language.diagnostics.source_positions import class_position
from conclave.systems.actors.config import ActorConfig
from conclave.systems.executables.config import NodeConfig
from conclave.systems.executables.pipe import NodeError, NodeProcess
from conclave.systems.executables.protocol import Json, Reply, Timer, other_replies

_PROCESS_COST = 200
"""A new process takes at least as long as this many events."""


class Event(NamedTuple):
    """A line for a node, with the timer that expires in it, or the disk and the number of the life that it starts."""

    line: bytes
    timer: str | None = None
    disk: Json | None = None
    life: int = 0


@dataclass(eq=False)
class History:
    """The events of one life of a node, of which ``event`` is the last, with the disk and the timers after them."""

    me: int
    parent: History | None
    event: Event
    reply: Reply
    disk: Json | None
    timers: Mapping[str, Timer]
    life: int
    children: dict[Event, History | NodeError] = field(default_factory=dict)

    @classmethod
    def of(cls, me: int, parent: History | None, event: Event, reply: Reply) -> History:
        disk, before = (event.disk, {}) if parent is None else (parent.disk, parent.timers)
        timers = {name: length for name, length in before.items() if name != event.timer} | reply.timers
        running = {name: length for name, length in timers.items() if length is not None}
        return cls(me, parent, event, reply, reply.disk or disk, running, event.life if parent is None else parent.life)

    def prefixes(self) -> list[History]:
        """Return the history after each of the events."""
        prefixes = [self]
        while (parent := prefixes[-1].parent) is not None:
            prefixes.append(parent)
        return prefixes[::-1]


class Histories:
    """All that the nodes of one configuration have replied so far. Each node has at most one process."""

    def __init__(self, config: ActorConfig) -> None:
        self._config = config
        self.nodes = NodeConfig(config)
        self.work = 0
        """The cost of all exchanges, in events."""
        self._starts: dict[Event, History | NodeError] = {}
        self._processes: dict[int, NodeProcess] = {}
        self._present: dict[int, History] = {}
        """The history that a process has been through, if it is part of a tree."""
        self._reusable: set[int] = set()
        weakref.finalize(self, _close_all, self._processes)

    def close(self) -> None:
        """End the processes. A later question starts new ones."""
        _close_all(self._processes)

    def after(self, me: int, before: History | None, event: Event) -> History | NodeError:
        """Return a history with one more event, or the node's failure in that event."""
        known = self._starts if before is None else before.children
        if event not in known:
            known[event] = self._ask(me, before, event)
        return known[event]

    def replay(self, me: int, events: Sequence[Event], is_fresh: bool = False) -> list[History | NodeError]:
        """Return the result of each event of a life, up to a failure. These histories are part of no tree."""
        self._begin_life(me, is_fresh)
        results: list[History | NodeError] = []
        history = None
        for event, reply in zip(events, self._exchange(me, events), strict=False):
            if isinstance(reply, NodeError):
                return [*results, reply]
            history = History.of(me, history, event, reply)
            results.append(history)
        return results

    def _ask(self, me: int, before: History | None, event: Event) -> History | NodeError:
        prefixes = [] if before is None else before.prefixes()
        present = self._present.pop(me, None)
        if present is not None and present in prefixes and self._is_open(me):
            del prefixes[: prefixes.index(present) + 1]
        else:
            self._begin_life(me, is_fresh=False)

        replies = self._exchange(me, [*(prefix.event for prefix in prefixes), event])
        for prefix, repeated in zip(prefixes, replies, strict=False):
            if repeated != prefix.reply:
                raise self.unrepeatable(prefix, repeated)
        if isinstance(replies[-1], NodeError):
            return replies[-1]
        self._present[me] = History.of(me, before, event, replies[-1])
        if replies[-1].reusable:
            self._reusable.add(me)
        return self._present[me]

    def _is_open(self, me: int) -> bool:
        return me in self._processes and self._processes[me].is_open

    def _begin_life(self, me: int, is_fresh: bool) -> None:
        self._present.pop(me, None)
        if is_fresh or me not in self._reusable or not self._is_open(me):
            if me in self._processes:
                self._processes.pop(me).close()
            self._processes[me] = self.nodes.new_process(me)
            self._spend(_PROCESS_COST)

    def _spend(self, events: int) -> None:
        self.work += events
        spend(NODE_EVENT, events)

    def _exchange(self, me: int, events: Sequence[Event]) -> Sequence[Reply | NodeError]:
        self._spend(len(events))
        try:
            return self._processes[me].exchange([event.line for event in events])
        except NodeError as error:
            return [*error.answered, error]

    def unrepeatable(self, history: History, other: Reply | NodeError) -> ModelMistake:
        """Return the error for a node that replies differently to the same events."""
        position = class_position(self._config.classes[history.me])
        if isinstance(other, NodeError):
            problem = f"node {history.me} fails on events to which it has replied before: {other.problem}"
            return ModelMistake(problem, "it must depend only on its events", position)
        text = other_replies([prefix.event.line for prefix in history.prefixes()], history.reply, other)
        problem, _, remedy = text.rpartition("\n")
        return ModelMistake(f"node {history.me}: {problem}", remedy.strip(), position)


def _close_all(processes: dict[int, NodeProcess]) -> None:
    while processes:
        processes.popitem()[1].close()
