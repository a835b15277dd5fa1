"""Message and step complexity: the exact minimum and maximum over all runs, until a leader is agreed on.

A message counts when it is sent, even to a crashed node. A duplicate made by the network does not count. Steps of the
environment, such as crashes, count as steps.
"""

from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import ModelFault
from conclave.engines.counterexamples.confirm import Observer
from conclave.engines.liveness.costs import bounds as engine
from conclave.engines.liveness.graph.csr import Graph
from conclave.engines.liveness.graph.scc import Sccs, acyclic_sccs
from conclave.engines.liveness.run_graph import RunGraph, weigh_transitions
from conclave.language.election import Election
from conclave.language.formulas.formula import Atom, atom
from conclave.language.model import Model, State
from conclave.semantics.results.costs import COST_KINDS, Bound, Cost
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace

LARGE_GRAPH = 200_000
"""With more transitions than this, the run shown for the fewest messages may contain needless steps."""


def compute_costs(runs: RunGraph) -> tuple[Cost, ...]:
    """Return bounds on messages and steps, with runs that attain them.

    Costs are counted over whole runs and, for an election with ``leader_of``, also until all live nodes agree on a
    live leader. Raise ``ModelFault`` if the goal cannot be evaluated in some state.
    """
    model = runs.exploration.model
    has_followers = getattr(type(model), "leader_of", None) is not Election.leader_of
    goal = election_goal(model) if has_followers else None
    graph = runs.ltl_graph.graph
    acyclic = acyclic_sccs(graph.offsets, graph.targets)
    costs = []
    for unit, weights_of in (("messages", message_weights), ("steps", _step_weights)):
        # Stuttering at the end of a run is free.
        weights = np.insert(weights_of(runs), runs.graph.offsets[runs.ltl_graph.idle + 1], 0)
        if goal is not None:
            costs.append(_cost_until_goal(runs, unit, goal, weights, acyclic))
        costs.append(_total_cost(runs, unit, weights, acyclic))
    return tuple(sorted(costs, key=lambda cost: COST_KINDS.index(cost.what)))


def _cost_until_goal(runs: RunGraph, unit: str, goal: Atom, weights: NDArray[Any], acyclic: Sccs | None) -> Cost:
    is_goal = goal_states(runs, goal)
    graph = runs.ltl_graph.graph
    reached = runs.ltl_graph.extend_states(is_goal)
    bounds = engine.cost_bounds(graph, reached, edge_weights=weights, fairness=runs.ltl_graph.fairness, acyclic=acyclic)

    # Among the runs that attain the maximum, prefer one that reaches the goal.
    reaches = bounds.most_to_goal.value is not None and bounds.most_to_goal.value == bounds.most.value
    most = bounds.most_to_goal if reaches else bounds.most
    fewest = _shorten(graph, reached, weights, bounds.fewest_to_goal)
    ends = [fewest, most, bounds.fewest_to_end, bounds.most_to_end]
    return Cost(unit, goal.name, *(_confirm(runs, unit, goal, bound) for bound in ends))


def _total_cost(runs: RunGraph, unit: str, weights: NDArray[Any], acyclic: Sccs | None) -> Cost:
    graph = runs.ltl_graph.graph
    nowhere = np.zeros(graph.states, np.bool_)
    bounds = engine.cost_bounds(graph, nowhere, edge_weights=weights, fairness=runs.ltl_graph.fairness, acyclic=acyclic)

    # Among the runs that attain the maximum, prefer one that ends.
    ends = bounds.most_to_end.value is not None and bounds.most_to_end.value == bounds.most.value
    most = _confirm(runs, unit, None, bounds.most_to_end if ends else bounds.most)
    fewest = _confirm(runs, unit, None, _shorten(graph, graph.terminal, weights, bounds.fewest_to_end))
    return Cost(
        what=f"all {unit}",
        until="only optional steps are enabled",
        fewest=fewest,
        most=most,
        fewest_in_vain=Bound(None),
        most_in_vain=Bound(None),
    )


def _shorten(graph: Graph, goal: NDArray[np.bool_], weights: NDArray[Any], bound: engine.Extremum) -> engine.Extremum:
    """Return the same minimum with a run free of needless steps, unless the graph is large."""
    if graph.transitions > LARGE_GRAPH:
        return bound
    return engine.cheapest_run(graph, goal, weights)


def election_goal(model: Model) -> Atom | None:
    """Return the predicate "a leader is agreed on", or None if the model is not an election."""
    if not isinstance(model, Election):
        return None
    from conclave.specs.election import agreed

    return atom(agreed, "all live nodes agree on a live leader")


def goal_states(runs: RunGraph, goal: Atom) -> NDArray[np.bool_]:
    runs.evaluate([goal])
    if runs.values(goal).error_state >= 0:
        raise ModelFault(f"in some state it cannot be told whether {goal.name}")
    return runs.values(goal).holds


def message_weights(runs: RunGraph) -> NDArray[Any]:
    sends = [instance.sends for instance in runs.exploration.system.instances]
    return weigh_transitions(runs.exploration, sends, runs.graph.offsets)


def _step_weights(runs: RunGraph) -> NDArray[Any]:
    """Return 1 for each transition, except 0 for those that cross the horizon."""
    if not runs.exploration.system.horizon:
        return np.ones(runs.graph.transitions, np.uint8)
    return (~runs.labels.horizon()[runs.graph.labels]).astype(np.uint8)


def _confirm(runs: RunGraph, unit: str, goal: Atom | None, bound: engine.Extremum) -> Bound:
    """Replay the run that attains a bound, and recount its cost in the interpreter."""
    model = runs.exploration.model
    if bound.lasso is not None:
        initial, steps, loop_start = runs.lasso(bound.lasso)
        trace = replay(model, initial, steps, loop_start)
        if not trace_cost(trace, unit, loop_start):
            raise ReplayError(f"the run that is to take {unit} without end takes none in its loop")
        _check_goal(trace, goal, trace.states)
        return Bound(None, trace, unbounded=True, fair=bound.fair)

    if bound.path is None:
        return Bound(bound.value)

    trace = replay(model, *runs.decode_path(bound.path.initial, bound.path.steps))
    if trace_cost(trace, unit) != bound.value:
        raise ReplayError(f"a run that is to take {bound.value} {unit} takes {trace_cost(trace, unit)}")
    _check_goal(trace, goal, trace.states[:-1])
    return Bound(bound.value, trace)


def trace_cost(trace: Trace, unit: str, first: int = 0) -> int:
    """Count the messages or steps of a trace, skipping the ``first`` steps."""
    steps = trace.steps[first:]
    if unit == "steps":
        return len(steps)
    return sum(len(step.sent) for step in steps)


def _check_goal(trace: Trace, goal: Atom | None, states: Sequence[State]) -> None:
    """Check that the goal is false in these states of the trace."""
    observer = Observer(trace.model)
    if goal is not None and any(observer.holds(goal, state) for state in states):
        raise ReplayError("a run that is to count up to its goal has reached it before")
