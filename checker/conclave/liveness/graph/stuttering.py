"""Adds stuttering edges to idle states, in which a run may stay forever.

A state is *idle* if it enables only steps without fairness (faults, rules with ``fair=None``). A run need not take any
of them, but the graph algorithms leave every state that has transitions, so staying must be an explicit edge. For LTL
it leads to a terminal copy of the state, which makes the choice final. For CTL it is a self-loop, which preserves
reachability.
"""

from dataclasses import dataclass

import numpy as np

from conclave.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array, UInt32Array
from conclave.liveness.graph.fairness import FairnessGroups
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.kernels_csr import find_idle_states, insert_edges


@dataclass(frozen=True)
class StutteringGraph:
    """A graph with a stuttering edge in each idle state.

    fairness: the original constraints, extended by the stuttering ``label``, which is in no group.
    idle: the idle states, in ascending order.
    copies: whether the k-th idle state has a terminal copy, numbered ``first + k``.
    """

    graph: Graph
    fairness: FairnessGroups
    idle: Int64Array
    label: int
    first: int
    copies: bool

    def original(self, state: int) -> int:
        """Map a copy to its idle state, and any other state to itself."""
        return int(self.idle[state - self.first]) if state >= self.first else state

    def extend_states(self, values: BoolArray) -> BoolArray:
        """Extend a mask over the original states to the copies."""
        return np.concatenate([values, values[self.idle]]) if self.copies and self.idle.size else values

    def extend_labels(self, values: BoolArray) -> BoolArray:
        """Extend a mask over the original labels to the stuttering label, which matches no step."""
        return np.append(values, False)


def without_stuttering(graph: Graph, fairness: FairnessGroups) -> StutteringGraph:
    """Wrap the graph unchanged, for pure reachability formulas."""
    label = int(fairness.group_of_label.size)
    extended = FairnessGroups(np.append(fairness.group_of_label, np.int32(-1)), fairness.kinds)
    return StutteringGraph(graph, extended, np.empty(0, np.int64), label, graph.states, False)


def with_stuttering(graph: Graph, fairness: FairnessGroups, copies: bool) -> StutteringGraph:
    """Add the stuttering edges: to terminal copies if ``copies``, otherwise as self-loops."""
    plain = without_stuttering(graph, fairness)
    label, extended = plain.label, plain.fairness
    idle = idle_states(graph.offsets, graph.labels, fairness.group_of_label)
    states = graph.states
    if not idle.size:
        return plain
    new_targets = np.arange(states, states + idle.size, dtype=np.uint32) if copies else idle.astype(np.uint32)
    total = states + (idle.size if copies else 0)
    arrays = append_edges(graph, idle, new_targets, label, total)
    return StutteringGraph(Graph(*arrays, graph.initial), extended, idle, label, states, copies)


def idle_states(offsets: Int64Array, labels: UInt32Array, group_of_label: Int32Array) -> Int64Array:
    """Return the non-terminal states that enable no fairness group."""
    graph = (offsets, labels, np.ascontiguousarray(group_of_label, np.int32), offsets.size - 1)
    idle = np.empty(0, np.int64)
    count = call(find_idle_states, *graph, idle, 0)
    if count:
        idle = np.empty(count, np.int64)
        call(find_idle_states, *graph, idle, count)
    return idle


def append_edges(
    graph: Graph, sources: Int64Array, new_targets: UInt32Array, label: int, states: int
) -> tuple[Int64Array, UInt32Array, UInt32Array]:
    """Return the offsets, targets and labels after appending one edge to each of the ascending ``sources``."""
    out_offsets = np.empty(states + 1, np.int64)
    out_targets, out_labels = np.empty((2, graph.transitions + sources.size), np.uint32)
    inputs = (graph.offsets, graph.states, graph.targets, graph.labels, sources)
    call(insert_edges, *inputs, sources.size, new_targets, label, states, out_offsets, out_targets, out_labels)
    return out_offsets, out_targets, out_labels
