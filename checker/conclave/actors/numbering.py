"""Numbers for the states, messages and timers of actors, and the sizes that a model needs to hold them."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from dataclasses import dataclass, replace
from enum import IntEnum
from itertools import permutations
from random import Random

from conclave.actors.actor import defines
from conclave.actors.local import Behavior, Local, Outcome, Step
from conclave.actors.process import Event, Kind, Message
from conclave.actors.walks import Walk

_RUNS, _CALM, _WORK = 200, 15, 300_000
"""Random runs before the first search: so many at most, until so many in a row find nothing new, or this much work."""

DEEPEST, MOST_STATES = 100, 30_000
"""Beyond a history of so many moves, or so many states, the states of an actor count as endless."""
_WITH_BOUND = 30
"""So many times as much for an actor that defines ``is_within``."""
_FEW_STATES = 100


class Sort(IntEnum):
    """Which outcomes of which event a rule asks for. ``CUT_``: those with a crash on the way."""

    START = 0
    MESSAGE = 1
    TIMEOUT = 2
    CRASH = 3
    CUT_START = 4
    CUT_MESSAGE = 5
    CUT_TIMEOUT = 6
    RESTART = 7

    @property
    def kind(self) -> Kind:
        """What happens to the actor."""
        return Kind.START if self is Sort.RESTART else Kind(self % 4)


Awaited = tuple[int, int, int, int, int]
"""An actor, its timer, and the source, the target and the number of a message that may keep the timer from expiring."""


@dataclass(frozen=True)
class Shape:
    """What a compiled model has room for.

    timed, untimed: the timers that may be set with ticks, and without. ways: by ``Sort``, the most outcomes of a step.
    bursts: by source and target, the most messages of a step. watched: an actor, its timer, and another actor
    that the timer may wait for.
    """

    states: int
    messages: int
    timed: frozenset[int]
    untimed: frozenset[int]
    ticks: int
    ways: tuple[int, ...]
    bursts: tuple[tuple[int, ...], ...]
    asks_detector: bool
    awaited: frozenset[Awaited] = frozenset()
    watched: frozenset[tuple[int, int, int]] = frozenset()

    @property
    def timers(self) -> int:
        """How many numbers of timers there are."""
        return max(self.timed | self.untimed, default=0) + 1


class Numbering:
    """Numbers in the order in which they are first needed, which for one thread is always the same."""

    def __init__(self, behavior: Behavior) -> None:
        self.behavior, size = behavior, behavior.cast.size
        self.states: list[Local] = []
        self.messages: list[Message] = [Message(None)]  # 0 stands for no message
        self.timers: list[Hashable] = []
        self.numbers: dict[Local | Message, int] = {}
        self.endless = ""
        """Why the states of an actor count as endless, if they do."""
        self._needs = Shape(1, 1, frozenset(), frozenset(), 1, (0,) * len(Sort), ((0,) * size,) * size, False)
        self._posts: dict[tuple[int, int, Message], None] = {}
        self._shapes: dict[int, Shape] = {}
        self.initial = [self._first(local) for local in behavior.unborn]
        self.longest_link, self._is_calm = self._warm_up()

    def _first(self, unborn: Local) -> Local:
        """A start that nobody else can notice is no step."""
        step = self.behavior.step(unborn, Event(Kind.START))
        first = step.outcomes[0]
        if len(step.outcomes) > 1 or step.asks_detector or first.after is None or first.sent or first.ticks:
            self._need_ways(Sort.START, 1)
            return self._numbered(unborn)
        self.behavior.note_reachable(unborn, first)
        return self._numbered(first.after)

    def _warm_up(self) -> tuple[int, bool]:
        random, longest, calm = Random(0), 1, 0
        seen: set[tuple[Local, Event]] = set()
        work = 0
        for _ in range(_RUNS):
            walk, before = Walk(self.behavior, self.initial, random), (len(self.numbers), self._needs, longest)
            for local, outcome in walk:
                assert outcome.move is not None
                event = outcome.move.event
                if (local, event) not in seen:
                    seen.add((local, event))
                    work += local.size * 2 + 10 * local.depth
                    is_restart = event.kind is Kind.START and local not in self.initial
                    self.outcomes(local, Sort.RESTART if is_restart else Sort(event.kind), event)
            longest = max(longest, walk.longest)
            calm = calm + 1 if before == (len(self.numbers), self._needs, longest) else 0
            if calm == _CALM or work > _WORK:
                break
        return longest, calm == _CALM

    def outcomes(self, local: Local, sort: Sort, event: Event) -> tuple[Outcome, ...]:
        """The outcomes that a rule chooses from. Their states and messages have numbers afterwards."""
        if sort is Sort.CRASH and not local.is_running:
            return (Outcome(None, local),)
        if local.is_running == (event.kind is Kind.START):
            return ()
        step = self.behavior.step(local, event)
        if step.asks_detector and not self._needs.asks_detector:
            self._needs = replace(self._needs, asks_detector=True)
        if sort is Sort.RESTART and (len(step.outcomes) > 1 or step.cuts):
            self._note_step(local, Sort.START, step)
            return (Outcome(None, local),)  # the choice is left to a step of on_start
        self._note_step(local, sort if sort is Sort.RESTART else Sort(event.kind), step)
        return step.cuts if sort.name.startswith("CUT") else step.outcomes

    def _note_step(self, local: Local, sort: Sort, step: Step) -> None:
        self._need_ways(sort, len(step.outcomes))
        if step.cuts:
            self._need_ways(Sort(sort + Sort.CUT_START), len(step.cuts))
        for outcome in (*step.outcomes, *step.cuts):
            self._note(outcome, local.me)

    def _note(self, outcome: Outcome, me: int) -> None:
        if outcome.after is not None:
            self._numbered(outcome.after)
        for target, message in outcome.sent:
            if message not in self.numbers:
                self.numbers[message] = len(self.messages)
                self.messages.append(message)
                self._need_ways(Sort.MESSAGE, 1)
            if (me, target, message) not in self._posts:
                self._posts[me, target, message] = None
                self._need_awaited(self.states, [(me, target, message)])
        targets, needs = [target for target, _ in outcome.sent], self._needs
        bursts = tuple(max(most, targets.count(j)) for j, most in enumerate(needs.bursts[me]))
        ticks = max([needs.ticks, *(left for _, left in outcome.ticks)])
        if (bursts, ticks) != (needs.bursts[me], needs.ticks):
            self._needs = replace(needs, ticks=ticks, bursts=(*needs.bursts[:me], bursts, *needs.bursts[me + 1 :]))

    def _numbered(self, local: Local) -> Local:
        if local not in self.numbers:
            self.numbers[local] = len(self.states)
            self.states.append(local)
            for timer, counts_ticks in local.timers.items():
                self._need_timer(timer, "timed" if counts_ticks else "untimed")
            self._need_awaited([local], self._posts)
            self._need_watched(local)
            self._look_for_end(local)
        return local

    def _need_timer(self, timer: Hashable, which: str) -> None:
        if timer not in self.timers:
            self.timers.append(timer)
        known, number = getattr(self._needs, which), self.timers.index(timer)
        if number not in known:
            self._needs = replace(self._needs, **{which: known | {number}})
            self._need_ways(Sort.TIMEOUT, 1)

    def _need_ways(self, sort: Sort, count: int) -> None:
        ways = self._needs.ways
        if count > ways[sort]:
            self._needs = replace(self._needs, ways=(*ways[:sort], count, *ways[sort + 1 :]))

    def _need_awaited(self, states: Iterable[Local], posts: Iterable[tuple[int, int, Message]]) -> None:
        kinds, needs = self.behavior.cast.kinds, self._needs
        if any(defines(kind, "awaits_message") for kind in set(kinds)):
            found = {
                (local.me, self.timers.index(timer), source, target, self.numbers[message])
                for local in states
                for source, target, message in posts
                for timer in (local.timers if local.me in (source, target) else ())
                if self.behavior.awaits(local, timer, (source, target, message))
            }
            self._needs = replace(needs, awaited=needs.awaited | found)

    def _need_watched(self, new: Local) -> None:
        """Note whom timers may wait for. Pairs of many states are too many to ask: then it may be anybody."""
        behavior, size = self.behavior, self.behavior.cast.size
        if not any(defines(kind, "awaits_actor") for kind in set(behavior.cast.kinds)):
            return
        if len(self.states) > _FEW_STATES:
            found = {(i, timer, j) for i, j in permutations(range(size), 2) for timer in range(len(self.timers))}
        else:
            found = {
                (local.me, self.timers.index(timer), other.me)
                for old in self.states
                for local, other in ((new, old), (old, new))
                for timer in local.timers
                if behavior.awaits(local, timer, other)
            }
        self._needs = replace(self._needs, watched=self._needs.watched | found)

    def is_far(self, local: Local | None) -> bool:
        """Whether a state is beyond those that an actor with finitely many is taken to have."""
        times = _WITH_BOUND if local and defines(self.behavior.cast.kinds[local.me], "is_within") else 1
        return local is not None and (local.depth > DEEPEST * times or self.numbers[local] > MOST_STATES * times)

    def _look_for_end(self, local: Local) -> None:
        cast = self.behavior.cast
        if not self.endless and self.is_far(local):
            has_bound = defines(cast.kinds[local.me], "is_within")
            varied = self.behavior.most_varied(local.me)
            own = f"self.{varied}" if "." not in varied and varied != "its state" else "..."
            remedy = "Make is_within stricter" if has_bound else f"Bound it: def is_within(self): return {own} <= 3"
            self.endless = (
                f"{cast.names[local.me]} gets into ever new states, in which {varied} takes the most values. {remedy}"
            )

    # Sizes.

    def fits(self, shape: Shape) -> bool:
        """Whether all that has a number so far has room in a model."""
        needs = self._needs
        return (
            len(self.states) <= shape.states
            and len(self.messages) <= shape.messages
            and needs.timed <= shape.timed
            and needs.untimed <= shape.untimed
            and needs.ticks <= shape.ticks
            and needs.asks_detector <= shape.asks_detector
            and needs.awaited <= shape.awaited
            and needs.watched <= shape.watched
            and all(need <= room for need, room in zip(needs.ways, shape.ways, strict=True))
            and _covers(shape.bursts, needs.bursts)
        )

    def shape(self, generation: int) -> Shape:
        """The same shape for the same number; for a new one, a shape with room to spare for all that is known."""
        if generation not in self._shapes:
            last, needs = next(reversed(self._shapes.values()), None), self._needs
            states, messages, bursts = len(self.states), len(self.messages), needs.bursts
            if last is None:
                states, messages = (2 * states, messages) if self._is_calm else (16 * states, 2 * messages)
            else:
                states = last.states if states <= last.states else 8 * states
                messages = last.messages if messages <= last.messages else 3 * messages
                bursts = last.bursts if _covers(last.bursts, bursts) else _spread(bursts, len(self._shapes) > 1)
            rounded = {"states": _power(states), "messages": _power(messages), "ticks": _power(needs.ticks + 1) - 1}
            self._shapes[generation] = replace(needs, bursts=bursts, **rounded)  # type: ignore[arg-type]
        return self._shapes[generation]


def _power(number: int) -> int:
    return 1 << max(number - 1, 1).bit_length()


def _covers(room: tuple[tuple[int, ...], ...], needs: tuple[tuple[int, ...], ...]) -> bool:
    return all(a >= b for row, other in zip(room, needs, strict=True) for a, b in zip(row, other, strict=True))


def _spread(bursts: tuple[tuple[int, ...], ...], to_all: bool) -> tuple[tuple[int, ...], ...]:
    """What one link needs, the others will: those that are in use, or all between different actors."""
    most = max(map(max, bursts))
    return tuple(
        tuple(most * bool(one or (to_all and i != j)) for j, one in enumerate(row)) for i, row in enumerate(bursts)
    )
