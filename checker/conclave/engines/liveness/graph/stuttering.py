"""Adds stuttering edges to idle states, in which a run may stay forever.

A state is *idle* if it enables only steps without fairness (faults, rules with ``fair=None``). A run need not take any
of them, but the graph algorithms leave every state that has transitions, so staying must be an explicit edge. For LTL
it leads to a terminal copy of the state, which makes the choice final. For CTL it is a self-loop, which preserves
reachability.
"""

from dataclasses import dataclass, replace

import numpy as np

from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array, UInt32Array
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_csr import mark_idle_states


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
        if state < self.first:
            return state
        return int(self.idle[state - self.first])

    def extend_states(self, values: BoolArray) -> BoolArray:
        """Extend a mask over the original states to the copies."""
        if not self.copies:
            return values
        return np.concatenate([values, values[self.idle]])

    def extend_labels(self, values: BoolArray) -> BoolArray:
        """Extend a mask over the original labels to the stuttering label, which matches no step."""
        return np.append(values, False)


def without_stuttering(graph: Graph, fairness: FairnessGroups) -> StutteringGraph:
    """Wrap the graph unchanged, for pure reachability formulas."""
    label = int(fairness.group_of_label.size)
    extended = FairnessGroups(np.append(fairness.group_of_label, np.int32(-1)), fairness.kinds)
    return StutteringGraph(graph, extended, idle=np.empty(0, np.int64), label=label, first=graph.states, copies=False)


def with_stuttering(graph: Graph, fairness: FairnessGroups, copies: bool) -> StutteringGraph:
    """Add the stuttering edges: to terminal copies if ``copies``, otherwise as self-loops."""
    plain = without_stuttering(graph, fairness)
    idle = idle_states(graph.offsets, graph.labels, fairness.group_of_label)
    if not idle.size:
        return plain

    if copies:
        states = graph.states + idle.size
        targets = np.arange(graph.states, states)
    else:
        states = graph.states
        targets = idle
    extended = graph.with_edges(idle, targets, plain.label, states)
    return replace(plain, graph=extended, idle=idle, copies=copies)


def idle_states(offsets: Int64Array, labels: UInt32Array, group_of_label: Int32Array) -> Int64Array:
    """Return the non-terminal states that enable no fairness group."""
    is_idle = np.empty(offsets.size - 1, np.bool_)
    call(mark_idle_states, offsets, labels, group_of_label, is_idle.size, is_idle)
    return np.flatnonzero(is_idle)
