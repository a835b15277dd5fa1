"""The local transition system of each actor, built on demand by executing each step once in Python.

Actors are never copied. A state is restored by replaying the moves that first reached it, which also tests for
determinism. This module knows nothing about other actors, links or engines.
"""

from __future__ import annotations

import sys
import traceback
import weakref
from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import closing
from copy import deepcopy
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from conclave.actors.actor import Actor, defines, state_of, view_of
from conclave.actors.cast import Cast
from conclave.actors.frames import Unseen
from conclave.actors.line_tracer import Line, LineTracer
from conclave.actors.lost_events import noting_dropped_coroutines
from conclave.actors.predicates import truth_of
from conclave.actors.process import Event, Kind, Message, Move, Process, disk_picture
from conclave.actors.sandbox import SECONDS, Endless, Watch, silenced, watched
from conclave.actors.shared import SharedData, is_python
from conclave.actors.snapshot import Snapshot, attributes_of
from conclave.actors.words import parts_of, words
from conclave.base.errors import ModelFault, ModelMistake, Position
from conclave.language.source_places import is_tool, place_of_class, position_of
from conclave.language.tables import PYTHON

MOST_CHOICES = 256
_OUTPUT_LINES = 40
_FIRST_STEPS = 100
"""Shared data is checked after each of the first steps, and later within a fixed share of the work."""


@dataclass(eq=False)
class Local:
    """A state of one node or party, first reached by ``move`` from ``parent`` after ``depth`` moves.

    size: the number of objects in it.
    timers: the running timers, each with whether it counts ticks.
    """

    me: int
    key: Hashable
    parent: Local | None
    move: Move | None
    depth: int
    size: int
    is_running: bool
    timers: dict[Hashable, bool]
    leader: int | None
    term: int
    is_rightful: bool
    steps: dict[Event, Step] = field(default_factory=dict)

    def history(self) -> list[Move]:
        moves, state = [], self
        while state.parent is not None and state.move is not None:
            moves.append(state.move)
            state = state.parent
        return moves[::-1]


class Outcome(NamedTuple):
    """The result of a move.

    after: the successor; None if the actor raises an exception or leaves its bound.
    ticks: the timers that are set.
    options: the number of options of each ``choose``.
    lines: the executed lines that were not yet known to be reached.
    """

    move: Move | None
    after: Local | None
    sent: tuple[tuple[int, Message], ...] = ()
    ticks: tuple[tuple[Hashable, int], ...] = ()
    output: tuple[str, ...] = ()
    failure: ModelFault | None = None
    options: tuple[int, ...] = ()
    lines: tuple[Line, ...] = ()

    def is_idle(self, before: Local) -> bool:
        """Return whether a timer expired without effect, as in polling. That is not a step."""
        is_timeout = self.move is not None and self.move.event.kind is Kind.TIMEOUT
        return is_timeout and self.after is before and not self.sent and not self.ticks


class Step(NamedTuple):
    """The outcomes of an event: one for each sequence of choices, and in ``cuts`` those with a mid-step crash."""

    outcomes: tuple[Outcome, ...]
    cuts: tuple[Outcome, ...]
    asks_detector: bool
    looks_around: bool
    """Whether the handler reads the failure detector or the clock."""


