"""The checker's runtime: it feeds a live actor with given events and choices, and records the effects.

A *move* is an event together with the result of each ``choose``, and perhaps a point at which the actor crashes. It
holds all that a step may depend on besides the state, so the same moves always lead to the same state. Start with
``CheckedProcess.take``, which executes one move. Nothing is really sent and no timer runs: the process only lists its
messages, timers and choices, from which ``local.py`` makes an outcome. ``host.py`` is the counterpart for a real
network.
"""

import sys
from collections.abc import Hashable, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from enum import Enum, IntEnum
from random import Random
from typing import Any, NamedTuple

from conclave.systems.actors.actor import election_view, state_of
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.line_tracer import LineTracer
from conclave.systems.actors.real_effects import guarding_actor
from conclave.systems.actors.runtime import Runtime, WaitKind
from conclave.systems.actors.snapshot import Snapshot

REQUEST_NUMBERS = 4
"""Request numbers wrap around here, which keeps the state space finite."""
MAX_EFFECTS = 200
"""Maximum number of messages, and of calls of ``choose``, in one step."""


class Clock(Enum):
    """Names the timer that models an actor's clock. It counts down to the tick after ``last_tick``."""

    clock = 0


class EventKind(IntEnum):
    START = 0
    MESSAGE = 1
    TIMEOUT = 2
    CRASH = 3


@dataclass(eq=False)
class InternedMessage:
    """The one object for all equal messages. Receivers get copies of ``value``."""

    value: Any


class ActorEvent(NamedTuple):
    """An input of an actor.

    payload: the message, or the name of the timer.
    unreachable: a bit mask of the actors that the failure detector suspects, or that refuse a program's connections.
    now: the actor's clock, if it is running.
    seed: decides the choices that a move leaves open. With 0, each takes its first option.
    """

    kind: EventKind
    payload: Hashable = None
    sender: int = 0
    unreachable: int = 0
    now: int = 0
    seed: int = 0


class ActorMove(NamedTuple):
    """An event with the results of ``choose``. If ``cut`` is not 0, the actor crashes after that many messages."""

    event: ActorEvent
    choices: tuple[int, ...] = ()
    cut: int = 0

    def choice(self, index: int, count: int) -> int:
        """Return which of ``count`` options the choice number ``index`` takes."""
        if index < len(self.choices):
            return min(self.choices[index], count - 1)
        if not self.event.seed:
            return 0  # in a search, later moves try the other options
        # The sandbox would take this draw for one of the actor.
        draw: int = unwatched(lambda: Random(self.event.seed * MAX_EFFECTS + index).randrange(count))
        return draw


class MachineView(NamedTuple):
    """What the model reads of the virtual machine of a program.

    span: the ticks up to which the time since the last step matters.
    peers: a bit mask of the processes with which it has connections.
    awaited: the peer from which all threads with the earliest deadline read, if there is one.
    late: below this reading of the stopwatch, that deadline is past, as after a pause.
    exit_status: None until the process has ended.
    last_leader: whom it followed at its end.
    """

    span: int = 0
    listens: bool = False
    peers: int = 0
    awaited: int | None = None
    late: int = 0
    exit_status: int | None = None
    last_leader: int | None = None


