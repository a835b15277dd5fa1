"""Trace inclusion up to stuttering: finds a shortest observable run of one graph that the other graph lacks.

A breadth-first search explores the product of the first graph with the subset construction of the second. Steps that
leave the observation unchanged are ignored. Both graphs are first reduced to their bisimulation quotients.

The coarsest bisimulation comes from partition refinement, starting from the observations. Each round splits the classes
by the set of successor classes, hashed as a sum of random numbers. The final partition is verified exactly, so a
collision cannot go unnoticed.
"""

from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines

_Pair = tuple[int, frozenset[int]]
"""A state of the first graph, and the states of the second graph that match it."""

Ints = NDArray[np.int64]


@dataclass(frozen=True)
class ObservedGraph:
    """A labeled state graph. The successors of state s are ``targets[offsets[s]:offsets[s + 1]]``.

    observations: for each state, a number that identifies what is observable in it.
    """

    offsets: Ints
    targets: Ints
    initial: Ints
    observations: Ints


def bisimulation_classes(a: ObservedGraph, b: ObservedGraph) -> tuple[Ints, Ints]:
    """Return the class of each state of ``a`` and of ``b``. States are bisimilar if their classes are equal."""
    # Both graphs are refined as one, so that their classes are comparable.
    states = len(a.observations)
    observations = np.concatenate((a.observations, b.observations))
    sources = np.repeat(np.arange(len(observations)), np.concatenate((np.diff(a.offsets), np.diff(b.offsets))))
    targets = np.concatenate((a.targets.astype(np.int64), b.targets.astype(np.int64) + states))
    classes = _refine(np.unique(observations, return_inverse=True)[1].reshape(-1), sources, targets)
    return classes[:states], classes[states:]


def _refine(classes: Ints, sources: Ints, targets: Ints) -> Ints:
    random = np.random.default_rng(0)
    count = int(classes.max(initial=-1)) + 1
    while True:
        check_deadlines()
        pairs = sorted_unique(sources * count + classes[targets])  # each encodes a state and a successor class
        weights = random.integers(0, 1 << 63, count, np.uint64, endpoint=True)
        signatures = np.zeros(len(classes), np.uint64)
        np.add.at(signatures, pairs // count, weights[pairs % count])

        # Sorting makes equal states adjacent. Each change of class or signature then begins a new class.
        order = np.lexsort((signatures, classes))
        changes = (np.diff(classes[order]) != 0) | (np.diff(signatures[order]) != 0)
        refined = np.empty_like(classes)
        refined[order] = np.concatenate(([0], np.cumsum(changes)))

        new_count = int(refined.max(initial=-1)) + 1
        if new_count == count:
            _assert_stable(classes, pairs, count)
            return classes
        classes = refined
        count = new_count


def sorted_unique(numbers: Ints) -> Ints:
    """Equivalent to ``np.unique``, but many times faster."""
    ordered = np.sort(numbers)
    return ordered[np.concatenate(([True], np.diff(ordered) != 0))[: len(ordered)]]


def _assert_stable(classes: Ints, pairs: Ints, count: int) -> None:
    """Assert that all states of a class have the same successor classes."""
    sources = pairs // count
    successors = pairs % count

    # Each state is compared with the first state of its class.
    first = np.full(count, len(classes), np.int64)
    np.minimum.at(first, classes, np.arange(len(classes)))
    degree = np.bincount(sources, minlength=len(classes))
    same_degree = degree == degree[first[classes]]
    expected = first[classes[sources]] * count + successors
    index = np.minimum(np.searchsorted(pairs, expected), len(pairs) - 1)
    assert same_degree.all() and (pairs[index] == expected).all(), "states of one class behave differently"


class _Quotient:
    """The quotient of a state graph by its bisimulation classes."""

    def __init__(self, g: ObservedGraph, classes: Ints) -> None:
        sources = np.repeat(np.arange(len(g.observations)), np.diff(g.offsets))
        count = int(classes.max(initial=0)) + 1
        edges = sorted_unique(classes[sources] * count + classes[g.targets.astype(np.int64)])
        sources, targets = np.divmod(edges, count)
        self._starts = np.searchsorted(sources, np.arange(count + 1)).tolist()
        self._targets: list[int] = targets.tolist()
        observations = np.zeros(count, np.int64)
        observations[classes] = g.observations
        self.observations = observations.tolist()
        self.initial = list(dict.fromkeys(classes[g.initial].tolist()))

    def successors(self, state: int) -> list[int]:
        return self._targets[self._starts[state] : self._starts[state + 1]]

    def closure(self, states: Iterable[int]) -> frozenset[int]:
        reached = set(states)
        stack = list(reached)
        while stack:
            state = stack.pop()
            for target in self.successors(state):
                if target not in reached and self.observations[target] == self.observations[state]:
                    reached.add(target)
                    stack.append(target)
        return frozenset(reached)


def find_unmatched_run(a: ObservedGraph, b: ObservedGraph, classes_a: Ints, classes_b: Ints) -> list[int] | None:
    """Return the states of a shortest run of ``a`` that ``b`` cannot match, or None.

    The classes come from ``bisimulation_classes``. Raises the exceptions of ``check_deadlines``.
    """
    qa = _Quotient(a, classes_a)
    qb = _Quotient(b, classes_b)

    @cache
    def advance(states: frozenset[int], observation: int) -> frozenset[int]:
        """Return the states in which ``b`` may be after the next observation."""
        return qb.closure(t for s in states for t in qb.successors(s) if qb.observations[t] == observation)

    parents: dict[_Pair, _Pair | None] = {}
    queue: deque[_Pair] = deque()

    def visit(pair: _Pair, parent: _Pair | None) -> bool:
        """Record a pair, and return whether no state of ``b`` matches."""
        state, matches = pair
        if pair not in parents:
            parents[pair] = parent
            if state not in matches:  # a bisimilar state matches every continuation
                queue.append(pair)
        return not matches

    for state in qa.initial:
        start = qb.closure(s for s in qb.initial if qb.observations[s] == qa.observations[state])
        if visit((state, start), None):
            return _lift_path(a, classes_a, [state])

    while queue:
        check_deadlines()
        pair = queue.popleft()
        state, matches = pair
        for target in qa.successors(state):
            observation = qa.observations[target]
            if observation == qa.observations[state]:  # a step that cannot be observed needs no answer
                next_matches = matches
            else:
                next_matches = advance(matches, observation)
            if visit((target, next_matches), pair):
                path = [target]
                ancestor: _Pair | None = pair
                while ancestor is not None:
                    path.append(ancestor[0])
                    ancestor = parents[ancestor]
                return _lift_path(a, classes_a, path[::-1])
    return None


def _lift_path(graph: ObservedGraph, classes: Ints, path: list[int]) -> list[int]:
    """Lift a path of the quotient to a path of ``graph``."""
    state = next(s for s in graph.initial.tolist() if classes[s] == path[0])
    states = [state]
    for wanted in path[1:]:
        successors = graph.targets[graph.offsets[state] : graph.offsets[state + 1]].tolist()
        state = next(int(target) for target in successors if classes[target] == wanted)
        states.append(state)
    return states
