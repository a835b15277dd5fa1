"""Takes the run of a schedule on the tables, with exact times. Start with ``Simulation.run``.

Each timer and each link has a *deadline*: the time of its next step, its rank in that instant, and its slot, packed
into one number. So the least of them names the next step. The rules of time are those of
``semantics/interpreter/clocked_steps.py``.
"""

from collections import deque
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from itertools import chain, repeat

from conclave.base.work import TABLE_STEP, spend
from conclave.engines.tables.tables import NO_DEADLINE, Environment, Event, Letter, Local, NodeTables, Outcome, Running
from conclave.language.timeouts.timing import timing_of
from conclave.refuting.table_runs.loops import LoopFinder
from conclave.refuting.table_runs.observations import Observation, Observations
from conclave.refuting.table_runs.schedules import RANKS, RELEASE, STALL, Choice, Fault, Schedule

_SLOT_BITS = 9
_SLOTS = (1 << _SLOT_BITS) - 1
_TIME = _SLOT_BITS + 8
"""The bits of a deadline below its time."""
_NEVER = 1 << 62
_LAST = RANKS + 1
"""The rank of a stall, which may begin only if time can then pass."""
_FLOOD = 100
"""So many messages in one link end a run."""
_NEW_ENTRIES = 100
"""A run ends when it has filled so many. If numbers grow, one run would else take the work of all."""
_WITHOUT_EXPIRY = 20
_COST_OF_A_RUN = 25
"""For its schedule and its first state, in steps."""


class Ending(Enum):
    OPEN = auto()
    FLOOD = auto()
    BAD_STATE = auto()
    MODEL_ERROR = auto()
    LOOP = auto()
    """Also for a run that has no further step."""
    GROWING_LOOP = auto()


type Taken = tuple[int, int, Outcome | None, Observation]
"""A step: its time, its slot or -1 for a fault, its outcome or None if that link stalls, and the state before it."""


@dataclass
class TableRun:
    """first, last: the local states in which it begins, and the state in which it ends.

    loop_start, loop_end: places among the steps. The run goes on for further rounds if numbers grow.
    longest_queue: the most messages that one link has held.
    noticed: by the place of a fault, what it has done to the timers of the other processes.
    """

    schedule: Schedule
    first: Sequence[Local]
    steps: list[Taken]
    last: Observation
    ending: Ending = Ending.OPEN
    loop_start: int = 0
    loop_end: int = 0
    faults: int = 0
    stalls: int = 0
    longest_queue: int = 1
    noticed: dict[int, list[Outcome]] = field(default_factory=dict)

    @property
    def has_loop(self) -> bool:
        return self.ending in (Ending.LOOP, Ending.GROWING_LOOP)


