"""Takes the run that a plan describes: it strikes and ends the faults, and decides when the run is over.

Each fault of a plan strikes. If its place does not come, it takes the next step that sends.
After the last one, a run ends as soon as it has settled. If that takes several failovers, it ``is_unrecovered``.

A fault is *waiting* until it strikes, then *lasting* until its end is due, and then *just ended*, which is a place for
the next one. A stall is *armed* while its link has no message yet. ``_Stage`` says which of these the run waits for.
"""

import re
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import lru_cache
from itertools import product
from random import Random

from conclave.language.model import Rule
from conclave.language.properties import Property
from conclave.systems.actors.process import ActorEvent, InternedMessage
from conclave.systems.executables.live.states import NEVER, TimedState
from conclave.systems.executables.runs.loop import PlainRun, Sent
from conclave.systems.executables.runs.place_counter import PlaceCounter
from conclave.systems.executables.runs.plans import (
    ELECTED,
    END,
    SEND,
    STALL,
    TO_LEADER,
    WAKING,
    Fault,
    Places,
    Plan,
    Scale,
    Until,
    Victim,
)
from conclave.systems.programs.live.run import Rules

_ENDS = {
    "pause": "resume",
    STALL: "slow_link_recovers",
    "cut_from_party": "reconnect_party",
    **dict.fromkeys(("partition", "link_fails", "named_links_fail"), "heal"),
}
"""The step that ends each fault. That of a crash is a restart."""
_ATTEMPTS = 12
"""A fault that is not enabled, as without a message in transit, is tried again after so many steps that send."""
_FAILOVERS_FOR_PLACE = 2
_FAILOVERS_FOR_SUCCESSOR = 3
_FAILOVERS_FOR_RECOVERY = 5


@dataclass(eq=False)
class _Lasting:
    """A fault that ``rule`` is to end at the time ``end``. ``leaders`` led when it struck."""

    fault: Fault
    rule: Rule
    values: tuple[int, ...]
    victim: int
    leaders: list[int]
    end: int


class _Stage(Enum):
    """What a run in which no step is due does next. The first that applies counts."""

    AFTER_END = "offers the end of a fault as a place"
    CUT_SHORT = "stops, since its plan asks only for the first steps after an election"
    DURING_FAULT = "lets time pass until a fault ends"
    BEFORE_FAULT = "waits for the place of the next fault"
    RECOVERING = "waits until it has settled"


