"""Nodes and parties as processes of a search. They count milliseconds, and the model counts ticks, or nothing."""

import json
from collections.abc import Hashable
from dataclasses import dataclass, field
from random import Random
from typing import Any

from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.process import ActorEvent, ActorMove, CheckedProcess, EventKind, InternedMessage
from conclave.systems.executables.config import new_actor
from conclave.systems.executables.pipe import NodeError
from conclave.systems.executables.protocol import Json, Timer, canonical, message_event, timer_event
from conclave.systems.executables.search.histories import Event, Histories, History

SEEDS = 1 << 31
ANY_TIME = Timer(0, None)


def seed_of(me: int, life: int) -> int:
    """Return the seed of a node's life. Those of the first lives count from 1."""
    return Random(f"{me} {life}").randrange(SEEDS) if life else 1 + me


@dataclass(frozen=True)
class Letter:
    """A message from or to a node."""

    message: Json
    label: str = field(default="", compare=False)


class TimedProcess(CheckedProcess):
    """A process whose timers have lengths in milliseconds. Without a ``tick``, each may expire at any time."""

    def __init__(self, config: ActorConfig, me: int, tick: int | None) -> None:
        self.tick = tick
        super().__init__(config, me)

    def _reset(self, move: ActorMove, records_disk: bool = False) -> None:
        super()._reset(move, records_disk)
        self.started: dict[Hashable, Timer] = {}
        """The timers set in this move."""

    def _start_timer(self, name: Hashable, length: Timer) -> None:
        self.started[name] = length
        ticks = None if self.tick is None or length.most is None else length.most // self.tick
        super().start_timer(name, ticks)


class PartyProcess(TimedProcess):
    """A Python actor, which exchanges JSON values with the nodes."""

    def start_timer(self, name: Hashable, ticks: int | None) -> None:
        self._start_timer(name, ANY_TIME if ticks is None else Timer(ticks, ticks))

    def _copy_of(self, message: Any) -> Any:
        return json.loads(message.message) if isinstance(message, Letter) else super()._copy_of(message)

    def _send(self, target: int, message: Any) -> None:
        super()._send(target, Letter(canonical(message)) if target < self.config.n else message)

    def now(self) -> int:
        self.reads_clock = True  # the behavior refuses the step
        return 0


class States:
    """The histories that lead to each state. The first one stands for all of them, which the audit tests."""

    def __init__(self, tick: int | None) -> None:
        self._tick = tick
        self.first: dict[Hashable, History] = {}
        self._first_of: dict[History, History] = {}

    def key(self, history: History) -> Hashable:
        """Return all that the future and the properties may depend on, besides the ticks that timers have left."""
        reply = history.reply
        timers = frozenset((name, self.slack(length)) for name, length in history.timers.items())
        shown = reply.leader, reply.term, canonical(reply.values)
        return history.me, history.life, reply.state, history.disk, timers, shown

    def slack(self, length: Timer) -> int | None:
        """Return by how many ticks a timer may be early; None if it counts no ticks."""
        return None if self._tick is None or length.most is None else (length.most - length.least) // self._tick

    def representative(self, history: History) -> History:
        if history not in self._first_of:
            self._first_of[history] = self.first.setdefault(self.key(history), history)
        return self._first_of[history]

    def all_histories(self) -> list[tuple[History, History]]:
        """Return each history with its representative."""
        return list(self._first_of.items())


class NodeView(TimedProcess):
    """A node that is no more than its history. With ``states``, it goes on from the first history of each state."""

    disk: Any

    def __init__(
        self,
        config: ActorConfig,
        me: int,
        tick: int | None,
        histories: Histories,
        states: States | None,
        counts_lives: bool,
    ) -> None:
        super().__init__(config, me, tick)
        self._histories = histories
        self._states = states
        self._counts_lives = counts_lives
        self.life = 0
        """The number of its crashes so far, if these are counted."""
        self.history: History | None = None
        self.stored: Json | None = None
        self.disk = None

    def enter(self, history: History | None, stored: Json | None) -> None:
        """Take on a state. Without a history, the node is not running."""
        self.history = history
        self.stored = stored
        self.disk = json.loads(stored or "null")
        self.actor = None
        self.timers = {}
        if history is not None:
            self.actor = new_actor(self)
            reply = history.reply
            vars(self.actor).update(leader=reply.leader, term=reply.term, values=json.loads(canonical(reply.values)))
            self.timers = {name: None not in (self.tick, length.most) for name, length in history.timers.items()}

    def event_for(self, event: ActorEvent) -> Event:
        if event.kind is EventKind.START:
            line = self._histories.nodes.start_event(self.me, self.stored, seed_of(self.me, self.life), now=0)
            return Event(line, disk=self.stored, life=self.life)
        if isinstance(event.payload, InternedMessage):
            return Event(message_event(event.sender, event.payload.value.message))
        return Event(timer_event(str(event.payload)), timer=str(event.payload))

    def ask(self, event: ActorEvent) -> History | NodeError:
        return self._histories.after(self.me, self.history, self.event_for(event))

    def take(self, move: ActorMove, records_disk: bool = False) -> None:
        self._reset(move)
        self.has_started = True
        if move.event.kind is EventKind.CRASH:
            self.life += self._counts_lives
            self.enter(None, self.stored)
            return

        history = self.ask(move.event)
        if isinstance(history, NodeError):
            raise history
        if history.event.timer is not None:
            self.cancel_timer(history.event.timer)
        for name, length in history.reply.timers.items():
            self.cancel_timer(name)
            if length is not None:
                self._start_timer(name, length)
        self.sent = [(send.to, Letter(send.message, send.label)) for send in history.reply.send]
        self.enter(history if self._states is None else self._states.representative(history), history.disk)
