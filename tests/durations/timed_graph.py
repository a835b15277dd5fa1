"""A graph whose edges take time: what is reachable when, and which fair runs it has."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from math import inf
from typing import Any, NamedTuple


class TooLarge(Exception):
    """The graph has more states than were allowed."""


class Edge(NamedTuple):
    target: Any
    delay: int
    duty: tuple[str, Any] | None = None
    """For a fair step, "weak" or "strong", and what identifies the step."""
    is_tie: bool = False
    is_fault: bool = False
    cause: Any = None


class TimedGraph:
    """States are numbered. Of those with the same ``key``, the first one found stands for all."""

    def __init__(
        self, initial: Iterable[Any], edges_of: Callable[[Any], Iterable[Edge]], key: Callable[[Any], Any], most: int
    ) -> None:
        self.states: list[Any] = []
        numbers: dict[Any, int] = {}

        def number(state: Any) -> int:
            found = numbers.setdefault(key(state), len(numbers))
            if found == len(self.states):
                self.states.append(state)
            if found > most:
                raise TooLarge
            return found

        self.initial = set(map(number, initial))
        self.edges = [{edge._replace(target=number(edge.target)) for edge in edges_of(state)} for state in self.states]
        self.everywhere = set(range(len(self.states)))

    def where(self, condition: Callable[[Any], bool]) -> set[int]:
        return {k for k, state in enumerate(self.states) if condition(state)}

    def reachable(self, start: set[int], may_take: Callable[[Edge], bool]) -> set[int]:
        return _closure(start, lambda k: (edge.target for edge in self.edges[k] if may_take(edge)))

    def timeline(self, observe: Callable[[Any], Any], end: int) -> dict[int, set[Any]]:
        """Return what can be observed at each time up to ``end``."""
        observed = [observe(state) for state in self.states]
        entered = defaultdict(set, {0: self.initial})
        seen = {}
        while entered and (time := min(entered)) <= end:
            present = self.reachable(entered.pop(time), lambda edge: not edge.delay)
            seen[time] = {observed[k] for k in present}
            for edge in (edge for k in present for edge in self.edges[k] if edge.delay):
                entered[time + edge.delay].add(edge.target)
        return seen

    def histories(self, observe: Callable[[Any], Any]) -> Callable[[frozenset[int]], dict[Any, frozenset[int]]]:
        """Return the subset construction: where each next delay and observation lead. The empty set is the start."""
        observed = [observe(state) for state in self.states]

        def unnoticed(k: int) -> Iterator[int]:
            return (edge.target for edge in self.edges[k] if not edge.delay and observed[edge.target] == observed[k])

        def following(present: frozenset[int]) -> dict[Any, frozenset[int]]:
            edges = [e for k in present for e in self.edges[k] if e.delay or observed[e.target] != observed[k]]
            targets = defaultdict(set)
            for edge in edges if present else [Edge(k, 0) for k in self.initial]:
                targets[edge.delay, observed[edge.target]].add(edge.target)
            return {event: frozenset(_closure(states, unnoticed)) for event, states in targets.items()}

        return following

    def fair_loops(self, region: set[int]) -> set[int]:
        """Return the states on fair loops within ``region`` that take time and have no tie."""
        found: set[int] = set()
        for component in self._components(region, lambda edge: not edge.is_tie):
            inner = [edge for k in component for edge in self.edges[k] if edge.target in component and not edge.is_tie]
            if not any(edge.delay for edge in inner):
                continue
            done = {edge.duty for edge in inner}
            owed = {k: {edge.duty for edge in self.edges[k] if edge.duty} - done for k in component}
            unfair = {k for k in component if any(fairness == "strong" for fairness, _ in owed[k])}
            if unfair:
                found |= self.fair_loops(component - unfair)
            elif not set.intersection(*owed.values()):
                found |= component
        return found

    def eventually(self, goal: set[int]) -> bool:
        return not self.fair_loops(self.reachable(self.initial - goal, lambda edge: edge.target not in goal))

    def always_eventually(self, goal: set[int]) -> bool:
        return not self.fair_loops(self.everywhere - goal)

    def eventually_always(self, goal: set[int]) -> bool:
        return self.fair_loops(self.everywhere) <= goal

    def always_has_fair_run(self) -> bool:
        sources = self._sources(self.everywhere, lambda edge: True)
        return _closure(self.fair_loops(self.everywhere), sources.__getitem__) == self.everywhere

    def has_instant_loop(self) -> bool:
        components = self._components(self.everywhere, lambda edge: not edge.delay)
        return any(not e.delay and e.target in part for part in components for k in part for e in self.edges[k])

    def longest_stay(self, region: set[int]) -> float:
        """Return the most time within ``region`` without a fault; if only ties make that endless, without a tie."""
        with_ties = self._longest_path(region, lambda edge: not edge.is_fault)
        if with_ties < inf or not self.repeats_ties(region):
            return with_ties

        def is_untied(edge: Edge) -> bool:
            return edge.target in region and not edge.is_fault and not edge.is_tie

        entered = {e.target for k in self.everywhere for e in self.edges[k] if e.is_fault or k not in region}
        return self._longest_path(self.reachable((entered | self.initial) & region, is_untied), is_untied)

    def repeats_ties(self, region: set[int]) -> bool:
        components = self._components(region, lambda edge: not edge.is_fault)
        return any(e.is_tie and e.target in part for part in components for k in part for e in self.edges[k])

    def _longest_path(self, region: set[int], may_take: Callable[[Edge], bool]) -> float:
        def stays(edge: Edge) -> bool:
            return edge.target in region and may_take(edge)

        ahead: dict[int, int] = {}
        for component in reversed(list(self._components(region, stays))):
            edges = [edge for k in component for edge in self.edges[k] if stays(edge)]
            if any(edge.delay and edge.target in component for edge in edges):
                return inf
            exits = [edge.delay + ahead[edge.target] for edge in edges if edge.target not in component]
            ahead |= dict.fromkeys(component, max(exits, default=0))
        return max(ahead.values(), default=0)

    def _sources(self, region: set[int], may_take: Callable[[Edge], bool]) -> dict[int, set[int]]:
        sources = defaultdict(set)
        for k in region:
            for edge in filter(may_take, self.edges[k]):
                sources[edge.target].add(k)
        return sources

    def _components(self, region: set[int], may_take: Callable[[Edge], bool]) -> Iterator[set[int]]:
        """Yield the strongly connected components in topological order, by Kosaraju's algorithm."""
        finished = []
        unseen = set(region)
        stack = [(k, False) for k in region]
        while stack:
            k, is_finished = stack.pop()
            if is_finished:
                finished.append(k)
            elif k in unseen:
                unseen.remove(k)
                stack.append((k, True))
                stack += [(edge.target, False) for edge in self.edges[k] if may_take(edge)]

        sources = self._sources(region, may_take)
        left = set(region)
        for root in reversed(finished):
            if root in left:
                component = _closure({root}, lambda k: sources[k] & left)
                left.difference_update(component)
                yield component


def _closure(start: set[int], neighbors: Callable[[int], Iterable[int]]) -> set[int]:
    found = set(start)
    stack = list(start)
    while stack:
        new = set(neighbors(stack.pop())) - found
        found |= new
        stack += new
    return found
