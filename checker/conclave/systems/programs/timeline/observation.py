"""Repeats the moves of a run on new processes, to see what no trace holds: lines, exceptions and variables.

The processes are thrown away afterwards, so a search and live runs pay nothing for this.
"""

import linecache
import re
import sys
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from types import FrameType
from typing import Any, NamedTuple

from conclave.base.deadline import GaveUp, check_deadlines
from conclave.base.errors import Position
from conclave.base.masking import masked
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.formatting import flatten, format_state
from conclave.systems.actors.local import Behavior, LocalState
from conclave.systems.actors.process import CheckedProcess, EventKind
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.sandbox import StepAborted, capture_output
from conclave.systems.programs.formatting import format_files, format_option
from conclave.systems.programs.machine.clock import UPTIME
from conclave.systems.programs.machine.packets import Segment
from conclave.systems.programs.machine.scheduler import Draw, Machine, Phrase, Unshown, position_in
from conclave.systems.programs.machine.traits import uptime_offset
from conclave.systems.programs.process import ProgramProcess
from conclave.systems.programs.timeline.calling_line import calling_line
from conclave.systems.programs.timeline.holdings import EXPIRES, Holding, holdings_of, is_store
from conclave.systems.programs.timeline.moments import Moment
from conclave.systems.programs.timeline.payloads import with_own_times

_CONTROL_FLOW = ("StopIteration", "StopAsyncIteration", "CancelledError", "ImportError", "ModuleNotFoundError")
"""Exceptions that tell nothing about a run."""
_ALARMING = ("WARNING", "ERROR", "CRITICAL")
"""The levels at which the log of a library is shown."""
_MAX_LOOKS = 200
"""After so many lines of a step, the search for the one that changes the leader ends."""


class Site(NamedTuple):
    """The line that sends a packet, and how many writes of the same step come before."""

    position: Position | None
    order: int


class Raised(NamedTuple):
    """An exception that has reached the program's own code, with the variables of that function."""

    name: str
    message: str
    position: Position
    variables: dict[str, str]


@dataclass
class Note:
    """What has been seen of one move. Lines, exceptions and variables are known only if it is traced.

    woken: the line at which the first thread that runs had waited.
    turn: the line after which the node has its new leader or term, in the order of the sites.
    changes: the new values of variables. Those that have had none have ``appeared``.
    output: what the program prints and logs, but for the routine of libraries; None if that is unknown.
    chosen: what it chooses, but for the draws of libraries.
    held: the segments that TCP has lost, each with its peer.
    losses: what a server has held before the move, and not after it.
    """

    sites: list[Site] = field(default_factory=list)
    woken: Position | None = None
    turn: Site | None = None
    lines: dict[tuple[str, int], None] = field(default_factory=dict)
    last_line: Position | None = None
    raised: list[Raised] = field(default_factory=list)
    changes: dict[str, str] = field(default_factory=dict)
    appeared: set[str] = field(default_factory=set)
    threads: Sequence[tuple[str, Position]] | None = None
    output: list[str] | None = None
    chosen: list[str] = field(default_factory=list)
    held: list[tuple[int, Segment]] = field(default_factory=list)
    losses: list[Holding] = field(default_factory=list)


def observe(
    behavior: Behavior, moments: Sequence[Moment], traced: Collection[int], everything: bool, skipped: int = 0
) -> list[Note]:
    """Return a note for each moment. ``traced`` has the numbers of the steps to follow line by line.

    everything: also note the variables of libraries and of Conclave's servers.
    skipped: the notes of so many first moments stay empty.
    """
    notes = [Note() for _ in moments]
    for me in range(behavior.config.size):
        own = [moment for moment in moments if moment.process == me and moment.event is not None]
        earlier = [moment for moment in own if moment.number <= skipped]
        observer = _Observer(behavior, me, everything, earlier[-1].milliseconds if earlier else 0)
        with ROW_LOCK, capture_output(), behavior.running():
            try:
                for moment in observer.worthwhile(own[len(earlier) :]):
                    check_deadlines()
                    observer.follow(moment, notes[moment.number - 1], moment.number in traced)
            except GaveUp:
                raise
            except Exception, StepAborted:
                pass  # A program that depends on addresses may not repeat its run, whose messages are known anyway.
            finally:
                observer.close()
    return notes


