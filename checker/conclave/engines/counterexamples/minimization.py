"""Replaces the counterexample of a state property with the simplest one of the same minimal length."""

from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array
from conclave.engines.liveness.graph.labels import Labels
from conclave.engines.liveness.graph.lasso import Path
from conclave.engines.liveness.graph.shortest_paths import breadth_first
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.memory.state_graph import build_graph, evaluate, has_expanded
from conclave.language.properties import Property
from conclave.semantics.native.kernels.structs import PER_CHECK
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.verdict import Outcome, Run, Verdict, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError, replay

MAX_STATES = 500_000
"""With more states up to the violation's depth, minimization is too slow and the first counterexample is kept."""

_BEAM_WIDTH = 20_000
"""Number of partial paths kept per level, preferring those with the fewest switches."""

_INFINITY = np.iinfo(np.int32).max
_SWITCH_COST = 1 << 20
"""The cost of a context switch, which outweighs any total penalty for late faults."""

_Key = tuple[int, int | None]
"""A state and the last actor: the key of the dynamic program."""


def minimize_counterexamples(exploration: Exploration, result: Run) -> Run:
    """Give each violation a shortest counterexample with the fewest faults, then the fewest context switches.

    This requires that the search has expanded all states up to the violation's depth.
    """
    indices = {prop.name: k for k, prop in enumerate(exploration.properties)}
    todo = [verdict for verdict in result.verdicts if _can_minimize(exploration, verdict)]
    todo = [verdict for verdict in todo if not exploration.properties[indices[verdict.property]].is_about_steps]
    if not todo:
        return result

    minimizer = _Minimizer(exploration, max(v.trace.depth for v in todo if v.trace) + 1)
    minimized = {verdict.property: minimizer.minimize(indices[verdict.property], verdict) for verdict in todo}
    return replace(result, verdicts=tuple(minimized.get(verdict.property, verdict) for verdict in result.verdicts))


def _can_minimize(exploration: Exploration, verdict: Verdict) -> bool:
    search = exploration.unreduced
    trace = verdict.trace
    if verdict.outcome is Outcome.MODEL_ERROR or trace is None or len(trace) < 2 or search is None:
        return False
    levels = trace.depth + 1
    return has_expanded(search, levels) and int(search.numbering().starts[levels].sum()) <= MAX_STATES


class _Minimizer:
    """The state graph of the first BFS levels, built once for all violations."""

    def __init__(self, exploration: Exploration, levels: int) -> None:
        assert exploration.unreduced is not None
        self._exploration = exploration
        self._levels = levels
        self._search = exploration.unreduced
        graph = build_graph(self._search, exploration.request.threads, levels=levels)
        self._labels = Labels(exploration.system, graph.labels)
        self._faults, self._actors = self._labels.actors()
        self._graph = Graph.from_arrays(graph.offsets, graph.targets, self._labels.of_transitions, graph.initial)
        self._masks: dict[int, NDArray[np.uint64]] = {}

    def minimize(self, k: int, verdict: Verdict) -> Verdict:
        """Return the verdict of the k-th property with its simplest shortest counterexample."""
        exploration = self._exploration
        graph = self._graph
        prop = exploration.properties[k]
        search = self._search
        unpack = exploration.native.unpack

        path = simplest_path(graph, self._violating(k, prop), self._faults, self._actors)
        if path is None or verdict.trace is None or len(path.steps) != verdict.trace.depth:
            raise ReplayError(f"another run leads to a violation of {prop.name} in the state graph")

        steps = []
        number = path.initial
        for label, target in path.steps:
            steps.append(exploration.system.step(self._labels.original(label), unpack(search.state(number))))
            number = target

        initial = exploration.system.decode(unpack(search.state(path.initial)))
        trace = replay(exploration.model, initial, steps)
        builder = VerdictBuilder(verdict.engine, trace.model, verdict.extent)
        return confirm_violation(builder, prop, trace)

    def _violating(self, k: int, prop: Property) -> BoolArray:
        part, bit = divmod(k, PER_CHECK)
        if part not in self._masks:
            threads = self._exploration.request.threads
            self._masks[part] = evaluate(self._search, self._exploration.native.check, threads, self._levels, part)

        masks = self._masks[part]
        violating = np.zeros(self._graph.offsets.size - 1, np.bool_)
        violating[: masks.size] = masks >> np.uint64(bit) & np.uint64(1)
        # A property applies only in the states whose outgoing labels all allow that.
        disallowed = ~self._labels.checked_while_enabled(prop.scope)[self._graph.labels]
        total = np.concatenate(([0], np.cumsum(disallowed, dtype=np.int64)))
        return np.asarray(violating & (np.diff(total[self._graph.offsets]) == 0), np.bool_)


