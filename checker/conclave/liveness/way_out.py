"""Steps beyond the bounds of a model as transitions: to one state more, in which runs end.

So fairness knows that such a step is possible, and a run that goes on within the model is not excused by it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.compiler.expr import Expr, Terms
from conclave.compiler.system import Beyond, Block, Predicate, TransitionSystem
from conclave.liveness.graph import BoolArray, Graph, Int64Array

PREDICATES = 62
"""So many are evaluated at once."""

Masks = Callable[[Sequence[Predicate]], NDArray[np.uint64]]
"""Evaluates predicates in all states: a bit for each."""

Place = tuple[int, int, Block]
"""A step: its label within a block, a number for the message that it takes, and the block."""


@dataclass(frozen=True)
class StepsBeyond:
    """Where steps lead beyond a bound: for each the state, ascending, and which of ``places`` it is."""

    states: Int64Array
    numbers: NDArray[np.uint32]
    places: tuple[Place, ...]


def steps_beyond(system: TransitionSystem, masks: Masks, code_of: Callable[[Beyond], Expr | None]) -> StepsBeyond:
    """All steps that lead beyond a bound. code_of: what tells apart the messages that such a step may take."""
    states, numbers, places = [np.empty(0, np.int64)], [np.empty(0, np.uint32)], dict[Place, int]()
    for one, where, codes in _evaluated(system.beyond, masks, code_of):
        is_label = one.block.message is not None and one.block.queue is None
        for code in np.unique(codes).tolist():
            place = (code if is_label else 0, 0 if is_label else code, one.block)
            states.append(where[codes == code])
            numbers.append(np.full(states[-1].size, places.setdefault(place, len(places)), np.uint32))
    found, which = np.concatenate(states), np.concatenate(numbers)
    order = np.lexsort((which, found))
    return StepsBeyond(found[order], which[order], tuple(places))


def _evaluated(steps: Sequence[Beyond], masks: Masks, code_of: Callable[[Beyond], Expr | None]) -> Any:
    """Each step with the states in which it is possible, and the code of its message there."""
    terms = Terms()
    waiting: list[tuple[Beyond, list[Predicate]]] = []
    for k, one in enumerate(steps):
        code = code_of(one) or terms.int(0)
        bits = [terms.truth(terms.extract(code, bit, 1)) for bit in range(code.high.bit_length())]
        asked = [Predicate("", part, (), terms.false) for part in (one.condition, *bits)]
        if waiting and sum(len(more) for _, more in waiting) + len(asked) > PREDICATES:
            yield from _together(waiting, masks)
            waiting = []
        waiting.append((steps[k], asked))
    if waiting:
        yield from _together(waiting, masks)


def _together(waiting: Sequence[tuple[Beyond, list[Predicate]]], masks: Masks) -> Any:
    found, at = masks([one for _, asked in waiting for one in asked]), 0
    for one, asked in waiting:
        where = np.flatnonzero(found >> np.uint64(at) & np.uint64(1))
        codes = found[where] >> np.uint64(at + 1) & np.uint64((1 << len(asked) - 1) - 1)
        at += len(asked)
        yield one, where, codes


@dataclass(frozen=True)
class WayOut:
    """A graph with the state that steps beyond a bound lead to, its last one."""

    graph: Graph
    kept: BoolArray
    """The transitions of the graph without it that are still there."""
    inserted: Int64Array
    """Where the others have been put."""

    @staticmethod
    def of(graph: Graph, is_horizon: BoolArray, beyond: StepsBeyond, first: int) -> WayOut:
        """is_horizon: for each label whether its step leads nowhere. first: the label of the first step beyond."""
        kept = ~is_horizon[graph.labels]
        offsets = graph.offsets - np.searchsorted(np.flatnonzero(~kept), graph.offsets)
        where = offsets[beyond.states + 1]
        targets = np.insert(graph.targets[kept], where, graph.states)
        labels = np.insert(graph.labels[kept], where, beyond.numbers + np.uint32(first))
        offsets = offsets + np.searchsorted(beyond.states, np.arange(graph.states + 1))
        return WayOut(Graph.from_arrays(np.append(offsets, offsets[-1]), targets, labels, graph.initial), kept, where)

    def of_states(self, values: BoolArray) -> BoolArray:
        """What a predicate is in all states, given what it is in those of the model."""
        return np.append(values, False)

    def of_transitions(self, values: BoolArray) -> BoolArray:
        """What is said of all transitions, given what is said of those of the graph without the state."""
        return np.insert(values[self.kept], self.inserted, False)
