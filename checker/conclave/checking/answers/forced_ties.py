"""Finds the states from which the scheduler can force ties forever, whatever durations are drawn.

Chance decides when random timers expire, and nothing else. If ties end only with a lucky order of messages, assuming
that they stop would assume that luck, and hide a livelock.

This is a Büchi game. The scheduler takes a step of its own, or lets chance choose between a tick and a random expiry.
It wins if there are infinitely many ties. What the graph does not tell is decided in favor of chance.
"""

from typing import NamedTuple

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int32Array, UInt32Array, region_of
from conclave.engines.liveness.graph.labels import is_tick
from conclave.engines.liveness.graph.scc import find_sccs
from conclave.engines.liveness.graph.shortest_paths import paths_from
from conclave.engines.liveness.run_graph import RunGraph
from conclave.language.data.variant import variant_of
from conclave.language.rules import RuleKind
from conclave.language.timeouts.settling import tying_timeouts
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.horizon import HORIZON
from conclave.semantics.results.limits import without_bars


def states_with_forced_ties(runs: RunGraph) -> BoolArray:
    """Return some of these states, if there are any."""
    is_regular = runs.labels_of(lambda rule: rule.kind is not RuleKind.FAULT)
    is_tie = runs.labels_of(lambda rule: rule.is_clocked_tie)
    is_cut_off = runs.labels_of(lambda rule: rule is HORIZON)

    graph = runs.graph.part(runs.core, is_regular)
    ties = np.flatnonzero(graph.labeled(is_tie))
    sources = np.searchsorted(graph.offsets, ties, side="right") - 1
    component = find_sccs(graph.offsets, graph.targets, region_of(runs.core), sources).component
    tied = component[sources]
    in_loop_with_tie = np.isin(component, tied[tied == component[graph.targets[ties]]])
    region = in_loop_with_tie & ~graph.origins(graph.labeled(is_cut_off))
    forced = _Game(runs, graph.part(region, is_regular)).forces_forever(is_tie, region)
    if runs.sink is None or _ends_only_at_bars(runs):
        return forced

    # A bound on the rounds leaves no loop. Near it, every run is cut off, so only the initial states tell.
    initial = graph.initial
    is_faultless = paths_from(runs.graph.diverted(~is_regular), initial).depth[:-1] >= 0
    game = _Game(runs, runs.graph.part(is_faultless, is_regular))
    forced[initial] |= game.forces(is_tie, game.forces_forever(is_cut_off, is_faultless))[initial]
    return forced


def _ends_only_at_bars(runs: RunGraph) -> bool:
    """A barred step ends runs on purpose, and is no bound on the rounds."""
    return bool(variant_of(runs.model).barred) and not without_bars(runs.exploration.system.horizon)


class Moves(NamedTuple):
    states: int
    sources: Int32Array
    targets: UInt32Array
    labels: UInt32Array

    @staticmethod
    def of(graph: Graph) -> Moves:
        sources = np.repeat(np.arange(graph.states, dtype=np.int32), np.diff(graph.offsets))
        return Moves(graph.states, sources, graph.targets, graph.labels)

    def where(self, mask: BoolArray) -> Moves:
        return Moves(self.states, self.sources[mask], self.targets[mask], self.labels[mask])

    def origins(self, mask: BoolArray) -> BoolArray:
        """Return the states in which a move of the mask begins."""
        found = np.zeros(self.states, np.bool_)
        found[self.sources[mask]] = True
        return found

    def with_variants(self, mask: BoolArray) -> BoolArray:
        """Add the other moves of the same steps. They differ in the idle messages that the scheduler delivers first."""
        is_new_step = (np.diff(self.sources, prepend=-1) != 0) | (np.diff(self.labels, prepend=0) != 0)
        step = np.cumsum(is_new_step)
        is_meant = np.zeros(step.size + 1, np.bool_)
        is_meant[step[mask]] = True
        return np.asarray(is_meant[step])


class _Game:
    """The steps of a part of the graph without faults, by who chooses them. A ``goal`` is a mask of labels."""

    def __init__(self, runs: RunGraph, graph: Graph) -> None:
        model = runs.exploration.model
        moves = Moves.of(graph)

        random = tying_timeouts(model.rules)
        passes_time = runs.labels_of(is_tick)[graph.labels]
        is_drawn = passes_time | runs.labels_of(lambda rule: rule.method in random)[graph.labels]
        is_fair = runs.labels_of(lambda rule: rule.is_fair)[graph.labels]
        is_untimed = ~passes_time & ~runs.labels_of(timing_of(model).is_urgent)[graph.labels]
        # If time cannot pass, chance need not let a timer expire: it may wait for the step that is due.
        is_awaited = is_fair & ~is_untimed & ~moves.origins(passes_time)[moves.sources]

        self._scheduled = moves.where(~is_drawn)
        self._drawn = moves.where(is_drawn | is_awaited)
        self._owed = moves.where(is_fair & is_untimed)

    def forces_forever(self, goal: BoolArray, region: BoolArray) -> BoolArray:
        """Shrink ``region`` until the scheduler can force the goal from each state, and no fair rule leads out."""
        while region.any():
            remaining = self.forces(goal, region) & ~self._owed.origins(~region[self._owed.targets])
            if np.array_equal(remaining, region):
                break
            region = remaining
        return region

    def forces(self, goal: BoolArray, region: BoolArray) -> BoolArray:
        """Return the states from which the scheduler can force a step of the goal, without leaving ``region``."""
        scheduled = self._scheduled.where(region[self._scheduled.sources])
        drawn = self._drawn.where(region[self._drawn.sources])
        stays = drawn.with_variants(region[drawn.targets])
        is_confined = drawn.origins(stays) & ~drawn.origins(~stays)
        evasions = drawn.where(is_confined[drawn.sources] & ~goal[drawn.labels])

        won = scheduled.origins(goal[scheduled.labels] & region[scheduled.targets])
        while True:
            check_deadlines()
            is_cornered = is_confined & ~evasions.origins(~evasions.with_variants(won[evasions.targets]))
            more = won | is_cornered | scheduled.origins(won[scheduled.targets])
            if np.array_equal(more, won):
                return won
            won = more
