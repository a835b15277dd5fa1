"""The state graph in compressed sparse row (CSR) format."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Protocol

import numpy as np
from numpy.typing import ArrayLike, NDArray

from conclave.base.errors import UsageError
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.kernels_csr import reverse_edges

BoolArray = NDArray[np.bool_]
Int32Array = NDArray[np.int32]
Int64Array = NDArray[np.int64]
UInt32Array = NDArray[np.uint32]

NO_STEP = 0xFFFFFFFF
"""The label of stuttering in a terminal state, in unsigned label arrays."""

STUTTER = -1
"""The label of stuttering in a terminal state, in lassos."""


class GraphArrays(Protocol):
    """Any object with the four arrays of a ``Graph``, such as the explorer's graph."""

    @property
    def offsets(self) -> Any: ...

    @property
    def targets(self) -> Any: ...

    @property
    def labels(self) -> Any: ...

    @property
    def initial(self) -> Any: ...


@dataclass(frozen=True)
class Graph:
    """A labeled transition system in compressed sparse rows.

    A state without transitions is terminal: a run stutters there forever. Inconsistent arrays raise ``UsageError``.

    offsets: the transitions out of state s are ``range(offsets[s], offsets[s + 1])``.
    targets: the target state of each transition.
    labels: the label of each transition, which identifies its rule instance.
    """

    offsets: Int64Array
    targets: UInt32Array
    labels: UInt32Array
    initial: Int64Array

    def __post_init__(self) -> None:
        states, transitions = self.states, self.transitions
        if states < 0 or self.labels.size != transitions:
            raise UsageError("a state graph needs states + 1 offsets, and as many labels as targets")
        if self.offsets[0] != 0 or self.offsets[-1] != transitions or (self.offsets[1:] < self.offsets[:-1]).any():
            raise UsageError("the offsets of a state graph grow from 0 to the number of transitions")
        if transitions and int(self.targets.max()) >= states:
            raise UsageError(f"a transition leads to state {int(self.targets.max())}; there are {states} states")
        if self.initial.size and not 0 <= int(self.initial.min()) <= int(self.initial.max()) < states:
            raise UsageError(f"an initial state is outside of the {states} states")

    @staticmethod
    def wrap(graph: GraphArrays) -> Graph:
        """Return ``graph`` as a ``Graph``, copying only the arrays whose type differs."""
        if isinstance(graph, Graph):
            return graph
        return Graph.from_arrays(graph.offsets, graph.targets, graph.labels, graph.initial)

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

    def successors(self, state: int) -> Iterator[tuple[int, int]]:
        """Yield the label and target of each transition out of ``state``."""
        first, last = int(self.offsets[state]), int(self.offsets[state + 1])
        for label, target in zip(self.labels[first:last], self.targets[first:last], strict=True):
            yield int(label), int(target)

    @cached_property
    def terminal(self) -> BoolArray:
        return np.asarray(self.offsets[1:] == self.offsets[:-1], np.bool_)

    @cached_property
    def transposed(self) -> tuple[Int64Array, UInt32Array]:
        """The offsets and sources of the incoming transitions of each state."""
        return transpose(self.offsets, self.targets)


def transpose(offsets: Int64Array, targets: UInt32Array) -> tuple[Int64Array, UInt32Array]:
    """Return the offsets and sources of the reversed graph."""
    states = int(offsets.size) - 1
    reverse, cursor = np.zeros(states + 1, np.int64), np.empty(states, np.int64)
    sources = np.empty(targets.size, np.uint32)
    call(reverse_edges, offsets, targets, states, reverse, sources, cursor)
    return reverse, sources
