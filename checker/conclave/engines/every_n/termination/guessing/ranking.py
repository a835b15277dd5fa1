"""Chooses measures that rank all sampled steps.

Among the steps that are left, a candidate that none raises and some lower becomes the next measure, and these steps are
set aside. If there is no such candidate, a cube is searched for that ranks the steps which are in the way.
"""

from collections.abc import Sequence

import numpy as np

from conclave.engines.every_n.guessing.predicates import Predicates
from conclave.engines.every_n.guessing.simulation import Simulation, Transition
from conclave.engines.every_n.invariants.structures import Values
from conclave.engines.every_n.termination.conditions import TerminationConditions
from conclave.engines.every_n.termination.guessing.candidates import (
    LOWERS,
    RAISES,
    MessageCandidates,
    NodeCandidates,
    TermValues,
    effects,
)
from conclave.engines.every_n.termination.guessing.cubes import Choice, Cubes, distinct_rows
from conclave.engines.every_n.termination.measures import Measure

MAX_MEASURES = 30
"""The search gives up beyond this number. Cubes could otherwise go on ranking the samples a few steps at a time."""


class NoRanking(Exception):
    """No candidate ranks the remaining transitions. ``steps`` has the names of those that are in the way."""

    def __init__(self, steps: Sequence[str]) -> None:
        super().__init__(steps)
        self.steps = steps


class Ranking:
    """The search for the measures that follow those of the faults in ``conditions``."""

    def __init__(self, predicates: Predicates, simulation: Simulation, conditions: TerminationConditions) -> None:
        self._predicates = predicates
        self._simulation = simulation
        self._conditions = conditions
        self._faults = [self._values_of(measure) for measure in conditions.measures]

        self._families: list[NodeCandidates | MessageCandidates] = []
        self._families += [NodeCandidates(predicates, simulation, arity) for arity in (0, 1)]
        networks = filter(predicates.is_network, predicates.rules.leaves.values())
        self._families += [MessageCandidates(predicates, simulation, network) for network in networks]
        self._candidates = [one for family in self._families for one in family.candidates]
        self._costs = np.array([one.cost for one in self._candidates])

        self.transitions: list[Transition] = []
        self._effects: list[Values] = []

    def _values_of(self, measure: Measure) -> TermValues:
        value = measure.instantiate(self._predicates.nodes[: measure.arity]).value
        return TermValues(self._simulation, [value], measure.arity)

    def add(self, transition: Transition) -> None:
        """Require that a transition is ranked. Raises ``NoRanking`` if it raises a measure of the faults."""
        for values in self._faults:
            (effect,) = effects(values(transition.after) - values(transition.before))
            if effect == RAISES:
                raise NoRanking([transition.step])
            if effect == LOWERS:
                return
        self.transitions.append(transition)
        self._effects.append(np.concatenate([family.effects(transition) for family in self._families]))

    def measures(self, deliveries: Sequence[str]) -> list[Measure]:
        """Return few measures that rank all transitions. Raises ``NoRanking``."""
        table = np.array(self._effects, np.int8).reshape(len(self.transitions), len(self._candidates))
        is_delivery = np.array([one.step in deliveries for one in self.transitions])
        cubes = Cubes(self._predicates, self._simulation, self._conditions, self.transitions)
        left = np.ones(len(table), np.bool_)
        chosen: list[Choice] = []
        while left.any():
            choice = self._plain_choice(table, left)
            if choice is None:
                obstacles = _obstacles(table, left, is_delivery)
                choice = next(filter(None, (cubes.best(left, targets) for targets in obstacles)), None)
                if choice is None or len(chosen) > MAX_MEASURES:
                    raise NoRanking(sorted({self.transitions[k].step for k in obstacles[0].nonzero()[0]}))
            chosen.append(choice)
            left &= choice.effects != LOWERS

        # Later choices may rank all that an earlier one does, and each measure adds conditions to the proof.
        for choice in sorted(chosen, key=lambda one: -one.candidate.cost):
            others = [other for other in chosen if other is not choice]
            if _rank_all(others, len(table)):
                chosen = others
        return [choice.candidate.measure(self._predicates) for choice in chosen]

    def _plain_choice(self, table: Values, left: Values) -> Choice | None:
        rows = table[left]
        lowered = (rows == LOWERS).sum(axis=0) * ~(rows == RAISES).any(axis=0)
        if not lowered.any():
            return None
        best = min(lowered.nonzero()[0], key=lambda k: (self._costs[k], -lowered[k]))
        return Choice(self._candidates[best], table[:, best])


def _rank_all(choices: Sequence[Choice], count: int) -> bool:
    left = np.ones(count, np.bool_)
    for choice in choices:
        if (choice.effects[left] == RAISES).any():
            return False
        left &= choice.effects != LOWERS
    return not left.any()


def _obstacles(table: Values, left: Values, is_delivery: Values) -> list[Values]:
    """Return sets of transitions that keep candidates from being chosen. Deliveries are seldom to blame."""
    useful = (table[left] == LOWERS).any(axis=0)
    raising = ((table[:, useful] == RAISES) & left[:, np.newaxis]).T
    spontaneous = [rows for rows in raising[distinct_rows(raising)] if not (rows & is_delivery).any()]
    if not spontaneous:
        return [left]
    return [max(spontaneous, key=lambda rows: int(rows.sum())), np.logical_or.reduce(spontaneous)]
