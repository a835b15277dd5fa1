"""The checker's runtimes of programs and servers: they turn events into steps, and collect the packets that leave.

Start with ``ProgramProcess.take``. It advances the clock, hands the event to the machine (a start, a packet, or the end
of a wait), and runs all threads until they wait. The earliest of their deadlines becomes the one timer that the model
sees. Whatever is open in between, such as the order of threads, goes through ``choose``, so a move determines the step.
Before each change of a file, the process notes a ``Cut``, at which it may crash. ``capture`` identifies the state
afterwards. ``ServerProcess`` is much simpler: it has no machine, and calls the handlers of a ``Server``.
"""

import gc
import inspect
import os
import signal
import sys
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from random import Random
from traceback import walk_tb
from types import BuiltinFunctionType, CoroutineType, FrameType, FunctionType, MethodType, ModuleType
from typing import Any, NamedTuple, NoReturn

from conclave.base.errors import ModelMistake, Position
from conclave.language.diagnostics.source_positions import class_position
from conclave.systems.actors.actor import election_view
from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.process import (
    MAX_EFFECTS,
    ActorEvent,
    ActorMove,
    CheckedProcess,
    EventKind,
    MachineView,
    disk_snapshot,
    unwatched,
)
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.sandbox import Retuned, StepAborted
from conclave.systems.actors.snapshot import Snapshot
from conclave.systems.programs import departures
from conclave.systems.programs.collector import finalize_garbage, known_tasks, left_at_exit, may_collect, take_garbage
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.identity.fingerprint import Fingerprint, live_variables
from conclave.systems.programs.identity.journal import Change
from conclave.systems.programs.loading.compiled import NotVirtual
from conclave.systems.programs.loading.modules import Modules
from conclave.systems.programs.local_variables import Locals
from conclave.systems.programs.machine import pids, signals
from conclave.systems.programs.machine.endpoints import ANY_HOST, Endpoint
from conclave.systems.programs.machine.file_system import FileSystem, home_of
from conclave.systems.programs.machine.gaps import as_failure, is_cancellation
from conclave.systems.programs.machine.network import Network
from conclave.systems.programs.machine.packets import Alarm, FileCall, FileResult, Reset, Segment
from conclave.systems.programs.machine.peers import Status, has_timed_out, keeps_orphans, status_of
from conclave.systems.programs.machine.scheduler import (
    Machine,
    Phrase,
    Unshown,
    frames_of,
    is_alive,
    is_users,
    position_in,
    refuse,
)
from conclave.systems.programs.machine.tls import certificate_bundles
from conclave.systems.programs.machine.traits import choose_traits
from conclave.systems.programs.servers.parties import addresses_of, environment_of, files_of
from conclave.systems.programs.servers.server import Connection

_TOKENS_PER_WORK = 2
"""Tokens of a fingerprint that count like one object of a snapshot."""
GARBAGE_SAMPLING = 4
"""One in so many seeds of a step looks for garbage."""
_MANY_REQUESTS = 100
"""Fewer requests in a row are taken for a handshake, or for one round of work."""
_LEADERS_EXIT = "leaders exit"
"""A feature of the world."""
_FINALIZING = "runs its last finalizers"
_SIGNALED = "a SIGTERM is about to arrive"
_STOPPING = "has got a SIGTERM"
"""Traits of a process."""


Stacks = list[list[FrameType]]
Remains = tuple[Any, Any, Any]
"""What survives a crash: the files, the counts that keep random ids fresh, and the ports in TIME_WAIT."""


class Cut(NamedTuple):
    """A point in a step at which a process may crash, after so many choices."""

    remains: Remains
    sent: list[tuple[int, Any]]
    choices: int


class Ending(NamedTuple):
    """The exit of a process: whom it has followed last, and whether the kernel has closed its files and sockets."""

    status: int
    leader: int | None = None
    is_complete: bool = False
    unsent: tuple[tuple[int, Any], ...] = ()
    """The packets that may release a lock. They leave when the exit is complete."""


