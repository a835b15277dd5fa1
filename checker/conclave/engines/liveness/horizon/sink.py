"""Turns the steps that a bound cuts off into transitions to a terminal sink state.

These steps thus stay enabled for the purpose of fairness: a run that starves one does not count as fair.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int64Array
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import LabelBlock, LabeledSystem, Predicate

Evaluator = Callable[[Sequence[Predicate]], Iterator[BoolArray]]
"""Yields the value of each predicate in all states."""

CutStep = tuple[int, int, LabelBlock]
"""The label of a step within its block, the code of the message that it takes, and the block."""


@dataclass(frozen=True)
class CutTransitions:
    """The transitions that a bound cuts off: their ascending source ``states``, and their indices into ``steps``."""

    states: Int64Array
    indices: NDArray[np.uint32]
    steps: tuple[CutStep, ...]


def find_cut_transitions(
    system: LabeledSystem, evaluate: Evaluator, heads: Mapping[int | None, Expr]
) -> CutTransitions:
    """Find all transitions that a bound cuts off. ``heads`` has the head of each FIFO link on which it matters."""
    states = [np.empty(0, np.int64)]
    indices = [np.empty(0, np.uint32)]
    index_of = dict[CutStep, int]()

    # Only predicates can be evaluated, so each step becomes its condition, followed by the bits of its message.
    terms = Terms()
    messages = (step.message_code or heads.get(step.block.queue, terms.int(0)) for step in system.cut_off)
    bits = [[terms.truth(terms.extract(code, k, 1)) for k in range(code.high.bit_length())] for code in messages]
    conditions = [part for step, own in zip(system.cut_off, bits, strict=True) for part in (step.condition, *own)]
    values = evaluate([Predicate("", condition, (), terms.false) for condition in conditions])

    for step, own in zip(system.cut_off, bits, strict=True):
        enabling = np.flatnonzero(next(values))
        codes = sum((next(values)[enabling].astype(np.int64) << k for k in range(len(own))), np.zeros_like(enabling))
        is_label = step.block.message is not None and step.block.queue is None
        for code in np.unique(codes).tolist():
            key = (code, 0, step.block) if is_label else (0, code, step.block)
            states.append(enabling[codes == code])
            indices.append(np.full(states[-1].size, index_of.setdefault(key, len(index_of)), np.uint32))

    sources = np.concatenate(states)
    step_indices = np.concatenate(indices)
    order = np.lexsort((step_indices, sources))
    return CutTransitions(sources[order], step_indices[order], tuple(index_of))


@dataclass(frozen=True)
class SinkGraph:
    """A state graph whose last state is the sink."""

    graph: Graph
    kept: BoolArray
    """The mask of the original transitions that remain."""
    inserted: Int64Array
    """The positions among those at which the transitions to the sink were inserted."""

    @staticmethod
    def build(graph: Graph, is_horizon: BoolArray, beyond: CutTransitions, first: int) -> SinkGraph:
        """Replace the edges whose labels are in ``is_horizon`` by edges to the sink, labeled from ``first`` on."""
        kept = graph.labeled(~is_horizon)
        inner = graph.restricted(kept)
        extended = inner.with_edges(beyond.states, graph.states, beyond.indices + np.uint32(first), graph.states + 1)
        return SinkGraph(extended, kept, inner.offsets[beyond.states + 1])
