"""The rules of executable nodes in live runs: a clock, latencies, stalls, and the time without a leader.

Each message has the time at which it is due, and each local state the times at which its timers expire. A tick jumps to
the next of these. The model is only ever interpreted, so its methods ask ``NodeBehavior`` directly.
"""

from collections.abc import Callable, Sequence
from functools import wraps
from typing import TYPE_CHECKING, Any, ClassVar, cast

from conclave.base.errors import Disabled
from conclave.language.classes.overriding import override
from conclave.language.data.domains import Map, Range, Var
from conclave.language.election import Election
from conclave.language.isolation import ends_outage, is_led
from conclave.language.network import FIFO
from conclave.language.rules import fault, rule, when
from conclave.systems.actors.local import EventOutcomes
from conclave.systems.actors.model import CRASH, MESSAGE, RESTART, START, TIMEOUT, ActorSystem
from conclave.systems.actors.process import ActorEvent, EventKind, InternedMessage
from conclave.systems.actors.tables import LEADER, RIGHTFUL, RUNNING, TERM
from conclave.systems.executables.live.constants import NodeConstants
from conclave.systems.executables.live.states import NEVER, TimedState
from conclave.systems.executables.model import NodeSystem
from conclave.systems.programs.live.binding import LiveSystem, LiveTables
from conclave.systems.programs.machine.packets import Alarm

Member = ActorSystem.Member
Time = Range(NEVER + 1)

_EVENTS = {
    START: EventKind.START,
    RESTART: EventKind.START,
    MESSAGE: EventKind.MESSAGE,
    TIMEOUT: EventKind.TIMEOUT,
    CRASH: EventKind.CRASH,
}


