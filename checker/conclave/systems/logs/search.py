"""Is what nodes logged a run of a model? A search through the runs that do what the lines say, as far as they go.

Only each node's own order counts. A step of one node takes nothing away from another, so that any node whose next line
fits may go on; who logged first is tried first. Where a line fits several steps, the search comes back to it, but not
farther than ``WINDOW`` lines: what lies before is settled and forgotten, so that time grows with the length of logs.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from itertools import chain
from math import inf

from conclave.language.model import State
from conclave.runs.interpreter import Message, StepOutcome
from conclave.systems.logs.event import HEARD, SEEN, Event, Logs
from conclave.systems.logs.said import Said
from conclave.systems.logs.told_steps import Stuck, ToldSteps
from conclave.systems.logs.unseen import Move, Unseen, Way

WINDOW = 300
"""So many lines back a search may change its mind."""

MOST_KEPT = 20_000
"""Of longer logs, the steps that explain them are not kept."""


class Order(Enum):
    """Which node goes on first, where several can."""

    PLAIN = "who logged first, and nobody sends anything unseen before a line needs it"
    BY_TIME = "who logged first"
    AWAY_SHORTLY = "the same, but who crashes comes back at once, so that it gets what others sent meanwhile"
    ALL = "each, one after the other"


@dataclass(eq=False)
class Point:
    """Where a search has come to: how many events of each node are explained, and in which state the model is."""

    at: tuple[int, ...]
    state: State
    last: tuple[Move, ...] = ()
    earlier: Point | None = None
    missing: int = 0
    """How many steps left no line though they should have."""
    said: int = 0
    """How much had been said on links that forget nothing."""

    @property
    def done(self) -> int:
        """How many events are explained."""
        return sum(self.at)

    @property
    def moves(self) -> list[Move]:
        """All steps up to here."""
        point: Point | None = self
        parts = []
        while point is not None:
            parts.append(point.last)
            point = point.earlier
        return [move for part in reversed(parts) for move in part]


class Search:
    """Explains the events of logs as a run from an initial state.

    most: so many steps are tried without getting any farther, before it gives up.
    """

    def __init__(self, told: ToldSteps, logs: Logs, most: int, order: Order, missing: int = 0) -> None:
        self.told, self.logs, self.most, self.missing = told, list(logs.nodes.values()), most, missing
        self.unseen = None if logs.complete else Unseen(told, logs)
        self.said = Said(told)
        self.order = order
        self.ahead: Mapping[int, float] = {}
        """By how many seconds the clocks of some nodes are supposed to be ahead."""
        self.is_complete = True
        """Whether nothing was left untried for want of time."""
        self.is_short = sum(map(len, self.logs)) <= MOST_KEPT
        """Whether all steps are kept."""

    def explain(self, initial: State) -> Point:
        """The point where all is explained, or else where most is."""
        best = Point((0,) * len(self.logs), initial)
        known: dict[object, None] = {}
        open_ = deque([iter([best])])
        end = self.told.tried + self.most
        while open_:
            point = next(open_[-1], None)
            if point is None:
                open_.pop()
                continue
            key = (point.at, point.state, point.said)
            if key in known:
                continue
            known[key] = None
            if point.done > best.done:
                best = point
                end = self.told.tried + self.most
            if self.is_end(point):
                return point
            if self.told.tried > end:
                self.is_complete = False
                return best
            open_.append(self._next(point))
            if len(open_) > WINDOW:
                self._settle(open_, known, point)
        return best

    def recall(self, point: Point) -> None:
        """Bring back what had been said when the search was at a point, however far it went elsewhere since."""
        chain_ = [point]
        while chain_[-1].earlier is not None:
            chain_.append(chain_[-1].earlier)
        self.said.cut(chain_[-1].said)
        for one in reversed(chain_[:-1]):
            for move in one.last:
                for message in move.outcome.sent:
                    self.said.add(message)

    def _settle(self, open_: deque[Iterator[Point]], known: dict[object, None], point: Point) -> None:
        """Forget half of the way: it will not be changed any more."""
        for _ in range(WINDOW // 2):
            open_.popleft()
        for key in list(known)[: len(known) - WINDOW]:
            del known[key]
        self.said.forget()
        if not self.is_short:
            for _ in range(WINDOW):
                if point.earlier is None:
                    return
                point = point.earlier
            point.earlier = None

    def is_end(self, point: Point) -> bool:
        """Whether all is explained."""
        return all(done == len(log) for done, log in zip(point.at, self.logs, strict=True))

    def stuck(self, point: Point, k: int, event: Event) -> Stuck:
        """Why an event of a node is not explained where a search has come to, and what is possible there."""
        if event.is_glued and (after := next(self._explained(point, k, event, [], point.state), None)):
            return self.stuck(after, k, self.logs[k][after.at[k]])
        since = self.logs[k][point.at[k] - 1].time if point.at[k] else -inf
        if self.unseen is not None:
            return Stuck(event, self.told.obstacle(point.state, event), self.told.possible(point.state, event), since)
        states = list(self.states(self.told.given(point.state, event), event))
        found = [self.told.obstacle(state, event) for state in states]
        best = min(found, key=lambda one: one.waits)
        return Stuck(event, best, self.told.possible(states[0], event), since)

    def pending(self, point: Point) -> list[tuple[int, Event]]:
        """The next event of each node, the earliest first; without times, that of the node which has done least."""
        going = [k for k, log in enumerate(self.logs) if point.at[k] < len(log)]
        found = [(k, self.logs[k][point.at[k]]) for k in going]
        return sorted(found, key=lambda one: (self._time(point, *one), point.at[one[0]]))

    def _time(self, point: Point, k: int, event: Event) -> float:
        """When an event may have been. A node that comes back went down at some time after its last line."""
        if event.step == "restart" and not self.unseen:
            return 0  # nobody notices that it was away
        if self.order is not Order.AWAY_SHORTLY or event.step not in ("crash", "restart"):
            return event.time - self.ahead.get(k, 0)
        before = [one.time for one in self.logs[k][: point.at[k]] if one.step != "crash"]
        return before[-1] if before else event.time

    def _next(self, point: Point) -> Iterator[Point]:
        """Where a search may go from here: a step for one more event, after unseen steps if need be.

        That the environment errs is the last thing to be thought of.
        """
        pending = self.pending(point)
        if self.unseen is None:
            is_found = False
            for k, event in pending:
                found = self._explained(point, k, event, [], point.state)
                first = next(found, None)
                if first is not None and self._goes_on(first, k, event):
                    yield first
                    yield from found
                    if self.order is not Order.ALL:
                        return
                    is_found = True
            if is_found:
                return
            if point.missing < self.missing:
                for _, event in pending:
                    yield from self._missing(point, event)
            return
        lost = self.unseen.lose_unwanted(point.state, point.at)
        if self.order is Order.PLAIN:
            for k, event in pending[:1] if pending[0][1].time else pending:
                found = self._explained(point, k, event, *lost)
                if (first := next(found, None)) is not None:
                    yield first
                    yield from found
                    return
        for faults in (False, True):
            for k, event in pending:
                found = self._ways(self.unseen, point, k, event, lost, faults)
                first = next(found, None)
                if first is not None:
                    yield first
                    yield from found
                    if self.order is not Order.ALL:
                        return
        if point.missing < self.missing:
            for _, event in pending:
                for moves, state in self.unseen.missing(point.state, event):
                    yield Point(point.at, state, tuple(moves), point, point.missing + 1)

    def _goes_on(self, point: Point, k: int, event: Event) -> bool:
        """Whether the events that an event is glued to can follow it at once."""
        if not event.is_glued or point.at[k] == len(self.logs[k]):
            return True
        following = self.logs[k][point.at[k]]
        after = next(self._explained(point, k, following, [], point.state), None)
        return after is not None and self._goes_on(after, k, following)

    def _ways(self, unseen: Unseen, point: Point, k: int, event: Event, lost: Way, faults: bool) -> Iterator[Point]:
        """The ways to explain an event, after unseen steps if need be; those first that say what others log."""
        spoken = [] if self.order is Order.PLAIN else [unseen.speak(point.state, event, point.at)]
        ways = chain(spoken, unseen.ways(lost, event, point.at, faults))
        return (after for moves, state in ways for after in self._explained(point, k, event, moves, state))

    def _explained(self, point: Point, k: int, event: Event, moves: list[Move], state: State) -> Iterator[Point]:
        """The ways to explain an event in a state that unseen steps have led to."""
        at = (*point.at[:k], point.at[k] + 1, *point.at[k + 1 :])
        if event.step in (SEEN, HEARD):
            before = self.told.given(state, event)
            has_come = event.step == SEEN or event.unlogged or any(True for _ in self.said.about(event))
            if has_come and not self.told.differences(before, event, event.had | event.has):
                yield Point(at, before, tuple(moves), point, point.missing, point.said)
            return
        if self.unseen is None:
            yield from self._heard(point, at, event, state)
            return
        doubled, before = self.unseen.double(self.told.given(state, event), event, at)
        for outcome in self.told.of(before, event):
            assert outcome.state is not None
            more, after = self.unseen.settle(outcome.state) if moves else ([], outcome.state)
            yield Point(at, after, (*moves, *doubled, Move(before, outcome, event), *more), point, point.missing)

    def _heard(self, point: Point, at: tuple[int, ...], event: Event, state: State) -> Iterator[Point]:
        """The ways to explain an event where all that was ever said may arrive."""
        given = self.told.given(state, event)
        for before in self.states(given, event, point.said):
            for outcome in self.told.of(before, event):
                self.said.cut(point.said)
                after = self._say(outcome)
                yield Point(at, after, (Move(before, outcome, event),), point, point.missing, len(self.said))

    def _missing(self, point: Point, event: Event) -> Iterator[Point]:
        """Steps whose lines may be missing: of the node that an event is about, or of who sent it something."""
        names = self.told.names.nodes
        for node in dict.fromkeys((names[event.node], names.get(event.sender, names[event.node]))):
            self.said.cut(point.said)
            arriving = [self.said.arriving(point.state, message) for message in self.said.to(node)]
            for before in (point.state, *arriving):
                for outcome in self.told.by(before, node):
                    self.said.cut(point.said)
                    after = self._say(outcome)
                    if after != point.state:
                        move = Move(before, outcome, None, is_missing=True)
                        yield Point(point.at, after, (move,), point, point.missing + 1, len(self.said))

    def _say(self, outcome: StepOutcome) -> State:
        """What a step leads to, with what it has sent in memory."""
        assert outcome.state is not None
        for message in outcome.sent:
            self.said.add(message)
        return self.said.silent(outcome.state)

    def states(self, state: State, event: Event, said: int | None = None) -> Iterator[State]:
        """The state, with each message in turn that an event may speak of as the only one on its way."""
        if said is not None:
            self.said.cut(said)
        messages: Sequence[Message] = list(self.said.about(event))
        if not messages and event.unlogged and event.sender is not None:
            messages = list(self.told.supposed(event, self.said.networks))
        for message in messages:
            yield self.said.arriving(state, message)
        if event.message is None or not self.told.may_take_message(event) or not messages:
            yield state
