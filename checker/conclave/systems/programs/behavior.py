"""The local transition systems of programs and servers.

A state is restored by repeating the moves that first reached it, in fresh modules. To spare most of that, a process
that has just entered a state is kept for the first step from there.
"""

import gc
import inspect
import math
import os
import sys
import warnings
from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import AbstractContextManager
from copy import deepcopy
from dataclasses import replace
from functools import cached_property, partial
from types import ModuleType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.mistakes import raise_all
from conclave.language.diagnostics.source_positions import class_position, position_of
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.actor import HANDLERS, Actor, overrides
from conclave.systems.actors.formatting import format_state
from conclave.systems.actors.frames import UnreadableState
from conclave.systems.actors.local import Behavior, EventOutcomes, HiddenState, LocalState, MoveOutcome
from conclave.systems.actors.process import ActorEvent, ActorMove, CheckedProcess, EventKind, InternedMessage
from conclave.systems.actors.sandbox import capture_output, without_collector
from conclave.systems.actors.walks import random_walk
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.directory import DirectoryProcess, sharing_mistakes
from conclave.systems.programs.formatting import format_option, format_packet, format_program
from conclave.systems.programs.growth import is_private, is_time
from conclave.systems.programs.library_globals import LibraryGlobals
from conclave.systems.programs.loading.modules import Modules
from conclave.systems.programs.machine.gaps import as_failure
from conclave.systems.programs.machine.packets import Alarm, Reset
from conclave.systems.programs.machine.peers import has_silence
from conclave.systems.programs.machine.scheduler import Machine, Unshown
from conclave.systems.programs.network_scope import departures_in_use
from conclave.systems.programs.process import ProgramProcess, Remains
from conclave.systems.programs.program import Program, SharedDirectory
from conclave.systems.programs.runtime.guest import as_guest
from conclave.systems.programs.runtime.main_thread import script_mistakes
from conclave.systems.programs.runtime.server_process import ServerProcess
from conclave.systems.programs.servers.parties import servers_of
from conclave.systems.programs.servers.server import Server
from conclave.systems.programs.servers.timed_process import TimedServerProcess
from conclave.systems.programs.unreadable import unreadable_variable
from conclave.systems.programs.walks import ProgramWalk

_PROTOCOLS = {"net": "udp", "tcp": "tcp"}
"""For each network of the model, the feature that needs it."""
_SPARES = 300
_COLLECTION_THRESHOLD = 1_000_000
_TESTED_REPLAYS = 20
"""So many replays are compared with their state, and then one in so many."""