def simplest_path(graph: Graph, is_goal: BoolArray, is_fault: BoolArray, actor: Int64Array) -> Path | None:
    """Return a path to a goal that minimizes length, faults and context switches in this order, or None.

    Ties go to early faults, whose effects are easier to follow. In very large graphs the switches may not be minimal.
    ``is_goal`` is indexed by state; ``is_fault`` and ``actor`` (any id of the acting party) by label.
    """
    depth = breadth_first(graph.offsets, graph.targets, np.zeros(graph.states, np.int32), graph.initial).depth
    goal_depths = depth[is_goal & (depth >= 0)]
    if not goal_depths.size:
        return None
    levels = [np.flatnonzero(depth == number) for number in range(int(goal_depths.min()) + 1)]
    cost = _fewest_faults(graph, levels, depth, is_goal, is_fault)
    return _fewest_switches(graph, levels, depth, cost, is_fault, actor)


def _fewest_faults(
    graph: Graph, levels: list[Int64Array], depth: Int32Array, is_goal: BoolArray, is_fault: BoolArray
) -> Int32Array:
    """Return, for each state, the fewest faults on a shortest path to a goal, or ``_INFINITY``."""
    cost = np.full(graph.offsets.size - 1, _INFINITY, np.int32)
    last = levels[-1]
    cost[last[is_goal[last]]] = 0

    # Go backwards through the levels, relaxing all edges of a level at once.
    for number in range(len(levels) - 2, -1, -1):
        starts = graph.offsets[levels[number]]
        counts = graph.offsets[levels[number] + 1] - starts
        sources = np.repeat(levels[number], counts)
        edges = np.arange(sources.size) + np.repeat(starts - (np.cumsum(counts) - counts), counts)
        targets = graph.targets[edges].astype(np.int64)

        is_on_path = (depth[targets] == number + 1) & (cost[targets] < _INFINITY)
        sources = sources[is_on_path]
        edges = edges[is_on_path]
        targets = targets[is_on_path]
        np.minimum.at(cost, sources, cost[targets] + is_fault[graph.labels[edges]].astype(np.int32))
    return cost


def _fewest_switches(
    graph: Graph, levels: list[Int64Array], depth: Int32Array, cost: Int32Array, is_fault: BoolArray, actor: Int64Array
) -> Path:
    """Among the paths with the fewest faults, return one with the fewest switches.

    Ties are broken by labels, because state numbers depend on the number of threads.
    """
    starts = levels[0]
    min_faults = int(cost[starts].min())
    # The first step always counts as a switch, which the initial penalty cancels.
    layer: dict[_Key, int] = {(int(s), None): -_SWITCH_COST for s in starts if cost[s] == min_faults}
    rank = {key: number for number, key in enumerate(layer)}  # Lexicographic order of the paths by labels.
    parents_by_level: list[dict[_Key, tuple[_Key, int]]] = []

    for number in range(len(levels) - 1):
        scores: dict[_Key, tuple[int, int, int]] = {}
        parents: dict[_Key, tuple[_Key, int]] = {}
        for (state, last), penalty in layer.items():
            for label, target in graph.successors(state):
                if depth[target] != number + 1 or int(cost[target]) + int(is_fault[label]) != int(cost[state]):
                    continue  # not on a shortest path with the fewest faults
                current = int(actor[label])
                total = penalty + _SWITCH_COST * (current != last) + number * bool(is_fault[label])
                key: _Key = (target, current)
                score = (total, rank[state, last], label)
                if key not in scores or score < scores[key]:
                    scores[key] = score
                    parents[key] = ((state, last), label)

        best = sorted(scores, key=lambda candidate: scores[candidate])[:_BEAM_WIDTH]
        layer = {candidate: scores[candidate][0] for candidate in best}
        rank = {candidate: k for k, candidate in enumerate(sorted(best, key=lambda candidate: scores[candidate][1:]))}
        parents_by_level.append(parents)

    cursor = min(layer, key=lambda candidate: (layer[candidate], rank[candidate]))
    steps = []
    for parents in reversed(parents_by_level):
        parent, label = parents[cursor]
        steps.append((label, cursor[0]))
        cursor = parent
    return Path(cursor[0], tuple(reversed(steps)))
