"""The local transition systems of executable nodes and their parties, for one assumption about time.

A node's state is restored from its first history without any exchange, and only a new event reaches the real node. Each
step also shows the lengths of timers. If one needs a finer tick, or is the first range, the step raises ``Retuned``,
and the search begins again with the replies that are known.
"""

import json
from collections.abc import Hashable, Sequence
from typing import Any

from conclave.base.errors import ModelFault
from conclave.base.masking import masked_under
from conclave.base.numerals import format_count
from conclave.base.text import Summarized
from conclave.language.diagnostics.source_positions import class_position
from conclave.systems.actors.actor import Actor, overrides
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.formatting import election_parts, format_value
from conclave.systems.actors.local import Behavior, HiddenState, LocalState, MoveOutcome
from conclave.systems.actors.process import ActorMove, CheckedProcess, EventKind, InternedMessage
from conclave.systems.actors.sandbox import Retuned
from conclave.systems.executables.messages import describe
from conclave.systems.executables.pipe import NodeError
from conclave.systems.executables.protocol import Json, Reply, Timer
from conclave.systems.executables.search.histories import Histories, History
from conclave.systems.executables.search.process import ANY_TIME, Letter, NodeView, PartyProcess, States, TimedProcess
from conclave.systems.executables.search.timing import Lessons, has_holds

MAX_TICKS = 200
"""The longest duration that a search counts down."""


def obstacle_in(reply: Reply, may_crash: Sequence[bool]) -> str:
    """Return what a search needs, and a reply lacks; "" if it lacks nothing."""
    if reply.state is None:
        return 'a search needs "state" in every reply'
    if reply.advance is not None:
        return 'a search needs named "timers" in place of "advance"'
    if reply.refusals and any(may_crash):
        return 'a search needs a node without "refusals" if a process may crash'
    return 'a search needs a "term" below 2^31' if reply.term >= 1 << 31 else ""


class TimingUnfit(HiddenState):
    """The nodes cannot be searched with this assumption about time."""


class RepeatedSeed(HiddenState):
    """A run depends on a restart with the seed of an earlier life, which no real restart has."""


