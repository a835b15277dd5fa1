"""Finds the states in which chance does not stop the ties of random timers.

Chance ends a split vote, since one round without a tie ends the contest. It does not end a contest that begins anew
whatever the outcome, as that of each heartbeat with the standby's timer. Such ties lie in an *end component*: a
strongly connected part of the graph in which the scheduler can keep the run, whichever durations are drawn.
"""

from weakref import WeakKeyDictionary

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.checking.answers.forced_ties import Moves
from conclave.engines.liveness.graph.csr import BoolArray, region_of
from conclave.engines.liveness.graph.labels import is_tick
from conclave.engines.liveness.graph.scc import find_sccs
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.ltl.shapes import conjunction
from conclave.engines.liveness.run_graph import RunGraph
from conclave.language.formulas.formula import Formula
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.formulas.patterns import Pattern, patterns_of
from conclave.language.rules import RuleKind
from conclave.language.timeouts.timing import timing_of

_LASTING: WeakKeyDictionary[RunGraph, BoolArray] = WeakKeyDictionary()
"""All properties of a graph share the result."""


def states_with_lasting_ties(runs: RunGraph) -> BoolArray:
    if runs not in _LASTING:
        _LASTING[runs] = _end_components_with_ties(runs, runs.core, ~runs.labels.horizon())
    return _LASTING[runs]


def traps_with_ties(runs: RunGraph, formula: Formula, valuation: Valuation) -> BoolArray:
    """Return those of these states from which chance need not lead to what a formula awaits."""
    traps = np.zeros(runs.graph.states, np.bool_)
    for violation in patterns_of(to_nnf(formula, positive=False)) or [Pattern()]:
        condition = conjunction((*violation.invariant, *violation.persistent))
        runs.require_symmetric(condition)
        region = states_with_lasting_ties(runs) & valuation.states(condition, traps.size)
        ceasing = [runs.labels.horizon(), *(valuation.steps[name] for name in violation.finite_steps)]
        traps |= _end_components_with_ties(runs, region, ~np.logical_or.reduce(ceasing))
    return traps


def _end_components_with_ties(runs: RunGraph, region: BoolArray, labels: BoolArray) -> BoolArray:
    model = runs.exploration.model
    timing = timing_of(model)
    random = timing.random_timeouts(model.rules)
    passes_time = runs.labels_of(is_tick)
    is_drawn = passes_time | runs.labels_of(lambda rule: rule.method in random and rule.kind is not RuleKind.FAULT)
    is_awaited = ~is_drawn & runs.labels_of(timing.is_urgent)
    is_tie = runs.labels_of(timing.is_random_tie)
    if timing.waits_for_halts:  # chance decides only whether a timeout joins the first, or any other step follows
        passes_time = np.zeros_like(passes_time)
        is_drawn = is_tie
        is_awaited = ~runs.labels.faults()

    is_left_by_chance = np.zeros_like(region)
    while region.any():
        check_deadlines()
        graph = runs.graph.part(region, labels)
        moves = Moves.of(graph)
        drawn = graph.labeled(is_drawn)
        is_safe = ~(drawn & is_left_by_chance[moves.sources])
        safe = graph.restricted(is_safe)
        ties = is_safe & graph.labeled(is_tie)
        roots = moves.sources[ties].astype(np.int64)
        component = find_sccs(safe.offsets, safe.targets, region_of(region), roots).component
        stays = component[moves.sources] == component[moves.targets]
        region = np.isin(component, component[moves.sources[ties & stays]])

        # If time cannot pass, chance need not let a timer expire: it may wait for a step that is due.
        awaited = graph.labeled(is_awaited) & ~graph.origins(graph.labeled(passes_time))[moves.sources]
        leaks = moves.origins(drawn & ~moves.with_variants(stays))
        leaks |= moves.origins(awaited) & ~moves.origins(awaited & stays)
        if not (region & leaks & ~is_left_by_chance).any():
            break
        is_left_by_chance |= leaks
    return region
