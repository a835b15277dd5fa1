"""The coarsest strong bisimulation of two state graphs, by signature-based partition refinement.

The initial partition groups states by observation. Each round splits the classes by the set of successor classes,
hashed as a sum of random numbers. The final partition is verified exactly, so a collision cannot go unnoticed.
"""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines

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
        pairs = _successor_pairs(sources, classes[targets], count)
        weights = random.integers(0, 1 << 63, count, np.uint64, endpoint=True)
        signatures = np.zeros(len(classes), np.uint64)
        np.add.at(signatures, pairs // count, weights[pairs % count])
        order = np.lexsort((signatures, classes))
        changes = (np.diff(classes[order]) != 0) | (np.diff(signatures[order]) != 0)
        refined = np.empty_like(classes)
        refined[order] = np.concatenate(([0], np.cumsum(changes)))
        new_count = int(refined.max(initial=-1)) + 1
        if new_count == count:
            _assert_stable(classes, pairs, count)
            return classes
        classes, count = refined, new_count


def _successor_pairs(sources: Ints, classes: Ints, count: int) -> Ints:
    """Return the distinct pairs (state, successor class), sorted and encoded as ``state * count + class``."""
    return sorted_unique(sources * count + classes)


def sorted_unique(numbers: Ints) -> Ints:
    """Equivalent to ``np.unique``, but many times faster."""
    ordered = np.sort(numbers)
    return ordered[np.concatenate(([True], np.diff(ordered) != 0))[: len(ordered)]]


def _assert_stable(classes: Ints, pairs: Ints, count: int) -> None:
    """Assert that all states of a class have the same successor classes."""
    sources, successors = pairs // count, pairs % count
    first = np.full(count, len(classes), np.int64)
    np.minimum.at(first, classes, np.arange(len(classes)))
    degree = np.bincount(sources, minlength=len(classes))
    same_degree = degree == degree[first[classes]]
    expected = first[classes[sources]] * count + successors
    index = np.minimum(np.searchsorted(pairs, expected), len(pairs) - 1)
    assert same_degree.all() and (pairs[index] == expected).all(), "states of one class behave differently"
