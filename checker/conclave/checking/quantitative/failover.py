"""The longest time without a leader in a model with durations: a longest path in the state graph.

The path runs through states that are owed a leader, takes no fault and no tie, and each tick on it counts. The property
``leader within`` counts the same in a variable, so it holds exactly for this figure and above.
"""

from dataclasses import replace
from itertools import dropwhile

import numpy as np

from conclave.engines.liveness.costs.bounds import Extremum, longest_stretch
from conclave.engines.liveness.graph.csr import BoolArray, region_of
from conclave.engines.liveness.graph.lasso import Path, path_along
from conclave.engines.liveness.graph.shortest_paths import breadth_first
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph
from conclave.language.formulas.formula import Atom
from conclave.language.model import Rule
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.timing import Timing
from conclave.semantics.interpreter.clocked_steps import is_owed_a_leader, restarts_outage
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.outage import Failover
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace

LEADERLESS = Atom("a leader is owed", is_owed_a_leader)


def longest_failover(runs: RunGraph, clock: Timing) -> Failover:
    """Raise ``NeedsFullGraph`` if a graph of representatives cannot give the figure, or its run."""
    runs.evaluate([LEADERLESS])
    is_leaderless = runs.values(LEADERLESS).holds
    is_exact = runs.sink is None and not runs.exploration.system.may_miss_horizon
    # On representatives, this also shows that the predicate is symmetric.
    if not runs.holds_somewhere(LEADERLESS, Valuation({LEADERLESS.name: is_leaderless}, {})):
        return Failover(0, is_exact)

    # Ticks are left out while no timer runs, but time passes all the same until a plain rule is taken.
    is_idle = is_leaderless & ~runs.graph.origins(runs.transitions_of(lambda rule: _keeps_time(clock, rule)))
    if is_idle.any():
        trace = runs.exploration.trace(int(np.argmax(is_idle)))
        return Failover(None, True, replace(trace, remark="No timer runs, so any time may pass before the next step."))

    longest = _longest_path(runs, is_leaderless)
    trace = _replayed(runs, longest)
    counted = _final_ticks(trace)
    if counted == longest.value:
        return Failover(counted * clock.resolution, is_exact, trace)
    if longest.lasso is not None and counted:
        return Failover(None, True, trace)
    raise ReplayError(f"a run that is to be without a leader for {longest.value} ticks is so for {counted}")


def _keeps_time(clock: Timing, rule: Rule) -> bool:
    """Return whether a step is a tick, or one for which ticks may wait."""
    if rule in HORIZONS:
        return rule is HORIZONS[0]
    is_clocked = rule.timing is not Pace.LATE or rule.expiry is not None or clock.must_be_received(rule)
    return is_clocked and rule.kind is not RuleKind.FAULT


def _longest_path(runs: RunGraph, is_leaderless: BoolArray) -> Extremum:
    goes_on = runs.labels_of(lambda rule: not restarts_outage(rule) and rule not in HORIZONS)
    is_tick = runs.labels_of(lambda rule: rule.timing is Pace.TICK)
    return longest_stretch(runs.graph, ~is_leaderless, goes_on, is_tick, runs.trimmed)


def _replayed(runs: RunGraph, longest: Extremum) -> Trace:
    """Return the path or the lasso, after a shortest run to its first state."""
    lasso = longest.lasso
    if lasso is not None and runs.exploration.is_reduced:
        raise NeedsFullGraph
    outage = longest.path if lasso is None else Path(lasso.initial, lasso.prefix)
    assert outage is not None

    graph = runs.graph
    is_nearer = np.arange(graph.states) <= outage.initial  # the search numbers the states level by level
    tree = breadth_first(graph.offsets, graph.targets, region_of(is_nearer), graph.initial)
    before = path_along(graph, tree.path(outage.initial))
    steps = (*before.steps, *outage.steps)
    if lasso is None:
        return replay(runs.exploration.model, *runs.decode_path(before.initial, steps))
    return replay(runs.exploration.model, *runs.lasso(replace(lasso, initial=before.initial, prefix=steps)))


def _final_ticks(trace: Trace) -> int:
    """Count, by the model's own Python, the ticks without a leader with which a run ends."""
    clocked = Interpreter(trace.model).clocked
    assert clocked is not None
    ticks = 0
    # The step that elects may be followed by the receipt of messages that the search has dropped.
    for step in dropwhile(lambda step: not clocked.moment(step.before).is_owed_a_leader, reversed(trace.steps)):
        if restarts_outage(step.rule) or not clocked.moment(step.before).is_owed_a_leader:
            break
        ticks += step.rule.timing is Pace.TICK
    return ticks
