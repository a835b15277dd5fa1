"""Numbers the states, messages and timers of actors, and computes the sizes that a model needs for them.

A compiled model has fixed capacities, its ``TableShape``, but what actors need shows only as they run. ``Numbering``
first takes random runs as a warm-up, and notes the needs of each step that it sees. ``shape`` adds headroom to them. If
a step of the search does not fit, ``tables.py`` raises ``Overflow``, and the search begins again with the next
*generation* of the shape. So a wrong estimate costs time, and never changes a verdict.
"""

import math
import operator
from collections.abc import Hashable, Iterable
from dataclasses import dataclass, replace
from enum import IntEnum
from itertools import permutations
from random import Random
from typing import NamedTuple

from conclave.base.deadline import Deadline, check_deadlines
from conclave.base.errors import ModelMistake
from conclave.base.work import is_work_spent
from conclave.systems.actors.actor import overrides
from conclave.systems.actors.local import MAX_OUTCOMES, Behavior, EventOutcomes, LocalState, MoveOutcome
from conclave.systems.actors.process import ActorEvent, EventKind, InternedMessage
from conclave.systems.actors.walks import random_walk

_WARM_UP_RUNS = 200
_STABLE_RUNS = 15
_WARM_UP_WORK = 300_000
"""Limits of the random warm-up: total runs, consecutive runs that find nothing new, and work."""
_FAULTY_WORK = 500_000
"""Up to this work, the warm-up has all faults. For each need that it misses, the search is compiled and begun again."""

MAX_DEPTH = 100
MAX_STATES = 30_000
"""Beyond these limits, an actor's state space counts as infinite."""
_BOUNDED_FACTOR = 30
"""Multiplies both limits for an actor that defines ``is_within``."""
_MAX_PAIRED_STATES = 100


class LookupKind(IntEnum):
    """The event whose outcomes a rule looks up. ``CUT_`` selects the outcomes with a mid-step crash."""

    START = 0
    MESSAGE = 1
    TIMEOUT = 2
    CRASH = 3
    CUT_START = 4
    CUT_MESSAGE = 5
    CUT_TIMEOUT = 6
    RESTART = 7

    @property
    def kind(self) -> EventKind:
        if self is LookupKind.RESTART:
            return EventKind.START
        return EventKind(self % len(EventKind))


class AwaitedMessage(NamedTuple):
    """A message that may keep an actor's timer from expiring. All fields are numbers."""

    actor: int
    timer: int
    source: int
    target: int
    message: int


@dataclass(frozen=True)
class TableShape:
    """The capacities of a compiled model.

    timed: the timers that may be set with ticks; ``untimed`` those that may be set without.
    max_outcomes: for each ``LookupKind``, the maximum number of outcomes of a step that the scheduler chooses among.
    draws: for each ``LookupKind``, a common denominator of the probabilities of its outcomes.
    bursts: for each source and target, the maximum number of messages in one step.
    watched: triples of an actor, its timer, and another actor that may hold that timer back.
    """

    states: int
    messages: int
    timed: frozenset[int]
    untimed: frozenset[int]
    ticks: int
    max_outcomes: tuple[int, ...]
    bursts: tuple[tuple[int, ...], ...]
    reads_detector: bool
    draws: tuple[int, ...] = (1,) * len(LookupKind)
    awaited: frozenset[AwaitedMessage] = frozenset()
    watched: frozenset[tuple[int, int, int]] = frozenset()

    @property
    def timers(self) -> int:
        return max(self.timed | self.untimed, default=0) + 1