class PlannedRun(PlainRun):
    """The run of a plan. It adds the places that it meets to ``places``."""

    def __init__(self, rules: Rules, properties: Sequence[Property], plan: Plan, scale: Scale, places: Places) -> None:
        super().__init__(rules, properties, plan.seeds, plan.order)
        self.plan = plan
        self.is_unrecovered = False
        self.places = PlaceCounter(places)
        self._scale = scale
        self._waiting = [*plan.faults]
        self._attempts = 0
        self._lasting: list[_Lasting] = []
        self._armed: list[tuple[int, ...]] = []
        """The links that stall with their next message."""
        self._just_ended: list[int] = []
        self._woken = 0

    def perform(self, max_steps: int) -> None:
        """Go on until a violation, or until the plan is done."""
        while not self.violations and not self.is_over and len(self.choices) < max_steps:
            if self.now > self._woken:
                self._note_waking()
            elif not self._end_faults() and not self.take_step() and not self._wait():
                return

    @property
    def _stage(self) -> _Stage:
        brief = self.plan.brief
        if self._just_ended:
            return _Stage.AFTER_END
        if brief and self.first_leader is not None and len(self.choices) > self.first_leader + brief:
            return _Stage.CUT_SHORT
        if self._lasting:
            return _Stage.DURING_FAULT
        return _Stage.BEFORE_FAULT if self._waiting else _Stage.RECOVERING

    def _wait(self) -> bool:
        """Nothing is due. Let something happen, and return whether the run goes on."""
        match self._stage:
            case _Stage.AFTER_END:
                self._reach([END], self._just_ended.pop(), [])
            case _Stage.CUT_SHORT:
                return False
            case _Stage.DURING_FAULT:
                first = min(self._lasting, key=lambda one: one.end)
                if not self.pass_time(first.end):  # time does not pass if nothing waits for it
                    first.end = self.now
            case _Stage.BEFORE_FAULT:
                self._await_place()
            case _Stage.RECOVERING:
                return self._await_recovery()
        return True

    def _await_place(self) -> None:
        fault = self._waiting[0]
        failover = self._scale.failover
        end = self.last_fault + max(_FAILOVERS_FOR_PLACE * failover, self.plan.linger)
        is_expected = self.plan.linger or fault.place in (SEND, WAKING) or self.places.is_recent(fault.place)
        if not is_expected and self.leaders and self.is_settled(failover):
            self._postpone()
        elif not self.pass_time(end):
            self._strike(self._random.randrange(self.system.n), [], may_retry=False)

    def _await_recovery(self) -> bool:
        failover = self._scale.failover
        if self.is_settled(failover):
            return self.pass_time(self.plan.linger)
        if self.is_recovered():
            return self.pass_time(self.last_change + failover)

        patience = _FAILOVERS_FOR_RECOVERY * failover
        promised = max(self.last_fault, self.last_recovered) + (self.system.recovery_within or NEVER)
        end = min(promised, self.last_fault + self.plan.linger + patience)
        if self.pass_time(NEVER if self._limit is not None and self.gaps.since is not None else end):
            return True
        self.is_unrecovered = True
        return False

    # Places

    def _on_step(self, before: TimedState, after: TimedState, event: ActorEvent, sent: Sent) -> None:
        if after.leader != before.leader or after.term != before.term:
            self.places.note_change()
        if after.leader == after.me and before.leader != after.me:
            self.places.note_election()
            for one in self._lasting:
                if one.fault.until is Until.SUCCESSOR and after.me not in one.leaders:
                    one.end = min(one.end, self.now + one.fault.length)
        if self._armed and sent and not self.violations:
            self._stall_links()
        if not self._waiting and self.plan.brief:
            return

        is_message = isinstance(event.payload, InternedMessage)
        cause = event.payload.value.label if isinstance(event.payload, InternedMessage) else after.cause
        labels = tuple([message.value.label for _, message in sent])
        targets = [target for target, _ in sent]
        places: list[Hashable] = [(_role(before), event.kind, _kinds((cause,)), _role(after), _kinds(labels))]
        if self.places.has_election:
            places.append(ELECTED)
        if targets:
            places.append(SEND)
            if not set(targets).isdisjoint(self.leaders):
                places.append(TO_LEADER)
        self._reach(places, after.me, targets or [event.sender] * is_message)

    def _note_waking(self) -> None:
        self._woken = self.now
        ending = [one for one in self._lasting if one.fault.until is Until.WAKING]
        if not ending and not (self._waiting and self._waiting[0].place == WAKING):
            return  # a step that is only looked at may cost a new process
        followers = [k for k in self.system.Node if k not in self.leaders]
        if (node := next(filter(self._is_about_to_send, followers), None)) is not None:
            for one in ending:
                one.end = self.now
            self._reach([WAKING], node, [k for k in followers if k != node])

    def _reach(self, places: Sequence[Hashable], process: int, peers: list[int]) -> None:
        for place in places:
            self.places.reach(place, self.now)
        fault = self._waiting[0] if self._waiting else None
        if fault is not None and fault.place in places and self.places.count(fault.place) >= fault.occurrence:
            self._strike(process, self.leaders if fault.place == TO_LEADER else peers)
            while self._waiting and not self._waiting[0].occurrence and not self.violations and not self.is_over:
                self._strike(process, peers)

    def _postpone(self) -> None:
        self._waiting[0] = self._waiting[0]._replace(place=SEND, occurrence=self.places.count(SEND) + 1)

    # Faults

    def _strike(self, process: int, peers: list[int], may_retry: bool = True) -> None:
        if self.violations:
            return
        fault = self._waiting[0]
        random = Random(fault.pick)
        victim = random.choice(self.leaders) if fault.victim is Victim.LEADER and self.leaders else process
        n = self.system.n
        others = [k for k in self.system.Member if k != victim and (k >= n or victim >= n or len(self.locals) == n)]
        peer = random.choice((peers if victim == process else None) or others or [victim])
        if fault.peer is not None:
            peer = [k for k in self.system.Node if k != victim][fault.peer]
        if fault.victim is Victim.PEER:
            victim, peer = peer, victim

        rule = self.rules.by_name[fault.rule]
        leaders = self.leaders
        values: tuple[int, ...] | None = victim, peer
        if rule.name == STALL:
            self._armed.append((victim, peer))
            self._stall_links()
        else:
            taken = (one for one in self._candidates(rule, victim, peer, random) if self.take_fault(rule, one))
            values = next(taken, None)
        self._attempts += 1
        if values is None and may_retry and self._attempts < _ATTEMPTS:
            self._postpone()
            return

        del self._waiting[0]
        self._attempts = 0
        if values is not None:
            self.places.note_fault(rule.name)
            self._plan_end(fault, values, leaders, min(victim, peer) if victim >= n else victim)

    def _stall_links(self) -> None:
        """The model stalls only a link that has a message. To the nodes, that is as if it had stalled earlier."""
        self._armed = [link for link in self._armed if not self.take_fault(self.rules.by_name[STALL], link)]

    def _candidates(self, rule: Rule, victim: int, peer: int, random: Random) -> Iterable[tuple[int, ...]]:
        """Return arguments of a fault, beginning with those that name the victim and its peer."""
        system = self.system
        if rule.name == "partition":
            node = victim if victim < system.n else peer
            others = [k for k in system.Node if k != node]
            side = {node, *random.sample(others, random.randrange(max(system.n // 2, 1)))}
            apart = sum(1 << k for k in system.Node if (k in side) != (system.n - 1 in side))
            return [(apart,)] if apart else []

        ranges = [system.Member] * 2 if rule.network else [one.type.values() for one in rule.parameters]
        candidates = [*product(*ranges)]
        random.shuffle(candidates)
        pair = victim, peer
        candidates.sort(key=lambda one: (one != pair[: len(one)], not set(one) <= {*pair}, victim not in one))
        return [(target, source, 0) for source, target in candidates] if rule.network else candidates

    def _plan_end(self, fault: Fault, values: tuple[int, ...], leaders: list[int], victim: int) -> None:
        rule = self.rules.by_name.get(end_of(fault.rule) or "")
        if rule is None or fault.until is Until.NEVER:
            return
        if fault.rule == STALL:  # the node that waits
            victim = next(k for k in (*leaders, *values[::-1], victim) if k in (*values, victim) and k < self.system.n)

        length = fault.length
        if fault.until in (Until.SUCCESSOR, Until.WAKING):
            length = max(_FAILOVERS_FOR_SUCCESSOR * self._scale.failover, self.plan.patience)
        elif fault.until is Until.DEADLINE:
            length = (self._time_to_deadline(victim, fault.pick) - 1) * max(1000 - fault.length, 0) // 1000
        if fault.rule in (STALL, "pause"):
            length = min(length, self.system.longest_stall or NEVER)
        self._lasting.append(_Lasting(fault, rule, values[: len(rule.parameters)], victim, leaders, self.now + length))

    def _time_to_deadline(self, node: int, pick: int) -> int:
        """Return when one of its next timers expires, or its clock makes it act, if it hears nothing until then."""
        local = self.locals[node]
        limit = self.now + _FAILOVERS_FOR_SUCCESSOR * self._scale.failover
        times = sorted(local.deadlines.values())[:3]
        if local.life.advance and local.is_running and node in self._clocked:
            times.append(self.behavior.next_wake([local], min([limit, *times])))
        times = [time for time in times if self.now < time <= limit] or [limit]
        return times[pick % len(times)] - self.now

    def _end_faults(self) -> bool:
        for one in self._lasting:
            if one.end <= self.now:
                self._lasting.remove(one)
                if one.fault.rule == STALL and one.values in self._armed:
                    self._armed.remove(one.values)
                elif self.take_fault(one.rule, one.values):
                    self.places.note_change()
                    self._just_ended.append(one.victim)
                return True
        return False


def end_of(fault: str) -> str | None:
    """Return the name of the step that ends a fault; None if it does not last, as a loss."""
    return "restart" + fault.removeprefix("crash") if fault.startswith("crash") else _ENDS.get(fault)


def _role(local: TimedState) -> int:
    """Return 0 if a process follows nobody, 1 if it follows another, and 2 if it leads."""
    return 0 if local.leader is None else 1 + (local.leader == local.me)


@lru_cache(4096)
def _kinds(labels: tuple[Hashable, ...]) -> tuple[str, ...]:
    """Return labels or the names of timers, without their numbers and repetitions."""
    return tuple(sorted({re.sub(r"\d+", "", label) for label in labels if isinstance(label, str)}))