class Behavior:
    """The local states and steps found so far. ``may_crash`` says for each actor whether it can crash mid-step."""

    def __init__(self, config: Cast, may_crash: Sequence[bool]) -> None:
        self.cast, self.may_crash = config, may_crash
        self.shared = SharedData(set(config.kinds))
        self.watch = Watch(self.shared)
        self.tracer = LineTracer(set(config.kinds))
        self.states: dict[Hashable, Local] = {}
        self.work = 0
        """Number of objects snapshotted so far, a machine-independent measure of effort."""
        self.makes_requests = False
        self.dropped_coroutines: dict[str, Position | None] = {}
        self.bound_answers: dict[type[Actor], bool] = {}
        """For each class, whether its ``is_within`` has ever returned something other than None."""
        self._messages: dict[Hashable, Message] = {}
        self._live: dict[Local, Process] = {}
        self._parts: dict[Local, dict[str, str]] = {}
        self._awaits: dict[Hashable, bool] = {}
        self._steps = self._checked_at = 0
        self.unborn = [self._local(Process(config, me), None, None) for me in range(config.size)]
        weakref.finalize(self, _close_all, self._live)

    def step(self, local: Local, event: Event) -> Step:
        """Return the outcomes of an event. Raise ``ModelMistake`` if the code does something uncheckable."""
        if event.now > self.cast.values["last_tick"]:
            return Step((Outcome(None, None),), (), False, True)
        plain = event._replace(suspected=0, now=0)
        outcomes = local.steps.get(plain)
        if outcomes is None or outcomes.looks_around:
            outcomes = local.steps.get(event)
        if outcomes is None:
            with PYTHON, silenced() as output, noting_dropped_coroutines(self.dropped_coroutines):
                outcomes = self._step(local, event, output)
            local.steps[event if outcomes.looks_around else plain] = outcomes
        return outcomes

    def _step(self, local: Local, event: Event, output: Any) -> Step:
        outcomes: list[Outcome] = []
        cuts: dict[Hashable, Outcome] = {}
        moves, reads_detector, reads_clock = [Move(event)], False, False
        for move in moves:
            with closing(self.replay(local)) as process:
                self._demand_same(local, process)
                output.seek(0), output.truncate()
                outcome = self.take(local, process, move, output)._replace(lines=self.tracer.new_lines())
                reads_detector |= process.asks_detector
                reads_clock |= process.asks_clock
                if move.cut:
                    cuts.setdefault((outcome.after, outcome.sent), outcome)
                    continue
                outcomes.append(outcome)
                moves += _other_choices(move, process)
                moves += _cuts(outcome.move, process) if outcome.move and outcome.failure is None else ()
            if len(outcomes) > MOST_CHOICES:
                problem = f"one step of {self.cast.names[local.me]} can go in more than {MOST_CHOICES} ways"
                raise ModelMistake(problem, "choose among fewer options", self.shared.place_of("choose"))
        self._steps += 1
        if (
            self._steps <= _FIRST_STEPS * (self.shared.size < 2000)
            or self.work - self._checked_at > 4 * self.shared.size
        ):
            self._checked_at = self.work
            self.shared.check()
        crashes = tuple(cut for cut in cuts.values() if cut.after is not None)
        return Step(tuple(outcomes), crashes, reads_detector, reads_detector or reads_clock)

    def note_reachable(self, local: Local, outcome: Outcome) -> None:
        if outcome.move is not None:
            self.tracer.count(outcome.lines)
            self.tracer.has_restarts |= outcome.move.event.kind is Kind.START and local.parent is not None
            self.tracer.has_suspicions |= bool(outcome.move.event.suspected)

    def take(self, local: Local, process: Process, move: Move, output: Any = None) -> Outcome:
        """Execute a move on a live actor that is in state ``local``. ``output`` captures what it prints."""
        failure, lines, is_within = None, list[str](), True
        try:
            call = watched, self.watch, self._take, process, move
            is_within = watched(*call[1:]) if output is None else self.tracer.traced(*call)
        except Endless as error:
            raise self._endless(error) from None
        except ModelMistake:
            raise
        except (Exception, SystemExit) as error:
            failure, lines = self._failure(error, local.me)
        self.makes_requests |= process.has_requested
        move = move._replace(choices=tuple(k for k, _ in process.chosen))
        shown = [f"chooses {words(options[k])}" for k, options in process.chosen]
        printed = [] if output is None else output.getvalue().splitlines()[:_OUTPUT_LINES]
        shown += [*(f"| {line}" for line in printed), *lines]
        if failure is not None or not is_within:
            return Outcome(move, None, output=tuple(shown), failure=failure)
        sent = tuple((target, self._message(value, local.me)) for target, value in process.sent)
        ticks = tuple((name, left) for name, left in process.ticks.items() if left or local.timers.get(name))
        return Outcome(
            move,
            self._local(process, local, move),
            sent,
            ticks,
            tuple(shown),
            None,
            tuple(len(options) for _, options in process.chosen),
        )

    def _take(self, process: Process, move: Move) -> bool:
        process.take(move, notes_disk=self.may_crash[process.me])
        actor = process.actor
        if actor is None:
            return True
        (leader, term, _), is_within = view_of(actor), actor.is_within()
        state_of(actor)
        sys.setprofile(None)  # the user's code is done
        self.bound_answers[type(actor)] = is_within is not None or self.bound_answers.get(type(actor), False)
        if leader is not None and (
            not isinstance(leader, int) or isinstance(leader, bool) or not 0 <= leader < actor.n
        ):
            remedy = "set it to the number of the node that leads, or to None; give anything else another name"
            raise ModelMistake(f"self.leader is {words(leader)}", remedy, self._place("leader", process.me))
        if not isinstance(term, int) or not 0 <= term < 1 << 31:
            remedy = "set it to a whole number of at least 0; give anything else another name"
            raise ModelMistake(f"self.term is {words(term)}", remedy, self._place("term", process.me))
        return truth_of(is_within, actor.is_within)

    def replay(self, local: Local, moves: Sequence[Move] | None = None) -> Process:
        """Return a new live actor in state ``local``, reached by ``moves`` if given. The caller must close it."""
        process = Process(self.cast, local.me)
        try:
            for move in local.history() if moves is None else moves:
                self.work += 10
                process.take(move)
        except Exception as error:
            raise self.hidden(local, f"raises {error!r} when its steps are repeated") from None
        return process

    def live(self, local: Local) -> Process:
        """Return a cached live actor in state ``local``, for reading only."""
        if local not in self._live:
            with PYTHON, silenced():
                self._live[local] = self.replay(local)
        return self._live[local]

    def parts(self, local: Local) -> dict[str, str]:
        if local not in self._parts:
            with PYTHON, silenced(), closing(self.replay(local)) as process:
                self._parts[local] = parts_of(process)
        return self._parts[local]

    def ask(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Call a read-only method, such as an invariant. An exception becomes a ``ModelFault``."""
        try:
            with silenced():
                return watched(self.watch, function, *arguments)
        except Endless as error:
            raise self._endless(error) from None
        except (ModelMistake, ModelFault):
            raise
        except Exception as error:
            raise self._failure(error, 0)[0] from None

    def awaits(self, local: Local, timer: Hashable, cause: Local | tuple[int, int, Message]) -> bool:
        """Return whether a timer is held back by another actor's state, or by a (source, target, message)."""
        if timer not in local.timers or (isinstance(cause, Local) and (cause.me == local.me or not cause.is_running)):
            return False
        if (local, timer, cause) not in self._awaits:
            actor: Any = self.live(local).actor
            try:
                if isinstance(cause, Local):
                    result = self.ask(actor.awaits_actor, timer, self.live(cause).actor)
                else:
                    result = self.ask(actor.awaits_message, timer, *cause[:2], deepcopy(cause[2].value))
            except ModelFault as fault:
                raise ModelMistake(fault.problem, "this is asked of all states and messages", fault.position) from None
            predicate = actor.awaits_actor if isinstance(cause, Local) else actor.awaits_message
            self._awaits[local, timer, cause] = truth_of(result, predicate)
        return self._awaits[local, timer, cause]

    def check_unchanged(self) -> None:
        """Raise ``ModelMistake`` if shared data has changed, or if a predicate has modified an actor."""
        self.shared.check()
        for local, process in self._live.items():
            if self.key(process) != local.key:
                problem = f"an invariant or another question changes {self._difference(local, process)}"
                raise ModelMistake(problem, "let it only read", place_of_class(self.cast.kinds[local.me]))

    # Interning of states and messages

    def key(self, process: Process) -> Hashable:
        snapshot = Snapshot(self.shared.constants)
        try:
            return process.picture(snapshot)
        except (Unseen, RecursionError) as error:
            raise self._unseen(process, error) from None
        finally:
            self.work += snapshot.size

    def _local(self, process: Process, parent: Local | None, move: Move | None) -> Local:
        work, key, actor = self.work, self.key(process), process.actor
        local = self.states.get(key)
        if local is None:
            view = (None, 0, True) if actor is None else view_of(actor)
            depth, timers = 0 if parent is None else parent.depth + 1, dict(process.timers)
            local = self.states[key] = Local(
                process.me, key, parent, move, depth, self.work - work, actor is not None, timers, *view
            )
        return local

    def _message(self, value: Any, sender: int) -> Message:
        try:
            key = Snapshot({}).of(value)
        except Unseen as error:
            raise ModelMistake(
                f"a message holds {error.what}", "send plain data", self._place("send", sender)
            ) from None
        return self._messages.setdefault(key, Message(value))

    # Errors

    def _demand_same(self, local: Local, process: Process) -> None:
        if self.key(process) != local.key:
            raise self.hidden(local, "gets into another state when its steps are repeated")

    def hidden(self, local: Local, symptom: str) -> ModelMistake:
        """Return the error for a nondeterministic actor. Changed shared data is reported first."""
        self.shared.check()
        return ModelMistake(
            f"{self.cast.names[local.me]} {symptom}: it depends on something besides its attributes and its disk",
            "look for id(), a cache, a set of objects that is looped over, or state inside of a C extension",
            place_of_class(self.cast.kinds[local.me]),
        )

    def _difference(self, local: Local, process: Process) -> str:
        before, now = self.parts(local), parts_of(process)
        return ", ".join(name for name in before | now if before.get(name) != now.get(name)) or "an actor"

    def _unseen(self, process: Process, error: Unseen | RecursionError) -> ModelMistake:
        culprit = error.what if isinstance(error, Unseen) else "objects that are nested too deeply"
        if isinstance(error, Unseen) and error.position is not None:
            remedy = "Python hides what such a statement holds; block in a plain call inside of while loops"
            return ModelMistake(f"the actor waits in {culprit}", remedy, error.position)
        remedy = "keep it out of the actor, or define state() to return all that its future depends on"
        for name, value in attributes_of(process.actor).items():
            try:
                Snapshot(self.shared.constants).skip(process, process.actor).of(value)
            except (Unseen, RecursionError):
                return ModelMistake(f"self.{name} holds {culprit}", remedy, self._place(name, process.me))
        cls = self.cast.kinds[process.me]
        pos = position_of(cls.run) if defines(cls, "run") else place_of_class(cls)
        return ModelMistake(f"the disk or a local variable of run holds {culprit}", "keep plain data there", pos)

    def _place(self, name: str, me: int) -> Position | None:
        return self.shared.place_of(name) or place_of_class(self.cast.kinds[me])

    def _failure(self, error: BaseException, me: int) -> tuple[ModelFault, list[str]]:
        """Return an exception as a model error, with its traceback outside of Conclave."""
        frames = [frame for frame in traceback.extract_tb(error.__traceback__) if not is_tool(frame.filename)]
        problem = traceback.format_exception_only(error)[0].strip().partition("\n")[0]
        lines = "".join(["Traceback (most recent call last):\n", *traceback.format_list(frames[-12:]), problem])
        return ModelFault(problem, _last_place(error) or self._place("", me)), lines.splitlines()

    def _endless(self, error: Endless) -> ModelMistake:
        remedy = "a step has to end: wait with a timer, or in run with await self.sleep(...)"
        return ModelMistake(f"a step has not ended after {SECONDS:g} seconds", remedy, _last_place(error))

    def most_varied(self, me: int) -> str:
        """Return the attribute with the most distinct values in an actor's latest states."""
        latest = [local for local in self.states.values() if local.me == me][-60:]
        values = {pair for local in latest for pair in self.parts(local).items()}
        return next((name for name, _ in Counter(name for name, _ in sorted(values)).most_common(1)), "its state")


def _last_place(error: BaseException) -> Position | None:
    positions = [
        Position(frame.f_code.co_filename, line, 1)
        for frame, line in traceback.walk_tb(error.__traceback__)
        if not is_tool(frame.f_code.co_filename) and not is_python(frame.f_globals.get("__name__"))
    ]
    return positions[-1] if positions else None


def _other_choices(move: Move, process: Process) -> Iterator[Move]:
    """Yield the moves that first differ from the executed one in a choice that ``move`` left open."""
    chosen = tuple(k for k, _ in process.chosen)
    for index in range(len(move.choices), len(chosen)):
        yield from (Move(move.event, (*chosen[:index], k)) for k in range(1, len(process.chosen[index][1])))


def _cuts(move: Move, process: Process) -> Iterator[Move]:
    """Yield ``move`` with a crash after each message that is followed by a disk write."""
    if process.disks and move.event.kind is not Kind.CRASH:
        disks = [*process.disks, disk_picture(process.disk)]
        for count, disk in enumerate(process.disks, 1):
            if any(later != disk for later in disks[count:]):
                yield move._replace(cut=count)


def _close_all(live: dict[Local, Process]) -> None:
    if any(process.task is not None for process in live.values()):
        with PYTHON, silenced():
            for process in live.values():
                process.close()
