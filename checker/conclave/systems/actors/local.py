"""The local transition system of each actor, built on demand by executing each step once in Python.

Actors are never copied. A state is restored by replaying the moves that first reached it, which also tests for
determinism. This module knows nothing about other actors, links or engines.
"""

import ast
import re
import sys
import traceback
import weakref
from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import AbstractContextManager, closing, nullcontext
from copy import deepcopy
from dataclasses import dataclass, field
from itertools import dropwhile
from typing import Any, ClassVar, NamedTuple

from conclave.base.deadline import check_interrupt
from conclave.base.errors import ModelFault, ModelMistake, Position
from conclave.base.masking import masked
from conclave.base.text import Summarized
from conclave.base.work import ACTOR_MOVE, SNAPSHOT_VALUE, spend
from conclave.language.diagnostics.source_positions import class_position, is_checker_file, position_of
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.actor import Actor, election_view, overrides, state_of
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.dropped_coroutines import record_dropped_coroutines
from conclave.systems.actors.formatting import format_message, format_state, format_value
from conclave.systems.actors.frames import UnreadableState, expose_pending_values
from conclave.systems.actors.leftovers import guard_leftovers
from conclave.systems.actors.line_tracer import LineTracer, SourceLine
from conclave.systems.actors.predicates import truth_of
from conclave.systems.actors.process import (
    ActorEvent,
    ActorMove,
    CheckedProcess,
    Clock,
    EventKind,
    InternedMessage,
    MachineView,
)
from conclave.systems.actors.real_effects import guarding_actor
from conclave.systems.actors.runtime import WaitKind
from conclave.systems.actors.sandbox import CallMonitor, call_sandboxed, capture_output, user_position
from conclave.systems.actors.shared_data import SharedData
from conclave.systems.actors.snapshot import Snapshot, attributes_of
from conclave.systems.actors.wire import Portability

MAX_OUTCOMES = 256
_MAX_OUTPUT_LINES = 40
_FEW_OUTCOMES = 32
"""A step with more may take minutes, so an interrupt ends it. Others let the search end with its figures."""
_EAGER_CHECK_STEPS = 100
"""Shared data is checked after each of the first steps, and later within a fixed share of the work."""
_EAGER_CHECK_SIZE = 2000
"""From this number of shared objects on, not even the first steps are checked one by one."""
_MAX_TRACEBACK_FRAMES = 12


class HiddenState(ModelMistake):
    """The state of an actor cannot be read, or does not determine what it does. A search cannot go on."""


@dataclass(eq=False)
class LocalState:
    """A state of one node or party, first reached by ``move`` from ``parent`` after ``depth`` moves.

    size: the number of objects in it.
    timers: the running timers, each with whether it counts ticks.
    """

    me: int
    key: Hashable
    parent: LocalState | None
    move: ActorMove | None
    depth: int
    size: int
    is_running: bool
    timers: dict[Hashable, bool]
    machine: MachineView
    leader: int | None
    term: int
    is_rightful: bool
    steps: dict[ActorEvent, EventOutcomes] = field(default_factory=dict)

    def history(self) -> list[ActorMove]:
        moves = []
        state = self
        while state.parent is not None and state.move is not None:
            moves.append(state.move)
            state = state.parent
        return moves[::-1]


class MoveOutcome(NamedTuple):
    """The result of a move.

    after: the successor; None if the actor raises an exception or leaves its bound.
    ticks: the timers that are set.
    options: the number of options of each ``choose``.
    draws: the last entries of ``options``, which belong to random choices.
    lines: the executed lines that were not yet known to be reached.
    chosen: the texts of the chosen options.
    """

    move: ActorMove | None
    after: LocalState | None
    sent: tuple[tuple[int, InternedMessage], ...] = ()
    ticks: tuple[tuple[Hashable, int], ...] = ()
    output: tuple[str, ...] = ()
    failure: ModelFault | None = None
    options: tuple[int, ...] = ()
    draws: tuple[int, ...] = ()
    lines: tuple[SourceLine, ...] = ()
    chosen: tuple[str, ...] = ()

    @property
    def leaves_bound(self) -> bool:
        return self.move is not None and self.after is None and self.failure is None

    def is_idle(self, before: LocalState) -> bool:
        """Return whether a timer expired without effect, as in polling. That is not a step."""
        is_timeout = self.move is not None and self.move.event.kind is EventKind.TIMEOUT
        return is_timeout and self.after is before and not self.sent and not self.ticks and not self.draws


