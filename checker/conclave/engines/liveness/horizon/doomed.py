"""Finds the states after which every fair run without a further fault ends at the horizon, and shows nothing.

Near the horizon, any model has such *doomed* states, as after a crash in the last term. They put a verdict in doubt
only if a kind of fault always leads to one, or if the bounds still leave room to gain and lose a goal twice.
"""

from collections.abc import Iterator, Sequence

import numpy as np

from conclave.engines.liveness.ctl import exists_next, exists_until
from conclave.engines.liveness.graph.csr import BoolArray, region_of
from conclave.engines.liveness.graph.shortest_paths import paths_from
from conclave.engines.liveness.graph.valuation import Valuation, evaluate_at
from conclave.engines.liveness.ltl.emptiness import Arena, find_fair_sccs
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
        self._is_fault = self._variant.extend_labels(runs.labels.faults())[graph.labels]
        self._faultless = graph.restricted(~self._is_fault)
        self._is_inside = np.arange(graph.states) != runs.graph.states
        self._goals = [valuation.states(goal, graph.states) for goal in goals if is_propositional(goal)]

    def in_doubt(self, witness: Formula | None) -> BoolArray:
        """witness: that of the property. If it speaks of steps, such as the crash of a leader, these are a kind."""
        doomed = self._doomed()
        if not doomed.any():
            return doomed

        found = doomed & self._may_flap()
        for kind in self._kinds_of_faults(witness):
            if doomed[kind].all():
                found |= kind

        for goal in self._goals:  # such as "no leader can be elected", while a minority goes on trying
            found &= exists_until(self._faultless, ~goal & self._is_inside)
        return found

    def _doomed(self) -> BoolArray:
        graph = self._faultless
        doomed: BoolArray = self._is_inside & ~exists_until(graph, graph.terminal & self._is_inside)
        for fairness in (self._runs.fairness, *(weaker for weaker, _ in self._runs.growth_cases())):
            if doomed.any():  # they have no stuttering edge, whose label these groups lack
                inner = graph.restricted(np.repeat(doomed, np.diff(graph.offsets)))
                loops = find_fair_sccs(Arena.from_graph(inner, fairness), region_of(doomed), np.flatnonzero(doomed))
                doomed &= ~exists_until(inner, np.bincount(loops.vertices, minlength=graph.states) > 0)
        return doomed

    def _may_flap(self) -> BoolArray:
        """Return the states from which fair steps can twice gain a goal and lose it again.

        Stale leaders that step down, and optional steps such as the requests of clients, are no sign of a livelock.
        """
        graph = self._faultless.restricted(self._variant.fairness.group_of_label[self._faultless.labels] >= 0)

        def may_leave(states: BoolArray, afterwards: BoolArray) -> BoolArray:
            return exists_until(graph, states & exists_next(graph, ~states & afterwards))

        once, twice, after_gain = np.zeros((3, graph.states), np.bool_)
        for goal in self._goals:
            loses = may_leave(goal, self._is_inside)
            once |= loses
            after_gain |= may_leave(~goal, loses)
        for goal in self._goals:
            hands_over = goal & after_gain & exists_next(graph, ~goal & once)
            twice |= may_leave(~goal, exists_until(graph, hands_over))
        return np.asarray(twice)

    def _kinds_of_faults(self, witness: Formula | None) -> Iterator[BoolArray]:
        """Yield for each kind the states to which it leads as the first fault of a run, and those as any."""
        graph = self._variant.graph
        faults = np.flatnonzero(self._is_fault & self._is_inside[graph.targets])
        sources = np.searchsorted(graph.offsets, faults, side="right") - 1
        is_first = paths_from(self._faultless, graph.initial).depth[sources] >= 0

        rules = self._runs.labels.rules()[graph.labels[faults]]
        kinds = [rules == rule for rule in np.unique(rules)]
        if witness is not None and steps_of(witness):
            kinds.append(evaluate_at(witness, self._valuation, sources, graph.labels[faults]))
        for kind in kinds:
            for chosen in (kind & is_first, kind):
                yield np.bincount(graph.targets[faults[chosen]], minlength=graph.states) > 0
