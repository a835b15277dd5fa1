"""The ``Election`` model shared by all actor classes. Its state consists of numbers; steps are table lookups.

``binding.py`` supplies the tables and the constants of one configuration. Their names have underscores, since
an actor class cannot give a name that occurs here to a parameter or a property.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.language.data.domains import Domain, Map, Range, Uniform
from conclave.language.data.types import Type
from conclave.language.election import Election
from conclave.language.network import Network
from conclave.language.params import UNLIMITED, Param
from conclave.language.rules import fault, receive, rule, when, within
from conclave.language.tables import look_up
from conclave.language.timers import Ticks, count_down, runs
from conclave.semantics.results.last_tick import declares_last_tick
from conclave.systems.actors.constants import ActorConstants
from conclave.systems.actors.numbering import LookupKind
from conclave.systems.actors.tables import (
    AFTER,
    ENABLED,
    LEADER,
    RIGHTFUL,
    RUNNING,
    TERM,
    TICKS,
    TIMED,
    TIMERS,
    UNTIMED,
    WITHIN,
    Tables,
)

START, MESSAGE, TIMEOUT, CRASH, CUT_START, CUT_MESSAGE, CUT_TIMEOUT, RESTART = map(int, LookupKind)


class Numbered(Domain[int]):
    """A domain of numbers whose size and display are known only to the bound model."""

    def __init__(self, type_name: str) -> None:
        self.type_name = type_name

    def resolve(self, known: Mapping[str, Any], model: Any) -> Type:
        resolved: Type = model._constants.types[self.type_name]
        return resolved


class ActorSystem(Election):
    """The nodes and parties of an actor class, with their timers and links."""

    delays = Param(0, "ticks that pass in a run while messages are in transit", least=0, unlimited=True)
    last_tick = Param(8, "the last value of now() that the search looks at, as a bound", least=0, most=100_000)
    room = Param(0, "messages on a link at which the search stops, as a bound (0: none)", least=0)
    partial_sends = None  # type: ignore[assignment]  # only a write to the disk divides the step of an actor
    __may_start_late__ = False  # the start of an actor runs its code

    Member = Numbered("members")
    Local = Numbered("states")
    Message = Numbered("messages")
    Alarm = Numbered("timers")

    actor = Map(Member, Local, initial=lambda m: m._constants.initial)
    timer = Map(Election.Node, Map(Alarm, Ticks(lambda m: m._tables.shape.ticks)))
    party_timer = Map(
        Range(lambda m: max(m._constants.size - m.n, 1)), Map(Alarm, Ticks(lambda m: m._tables.shape.ticks))
    )
    net = Network(Member, carries=Message, order=Election.order, losses=Election.losses, duplicates=Election.duplicates)

    if TYPE_CHECKING:
        party_is_up: Any
        party_crashes_left: Any
        _tables: ClassVar[Tables]
        _constants: ClassVar[ActorConstants]

    def __stores__(self) -> list[int]:
        """Return the parties that a leader is known to need. The code of actors is not read, so there are none."""
        return []

    # Steps of actors. The scheduler chooses ``way``, and ``draw`` stands for the actor's random choices.

    @rule(i=Member, way=Numbered("START"), draw=Uniform(Numbered("START draws")), prompt=True)
    def on_start(self, i: int, way: int = 0, draw: int = 0) -> None:
        """An actor starts."""
        self._start(i, START, way + self._tables.ways * draw)

    @receive(net, way=Numbered("MESSAGE"), draw=Uniform(Numbered("MESSAGE draws")))
    def on_message(self, i: int, sender: int, message: int, way: int = 0, draw: int = 0) -> None:
        """A message arrives."""
        self._take(i, MESSAGE, message, sender, way + self._tables.ways * draw)

    @rule(i=Member, timer=Alarm, way=Numbered("TIMEOUT"), draw=Uniform(Numbered("TIMEOUT draws")), prompt=True)
    def on_timed(self, i: int, timer: int, way: int = 0, draw: int = 0) -> None:
        """The ticks of a timer are over."""
        when(self._is_due(i, timer))
        self._expire(i, TIMEOUT, timer, way + self._tables.ways * draw)

    @rule(i=Member, timer=Alarm, way=Numbered("TIMEOUT"), draw=Uniform(Numbered("TIMEOUT draws")))
    def on_untimed(self, i: int, timer: int, way: int = 0, draw: int = 0) -> None:
        """A timer without ticks expires."""
        when(self._is_waiting(i, timer))
        self._expire(i, TIMEOUT, timer, way + self._tables.ways * draw)

    # Faults. ``binding.py`` turns ``crash_in_message`` into one.

    @fault(i=Member, way=Numbered("CUT_START"))
    def crash_in_start(self, i: int, way: int = 0) -> None:
        """An actor crashes while it starts: after it has sent a message, and before a write to its disk."""
        self._may_crash(i)
        self._start(i, CUT_START, way)
        self._go_down(i)

    @receive(net, way=Numbered("CUT_MESSAGE"))
    def crash_in_message(self, i: int, sender: int, message: int, way: int = 0) -> None:
        """An actor crashes while it handles a message: after it has sent one, and before a write to its disk."""
        self._crash_in_message(i, sender, message, way)

    def _crash_in_message(self, i: int, sender: int, message: int, way: int) -> None:
        self._may_crash(i)
        self._take(i, CUT_MESSAGE, message, sender, way)
        self._go_down(i)

    @fault(i=Member, timer=Alarm, way=Numbered("CUT_TIMEOUT"))
    def crash_in_timeout(self, i: int, timer: int, way: int = 0) -> None:
        """An actor crashes while it handles a timeout: after it has sent a message, and before a write to its disk."""
        self._may_crash(i)
        when(self._is_due(i, timer) or self._is_waiting(i, timer))
        self._expire(i, CUT_TIMEOUT, timer, way)
        self._go_down(i)

    @fault
    def delay(self) -> None:
        """Time passes although messages are in transit."""
        when(self.delays != 0)
        when(runs(self) and self._has_messages())
        for i in self.Member:
            if self._is_active(i):
                when(self._view(i, RUNNING) == 1)
                when(not any(self._is_due(i, timer) and not self._is_held(i, timer) for timer in self.Alarm))
        count_down(self)

    def _is_active(self, i: int) -> bool:
        return self.is_up(i) and not self.is_paused(i)

    def _has_messages(self) -> bool:
        return any(self.net.count(i, j) > 0 for i in self.Member for j in self.Member)

    def forget(self, i: int) -> None:
        self._take(i, CRASH, 0, 0, 0)
        for timer in self.Alarm:
            self._set_ticks(i, timer, 0)

    def wake(self, i: int) -> None:
        self._take(i, RESTART, 0, 0, 0)

    def forget_party(self, party: int) -> None:
        self.forget(party)

    def wake_party(self, party: int) -> None:
        self.wake(party)

    def _may_crash(self, i: int) -> None:
        when(self.is_up(i) and not self.is_paused(i))
        if i < self.n:
            when(self.crashes == UNLIMITED or self.crashes_left > 0)
        else:
            limit = self._constants.party_crashes[i - self.n]
            when(limit != 0)
            when(limit == UNLIMITED or self.party_crashes_left[self._constants.party_kinds[i - self.n]] > 0)

    def _go_down(self, i: int) -> None:
        if i < self.n:
            self.crash(i)
        else:
            if self._constants.party_crashes[i - self.n] != UNLIMITED:
                self.party_crashes_left[self._constants.party_kinds[i - self.n]] -= 1
            self.party_is_up[i] = False
            self.disconnect(i)
            self.forget(i)

    # Execution of a step

    def _start(self, i: int, kind: int, way: int) -> None:
        when(self._view(i, RUNNING) == 0)
        self._take(i, kind, 0, 0, way)

    def _expire(self, i: int, kind: int, timer: int, way: int) -> None:
        when(not self._is_held(i, timer))
        self._take(i, kind, timer, 0, way)

    def _key(self, i: int, kind: int, payload: int, sender: int, way: int) -> int:
        # The digits are those of ``Radices``, and ``Tables.outcome`` takes them apart.
        ticks, masks, payloads, members, ways, kinds = self._constants.radices
        key = self.actor[i] * ticks + (self._reading(i) if ticks > 1 and kind != CRASH else 0)
        suspected = self._environment(i) if masks > 1 and kind != CRASH else 0
        return ((((key * masks + suspected) * payloads + payload) * members + sender) * ways + way) * kinds + kind

    def _environment(self, i: int) -> int:
        suspected = 0
        for j in self.Member:
            if j != i:
                suspected += 1 << j if self._is_suspected(i, j) else 0
        return suspected

    def _reading(self, i: int) -> int:
        return self._left(i, self._tables.clock)

    def _is_suspected(self, i: int, j: int) -> bool:
        return self.suspects(i, j) if i < self.n and j < self.n else not self.is_up(j)

    @declares_last_tick
    def _end_after_last_tick(self, now: int) -> None:
        within(now <= self.last_tick)

    def _take(self, i: int, kind: int, payload: int, sender: int, way: int) -> None:
        key = self._key(i, kind, payload, sender, way)
        if self._tables.clock >= 0 and kind != CRASH and self._view(i, TIMERS + self._tables.clock) == TIMED:
            self._end_after_last_tick(self.last_tick + 1 - self._left(i, self._tables.clock))
        is_within = not self._constants.has_bound or look_up(self._tables.steps, key, WITHIN) == 1
        within(is_within)
        self.actor[i] = look_up(self._tables.steps, key, AFTER)
        if kind != CRASH:
            self._act(i, key)
        # This comes last: a guard between two fields would look the row up twice.
        when(look_up(self._tables.steps, key, ENABLED) == 1)

    def _act(self, i: int, key: int) -> None:
        for timer in self.Alarm:
            if self._constants.ticking[timer]:
                ticks = look_up(self._tables.steps, key, TICKS + timer)
                # The row has the ticks plus 1, and 0 for a timer that the step leaves alone.
                if ticks > 0:
                    self._set_ticks(i, timer, ticks - 1)
        for j in self.Member:
            for field in range(self._tables.posts[i][j], self._tables.posts[i][j + 1]):
                message = look_up(self._tables.steps, key, field)
                if message != 0:
                    self._post(i, j, message)

    def _post(self, i: int, j: int, message: int) -> None:
        if self.room > 0:
            in_transit = self.net.count(i, j)
            within(in_transit < self.room)
            if in_transit >= self.room:
                return
        self.net.send(i, j, message)

    # Timers

    def _set_ticks(self, i: int, timer: int, ticks: int) -> None:
        if i < self.n:
            self.timer[i][timer] = ticks
        else:
            self.party_timer[i - self.n][timer] = ticks

    def _left(self, i: int, timer: int) -> int:
        return self.timer[i][timer] if i < self.n else self.party_timer[i - self.n][timer]

    def _is_due(self, i: int, timer: int) -> bool:
        return self._constants.ticking[timer] and self._left(i, timer) == 0 and self._view(i, TIMERS + timer) == TIMED

    def _is_waiting(self, i: int, timer: int) -> bool:
        return self._constants.waiting[timer] and self._view(i, TIMERS + timer) == UNTIMED

    def _is_held(self, i: int, timer: int) -> bool:
        """Return whether ``awaits_message`` or ``awaits_actor`` keeps the timer from expiring."""
        held = 0
        for field, source, target, awaited in self._tables.awaited[i][timer]:
            in_transit = any(message == awaited for message in self.net.between(source, target))
            held += self._view(i, field) if in_transit else 0
        for j in self._tables.watched[i][timer]:
            held += look_up(self._tables.pairs, self.actor[i] * self._constants.states + self.actor[j], timer)
        return held > 0

    # Observations for the properties

    def _view(self, i: int, field: int) -> int:
        return look_up(self._tables.views, self.actor[i], field)

    def _answer(self, predicate: int, field: int) -> bool:
        key = 0
        for i in self.Member:
            if self._tables.folds[i]:
                key = look_up(self._tables.prefixes, key, 0)
            key = key * self._constants.states + self.actor[i]
        return look_up(self._tables.predicate_tables[predicate], key, field) == 1

    def _leader_number(self, i: int) -> int:
        # The number of the leader plus 1, and 0 for none.
        return self._view(i, LEADER)

    def is_leader(self, i: int) -> bool:
        return self._leader_number(i) == i + 1

    def leader_of(self, i: int) -> int | None:
        leader = self._leader_number(i)
        return None if leader == 0 else leader - 1

    def term_of(self, i: int) -> int:
        return self._view(i, TERM)

    def is_rightful(self, i: int) -> bool:
        if self._constants.is_rightful_alone:
            return self._view(i, RIGHTFUL) == 1
        return not self._constants.has_rightful or self._answer(0, i)

    def announces(self) -> bool:
        return self._constants.announces

    def __needs_links__(self) -> bool:
        return self._constants.needs_majority

    def can_elect(self) -> bool:
        return self.majority_is_up() if self._constants.needs_majority else any(self.is_alive(i) for i in self.Node)
