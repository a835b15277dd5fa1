"""Among the shortest counterexamples to a property of states, the one that is easiest to tell."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from conclave.counterexamples.shortest_runs import clearest_way
from conclave.language.properties import Property
from conclave.liveness.graph import BoolArray
from conclave.liveness.labels import Labels
from conclave.native.kernels.structs import PER_CHECK
from conclave.runs.refutation import refuted
from conclave.runs.replay import ReplayError, replay
from conclave.runs.verdict import Judge, Outcome, Run, Verdict
from conclave.search.exploration import Exploration
from conclave.search.memory.state_graph import StateGraph, build_graph, evaluate, has_expanded

MOST_STATES = 500_000
"""Where more states are as near as the violation, the first one found is told: choosing would take too long."""


def clearest(exploration: Exploration, run: Run) -> Run:
    """The run with each violation shown by one of its shortest counterexamples: the fewest faults come first.

    To choose, all states must be known that are as near as the violation.
    """
    places = {one.name: k for k, one in enumerate(exploration.properties)}
    open_ = [verdict for verdict in run.verdicts if _has_choice(exploration, verdict)]
    open_ = [verdict for verdict in open_ if not exploration.properties[places[verdict.property]].is_about_steps]
    if not open_:
        return run
    near = _Near(exploration, max(len(verdict.trace or ()) for verdict in open_) + 1)
    told = {verdict.property: near.clearest(places[verdict.property], verdict) for verdict in open_}
    return replace(run, verdicts=tuple(told.get(verdict.property, verdict) for verdict in run.verdicts))


def _has_choice(exploration: Exploration, verdict: Verdict) -> bool:
    search, trace = exploration.search.nearest, verdict.trace
    if verdict.outcome is Outcome.MODEL_ERROR or trace is None or len(trace) < 2 or search is None:
        return False
    levels = len(trace) + 1
    return has_expanded(search, levels) and int(search.numbering().starts[levels].sum()) <= MOST_STATES


class _Near:
    """The states of the first few levels with their steps: looked at once for all violations."""

    def __init__(self, exploration: Exploration, levels: int) -> None:
        assert exploration.search.nearest is not None
        self._exploration, self._levels, self._search = exploration, levels, exploration.search.nearest
        graph = build_graph(self._search, exploration.request.threads, levels=levels)
        self._labels = Labels(exploration.system, graph.labels)
        self._faults, self._actors = self._labels.actors()
        self._graph = replace(graph, labels=self._labels.of_transitions)
        self._masks: dict[int, NDArray[np.uint64]] = {}

    def clearest(self, k: int, verdict: Verdict) -> Verdict:
        """The verdict about the k-th property, shown by the shortest run that is easiest to tell."""
        exploration, graph = self._exploration, self._graph
        one, search, unpack = exploration.properties[k], self._search, exploration.native.layout.unpack
        way = clearest_way(graph, self._violating(k, one), self._faults, self._actors)
        if way is None or len(way.steps) != len(verdict.trace or ()):
            raise ReplayError(f"another run leads to a violation of {one.name} in the state graph")
        steps, number = [], way.initial
        for label, target in way.steps:
            steps.append(exploration.system.step(self._labels.original(label), unpack(search.state(number))))
            number = target
        initial = exploration.system.decode(unpack(search.state(way.initial)))
        trace = replay(exploration.model, initial, steps)
        return refuted(Judge(verdict.engine, verdict.scope), one, trace)

    def _violating(self, k: int, one: Property) -> BoolArray:
        part, bit = divmod(k, PER_CHECK)
        if part not in self._masks:
            threads = self._exploration.request.threads
            self._masks[part] = evaluate(self._search, self._exploration.native.check, threads, self._levels, part)
        masks = self._masks[part]
        violating = np.zeros(self._graph.offsets.size - 1, np.bool_)
        violating[: masks.size] = masks >> np.uint64(bit) & np.uint64(1)
        violating[: masks.size] &= _asked(self._graph, self._labels.asked_beside(one.scope))[: masks.size]
        return violating


def _asked(graph: StateGraph, beside: BoolArray) -> BoolArray:
    """The states, of those that have been expanded, with only such steps beside which a property is asked."""
    counted = ~beside[graph.labels]
    total = np.concatenate(([0], np.cumsum(counted, dtype=np.int64)))
    return np.asarray(total[graph.offsets[1:]] == total[graph.offsets[:-1]], np.bool_)
