"""The steps of executable nodes in live runs, and of their parties, which are Python actors.

As for programs, a state is known only by its history. A step of a node is one event and its reply. If the node has
asked for ``advance``, the step also takes the time since its last one. Most of these events have no effect, and are no
steps: ``next_wake`` sends them to all nodes in lockstep, until one replies with something new or another event is due.
"""

import json
from collections.abc import Hashable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from typing import Any

from conclave.base.errors import ModelFault, ModelMistake
from conclave.base.masking import masked, masked_under
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.actor import has_local_is_rightful
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.formatting import format_message
from conclave.systems.actors.local import Behavior, EventOutcomes, LocalState, MoveOutcome
from conclave.systems.actors.process import (
    ActorEvent,
    ActorMove,
    CheckedProcess,
    Clock,
    EventKind,
    InternedMessage,
    MachineView,
)
from conclave.systems.actors.sandbox import capture_output
from conclave.systems.executables.live.dialogue import Dialogues, Exchange, Processes
from conclave.systems.executables.live.states import NEVER, Envelope, Life, TimedState, View, draw
from conclave.systems.executables.messages import describe
from conclave.systems.executables.pipe import NodeError
from conclave.systems.executables.protocol import (
    Reply,
    Timer,
    advance_event,
    canonical,
    message_event,
    refused_event,
    timer_event,
)
from conclave.systems.programs.live.behavior import SEEDS, LiveWorld
from conclave.systems.programs.live.interface import RunBehavior
from conclave.systems.programs.world import World

_IDLE_ADVANCES = 1000
_IDLE_DURATIONS = 4
_NO_MACHINE = MachineView()
_NO_TIMERS: dict[Hashable, bool] = {}
_UNBORN = Life(seed=0, habits=0, start=0)


