"""The search of trace validation: a depth-first search for a run of the model that matches the logged events.

Only the order within each node's log is binding. A step of one node disables no step of another, so any node whose next
event matches may proceed; the earliest is tried first. If an event matches several steps, the search backtracks, but at
most ``WINDOW`` events. Older choices are final, so time is linear in the length of the logs.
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

MOST_KEPT = 20_000
"""For longer logs, the steps of the run are not kept."""


class Order(Enum):
    """Strategies for choosing the node that proceeds next, if several can."""

    PLAIN = "who logged first, and nobody sends anything unseen before a line needs it"
    BY_TIME = "who logged first"
    AWAY_SHORTLY = "the same, but who crashes comes back at once, so that it gets what others sent meanwhile"
    ALL = "each, one after the other"


@dataclass(eq=False)
class Point:
    """A point of the search: a state of the model, and in ``positions`` the number of explained events per node."""

    at: tuple[int, ...]
    state: State
    last: tuple[Move, ...] = ()
    earlier: Point | None = None
    missing: int = 0
    """Number of steps that should have left a line but did not."""
    said: int = 0
    """Length of ``SentMessages`` here."""

    @property
    def done(self) -> int:
        return sum(self.at)

    @property
    def moves(self) -> list[Move]:
        point: Point | None = self
        parts = []
        while point is not None:
            parts.append(point.last)
            point = point.earlier
        return [move for part in reversed(parts) for move in part]


class Search:
    """Searches for a run that matches the logs, and gives up after ``budget`` steps without progress."""

    def __init__(self, matcher: ToldSteps, logs: Logs, budget: int, order: Order, missing: int = 0) -> None:
        self.told, self.logs, self.most, self.missing = matcher, list(logs.nodes.values()), budget, missing
        self.unseen = None if logs.complete else Unseen(matcher, logs)
        self.said = Said(matcher)
        self.order = order
        self.ahead: Mapping[int, float] = {}
        """Seconds by which the clocks of some nodes are assumed to be ahead."""
        self.is_complete = True
        """Whether the budget sufficed."""
        self.is_short = sum(map(len, self.logs)) <= MOST_KEPT

    def explain(self, initial: State) -> Point:
        """Return the point that explains the most events."""
        best = Point((0,) * len(self.logs), initial)
        visited: dict[object, None] = {}
        stack = deque([iter([best])])
        limit = self.told.tried + self.most
        while stack:
            point = next(stack[-1], None)
            if point is None:
                stack.pop()
                continue
            key = (point.at, point.state, point.said)
            if key in visited:
                continue
            visited[key] = None
            if point.done > best.done:
                best = point
                limit = self.told.tried + self.most
            if self.is_end(point):
                return point
            if self.told.tried > limit:
                self.is_complete = False
                return best
            stack.append(self._next(point))
            if len(stack) > WINDOW:
                self._settle(stack, visited, point)
        return best

    def recall(self, point: Point) -> None:
        """Reset the sent messages to those at ``point``, wherever the search has been since."""
        ancestors = [point]
        while ancestors[-1].earlier is not None:
            ancestors.append(ancestors[-1].earlier)
        self.said.cut(ancestors[-1].said)
        for ancestor in reversed(ancestors[:-1]):
            for move in ancestor.last:
                for message in move.outcome.sent:
                    self.said.add(message)

    def _settle(self, stack: deque[Iterator[Point]], visited: dict[object, None], point: Point) -> None:
        """Make the older half of the stack final, and free its memory."""
        for _ in range(WINDOW // 2):
            stack.popleft()
        for key in list(visited)[: len(visited) - WINDOW]:
            del visited[key]
        self.said.forget()
        if not self.is_short:
            for _ in range(WINDOW):
                if point.earlier is None:
                    return
                point = point.earlier
            point.earlier = None

    def is_end(self, point: Point) -> bool:
        return all(done == len(log) for done, log in zip(point.at, self.logs, strict=True))

    def stuck(self, point: Point, k: int, event: Event) -> Stuck:
        """Explain why the event of node ``k`` cannot happen at ``point``, and list the enabled steps."""
        if event.is_glued and (after := next(self._explained(point, k, event, [], point.state), None)):
            return self.stuck(after, k, self.logs[k][after.at[k]])
        since = self.logs[k][point.at[k] - 1].time if point.at[k] else -inf
        if self.unseen is not None:
            return Stuck(event, self.told.obstacle(point.state, event), self.told.possible(point.state, event), since)
        states = list(self.states(self.told.given(point.state, event), event))
        obstacles = [self.told.obstacle(state, event) for state in states]
        best = min(obstacles, key=lambda obstacle: obstacle.waits)
        return Stuck(event, best, self.told.possible(states[0], event), since)

    def pending(self, point: Point) -> list[tuple[int, Event]]:
        """Return the next event of each node, ordered by time and then by the node's progress."""
        unfinished = [k for k, log in enumerate(self.logs) if point.at[k] < len(log)]
        events = [(k, self.logs[k][point.at[k]]) for k in unfinished]
        return sorted(events, key=lambda pair: (self._time(point, *pair), point.at[pair[0]]))

    def _time(self, point: Point, k: int, event: Event) -> float:
        """Return the sort time of an event. A node that restarts crashed at some time after its last line."""
        if event.step == "restart" and not self.unseen:
            return 0  # no other node observes the downtime
        if self.order is not Order.AWAY_SHORTLY or event.step not in ("crash", "restart"):
            return event.time - self.ahead.get(k, 0)
        before = [earlier.time for earlier in self.logs[k][: point.at[k]] if earlier.step != "crash"]
        return before[-1] if before else event.time

    def _next(self, point: Point) -> Iterator[Point]:
        """Yield the points that explain one more event, after hidden steps if needed. Faults are tried last."""
        pending = self.pending(point)
        if self.unseen is None:
            has_match = False
            for k, event in pending:
                matches = self._explained(point, k, event, [], point.state)
                first = next(matches, None)
                if first is not None and self._goes_on(first, k, event):
                    yield first
                    yield from matches
                    if self.order is not Order.ALL:
                        return
                    has_match = True
            if has_match:
                return
            if point.missing < self.missing:
                for _, event in pending:
                    yield from self._missing(point, event)
            return
        lost = self.unseen.lose_unwanted(point.state, point.at)
        if self.order is Order.PLAIN:
            for k, event in pending[:1] if pending[0][1].time else pending:
                matches = self._explained(point, k, event, *lost)
                if (first := next(matches, None)) is not None:
                    yield first
                    yield from matches
                    return
        for faults in (False, True):
            for k, event in pending:
                matches = self._ways(self.unseen, point, k, event, lost, faults)
                first = next(matches, None)
                if first is not None:
                    yield first
                    yield from matches
                    if self.order is not Order.ALL:
                        return
        if point.missing < self.missing:
            for _, event in pending:
                for moves, state in self.unseen.missing(point.state, event):
                    yield Point(point.at, state, tuple(moves), point, point.missing + 1)

    def _goes_on(self, point: Point, k: int, event: Event) -> bool:
        """Return whether the events that are glued to ``event`` can follow it immediately."""
        if not event.is_glued or point.at[k] == len(self.logs[k]):
            return True
        following = self.logs[k][point.at[k]]
        after = next(self._explained(point, k, following, [], point.state), None)
        return after is not None and self._goes_on(after, k, following)

    def _ways(self, hidden: Unseen, point: Point, k: int, event: Event, lost: Way, faults: bool) -> Iterator[Point]:
        """Match ``event`` after hidden steps, first those that send messages which other nodes log."""
        sends = [] if self.order is Order.PLAIN else [hidden.speak(point.state, event, point.at)]
        prefixes = chain(sends, hidden.ways(lost, event, point.at, faults))
        return (after for moves, state in prefixes for after in self._explained(point, k, event, moves, state))

    def _explained(self, point: Point, k: int, event: Event, moves: list[Move], state: State) -> Iterator[Point]:
        """Yield the matches of ``event`` in ``state``, which the hidden ``moves`` have led to."""
        positions = (*point.at[:k], point.at[k] + 1, *point.at[k + 1 :])
        if event.step in (SEEN, HEARD):
            before = self.told.given(state, event)
            has_arrived = event.step == SEEN or event.unlogged or any(True for _ in self.said.about(event))
            if has_arrived and not self.told.differences(before, event, event.had | event.has):
                yield Point(positions, before, tuple(moves), point, point.missing, point.said)
            return
        if self.unseen is None:
            yield from self._heard(point, positions, event, state)
            return
        copies, before = self.unseen.double(self.told.given(state, event), event, positions)
        for outcome in self.told.of(before, event):
            assert outcome.state is not None
            repairs, after = self.unseen.settle(outcome.state) if moves else ([], outcome.state)
            yield Point(
                positions, after, (*moves, *copies, Move(before, outcome, event), *repairs), point, point.missing
            )

    def _heard(self, point: Point, positions: tuple[int, ...], event: Event, state: State) -> Iterator[Point]:
        """Yield the matches of ``event`` if any message ever sent may arrive."""
        given = self.told.given(state, event)
        for before in self.states(given, event, point.said):
            for outcome in self.told.of(before, event):
                self.said.cut(point.said)
                after = self._say(outcome)
                yield Point(positions, after, (Move(before, outcome, event),), point, point.missing, len(self.said))

    def _missing(self, point: Point, event: Event) -> Iterator[Point]:
        """Yield steps whose lines may be missing, of the event's node or of its sender."""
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
        """Move the messages of a step into ``sent``, and return the successor state with empty links."""
        assert outcome.state is not None
        for message in outcome.sent:
            self.said.add(message)
        return self.said.silent(outcome.state)

    def states(self, state: State, event: Event, sent_count: int | None = None) -> Iterator[State]:
        """Yield ``state`` once for each message that ``event`` may receive, with only that message in transit."""
        if sent_count is not None:
            self.said.cut(sent_count)
        messages: Sequence[Message] = list(self.said.about(event))
        if not messages and event.unlogged and event.sender is not None:
            messages = list(self.told.supposed(event, self.said.networks))
        for message in messages:
            yield self.said.arriving(state, message)
        if event.message is None or not self.told.may_take_message(event) or not messages:
            yield state
