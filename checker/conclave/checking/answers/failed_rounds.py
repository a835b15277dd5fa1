"""Finds where the rounds of a model with durations fail without a cause, up to the horizon.

A *round* is a step that the horizon cuts off somewhere, such as a campaign. If each failed round takes a new term, the
graph has no loop of them, and since a round may also succeed, the goal stays within reach. Faults and ties exceed any
bound, so only the rounds without them count. ``adapters/explorer/zones/horizon.py`` asks the same of zones.
"""

from collections.abc import Iterator
from functools import reduce
from operator import or_

import numpy as np

from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.liveness.graph.shortest_paths import reached_after, reached_from
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.horizon.obligations import progress_obligations
from conclave.engines.liveness.run_graph import RunGraph
from conclave.language.formulas.formula import Atom, Formula, steps_of
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.expansion import active_repairs
from conclave.semantics.interpreter.clocked_steps import has_stalled_link

STALLED = Atom("a link is stalled", has_stalled_link)


def cut_after_failed_rounds(runs: RunGraph, formula: Formula, valuation: Valuation) -> BoolArray:
    """Return the states of the graph with the sink in which a round is cut off, after rounds that missed a goal."""
    assert runs.sink is not None
    graph = runs.sink.graph
    is_cut = np.arange(runs.labels.count) >= runs.labels.steps
    is_plain = runs.labels_of(lambda rule: rule.is_fair and not rule.is_clocked_tie)
    repairs = active_repairs(runs.model)
    runs.evaluate([STALLED])
    is_calm = np.append(~runs.values(STALLED).holds, False)
    is_calm &= ~graph.origins(graph.labeled(runs.labels_of(lambda rule: rule.name in repairs)))
    at_horizon: BoolArray = is_calm & graph.origins(graph.labeled(is_cut & is_plain))
    if not at_horizon.any():
        return at_horizon

    rules = runs.exploration.system.rules
    methods = {rules[number].method for number in runs.labels.rules()[is_cut]}
    is_round = runs.labels_of(lambda rule: rule.method in methods)
    # If a fault has brought one node to the horizon, the rounds of the others fail while they catch up.
    has_room = ~exists_until(graph, at_horizon, labels=is_plain & ~is_round)
    without_ties = graph.part(is_calm, runs.labels_of(lambda rule: not rule.is_clocked_tie))
    is_undisturbed = reached_from(without_ties, np.isin(np.arange(graph.states), graph.initial))
    # Messages that a fault has held up spoil a round, and keep the lowest counter down, until they arrive.
    is_delivery = is_plain & ~is_cut & runs.labels_of(lambda rule: rule.kind is RuleKind.RECEIVE)
    is_tick = is_plain & runs.labels_of(lambda rule: rule.timing is Pace.TICK)
    has_backlog = graph.origins(graph.labeled(is_delivery)) & ~graph.origins(graph.labeled(is_tick))

    has_failed = np.zeros(graph.states, np.bool_)
    for goal, must_last in _goals(formula):
        runs.require_symmetric(goal)
        is_missed = is_calm & np.append(~valuation.states(goal, runs.graph.states), False)
        part = graph.part(is_calm if must_last else is_missed, is_plain)
        has_failed |= is_missed & reached_after(part, is_missed & is_undisturbed, is_round)
        has_failed |= is_missed & reached_after(part, is_missed & has_room & ~has_backlog, is_round) & ~has_backlog
    return at_horizon & has_failed


def _goals(formula: Formula) -> Iterator[tuple[Formula, bool]]:
    """Yield each goal, and whether meeting it for a moment is not enough."""
    for obligation in progress_obligations(formula):
        if goals := [goal for goal in obligation.goals if not steps_of(goal)]:
            yield reduce(or_, goals), not obligation.met
