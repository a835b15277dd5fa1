"""Counts races by the definition in docs/engines.md, without knowing the order that Conclave chooses.

One of the messages in transit has its *turn*. Any other that arrives is a race, and so is a timeout that expires while
one is in transit. Nothing else is: no fault, no rule, no wait, and no choice within a handler.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from math import inf
from typing import Any

from tests.durations.event_queue import TIMEOUT
from tests.durations.timed_graph import Edge, TimedGraph
from tests.stand_ins.runs import OUTSIDE, Runs


class Races:
    """The races of the runs of one model."""

    def __init__(self, runs: Runs) -> None:
        self._runs = runs
        self._edges = runs.graph.edges
        is_fifo = runs.simulation.model.order == "fifo"
        self._turns = [_possible_turns([one.link for one in world.arrivals], is_fifo) for world in runs.worlds]
        self._sources = defaultdict(set)
        for k, edges in enumerate(self._edges):
            for edge in edges:
                self._sources[edge.target].add(k)

    def needed_for(self, condition: str) -> float:
        """Return how many races suffice to reach a condition, whichever message has its turn in each state."""
        goal = self._runs.where(condition)
        needed = [0 if k in goal else inf for k in range(len(self._edges))]
        changed = set(goal)
        while changed:
            stale = set().union(*(self._sources[k] for k in changed)) - goal
            changed = set()
            for k in stale:
                edges = self._edges[k]
                worst = max(min(_is_race(e, turn) + needed[e.target] for e in edges) for turn in self._turns[k])
                if worst < needed[k]:
                    needed[k] = worst
                    changed.add(k)
        return min(needed[k] for k in self._runs.graph.initial)

    def runs_with(self, races: int) -> Runs:
        """Return the runs that have at most so many races in every order."""

        def edges(state: Any) -> Iterator[Edge]:
            if state is OUTSIDE:
                return
            k, spent = state
            for edge in self._edges[k]:
                total = spent + any(_is_race(edge, turn) for turn in self._turns[k])
                yield edge._replace(target=(edge.target, total) if total <= races else OUTSIDE)

        runs = self._runs
        graph = TimedGraph([(k, 0) for k in runs.graph.initial], edges, lambda state: state, inf)
        return Runs(runs.simulation, graph, [state and runs.worlds[state[0]] for state in graph.states])


def _possible_turns(links: list[Any], is_fifo: bool) -> list[int | None]:
    """Return the indices of the messages that may arrive next, or only None if there is none."""
    return [k for k, link in enumerate(links) if not is_fifo or links.index(link) == k] or [None]


def _is_race(edge: Edge, turn: int | None) -> bool:
    if edge.cause == TIMEOUT:
        return turn is not None
    return edge.cause is not None and edge.cause != turn
