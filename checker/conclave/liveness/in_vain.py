"""States from which every run gets to the horizon without what a formula owes, although the bounds leave room.

Near the horizon every model has states from which a goal is not reached: the step that would lead there is cut off.
A *try* is a step of a rule that the horizon cuts off later, such as a timeout that begins a new term. A state is a
*suspect* if every run from it has room for a try, and none reaches a goal. Whether the algorithm only needs more room
is for the caller to find out, by going on beyond the horizon.
"""

from __future__ import annotations

from functools import cached_property

import numpy as np

from conclave.language.formula import Formula, StepAtom
from conclave.language.rules import RuleKind
from conclave.liveness.branching import Satisfaction, has_successor
from conclave.liveness.graph import BoolArray, Graph, Int32Array, Int64Array
from conclave.liveness.lasso import Path
from conclave.liveness.obligations import Obligation
from conclave.liveness.run_graph import RunGraph
from conclave.liveness.runs import Stages, path_along
from conclave.liveness.shortest_paths import search
from conclave.liveness.valuation import Valuation


class Suspects:
    """The suspects of one obligation. takes_all: whether faults and optional steps count as a way to a goal.

    It works on the graph whose last state is beyond the horizon.
    """

    def __init__(self, runs: RunGraph, valuation: Valuation, obligation: Obligation, takes_all: bool) -> None:
        assert runs.way_out is not None
        self._runs, self._valuation, self._obligation = runs, valuation, obligation
        self._whole = graph = runs.way_out.graph
        self._takes_all = takes_all
        due = graph if takes_all else _only(graph, (runs.fairness.group_of_label >= 0)[graph.labels])
        lost = ~_reaches(due, self._where(obligation.goals, due))
        self._lost = _only(due, np.repeat(lost, np.diff(due.offsets)))
        """The steps that leave states from which no goal is reached; they lead to such states."""
        self._is_cut = np.arange(runs.labels.count) >= runs.labels.steps
        self._outside = np.arange(graph.states) == graph.states - 1

    def by_room(self) -> tuple[BoolArray, BoolArray, BoolArray]:
        """The suspects; those in whose runs each rule that is cut off was tried; those with room for two tries."""
        lost, none = self._lost, np.zeros(self._runs.graph.states, np.bool_)
        if not lost.transitions:
            return none, none, none
        rules = self._runs.exploration.system.rules
        is_fault = np.array([rule.kind is RuleKind.FAULT for rule in rules])[self._rule_of]
        is_cut, found = self._room(_only(lost, ~is_fault[lost.labels]))
        if self._takes_all and (_reaches(lost, self._outside) & ~is_cut).any():  # only faults lead on from there
            found = [np.where(is_cut, one, other) for one, other in zip(found, self._room(lost)[1], strict=True)]
        if not found[0].any():
            return none, none, none
        is_open = (self.depth >= 0) & (self._starts if self._obligation.is_immediate else True)
        one, each, two = (part[:-1] & is_open for part in found)
        return one, each, two

    def _room(self, graph: Graph) -> tuple[BoolArray, list[BoolArray]]:
        """From where the steps of a graph lead beyond the horizon, and the three kinds of suspects among these."""
        is_cut = _reaches(graph, self._outside)
        cut = np.unique(self._rule_of[graph.labels[self._is_cut[graph.labels]]])
        untried = _only(graph, (np.isin(self._rule_of, cut) == self._is_cut)[graph.labels])
        no_room = _reaches(untried, self._outside)
        each = is_cut & ~no_room
        for rule in cut if each.any() and cut.size > 1 else ():
            each &= ~_reaches(_only(graph, ((self._rule_of == rule) == self._is_cut)[graph.labels]), self._outside)
        one_try = _reaches(untried, no_room | has_successor(graph.offsets, graph.targets, no_room))
        return is_cut, [is_cut & ~no_room, each, is_cut & ~one_try]

    @cached_property
    def _rule_of(self) -> Int32Array:
        return self._runs.labels.rules()

    def ends_from(self, state: int) -> Int64Array:
        """The states at the horizon that runs from a suspect get to."""
        return np.flatnonzero(self._after(state) & self._at_horizon)

    def cut_from(self, state: int) -> list[str]:
        """The rules that are cut off in the runs from a suspect."""
        graph, rules = self._lost, self._runs.exploration.system.rules
        labels = np.unique(graph.labels[np.repeat(self._after(state), np.diff(graph.offsets))])
        return [rules[rule].name for rule in np.unique(self._rule_of[labels[self._is_cut[labels]]])]

    def before(self, state: int) -> BoolArray:
        """The states without a goal in reach from which a run gets to this one."""
        return _reaches(self._lost, np.arange(self._lost.states) == state)[:-1]

    def _after(self, state: int) -> BoolArray:
        graph = self._lost
        return search(graph.offsets, graph.targets, np.zeros(graph.states, np.int32), np.array([state])).depth >= 0

    @cached_property
    def _at_horizon(self) -> BoolArray:
        return np.asarray(has_successor(self._lost.offsets, self._lost.targets, self._outside) & ~self._outside)

    @property
    def depth(self) -> Int32Array:
        """For each state the length of a shortest run to it in which the obligation is open; -1 if there is none."""
        return self._stages.trees[-1].depth

    def path(self, state: int) -> Path:
        """Such a run."""
        return path_along(self._runs.graph, self._stages.path(state))

    @cached_property
    def _starts(self) -> BoolArray:
        """The states from which the obligation is owed."""
        graph = self._runs.graph
        found: BoolArray = self._valuation.states(self._obligation.start, graph.states)
        if not self._obligation.is_anywhere:
            found = found & np.isin(np.arange(graph.states), graph.initial)
        return found

    @cached_property
    def _stages(self) -> Stages:
        graph = self._runs.graph
        region = np.zeros(graph.states, np.int32)
        first = search(graph.offsets, graph.targets, region, graph.initial)
        if self._obligation.is_immediate:
            return Stages([first])
        is_met = self._where(self._obligation.met, self._whole)[:-1]
        roots = np.flatnonzero(self._starts & ~is_met)
        region[is_met] = -1
        return Stages([first, search(graph.offsets, graph.targets, region, roots, first.depth[roots])])

    def _where(self, goals: tuple[Formula, ...], graph: Graph) -> BoolArray:
        """The states of the model in which one of the goals holds, or is a step that can be taken."""
        found = np.zeros(graph.states, np.bool_)
        for goal in goals:
            if isinstance(goal, StepAtom):
                edges = np.flatnonzero(self._valuation.steps[goal.name][graph.labels])
                found[np.searchsorted(graph.offsets, edges, side="right") - 1] = True
            else:
                found[:-1] |= self._valuation.states(goal, graph.states - 1)
        return found


def _only(graph: Graph, kept: BoolArray) -> Graph:
    """The graph with some of its transitions."""
    if kept.all():
        return graph
    offsets = np.concatenate([[0], np.cumsum(kept)])[graph.offsets]
    return Graph.from_arrays(offsets, graph.targets[kept], graph.labels[kept], graph.initial)


def _reaches(graph: Graph, goal: BoolArray) -> BoolArray:
    return Satisfaction(graph, Valuation({}, {})).some_until(None, goal)