class VirtualProcess(CheckedProcess):
    """What programs and servers have in common: they send packets, and have one timer for their earliest deadline.

    An event's ``now`` is the ticks since the last step, up to ``span``; in absolute time, since the beginning.
    """

    config: ProgramConfig

    def __init__(self, config: ProgramConfig, me: int) -> None:
        super().__init__(config, me)
        self.world = config.world
        self._joinable: dict[tuple[int, int, bool], int] = {}
        """For each connection, its segment among the messages of this step."""

    def _reset(self, move: ActorMove, records_disk: bool = False) -> None:
        super()._reset(move, records_disk)
        self._joinable = {}

    def post(self, target: int, packet: Any) -> Any:
        """Send a packet, and return the message that carries it."""
        link = (target, packet.number, packet.from_client) if isinstance(packet, Segment) else None
        if link in self._joinable and packet.opens is None:
            # What one step writes to a connection travels as one segment.
            first = self.sent[self._joinable[link]][1]
            packet = first.followed_by(packet)
            self.sent[self._joinable[link]] = target, packet
        else:
            if link:
                self._joinable[link] = len(self.sent)
            self.limit_messages()
            self.sent.append((target, packet))

        return packet

    def _copy_of(self, message: Any) -> Any:
        return message if type(message) is Segment else super()._copy_of(message)

    def _set_alarm(self, deadlines: Sequence[int]) -> None:
        self.cancel_timer(Alarm.wait)
        if deadlines:
            self.start_timer(Alarm.wait, max(min(deadlines), 0) // self.world.tick)


class ServerProcess(VirtualProcess):
    """One member of a ``Server`` party, with its open connections."""

    def __init__(self, config: ProgramConfig, me: int) -> None:
        super().__init__(config, me)
        self._connections: set[Connection] = set()
        self._span = 0
        self._has_written = False
        for host, port in addresses_of(config, me, ANY_HOST):
            self.world.bind("tcp", port, me, host)

    def take(self, move: ActorMove, records_disk: bool = False) -> None:
        server: Any = self.actor
        if server is not None and move.event.now:
            server.on_elapsed(move.event.now * self.world.tick)
        before = unwatched(disk_snapshot, self.disk) if records_disk else None
        super().take(move)
        self._has_written = records_disk and unwatched(disk_snapshot, self.disk) != before
        if move.cut:
            self.sent = []
            self._crash(self.disk, 0)

        server = self.actor
        if server is None:
            self._connections = set()
            self._span = 0
            return

        deadlines = [self.world.duration(left) for left in server.deadlines()]
        self._span = max(deadlines, default=0) // self.world.tick
        self._set_alarm(deadlines)

    def crash_points(self) -> Sequence[int]:
        """A server may crash when a write is durable, and before its replies leave."""
        return [1] if self._has_written and self.sent else []

    def send(self, target: int, message: Any) -> None:
        raise ModelMistake("a Server has no self.send", "use self.write(connection, data)")

    def set_timer(self, name: Hashable, ticks: int | None) -> None:
        raise ModelMistake("a Server has no timers of actors", "define deadlines, on_elapsed and on_deadline")

    def deliver(self, sender: int, message: Any) -> None:
        server: Any = self.actor
        if isinstance(message, Reset):
            for connection in sorted(connection for connection in self._connections if connection[0] == sender):
                self._connections.remove(connection)
                if keeps_orphans(type(server), self.config.values) and not has_timed_out(self):
                    server.__before_reset__(connection, status_of(self, sender) is Status.DOWN)
                server.on_close(connection)
            return

        connection = sender, message.number
        if message.opens is not None and not message.closes:
            self._connections.add(connection)
        if message.opens is not None or connection in self._connections:
            if message.data:
                server.on_data(connection, message.data)
            if message.ends or message.closes:
                self.hang_up(connection)
                server.on_close(connection)

    def expire(self, timer: Hashable) -> None:
        self.actor.on_deadline()  # type: ignore[union-attr]

    def write(self, connection: Connection, data: bytes) -> None:
        if connection in self._connections:
            self.post(connection[0], Segment(connection[1], False, data))

    def hang_up(self, connection: Connection) -> None:
        if connection in self._connections:
            self._connections.remove(connection)
            self.post(connection[0], Segment(connection[1], False, closes=True))

    def capture(self, snapshot: Snapshot, is_full: bool = False) -> Hashable:
        return super().capture(snapshot, is_full), frozenset(self._connections)

    def machine_view(self) -> MachineView:
        return MachineView(self._span, self.actor is not None, sum({1 << peer for peer, _ in self._connections}))


class ProgramProcess(VirtualProcess):
    """One program across its restarts. Each life has a new ``Machine``; only the ``Remains`` pass to the next."""

    disk: Any

    def __init__(self, config: ProgramConfig, me: int, modules: Modules) -> None:
        super().__init__(config, me)
        self.modules = modules
        self._file = inspect.getfile(config.classes[me])
        self.files = FileSystem(config.classes[me], config.values, certificate_bundles() | files_of(config))
        self._rounds: dict[Hashable, int] = {}
        """For each place that draws random values, the number of the last step that did, modulo ``fresh_values``."""
        self._draws: dict[Hashable, int] = {}
        self.cuts: list[Cut] = []
        self._switches = self._late_choices = 0
        self.schedules: set[Hashable] | None = None
        """If given, the states between threads from which the orders are explored already."""
        self._explored_from: int | None = None
        self._fingerprint: tuple[Hashable, int, int] | None = None
        self.view: tuple[Any, Any, bool] | None = None
        """What the properties of an election read after the last move."""
        self.is_view_timed = False
        """Whether a clock was read for that."""
        self.was_silent = False
        """Whether the last move had sent nothing before it could finalize garbage."""
        self.shows_leader = False
        self.is_readable = True
        """Whether reports may walk through all objects of the process to find its coroutines."""
        self._power_on()

    def _power_on(self) -> None:
        self.machine = Machine(self, self.world)
        self.network = Network(self.machine)
        self.changes: list[Change] = []
        self.imported: set[str] = set()
        """The shared modules that this life has imported."""
        self.globals: dict[str, Any] = {}
        self._ending: Ending | None = None
        self._requests_in_row = 0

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
            self.modules.was_observed |= self.is_readable or not self.modules.has_run
        return object.__getattribute__(actor, name)

    def read_view(self) -> tuple[Any, Any, bool]:
        with self.entered():
            return self.current_view()

    def current_view(self) -> tuple[Any, Any, bool]:
        """Return what the properties of an election read. A process that has ended neither leads nor follows."""
        leader, term, is_rightful = self._own_view()
        has_ended = self._ending.is_complete if self._ending else _FINALIZING in self.machine.traits
        return (None, term, True) if has_ended and self._is_node(leader) else (leader, term, is_rightful)

    def _own_view(self) -> tuple[Any, Any, bool]:
        if not self.globals:  # the file of the class is still being imported
            return None, 0, True
        self.shows_leader = True
        try:
            leader, term, is_rightful = election_view(self.actor)
        finally:
            self.shows_leader = False

        if self._is_node(leader) and leader != self.me and self.me < self.config.n:
            self.world.note_follower()
        return leader, term, is_rightful

    def _is_node(self, leader: Any) -> bool:
        return isinstance(leader, int) and not isinstance(leader, bool) and 0 <= leader < self.config.n

    def _followed(self) -> int | None:
        with self.entered():
            leader = None if self.actor is None else self._own_view()[0]
        return int(leader or 0) if self._is_node(leader) else None

    # Steps

    def take(self, move: ActorMove, records_disk: bool = False) -> None:
        self._reset(move, records_disk)
        self._draws = {}
        self.cuts = []
        self._switches = self._late_choices = 0
        self._explored_from = self._fingerprint = self.view = None
        self.is_view_timed = self.was_silent = False

        event = move.event
        machine = self.machine
        version = self.world.version
        has_led = _LEADERS_EXIT in self.world.features and self._followed() == self.me
        began = machine.now
        self._advance_clock(event)
        self.network.begin_step()

        packet = getattr(event.payload, "value", None)
        if isinstance(packet, Reset) and event.sender == self.me:
            # A fault has one outcome. The signal arrives in the next step, which may choose and crash like any other.
            machine.traits[_SIGNALED] = machine.traits[_STOPPING] = True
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
        if self.modules.has_shared_package:
            self.world.assumptions.add(departures.SHARED_IMPORTS)

        # A thread only records its exception, and a late import raises none, so the version is compared.
        if self.world.version != version:
            raise Retuned
        if isinstance(machine.error, NotVirtual):
            raise _not_virtual(machine.error)
        if machine.error is not None:
            raise as_failure(machine.error)

        self._count_request(event, is_same_tick=machine.now == began)
        self.disk = self.files.contents()
        if event.kind is EventKind.CRASH or (move.cut and machine.is_shut_down):
            self.crash(self.remains())
        elif machine.is_shut_down:
            self._end(has_led)
        elif self._ending and event.kind is EventKind.TIMEOUT:
            self._complete_exit(self._ending)

        waits = [t.deadline - machine.now for t in self.machine.threads if t.deadline is not None]
        is_urgent = not self._ending.is_complete if self._ending else _SIGNALED in self.machine.traits
        self._set_alarm([0] if is_urgent else waits)
        # The sort is stable: each link keeps its order, and the order between links makes no difference.
        self.sent.sort(key=lambda item: item[0])

    def _count_request(self, event: ActorEvent, is_same_tick: bool) -> None:
        """Notice a loop that answers each reply with another request. One that ends by a count is no timelock."""
        packet = getattr(event.payload, "value", None)
        is_reply = isinstance(packet, FileResult) or (isinstance(packet, Segment) and not packet.from_client)
        if not (is_reply and is_same_tick and any(target == event.sender for target, _ in self.sent)):
            self._requests_in_row = 0
            return

        self._requests_in_row += 1
        if self.schedules is None:  # outside of the search, a process may go round a cycle of states for any time
            return
        if self._requests_in_row >= _MANY_REQUESTS:
            self.world.assumptions.add(departures.INSTANT_REQUESTS.format(count=_MANY_REQUESTS))
        # A request through a library takes about a millisecond.
        limit = max(_MANY_REQUESTS, self.world.tick)
        if self._requests_in_row >= limit:
            self.world.doubts.add(departures.LONG_POLLING.format(process=self.config.names[self.me], count=limit))

    def _looks_for_garbage(self) -> bool:
        """That is costly. A move that is repeated has a choice left if there was any, and live runs take samples."""
        if self.draws or len(self.chosen) >= MAX_EFFECTS:
            return False
        is_sampled = self.was_silent and samples_garbage(self._move)
        return self.schedules is not None or len(self.chosen) < len(self._move.choices) or is_sampled

    def _advance_clock(self, event: ActorEvent) -> None:
        machine = self.machine
        if self.world.is_absolute:
            machine.now = event.now * self.world.tick
        else:
            machine.now += event.now * self.world.tick

        due = [thread for thread in machine.threads if thread.deadline == machine.now and not thread.is_preempted]
        machine.is_early = bool(due) and event.kind is EventKind.MESSAGE

    def remains(self) -> Remains:
        return self.files.frozen(), tuple(sorted(self._rounds.items())), self.network.remains()

    def crash(self, remains: Remains) -> None:
        self.close()

        self._power_on()
        self.files.thaw(remains[0])
        self._rounds = dict(remains[1])
        self.network.ports.lingering = remains[2]
        self.disk = self.files.contents()
        self.actor = None
        self.timers = {}
        self.ticks = {}
        self.has_started = True

    def _handle(self, kind: EventKind, sender: int, packet: Any) -> None:
        if self.machine.traits.pop(_SIGNALED, False) and not self._ending:
            self.machine.disturb()
            signals.deliver(int(signal.SIGTERM))
            if kind is EventKind.TIMEOUT:
                return

        if kind is not EventKind.TIMEOUT:
            self.machine.disturb()
        if kind is EventKind.START:
            choose_traits(self.machine, is_restart=self.has_started)
            self.has_started = True
            self.files.recover(lambda options: self.choose([*map(Phrase, options)], False))
            self.machine.spawn(self._main, is_daemon=False)
        elif kind is EventKind.TIMEOUT:
            self.machine.wake_one()
        elif isinstance(packet, FileResult):
            self.files.receive(packet)
        else:
            self.network.receive(sender, packet)

    def _main(self) -> None:
        pids.register()
        if variables := environment_of(self.config, self.me):
            self.modules.import_module("os").environ.update(variables)
        actor = self._instantiate()
        status = 0
        try:
            if type(actor).script is not None:
                self._run_script(actor.script, [*map(str, actor.arguments())])
            elif inspect.iscoroutinefunction(actor.main):
                asyncio = self.modules.import_module("asyncio")
                asyncio.run(self._and_go_on(actor.main, asyncio))
            else:
                actor.main()
                if not self.setting("sigterms"):
                    return
                self._await_sigterm()
            signals.run_handlers()
        except SystemExit as leaving:
            status = self._status_of(leaving)
        except BaseException as error:
            if not self._is_stopped_by(error):
                raise
            status = 1

        # As Python does at its exit: wait for the threads that are no daemons, then call the handlers of atexit.
        self._call_at_exit(self.modules.threading._shutdown, (), {})
        while self.machine.exit_handlers:
            self._call_at_exit(*self.machine.exit_handlers.pop())

        if left_at_exit(self.machine) and not self._released_at():  # so that some state shows a new leader
            self.machine.end_step()
        self.machine.traits[_FINALIZING] = True
        finalize_garbage(left_at_exit(self.machine))
        self.exit(status)

    async def _and_go_on(self, main: Callable[[], Any], asyncio: Any) -> None:
        await main()
        if _STOPPING not in self.machine.traits:
            await asyncio.Event().wait()

    def _await_sigterm(self) -> None:
        """If ``main`` has left the work to threads, its own stays for the handler, and then waits for them."""
        if _STOPPING not in self.machine.traits:
            signals.pause()
            self.machine.wait(lambda: len(self.machine.threads) == 1)

    def _is_stopped_by(self, error: BaseException) -> bool:
        """Handlers commonly end a program with a ``KeyboardInterrupt`` or a ``CancelledError`` that nobody catches."""
        return is_alive() and _STOPPING in self.machine.traits and is_cancellation(error)

    def _call_at_exit(self, function: Callable[..., object], arguments: Any, keywords: Any) -> None:
        try:
            function(*arguments, **keywords)
        except BaseException as error:
            if not isinstance(error, SystemExit) and not self._is_stopped_by(error):
                raise

    def collect_garbage(self) -> int:
        garbage = take_garbage(self.machine)
        count = len(garbage)
        finalize_garbage(garbage)
        return count

    def _status_of(self, leaving: SystemExit) -> int:
        """Tell the user of a failure: it may be the command line that the program has rejected."""
        is_number = isinstance(leaving.code, int | None)
        status = int(leaving.code or 0) % 256 if is_number else 1
        if not is_number:
            print(leaving.code)
        lines = [(frame.f_code.co_filename, line) for frame, line in walk_tb(leaving.__traceback__)]
        places = [f" at {os.path.basename(file)}:{line}" for file, line in lines if is_users(file)]
        if status and _STOPPING not in self.machine.traits:
            self.world.notes.add(f"a process exits with status {status}{''.join(places[-1:])}")
        return status

    def _instantiate(self) -> Any:
        """Execute the file of the class in this process, so that its methods see this process's modules."""
        declared = self.config.classes[self.me]
        self._become(declared)  # an import may wait, and a process without an actor counts as not started
        name = declared.__module__.replace("__main__", "__check__")
        module = self.modules.loaded[name] = self.modules.new_module(name, self._file, name.rpartition(".")[0])
        self.modules.execute(module)

        cls: Any = module
        for part in declared.__qualname__.split("."):
            cls = getattr(cls, part)
        self.globals = vars(module)

        self._become(cls)
        cls.__init__(self.actor)
        return self.actor

    def _become(self, cls: Any) -> None:
        self.actor = object.__new__(cls) if cls is self.config.classes[self.me] else cls.__new__(cls)
        object.__setattr__(self.actor, "_runtime", self)

    def _run_script(self, script: Any, arguments: list[str]) -> None:
        for mistake in script_mistakes(self.config.classes[self.me], script):
            self.machine.shut_down(mistake)

        file = os.path.join(self.files.home, script)
        module = self.modules.loaded["__main__"] = self.modules.new_module("__main__", file)
        self.modules.sys.argv = [file, *arguments]
        self.globals = vars(module)
        self.modules.sys.path.insert(0, os.path.dirname(file))
        self.modules.execute(module)

    def exit(self, status: int) -> NoReturn:
        self._ending = Ending(int(status) % 256)
        self.machine.shut_down()

    def _end(self, has_led: bool) -> None:
        """A process that has only just become leader ends in a step of its own, so that some state shows it leading."""
        self.machine.discard()
        self.machine.is_shut_down = False
        ending = self._ending = Ending(self._ending.status if self._ending else 0, self._followed())
        if ending.leader == self.me:
            self.world.use(_LEADERS_EXIT)
        if ending.leader != self.me or has_led:
            self._complete_exit(ending)
            return

        stores = self._released_at()
        self._ending = ending._replace(unsent=tuple(item for item in self.sent if item[0] in stores))
        self.sent = [item for item in self.sent if item[0] not in stores]

    def _released_at(self) -> set[int]:
        """Return the processes at which this step may have released a lock."""
        return {to for to, packet in self.sent if isinstance(packet, FileCall) or getattr(packet, "closes", False)}

    def _complete_exit(self, ending: Ending) -> None:
        """The variables stay as they were, and the kernel closes the sockets and files."""
        self._ending = ending._replace(is_complete=True, unsent=())
        self.sent += ending.unsent
        self.network.close_all()
        self.machine.descriptors = {}
        self.files.exit(self)
        if _STOPPING in self.machine.traits:  # its node is down, and may restart
            self.files.write_back()
            self.crash(self.remains())

    def close(self) -> None:
        with as_guest(self.machine):
            self.machine.discard()
        if self.modules.owner is self:
            self.modules.switch(None, is_looking=True)
        self.modules.was_observed = True  # the finalizers of its objects will run in the libraries, as that of logging

    # Called by the machine

    def schedule(self, count: int) -> int:
        """Choose among ready threads. Orders that meet in the same state are continued only once."""
        if count > 1:
            self._switches += 1
        is_new = len(self.chosen) >= len(self._move.choices) and self._explored_from is None
        if count > 1 and self._switches > 1 and is_new and self.schedules is not None and not self._move.cut:
            state = self.state_in_step()
            self._explored_from = len(self.chosen) if state in self.schedules else None
            self.schedules.add(state)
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
        """Identify the state of a process in the middle of a step, while none of its threads runs."""
        try:
            return self._digest(())[0], tuple(sorted(self.sent, key=lambda item: item[0])), tuple(self._draws.items())
        finally:
            self.modules.resume()

    def setting(self, name: str) -> int:
        return self.config.setting(name)

    def run_signal_handlers(self) -> None:
        signals.run_handlers()

    def is_struck_by_preemption(self) -> bool:
        """The model says so with the upper bit of the process itself: see ``machine/peers.py``."""
        return self.suspects(self.config.size + self.me)

    def open_choices(self) -> int:
        return len(self.chosen) if self._explored_from is None else self._explored_from

    def may_crash_here(self) -> None:
        """Called before each change of the files."""
        # A crash here must keep what is sent so far apart from what follows.
        self._joinable = {}
        self.cuts.append(Cut(self.remains(), sorted(self.sent, key=lambda item: item[0]), len(self.chosen)))
        if len(self.cuts) == self._move.cut:
            self.machine.shut_down()

    def count_draw(self, site: Hashable) -> tuple[int, int]:
        if site not in self._draws:
            rounds = self._rounds.get(site, -1) + 1
            self.world.has_used_all_ids |= rounds == self.world.fresh_values
            self._rounds[site] = rounds % self.world.fresh_values
        self._draws[site] = self._draws.get(site, 0) + 1
        return self._rounds[site], self._draws[site]

    def note_clock(self) -> None:
        if self.machine.running is None and not self.shows_leader:
            self.machine.note_lack_of_thread()
            refuse("an invariant reads the clock", "only leader and term may; keep the answer in an attribute")
        if self.machine.running is None:
            self.is_view_timed = True
            self.world.use("clock in views")

    def send(self, target: int, message: Any) -> None:
        refuse("a Program has no self.send", "use a socket")

    def set_timer(self, name: Hashable, ticks: int | None) -> None:
        refuse("a Program has no timers of actors", "use time.sleep, threading.Timer or asyncio")

    def now(self) -> int:
        refuse("a Program has no self.now", "use time.monotonic()")

    # The state

    def _walk(self, ignored: Sequence[str]) -> tuple[bytes, Fingerprint]:
        machine = self.machine
        network = self.network
        with as_guest(machine):
            self.modules.switch(self, is_looking=True)
            was_quiet = machine.is_quiet
            machine.is_quiet = True

            walk = Fingerprint(self.modules.journal.shared, self.modules.journal.readers, machine, ignored)
            kernel = machine.descriptors, network.state(), machine.garbage
            lasting = self.files.state(), sorted(self._rounds.items()), self.has_started
            handlers = machine.exit_handlers, machine.signal_handlers
            settings = *handlers, machine.default_timeout, sorted(machine.traits.items())
            roots = self.actor, self.globals, machine.threads, kernel, lasting, *settings, *(self._ending or ())

            try:
                return walk.digest(roots, self.modules.changes()), walk
            finally:
                machine.is_quiet = was_quiet

    def _digest(self, ignored: Sequence[str]) -> tuple[Hashable, int, int]:
        digest, walk = self._walk(ignored)
        work = (len(walk.tokens) + len(self.modules.journal.shared) // 20) // _TOKENS_PER_WORK
        return (self.me, digest), walk.span, work

    def capture(self, snapshot: Snapshot, is_full: bool = False) -> Hashable:
        harmless = self.config.classes[self.me].harmless
        if self._fingerprint is None:
            self._fingerprint = self._digest(harmless)
        snapshot.size += self._fingerprint[2]
        return self._digest(())[0] if is_full and harmless else self._fingerprint[0]

    def machine_view(self) -> MachineView:
        machine = self.machine
        world = self.world
        span = world.horizon
        if not world.is_absolute:
            assert self._fingerprint is not None
            span = self._fingerprint[1]

        listens = self.network.listens()
        peers = self.network.peers()
        if self._ending and self._ending.is_complete:
            return MachineView(span, listens, peers, exit_status=self._ending.status, last_leader=self._ending.leader)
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

    # For invariants and reports

    @property
    def locals(self) -> Locals:
        return Locals(self)

    def version_of(self, function: Any, sees_all: bool) -> Any:
        """Return this process's copy of an invariant, whose globals are the libraries that the processes use."""
        own = inspect.getattr_static(type(self.actor), function.__name__, function)
        own = getattr(own, "__func__", own)
        if not sees_all:
            return own

        codes = [own.__code__]
        for code in codes:  # the list grows during the loop
            codes += filter(inspect.iscode, code.co_consts)
            for name in code.co_names:
                value = own.__globals__.get(name)
                if self.is_own(value) or (has_type(value, type | ModuleType) and self._is_own_namespace(value)):
                    problem = f"{function.__name__} looks at all processes, but each of them has its own {name}"
                    remedy = f"use {name} in a property of the class, and read that"
                    raise ModelMistake(problem, remedy, Position(code.co_filename, code.co_firstlineno, 1))
        return own

    def _is_own_namespace(self, namespace: type | ModuleType) -> bool:
        module = self.modules.loaded.get(namespace.__module__) if isinstance(namespace, type) else namespace
        return module is not None and id(module) not in self.modules.journal.shared and f"{HIDDEN}held" in vars(module)

    def is_own(self, value: Any) -> bool:
        """Return whether the class of a value is defined in the user's own modules."""
        return self._is_own_namespace(type(value))

    def _coroutines(self) -> "Iterable[CoroutineType[Any, Any, Any]]":
        if self.is_readable:
            return [value for _, value in self._walk(())[1].seen.values() if type(value) is CoroutineType]

        return [task.get_coro() for task in known_tasks(self.modules) if type(task.get_coro()) is CoroutineType]

    def stacks(self) -> Stacks:
        """Return the user's frames of each waiting thread and task, the innermost first."""
        own = ([frame for frame in stack if is_users(frame.f_code.co_filename)] for stack in self.whole_stacks())
        return [stack for stack in own if stack]

    def whole_stacks(self) -> Stacks:
        stacks = [frames_of(thread.greenlet.gr_frame) for thread in self.machine.threads]

        # A suspended coroutine has no callers. Its stack is the chain of awaits, from one that nothing awaits.
        coroutines: list[Any] = [coroutine for coroutine in self._coroutines() if coroutine.cr_frame]
        awaited = {id(coroutine.cr_await) for coroutine in coroutines}
        for link in (coroutine for coroutine in coroutines if id(coroutine) not in awaited):
            stacks.append([])
            while getattr(link, "cr_frame", None):
                stacks[-1].insert(0, link.cr_frame)
                link = link.cr_await
        return stacks

    def waits(self, stacks: Stacks | None = None) -> list[tuple[str, Position]]:
        """Return the name and the line of each thread and task that waits in the user's code."""
        places = ((stack[-1].f_code.co_name, position_in(stack)) for stack in stacks or self.stacks())
        return [(name.replace("<module>", "main"), position) for name, position in places if position]

    def variables(self, with_callables: bool = False, stacks: Stacks | None = None) -> dict[str, Any]:
        """Return the attributes of the program, the globals of the user's modules, and the locals of waiting calls."""
        scopes = [("", vars(self.actor) if self.actor else {})]
        for module in filter(self._is_own_namespace, self.modules.loaded.values()):
            if is_users(vars(module).get("__file__", "<")) and module.__file__ != self._file:
                scopes.append(("" if vars(module) is self.globals else f"{module.__name__}.", vars(module)))
        for stack in stacks or self.stacks():
            scopes += [(f"{frame.f_code.co_name}.", live_variables(frame)) for frame in stack[::-1]]

        variables: dict[str, Any] = {}
        for prefix, scope in scopes:
            for name, value in scope.items():
                is_function = callable(value) and not (with_callables and _is_instance(value))
                is_code = is_function or type(value) is ModuleType or value is self.actor
                is_hidden = is_code or type(name) is not str or name.startswith(("__", HIDDEN, "."))
                if not is_hidden and not any(value is v and self.is_own(v) for v in variables.values()):
                    variables[prefix + name] = value
        return variables


def samples_garbage(move: ActorMove) -> bool:
    return move.event.seed % GARBAGE_SAMPLING == 1


def script_mistakes(cls: type, script: Any) -> Iterator[ModelMistake]:
    if not isinstance(script, str | os.PathLike):
        remedy = 'write script = "node.py", or a @property that returns the path for self.me'
        yield ModelMistake(f"script is a {type(script).__name__}, not a path", remedy, class_position(cls))
    elif not os.path.isfile(file := os.path.join(home_of(cls), script)):
        yield ModelMistake(f"there is no script {file}", "give its path relative to this file", class_position(cls))


def _is_instance(value: Any) -> bool:
    return not has_type(value, (type, FunctionType, MethodType, BuiltinFunctionType, staticmethod))


class as_guest:
    """Runs code of a program without the sandbox's monitor, and without a collection that finalizes other processes."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine

    def __enter__(self) -> None:
        if callable(sys.getprofile()):
            sys.setprofile(None)
        self._had_collector = gc.isenabled()
        self._before = Machine.current
        gc.disable()
        Machine.current = self._machine

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        Machine.current = self._before
        if self._had_collector:
            gc.enable()
        if isinstance(error, StepAborted) and error.args:
            raise error.args[0] from None


def _not_virtual(error: NotVirtual) -> ModelMistake:
    package = (error.name or "").partition(".")[0]
    problem = f"the program imports {error.name}, which is compiled: its input and output would be real"
    remedy = f'use a library in Python, or a Party; if it only computes, write harmless = ("{package}",)'
    return ModelMistake(problem, remedy, position_in([frame for frame, _ in walk_tb(error.__traceback__)][::-1]))