class Numbering:
    """Assigns numbers in order of first use, which is deterministic with one thread."""

    def __init__(self, behavior: Behavior) -> None:
        self.behavior = behavior
        size = behavior.config.size
        self.states: list[LocalState] = []
        self.messages: list[InternedMessage] = [behavior.no_message]  # 0 stands for no message
        self.timers: list[Hashable] = []
        self.numbers: dict[LocalState | InternedMessage, int] = {}
        self.unbounded_reason = ""
        """The error text if an actor's state space counts as infinite."""
        self.deadline: Deadline | None = None
        """If set, it takes the place of the limits: random runs go as far as time allows."""
        no_bursts = ((0,) * size,) * size
        self._needs = TableShape(
            states=1,
            messages=1,
            timed=frozenset(),
            untimed=frozenset(),
            ticks=1,
            max_outcomes=(0,) * len(LookupKind),
            bursts=no_bursts,
            reads_detector=False,
        )
        self._sends: dict[tuple[int, int, InternedMessage], None] = {}
        self._shapes: dict[int, TableShape] = {}
        self.initial = [self._initial_state(local) for local in behavior.unstarted]
        self.longest_link, self._is_stable = self._warm_up()

    @property
    def needs(self) -> TableShape:
        """What the steps so far have used."""
        return self._needs

    @property
    def has_sent(self) -> bool:
        return any(map(any, self._needs.bursts))

    def _initial_state(self, unstarted: LocalState) -> LocalState:
        """Return an actor's initial state. A start that no other actor can observe is not a step."""
        step = self.behavior.step(unstarted, ActorEvent(EventKind.START))
        first = step.outcomes[0]
        has_variants = len(step.outcomes) > 1 or step.cuts or step.reads_detector
        if has_variants or first.after is None or not self._is_silent(unstarted, first):
            self._need_outcomes(LookupKind.START, 1)
            return self._add_state(unstarted)
        self.behavior.note_reachable(unstarted, first)
        return self._add_state(first.after)

    def _is_silent(self, unstarted: LocalState, start: MoveOutcome) -> bool:
        is_node = unstarted.me < self.behavior.config.n
        opens_port = is_node and start.after is not None and start.after.machine.listens
        return not (start.sent or start.ticks or opens_port or self.behavior.may_start_late(unstarted.me))

    def _warm_up(self) -> tuple[int, bool]:
        """Take random runs. Return the most messages on a link, and whether the last runs found nothing new."""
        random = Random(0)
        longest = 1
        stable = 0
        seen = set[tuple[LocalState, ActorEvent]]()
        work = 0

        for _ in range(_WARM_UP_RUNS):
            walk = random_walk(self.behavior, self.initial, random)
            if self.behavior.work < _FAULTY_WORK:
                walk.allow_all_faults()
            before = (len(self.numbers), self._needs, longest)
            for local, outcome in walk.steps():
                check_deadlines()
                assert outcome.move is not None
                event = outcome.move.event
                if (local, event) not in seen:
                    seen.add((local, event))
                    work += local.size * 2 + 10 * local.depth
                    is_restart = event.kind is EventKind.START and local not in self.initial
                    self.outcomes(local, LookupKind.RESTART if is_restart else LookupKind(event.kind), event)
            longest = max(longest, walk.longest)

            has_found_nothing = before == (len(self.numbers), self._needs, longest)
            stable = stable + 1 if has_found_nothing else 0
            if stable == _STABLE_RUNS or work > _WARM_UP_WORK * self.behavior.scale:
                break
        return longest, stable == _STABLE_RUNS

    def outcomes(self, local: LocalState, lookup: LookupKind, event: ActorEvent) -> tuple[MoveOutcome, ...]:
        """Return the outcomes that a rule chooses from, and number their states and messages."""
        if lookup is LookupKind.CRASH and not local.is_running:
            return (MoveOutcome(None, local),)
        # Only an actor that is not running can start, and nothing else happens to it.
        if local.is_running == (event.kind is EventKind.START):
            return ()

        step = self.behavior.step(local, event)
        if step.reads_detector and not self._needs.reads_detector:
            self._needs = replace(self._needs, reads_detector=True)
        if lookup is LookupKind.RESTART and (len(step.outcomes) > 1 or step.cuts):
            self._note_step(local, LookupKind.START, step)
            return (MoveOutcome(None, local),)  # the choice is left to a step of on_start
        noted = lookup if lookup is LookupKind.RESTART else LookupKind(event.kind)
        self._note_step(local, noted, step)
        return step.cuts if lookup.name.startswith("CUT") else step.outcomes

    def _note_step(self, local: LocalState, lookup: LookupKind, step: EventOutcomes) -> None:
        self._need_outcomes(lookup, len(alternatives(step.outcomes)))

        draws = self._needs.draws
        denominator = math.lcm(draws[lookup], *(math.prod(outcome.draws) for outcome in step.outcomes))
        if denominator > MAX_OUTCOMES:
            problem = f"the random choices of a handler have the common denominator {denominator}"
            remedy = f"at most {MAX_OUTCOMES} is possible: choose among fewer options, or always among equally many"
            raise ModelMistake(problem, remedy, self.behavior.shared.position_of_name("at_random"))
        if denominator != draws[lookup]:
            self._needs = replace(self._needs, draws=(*draws[:lookup], denominator, *draws[lookup + 1 :]))

        if step.cuts:
            self._need_outcomes(LookupKind(lookup + LookupKind.CUT_START), len(step.cuts))
        for outcome in (*step.outcomes, *step.cuts):
            self._note_outcome(outcome, local.me)

    def _note_outcome(self, outcome: MoveOutcome, me: int) -> None:
        if outcome.after is not None:
            self._add_state(outcome.after)
        for target, message in outcome.sent:
            self._add_message(message)
            if (me, target, message) not in self._sends:
                self._sends[me, target, message] = None
                self._need_awaited(self.states, [(me, target, message)])

        targets = [target for target, _ in outcome.sent]
        needs = self._needs
        bursts = tuple(max(burst, targets.count(j)) for j, burst in enumerate(needs.bursts[me]))
        ticks = max([needs.ticks, *(left for _, left in outcome.ticks)])
        if (bursts, ticks) != (needs.bursts[me], needs.ticks):
            self._needs = replace(needs, ticks=ticks, bursts=(*needs.bursts[:me], bursts, *needs.bursts[me + 1 :]))

    def _add_message(self, message: InternedMessage) -> None:
        if message not in self.numbers:
            self.numbers[message] = len(self.messages)
            self.messages.append(message)
            self._need_outcomes(LookupKind.MESSAGE, 1)

    def _add_state(self, local: LocalState) -> LocalState:
        if local not in self.numbers:
            self.numbers[local] = len(self.states)
            self.states.append(local)
            if local.machine.span > self._needs.ticks:
                self._needs = replace(self._needs, ticks=local.machine.span)
            for timer, counts_ticks in local.timers.items():
                self._need_timer(timer, "timed" if counts_ticks else "untimed")
            self._need_awaited([local], self._sends)
            self._need_watched(local)
        return local

    def _need_timer(self, timer: Hashable, field: str) -> None:
        if timer not in self.timers:
            self.timers.append(timer)
        known = getattr(self._needs, field)
        number = self.timers.index(timer)
        if number not in known:
            self._needs = replace(self._needs, **{field: known | {number}})
            self._need_outcomes(LookupKind.TIMEOUT, 1)

    def _need_outcomes(self, lookup: LookupKind, count: int) -> None:
        counts = self._needs.max_outcomes
        if count > counts[lookup]:
            self._needs = replace(self._needs, max_outcomes=(*counts[:lookup], count, *counts[lookup + 1 :]))

    def _need_awaited(self, states: Iterable[LocalState], sends: Iterable[tuple[int, int, InternedMessage]]) -> None:
        classes = self.behavior.config.classes
        needs = self._needs
        if any(overrides(cls, "awaits_message") for cls in set(classes)):
            awaited = {
                AwaitedMessage(local.me, self.timers.index(timer), source, target, self.numbers[message])
                for local in states
                for source, target, message in sends
                for timer in (local.timers if local.me in (source, target) else ())
                if self.behavior.awaits(local, timer, (source, target, message))
            }
            self._needs = replace(needs, awaited=needs.awaited | awaited)

    def _need_watched(self, new: LocalState) -> None:
        """Record the actors that may hold timers back. With too many states to test all pairs, assume any may."""
        behavior = self.behavior
        size = behavior.config.size
        if not any(overrides(cls, "awaits_actor") for cls in set(behavior.config.classes)):
            return

        if len(self.states) > _MAX_PAIRED_STATES:
            watched = {(i, timer, j) for i, j in permutations(range(size), 2) for timer in range(len(self.timers))}
        else:
            watched = {
                (local.me, self.timers.index(timer), peer.me)
                for old in self.states
                for local, peer in ((new, old), (old, new))
                for timer in local.timers
                if behavior.awaits(local, timer, peer)
            }
        self._needs = replace(self._needs, watched=self._needs.watched | watched)

    def exceeds_limits(self, local: LocalState) -> bool:
        if is_work_spent():  # with slow steps, the next milestone of the search is far away
            return True
        if self.deadline is not None:
            return self.deadline.is_over
        factor = _BOUNDED_FACTOR if self.behavior.config.has_bound(local.me) else 1
        max_depth = MAX_DEPTH * max(factor, self.behavior.scale)
        return local.depth > max_depth or self.numbers[local] > MAX_STATES * factor

    # Sizes

    def fits(self, shape: TableShape) -> bool:
        needs = self._needs
        return (
            len(self.states) <= shape.states
            and len(self.messages) <= shape.messages
            and needs.timed <= shape.timed
            and needs.untimed <= shape.untimed
            and needs.ticks <= shape.ticks
            and needs.reads_detector <= shape.reads_detector
            and needs.awaited <= shape.awaited
            and needs.watched <= shape.watched
            and all(map(operator.le, needs.max_outcomes, shape.max_outcomes))
            and not any(map(operator.mod, shape.draws, needs.draws))
            and _covers(shape.bursts, needs.bursts)
        )

    def shape(self, generation: int) -> TableShape:
        """Return the shape of a generation. A new generation gets headroom beyond everything known so far."""
        if generation not in self._shapes:
            last = next(reversed(self._shapes.values()), None)
            needs = self._needs
            states = len(self.states)
            messages = len(self.messages)
            bursts = needs.bursts

            if last is None and self.behavior.config.is_widened:  # the warm-up has not got as far as the limits
                states *= 64
                messages *= 16
            elif last is None and self._is_stable:
                states *= 2
            elif last is None:  # the warm-up was still finding more
                states *= 16
                messages *= 2
            else:
                states = last.states if states <= last.states else 8 * states
                messages = last.messages if messages <= last.messages else 3 * messages
                if _covers(last.bursts, bursts):
                    bursts = last.bursts
                else:
                    bursts = _spread(bursts, to_all=len(self._shapes) > 1)
            if self.deadline is not None:  # random runs would outgrow one generation after another
                states = max(states, 1 << 17)
                messages = max(messages, 1 << 13)

            states = _next_power_of_two(states)
            messages = _next_power_of_two(messages)
            ticks = _next_power_of_two(needs.ticks + 1) - 1
            self._shapes[generation] = replace(needs, bursts=bursts, states=states, messages=messages, ticks=ticks)
        return self._shapes[generation]


def alternatives(outcomes: Iterable[MoveOutcome]) -> list[list[MoveOutcome]]:
    """Group the outcomes of a step that differ only in random choices. The scheduler picks a group."""
    groups: dict[tuple[int, ...], list[MoveOutcome]] = {}
    for outcome in outcomes:
        choices = outcome.move.choices if outcome.move else ()
        groups.setdefault(choices[: len(choices) - len(outcome.draws)], []).append(outcome)
    return list(groups.values())


def _next_power_of_two(number: int) -> int:
    return 1 << max(number - 1, 1).bit_length()


def _covers(capacity: tuple[tuple[int, ...], ...], needs: tuple[tuple[int, ...], ...]) -> bool:
    return all(a >= b for row, needed in zip(capacity, needs, strict=True) for a, b in zip(row, needed, strict=True))


def _spread(bursts: tuple[tuple[int, ...], ...], to_all: bool) -> tuple[tuple[int, ...], ...]:
    """Give the largest burst to every link in use, or if ``to_all`` to every link between different actors."""
    peak = max(map(max, bursts))
    return tuple(
        tuple(peak if burst or (to_all and i != j) else 0 for j, burst in enumerate(row))
        for i, row in enumerate(bursts)
    )
