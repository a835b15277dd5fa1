"""The checker's runtime of a program: it turns events into steps, and collects the packets that leave.

Start with ``ProgramProcess.take``. It advances the clock, hands the event to the machine (a start, a packet, or the end
of a wait), and runs all threads until they wait. The earliest of their deadlines becomes the one timer that the model
sees. Whatever is open in between, such as the order of threads, goes through ``choose``, so a move determines the step.
Before each change of a file, the process notes a ``Cut``, at which it may crash. Its other jobs are in ``runtime/``.
"""

import inspect
from collections.abc import Hashable, Iterator, Sequence
from contextlib import contextmanager, suppress
from random import Random
from traceback import walk_tb
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake
from conclave.systems.actors.process import (
    MAX_EFFECTS,
    ActorEvent,
    ActorMove,
    EventKind,
    MachineView,
)
from conclave.systems.actors.sandbox import Retuned, StepAborted
from conclave.systems.actors.snapshot import Snapshot
from conclave.systems.programs import departures
from conclave.systems.programs.collector import finalize_garbage, may_collect, take_garbage
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.identity.journal import Change
from conclave.systems.programs.loading.compiled import NotVirtual
from conclave.systems.programs.loading.modules import Modules
from conclave.systems.programs.local_variables import Locals
from conclave.systems.programs.machine import signals
from conclave.systems.programs.machine.endpoints import Endpoint
from conclave.systems.programs.machine.file_system import FileSystem
from conclave.systems.programs.machine.gaps import as_failure
from conclave.systems.programs.machine.network import Network
from conclave.systems.programs.machine.packets import FileResult, Reset
from conclave.systems.programs.machine.scheduler import (
    Machine,
    Phrase,
    Unshown,
    position_in,
    refuse,
)
from conclave.systems.programs.machine.tls import certificate_bundles
from conclave.systems.programs.machine.traits import choose_traits
from conclave.systems.programs.runtime import sigterm
from conclave.systems.programs.runtime.exits import Exit
from conclave.systems.programs.runtime.fresh_ids import FreshIds, Rounds
from conclave.systems.programs.runtime.guest import as_guest
from conclave.systems.programs.runtime.inspection import Inspector
from conclave.systems.programs.runtime.main_thread import MainThread
from conclave.systems.programs.runtime.request_loops import RequestCounter
from conclave.systems.programs.runtime.state_digest import StateDigester
from conclave.systems.programs.runtime.thread_orders import ThreadOrders
from conclave.systems.programs.runtime.view import Viewer
from conclave.systems.programs.runtime.virtual_process import VirtualProcess, by_target
from conclave.systems.programs.servers.parties import files_of

GARBAGE_SAMPLING = 4
"""One in so many seeds of a step looks for garbage."""


class Remains(NamedTuple):
    """What survives a crash: the files, the counts that keep random ids fresh, and the ports in TIME_WAIT."""

    files: Any
    rounds: Rounds
    lingering_ports: Any


class Cut(NamedTuple):
    """A point in a step at which a process may crash, after so many choices."""

    remains: Remains
    sent: list[tuple[int, Any]]
    choices: int


