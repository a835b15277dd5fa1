"""Turns the steps that a bound cuts off into transitions to a terminal sink state.

These steps thus stay enabled for the purpose of fairness: a run that starves one does not count as fair.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.compiler.expr import Expr, Terms
from conclave.compiler.system import CutOffStep, LabelBlock, Predicate, TransitionSystem
from conclave.liveness.graph.csr import BoolArray, Graph, Int64Array

PREDICATES_PER_PASS = 62

MaskEvaluator = Callable[[Sequence[Predicate]], NDArray[np.uint64]]
"""Evaluates predicates in all states, and returns one bit per predicate and state."""

CutStep = tuple[int, int, LabelBlock]
"""The label of a step within its block, the code of the message that it takes, and the block."""


@dataclass(frozen=True)
class CutTransitions:
    """The transitions that a bound cuts off: their ascending source ``states``, and their indices into ``steps``."""

    states: Int64Array
    indices: NDArray[np.uint32]
    steps: tuple[CutStep, ...]


def find_cut_transitions(
    system: TransitionSystem, masks: MaskEvaluator, code_of: Callable[[CutOffStep], Expr | None]
) -> CutTransitions:
    """Find all transitions that a bound cuts off. ``code_of`` gives the message code of a step, if it matters."""
    states, indices, index_of = [np.empty(0, np.int64)], [np.empty(0, np.uint32)], dict[CutStep, int]()
    for step, enabling, codes in _evaluate_steps(system.cut_off, masks, code_of):
        is_label = step.block.message is not None and step.block.queue is None
        for code in np.unique(codes).tolist():
            key = (code if is_label else 0, 0 if is_label else code, step.block)
            states.append(enabling[codes == code])
            indices.append(np.full(states[-1].size, index_of.setdefault(key, len(index_of)), np.uint32))
    sources, step_indices = np.concatenate(states), np.concatenate(indices)
    order = np.lexsort((step_indices, sources))
    return CutTransitions(sources[order], step_indices[order], tuple(index_of))


def _evaluate_steps(
    steps: Sequence[CutOffStep], masks: MaskEvaluator, code_of: Callable[[CutOffStep], Expr | None]
) -> Any:
    """Yield each step, the states that enable it, and its message code in each of them."""
    terms = Terms()
    batch: list[tuple[CutOffStep, list[Predicate]]] = []
    for step in steps:
        code = code_of(step) or terms.int(0)
        bits = [terms.truth(terms.extract(code, bit, 1)) for bit in range(code.high.bit_length())]
        predicates = [Predicate("", part, (), terms.false) for part in (step.condition, *bits)]
        if batch and sum(len(batched) for _, batched in batch) + len(predicates) > PREDICATES_PER_PASS:
            yield from _evaluate_batch(batch, masks)
            batch = []
        batch.append((step, predicates))
    if batch:
        yield from _evaluate_batch(batch, masks)


def _evaluate_batch(batch: Sequence[tuple[CutOffStep, list[Predicate]]], masks: MaskEvaluator) -> Any:
    bits, shift = masks([predicate for _, predicates in batch for predicate in predicates]), 0
    for step, predicates in batch:
        enabling = np.flatnonzero(bits >> np.uint64(shift) & np.uint64(1))
        codes = bits[enabling] >> np.uint64(shift + 1) & np.uint64((1 << len(predicates) - 1) - 1)
        shift += len(predicates)
        yield step, enabling, codes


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
        kept = ~is_horizon[graph.labels]
        offsets = graph.offsets - np.searchsorted(np.flatnonzero(~kept), graph.offsets)
        slots = offsets[beyond.states + 1]
        targets = np.insert(graph.targets[kept], slots, graph.states)
        labels = np.insert(graph.labels[kept], slots, beyond.indices + np.uint32(first))
        offsets = offsets + np.searchsorted(beyond.states, np.arange(graph.states + 1))
        extended = Graph.from_arrays(np.append(offsets, offsets[-1]), targets, labels, graph.initial)
        return SinkGraph(extended, kept, slots)

    def extend_states(self, values: BoolArray) -> BoolArray:
        """Extend a mask over the original states to the sink."""
        return np.append(values, False)

    def extend_transitions(self, values: BoolArray) -> BoolArray:
        """Translate a mask over the original transitions to this graph."""
        return np.insert(values[self.kept], self.inserted, False)
