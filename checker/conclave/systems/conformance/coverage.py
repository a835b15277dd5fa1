"""Transition coverage: runs that take every step from every state of a model, in breadth-first order."""

from __future__ import annotations

from collections import Counter, deque

from conclave.systems.conformance.lazy_graph import GraphEdge, PackedState
from conclave.systems.conformance.lockstep import Difference, start_lockstep
from conclave.systems.conformance.setup import ConformanceSetup


class TransitionCover:
    """Tests uncovered transitions until none is left or ``max_steps`` steps have been taken.

    Each run takes a shortest path to an uncovered transition and continues greedily, preferring rarely used rules.
    After a difference only shorter runs are tried, so the last difference has a shortest run, provided that the
    system's behavior depends only on the model's state.
    """

    def __init__(self, setup: ConformanceSetup, max_steps: int) -> None:
        self.setup, self._max_steps, self._step_limit = setup, max_steps, setup.steps + max_steps
        self.difference: Difference | None = None
        self.taken: Counter[str] = Counter()
        """Number of covered transitions per rule."""
        self.is_complete = False
        self._uncovered: dict[PackedState, list[GraphEdge]] = {}
        self._parents: dict[PackedState, tuple[PackedState, GraphEdge] | None] = dict.fromkeys(setup.graph.initial)

    def explore(self) -> None:
        queue = deque((state, 0) for state in self._parents)
        while queue:
            state, depth = queue.popleft()
            if self._should_stop(depth):
                return
            for edge in self.setup.graph.edges_from(state):
                if edge.target not in self._parents:
                    self._parents[edge.target] = state, edge
                    queue.append((edge.target, depth + 1))
            if self._parents[state] is None:
                self._run_from(state)
            while self._uncovered_at(state):
                if self._should_stop(depth):
                    return
                self._run_from(state)
        self.is_complete = self.difference is None

    @property
    def states(self) -> int:
        return len(self._uncovered)

    def _should_stop(self, depth: int) -> bool:
        difference = self.difference
        is_enough = difference is not None and (difference.is_timeout or depth >= len(difference.path) - 1)
        return is_enough or self.setup.steps >= self._step_limit

    def _uncovered_at(self, state: PackedState) -> list[GraphEdge]:
        if state not in self._uncovered:
            self._uncovered[state] = list(self.setup.graph.edges_from(state))
        return self._uncovered[state]

    def _run_from(self, state: PackedState) -> None:
        start, path = self.shortest_path(state)
        try:
            with start_lockstep(self.setup, start) as run:
                for edge in path:
                    run.take(edge)
                while (uncovered := self._uncovered_at(run.packed)) and not self._should_stop(len(run.path)):
                    edge = min(uncovered, key=lambda edge: self.taken[edge.step.rule])
                    uncovered.remove(edge)
                    self.taken[edge.step.rule] += 1
                    run.take(edge)
        except Difference as difference:
            self.difference, self._step_limit = difference, self.setup.steps + self._max_steps
            if len(difference.path) <= len(path):  # the system fails before it reaches this state
                self._uncovered[state] = []

    def shortest_path(self, state: PackedState) -> tuple[PackedState, list[GraphEdge]]:
        path: list[GraphEdge] = []
        while (parent := self._parents[state]) is not None:
            state, edge = parent
            path.append(edge)
        return state, path[::-1]