class _Observer:
    """Takes one node or party through its moves."""

    def __init__(self, behavior: Behavior, me: int, everything: bool, milliseconds: int) -> None:
        self._behavior = behavior
        self._everything = everything
        self._is_users = not is_store(behavior.config.classes[me])
        self._process: CheckedProcess | None = None
        self._local: LocalState | None = None
        self._variables: dict[str, str] | None = None
        self._holdings: Sequence[Holding] = ()
        self._words = 0, set[str]()
        """A number of modules, and the names in the source of the program's own ones among them."""
        self._milliseconds = milliseconds
        """The time of the last move."""

    def worthwhile(self, moments: list[Moment]) -> list[Moment]:
        """Leave out the last moves of one of Conclave's servers if they only answer requests."""
        if self._everything or self._is_users:
            return moments
        return moments[: max((k for k, moment in enumerate(moments, 1) if _may_lose(moment)), default=0)]

    def close(self) -> None:
        if self._process is not None:
            self._process.close()
        self._process = self._variables = None

    def follow(self, moment: Moment, note: Note, is_traced: bool) -> None:
        assert moment.local is not None and moment.outcome is not None and moment.outcome.move is not None
        if self._process is None or self._local is not moment.local:
            self.close()
            self._process = self._behavior.replay(moment.local)
        process = self._process
        self._local = moment.outcome.after

        if isinstance(process, ProgramProcess):
            process.inspector.is_readable = False
        shows_variables = is_traced and (self._everything or self._is_users)
        if shows_variables and self._variables is None:
            self._variables = self._read(process, self._milliseconds)
        before = self._variables or {}
        self._milliseconds = moment.milliseconds

        if isinstance(process, ProgramProcess):
            _Watch(process, moment, note).take(is_traced)
        else:
            self._take_on_server(process, moment, note)

        self._variables = None
        if shows_variables and moment.outcome.after is not None:
            after = self._read(process, moment.milliseconds)
            # A time that a search no longer tells apart has not changed.
            note.changes = {k: text for k, text in after.items() if before.get(k) != text and "<before " not in text}
            note.appeared = after.keys() - before.keys()
            self._variables = after

    def _take_on_server(self, process: CheckedProcess, moment: Moment, note: Note) -> None:
        assert moment.outcome is not None and moment.outcome.move is not None
        if process.actor is not None and _may_lose(moment):
            self._holdings = holdings_of(process.actor, process.config.names)
        if moment.outcome.failure is None:
            process.take(moment.outcome.move)
        if process.actor is not None and _may_lose(moment):
            kept = holdings_of(process.actor, process.config.names)
            note.losses = [holding for holding in self._holdings if holding not in kept]
            packet = moment.received.packet if moment.received else None
            if isinstance(packet, Segment) and packet.data:  # it is this last request that deletes them
                note.losses = [holding for holding in note.losses if holding.ending != EXPIRES]

    def _read(self, process: CheckedProcess, now: int) -> dict[str, str]:
        """Return the variables. Their times count from the beginning, so that none changes as time passes."""
        if isinstance(process, ProgramProcess):
            return _with_times(process, self._variables_of(process), now)
        return {name: with_own_times(text, now, 0) for name, text in format_state(process, True).items()}

    def _variables_of(self, process: ProgramProcess) -> dict[str, str]:
        with process.entered():
            process.machine.is_quiet = True
            try:
                parts = _flattened(process, process.inspector.variables(), self._everything)
            finally:
                process.machine.is_quiet = False

        if not self._everything:  # an object of the program's own class may have attributes of a library's
            parts = {name: text for name, text in parts.items() if self._is_own_name(process, name)}
        return parts | format_files(process)

    def _is_own_name(self, process: ProgramProcess, variable: str) -> bool:
        """Return whether the program's own source mentions the attributes in the name of a variable."""
        if self._words[0] != len(process.modules.loaded):
            files = {getattr(module, "__dict__", {}).get("__file__") for module in process.modules.loaded.values()}
            lines = (
                line for file in files if type(file) is str and is_users(file) for line in linecache.getlines(file)
            )
            words = {word.lstrip("_") for word in re.findall(r"\w+", "".join(lines))}
            self._words = len(process.modules.loaded), words
        return self._words[1].issuperset(re.findall(r"\._*(\w+)(?=[.[]|$)", variable))


