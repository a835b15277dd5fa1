"""The state graph in compressed sparse row (CSR) format."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import numpy as np
from numpy.typing import ArrayLike, NDArray

from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_csr import (
    copy_part,
    copy_selected,
    count_selected,
    divert_edges,
    look_up,
    reverse_edges,
)

BoolArray = NDArray[np.bool_]
Int32Array = NDArray[np.int32]
Int64Array = NDArray[np.int64]
UInt32Array = NDArray[np.uint32]

NO_STEP = 0xFFFFFFFF
"""The label of stuttering in a terminal state, in unsigned label arrays."""

STUTTER = -1
"""The label of stuttering in a terminal state, in lassos."""


@dataclass(frozen=True)
class Graph:
    """A labeled transition system in compressed sparse rows.

    A state without transitions is terminal: a run stutters there forever.

    offsets: the transitions out of state s are ``range(offsets[s], offsets[s + 1])``.
    targets: the target state of each transition.
    labels: the label of each transition, which identifies its rule instance.
    """

    offsets: Int64Array
    targets: UInt32Array
    labels: UInt32Array
    initial: Int64Array

    def __post_init__(self) -> None:
        # Kernels check no bounds.
        assert self.labels.size == self.transitions == self.offsets[-1]
        assert self.offsets[0] == 0 and (self.offsets[1:] >= self.offsets[:-1]).all()
        assert not self.transitions or self.targets.max() < self.states
        assert not self.initial.size or 0 <= self.initial.min() <= self.initial.max() < self.states

    @staticmethod
    def from_arrays(offsets: ArrayLike, targets: ArrayLike, labels: ArrayLike, initial: ArrayLike) -> Graph:
        return Graph(
            np.ascontiguousarray(offsets, np.int64),
            np.ascontiguousarray(targets, np.uint32),
            np.ascontiguousarray(labels, np.uint32),
            np.ascontiguousarray(initial, np.int64),
        )

    @property
    def states(self) -> int:
        return int(self.offsets.size) - 1

    @property
    def transitions(self) -> int:
        return int(self.targets.size)

    @cached_property
    def label_count(self) -> int:
        """One more than the highest label."""
        return int(self.labels.max()) + 1 if self.transitions else 0

    def source(self, edge: int) -> int:
        return int(np.searchsorted(self.offsets, edge, side="right")) - 1

    def step(self, edge: int) -> tuple[int, int]:
        """Return the label and target of a transition."""
        return int(self.labels[edge]), int(self.targets[edge])

    def successors(self, state: int) -> Iterator[tuple[int, int]]:
        """Yield the label and target of each transition out of ``state``."""
        return map(self.step, range(self.offsets[state], self.offsets[state + 1]))

    def with_edges(self, sources: Int64Array, targets: ArrayLike, labels: ArrayLike, states: int) -> Graph:
        """Append a transition to each of the ascending ``sources``, and terminal states up to a total of ``states``."""
        slots = self.offsets[sources + 1]
        offsets = np.pad(self.offsets, (0, states - self.states), "edge")
        offsets[1:] += np.bincount(sources, minlength=states).cumsum()
        return Graph(
            offsets, np.insert(self.targets, slots, targets), np.insert(self.labels, slots, labels), self.initial
        )

    def restricted(self, kept: BoolArray) -> Graph:
        """Return the graph with only the transitions in the mask ``kept``."""
        if kept.all():
            return self
        offsets = self._offsets_of(kept)
        targets, labels = np.empty((2, offsets[-1] + 1), np.uint32)
        call(copy_selected, self.targets, self.transitions, kept, targets)
        call(copy_selected, self.labels, self.transitions, kept, labels)
        return Graph(offsets, targets[:-1], labels[:-1], self.initial)

    def part(self, states: BoolArray, labels: BoolArray) -> Graph:
        """Return the graph with only the transitions that begin in one of the states, and have one of the labels."""
        assert states.size == self.states and labels.size >= self.label_count
        offsets = np.empty_like(self.offsets)
        targets, kept = np.empty((2, self.transitions + 1), np.uint32)  # pages that stay unused take no memory
        arrays = self.offsets, self.targets, self.labels
        count = call(copy_part, *arrays, self.states, states, labels, offsets, targets, kept)
        return Graph(offsets, targets[:count], kept[:count], self.initial)

    def diverted(self, avoided: BoolArray, region: Int32Array | None = None) -> Graph:
        """Add a last state, to which the transitions with the ``avoided`` labels lead. They thus stay enabled.

        The transitions of states outside ``region`` get arbitrary targets, which take no memory.
        """
        targets = self.targets
        if avoided.any():
            assert avoided.size >= self.label_count
            targets = np.zeros(self.transitions, np.uint32)
            region = np.zeros(self.states, np.int32) if region is None else region
            call(divert_edges, self.offsets, self.targets, self.labels, self.states, region, avoided, targets)
        return Graph(np.append(self.offsets, np.int64(self.transitions)), targets, self.labels, self.initial)

    def labeled(self, labels: BoolArray) -> BoolArray:
        """Return the mask of the transitions whose labels are in the mask ``labels``."""
        assert labels.size >= self.label_count
        found = np.empty(self.transitions, np.bool_)
        call(look_up, np.ascontiguousarray(labels), self.labels, found.size, found)
        return found

    def origins(self, transitions: BoolArray) -> BoolArray:
        """Return the mask of the states in which one of the transitions begins."""
        return np.asarray(np.diff(self._offsets_of(transitions)) > 0)

    def _offsets_of(self, kept: BoolArray) -> Int64Array:
        assert kept.size == self.transitions
        offsets = np.empty_like(self.offsets)
        call(count_selected, self.offsets, self.states, kept, offsets)
        return offsets

    @cached_property
    def terminal(self) -> BoolArray:
        return np.asarray(self.offsets[1:] == self.offsets[:-1], np.bool_)

    @cached_property
    def transposed(self) -> tuple[Int64Array, UInt32Array]:
        """The offsets and sources of the incoming transitions of each state."""
        offsets = np.zeros(self.states + 1, np.int64)
        cursor = np.empty(self.states, np.int64)
        sources = np.empty(self.transitions, np.uint32)
        call(reverse_edges, self.offsets, self.targets, self.states, offsets, sources, cursor)
        return offsets, sources


def edges_from(offsets: Int64Array, states: NDArray[Any]) -> tuple[Int64Array, Int64Array]:
    """Return the edges that begin in these states, and for each the index of its source among them."""
    counts = offsets[states + 1] - offsets[states]
    sources = np.repeat(np.arange(states.size), counts)
    return np.arange(sources.size) + (offsets[states] - (np.cumsum(counts) - counts))[sources], sources


def region_of(mask: BoolArray) -> Int32Array:
    """Return the ``region`` argument that restricts a graph algorithm to the vertices in ``mask``."""
    return np.subtract(mask, 1, dtype=np.int32)  # 0 inside, -1 outside
