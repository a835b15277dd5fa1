"""Replaces the counterexample of a state property with the simplest one of the same minimal length."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from conclave.counterexamples.shortest_runs import simplest_path
from conclave.language.properties import Property
from conclave.liveness.graph.csr import BoolArray
from conclave.liveness.graph.labels import Labels
from conclave.native.kernels.structs import PER_CHECK
from conclave.runs.refutation import confirm_violation
from conclave.runs.replay import ReplayError, replay
from conclave.runs.verdict import Outcome, Run, Verdict, VerdictBuilder
from conclave.search.exploration import Exploration
from conclave.search.memory.state_graph import StateGraph, build_graph, evaluate, has_expanded

MAX_STATES = 500_000
"""With more states up to the violation's depth, minimization is too slow and the first counterexample is kept."""


def minimize_counterexamples(exploration: Exploration, result: Run) -> Run:
    """Give each violation a shortest counterexample with the fewest faults, then the fewest context switches.

    This requires that the search has expanded all states up to the violation's depth.
    """
    indices = {prop.name: k for k, prop in enumerate(exploration.properties)}
    todo = [verdict for verdict in result.verdicts if _can_minimize(exploration, verdict)]
    todo = [verdict for verdict in todo if not exploration.properties[indices[verdict.property]].is_about_steps]
    if not todo:
        return result
    minimizer = _Minimizer(exploration, max(len(verdict.trace or ()) for verdict in todo) + 1)
    minimized = {verdict.property: minimizer.minimize(indices[verdict.property], verdict) for verdict in todo}
    return replace(result, verdicts=tuple(minimized.get(verdict.property, verdict) for verdict in result.verdicts))


def _can_minimize(exploration: Exploration, verdict: Verdict) -> bool:
    search, trace = exploration.search.unreduced, verdict.trace
    if verdict.outcome is Outcome.MODEL_ERROR or trace is None or len(trace) < 2 or search is None:
        return False
    levels = len(trace) + 1
    return has_expanded(search, levels) and int(search.numbering().starts[levels].sum()) <= MAX_STATES


class _Minimizer:
    """The state graph of the first BFS levels, built once for all violations."""

    def __init__(self, exploration: Exploration, levels: int) -> None:
        assert exploration.search.unreduced is not None
        self._exploration, self._levels, self._search = exploration, levels, exploration.search.unreduced
        graph = build_graph(self._search, exploration.request.threads, levels=levels)
        self._labels = Labels(exploration.system, graph.labels)
        self._faults, self._actors = self._labels.actors()
        self._graph = replace(graph, labels=self._labels.of_transitions)
        self._masks: dict[int, NDArray[np.uint64]] = {}

    def minimize(self, k: int, verdict: Verdict) -> Verdict:
        """Return the verdict of the k-th property with its simplest shortest counterexample."""
        exploration, graph = self._exploration, self._graph
        prop, search, unpack = exploration.properties[k], self._search, exploration.native.layout.unpack
        path = simplest_path(graph, self._violating(k, prop), self._faults, self._actors)
        if path is None or len(path.steps) != len(verdict.trace or ()):
            raise ReplayError(f"another run leads to a violation of {prop.name} in the state graph")
        steps, number = [], path.initial
        for label, target in path.steps:
            steps.append(exploration.system.step(self._labels.original(label), unpack(search.state(number))))
            number = target
        initial = exploration.system.decode(unpack(search.state(path.initial)))
        trace = replay(exploration.model, initial, steps)
        builder = VerdictBuilder(verdict.engine, trace.model, verdict.extent, horizon=verdict.horizon)
        return confirm_violation(builder, prop, trace)

    def _violating(self, k: int, prop: Property) -> BoolArray:
        part, bit = divmod(k, PER_CHECK)
        if part not in self._masks:
            threads = self._exploration.request.threads
            self._masks[part] = evaluate(self._search, self._exploration.native.check, threads, self._levels, part)
        masks = self._masks[part]
        violating = np.zeros(self._graph.offsets.size - 1, np.bool_)
        violating[: masks.size] = masks >> np.uint64(bit) & np.uint64(1)
        return violating & _states_in_scope(self._graph, self._labels.checked_while_enabled(prop.scope))


def _states_in_scope(graph: StateGraph, is_allowed: BoolArray) -> BoolArray:
    """Mark the expanded states in which a property applies: those whose outgoing labels are all allowed."""
    disallowed = ~is_allowed[graph.labels]
    total = np.concatenate(([0], np.cumsum(disallowed, dtype=np.int64)))
    return np.asarray(total[graph.offsets[1:]] == total[graph.offsets[:-1]], np.bool_)