def format_quietly(formatter: Callable[[Any], str | None], value: Any, now: int) -> str | None:
    """Format a value that an invariant has just read. A time that the program itself formats would have to be exact."""
    machine = Machine.current
    assert machine is not None
    was_quiet = machine.is_quiet
    machine.is_quiet = True
    try:
        text = formatter(value)
    finally:
        machine.is_quiet = was_quiet
    offset = 0 if machine.process is None else uptime_offset(machine)
    return text and with_own_times(text, now, UPTIME + offset)


def _with_times(process: ProgramProcess, variables: dict[str, str], now: int) -> dict[str, str]:
    uptime = UPTIME + uptime_offset(process.machine)
    return {name: with_own_times(text, now, uptime) for name, text in variables.items()}


def _may_lose(moment: Moment) -> bool:
    """Return whether a server may give something up in a move without a request that says so."""
    packet = moment.received.packet if moment.received else None
    if moment.event is not EventKind.MESSAGE or moment.step.is_fault_of_environment:
        return moment.event is not EventKind.START or moment.local is None or moment.local.parent is not None
    if isinstance(packet, Segment):
        return packet.closes or packet.ends
    return getattr(packet, "name", "exit") in ("exit", "close")


def _flattened(process: ProgramProcess, variables: dict[str, Any], everything: bool = False) -> dict[str, str]:
    def is_own(value: Any) -> bool:
        module = process.modules.loaded.get(type(value).__module__)
        return process.inspector.is_own(value) and (everything or is_users(vars(module).get("__file__") or "<"))

    return dict(flatten("", variables, 2, {id(process.actor)}, is_own))


def _is_called_by_package(frame: FrameType | None) -> bool:
    """Return whether an installed package, and not the program, has called the standard library or the machine."""
    while frame is not None and not is_users(file := frame.f_code.co_filename):
        if "-packages" in file and not is_checker_file(file):
            return True
        frame = frame.f_back
    return False


