"""A run of executable nodes as a plain loop: it knows when each process is next due, and jumps there.

The steps of processes are those of ``NodeBehavior``. Faults and properties are the model's own methods, called on the
plain lists of an ``EventQueue``. Only the order of time is stated here a second time, and a replay tests it.
"""

from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Disabled, ModelFault
from conclave.language.model import Rule, RuleAction, State
from conclave.language.network import FIFO
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope
from conclave.specs.election import goals_of_recovery
from conclave.systems.actors.local import EventOutcomes
from conclave.systems.actors.process import ActorEvent, EventKind, InternedMessage
from conclave.systems.executables.live.binding import LINK_CAPACITY
from conclave.systems.executables.live.states import NEVER, TimedState
from conclave.systems.programs.leaderless import LEADER_WITHIN
from conclave.systems.programs.live.binding import ALARM
from conclave.systems.programs.live.run import Choice, Gaps, Rules
from conclave.systems.programs.machine.packets import Alarm

Sent = Sequence[tuple[int, InternedMessage]]
"""The messages of a step, with their targets."""

_OWN = -1
"""In place of a sender: the start or the timeout of a process."""
_STEPS_TO_SETTLE = 2
_PRIORITIES = (1, 30, 1000)


class PlainRun:
    """A run from a state, which grows by ``take_step``, ``pass_time`` and ``take_fault``.

    seeds: for the start of each process. They decide its latencies and timeouts, and ``order`` decides between the
        steps of one instant.
    """

    link_capacity = LINK_CAPACITY

    def __init__(
        self, rules: Rules, properties: Sequence[Property], seeds: Sequence[int], order: int, state: State | None = None
    ) -> None:
        self.rules = rules
        self.choices: list[tuple[str, tuple[Any, ...]]] = []
        self.violations: dict[str, int] = {}
        self.is_over = False
        self.leaders: list[int] = []
        self.first_leader: int | None = None
        """The number of steps after which some node first leads."""
        self.gaps = Gaps()
        self.has_followers = False
        """Whether some node has named another as its leader. The holder of a lock is not followed."""
        self.last_fault = 0
        self.last_recovered = 0
        """The end of the last stretch of time in which it ``is_recovered``."""
        self.closest_call: int | None = None
        """The shortest time from the end of one live node's lead to another's lead in the same term."""
        self.sent = 0

        queue = rules.queues.new_queue(rules.urgent)
        queue.load(rules.initial if state is None else state)
        system: Any = queue.system
        self.system = system
        self.behavior = system._constants.behavior
        self.now: int = system._clock
        self.locals: list[TimedState] = [system._local(i) for i in system.Member]
        self.links = [[system._in_transit(j, i) for j in system.Member] for i in system.Member]
        """The messages in transit, by target and source."""
        self._cached = [vars(system)[name] for name in queue.steady]
        vars(system).update(_local=self.locals.__getitem__, _apply=self._apply, disconnect=self._disconnect, net=self)
        vars(system).update(_transmit=self._transmit, _in_transit=self._in_transit)
        vars(system).update(announces=lambda: self.has_followers and system._constants.announces)

        self._seeds = seeds
        self._random = Random(order)
        levels = self._random.choice((_PRIORITIES, _PRIORITIES, (1,)))
        self._priorities = [self._random.choices(levels, k=len(self.locals) + 1) for _ in self.locals]
        self._is_fifo = system.order is FIFO
        self._limit = system._constants.leader_within if any(p.name == LEADER_WITHIN for p in properties) else None
        invariants = [prop for prop in properties if prop.scope is Scope.ALWAYS and prop.name != LEADER_WITHIN]
        self._invariants = invariants
        self._own_invariants = [prop for prop in invariants if not rules.is_of_leaders(prop)]
        self._ceased: dict[int, tuple[int, int]] = {}
        self._advances = 0.0
        self._is_recovered: bool | None = None
        self._note_fault()

    @property
    def work(self) -> int:
        """About the events that the nodes have got, whether or not a process was needed for them."""
        return len(self.choices) + int(self._advances)

    @property
    def is_quiescent(self) -> bool:
        return not self._clocked and min(self._due) == NEVER

    def recorded(self, steps: int | None = None) -> list[Choice]:
        return [Choice(*choice) for choice in self.choices[:steps]]

    # Steps

    def take_step(self) -> bool:
        """Take one of the steps that are due now, and return whether there is one."""
        now = self.now
        if self._clocked and self.behavior.next_wake([self.locals[i] for i in self._clocked], now) <= now:
            waking = next(i for i in self._clocked if self.locals[i].wakes_at <= now)
            self._take(waking, _OWN, None)
            return True
        if min(self._due) > now:
            return False

        steps = [step for i, due in enumerate(self._due) if due <= now for step in self._steps_due(i)]
        if len(steps) > 1:
            steps = self._random.choices(steps, [self._priorities[i][sender] for i, sender, _ in steps])
        self._take(*steps[0])
        return True

    def _steps_due(self, i: int) -> Iterator[tuple[int, int, InternedMessage | None]]:
        local = self.locals[i]
        if not local.is_running or self._has_overslept(i):
            yield i, _OWN, None
            return
        if local.alarm <= self.now:
            yield i, _OWN, None
        for sender, link in enumerate(self.links[i]):
            if link and self._is_flowing[i][sender]:
                heads = link[:1] if self._is_fifo else link
                yield from ((i, sender, message) for message in heads if message.value.due <= self.now)

    def _has_overslept(self, i: int) -> bool:
        return bool(self.locals[i].life.advance and self.system._paused_at[i])

    def _take(self, i: int, sender: int, message: InternedMessage | None) -> None:
        system = self.system
        before = self.locals[i]
        environment = system._environment(i)
        if message is not None:
            link = self.links[i][sender]
            self.choices.append(("on_message", (i, sender, self._position(link, message), 0)))
            link.remove(message)
            event = ActorEvent(EventKind.MESSAGE, message, sender, environment, self.now)
        elif before.is_running:
            self.choices.append(("on_timeout", (i, ALARM, 0)))
            event = self._timeout(i)
        else:
            self.choices.append(("on_start", (i, self._seeds[i])))
            event = ActorEvent(EventKind.START, None, 0, environment, self.now, self._seeds[i])

        step = self.behavior.step(before, event)
        try:
            self._apply(i, step)
        except (Disabled, ModelFault) as problem:
            self._end(problem)
            return
        if environment and i < system.n:
            system._paused_at[i] = 0
        after = self.locals[i]
        if environment or not before.is_running:
            self._find_clocked()
        self._find_due(i)

        self._steps_since_change[i] += 1
        if after.leader != before.leader or after.term != before.term:
            self._note_leaders(i, before)
        elif after.view is not before.view:
            self._check(self._own_invariants)
        self._on_step(before, after, event, step.outcomes[0].sent)

    def _timeout(self, i: int) -> ActorEvent:
        return ActorEvent(EventKind.TIMEOUT, Alarm.wait, 0, self.system._environment(i), self.now)

    def _is_about_to_send(self, i: int) -> bool:
        """Return whether a timeout of a process is due, in which it would send."""
        local = self.locals[i]
        is_due = self._is_active[i] and local.is_running and min(local.alarm, local.wakes_at) <= self.now
        return is_due and bool(self.behavior.step(local, self._timeout(i)).outcomes[0].sent)

    def _on_step(self, before: TimedState, after: TimedState, event: ActorEvent, sent: Sent) -> None:
        """Called after each step of a process."""

    def _position(self, link: Sequence[InternedMessage], message: InternedMessage) -> int:
        return 0 if self._is_fifo else sorted(link, key=lambda one: repr(one.value)).index(message)

    def _apply(self, i: int, step: EventOutcomes) -> None:
        outcome: Any = step.outcomes[0]
        if outcome.failure is not None:
            raise outcome.failure
        if outcome.after is None:
            raise Disabled
        self.locals[i] = outcome.after
        self.sent += len(outcome.sent)
        self.system._send_all(i, outcome.sent)

    def _in_transit(self, source: int, target: int) -> list[InternedMessage]:
        return [*self.links[target][source]]

    def _transmit(self, source: int, target: int, message: InternedMessage) -> None:
        if not self.system.gets_through(source, target):
            return
        link = self.links[target][source]
        if len(link) == self.link_capacity:
            raise Disabled
        link.append(message)
        if self._is_flowing[target][source] and (len(link) == 1 or not self._is_fifo):
            self._due[target] = min(self._due[target], message.value.due)

    def _end(self, problem: Exception) -> None:
        """A step that fails is a model error. One that is disabled, as by a full link, only ends the run."""
        self.is_over = True
        if isinstance(problem, ModelFault):
            self.violations[NO_MODEL_ERROR.name] = len(self.choices)
        else:
            self.choices.pop()

    # Time

    def pass_time(self, until: int) -> bool:
        """Let time pass until a step is due, or at most until then. Return whether the model lets it."""
        check_deadlines()
        limit = self._limit
        late = NEVER if limit is None or self.gaps.since is None else self.gaps.since + limit + 1
        if self.is_quiescent and late == NEVER and not self.system._does_fault_last():
            return False
        later = min(until, late, NEVER - 1, *self._due)
        if self._clocked:
            clocked = [self.locals[i] for i in self._clocked]
            later = min(later, self.behavior.next_wake(clocked, later))
            self._advances += sum((later - self.now) / local.life.advance for local in clocked)
        if later <= self.now:
            return False

        if self.is_recovered():
            self.last_recovered = later
        self.choices.append((self.rules.tick.name, (later - self.now,)))
        self.now = self.system._clock = later
        if later == late:
            self.violations[LEADER_WITHIN] = len(self.choices)
        return True

    def _find_due(self, i: int) -> None:
        due = NEVER
        if self._is_active[i]:
            local = self.locals[i]
            due = local.alarm if local.is_running and not self._has_overslept(i) else self.now
            for link, is_flowing in zip(self.links[i], self._is_flowing[i], strict=True):
                if link and is_flowing:
                    due = min(due, link[0].value.due if self._is_fifo else min(one.value.due for one in link))
        self._due[i] = due

    def _find_clocked(self) -> None:
        asking = (i for i, local in enumerate(self.locals) if local.life.advance and local.is_running)
        self._clocked = [i for i in asking if self._is_active[i] and not self._has_overslept(i)]

    # Faults

    def take_fault(self, rule: Rule, values: tuple[int, ...]) -> bool:
        """Take a fault, or a step that ends one, if it is enabled. Return whether it was."""
        variables = vars(self.system)
        budgets = {name: variables[name] for name in self.system.variables if name.endswith("_left")}
        if rule.counter is not None and not budgets[rule.counter]:
            return False
        self._forget_answers()
        try:
            if rule.network is None:
                assert rule.function is not None
                rule.function(self.system, *values)
            else:
                self._take_link_fault(rule, *values)
        except Disabled:
            variables.update(budgets)
            return False
        except ModelFault as problem:  # in a restart
            self.choices.append((rule.name, values))
            self._end(problem)
            return True

        if rule.counter is not None:
            variables[rule.counter] = budgets[rule.counter] - 1
        self.choices.append((rule.name, values))
        self._on_fault(rule.name)
        self._note_fault()
        return True

    def _on_fault(self, name: str) -> None:
        """Called when a fault has struck or ended, before the run notes what that changes."""

    def _take_link_fault(self, rule: Rule, target: int, source: int, position: int) -> None:
        link = self.links[target][source]
        name = "losses" if rule.action is RuleAction.LOSE else "duplicates"
        variables = vars(self.system)
        is_counted = getattr(self.system, name) > 0
        if not 0 < len(link) < self.link_capacity or (is_counted and not variables[f"net_{name}_left"]):
            raise Disabled
        if is_counted:
            variables[f"net_{name}_left"] -= 1
        place = next(k for k, message in enumerate(link) if self._position(link, message) == position)
        link[place : place + 1] = [link[place]] * (0 if rule.action is RuleAction.LOSE else 2)

    def count(self, source: int, target: int) -> int:
        """The model's methods ask this of its network."""
        return len(self.links[target][source])

    def _disconnect(self, node: int, source: int | None = None) -> None:
        for link in self.links[node] if source is None else [self.links[node][source]]:
            link.clear()

    def _forget_answers(self) -> None:
        for cached in self._cached:
            cached.cache_clear()

    def _note_fault(self) -> None:
        system = self.system
        self._forget_answers()
        self.last_fault = self.now
        self._is_active = [*map(system._is_active, system.Member)]
        stalls = system._stall_ends
        self._is_flowing = [[self._is_active[i] and not stalls[j][i] for j in system.Member] for i in system.Member]
        self._due = [NEVER] * len(self.locals)
        self._find_clocked()
        for i in system.Member:
            self._find_due(i)
        self._note_leaders(None, None)

    # Leaders and properties

    def _note_leaders(self, i: int | None, before: TimedState | None) -> None:
        """Follow a change of the leader or the term of process ``i``, or else a fault."""
        earlier = self.leaders
        self.leaders = [k for k, local in enumerate(self.locals) if local.leader == k]
        self.has_followers |= any(local.leader not in (None, local.me) for local in self.locals)
        if is_first := bool(self.leaders) and self.first_leader is None:
            self.first_leader = len(self.choices)
        self.gaps.note(self.system, self.leaders, self.now, len(self.choices), follows_fault=i is None)
        self._is_recovered = None
        if i is not None and before is not None and before.leader == i:
            self._ceased[i] = before.term, self.now
        for leader in self.leaders:
            if leader == i or leader not in earlier:
                self._note_handover(leader)
        if i is None or is_first or self.has_followers:  # the holders of a lock may take turns for ever
            self._steps_since_change = [0] * len(self.locals)
            self.last_change = self.now
        self._check(self._invariants)

    def _note_handover(self, leader: int) -> None:
        ceased = {node: end for node, end in self._ceased.items() if node not in self.leaders}
        for node in self.leaders:
            if node != leader and not self.system.is_leader(node):  # it has only now read its clock
                ceased[node] = self.locals[node].term, self.now
        for term, time in ceased.values():
            if term == self.locals[leader].term:
                self.closest_call = min(self.now - time, NEVER if self.closest_call is None else self.closest_call)

    def _check(self, invariants: Sequence[Property]) -> None:
        for prop in invariants:
            if not self.holds(prop):
                self.violations.setdefault(prop.name, len(self.choices))

    def begin_waiting(self) -> None:
        """Check no more properties, favor no process, and go on as every other run would from this state."""
        self._invariants = self._own_invariants = []
        self._limit = None
        self._random = Random(0)
        self._priorities = [[1] * len(row) for row in self._priorities]
        self._steps_since_change = [0] * len(self.locals)
        self.last_change = self.now

    def holds(self, prop: Property) -> bool:
        try:
            return bool(prop.function(self.system))
        except ModelFault:  # the replay makes a model error of it
            return False

    def is_recovered(self) -> bool:
        """Return whether one node leads, and all follow it that can hear it; or else no leader is owed."""
        if self._is_recovered is None:
            system = self.system
            self._is_recovered = goals_of_recovery(system)[1](system) or not self.is_owed_recovery()
        return self._is_recovered

    def is_owed_recovery(self) -> bool:
        return bool(self.system.can_elect() and not self.system._does_fault_last())

    def is_settled(self, rest: int) -> bool:
        """Return whether it has recovered, and stayed so for the time ``rest``, or for some steps of each node."""
        if not self.is_recovered():
            return False
        steps = (self._steps_since_change[i] for i in self.system.Node if self._is_active[i])
        return self.now >= self.last_change + rest or min(steps, default=0) >= _STEPS_TO_SETTLE