class CheckedProcess(Runtime):
    """One node or party with a single history. Its public attributes describe its last move."""

    def __init__(self, config: ActorConfig, me: int) -> None:
        super().__init__(config, me, {})
        self.timers: dict[Hashable, bool] = {}
        """The running timers, each with whether it counts ticks."""
        self.has_started = False
        self.has_requested = False
        self.has_used_all_numbers = False
        self._reset(ActorMove(ActorEvent(EventKind.CRASH)))

    def _reset(self, move: ActorMove, records_disk: bool = False) -> None:
        self._move = move
        self._records_disk = records_disk
        self._at_cut: tuple[dict[Any, Any], int] | None = None
        self.sent: list[tuple[int, Any]] = []
        self.ticks: dict[Hashable, int] = {}
        """The timers set in this move, with their ticks."""
        self.chosen: list[tuple[int, Sequence[Any]]] = []
        self.draws: tuple[int, ...] = ()
        self.disks: list[Hashable] = []
        """A snapshot of the disk at each sent message, if requested."""
        self.asked = 0
        """The bits of the event's ``unreachable`` that the move has read."""
        self.reads_clock = False
        self.chooses_after_draw = False

    @property
    def reads_detector(self) -> bool:
        return bool(self.asked)

    def take(self, move: ActorMove, records_disk: bool = False) -> None:
        """Execute a move. Exceptions of the actor propagate."""
        self._reset(move, records_disk)
        with guarding_actor():
            self._react(move.event)

        # The step has run to its end. The crash restores the disk as it was at the cut, and drops later messages.
        if self._at_cut is not None:
            self._crash(*self._at_cut)

    def _react(self, event: ActorEvent) -> None:
        if event.kind is EventKind.START:
            is_restart = self.has_started
            self.has_started = True
            self.start(is_restart)
        elif event.kind is EventKind.MESSAGE:
            assert isinstance(event.payload, InternedMessage)
            self.deliver(event.sender, self._copy_of(event.payload.value))
        elif event.kind is EventKind.TIMEOUT:
            self.expire(event.payload)
        else:
            is_waiting = self.waiting is not None and self.waiting.kind is WaitKind.request
            self._crash(unwatched(deepcopy, self.disk), self.request_number + is_waiting)

    def _copy_of(self, message: Any) -> Any:
        return unwatched(deepcopy, message)

    def _crash(self, disk: dict[Any, Any], request_number: int) -> None:
        sent = self.sent[: self._move.cut]
        self.close()

        self.actor = None
        self.waiting = None
        self.mailbox = []
        self.timers = {}
        self.ticks = {}
        self.disk = disk
        self.sent = sent
        self._set_request_number(request_number)

    def _set_request_number(self, number: int) -> None:
        self.has_used_all_numbers |= number >= REQUEST_NUMBERS
        self.request_number = number % REQUEST_NUMBERS

    def close(self) -> None:
        """Close ``run`` now; the garbage collector would execute its ``finally`` blocks at an arbitrary time."""
        task = self.task
        self.task = None
        if task is not None:
            with guarding_actor(), suppress(Exception):
                task.close()

    def capture(self, snapshot: Snapshot, is_full: bool = False) -> Hashable:
        """Return everything that the actor's future depends on; if ``is_full``, also what ``state()`` omits."""
        actor = self.actor
        freeze = snapshot.skip(self, actor).freeze
        attributes: Hashable = self.has_started
        if actor is not None:
            state = actor if is_full else state_of(actor)
            frozen = snapshot.attributes(actor) if state is actor else freeze(state)
            attributes = frozen, freeze(election_view(actor))
        rest = freeze((self.disk, self.task, self.mailbox)), self.waiting, self.request_number
        return self.me, frozenset(self.timers.items()), attributes, rest

    def version_of(self, function: Any, sees_all: bool) -> Any:
        """Return the copy of an invariant that belongs to this process. Actors share one."""
        return function

    def machine_view(self) -> MachineView:
        return MachineView()

    def open_choices(self) -> int:
        """Return how many of the last move's choices have alternatives that are worth a try."""
        return len(self.chosen)

    def crash_points(self) -> Sequence[int]:
        """Return the cuts of the last move: after each message that is followed by a disk write."""
        disks = [*self.disks, disk_snapshot(self.disk)] if self.disks else []
        return [count for count, disk in enumerate(self.disks, 1) if any(later != disk for later in disks[count:])]

    def limit_messages(self) -> None:
        if len(self.sent) == MAX_EFFECTS:
            raise RuntimeError(f"one step sends more than {MAX_EFFECTS} messages")

    # The Runtime interface

    def send(self, target: int, message: Any) -> None:
        self.limit_messages()
        unwatched(self._send, target, message)

    def _send(self, target: int, message: Any) -> None:
        self.sent.append((target, deepcopy(message)))
        if self._records_disk:
            self.disks.append(disk_snapshot(self.disk))
        if len(self.sent) == self._move.cut:
            self._at_cut = deepcopy(self.disk), self.request_number + self.has_requested

    def __deepcopy__(self, memo: Mapping[int, Any]) -> CheckedProcess:
        raise TypeError("an actor cannot be part of a message or of a disk: use its number, self.me")

    def start_timer(self, name: Hashable, ticks: int | None) -> None:
        self.cancel_timer(name)
        self.timers[name] = ticks is not None
        if ticks is not None:
            self.ticks[name] = ticks

    def cancel_timer(self, name: Hashable) -> None:
        if self.timers.pop(name, False):
            self.ticks[name] = 0

    def choose(self, options: Sequence[Any], at_random: bool) -> int:
        if len(options) == 1:
            return 0
        index = len(self.chosen)
        if index == MAX_EFFECTS:
            raise RuntimeError(f"one step calls choose more than {MAX_EFFECTS} times")

        choice = self._move.choice(index, len(options))
        self.chosen.append((choice, options))
        if at_random:
            self.draws += (len(options),)
        elif self.draws:
            self.chooses_after_draw = True
        return choice

    def suspects(self, j: int) -> bool:
        self.asked |= 1 << j
        return bool(self._move.event.unreachable >> j & 1)

    def now(self) -> int:
        self.reads_clock = True
        if Clock.clock not in self.timers:
            self.start_timer(Clock.clock, self.config.values["last_tick"] + 1)
        return self._move.event.now

    async def request(self, target: int, request: Any, timeout: int | None) -> Any:
        self.has_requested = True
        return await super().request(target, request, timeout)

    def end_request(self, is_answered: bool) -> None:
        # A number can be used again unless a late or duplicated reply may still carry it.
        if not is_answered or self.config.values.get("duplicates"):
            self._set_request_number(self.request_number + 1)


def disk_snapshot(disk: dict[Any, Any]) -> Hashable:
    return Snapshot({}, id).freeze(disk) if disk else None


def unwatched(function: Any, *arguments: Any) -> Any:
    """Call Conclave's own code within a step without profiling and tracing, which would only slow it down."""
    monitor = sys.getprofile()
    tracer = sys.gettrace()
    if monitor is None and tracer is None:
        return function(*arguments)

    sys.setprofile(None)
    is_traced = isinstance(getattr(tracer, "__self__", None), LineTracer)
    if is_traced:
        sys.settrace(None)
    try:
        return function(*arguments)
    finally:
        if is_traced:
            sys.settrace(tracer)
        sys.setprofile(monitor if callable(monitor) else None)
