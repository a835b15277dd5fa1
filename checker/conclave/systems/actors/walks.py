"""Random runs of all actors, which give an initial estimate of the sizes and histories for the audit.

They follow the rules of ``model.py`` with the most common faults. No verdict depends on them.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from functools import singledispatch
from random import Random

from conclave.language.network import ANY
from conclave.systems.actors.actor import overrides
from conclave.systems.actors.local import Behavior, LocalState, MoveOutcome
from conclave.systems.actors.process import ActorEvent, Clock, EventKind, InternedMessage

_FAULT_PROBABILITY = 0.04
"""Per step and kind of fault, while its budget lasts."""


@singledispatch
def random_walk(behavior: Behavior, initial: Sequence[LocalState], random: Random) -> ActorWalk:
    """Return a run by the rules of a behavior. A subclass with other rules registers its own walk."""
    return ActorWalk(behavior, initial, random)


class ActorWalk:
    """One random run."""

    def __init__(self, behavior: Behavior, initial: Sequence[LocalState], random: Random) -> None:
        self._behavior = behavior
        self._random = random
        self._states = list(initial)
        self._config = behavior.config
        self._values = values = behavior.config.values
        self._budgets = {name: values[name] for name in ("crashes", "restarts", "losses", "duplicates", "delays")}
        self._links: defaultdict[tuple[int, int], list[InternedMessage]] = defaultdict(list)
        self._ticks: dict[tuple[int, Hashable], int] = {}
        self._down: set[int] = set()
        self._speeds = [random.choice((1, 1, 6, 40)) for _ in initial]  # messages pile up before a slow actor
        self.longest = 0
        """The most messages that any link has held."""

    def steps(self, length: int = 60) -> Iterator[tuple[LocalState, MoveOutcome]]:
        """Yield each outcome with its source state."""
        for _ in range(length):
            scheduled = self._fault() or self._next_event()
            if scheduled is None:
                continue

            me, event = scheduled
            local = self._states[me]
            complete = event if event.kind is EventKind.CRASH else self._with_environment(local, event)
            if complete is None:
                return

            step = self._behavior.step(local, complete)
            is_cut = step.cuts and me < self._config.n and self._try_fault("crashes", 0.3)
            outcome = self._random.choice(step.cuts if is_cut else step.outcomes)
            if outcome.move is not None:
                yield local, outcome
            if outcome.after is None or not self._apply(outcome.after, outcome):
                return

    def allow_all_faults(self) -> None:
        """Add the faults that are costly to follow, if there are any."""

    def _with_environment(self, local: LocalState, event: ActorEvent) -> ActorEvent | None:
        """Add the time and the failure detector to an event. Return None if the run has reached its horizon."""
        now = self._behavior.time_at(local, self._ticks.get((local.me, Clock.clock), 0))
        return event._replace(unreachable=sum(1 << j for j in self._down - {local.me}), now=now)

    def _ticks_to_skip(self) -> int:
        """Return how many ticks pass at once if nothing else can happen."""
        return 1

    def _is_reliable(self, message: InternedMessage) -> bool:
        """Return whether a message is never lost, duplicated or overtaken."""
        return False

    def _try_fault(self, fault: str, probability: float = _FAULT_PROBABILITY) -> bool:
        if not self._budgets.get(fault) or self._random.random() >= probability:
            return False
        self._budgets[fault] -= 1
        return True

    def _fault(self) -> tuple[int, ActorEvent] | None:
        n = self._config.n
        up = [i for i in range(n) if i not in self._down]
        if up and self._try_fault("crashes"):
            return self._random.choice(up), ActorEvent(EventKind.CRASH)

        parties = [i for i, may_crash in enumerate(self._behavior.may_crash) if may_crash and i >= n]
        if parties and self._try_fault("party crashes"):
            return self._random.choice(parties), ActorEvent(EventKind.CRASH)
        for fault, down in (("restarts", self._down - {*parties}), ("party restarts", self._down & {*parties})):
            if down and self._try_fault(fault, 5 * _FAULT_PROBABILITY):
                self._down.remove(self._random.choice(sorted(down)))

        links = [link for link in self._links.values() if link and not self._is_reliable(link[0])]
        if links:
            link = self._random.choice(links)
            if self._try_fault("duplicates"):
                link.insert(0, link[0])
            elif self._try_fault("losses", 2 * _FAULT_PROBABILITY):
                link.pop(0)
        return None

    def _next_event(self) -> tuple[int, ActorEvent] | None:
        """Pick an enabled event. Return None if time passes or nothing is enabled."""
        urgent: list[tuple[int, ActorEvent]] = []
        untimed: list[tuple[int, ActorEvent]] = []
        for me, local in enumerate(self._states):
            if not local.is_running and me not in self._down:
                urgent.append((me, ActorEvent(EventKind.START)))
            for timer, counts_ticks in local.timers.items():
                if not self._ticks.get((me, timer)) and not self._is_held(local, timer):
                    events = urgent if counts_ticks else untimed
                    events.append((me, ActorEvent(EventKind.TIMEOUT, timer)))

        arrivals = []
        for (source, target), link in self._links.items():
            if link and self._states[target].is_running:
                is_reordered = self._values["order"] is ANY and not any(map(self._is_reliable, link))
                message = self._random.choice(link) if is_reordered else link[0]
                arrivals.append((target, ActorEvent(EventKind.MESSAGE, message, source)))

        # Time passes while a message is in transit only at the cost of a delay.
        may_tick = not urgent and any(self._ticks.values()) and (not arrivals or self._try_fault("delays", 0.2))
        events = urgent + arrivals + untimed
        if may_tick and (not events or self._random.random() < 0.7):
            passed = 1 if events else self._ticks_to_skip()
            self._ticks = {timer: max(left - passed, 0) for timer, left in self._ticks.items()}
        elif events:
            [(me, event)] = self._random.choices(events, [self._speeds[me] for me, _ in events])
            if isinstance(event.payload, InternedMessage):
                self._links[event.sender, me].remove(event.payload)
            return me, event
        return None

    def _is_held(self, local: LocalState, timer: Hashable) -> bool:
        behavior = self._behavior
        cls = self._config.classes[local.me]
        if overrides(cls, "awaits_actor") and any(behavior.awaits(local, timer, peer) for peer in self._states):
            return True
        messages = ((*ends, message) for ends, link in self._links.items() if local.me in ends for message in link)
        return overrides(cls, "awaits_message") and any(behavior.awaits(local, timer, cause) for cause in messages)

    def _apply(self, after: LocalState, outcome: MoveOutcome) -> bool:
        """Apply a move, and return whether the run can continue."""
        me = after.me
        capacity = self._values["room"]
        self._states[me] = after
        self._set_timers(after, outcome)

        for target, message in outcome.sent:
            if target not in self._down:
                link = self._links[me, target]
                if len(link) >= capacity > 0:
                    return False
                link.append(message)
                self.longest = max(self.longest, len(link))
        if not after.is_running:
            self._go_down(me)
        return True

    def _set_timers(self, after: LocalState, outcome: MoveOutcome) -> None:
        self._ticks |= {(after.me, timer): left for timer, left in outcome.ticks}

    def _go_down(self, me: int) -> None:
        self._down.add(me)
        self._ticks = {(owner, timer): left for (owner, timer), left in self._ticks.items() if owner != me}
        for source in range(self._config.size):
            self._links.pop((source, me), None)
