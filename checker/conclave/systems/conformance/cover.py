"""Transition coverage: runs that take every step from every state of a model, in breadth-first order."""

from __future__ import annotations

from collections import Counter, deque

from conclave.systems.conformance.pair import Pair
from conclave.systems.conformance.side_by_side import Difference, side_by_side
from conclave.systems.conformance.ways import Place, Way


class Cover:
    """Tests uncovered transitions until none is left or ``max_steps`` steps have been taken.

    Each run takes a shortest path to an uncovered transition and continues greedily, preferring rarely used rules.
    After a difference only shorter runs are tried, so the last difference has a shortest run, provided that the
    system's behavior depends only on the model's state.
    """

    def __init__(self, setup: Pair, max_steps: int) -> None:
        self.pair, self._most, self._end = setup, max_steps, setup.steps + max_steps
        self.found: Difference | None = None
        self.taken: Counter[str] = Counter()
        """Number of covered transitions per rule."""
        self.is_complete = False
        self._left: dict[Place, list[Way]] = {}
        self._reached: dict[Place, tuple[Place, Way] | None] = dict.fromkeys(setup.ways.initial)

    def go(self) -> None:
        queue = deque((state, 0) for state in self._reached)
        while queue:
            state, depth = queue.popleft()
            if self._is_over(depth):
                return
            for edge in self.pair.ways.out_of(state):
                if edge.target not in self._reached:
                    self._reached[edge.target] = state, edge
                    queue.append((edge.target, depth + 1))
            if self._reached[state] is None:
                self._run(state)
            while self._left_at(state):
                if self._is_over(depth):
                    return
                self._run(state)
        self.is_complete = self.found is None

    @property
    def states(self) -> int:
        return len(self._left)

    def _is_over(self, depth: int) -> bool:
        difference = self.found
        is_enough = difference is not None and (difference.is_endless or depth >= len(difference.path) - 1)
        return is_enough or self.pair.steps >= self._end

    def _left_at(self, state: Place) -> list[Way]:
        if state not in self._left:
            self._left[state] = list(self.pair.ways.out_of(state))
        return self._left[state]

    def _run(self, state: Place) -> None:
        start, path = self.path(state)
        try:
            with side_by_side(self.pair, start) as run:
                for edge in path:
                    run.take(edge)
                while (uncovered := self._left_at(run.place)) and not self._is_over(len(run.path)):
                    edge = min(uncovered, key=lambda edge: self.taken[edge.step.rule])
                    uncovered.remove(edge)
                    self.taken[edge.step.rule] += 1
                    run.take(edge)
        except Difference as difference:
            self.found, self._end = difference, self.pair.steps + self._most
            if len(difference.path) <= len(path):  # the system fails before it reaches this state
                self._left[state] = []

    def path(self, state: Place) -> tuple[Place, list[Way]]:
        path: list[Way] = []
        while (parent := self._reached[state]) is not None:
            state, edge = parent
            path.append(edge)
        return state, path[::-1]