class LiveNodes(NodeSystem):
    """Stands before the model's own class. A time of 0 in the variables of faults means that there is none."""

    _clock = Var(Time, initial=0)
    _stall_ends = Map(Member, Map(Member, Time), initial=0)  # at the latest
    _pause_ends = Map(Election.Node, Time, initial=0)
    _paused_at = Map(Election.Node, Time, initial=0)  # plus 1, until the node's next step
    _leaderless = Var(Time, initial=0)  # milliseconds without a leader and without a fault
    _link_faults_seen = Var(Time, initial=0)

    if TYPE_CHECKING:
        net_losses_left: Any
        net_duplicates_left: Any
        _tables: ClassVar[LiveTables]
        _constants: ClassVar[NodeConstants]

    # Faults

    @fault(i=Member, j=Member)
    def slow_link(self, i: int, j: int) -> None:
        """The link from ``i`` to ``j`` stalls: its messages wait."""
        when(self.net.count(i, j) > 0 and self._stall_ends[i][j] == 0)
        self._stall_ends[i][j] = self._latest_end()
        self._leaderless = 0

    @rule(i=Member, j=Member, by=None)
    def slow_link_recovers(self, i: int, j: int) -> None:
        """The stall ends."""
        when(self._stall_ends[i][j] != 0)
        self._stall_ends[i][j] = 0

    @override
    def pause(self, i: int) -> None:
        super().pause(i)
        self._pause_ends[i] = self._latest_end()
        if self._paused_at[i] == 0:
            self._paused_at[i] = self._clock + 1
        self._leaderless = 0

    @override
    def resume(self, i: int) -> None:
        super().resume(i)
        self._pause_ends[i] = 0
        if self._paused_at[i] == self._clock + 1:  # no time has passed
            self._paused_at[i] = 0

    @override
    def break_link(self, i: int, j: int) -> None:
        super().break_link(i, j)
        self._leaderless = 0

    @override
    def __cut_for_good__(self, i: int, j: int) -> None:
        super().__cut_for_good__(i, j)
        self._leaderless = 0

    def __is_stalled__(self, i: int, j: int) -> bool:
        return self._stall_ends[i][j] != 0

    def _latest_end(self) -> int:
        return min(self._clock + self.longest_stall, NEVER) if self.longest_stall else NEVER

    # Steps of processes

    def _local(self, i: int) -> TimedState:
        return self._constants.local_states[self.actor[i]]

    def _reading(self, i: int) -> int:
        return self._clock

    def _environment(self, i: int) -> int:
        return self._paused_at[i] if i < self.n else super()._environment(i)

    def _take(self, i: int, kind: int, payload: int, sender: int, way: int) -> None:
        numbering = self._tables.numbering
        local = self._local(i)
        if kind == CRASH:
            event = ActorEvent(EventKind.CRASH)
        else:
            when(local.is_running != (kind in (START, RESTART)))
            content: Any = Alarm.wait if kind == TIMEOUT else None
            if kind == MESSAGE:
                content = numbering.messages[payload]
                when(content.value.due <= self._clock and self._stall_ends[sender][i] == 0)
                when(not self._is_waking(i))
            event = ActorEvent(_EVENTS[kind], content, sender, self._environment(i), self._clock, way)

        if local.is_running or kind != CRASH:
            self._apply(i, self._constants.behavior.step(local, event))
        if i < self.n:
            self._paused_at[i] = 0
            if kind == CRASH:
                self._pause_ends[i] = 0
        if kind >= CRASH or (i < self.n and ends_outage(self, i)):
            self._leaderless = 0

    def _apply(self, i: int, step: EventOutcomes) -> None:
        outcome = step.outcomes[0]
        if outcome.failure is not None:
            raise outcome.failure
        if outcome.after is None:
            raise Disabled

        numbering = self._tables.numbering
        numbering.number(outcome)
        self.actor[i] = numbering.numbers[outcome.after]
        self._send_all(i, outcome.sent)

    def _send_all(self, i: int, sent: Sequence[tuple[int, InternedMessage]]) -> None:
        for target, message in sent:
            self._transmit(i, target, message)
            if message.value.caller is not None and not self.is_up(target) and self.reaches(i, target):
                self._refuse(i, target, message)

    def _refuse(self, i: int, target: int, message: InternedMessage) -> None:
        if refusal := self._constants.behavior.refusal(self._local(i), target, message, self._clock):
            self._transmit(target, i, refusal)

    def _transmit(self, source: int, target: int, message: InternedMessage) -> None:
        numbering = self._tables.numbering
        if message not in numbering.numbers:  # a refusal
            numbering.numbers[message] = len(numbering.messages)
            numbering.messages.append(message)
        self.net.send(source, target, numbering.numbers[message])

    def _in_transit(self, source: int, target: int) -> list[InternedMessage]:
        return [self._tables.numbering.messages[number] for number in self.net.between(source, target)]

    def _is_due(self, i: int, timer: int) -> bool:
        return self._local(i).alarm <= self._clock or self._is_waking(i)

    def _is_held(self, i: int, timer: int) -> bool:
        return False

    def _is_waking(self, i: int) -> bool:
        """Return whether a node has to get an ``advance`` as a step of its own."""
        local = self._local(i)
        if not local.life.advance or not local.is_running:
            return False
        return self._paused_at[i] != 0 or self._constants.behavior.wakes_by(local, self._clock)

    # Time

    def _ticks_to_next_alarm(self) -> int | None:
        """Return how long nothing is due; None if nothing ever seems to be."""
        now = self._clock
        alarm, clocked = self._outlook()
        if clocked:
            behavior = self._constants.behavior
            limit = alarm if alarm < NEVER else min(now + behavior.patience(clocked), NEVER - 1)
            alarm = min(alarm, behavior.next_wake(clocked, limit))
        return alarm - now if now < alarm < NEVER else None

    def _outlook(self) -> tuple[int, list[TimedState]]:
        """Return the next deadline that is known, and the nodes that may react to ``advance`` before it."""
        now = self._clock
        times = self._fault_ends()
        if self._is_counting():
            times.append(now + self._constants.allowed_ticks + 1 - self._leaderless)

        clocked = []
        messages = self._tables.numbering.messages
        is_fifo = self.order is FIFO
        for i in self.Member:
            if not self._is_active(i):
                continue
            local = self._local(i)
            times.append(local.alarm)
            if local.life.advance and local.is_running and self._paused_at[i] == 0:
                clocked.append(local)
            for j in self.Member:
                link = tuple(self.net.between(j, i))
                if link and self._stall_ends[j][i] == 0:
                    times += [messages[number].value.due for number in (link[:1] if is_fifo else link)]
        return min([time for time in times if time > now], default=NEVER), clocked

    def _fault_ends(self) -> list[int]:
        if not self.longest_stall:
            return []
        stalls = [self._stall_ends[i][j] for i in self.Member for j in self.Member]
        return [end for end in (*stalls, *(self._pause_ends[i] for i in self.Node)) if end]

    def _pass_ticks(self, count: int) -> None:
        later = self._clock + count
        alarm, clocked = self._outlook()
        when(alarm < NEVER or bool(clocked) or self._does_fault_last())
        when(later <= alarm and later < NEVER and all(later <= end for end in self._fault_ends()))
        when(not clocked or self._constants.behavior.next_wake(clocked, later - 1) == NEVER)
        if self._constants.leader_within is not None:
            self._count_leaderless(count)
        self._clock = later

    def _count_leaderless(self, count: int) -> None:
        # The network loses and duplicates without calling a method, so only its budgets tell of that.
        faults = self.losses - self.net_losses_left if self.losses > 0 else 0
        faults += self.duplicates - self.net_duplicates_left if self.duplicates > 0 else 0
        if faults != self._link_faults_seen:
            self._link_faults_seen = faults
            self._leaderless = 0
        self._leaderless = self._leaderless + count if self._is_leaderless() else 0

    def _is_counting(self) -> bool:
        return self._constants.leader_within is not None and self._is_leader_in_time() and self._is_leaderless()

    def _is_leader_in_time(self) -> bool:
        return self._leaderless <= self._constants.allowed_ticks

    def _is_leaderless(self) -> bool:
        return not is_led(self) and self.can_elect() and not self._does_fault_last()

    def _does_fault_last(self) -> bool:
        """The nodes have to do without a node that is down, a link that is cut, and a party that no leader needs."""
        return (
            any(self.is_paused(i) or self.__is_cut_off__(i) for i in self.Node)
            or any(self.broken[i][j] for i in self.Node for j in self.Node)
            or any(self._stall_ends[i][j] != 0 for i in self.Member for j in self.Member)
            or any(2 * sum(self.is_up(i) for i in group) <= len(group) for group in self._constants.needed_parties)
        )

    # Observations for the properties

    def _view(self, i: int, field: int) -> int:
        local = self._local(i)
        if local.leader == i and local.life.advance and self._has_rival(i):
            local = self._present(i)
        if field == LEADER:
            return 0 if local.leader is None else local.leader + 1
        return {RUNNING: local.is_running, TERM: local.term, RIGHTFUL: local.is_rightful}.get(field, 0)

    def _answer(self, predicate: int, field: int) -> bool:
        answers = self._constants.answers
        if answers(predicate, [*map(self._local, self.Member)])[field]:
            return True
        return answers(predicate, [*map(self._present, self.Member)])[field]

    def _has_rival(self, i: int) -> bool:
        return any(
            j != i and (other := self._local(j)).leader == j and other.term == self._local(i).term for j in self.Node
        )

    def _present(self, i: int) -> TimedState:
        """Return a state with the view that a node would have if it read its clock now.

        Its last reply may be a whole ``advance`` old, so nothing counts as a violation before this is asked.
        """
        is_behind = self._local(i).life.advance and self._local(i).is_running and self._paused_at[i] == 0
        return self._constants.behavior.at_time(self._local(i), self._clock) if is_behind else self._local(i)


def as_live_system(model: LiveNodes) -> LiveSystem:
    """The live runs of programs are typed by their own model. This one has all the members that they read."""
    return cast(LiveSystem, model)


def with_refusals(crash: Callable[[LiveNodes, int], None]) -> Callable[[LiveNodes, int], None]:
    """Let the crash of a node or a party refuse the messages in transit, which it loses."""

    @wraps(crash)
    def refusing(model: LiveNodes, target: int) -> None:
        lost = [(i, message) for i in model.Member for message in model._in_transit(i, target)]
        crash(model, target)
        for i, message in lost:
            model._refuse(i, target, message)

    return refusing


def tick(model: LiveNodes, count: int) -> None:
    """Time passes, at most up to the next deadline."""
    model._pass_ticks(count)