class SearchBehavior(Behavior):
    """The steps for a ``tick`` in milliseconds, or for timers of any length if that is None."""

    describes_start = True
    has_latency = True

    def __init__(
        self, config: ActorConfig, may_crash: Sequence[bool], tick: int | None, histories: Histories, lessons: Lessons
    ) -> None:
        self.tick = tick
        self.has_ranges = lessons.has_ranges
        self.counts_lives = lessons.counts_lives
        self.histories = histories
        self.lessons = lessons
        self.node_states = States(tick)
        self._nodes: dict[LocalState, tuple[History | None, Json | None, int]] = {}
        super().__init__(config, may_crash)
        self.beyond_bound = lessons.beyond_bound
        self.tracer.is_complete = False

    @classmethod
    def untimed(cls, other: Behavior) -> SearchBehavior:
        """Return a behavior for the configuration of another, without time and without any steps."""
        config = other.config
        for member in config.classes:
            if overrides(member, "awaits_message") or overrides(member, "awaits_actor"):
                problem = f"{member.__name__} has awaits_message or awaits_actor"
                raise HiddenState(problem, "for a search, give its timers lengths instead", class_position(member))
        return cls(config, other.may_crash, None, Histories(config), Lessons.of(config.values))

    def with_tick(self, tick: int | None) -> SearchBehavior:
        """Return a behavior without any steps, which need not ask the nodes again."""
        return SearchBehavior(self.config, self.may_crash, tick, self.histories, self.lessons)

    def anew(self) -> SearchBehavior:
        return self.with_tick(self.tick)

    def renewed(self) -> SearchBehavior:
        return self.with_tick(self.lessons.tick) if self._is_outdated() else self

    def _is_outdated(self) -> bool:
        return self.tick is not None and (self.tick, self.has_ranges) != (self.lessons.tick, self.lessons.has_ranges)

    def new_process(self, me: int) -> TimedProcess:
        if me < self.config.n:
            return NodeView(self.config, me, self.tick, self.histories, self.node_states, self.counts_lives)
        return PartyProcess(self.config, me, self.tick)

    def exact_process(self, me: int) -> TimedProcess:
        """Return a process that keeps its own history, although another one leads to the same state."""
        if me < self.config.n:
            return NodeView(self.config, me, self.tick, self.histories, None, self.counts_lives)
        return self.new_process(me)

    def history_of(self, local: LocalState) -> History | None:
        """Return the history that stands for a state of a running node."""
        return self._nodes[local][0] if local in self._nodes else None

    # Steps

    def take(self, local: LocalState, process: CheckedProcess, move: ActorMove, output: Any = None) -> MoveOutcome:
        assert isinstance(process, TimedProcess)
        self.monitor.sees_calls = not isinstance(process, NodeView)
        if isinstance(process, NodeView) and move.event.kind is not EventKind.CRASH:
            history = process.ask(move.event)  # the sandbox would limit its time
            if isinstance(history, History) and (obstacle := obstacle_in(history.reply, self.may_crash)):
                raise HiddenState("the node cannot be searched", obstacle, class_position(self.config.classes[0]))

        running = process.timers.keys() - ({move.event.payload} if move.event.kind is EventKind.TIMEOUT else set())
        outcome = super().take(local, process, move, output)
        self.monitor.sees_calls = True
        if process.reads_clock:
            problem = f"{self.config.names[local.me]} calls now()"
            raise HiddenState(problem, "for a search, let it set timers instead", self._position("now", local.me))
        for name, length in process.started.items():
            self.lessons.restarts_open_timer |= length.most is None and name in running
            self._note_length(name, length, local.me)
        if move.event.kind is EventKind.TIMEOUT and outcome.after is local and outcome.sent:
            self._require_room(move.event.payload)
        return outcome

    def _note_length(self, name: Hashable, length: Timer, me: int) -> None:
        lessons = self.lessons
        lessons.durations.update((length.least, length.most or 0))
        lessons.has_lengths |= length != ANY_TIME
        lessons.has_ranges |= length.most not in (None, length.least)
        if self.tick is None:
            return

        if length.most is None and length.least:
            problem = f"ticks cannot count the timer {name!r} of {self.config.names[me]}, which has only a least length"
            raise TimingUnfit(problem, "give it a greatest length, too")
        longest = max(lessons.durations)
        if longest > MAX_TICKS * lessons.tick:
            problem = f"{format_count(longest)} ms are too many ticks of {lessons.tick} ms for a search"
            raise TimingUnfit(problem, f"make latency= and all timers multiples of one {MAX_TICKS}th of that, or more")
        if self._is_outdated():
            raise Retuned

    def _require_room(self, timer: Hashable) -> None:
        """A timer that sends, and changes nothing, fills a link whose messages may wait for any time."""
        values = self.config.values
        may_wait = self.tick is None or (has_holds(values) and not values["longest_stall"])
        if may_wait and not values["room"]:
            problem = f"the messages of the timer {timer!r} can pile up without room=2"
            remedy = "" if self.tick is None else ", or give slow_links=0 and no pauses, or longest_stall="
            raise TimingUnfit(problem, f"bound the links with room=2{remedy}")

    def _beginning(self, local: LocalState) -> tuple[CheckedProcess, Sequence[ActorMove]]:
        if local not in self._nodes:
            return super()._beginning(local)
        process = self.new_process(local.me)
        assert isinstance(process, NodeView)
        process.has_started = local.parent is not None
        history, stored, process.life = self._nodes[local]
        process.enter(history, stored)
        return process, ()

    def key(self, process: CheckedProcess) -> Hashable:
        if not isinstance(process, NodeView):
            return super().key(process)
        self.work += 10
        return process.history or (process.me, process.has_started, process.stored, process.life)

    def _note_state(self, local: LocalState, process: CheckedProcess) -> None:
        if isinstance(process, NodeView):
            self._nodes[local] = process.history, process.stored, process.life

    def _intern_message(self, value: Any, sender: int) -> InternedMessage:
        if isinstance(value, Letter):
            return self._messages.setdefault(value, InternedMessage(value))
        return super()._intern_message(value, sender)

    def has_handlers(self, cls: type[Actor]) -> bool:
        return cls is not self.config.classes[0]

    def is_sandboxed(self, cls: type[Actor]) -> bool:
        return self.has_handlers(cls)

    def _to_model_error(self, error: BaseException, me: int) -> tuple[ModelFault, list[str]]:
        if isinstance(error, NodeError):
            return error.for_step(class_position(self.config.classes[me]))
        return super()._to_model_error(error, me)

    # Texts

    def format_message(self, message: object) -> str:
        if isinstance(message, Letter):
            return describe(message.message, message.label)
        return super().format_message(message)

    def _format_state(self, process: CheckedProcess) -> dict[str, str]:
        if not isinstance(process, NodeView):
            return super()._format_state(process)
        parts = {}
        if process.history is not None:
            reply = process.history.reply
            state = json.loads(reply.state or "null")
            shown = (state if isinstance(state, dict) else {"state": state}) | reply.values
            parts = _formatted("{}", shown) | election_parts(process.actor)
        if isinstance(process.disk, dict):
            return parts | _formatted("disk['{}']", process.disk)
        return parts | _formatted("{}", {} if process.disk is None else {"disk": process.disk})

    def growth_roots(self, process: CheckedProcess) -> tuple[dict[str, Any], int]:
        return {"self.disk": process.disk}, 5

    def describe_assumptions(self) -> dict[str, str]:
        seed = "" if self.lessons.uses_seed else ", not on seed or now"
        line = f'a node depends only on its "state", its disk and its timers{seed} (tested by replays, not proved)'
        lines: dict[str, str] = {Summarized(line, '"state" is complete'): "abstract state"}
        if self.config.parties:
            lines |= super().describe_assumptions()
        return lines

    def portability_notes(self) -> Sequence[str]:
        return ()


def _formatted(template: str, values: dict[str, Any]) -> dict[str, str]:
    # ``repr`` escapes what a terminal would take for a command.
    return {
        template.format(repr(name)[1:-1]): masked_under(name, format_value(value)) for name, value in values.items()
    }
