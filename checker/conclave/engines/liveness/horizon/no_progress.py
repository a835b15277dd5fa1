"""Finds states from which every run reaches the horizon without progress, although the bounds allow an attempt.

Near the horizon, every model has states that cannot reach a goal, simply because the necessary step is cut off. To tell
these from a livelock, we count *attempts*: steps of a rule that the horizon cuts off later. A state is a *candidate* if
it cannot reach a goal, yet every run from it to the horizon makes an attempt.

Example: a timeout starts a new term, terms are bounded by 3, and the goal is to have a leader. Suppose that no leader
is reachable from any of these states:

    s1 (term 1) --timeout--> s2 (term 2) --timeout--> s3 (term 3) --timeout--> cut off

s3 is no candidate, since the very next attempt might succeed. s2 is a candidate with one failed attempt, and s1 with
two. The caller continues beyond the horizon to find out whether the algorithm merely needs wider bounds.
"""

from functools import cached_property
from typing import NamedTuple

import numpy as np

from conclave.engines.liveness.ctl import exists_next, exists_until
from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array, region_of
from conclave.engines.liveness.graph.lasso import Path, path_along
from conclave.engines.liveness.graph.shortest_paths import PathTree, breadth_first, paths_from
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.horizon.obligations import ProgressObligation
from conclave.engines.liveness.run_graph import RunGraph
from conclave.language.formulas.formula import FALSE, Formula, Or, StepAtom
from conclave.language.formulas.negation_normal_form import balanced_tree


class AttemptMasks(NamedTuple):
    """The states from which every run to the horizon makes an attempt, attempts every cut rule, or makes two."""

    once: BoolArray
    every_rule: BoolArray
    twice: BoolArray