class Simulation:
    """Takes one run at a time. ``starts``: the parts of some initial states."""

    def __init__(
        self, tables: NodeTables, observations: Observations, starts: Sequence[tuple[list[Local], Environment]]
    ) -> None:
        layout = tables.layout
        timing = timing_of(tables.model)
        self._tables = tables
        self._observations = observations
        self._starts = starts
        self._latency = timing.latency
        self._longest_stall = timing.longest_stall
        self._patience = max(timing.longest_stall, *timing.waits.values(), 1)
        """The longest wait of a step without a deadline."""
        self._longest_instant = _FLOOD + 10 * len(layout.links)
        """More steps without a tick are taken for a run in which time stops."""
        self._first_link = len(layout.timers)
        self._first_process = self._first_link + len(layout.links)
        self._takers = [*(action.process for action in layout.timers), *(link.target for link in layout.links)]
        self._ties = {k for k, action in enumerate(layout.timers) if action.timer and action.timer.timeout.can_tie}
        self._plain_rules = {k for k, action in enumerate(layout.timers) if action.timer is None}
        ends = [link[1:] for link in layout.links]
        self._same_ends = [[self._first_link + k for k, other in enumerate(ends) if other == own] for own in ends]
        self._loops = LoopFinder(tables)

    def run(self, schedule: Schedule, watched: int, seeks_loop: bool, max_steps: int = _NEVER) -> TableRun:
        """Take steps until one of the ``watched`` invariants fails, a loop closes, or the patience ends."""
        self._begin(schedule)
        run = self._run
        self._take_steps(watched, seeks_loop, min(max_steps, schedule.calm + schedule.patience))
        spend(TABLE_STEP, _COST_OF_A_RUN + len(run.steps))
        return run

    def _begin(self, schedule: Schedule) -> None:
        first, self._environment = self._starts[schedule.start % len(self._starts)]
        slots = self._first_process
        self._now = 0
        self._last_change = 0
        """The steps after which the properties have last seen a change."""
        self._locals = [*first]
        self._choices: list[Iterator[Choice]] = [*map(chain, schedule.early, map(repeat, schedule.late))]
        self._deadlines = [_NEVER] * slots
        self._since = [0] * slots
        """When each timer has started."""
        self._expired: dict[int, int] = {}
        """When each timer that can tie has last expired."""
        self._queues: list[deque[tuple[Letter, int, int]]] = [deque() for _ in range(slots)]
        """Each message with the time of its sending, and its deadline."""
        self._stalling: set[int] = set()
        """The links whose first message is left to become overdue."""
        self._held: dict[int, int] = {}
        """For each link that stalls, the deadline of its first message."""
        self._faults = [*reversed(schedule.faults)]
        self._run = TableRun(schedule, first, [], self._observations.observe(first, self._environment))
        for local in first:
            self._start_timers(local.running)
        self._loops.reset(schedule.rounds)

    def _take_steps(self, watched: int, seeks_loop: bool, max_steps: int) -> None:
        """All runs spend their time here, so this method takes the common steps itself."""
        run = self._run
        steps = run.steps
        deadlines = self._deadlines
        faults = self._faults
        first_link = self._first_link
        is_calm = False
        last_expiry = instant_began = 0
        max_entries = self._tables.entry_count + _NEW_ENTRIES
        while not run.last.broken & watched:
            if run.ending is not Ending.OPEN or len(steps) >= max_steps:
                return
            deadline = min(deadlines)
            if faults and (faults[-1].step <= len(steps) or deadline == _NEVER) and self._strike(deadline):
                continue
            if deadline == _NEVER:
                run.ending = Ending.LOOP
                run.loop_start = run.loop_end = len(steps)
                return
            slot = deadline & _SLOTS

            if deadline >> _TIME > self._now:
                if not is_calm and len(steps) >= run.schedule.calm:
                    is_calm = True
                    if not run.schedule.wanders:
                        self._choices[:] = map(repeat, run.schedule.late)
                # Comparing states is slow, and most loops have a timeout.
                is_checked = (
                    seeks_loop and is_calm and (slot < first_link or len(steps) > last_expiry + _WITHOUT_EXPIRY)
                )
                if is_checked and not (faults or self._held or self._stalling) and self._closes_loop():
                    return
                instant_began = len(steps)
                if slot not in self._plain_rules or self._can_time_pass():
                    self._now = deadline >> _TIME
            elif len(steps) > instant_began + self._longest_instant:
                run.ending = Ending.FLOOD
                return

            event: Event
            if slot < first_link:
                event = self._tables.layout.timers[slot]
                deadlines[slot] = _NEVER
                last_expiry = len(steps)
                if slot in self._ties:
                    self._expired[slot] = self._now
            elif slot in self._stalling:
                self._stall(slot)
                continue
            else:
                queue = self._queues[slot]
                event = queue.popleft()[0]
                if slot in self._held:
                    self._release(slot)
                deadlines[slot] = queue[0][2] if queue else _NEVER

            local = self._locals[self._takers[slot]]
            if not (outcomes := local.entries.get(event)):
                outcomes = self._tables.outcomes(local, event, self._environment)
                if self._tables.entry_count > max_entries:
                    max_steps = 0
            self._apply(slot, outcomes[0] if len(outcomes) == 1 else self._choose(local.process, outcomes))
        run.ending = Ending.BAD_STATE

    def _choose(self, process: int, outcomes: Sequence[Outcome]) -> Outcome:
        part, _ = next(self._choices[self._first_process + process])
        return outcomes[min(int(part * len(outcomes)), len(outcomes) - 1)]

    def _apply(self, slot: int, outcome: Outcome) -> None:
        run = self._run
        step, local, stopped, started, sent, environment, error = outcome
        if step is not None:
            run.steps.append((self._now, slot, outcome, run.last))
        if error is not None:
            run.ending = Ending.MODEL_ERROR
            return
        for timer in stopped:
            self._deadlines[timer] = _NEVER
        if started:
            self._start_timers(started)
        before = self._locals[local.process]
        self._locals[local.process] = local
        if environment is not None:
            self._enter(environment, local.process)
        if sent:
            self._send(sent)
        views = self._observations.views
        if environment is not None or (local is not before and views[local] != views[before]):
            run.last = self._observations.observe(self._locals, self._environment)
            self._last_change = len(run.steps)

    def _start_timers(self, started: Running) -> None:
        now = self._now
        for timer, (shortest, longest) in started:
            part, rank = next(self._choices[timer])
            length = shortest + round(
                part * ((self._patience if longest == NO_DEADLINE.longest else longest) - shortest)
            )
            self._deadlines[timer] = (now + length << _TIME) + (rank << _SLOT_BITS) + timer
            self._since[timer] = now

    def _send(self, sent: Sequence[Letter]) -> None:
        now = self._now
        is_open = self._environment.is_open
        for letter in sent:
            if not is_open[letter.link]:
                continue
            slot = self._first_link + letter.link
            part, rank = next(self._choices[slot])
            deadline = (now + round(part * self._latency) << _TIME) + (rank << _SLOT_BITS) + slot
            queue = self._queues[slot]
            queue.append((letter, now, deadline))
            if len(queue) == 1:
                self._deadlines[slot] = self._held.get(slot, deadline)
            elif len(queue) > self._run.longest_queue:
                self._run.longest_queue = len(queue)
                if len(queue) > _FLOOD:
                    self._run.ending = Ending.FLOOD

    def _can_time_pass(self) -> bool:
        """The model has a tick only while something waits for it, which a plain rule does not."""
        return any(due < _NEVER for slot, due in enumerate(self._deadlines) if slot not in self._plain_rules)

    def _closes_loop(self) -> bool:
        now = self._now
        run = self._run
        running = [due for due in self._deadlines[: self._first_link] if due < _NEVER]
        in_transit = [item for queue in self._queues[self._first_link :] for item in queue]
        waited = [now - self._since[due & _SLOTS] for due in running]
        ages = [now - sent for _, sent, _ in in_transit]
        recent = sorted((slot, now - time) for slot, time in self._expired.items() if now - time <= self._latency)
        clocks: tuple[Hashable, ...] = *waited, *ages, *recent
        parts: tuple[Local | Letter, ...] = *self._locals, *(letter for letter, _, _ in in_transit)

        if run.schedule.wanders:
            loop = self._loops.visit_at_random(len(run.steps), clocks, parts, self._last_change)
        else:  # the deadlines are no part of the model's state, but a loop that keeps them is fair
            base = now << _TIME
            deadlines = [due - base for due in (*running, *(due for _, _, due in in_transit))]
            loop = self._loops.visit(len(run.steps), (*clocks, *deadlines), parts)
        if loop is not None:
            run.loop_start, run.loop_end, grows = loop
            run.ending = Ending.GROWING_LOOP if grows else Ending.LOOP
        return loop is not None

    # The faults.

    def _strike(self, deadline: int) -> bool:
        """Try the next fault before the step with this deadline. Return False if it has to wait for that step."""
        fault = self._faults[-1]
        if fault.kind == STALL:
            return self._choose_link(fault, deadline)
        if fault.kind == RELEASE and self._stalling:
            return False
        self._faults.pop()
        wait = round(fault.part * max((deadline >> _TIME) - self._now, 0)) if self._can_time_pass() else 0
        if fault.kind == RELEASE:
            for slot in self._held:
                self._hold(slot, self._now + wait, 0)
            return True

        leaders = self._observations.leaders(self._run.last) if fault.prefers_leader else ()
        actions = [action for action in self._tables.layout.faults if action.rule.name == fault.kind]
        first = fault.pick % len(actions)
        for action in sorted([*actions[first:], *actions[:first]], key=lambda action: action.process not in leaders):
            if outcomes := self._tables.outcomes(self._locals[action.process], action, self._environment):
                self._now += wait
                self._run.faults += 1
                self._apply(-1, outcomes[fault.pick // len(actions) % len(outcomes)])
                break
        return True

    def _enter(self, environment: Environment, struck: int) -> None:
        """Empty the links to a process that is down, and let the others notice the change."""
        self._environment = environment
        for slot in range(self._first_link, self._first_process):
            if not environment.is_up[self._takers[slot]]:
                self._queues[slot].clear()
                self._deadlines[slot] = _NEVER
                self._stalling.discard(slot)
                self._held.pop(slot, None)
        others = [local for local in self._locals if local.process != struck]
        noticed = [self._tables.outcomes(local, None, environment)[0] for local in others]
        self._run.noticed[len(self._run.steps) - 1] = noticed
        for outcome in noticed:
            self._apply(-1, outcome)

    def _choose_link(self, fault: Fault, deadline: int) -> bool:
        busy = [slot for slot in range(self._first_link, self._first_process) if self._queues[slot]]
        links = [slot for slot in busy if slot not in self._held and slot not in self._stalling]
        if not links and deadline != _NEVER:
            return False
        self._faults.pop()
        if links:
            leaders = self._observations.leaders(self._run.last) if fault.prefers_leader else ()
            sources = self._tables.layout.links
            links = [slot for slot in links if sources[slot - self._first_link].source in leaders] or links
            slot = links[fault.pick % len(links)]
            self._stalling.add(slot)
            overdue = max(self._queues[slot][0][1] + self._latency, self._now)
            self._deadlines[slot] = (overdue << _TIME) + (_LAST << _SLOT_BITS) + slot
        return True

    def _stall(self, slot: int) -> None:
        """A stall holds up all networks between the ends of its link."""
        run = self._run
        run.steps.append((self._now, slot, None, run.last))
        run.faults += 1
        run.stalls += 1
        for same in self._same_ends[slot - self._first_link]:
            self._stalling.discard(same)
            self._hold(same, self._now + self._longest_stall, next(self._choices[same]).rank)

    def _release(self, slot: int) -> None:
        """A receipt ends the stall. The other networks then deliver what is overdue."""
        for same in self._same_ends[slot - self._first_link]:
            self._held.pop(same, None)
            self._deadlines[same] = self._queues[same][0][2] if self._queues[same] else _NEVER

    def _hold(self, slot: int, until: int, rank: int) -> None:
        self._held[slot] = (until << _TIME) + (rank << _SLOT_BITS) + slot
        if self._queues[slot]:
            self._deadlines[slot] = self._held[slot]