class NodeBehavior(Behavior, RunBehavior):
    """An event's ``now`` is the time of the run.

    For a node, ``unreachable`` is 1 more than the time at which it was paused, or 0 if it has taken a step since.
    """

    def __init__(self, config: ActorConfig, may_crash: Sequence[bool], world: World, processes: Processes) -> None:
        self.world = world
        self.dialogues = Dialogues(processes)
        self._latency: int = config.values["latency"]
        self.least_latency = 0
        self._has_rightful = has_local_is_rightful(config.classes[0])
        self._parties: dict[int, tuple[LocalState, CheckedProcess]] = {}
        self._refusals: dict[tuple[InternedMessage, int], InternedMessage] = {}
        self._steps_taken = 0
        super().__init__(config, may_crash)

    @classmethod
    def new(cls, config: ActorConfig, may_crash: Sequence[bool], may_reuse: bool = True) -> NodeBehavior:
        processes = Processes(config, may_reuse)
        world = LiveWorld({"last_tick": 0, "tick_ms": 1, "fresh_values": 1})
        return cls(config, may_crash, world, processes)

    # What live runs need

    def restarted(self) -> NodeBehavior:
        return NodeBehavior(self.config, self.may_crash, self.world, self.dialogues.processes)

    def in_world(self, world: World, has_new_libraries: bool) -> NodeBehavior:
        """Each life of the result gets a new process."""
        original = self.dialogues.processes
        processes = Processes(self.config, may_reuse=False, original=original.record)
        processes.deviations = original.deviations
        return NodeBehavior(self.config, self.may_crash, world, processes)

    def close(self) -> None:
        self.dialogues.processes.close()

    def end_run(self) -> None:
        self.dialogues.processes.end_run()

    def end_replay(self) -> None:
        self.dialogues.end_replay()

    def unrepeated(self, name: str) -> ModelMistake:
        return self.dialogues.processes.unrepeated(name)

    @property
    def has_hung(self) -> bool:
        return self.dialogues.processes.has_hung

    @property
    def size(self) -> int:
        return self._steps_taken + len(self.dialogues) // 2

    @contextmanager
    def stepping(self) -> Iterator[None]:
        with ROW_LOCK:
            yield

    # What the tables need

    def clock_readings(self, max_ticks: int, has_clock: bool) -> int:
        return NEVER + 1

    def environment_bits(self) -> int:
        return max(NEVER.bit_length(), self.config.size)

    def time_at(self, local: LocalState, reading: int) -> int:
        return reading

    def format_message(self, message: object) -> str:
        assert isinstance(message, Envelope | None)
        return "" if message is None else "refusal of " * message.is_refusal + describe(message.message, message.label)

    def describe_assumptions(self) -> dict[str, str]:
        return {}

    def live(self, local: LocalState) -> CheckedProcess:
        assert isinstance(local, TimedState)
        if local.me < self.config.n:
            return local.view.process(self.config, local.me)
        present, process = self._parties.get(local.me, (None, None))
        if present is not local or process is None:
            if process is not None:
                process.close()
            with capture_output():
                process = super().replay(local)
            self._parties[local.me] = local, process
        return process

    def replay(self, local: LocalState, moves: Sequence[ActorMove] | None = None) -> CheckedProcess:
        return self.live(local) if local.me < self.config.n else super().replay(local, moves)

    def parts(self, local: LocalState) -> dict[str, str]:
        assert isinstance(local, TimedState)
        if local.me >= self.config.n:
            return self._format_state(self.live(local))
        view = local.view
        parts = {"leader": str(view.leader), "term": str(view.term)} if view.is_running else {}
        parts |= {
            name: masked_under(name, masked(canonical(value)))
            for name, value in view.values.items()
            if name not in parts
        }
        return parts if view.disk is None else parts | {"disk": masked(view.disk)}

    # Time

    def patience(self, states: Sequence[TimedState]) -> int:
        """Return after how much silence a run ends if nothing else is due. The nodes may wait only for messages."""
        interval = min(state.life.advance for state in states)
        return max(_IDLE_ADVANCES * interval, _IDLE_DURATIONS * self.world.longest_duration().length)

    def next_wake(self, states: Sequence[TimedState], limit: int) -> int:
        """Return the first time up to ``limit`` at which ``advance`` has an effect on a node, or else ``NEVER``."""
        while True:
            earliest = limit + 1
            first = None
            for state in states:
                time = state.life.next_advance(state.silent_until)
                if time < earliest:
                    earliest = time
                    first = state
            if first is None:
                return NEVER
            if self.wakes_by(first, earliest):
                return earliest

    def wakes_by(self, state: TimedState, now: int) -> bool:
        """Return whether some ``advance`` up to this time has an effect on a node."""
        while state.wakes_at == NEVER and (time := state.life.next_advance(state.silent_until)) <= now:
            try:
                [exchange] = self.dialogues.after(state.me, state.silent, [advance_event(time - state.silent_until)])
            except NodeError:  # its step meets the error again
                state.wakes_at = time
                break
            if _is_silent(exchange.reply, state.view):
                state.silent = exchange
                state.silent_until = time
            else:
                state.wakes_at = time
        return state.wakes_at <= now

    def at_time(self, local: TimedState, now: int) -> TimedState:
        """Return a copy of a state with the view that an ``advance`` up to a time gives it. That is no step."""
        exchanges: list[Exchange] = []
        with suppress(NodeError):  # its next step meets the error
            exchanges = self.dialogues.after(local.me, *self._catch_up(local, ActorEvent(EventKind.TIMEOUT, now=now)))
        if not exchanges or _shows(reply := exchanges[-1].reply, local.view):
            return local
        view = View(True, reply.leader, reply.term, reply.values, reply.disk or local.view.disk)
        return replace(local, view=view, leader=view.leader, term=view.term)

    def _note_duration(self, milliseconds: int) -> None:
        """Faults last about as long as these. A node may draw its own timeouts, so they are rounded up."""
        unit = 10 ** max(len(str(milliseconds)) - 2, 0)
        rounded = milliseconds + -milliseconds % unit
        if rounded and rounded not in self.world.durations:
            self.world.duration(rounded)

    # Steps

    def step(self, local: LocalState, event: ActorEvent) -> EventOutcomes:
        if event.seed and event.kind is not EventKind.START:  # the seed of the life decides all choices
            event = event._replace(seed=0)
        step = local.steps.get(event)
        if step is None:
            assert isinstance(local, TimedState)
            outcome = self._node_step(local, event) if local.me < self.config.n else self._party_step(local, event)
            step = local.steps[event] = EventOutcomes((outcome,), (), False, True)
            self._steps_taken += 1
        return step

    def refusal(self, sender: TimedState, target: int, message: InternedMessage, now: int) -> InternedMessage | None:
        """Return what the link back gets for a message whose target is down, or crashes while it is in transit."""
        content, label, _, life, _ = message.value
        if life is None or life != sender.life:
            return None
        due = self._due(life, now, target, -1)
        refusal = InternedMessage(Envelope(content, label, due, is_refusal=True))
        return self._refusals.setdefault((message, now), refusal)  # a repeated step must send the same object

    def _node_step(self, local: TimedState, event: ActorEvent) -> MoveOutcome:
        move = ActorMove(event)
        if event.kind is EventKind.CRASH:
            view = View(disk=local.view.disk)
            return MoveOutcome(move, self._state(local, move, local.life, {}, view))

        life = local.life
        cause = None
        try:
            if event.kind is EventKind.START:
                life = life.next(local.me, self.config.n, event.seed, event.now)
                start = self.dialogues.processes.config.start_event(local.me, local.view.disk, life.seed, event.now)
                exchanges = self.dialogues.after(local.me, None, [start])
                life = life._replace(advance=exchanges[0].reply.advance or 0, refusals=exchanges[0].reply.refusals)
            elif event.kind is EventKind.MESSAGE:
                last, events = self._catch_up(local, event)
                assert isinstance(event.payload, InternedMessage)
                encode = refused_event if event.payload.value.is_refusal else message_event
                events.append(encode(event.sender, event.payload.value.message))
                exchanges = self.dialogues.after(local.me, last, events)
            else:
                exchanges, cause = self._expire(local, event)
        except NodeError as error:
            failure, details = error.for_step(class_position(self.config.classes[0]))
            return MoveOutcome(move, None, output=tuple(details), failure=failure)
        return self._outcome(local, move, life, exchanges, cause)

    def _catch_up(self, local: TimedState, event: ActorEvent) -> tuple[Exchange | None, list[bytes]]:
        """Return the last silent exchange, and the events that bring the node's clock from there to the present."""
        if not local.life.advance:
            return local.last, []
        end = event.unreachable - 1 if event.unreachable else event.now
        self.wakes_by(local, end)
        last = local.silent
        time = local.silent_until
        while time > end and last is not None:  # another run has looked further ahead
            last = last.before
            time = max(time - local.life.advance, local.time)
        return last, [advance_event(event.now - time)] if event.now > time else []

    def _expire(self, local: TimedState, event: ActorEvent) -> tuple[list[Exchange], Hashable]:
        """The node's clock comes first, since its reply may restart the timer that is due."""
        last, events = self._catch_up(local, event)
        exchanges = self.dialogues.after(local.me, last, events)
        if exchanges and not _is_silent(exchanges[0].reply, local.view):
            if not event.unreachable:
                self._note_duration(event.now - local.time)
            return exchanges, None
        if local.alarm > event.now:  # it has resumed after a pause
            return exchanges, None

        name = local.first_due()
        return self.dialogues.after(local.me, exchanges[0] if exchanges else last, [timer_event(str(name))]), name

    def _outcome(
        self, local: TimedState, move: ActorMove, life: Life, exchanges: Sequence[Exchange], cause: Hashable
    ) -> MoveOutcome:
        now = move.event.now
        deadlines = dict(local.deadlines)
        deadlines.pop(cause, None)
        disk = local.view.disk
        sent: list[tuple[int, InternedMessage]] = []
        for exchange in exchanges:
            reply = exchange.reply
            for target, message, label in reply.send:
                due = self._due(life, now, target, len(sent))
                sent.append((target, InternedMessage(Envelope(message, label, due, life if life.refusals else None))))
            for name, timer in reply.timers.items():
                if timer is None:
                    deadlines.pop(name, None)
                else:
                    deadlines[name] = now + self._timeout(life, timer, now, name)
            if reply.disk is not None:
                disk = reply.disk

        view = local.view
        if not (view.is_running and disk == view.disk and _shows(reply, view)):
            view = View(True, reply.leader, reply.term, reply.values, disk)
        after = self._state(local, move, life, deadlines, view, exchanges[-1], cause)
        if self._has_rightful and view.leader == local.me:
            actor: Any = self.live(after).actor
            after.is_rightful = bool(self.call_predicate(actor.is_rightful))
        return MoveOutcome(move, after, tuple(sent))

    def _due(self, life: Life, now: int, target: int, index: int) -> int:
        return now + self.least_latency + life.latency(self._latency - self.least_latency, now, target, index)

    def _timeout(self, life: Life, timer: Timer, now: int, name: Hashable) -> int:
        length = life.timeout(timer, now, name, self._latency)
        self._note_duration(timer.most or length)
        return length

    def _state(
        self,
        parent: TimedState,
        move: ActorMove,
        life: Life,
        deadlines: dict[Hashable, int],
        view: View,
        last: Exchange | None = None,
        cause: Hashable = None,
    ) -> TimedState:
        now = move.event.now
        alarm = min(deadlines.values(), default=NEVER)
        return TimedState(
            *(parent.me, None, parent, move, parent.depth + 1, 0, view.is_running, _NO_TIMERS, _NO_MACHINE),
            *(view.leader, view.term, True),
            time=now,
            life=life,
            deadlines=deadlines,
            alarm=min(alarm, NEVER),
            cause=cause,
            view=view,
            last=last,
            silent=last,
            silent_until=now,
        )

    # Parties

    def _party_step(self, local: TimedState, event: ActorEvent) -> MoveOutcome:
        now = event.now
        life = (
            local.life.next(local.me, self.config.n, event.seed, now) if event.kind is EventKind.START else local.life
        )
        cause = local.first_due() if event.kind is EventKind.TIMEOUT else None
        payload = cause
        if isinstance(event.payload, InternedMessage) and event.kind is EventKind.MESSAGE:
            message = event.payload.value.message
            payload = InternedMessage(json.loads(message) if event.sender < self.config.n else message)
        seed = 1 + draw(life.seed, now, local.depth) % (SEEDS - 1)
        move = ActorMove(event._replace(payload=payload, seed=seed))

        process = self.live(local)
        del self._parties[local.me]
        with capture_output() as output:
            outcome = self.take(local, process, move, output)
        after = outcome.after
        if not isinstance(after, TimedState):
            process.close()
            return outcome
        self._parties[local.me] = after, process

        deadlines = {name: time for name, time in local.deadlines.items() if name in process.timers and name != cause}
        for name, counts_ticks in process.timers.items():
            if name is not Clock.clock and (name in process.ticks or name not in deadlines):
                timer = Timer(process.ticks[name], process.ticks[name]) if counts_ticks else Timer(0, None)
                deadlines[name] = now + self._timeout(life, timer, now, name)
        vars(after).update(time=now, life=life, deadlines=deadlines, cause=cause)
        after.alarm = min([NEVER, *deadlines.values()])

        try:
            sent = [(target, self._envelope(life, now, target, k, one)) for k, (target, one) in enumerate(outcome.sent)]
        except (TypeError, ValueError) as error:
            problem = f"{self.config.names[local.me]} sends a node a message that is no JSON: {error}"
            return outcome._replace(after=None, failure=ModelFault(problem, self._position("send", local.me)))
        return outcome._replace(sent=tuple(sent), ticks=())

    def _envelope(self, life: Life, now: int, target: int, index: int, sent: InternedMessage) -> InternedMessage:
        due = self._due(life, now, target, index)
        if target < self.config.n:
            return InternedMessage(Envelope(canonical(sent.value), "", due))
        return InternedMessage(Envelope(sent.value, format_message(sent.value), due))

    def _observe(self, process: CheckedProcess) -> bool:
        super()._observe(process)
        return True  # ``is_within`` bounds only a search

    def _intern_message(self, value: Any, sender: int) -> InternedMessage:
        return InternedMessage(value)

    def _intern_state(self, process: CheckedProcess, parent: LocalState | None, move: ActorMove | None) -> LocalState:
        is_running = process.actor is not None
        depth = 0 if parent is None else parent.depth + 1
        return TimedState(
            *(process.me, None, parent, move, depth, 0, is_running, _NO_TIMERS, _NO_MACHINE, None, 0, True),
            time=0,
            life=_UNBORN,
            deadlines={},
            alarm=NEVER,
            cause=None,
            view=View(is_running),
            last=None,
        )


def _shows(reply: Reply, view: View) -> bool:
    return reply.leader == view.leader and reply.term == view.term and reply.values == view.values


def _is_silent(reply: Reply, view: View) -> bool:
    return not reply.send and not reply.timers and reply.disk in (None, view.disk) and _shows(reply, view)
