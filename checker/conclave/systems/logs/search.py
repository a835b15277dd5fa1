"""The search of trace validation: a depth-first search for a run of the model that matches the logged events.

Only the order within each node's log is binding. A step of one node disables no step of another, so any node whose next
event matches may proceed; the earliest is tried first. If an event matches several steps, the search backtracks, but at
most ``WINDOW`` events. Older choices are final, so time is linear in the length of the logs.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from itertools import chain, product
from math import inf

from conclave.language.model import State
from conclave.semantics.interpreter.interpreter import Message
from conclave.systems.logs.event import HEARD, SEEN, Event, Logs
from conclave.systems.logs.hidden_steps import HiddenKind, HiddenSteps, MatchedStep
from conclave.systems.logs.sent_messages import SentMessages
from conclave.systems.logs.step_matcher import StepMatcher, StuckEvent

WINDOW = 300
"""The number of events over which the search can backtrack."""

MAX_KEPT_EVENTS = 20_000
"""For longer logs, the steps of the run are not kept."""


class Interleaving(Enum):
    """Strategies for choosing the node that proceeds next, if several can."""

    GREEDY = "the node with the earliest event; hidden messages are sent only when a line needs them"
    BY_TIME = "the node with the earliest event"
    EARLY_RESTARTS = "like BY_TIME, but a crashed node restarts at once, so it receives what was sent meanwhile"
    ALL = "every node in turn"


@dataclass(eq=False)
class SearchPoint:
    """A point of the search: a state of the model, and in ``positions`` the number of explained events per node."""

    positions: tuple[int, ...]
    state: State
    last_moves: tuple[MatchedStep, ...] = ()
    parent: SearchPoint | None = None
    missing: int = 0
    """Number of steps that should have left a line but did not."""
    sent_count: int = 0
    """Length of ``SentMessages`` here."""

    @property
    def explained(self) -> int:
        return sum(self.positions)

    @property
    def path(self) -> list[SearchPoint]:
        """The points that lead here, from the oldest that is kept."""
        points = [self]
        while points[-1].parent is not None:
            points.append(points[-1].parent)
        return points[::-1]


class TraceSearch:
    """Searches for a run that matches the logs, and gives up after ``budget`` steps without progress."""

    def __init__(self, matcher: StepMatcher, logs: Logs, budget: int, order: Interleaving, missing: int = 0) -> None:
        self.matcher = matcher
        self.logs = list(logs.nodes.values())
        self.budget = budget
        self.missing = missing
        self.hidden = None if logs.complete else HiddenSteps(matcher, logs)
        self.sent = SentMessages(matcher)
        self.order = order
        self.clock_offsets: Mapping[int, float] = {}
        """Seconds by which the clocks of some nodes are assumed to be ahead."""
        self.is_complete = True
        """Whether the budget sufficed."""
        self.keeps_steps = sum(map(len, self.logs)) <= MAX_KEPT_EVENTS

    def explain(self, initial: State) -> SearchPoint:
        """Return the point that explains the most events."""
        best = SearchPoint((0,) * len(self.logs), initial)
        visited: dict[object, None] = {}  # not a set, because the oldest keys are dropped first
        stack = deque([iter([best])])
        limit = self.matcher.tried + self.budget

        while stack:
            point = next(stack[-1], None)
            if point is None:
                stack.pop()
                continue

            key = (point.positions, point.state, point.sent_count)
            if key in visited:
                continue
            visited[key] = None

            if point.explained > best.explained:
                best = point
                limit = self.matcher.tried + self.budget
            if self.is_end(point):
                return point
            if self.matcher.tried > limit:
                self.is_complete = False
                return best

            stack.append(self._successors(point))
            if len(stack) > WINDOW:
                self._commit_prefix(stack, visited, point)
        return best

    def restore_messages(self, point: SearchPoint) -> None:
        """Reset the sent messages to those at ``point``, wherever the search has been since."""
        first, *later = point.path
        self.sent.truncate(first.sent_count)
        for ancestor in later:
            for move in ancestor.last_moves:
                for message in move.outcome.sent:
                    self.sent.add(message)

    def _commit_prefix(
        self, stack: deque[Iterator[SearchPoint]], visited: dict[object, None], point: SearchPoint
    ) -> None:
        """Make the older half of the stack final, and free its memory."""
        for _ in range(WINDOW // 2):
            stack.popleft()
        for key in list(visited)[: len(visited) - WINDOW]:
            del visited[key]

        # Cutting the chain of parents lets the older points be freed.
        if not self.keeps_steps:
            for _ in range(WINDOW):
                if point.parent is None:
                    return
                point = point.parent
            point.parent = None

    def is_end(self, point: SearchPoint) -> bool:
        return all(done == len(log) for done, log in zip(point.positions, self.logs, strict=True))

    def diagnose(self, point: SearchPoint, k: int, event: Event) -> StuckEvent:
        """Explain why the event of node ``k`` cannot happen at ``point``, and list the enabled steps."""
        if event.is_glued:  # if this event matches, the obstacle is in the one that is glued to it
            after = next(self._match(point, k, event, [], point.state), None)
            if after:
                return self.diagnose(after, k, self.logs[k][after.positions[k]])

        since = self.logs[k][point.positions[k] - 1].time if point.positions[k] else -inf
        if self.hidden is not None:
            obstacle = self.matcher.obstacle(point.state, event)
            return StuckEvent(event, obstacle, self.matcher.enabled_steps(point.state, event), since)

        states = list(self.delivery_states(self.matcher.apply_given(point.state, event), event))
        obstacles = [self.matcher.obstacle(state, event) for state in states]
        best = min(obstacles, key=lambda obstacle: obstacle.awaits_message)
        return StuckEvent(event, best, self.matcher.enabled_steps(states[0], event), since)

    def pending(self, point: SearchPoint) -> list[tuple[int, Event]]:
        """Return the next event of each node, ordered by time and then by the node's progress."""
        unfinished = [k for k, log in enumerate(self.logs) if point.positions[k] < len(log)]
        events = [(k, self.logs[k][point.positions[k]]) for k in unfinished]
        return sorted(events, key=lambda pair: (self._time(point, *pair), point.positions[pair[0]]))

    def _time(self, point: SearchPoint, k: int, event: Event) -> float:
        """Return the sort time of an event. A node that restarts crashed at some time after its last line."""
        if event.step == "restart" and not self.hidden:
            return 0  # no other node observes the downtime
        if self.order is not Interleaving.EARLY_RESTARTS or event.step not in ("crash", "restart"):
            return event.time - self.clock_offsets.get(k, 0)
        before = [earlier.time for earlier in self.logs[k][: point.positions[k]] if earlier.step != "crash"]
        return before[-1] if before else event.time

    def _successors(self, point: SearchPoint) -> Iterator[SearchPoint]:
        """Yield the points that explain one more event, or else those after a step whose line may be missing."""
        pending = self.pending(point)
        has_match = False
        for matches in self._attempts(point, pending):
            for after in matches:
                has_match = True
                yield after
            if has_match and self.order is not Interleaving.ALL:
                return

        if point.missing >= self.missing:
            return
        for _, event in pending:
            if self.hidden is not None:
                for moves, state in self.hidden.missing(point.state, event):
                    yield SearchPoint(point.positions, state, tuple(moves), point, point.missing + 1)
            elif not has_match:
                yield from self._missing_steps(point, event)

    def _attempts(self, point: SearchPoint, pending: list[tuple[int, Event]]) -> Iterator[Iterable[SearchPoint]]:
        """Yield the matches of each pending event, after hidden steps if needed. Faults are tried last."""
        if self.hidden is None:
            for k, event in pending:
                matches = self._match(point, k, event, [], point.state)
                first = next(matches, None)
                if first is not None and self._glued_can_follow(first, k, event):
                    yield chain([first], matches)
            return

        lost = self.hidden.lose_unneeded(point.state, point.positions)
        is_greedy = self.order is Interleaving.GREEDY
        if is_greedy:
            # Without timestamps, no event is the earliest.
            earliest = pending[:1] if pending[0][1].time else pending
            for k, event in earliest:
                yield self._match(point, k, event, *lost)
        for kind, (k, event) in product(HiddenKind, pending):
            sends = [] if is_greedy else [self.hidden.send_ahead(point.state, event, point.positions)]
            prefixes = chain(sends, self.hidden.paths(lost, event, point.positions, kind))
            yield (after for moves, state in prefixes for after in self._match(point, k, event, moves, state))

    def _glued_can_follow(self, point: SearchPoint, k: int, event: Event) -> bool:
        """Return whether the events that are glued to ``event`` can follow it immediately."""
        if not event.is_glued or point.positions[k] == len(self.logs[k]):
            return True
        following = self.logs[k][point.positions[k]]
        after = next(self._match(point, k, following, [], point.state), None)
        return after is not None and self._glued_can_follow(after, k, following)

    def _match(
        self, point: SearchPoint, k: int, event: Event, moves: list[MatchedStep], state: State
    ) -> Iterator[SearchPoint]:
        """Yield the matches of ``event`` in ``state``, which the hidden ``moves`` have led to."""
        positions = (*point.positions[:k], point.positions[k] + 1, *point.positions[k + 1 :])

        if event.step in (SEEN, HEARD):
            before = self.matcher.apply_given(state, event)
            has_arrived = event.step == SEEN or event.unlogged or any(True for _ in self.sent.matching(event))
            if has_arrived and not self.matcher.differences(before, event, event.had | event.has):
                yield SearchPoint(positions, before, tuple(moves), point, point.missing, point.sent_count)
            return

        if self.hidden is None:  # any message ever sent may arrive
            self.sent.truncate(point.sent_count)
            for before in self.delivery_states(self.matcher.apply_given(state, event), event):
                for outcome in self.matcher.outcomes(before, event):
                    yield self._after(point, positions, MatchedStep(before, outcome, event))
            return

        copies, before = self.hidden.duplicate(self.matcher.apply_given(state, event), event, positions)
        for outcome in self.matcher.outcomes(before, event):
            move = MatchedStep(before, outcome, event)
            repairs, after = self.hidden.repair(move.after) if moves else ([], move.after)
            yield SearchPoint(positions, after, (*moves, *copies, move, *repairs), point, point.missing)

    def _missing_steps(self, point: SearchPoint, event: Event) -> Iterator[SearchPoint]:
        """Yield steps whose lines may be missing, of the event's node or of its sender."""
        names = self.matcher.names.nodes
        for node in dict.fromkeys((names[event.node], names.get(event.sender, names[event.node]))):
            self.sent.truncate(point.sent_count)
            arriving = [self.sent.with_only(point.state, message) for message in self.sent.recent_to(node)]
            for before in (point.state, *arriving):
                for outcome in self.matcher.node_outcomes(before, node):
                    after = self._after(point, point.positions, MatchedStep(before, outcome, None, is_missing=True))
                    if after.state != point.state:
                        yield after

    def _after(self, point: SearchPoint, positions: tuple[int, ...], move: MatchedStep) -> SearchPoint:
        """Return the point after a step, whose messages are moved from the links into ``sent``."""
        self.sent.truncate(point.sent_count)
        for message in move.outcome.sent:
            self.sent.add(message)
        state = self.sent.with_only(move.after)
        return SearchPoint(positions, state, (move,), point, point.missing + move.is_missing, len(self.sent))

    def delivery_states(self, state: State, event: Event) -> Iterator[State]:
        """Yield ``state`` once for each message that ``event`` may receive, with only that message in transit."""
        messages: Sequence[Message] = list(self.sent.matching(event))
        if not messages and event.unlogged and event.sender is not None:
            messages = list(self.matcher.assumed_messages(event, self.sent.networks))
        for message in messages:
            yield self.sent.with_only(state, message)
        if event.message is None or not self.matcher.may_receive(event) or not messages:
            yield state