class ProgramBehavior(Behavior):
    scale = 5
    runtime_timers = (*Behavior.runtime_timers, Alarm)
    describes_start = True
    has_stopwatches = True
    has_rare_choices = True

    config: ProgramConfig

    def __init__(self, config: ProgramConfig, may_crash: Sequence[bool], modules: Modules | None = None) -> None:
        raise_all(sharing_mistakes(config))
        self.world = config.world
        self.modules = modules or new_modules(config)

        self._version = self.world.version
        self._replays = 0
        self._collections = gc.get_stats()
        self._spares: dict[LocalState, ProgramProcess] = {}
        self._shown: dict[int, tuple[LocalState, Any]] = {}
        self._schedules: set[Hashable] = set()
        self._cuts: dict[Hashable, MoveOutcome] = {}
        self._remains: dict[LocalState, Remains] = {}
        self._crashed: dict[tuple[int, Remains], LocalState] = {}

        super().__init__(config, may_crash)
        self.tracer.is_complete = False
        self.last_tick = math.inf
        warnings.filterwarnings("ignore", "coroutine .* was never awaited")  # as those of each discarded process
        self.monitor.how_to_wait = "time passes only in a wait, such as time.sleep(0.1)"
        self.no_message = InternedMessage(Reset())

    def renewed(self) -> ProgramBehavior:
        """Return this behavior, or one without any steps if the world has been retuned."""
        if self._version == self.world.version:
            return self
        self._drop_spares()
        return ProgramBehavior(self.config, self.may_crash, self.modules)

    def anew(self) -> Behavior:
        return ProgramBehavior(replace(self.config, world=deepcopy(self.world)), self.may_crash, self.modules)

    def new_process(self, me: int) -> CheckedProcess:
        cls = self.config.classes[me]
        if issubclass(cls, Program):
            return ProgramProcess(self.config, me, self.modules)
        if cls is SharedDirectory:
            return DirectoryProcess(self.config, me)
        if self.config.is_timed_server(me):
            return TimedServerProcess(self.config, me)
        if issubclass(cls, Server):
            return ServerProcess(self.config, me)
        return CheckedProcess(self.config, me)

    def running(self) -> AbstractContextManager[None]:
        return without_collector()

    def networks(self) -> list[str]:
        return [network for network, protocol in _PROTOCOLS.items() if protocol in self.world.features]

    def clock_readings(self, max_ticks: int, has_clock: bool) -> int:
        return max_ticks + 1

    def may_start_late(self, me: int) -> bool:
        return bool(self.config.setting("late_starts")) and issubclass(self.config.classes[me], Program)

    def environment_bits(self) -> int:
        has_upper_half = has_silence(self.config.values, self.world) or self.config.setting("preemptions")
        return self.config.size * (2 if has_upper_half else 1)

    def time_at(self, local: LocalState, reading: int) -> int:
        return local.machine.span - reading

    def has_time_passed(self, local: LocalState, event: ActorEvent) -> bool:
        return event.now > 0 and not self.config.has_absolute_time(local.me)

    def format_message(self, message: object) -> str:
        return format_packet(message, servers_of(self.config))

    def growth_roots(self, process: CheckedProcess) -> tuple[dict[str, Any], int]:
        if not isinstance(process, ProgramProcess):
            return super().growth_roots(process)
        variables = {
            name: value
            for name, value in process.globals.items()
            if str(name).isidentifier() and not name.startswith("__") and type(value) is not ModuleType
        }
        roots = {"self.disk": dict(process.disk), "self.globals": variables, "self.locals": process.locals.in_use()}
        return roots | dict(self._library_globals.changed(process.modules)), 4

    @cached_property
    def _library_globals(self) -> LibraryGlobals:
        return LibraryGlobals()

    def is_endless_anyway(self, me: int, path: str, value: Any) -> bool:
        """In absolute time, the last tick also bounds the versions that a store counts."""
        is_harmless = path.rpartition(".")[2] in getattr(self.config.classes[me], "harmless", ())
        return is_harmless or is_time(value) or (self.world.is_absolute and self.is_internal(me, path))

    def is_internal(self, me: int, path: str) -> bool:
        is_store = self.config.classes[me].__module__.startswith("conclave.")
        return is_store and is_private(path)

    def describe_assumptions(self) -> dict[str, str]:
        return {departure.line: departure.subject for departure in departures_in_use(self.config)}

    def portability_notes(self) -> Sequence[str]:
        return ()

    def is_sandboxed(self, cls: type[Actor]) -> bool:
        return not issubclass(cls, Program)

    def _is_watched(self, me: int) -> bool:
        return self.is_sandboxed(self.config.classes[me])

    def _format_state(self, process: CheckedProcess) -> dict[str, str]:
        # The private attributes of a server serve its protocol.
        return format_state(process, hides_private=isinstance(process, ServerProcess))

    def _without_environment(self, event: ActorEvent) -> ActorEvent:
        return event._replace(unreachable=0)

    def _execute(self, local: LocalState, event: ActorEvent, output: Any) -> EventOutcomes:
        if event.kind is EventKind.CRASH and local in self._remains:
            after = self._after_crash(local, ActorMove(event), self._remains[local])
            outcome = MoveOutcome(ActorMove(event), after)
            return EventOutcomes((outcome,), cuts=(), reads_detector=False, reads_environment=False)

        if gc.get_count()[0] > _COLLECTION_THRESHOLD:
            self._drop_spares()
            gc.collect()
        collections = gc.get_stats()
        if collections != self._collections:  # a collection has changed what the spare processes hold
            self._collections = collections
            self.modules.was_observed = True
            self._drop_spares()

        self._schedules = set()
        self._cuts = {}
        step = super()._execute(local, event, output)
        self.dropped_coroutines.clear()

        distinct: dict[Hashable, MoveOutcome] = {}
        for outcome in step.outcomes:  # most orders of threads end alike
            is_drawn = outcome.move if outcome.draws else None
            distinct.setdefault((outcome.after, outcome.sent, outcome.ticks, str(outcome.failure), is_drawn), outcome)
        return step._replace(outcomes=tuple(distinct.values()), cuts=step.cuts or tuple(self._cuts.values()))

    def take(self, local: LocalState, process: CheckedProcess, move: ActorMove, output: Any = None) -> MoveOutcome:
        """Also note the crashes within the move, which need no execution of their own."""
        self.monitor.sees_calls = self._is_watched(local.me)
        outcome = super().take(local, process, move, output)
        if isinstance(process, ProgramProcess) and outcome.move and output is not None and self.may_crash[local.me]:
            for number, cut in enumerate(process.cuts, 1):
                if cut.sent or cut.remains != self._remains[local]:  # else it is a crash before the step
                    early = ActorMove(move.event, outcome.move.choices[: cut.choices], number)
                    sent = tuple((target, self._intern_message(packet, local.me)) for target, packet in cut.sent)
                    after = self._after_crash(local, early, cut.remains)
                    self._cuts.setdefault((after, sent), MoveOutcome(early, after, sent))
        return outcome

    def _after_crash(self, local: LocalState, move: ActorMove, remains: Remains) -> LocalState:
        if (local.me, remains) not in self._crashed:
            process = self.new_process(local.me)
            assert isinstance(process, ProgramProcess)
            process.crash(remains)
            self._crashed[local.me, remains] = self._intern_state(process, local, move)
        return self._crashed[local.me, remains]

    def _note_state(self, local: LocalState, process: CheckedProcess) -> None:
        if isinstance(process, ProgramProcess):
            self._remains[local] = process.remains()

    def _drop_spares(self) -> None:
        while self._spares:
            self._spares.popitem()[1].close()

    def replay(self, local: LocalState, moves: Sequence[ActorMove] | None = None) -> CheckedProcess:
        with without_collector():
            return super().replay(local, moves)

    def _beginning(self, local: LocalState) -> tuple[CheckedProcess, Sequence[ActorMove]]:
        """Begin at the last crash, of which only the files matter."""
        process, moves = super()._beginning(local)

        crashed = local
        while crashed.is_running and crashed.parent is not None:
            crashed = crashed.parent
        if not isinstance(process, ProgramProcess) or crashed.parent is None:
            return process, moves
        process.crash(self._remains[crashed])
        return process, moves[crashed.depth :]

    def _restore(self, local: LocalState) -> CheckedProcess:
        process: Any = self._spares.pop(local, None)
        if process is not None and not process.machine.is_resumable:
            process.close()
            process = None

        if process is None:
            self._replays += 1
            is_tested = self._replays < _TESTED_REPLAYS or self._replays % _TESTED_REPLAYS == 0
            process = super()._restore(local) if is_tested else self.replay(local)
        if isinstance(process, ProgramProcess):
            process.orders.explored = self._schedules
        return process  # type: ignore[no-any-return]

    def _release(self, process: CheckedProcess, after: LocalState | None) -> None:
        if not isinstance(process, ProgramProcess) or after is None or after in self._spares or not after.is_running:
            process.close()
            return
        self._spares[after] = process
        if len(self._spares) > _SPARES:
            oldest = next(iter(self._spares))
            self._spares.pop(oldest).close()

    def _shown_choices(self, process: CheckedProcess) -> list[str]:
        return [format_option(options[k]) for k, options in process.chosen if options[k] is not Unshown]

    def _observe(self, process: CheckedProcess) -> bool:
        if not isinstance(process, ProgramProcess):
            return super()._observe(process)
        with process.entered():
            process.viewer.last = process.viewer.current()
            return super()._observe(process)

    def _view(self, process: CheckedProcess) -> tuple[Any, Any, bool]:
        if not isinstance(process, ProgramProcess):
            return super()._view(process)
        process.viewer.last = process.viewer.last or process.viewer.read()
        return process.viewer.last

    def view_after(self, local: LocalState, ticks: int) -> tuple[Any, Any, bool]:
        """Return what the properties of an election read of a program some ticks after its last step."""
        process = self.live(local)
        if not isinstance(process, ProgramProcess) or not local.is_running:
            return local.leader, local.term, local.is_rightful

        now = process.machine.now
        process.machine.now = ticks * self.world.tick + (0 if self.world.is_absolute else now)
        try:
            view: tuple[Any, Any, bool] = self.call_predicate(process.viewer.read)
            return view
        finally:
            process.machine.now = now

    def call_predicate(self, function: Callable[..., Any], *arguments: Any) -> Any:
        def call() -> Any:
            with as_guest(Machine(None, self.world)):
                try:
                    return function(*arguments)
                except BaseException as error:
                    raise as_failure(error) from None

        self.monitor.sees_calls = False
        return super().call_predicate(call)

    def parts(self, local: LocalState) -> dict[str, str]:
        if local not in self._parts and issubclass(self.config.classes[local.me], Program):
            with ROW_LOCK, capture_output():
                process = self._next_shown(local)
                with process.entered():
                    process.machine.is_quiet = process.viewer.is_open = True
                    self._parts[local] = format_program(process)
                    process.machine.is_quiet = process.viewer.is_open = False
        return super().parts(local)

    def _next_shown(self, local: LocalState) -> Any:
        """Return a process in a state. A report asks for one state after the other, so the last one moves on."""
        before, process = self._shown.pop(local.me, (None, None))
        if process is not None and before is local.parent and process.machine.is_resumable:
            process.take(local.move)
        else:
            if process is not None:
                process.close()
            process = self.replay(local)
        self._shown[local.me] = local, process
        return process

    def _unreadable_error(self, process: CheckedProcess, error: UnreadableState | RecursionError) -> ModelMistake:
        if not isinstance(process, ProgramProcess) or not isinstance(error, UnreadableState):
            return super()._unreadable_error(process, error)

        if error.position is not None:
            problem = f"the program waits in {error.description}"
            return HiddenState(problem, "wait in a function of a module", error.position)

        process.inspector.is_readable = False
        variable, place = unreadable_variable(process) or ("a library", None)
        remedy = "use an object in Python"
        if place is not None:
            remedy += f'; if it affects nothing, write harmless = ("{variable.rpartition(".")[2]}",)'
        place = place or class_position(self.config.classes[process.me])
        return HiddenState(f"{variable} holds {error.description}", remedy, place)


