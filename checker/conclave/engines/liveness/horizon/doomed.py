"""Finds the states after which every fair run without a further fault ends at the horizon, and shows nothing.

Near the horizon, any model has such *doomed* states, as after a crash in the last term. They put a verdict in doubt
only if a kind of fault always leads to one, or if the bounds still leave room to gain and lose a goal twice.
"""

from collections.abc import Iterator, Sequence
from functools import partial

import numpy as np

from conclave.engines.liveness.ctl import exists_next, exists_until
from conclave.engines.liveness.graph.csr import BoolArray, Graph, edges_from, region_of
from conclave.engines.liveness.graph.shortest_paths import paths_from
from conclave.engines.liveness.graph.valuation import Valuation, evaluate_at
from conclave.engines.liveness.ltl.emptiness import Arena
from conclave.engines.liveness.run_graph import RunGraph
from conclave.language.formulas.formula import Formula, is_propositional, steps_of


class DoomedStates:
    """All masks are over the states of ``runs.graph_for(formula)``, as ``valuation`` is.

    goals: the conditions of which the formula demands that they eventually hold permanently.
    """

    def __init__(self, runs: RunGraph, formula: Formula, valuation: Valuation, goals: Sequence[Formula]) -> None:
        self._runs = runs
        self._valuation = valuation
        self._variant = runs.graph_for(formula)
        graph = self._variant.graph
        self._fault_labels = self._variant.extend_labels(runs.labels.faults())
        self._is_fault = graph.labeled(self._fault_labels)
        self._is_inside = np.arange(graph.states) != runs.graph.states
        self._goals = [goal for goal in goals if is_propositional(goal)]

    def in_doubt(self, witness: Formula | None) -> BoolArray:
        """witness: that of the property. If it speaks of steps, such as the crash of a leader, these are a kind."""
        doomed = self._doomed()
        if not doomed.any():
            return doomed

        found = np.zeros_like(doomed)
        for kind in self._kinds_of_faults(witness):
            if doomed[kind].all():
                found |= kind
        if not self._goals:
            return found

        graph, is_goal = self._copies_by_goal(doomed)
        found[doomed] |= self._may_flap(graph, is_goal)
        # A goal may last anyway, such as "no leader can be elected" while a minority goes on trying.
        found[doomed] &= self._by_goal(exists_until(graph, ~is_goal)).all(axis=1)
        return found

    def _doomed(self) -> BoolArray:
        graph = self._variant.graph
        reaches = partial(exists_until, graph, labels=~self._fault_labels)
        doomed: BoolArray = self._is_inside & ~reaches(~graph.origins(~self._is_fault) & self._is_inside)
        for fairness in (self._variant.fairness, *self._runs.weaker_fairness.values()):
            if doomed.any():
                checker = self._runs.checker(self._valuation, fairness)
                region = region_of(np.append(doomed & checker.may_recur, False))
                arena = Arena.from_graph(graph.diverted(self._fault_labels, region), fairness)
                loops = checker.fair_sccs(arena, region, np.flatnonzero(region == 0))
                doomed &= ~reaches(np.bincount(loops.vertices, minlength=graph.states) > 0, doomed)
        return doomed

    def _copies_by_goal(self, doomed: BoolArray) -> tuple[Graph, BoolArray]:
        """Return the faultless steps among doomed states, with a copy of each state for each goal, and where it holds.

        A path keeps to one goal, even if its steps rename the node of which the goal speaks.
        """
        graph = self._variant.graph
        count = len(self._goals)
        states = np.flatnonzero(doomed)
        edges, sources = edges_from(graph.offsets, states)
        is_kept = ~self._is_fault[edges] & doomed[graph.targets[edges]]
        edges = edges[is_kept]

        copies = self._runs.renumbering(self._goals, edges).T.astype(np.uint32)
        targets = copies * np.uint32(states.size) + np.searchsorted(states, graph.targets[edges]).astype(np.uint32)
        degrees = np.tile(np.bincount(sources[is_kept], minlength=states.size), count)
        labels = np.tile(graph.labels[edges], count)
        is_goal = np.concatenate([self._valuation.states(goal, graph.states)[states] for goal in self._goals])
        return Graph.from_arrays(np.append(np.int64(0), np.cumsum(degrees)), targets.ravel(), labels, ()), is_goal

    def _by_goal(self, copies: BoolArray) -> BoolArray:
        """Return a row for each doomed state, and a column for each goal."""
        return copies.reshape(len(self._goals), -1).T

    def _may_flap(self, copies: Graph, is_goal: BoolArray) -> BoolArray:
        """Return, for each doomed state, whether fair steps can twice gain a goal and lose it again.

        Stale leaders that step down, and optional steps such as the requests of clients, are no sign of a livelock.
        """
        graph = copies.restricted(copies.labeled(self._variant.fairness.group_of_label >= 0))

        def may_leave(states: BoolArray, afterwards: BoolArray) -> BoolArray:
            return exists_until(graph, states & exists_next(graph, ~states & afterwards))

        def for_any_goal(states: BoolArray) -> BoolArray:
            return np.tile(self._by_goal(states).any(axis=1), len(self._goals))

        loses = may_leave(is_goal, np.ones_like(is_goal))
        after_gain = for_any_goal(may_leave(~is_goal, loses))
        hands_over = is_goal & after_gain & exists_next(graph, ~is_goal & for_any_goal(loses))
        return np.asarray(self._by_goal(may_leave(~is_goal, exists_until(graph, hands_over))).any(axis=1))

    def _kinds_of_faults(self, witness: Formula | None) -> Iterator[BoolArray]:
        """Yield for each kind the states to which it leads as the first fault of a run, and those as any."""
        graph = self._variant.graph
        faults = np.flatnonzero(self._is_fault)
        faults = faults[self._is_inside[graph.targets[faults]]]
        sources = np.searchsorted(graph.offsets, faults, side="right") - 1
        is_first = paths_from(graph.diverted(self._fault_labels), graph.initial).depth[sources] >= 0

        rules = self._runs.labels.rules()[graph.labels[faults]]
        kinds = [rules == rule for rule in np.unique(rules)]
        if witness is not None and steps_of(witness):
            self._runs.require_symmetric(witness)
            kinds.append(evaluate_at(witness, self._valuation, sources, graph.labels[faults]))
        for kind in kinds:
            for chosen in (kind & is_first, kind):
                yield np.bincount(graph.targets[faults[chosen]], minlength=graph.states) > 0