class NoProgressCandidates:
    """The candidates for one obligation. With ``all_steps``, faults and optional steps may lead to a goal."""

    def __init__(self, runs: RunGraph, valuation: Valuation, obligation: ProgressObligation, all_steps: bool) -> None:
        assert runs.sink is not None
        for alternatives in ((obligation.start,), obligation.met, obligation.goals):
            runs.require_symmetric(balanced_tree(Or, [FALSE, *alternatives]))
        self._runs = runs
        self._valuation = valuation
        self._obligation = obligation
        graph = runs.sink.graph
        self._full_graph = graph
        self._all_steps = all_steps

        usable = np.ones(runs.labels.count, np.bool_)
        if not all_steps:
            usable = runs.fairness.group_of_label >= 0
        elif obligation.avoids_faults:
            usable = ~runs.labels.faults()
        is_hopeless = ~exists_until(graph, self._goal_states(obligation.goals, usable), labels=usable)
        self._hopeless = graph.part(is_hopeless, usable)
        """The subgraph of the states that cannot reach a goal. It is closed under successors."""
        self._is_cut = np.arange(runs.labels.count) >= runs.labels.steps
        self._is_sink = np.arange(graph.states) == graph.states - 1

    def by_attempts(self) -> AttemptMasks:
        """Return the candidates, classified by their attempts."""
        hopeless = self._hopeless
        empty = np.zeros(self._runs.graph.states, np.bool_)
        if not hopeless.transitions:
            return AttemptMasks(empty, empty, empty)

        is_fault = self._runs.labels.faults()
        is_cut, masks = self._count_attempts(hopeless.restricted(~is_fault[hopeless.labels]))
        if self._all_steps and (exists_until(hopeless, self._is_sink) & ~is_cut).any():  # only faults continue
            _, with_faults = self._count_attempts(hopeless)
            masks = AttemptMasks(*(np.where(is_cut, a, b) for a, b in zip(masks, with_faults, strict=True)))

        if not masks.once.any():
            return AttemptMasks(empty, empty, empty)
        is_open = self.depth >= 0
        if self._obligation.is_immediate:
            is_open &= self._triggers
        return AttemptMasks(*(mask[:-1] & is_open for mask in masks))

    def _count_attempts(self, graph: Graph) -> tuple[BoolArray, AttemptMasks]:
        """Return the states of ``graph`` that reach the sink, and the attempts that they make."""
        reaches_sink = exists_until(graph, self._is_sink)
        cut_rules = np.unique(self._rule_of[graph.labels[self._is_cut[graph.labels]]])
        # Keep the steps of other rules, and the cut-off steps themselves, which lead to the sink.
        without_attempts = graph.restricted((np.isin(self._rule_of, cut_rules) == self._is_cut)[graph.labels])
        no_attempt = exists_until(without_attempts, self._is_sink)

        by_all = reaches_sink & ~no_attempt
        if by_all.any() and cut_rules.size > 1:
            for rule in cut_rules:
                without_rule = graph.restricted(((self._rule_of == rule) == self._is_cut)[graph.labels])
                by_all &= ~exists_until(without_rule, self._is_sink)

        one_attempt = exists_until(without_attempts, no_attempt | exists_next(graph, no_attempt))
        return reaches_sink, AttemptMasks(reaches_sink & ~no_attempt, by_all, reaches_sink & ~one_attempt)

    @cached_property
    def _rule_of(self) -> Int32Array:
        return self._runs.labels.rules()

    def horizon_states_from(self, state: int) -> Int64Array:
        """Return the horizon states that are reachable from a candidate."""
        return np.flatnonzero((paths_from(self._hopeless, np.array([state])).depth >= 0) & self._at_horizon)

    @cached_property
    def _at_horizon(self) -> BoolArray:
        return np.asarray(exists_next(self._hopeless, self._is_sink) & ~self._is_sink)

    def cut_rules_from(self, state: int) -> list[str]:
        """Return the names of the rules that are cut off in runs from a candidate."""
        graph = self._hopeless
        rules = self._runs.exploration.system.rules
        is_reached = paths_from(graph, np.array([state])).depth >= 0
        labels = np.unique(graph.labels[np.repeat(is_reached, np.diff(graph.offsets))])
        return [rules[rule].name for rule in np.unique(self._rule_of[labels[self._is_cut[labels]]])]

    def ancestors(self, state: int) -> BoolArray:
        """Return the states that can reach ``state`` but no goal."""
        return exists_until(self._hopeless, np.arange(self._hopeless.states) == state)[:-1]

    @property
    def depth(self) -> Int32Array:
        """The length of a shortest run to each state that leaves the obligation pending, or -1."""
        return self._paths.depth

    def path(self, state: int) -> Path:
        """Return a shortest run to ``state`` that leaves the obligation pending."""
        return path_along(self._runs.graph, self._paths.path(state))

    @cached_property
    def _triggers(self) -> BoolArray:
        graph = self._runs.graph
        triggers: BoolArray = self._valuation.states(self._obligation.start, graph.states)
        if not self._obligation.is_anywhere:
            triggers = triggers & np.isin(np.arange(graph.states), graph.initial)
        return triggers

    @cached_property
    def _paths(self) -> PathTree:
        graph = self._runs.graph
        to_trigger = paths_from(graph, graph.initial)
        if self._obligation.is_immediate:
            return to_trigger

        is_open = ~self._goal_states(self._obligation.met)[:-1]
        roots = np.flatnonzero(self._triggers & is_open)
        return breadth_first(graph.offsets, graph.targets, region_of(is_open), roots, to_trigger)

    def _goal_states(self, goals: tuple[Formula, ...], usable: BoolArray | bool = True) -> BoolArray:
        """Return the states that satisfy a goal predicate or enable a goal step."""
        graph = self._full_graph
        is_goal = np.zeros(graph.states, np.bool_)
        for goal in goals:
            if isinstance(goal, StepAtom):
                is_goal |= graph.origins(graph.labeled(self._valuation.steps[goal.name] & usable))
            else:
                is_goal[:-1] |= self._valuation.states(goal, graph.states - 1)
        return is_goal