random_walk.register(ProgramBehavior, ProgramWalk)


def new_modules(config: ProgramConfig) -> Modules:
    """Return libraries for the programs of a configuration. Raise ``ModelMistake`` if one of these is invalid."""
    programs = [cls for cls in dict.fromkeys(config.classes) if issubclass(cls, Program)]
    raise_all(mistake for cls in programs for mistake in _mistakes(cls))
    return Modules(_search_path(programs), [name for cls in programs for name in cls.harmless])


def _search_path(programs: Sequence[type[Program]]) -> list[str]:
    """Return the directories of the classes' files, and those from which their packages are imported."""
    path = []
    for cls in programs:
        home = os.path.dirname(inspect.getfile(cls))
        path.append(home)
        for _ in range(cls.__module__.count(".")):
            home = os.path.dirname(home)
        path.append(home)
    return list(dict.fromkeys(path))


def _mistakes(cls: type[Program]) -> Iterator[ModelMistake]:
    place = partial(class_position, cls)  # that parses the file
    file = getattr(sys.modules.get(cls.__module__), "__file__", None)
    if file is None or "<locals>" in cls.__qualname__:
        yield ModelMistake(f"no process can import {cls.__name__}", "define it at the top level of a file", place())
    elif (cls.script is None) == (cls.main is Program.main):
        has = "neither a script nor" if cls.script is None else "both a script and"
        problem = f"{cls.__name__} has {has} a main"
        yield ModelMistake(problem, 'write either script = "node.py" or def main(self)', place())
    elif cls.script is not None and not isinstance(cls.script, property):
        yield from script_mistakes(cls, cls.script)

    for name in (*HANDLERS, "state", "awaits_message", "awaits_actor"):
        if overrides(cls, name) and inspect.isfunction(method := getattr(cls, name)):
            remedy = "use main, or derive from Actor"
            yield ModelMistake(f"nothing calls {name} of a Program", remedy, position_of(method))