class _Watch:
    """Fills the note of one move of a program."""

    def __init__(self, process: ProgramProcess, moment: Moment, note: Note) -> None:
        self._process = process
        self._moment = moment
        self._note = note
        self._posts: list[tuple[Any, Site]] = []
        self._waiting: dict[FrameType, Position | None] = {}
        self._error: BaseException | None = None
        self._wanted = moment.standings.get(process.me)
        self._looks = 0
        self._printed = ""
        self._is_line_shown: bool | None = None

    def take(self, is_traced: bool) -> None:
        process = self._process
        note = self._note
        outcome = self._moment.outcome
        assert outcome is not None and outcome.move is not None
        held = set(process.network._held)

        previous = sys.gettrace()  # a debugger or a coverage tool may be tracing
        stdout = sys.stdout
        vars(process).update(post=self._post, choose=self._choose)
        sys.stdout = self
        try:
            if is_traced:
                self._begin_tracing()
            process.take(outcome.move)
        except Exception, SystemExit:
            if outcome.failure is None:
                raise
        finally:
            if is_traced:
                sys.settrace(previous)
            sys.stdout = stdout
            del vars(process)["post"], vars(process)["choose"]
            self._waiting.clear()

        sites = {id(packet): site for packet, site in self._posts}
        note.sites = [sites.get(id(packet), Site(None, 0)) for _, packet in process.sent]
        note.output = [f"| {line}" for line in masked(self._printed).splitlines()]
        note.held = [(key[0][0], one.segment) for key, one in process.network._held.items() if key not in held]
        if is_traced or any(site.position is None for site in note.sites):
            note.threads = process.inspector.waits()
            if all(key in process.network._held for key in held):  # otherwise, the kernel has repeated a segment
                self._attribute_library_sends()

    def _post(self, target: int, packet: Any) -> Any:
        site = Site(calling_line(self._process, sys._getframe()), len(self._posts))
        before = self._process.sent[:]
        whole = type(self._process).post(self._process, target, packet)

        # Of the writes that travel as one segment, the first with data gives the line.
        joined = [old for (_, old), (_, new) in zip(before, self._process.sent, strict=False) if old is not new]
        if joined and (joined[0].data or not packet.data):
            site = next((known for old, known in self._posts if old is joined[0]), site)
        self._posts.append((whole, site))
        return whole

    def _choose(self, options: Sequence[Any], at_random: bool) -> int:
        index = type(self._process).choose(self._process, options, at_random)
        if len(options) > 1 and options[index] is not Unshown:
            text = format_option(options[index])
            is_drawn = isinstance(text, Draw) or not isinstance(text, Phrase)
            if not is_drawn or not _is_called_by_package(sys._getframe()):
                self._note.chosen.append(text)
        return index

    def write(self, text: str) -> int:
        """Stand for the standard output."""
        if self._is_line_shown is None:
            self._is_line_shown = text.startswith(_ALARMING) or not _is_called_by_package(sys._getframe())
        if self._is_line_shown:
            self._printed += text
        if text.endswith("\n"):
            self._is_line_shown = None
        return len(text)

    def flush(self) -> None:
        pass

    def _attribute_library_sends(self) -> None:
        """A thread or a task of a library has no line of the program. It works for the one that waits."""
        note = self._note
        places = [position for _, position in note.threads or ()]
        active = [position for position in places if (position.file, position.line) in note.lines]
        for candidates in (active, places):
            if len(candidates) == 1:
                note.sites = [site._replace(position=site.position or candidates[0]) for site in note.sites]

    # Tracing

    def _begin_tracing(self) -> None:
        # Python does not announce the frames that a greenlet resumes.
        for stack in self._process.inspector.stacks():
            for frame in stack:
                self._waiting[frame] = position_in(stack)
                frame.f_trace = self._on_event
        sys.settrace(self._on_call)

    def _on_call(self, frame: FrameType, event: str, argument: Any) -> Callable[..., Any] | None:
        if not is_users(frame.f_code.co_filename):
            return None
        self._waiting.setdefault(frame, Position(frame.f_code.co_filename, frame.f_lineno, 1))
        return self._on_event

    def _on_event(self, frame: FrameType, event: str, argument: Any) -> Callable[..., Any]:
        note = self._note
        if self._process.machine.is_shut_down:
            return self._on_event

        note.woken = note.woken or self._waiting.get(frame)
        self._look_for_turn()
        note.last_line = position = Position(frame.f_code.co_filename, frame.f_lineno, 1)
        if event == "line":
            note.lines[position.file, position.line] = None
        elif event == "exception" and argument[1] is not self._error:
            self._error = argument[1]
            self._note_exception(argument[1], frame, position)
        return self._on_event

    def _note_exception(self, error: BaseException, frame: FrameType, position: Position) -> None:
        name = type(error).__name__
        if not isinstance(error, Exception) or name in _CONTROL_FLOW:
            return

        variables: dict[str, str] = {}
        outcome = self._moment.outcome
        if outcome is not None and outcome.failure is not None and frame.f_code.co_name != "<module>":
            own = {k: v for k, v in frame.f_locals.items() if k.isidentifier() and not k.startswith(HIDDEN)}
            variables = self._quietly(lambda: _flattened(self._process, own)) or {}
            variables = _with_times(self._process, variables, self._moment.milliseconds)
        message = self._quietly(lambda: " ".join(masked(str(error)).split())) or ""
        self._note.raised.append(Raised(name, message, position, variables))

    def _look_for_turn(self) -> None:
        """Ask the node whom it follows, in the middle of its step, and blame the last line if that has changed."""
        if self._wanted is None or self._looks == _MAX_LOOKS or self._process.actor is None:
            return
        self._looks += 1
        actor: Any = self._process.actor
        answer = self._quietly(lambda: (actor.leader, actor.term))
        note = self._note
        if answer == self._wanted:
            note.turn = note.turn or Site(note.last_line or note.woken, len(self._posts))
        elif answer is not None:
            note.turn = None

    def _quietly(self, read: Callable[[], Any]) -> Any:
        """Call a function that only reads. If it would wait or needs a finer clock, undo that and return None."""
        machine = self._process.machine
        saved = dict(vars(machine))
        world = machine.world
        tuning = dict(vars(world), features=set(world.features))
        machine.running = None
        machine.is_quiet = self._process.viewer.is_open = True
        try:
            with suppress(Exception, StepAborted):
                return read()
            return None
        finally:
            vars(machine).update(saved)
            self._process.viewer.is_open = False
            if world.version != tuning["version"]:
                vars(world).update(tuning)
