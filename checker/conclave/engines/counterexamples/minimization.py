"""Replaces the counterexample of a state property with the simplest one of the same minimal length."""

from dataclasses import replace

import numpy as np

from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array
from conclave.engines.liveness.graph.labels import Labels
from conclave.engines.liveness.graph.lasso import Path
from conclave.engines.liveness.graph.shortest_paths import paths_from
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.memory.state_graph import build_graph, evaluate, has_expanded
from conclave.language.properties import Property
from conclave.semantics.native.kernels.structs import PER_CHECK
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.verdict import Outcome, Run, Verdict, VerdictBuilder
from conclave.semantics.traces.inner_states import replay_in_waits
from conclave.semantics.traces.replay import ReplayError

MAX_STATES = 500_000
"""With more states up to the violation's depth, minimization is too slow and the first counterexample is kept."""

_SWITCH_COST = 1 << 20
"""The cost of a context switch, which outweighs any total penalty for late faults."""
_FAULT_COST = 1 << 40
_INFINITY = 1 << 62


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
        trace = replay_in_waits(exploration.model, initial, steps)
        builder = VerdictBuilder(verdict.engine, trace.model, verdict.extent)
        return confirm_violation(builder, prop, trace)

    def _violating(self, k: int, prop: Property) -> BoolArray:
        part, bit = divmod(k, PER_CHECK)
        threads = self._exploration.request.threads
        masks = evaluate(self._search, self._exploration.native.check, threads, self._levels, part)
        violating = np.zeros(self._graph.offsets.size - 1, np.bool_)
        violating[: masks.size] = masks >> np.uint64(bit) & np.uint64(1)
        # A property applies only in the states whose outgoing labels all allow that.
        disallowed = ~self._labels.checked_while_enabled(prop.scope)[self._graph.labels]
        total = np.concatenate(([0], np.cumsum(disallowed, dtype=np.int64)))
        return np.asarray(violating & (np.diff(total[self._graph.offsets]) == 0), np.bool_)


def simplest_path(graph: Graph, is_goal: BoolArray, is_fault: BoolArray, actor: Int64Array) -> Path | None:
    """Return a path to a goal that minimizes length, faults and context switches in this order, or None.

    Ties go to early faults, whose effects are easier to follow, and then to low labels, because state numbers depend on
    the number of threads. ``is_goal`` is indexed by state; ``is_fault`` and ``actor`` (a number from -1 on) by label.
    """
    depth = paths_from(graph, graph.initial).depth
    goal_depths = depth[is_goal & (depth >= 0)]
    if not goal_depths.size:
        return None
    length = int(goal_depths.min())
    cost = _remaining_costs(graph, depth, is_goal & (depth == length), is_fault, actor)

    starts = np.flatnonzero(depth == 0)
    initial = state = int(starts[cost[starts].min(axis=1).argmin()])
    steps: list[tuple[int, int]] = []
    for number in range(length):
        options = []
        for label, target in graph.successors(state):
            if depth[target] == number + 1:
                is_switch = bool(steps) and actor[label] != actor[steps[-1][0]]
                own_cost = (_FAULT_COST + number) * bool(is_fault[label]) + _SWITCH_COST * bool(is_switch)
                options.append((own_cost + int(cost[target, actor[label]]), label, target))
        _, label, state = min(options)
        steps.append((label, state))
    return Path(initial, tuple(steps))


def _remaining_costs(
    graph: Graph, depth: Int32Array, is_end: BoolArray, is_fault: BoolArray, actor: Int64Array
) -> Int64Array:
    """Return, by state and last actor, the lowest cost of a shortest path to an end. All ends have the same depth."""
    cost = np.full((graph.states, int(actor.max(initial=-1)) + 2), _INFINITY, np.int64)
    cost[is_end] = 0

    # Go backwards through the levels, relaxing all edges of a level at once.
    for number in reversed(range(int(depth[is_end][0]))):
        level = np.flatnonzero(depth == number)
        starts = graph.offsets[level]
        counts = graph.offsets[level + 1] - starts
        sources = np.repeat(level, counts)
        edges = np.arange(sources.size) + np.repeat(starts - (np.cumsum(counts) - counts), counts)
        targets = graph.targets[edges]
        labels = graph.labels[edges]

        totals = cost[targets, actor[labels]] + (_FAULT_COST + number) * is_fault[labels]
        is_on_path = (depth[targets] == number + 1) & (totals < _INFINITY)
        np.minimum.at(cost, (sources[is_on_path], actor[labels[is_on_path]]), totals[is_on_path])
        cost[level] = np.minimum(cost[level], cost[level].min(axis=1, keepdims=True) + _SWITCH_COST)
    return cost