class ProgramProcess(VirtualProcess):
    """One program across its restarts. Each life has a new ``Machine``; only the ``Remains`` pass to the next."""

    disk: Any

    def __init__(self, config: ProgramConfig, me: int, modules: Modules) -> None:
        super().__init__(config, me)
        self.modules = modules
        self.file = inspect.getfile(config.classes[me])
        self.files = FileSystem(config.classes[me], config.values, certificate_bundles() | files_of(config))

        self.exit = Exit(self)
        self.ids = FreshIds(self.world)
        self.orders = ThreadOrders()
        self.viewer = Viewer(self, self.exit)
        self._digester = StateDigester(self, self.exit, self.ids)
        self.inspector = Inspector(self, self._digester)

        self.cuts: list[Cut] = []
        self.was_silent = False
        """Whether the last move had sent nothing before it could finalize garbage."""
        self._late_choices = 0
        self._power_on()

    def _power_on(self) -> None:
        self.machine = Machine(self, self.world)
        self.network = Network(self.machine)
        self.changes: list[Change] = []
        self.imported: set[str] = set()
        """The shared modules that this life has imported."""
        self.globals: dict[str, Any] = {}
        self.exit.ending = None
        self._requests = RequestCounter(self)

    @contextmanager
    def entered(self, is_looking: bool = True) -> Iterator[None]:
        """Make this process's machine and modules the current ones."""
        modules = self.modules
        machine = self.machine
        with as_guest(machine):
            before = modules.compiled.begin_guarding()
            try:
                modules.switch(self, is_looking)
                modules.was_observed |= is_looking and not modules.has_run
                yield
            finally:
                modules.compiled.end_guarding(machine, before)

    def look_at(self, actor: Any, name: str) -> Any:
        """Return an attribute of the program. An invariant looks at one process after the other."""
        if Machine.current is None:
            with self.entered():
                return object.__getattribute__(actor, name)
        if Machine.current is not self.machine:
            Machine.current = self.machine
            self.modules.switch(self, is_looking=True)
            # To undo what a look has cached takes longer than many steps, and matters only if states are compared.
            self.modules.was_observed |= self.inspector.is_readable or not self.modules.has_run
        return object.__getattribute__(actor, name)

    # Steps

    def take(self, move: ActorMove, records_disk: bool = False) -> None:
        self._begin_step(move, records_disk)
        event = move.event
        machine = self.machine
        version = self.world.version
        has_led = self.exit.watches_leaders and self.viewer.followed() == self.me
        began = machine.now

        self._advance_clock(event)
        self._run(event)
        self._raise_if_failed(version)

        self._requests.count(event, is_same_tick=machine.now == began, is_searched=self.orders.explored is not None)
        self.disk = self.files.contents()
        if event.kind is EventKind.CRASH or (move.cut and machine.is_shut_down):
            self.crash(self.remains())
        elif machine.is_shut_down:
            if self.exit.end(self.viewer.followed, has_led):
                self._complete_exit()
        elif self.exit.ending and event.kind is EventKind.TIMEOUT:
            self._complete_exit()

        # A crash has replaced the machine, and the new one has no threads.
        waits = [t.deadline - machine.now for t in self.machine.threads if t.deadline is not None]
        is_urgent = self.exit.is_pending if self.exit.ending else sigterm.is_pending(self.machine)
        self._set_alarm([0] if is_urgent else waits)
        self.sent[:] = by_target(self.sent)

    def _begin_step(self, move: ActorMove, records_disk: bool) -> None:
        self._reset(move, records_disk)
        self.cuts = []
        self.was_silent = False
        self._late_choices = 0
        for part in (self.ids, self.orders, self.viewer, self._digester):
            part.begin_step()

    def _advance_clock(self, event: ActorEvent) -> None:
        machine = self.machine
        if self.world.is_absolute:
            machine.now = event.now * self.world.tick
        else:
            machine.now += event.now * self.world.tick

        due = [thread for thread in machine.threads if thread.deadline == machine.now and not thread.is_preempted]
        machine.is_early = bool(due) and event.kind is EventKind.MESSAGE

    def _run(self, event: ActorEvent) -> None:
        """Hand the event to the machine, and run its threads until they all wait."""
        machine = self.machine
        self.network.begin_step()

        packet = getattr(event.payload, "value", None)
        if isinstance(packet, Reset) and event.sender == self.me:
            sigterm.announce(machine)
        elif event.kind is not EventKind.CRASH:
            with self.entered(is_looking=False), suppress(StepAborted):
                self.modules.resume()
                self._handle(event.kind, event.sender, packet)
                machine.run()
                self.was_silent = not self.sent
                if self._looks_for_garbage():
                    may_collect(machine)
        machine.is_early = False
        self.world.notes.update(self.modules.notes, self.modules.compiled.notes())
        self.world.assumptions |= self.modules.assumptions

    def _handle(self, kind: EventKind, sender: int, packet: Any) -> None:
        is_signaled = sigterm.deliver(self.machine, has_exited=self.exit.ending is not None)
        if is_signaled and kind is EventKind.TIMEOUT:  # the timer was set for the signal, and no wait has ended
            return

        if kind is not EventKind.TIMEOUT:
            self.machine.disturb()
        if kind is EventKind.START:
            choose_traits(self.machine, is_restart=self.has_started)
            self.has_started = True
            self.files.recover(lambda options: self.choose([*map(Phrase, options)], False))
            self.machine.spawn(MainThread(self, self.exit).run, is_daemon=False)
        elif kind is EventKind.TIMEOUT:
            self.machine.wake_one()
        elif isinstance(packet, FileResult):
            self.files.receive(packet)
        else:
            self.network.receive(sender, packet)

    def _looks_for_garbage(self) -> bool:
        """That is costly. A move that is repeated has a choice left if there was any, and live runs take samples."""
        if self.draws or len(self.chosen) >= MAX_EFFECTS:
            return False
        is_sampled = self.was_silent and samples_garbage(self._move)
        return self.orders.explored is not None or len(self.chosen) < len(self._move.choices) or is_sampled

    def _raise_if_failed(self, version: int) -> None:
        self.modules.decimal_defaults.require_unchanged()
        # A thread only records its exception, and a late import raises none, so the version is compared.
        if self.world.version != version:
            raise Retuned
        if isinstance(self.machine.error, NotVirtual):
            raise _not_virtual(self.machine.error)
        if self.machine.error is not None:
            raise as_failure(self.machine.error)

    # The end of a life

    def _complete_exit(self) -> None:
        self.exit.complete()
        if sigterm.is_stopping(self.machine):  # its node is down, and may restart
            self.files.write_back()
            self.crash(self.remains())

    def remains(self) -> Remains:
        return Remains(self.files.frozen(), self.ids.rounds(), self.network.remains())

    def crash(self, remains: Remains) -> None:
        self.close()

        self._power_on()
        self.files.thaw(remains.files)
        self.ids.restore(remains.rounds)
        self.network.ports.lingering = remains.lingering_ports
        self.disk = self.files.contents()
        self.actor = None
        self.timers = {}
        self.ticks = {}
        self.has_started = True

    def close(self) -> None:
        with as_guest(self.machine):
            self.machine.discard()
        if self.modules.owner is self:
            self.modules.switch(None, is_looking=True)
        self.modules.was_observed = True  # the finalizers of its objects will run in the libraries, as that of logging

    # Called by the machine

    def schedule(self, count: int) -> int:
        """Choose among ready threads."""
        if count > 1:
            self.orders.note_switch(self._move, len(self.chosen), self.state_in_step)
        return self.choose([Unshown] * count, False)

    def choose(self, options: Sequence[Any], at_random: bool) -> int:
        """A step with many threads or draws is no mistake of the program, but only its first choices are varied."""
        if len(self.chosen) < MAX_EFFECTS or len(options) == 1:
            return super().choose(options, at_random)
        self.world.assumptions.add(departures.FIRST_CHOICES.format(count=MAX_EFFECTS))
        self._late_choices += 1
        return Random(self._late_choices).randrange(len(options))

    def enables_peers(self) -> bool:
        """Return whether some steps of peers must come after this one: receipts, or the starts that await a party."""
        return bool(self.sent) or (self.me >= self.config.n and self._move.event.kind is EventKind.START)

    def state_in_step(self) -> Hashable:
        return self._digester.within_step()

    def setting(self, name: str) -> int:
        return self.config.setting(name)

    def run_signal_handlers(self) -> None:
        signals.run_handlers()

    def collect_garbage(self) -> int:
        garbage = take_garbage(self.machine)
        count = len(garbage)
        finalize_garbage(garbage)
        return count

    def is_struck_by_preemption(self) -> bool:
        """The model says so with the upper bit of the process itself: see ``machine/peers.py``."""
        return self.suspects(self.config.size + self.me)

    def may_crash_here(self) -> None:
        """Called before each change of the files."""
        # A crash here must keep what is sent so far apart from what follows.
        self._joinable = {}
        self.cuts.append(Cut(self.remains(), by_target(self.sent), len(self.chosen)))
        if len(self.cuts) == self._move.cut:
            self.machine.shut_down()

    def send(self, target: int, message: Any) -> None:
        refuse("a Program has no self.send", "use a socket")

    def set_timer(self, name: Hashable, ticks: int | None) -> None:
        refuse("a Program has no timers of actors", "use time.sleep, threading.Timer or asyncio")

    def now(self) -> int:
        refuse("a Program has no self.now", "use time.monotonic()")

    # Called by the checker after a step

    def open_choices(self) -> int:
        return len(self.chosen) if self.orders.first_explored is None else self.orders.first_explored

    def capture(self, snapshot: Snapshot, is_full: bool = False) -> Hashable:
        return self._digester.capture(snapshot, is_full)

    def machine_view(self) -> MachineView:
        machine = self.machine
        world = self.world
        span = world.horizon
        if not world.is_absolute:
            assert self._digester.last is not None
            span = self._digester.last.span

        listens = self.network.listens()
        peers = self.network.peers()
        ending = self.exit.ending
        if ending and ending.is_complete:
            return MachineView(span, listens, peers, exit_status=ending.status, last_leader=ending.leader)
        if not self.config.values["pauses"]:
            return MachineView(span, listens, peers)

        first = min((thread.deadline for thread in machine.threads if thread.deadline is not None), default=-1)
        sources = [getattr(thread.is_ready, "__self__", None) for thread in machine.threads if thread.deadline == first]
        awaited = {source.link[0] if isinstance(source, Endpoint) and source.link else None for source in sources}

        if len(awaited) != 1 or None in awaited:
            return MachineView(span, listens, peers)
        if not world.is_absolute:
            span += 1
            first -= machine.now
        due = max(first, 0) // world.tick
        return MachineView(span, listens, peers, awaited.pop(), max(span - due, 0))

    @property
    def locals(self) -> Locals:
        return Locals(self)

    def version_of(self, function: Any, sees_all: bool) -> Any:
        return self.inspector.version_of(function, sees_all)


def samples_garbage(move: ActorMove) -> bool:
    return move.event.seed % GARBAGE_SAMPLING == 1


def _not_virtual(error: NotVirtual) -> ModelMistake:
    package = (error.name or "").partition(".")[0]
    problem = f"the program imports {error.name}, which is compiled: its input and output would be real"
    remedy = f'use a library in Python, or a Party; if it only computes, write harmless = ("{package}",)'
    return ModelMistake(problem, remedy, position_in([frame for frame, _ in walk_tb(error.__traceback__)][::-1]))