class EventOutcomes(NamedTuple):
    """The outcomes of an event: one for each sequence of choices, and in ``cuts`` those with a mid-step crash."""

    outcomes: tuple[MoveOutcome, ...]
    cuts: tuple[MoveOutcome, ...]
    reads_detector: bool
    reads_environment: bool
    """Whether the handler reads the failure detector or the clock."""


class Behavior:
    """The local states and steps found so far. ``may_crash`` says for each actor whether it can crash mid-step."""

    scale = 1
    """Widens the limits of the warm-up, of the ways of a step, and of the histories of states that are not endless."""
    runtime_timers: ClassVar[tuple[type, ...]] = (WaitKind, Clock)
    """The types of the names of those timers that the runtime sets, and no handler gets."""
    describes_start = False
    """Whether ``describe_assumptions`` says when the processes start."""
    has_latency = False
    """Whether a parameter of their own says how long the messages of these processes take."""
    has_stopwatches = False
    """Whether processes notice time by other means than timers, and each of their steps sets their timers again."""
    has_rare_choices = False
    """Whether an option may be so unlikely that a loop which only that option ends outlasts a timeout."""

    def __init__(self, config: ActorConfig, may_crash: Sequence[bool]) -> None:
        self.config = config
        self.may_crash = may_crash
        self.last_tick = config.values["last_tick"]
        self.no_message = InternedMessage(None)

        sandboxed = [cls for cls in dict.fromkeys(config.classes) if self.is_sandboxed(cls)]
        expose_pending_values(base for cls in sandboxed for base in cls.__mro__)
        guard_leftovers()
        self.shared = SharedData(set(sandboxed))
        self.monitor = CallMonitor(self.shared)
        self.tracer = LineTracer(set(config.classes))
        self.portability = Portability(dict.fromkeys(config.classes))

        self.states: dict[Hashable, LocalState] = {}
        self.work = 0
        """Number of objects snapshotted so far, a machine-independent measure of effort."""
        self.makes_requests = False
        self.reuses_request_numbers = False
        self.beyond_bound: set[type[Actor]] = set()
        """The classes whose ``is_within`` has been false after some step."""
        self.dropped_coroutines: dict[str, Position | None] = {}
        self.bound_has_result: dict[type[Actor], bool] = {}
        """For each class, whether its ``is_within`` has ever returned something other than None."""

        self._messages: dict[Hashable, InternedMessage] = {}
        self._live: dict[LocalState, CheckedProcess] = {}
        self._parts: dict[LocalState, dict[str, str]] = {}
        self._awaits: dict[Hashable, bool] = {}
        self._steps = 0
        self._checked_at = 0
        self.unstarted = [self._intern_state(self.new_process(me), None, None) for me in range(config.size)]
        weakref.finalize(self, _close_all, self._live)

    def anew(self) -> Behavior:
        """Return a behavior of the same actors without any steps."""
        return Behavior(self.config, self.may_crash)

    def new_process(self, me: int) -> CheckedProcess:
        return CheckedProcess(self.config, me)

    # What programs do differently

    def renewed(self) -> Behavior:
        """Return this behavior, or a new one if its steps have become invalid."""
        return self

    def running(self) -> AbstractContextManager[None]:
        """Return the context in which steps are taken."""
        return nullcontext()

    def networks(self) -> list[str]:
        """Return the names of the model's networks that are in use."""
        return ["net"]

    def clock_readings(self, max_ticks: int, has_clock: bool) -> int:
        """Return how many values the timer can have from which an actor's time is read."""
        return self.config.values["last_tick"] + 2 if has_clock else 1

    def has_handlers(self, cls: type[Actor]) -> bool:
        """Return whether the events of an actor reach methods of its class."""
        return True

    def may_start_late(self, me: int) -> bool:
        return False

    def environment_bits(self) -> int:
        """Return the width of an event's ``unreachable``."""
        return self.config.size

    def time_at(self, local: LocalState, reading: int) -> int:
        """Return the ``now`` of an event, given the ticks that this timer has left."""
        if Clock.clock not in local.timers:
            return 0
        last_tick: int = self.config.values["last_tick"]
        return last_tick + 1 - reading

    def has_time_passed(self, local: LocalState, event: ActorEvent) -> bool:
        """Return whether an event shows that a tick has passed since the last step of its process."""
        return False

    def format_message(self, message: object) -> str:
        return format_message(message)

    def growth_roots(self, process: CheckedProcess) -> tuple[dict[str, Any], int]:
        """Return what may grow in an actor besides its attributes, by the code that reads it, and how deep to look."""
        return {"self.disk": process.disk}, 5

    def is_endless_anyway(self, me: int, path: str, value: Any) -> bool:
        """Return whether the growth of a value is nothing that the user has to bound."""
        return False

    def is_internal(self, me: int, path: str) -> bool:
        """Return whether the user cannot refer to a value such as ``self._versions[0]``."""
        return False

    def describe_assumptions(self) -> dict[str, str]:
        """Return what the tables assume of the actors' code: each line, with the subject that suites store."""
        has_abstraction = any(overrides(cls, "state") for cls in self.config.classes)
        view = "what state() returns" if has_abstraction else "its attributes"
        line = f"an actor depends only on {view}, its disk and its timers (tested with live objects, not proved)"
        return {
            Summarized(line, "actors have no hidden state"): "abstract state" if has_abstraction else "hidden state"
        }

    def portability_notes(self) -> Sequence[str]:
        """Return what would keep ``conclave serve`` from sending or storing the values of these actors."""
        return [*self.portability.notes()]

    def is_sandboxed(self, cls: type[Actor]) -> bool:
        """Return whether the code of a class runs in the checker's own modules, and has to be watched."""
        return True

    # Steps

    def step(self, local: LocalState, event: ActorEvent) -> EventOutcomes:
        """Return the outcomes of an event. Raise ``ModelMistake`` if the code does something uncheckable."""
        if event.now > self.last_tick:
            return EventOutcomes((MoveOutcome(None, None),), (), reads_detector=False, reads_environment=True)

        # A step that reads neither the detector nor the clock is executed once for all their values.
        plain = self._without_environment(event)
        outcomes = local.steps.get(plain)
        if outcomes is None or outcomes.reads_environment:
            outcomes = local.steps.get(event)

        if outcomes is None:
            with ROW_LOCK, capture_output() as output, record_dropped_coroutines(self.dropped_coroutines):
                outcomes = self._execute(local, event, output)
            local.steps[event if outcomes.reads_environment else plain] = outcomes
        return outcomes

    def outcomes(self) -> Iterator[tuple[LocalState, MoveOutcome]]:
        """Yield each outcome found so far, with the state before it."""
        for local in self.states.values():
            yield from ((local, outcome) for step in local.steps.values() for outcome in step.outcomes)

    def _without_environment(self, event: ActorEvent) -> ActorEvent:
        return event._replace(unreachable=0, now=0)

    def _restore(self, local: LocalState) -> CheckedProcess:
        process = self.replay(local)
        if self.key(process) != local.key:
            process.close()
            raise self.hidden_state_error(local, "gets into another state when its steps are repeated")
        return process

    def _release(self, process: CheckedProcess, after: LocalState | None) -> None:
        process.close()

    def _execute(self, local: LocalState, event: ActorEvent, output: Any) -> EventOutcomes:
        outcomes: list[MoveOutcome] = []
        cuts: dict[Hashable, MoveOutcome] = {}
        moves = [ActorMove(event)]
        reads_detector = False
        reads_clock = False

        for move in moves:  # the list grows during the loop
            if len(outcomes) > _FEW_OUTCOMES:
                check_interrupt()
            process = self._restore(local)
            after = None
            try:
                output.seek(0)
                output.truncate()
                outcome = self.take(local, process, move, output)._replace(lines=self.tracer.new_lines())
                after = outcome.after
                reads_detector |= process.reads_detector
                reads_clock |= process.reads_clock
                if move.cut:
                    cuts.setdefault((outcome.after, outcome.sent), outcome)
                    continue
                outcomes.append(outcome)
                moves += _other_choices(move, process)
                if outcome.move and outcome.failure is None and event.kind is not EventKind.CRASH:
                    moves += [outcome.move._replace(cut=cut) for cut in process.crash_points()]
            finally:
                self._release(process, after)
            limit = MAX_OUTCOMES * self.scale**2
            if len(outcomes) > limit:
                problem = f"one step of {self.config.names[local.me]} can go in more than {limit} ways"
                raise ModelMistake(problem, "choose among fewer options", self.shared.position_of_name("choose"))

        self._check_shared_data_if_due()
        crashes = tuple(cut for cut in cuts.values() if cut.after is not None)
        return EventOutcomes(tuple(outcomes), crashes, reads_detector, reads_detector or reads_clock)

    def _check_shared_data_if_due(self) -> None:
        self._steps += 1
        is_early = self._steps <= _EAGER_CHECK_STEPS and self.shared.size < _EAGER_CHECK_SIZE
        if is_early or self.work - self._checked_at > 4 * self.shared.size:
            self._checked_at = self.work
            self.shared.check()

    def note_reachable(self, local: LocalState, outcome: MoveOutcome) -> None:
        if outcome.move is not None:
            self.tracer.count(outcome.lines)
            self.tracer.has_restarts |= outcome.move.event.kind is EventKind.START and local.parent is not None
            self.tracer.has_suspicions |= bool(outcome.move.event.unreachable)

    def take(self, local: LocalState, process: CheckedProcess, move: ActorMove, output: Any = None) -> MoveOutcome:
        """Execute a move on a live actor that is in state ``local``. ``output`` captures what it prints."""
        spend(ACTOR_MOVE)
        failure = None
        lines: list[str] = []
        is_within = True
        try:
            if output is None or not self.tracer.is_complete:
                is_within = call_sandboxed(self.monitor, self._take, process, move)
            else:
                is_within = self.tracer.traced(call_sandboxed, self.monitor, self._take, process, move)
        except ModelMistake:
            raise
        except (Exception, SystemExit) as error:
            failure, lines = self._to_model_error(error, local.me)

        if process.chooses_after_draw:
            problem = "a step calls choose without at_random=True after a random choice"
            raise ModelMistake(problem, "make that choice first, or at random too", self._position("choose", local.me))

        self.makes_requests |= process.has_requested
        self.reuses_request_numbers |= process.has_used_all_numbers
        shown: list[str] = []
        chosen: tuple[str, ...] = ()
        counts: tuple[int, ...] = ()
        if process.chosen or move.choices:
            move = move._replace(choices=tuple(k for k, _ in process.chosen))
            counts = tuple(len(options) for _, options in process.chosen)
            chosen = tuple(self._shown_choices(process))
        if output is not None and output.tell():
            shown += [f"| {line}" for line in masked(output.getvalue()).splitlines()[:_MAX_OUTPUT_LINES]]
        shown += lines

        if failure is not None or not is_within:
            return MoveOutcome(move, None, output=tuple(shown), failure=failure, draws=process.draws, chosen=chosen)
        sent = tuple([(target, self._intern_message(value, local.me)) for target, value in process.sent])
        ticks = tuple([(name, left) for name, left in process.ticks.items() if left or local.timers.get(name)])
        after = self._intern_state(process, local, move)
        return MoveOutcome(move, after, sent, ticks, tuple(shown), None, counts, process.draws, chosen=chosen)

    def _shown_choices(self, process: CheckedProcess) -> list[str]:
        return [format_value(options[k]) for k, options in process.chosen]

    def _view(self, process: CheckedProcess) -> tuple[Any, Any, bool]:
        return election_view(process.actor)

    def _take(self, process: CheckedProcess, move: ActorMove) -> bool:
        process.take(move, records_disk=self.may_crash[process.me])
        with guarding_actor():
            return process.actor is None or self._observe(process)

    def _observe(self, process: CheckedProcess) -> bool:
        """Check what the properties read of a running actor, and return whether it is within its bound."""
        actor = process.actor
        cls = self.config.classes[process.me]
        assert actor is not None
        leader, term, _ = self._view(process)
        is_within = actor.is_within()
        state_of(actor)
        if self.monitor.sees_calls:
            sys.setprofile(None)  # the user's code is done
        self.bound_has_result[cls] = is_within is not None or self.bound_has_result.get(cls, False)

        is_node = isinstance(leader, int) and not isinstance(leader, bool) and 0 <= leader < actor.n
        if leader is not None and not is_node:
            remedy = "set it to the number of the node that leads, or to None; give anything else another name"
            raise ModelMistake(f"self.leader is {format_value(leader)}", remedy, self._position("leader", process.me))
        if not isinstance(term, int) or not 0 <= term < 1 << 31:
            remedy = "set it to a whole number of at least 0; give anything else another name"
            raise ModelMistake(f"self.term is {format_value(term)}", remedy, self._position("term", process.me))

        if truth_of(is_within, actor.is_within):
            return True
        self.beyond_bound.add(cls)
        return self.config.is_widened

    def replay(self, local: LocalState, moves: Sequence[ActorMove] | None = None) -> CheckedProcess:
        """Return a new live actor in state ``local``, reached by ``moves`` if given. The caller must close it."""
        if moves is None:
            process, moves = self._beginning(local)
        else:
            process = self.new_process(local.me)

        self.repeat(local, process, moves)
        return process

    def repeat(self, local: LocalState, process: CheckedProcess, moves: Sequence[ActorMove]) -> None:
        """Take moves again that have led to ``local``."""
        spend(ACTOR_MOVE, len(moves))
        try:
            for move in moves:
                self.work += 10
                process.take(move)
        except Exception as error:
            raise self.hidden_state_error(local, f"raises {error!r} when its steps are repeated") from None

    def _beginning(self, local: LocalState) -> tuple[CheckedProcess, Sequence[ActorMove]]:
        """Return a new process, and the moves that bring it into a state."""
        return self.new_process(local.me), local.history()

    def live(self, local: LocalState) -> CheckedProcess:
        """Return a cached live actor in state ``local``, for reading only."""
        if local not in self._live:
            with ROW_LOCK, capture_output():
                self._live[local] = self.replay(local)
        return self._live[local]

    def parts(self, local: LocalState) -> dict[str, str]:
        if local not in self._parts:
            with ROW_LOCK, capture_output(), closing(self.replay(local)) as process:
                self._parts[local] = self._format_state(process)
        return self._parts[local]

    def _format_state(self, process: CheckedProcess) -> dict[str, str]:
        return format_state(process)

    def call_predicate(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Call a read-only method, such as an invariant. An exception becomes a ``ModelFault``."""
        try:
            with capture_output(), guarding_actor():
                return call_sandboxed(self.monitor, function, *arguments)
        except ModelMistake, ModelFault:
            raise
        except Exception as error:
            raise self._to_model_error(error, 0)[0] from None

    def awaits(self, local: LocalState, timer: Hashable, cause: LocalState | tuple[int, int, InternedMessage]) -> bool:
        """Return whether a timer is held back by another actor's state, or by a (source, target, message)."""
        is_ignored = isinstance(cause, LocalState) and (cause.me == local.me or not cause.is_running)
        if timer not in local.timers or is_ignored:
            return False

        if (local, timer, cause) not in self._awaits:
            actor: Any = self.live(local).actor
            try:
                if isinstance(cause, LocalState):
                    result = self.call_predicate(actor.awaits_actor, timer, self.live(cause).actor)
                else:
                    result = self.call_predicate(actor.awaits_message, timer, *cause[:2], deepcopy(cause[2].value))
            except ModelFault as fault:
                raise ModelMistake(fault.problem, "this is asked of all states and messages", fault.position) from None
            predicate = actor.awaits_actor if isinstance(cause, LocalState) else actor.awaits_message
            self._awaits[local, timer, cause] = truth_of(result, predicate)
        return self._awaits[local, timer, cause]

    def check_unchanged(self) -> None:
        """Raise ``ModelMistake`` if shared data has changed, or if a predicate has modified an actor."""
        self.shared.check()
        for local, process in self._live.items():
            if self.key(process) != local.key:
                before = self.parts(local)
                after = self._format_state(process)
                names = ", ".join(name for name in before | after if before.get(name) != after.get(name))
                problem = f"an invariant or another question changes {names or 'an actor'}"
                raise ModelMistake(problem, "let it only read", class_position(self.config.classes[local.me]))

    # Interning of states and messages

    def key(self, process: CheckedProcess) -> Hashable:
        snapshot = Snapshot(self.shared.constants)
        try:
            return process.capture(snapshot)
        except (UnreadableState, RecursionError) as error:
            raise self._unreadable_error(process, error) from None
        finally:
            self.work += snapshot.size
            spend(SNAPSHOT_VALUE, snapshot.size)

    def _intern_state(self, process: CheckedProcess, parent: LocalState | None, move: ActorMove | None) -> LocalState:
        work = self.work
        key = self.key(process)
        actor = process.actor
        local = self.states.get(key)
        if local is None:
            leader, term, is_rightful = (None, 0, True) if actor is None else self._view(process)
            local = LocalState(
                me=process.me,
                key=key,
                parent=parent,
                move=move,
                depth=0 if parent is None else parent.depth + 1,
                size=self.work - work,
                is_running=actor is not None,
                timers={**process.timers},
                machine=process.machine_view(),
                leader=leader,
                term=term,
                is_rightful=is_rightful,
            )
            self.states[key] = local
            self._note_state(local, process)
        return local

    def _note_state(self, local: LocalState, process: CheckedProcess) -> None:
        self.portability.check("store", process.disk)

    def _intern_message(self, value: Any, sender: int) -> InternedMessage:
        try:
            key = Snapshot({}).freeze(value)
        except UnreadableState as error:
            position = self._position("send", sender)
            raise ModelMistake(f"a message holds {error.description}", "send plain data", position) from None
        return self._messages.setdefault(key, InternedMessage(value))

    # Errors

    def hidden_state_error(self, local: LocalState, symptom: str) -> ModelMistake:
        """Return the error for a nondeterministic actor. Changed shared data is reported first."""
        self.shared.check()
        name = self.config.names[local.me]
        position = class_position(self.config.classes[local.me])
        problem = f"{name} {symptom}: it depends on something besides its attributes and its disk"
        remedy = "look for id(), a cache, a set of objects that is looped over, or state inside of a C extension"
        return HiddenState(problem, remedy, position)

    def _unreadable_error(self, process: CheckedProcess, error: UnreadableState | RecursionError) -> ModelMistake:
        culprit = error.description if isinstance(error, UnreadableState) else "objects that are nested too deeply"
        if isinstance(error, UnreadableState) and error.position is not None:
            remedy = "Python hides what such a statement holds; check this code as a Program"
            return ModelMistake(f"the actor waits in {culprit}", remedy, error.position)

        remedy = "keep it out of the actor, or define state() to return all that its future depends on"
        # Find the attribute at fault by reading each on its own.
        for name, value in attributes_of(process.actor).items():
            try:
                Snapshot(self.shared.constants).skip(process, process.actor).freeze(value)
            except UnreadableState, RecursionError:
                return ModelMistake(f"self.{name} holds {culprit}", remedy, self._position(name, process.me))

        cls = self.config.classes[process.me]
        pos = position_of(cls.run) if overrides(cls, "run") else class_position(cls)
        return ModelMistake(f"the disk or a local variable of run holds {culprit}", "keep plain data there", pos)

    def _position(self, name: str, me: int) -> Position | None:
        return self.shared.position_of_name(name) or class_position(self.config.classes[me])

    def _to_model_error(self, error: BaseException, me: int) -> tuple[ModelFault, list[str]]:
        """Return an exception as a model error, with its traceback outside of Conclave."""
        frames = [frame for frame in traceback.extract_tb(error.__traceback__) if not is_checker_file(frame.filename)]
        frames = [frame for frame in frames if "importlib/_bootstrap" not in frame.filename]  # as Python does
        problem = _whole_message(error)
        if error.__cause__ is not None:
            problem += f", caused by {_whole_message(error.__cause__)}"
        if isinstance(error, SyntaxError) and error.filename and error.lineno:
            frames = [frame for frame in frames if frame.filename != ast.__file__]
            frames.append(traceback.FrameSummary(error.filename, error.lineno, "<module>"))
        calls = traceback.format_list(frames[-_MAX_TRACEBACK_FRAMES:])
        lines = "".join(["Traceback (most recent call last):\n", *map(masked, calls), problem])
        position = user_position(reversed(list(traceback.walk_tb(error.__traceback__))))
        return ModelFault(problem, position or self._position("", me)), lines.splitlines()


def _whole_message(error: BaseException) -> str:
    # A syntax error begins with its place, which is indented.
    message = "".join(dropwhile(lambda line: line[0] == " ", traceback.format_exception_only(error)))
    text = " ".join(filter(None, map(str.strip, masked(message).splitlines())))
    text = re.sub(r"^[\w.]*model_[0-9a-f]{16}\.", "", text)  # the name under which the checked file is imported
    if isinstance(error, BaseExceptionGroup):
        return f"{text}: {'; '.join(map(_whole_message, error.exceptions))}"
    return text


def _other_choices(move: ActorMove, process: CheckedProcess) -> Iterator[ActorMove]:
    """Yield the moves that first differ from the executed one in a choice that ``move`` left open."""
    chosen = tuple(k for k, _ in process.chosen)
    for index in range(len(move.choices), process.open_choices()):
        yield from (ActorMove(move.event, (*chosen[:index], k)) for k in range(1, len(process.chosen[index][1])))


def _close_all(live: dict[LocalState, CheckedProcess]) -> None:
    if any(process.task is not None for process in live.values()):
        with ROW_LOCK, capture_output():
            for process in live.values():
                process.close()
