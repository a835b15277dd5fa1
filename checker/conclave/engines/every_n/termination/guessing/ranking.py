"""Chooses measures that rank all sampled steps.

Among the steps that are left, a candidate that none raises and some lower becomes the next measure, and these steps are
set aside. If there is no such candidate, a cube is searched for that ranks the steps which are in the way.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import islice
from typing import NamedTuple

import numpy as np
import z3

from conclave.engines.every_n.guessing.simulation import Simulation, Transition
from conclave.engines.every_n.invariants.structures import Values
from conclave.engines.every_n.termination.conditions import TerminationConditions
from conclave.engines.every_n.termination.guessing.candidates import (
    LOWERS,
    RAISES,
    Candidate,
    MessageCandidates,
    NodeCandidates,
    effects,
)
from conclave.engines.every_n.termination.guessing.cubes import Cube, CubeSearch, literal
from conclave.engines.every_n.termination.guessing.predicates import Predicates
from conclave.engines.every_n.termination.guessing.truths import TermValues, Truths, distinct_rows
from conclave.engines.every_n.termination.measures import Measure, fresh_symbols
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.transitions import GuardedTransition
from conclave.engines.every_n.translation.writes import mentions

MAX_LITERALS = 5
MAX_CUBES = 30
EXAMPLES = 4
"""A cube has up to ``MAX_LITERALS``. For each of these examples and each size, ``MAX_CUBES`` are compared."""

MAX_MEASURES = 30


class NoRanking(Exception):
    """No candidate ranks the remaining transitions. ``steps`` has the names of those that are in the way."""

    def __init__(self, steps: Sequence[str]) -> None:
        super().__init__(steps)
        self.steps = steps


class _Choice(NamedTuple):
    candidate: Candidate
    effects: Values


class Ranking:
    """The search for the measures that follow those of the faults in ``conditions``."""

    def __init__(
        self, predicates: Predicates, truths: Truths, simulation: Simulation, conditions: TerminationConditions
    ) -> None:
        self._predicates = predicates
        self._truths = truths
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
        cubes = _Cubes(self._predicates, self._truths, self._simulation, self._conditions, self.transitions)
        left = np.ones(len(table), np.bool_)
        chosen: list[_Choice] = []
        while left.any():
            choice = self._plain_choice(table, left)
            if choice is None:
                obstacles = _obstacles(table, left, is_delivery)
                choice = next(filter(None, (cubes.best(left, targets) for targets in obstacles)), None)
                if choice is None or len(chosen) > MAX_MEASURES:
                    raise NoRanking(sorted({self.transitions[k].step for k in obstacles[0].nonzero()[0]}))
            chosen.append(choice)

            left &= choice.effects != LOWERS

        for choice in sorted(chosen, key=lambda one: -one.candidate.cost):
            others = [other for other in chosen if other is not choice]
            if _rank_all(others, len(table)):
                chosen = others
        return [choice.candidate.measure(self._predicates) for choice in chosen]

    def _plain_choice(self, table: Values, left: Values) -> _Choice | None:
        rows = table[left]
        lowered = (rows == LOWERS).sum(axis=0) * ~(rows == RAISES).any(axis=0)
        if not lowered.any():
            return None
        best = min(lowered.nonzero()[0], key=lambda k: (self._costs[k], -lowered[k]))
        return _Choice(self._candidates[best], table[:, best])


def _rank_all(choices: Sequence[_Choice], count: int) -> bool:
    left = np.ones(count, np.bool_)
    for choice in choices:
        if (choice.effects[left] == RAISES).any():
            return False
        left &= choice.effects != LOWERS
    return not left.any()


def _obstacles(table: Values, left: Values, is_delivery: Values) -> list[Values]:
    """Return sets of transitions that keep candidates from being chosen. Deliveries are seldom to blame."""
    useful = (table[left] == LOWERS).any(axis=0)
    raising = distinct_rows(((table[:, useful] == RAISES) & left[:, np.newaxis]).T)
    spontaneous = [rows for rows in raising if not (rows & is_delivery).any()]
    if not spontaneous:
        return [left]
    return [max(spontaneous, key=lambda rows: int(rows.sum())), np.logical_or.reduce(spontaneous)]


class _Cubes:
    """The Boolean measures of two nodes, and those of one node that a strongly fair rule lowers."""

    def __init__(
        self,
        predicates: Predicates,
        truths: Truths,
        simulation: Simulation,
        conditions: TerminationConditions,
        transitions: Sequence[Transition],
    ) -> None:
        self._predicates = predicates
        self._truths = truths
        self._simulation = simulation
        self._conditions = conditions
        self._transitions = transitions

    def _table(self, arity: int) -> tuple[Values, Values, Values]:
        """Return the transition of each row, and the atoms before and after it."""
        before = [self._truths.rows(one.before, arity) for one in self._transitions]
        after = [self._truths.rows(one.after, arity) for one in self._transitions]
        owners = np.repeat(np.arange(len(before)), [len(rows) for rows in before])
        return owners, np.concatenate(before), np.concatenate(after)

    @cached_property
    def _pairs(self) -> tuple[Values, Values, Values]:
        return self._table(2)

    @cached_property
    def _singles(self) -> tuple[Values, Values, Values]:
        return self._table(1)

    def best(self, left: Values, targets: Values) -> _Choice | None:
        """Return a cube that no transition in ``left`` raises, and that ranks many ``targets``."""
        choices = self._plain(left, targets)
        for step, values in self._helpful:
            choices += self._fair(left, targets, step, values)
        return max(
            choices, key=lambda one: (int((one.effects[targets] == LOWERS).sum()), -one.candidate.cost), default=None
        )

    def _plain(self, left: Values, targets: Values) -> list[_Choice]:
        """Return the shortest cubes only. Longer ones rank more targets, but often owe that to gaps in the samples."""
        owners, before, after = self._pairs
        width = before.shape[1]
        changes = before != after
        steps = distinct_rows(np.hstack([before, after])[left[owners] & changes.any(axis=1)])
        (rows,) = (np.isin(owners, self._examples(targets)) & changes.any(axis=1)).nonzero()
        searches = {
            row: CubeSearch(
                steps[:, width:] == before[row], steps[:, :width] == before[row], self._live(2, before[row])
            )
            for row in rows
        }
        for size in range(1, MAX_LITERALS + 1):
            found = [
                (cube, before[row, list(cube)])
                for row, search in searches.items()
                for cube in islice(search.cubes(size, changes[row].nonzero()[0].tolist()), MAX_CUBES)
            ]
            if found:
                return [_Choice(self._candidate(2, *one), self._effects(self._pairs, *one)) for one in found]
        return []

    def _live(self, arity: int, example: Values) -> list[int]:
        return [k for k in self._truths.liveness(arity) if example[k]]

    def _examples(self, targets: Values) -> list[int]:
        """Return targets from different runs, of instances that are small but telling."""
        indices = targets.nonzero()[0].tolist()
        indices = [k for k in indices if self._transitions[k].before.constants["n"] == 3] or indices
        return list(dict.fromkeys([*indices[:: 1 + len(indices) // (EXAMPLES - 1)], indices[-1]]))

    def _effects(self, table: tuple[Values, Values, Values], cube: Cube, truths: Values) -> Values:
        owners, before, after = table
        was_true = (before[:, cube] == truths).all(axis=1)
        is_true = (after[:, cube] == truths).all(axis=1)
        result = np.zeros(len(self._transitions), np.int8)
        result[owners[was_true & ~is_true]] = LOWERS
        result[owners[is_true & ~was_true]] = RAISES
        return result

    def _candidate(self, arity: int, cube: Cube, truths: Values) -> Candidate:
        atoms = self._truths.atoms(arity)
        literals = [literal(atoms[k], truth) for k, truth in zip(cube, truths.tolist(), strict=True)]
        value = z3.And(literals) if literals[1:] else literals[0]
        x, y, _ = self._predicates.nodes
        if not mentions(value, x):
            value = z3.substitute(value, (y, x))
        return Candidate(value, 1 + len(cube) + sum(z3.is_quantifier(atoms[k]) for k in cube))

    @cached_property
    def _helpful(self) -> list[tuple[GuardedTransition, Values]]:
        """The strongly fair steps. Each row says whether its node may take one, and which atoms would then be true."""
        helpful = []
        for step in self._conditions.helpful_steps.values():
            terms = [self._conditions.enabling(step), *map(step.after, self._truths.atoms(1))]
            if all(map(step.arguments[0].eq, fresh_symbols(terms[0]))):
                node = name_of(step.arguments[0])
                is_enabled = TermValues(self._simulation, terms[:1], 1, node)
                values = TermValues(self._simulation, terms, 1, node)
                states = (one.before for one in self._transitions)
                rows = [
                    values(state) if is_enabled(state).any() else is_enabled(state).repeat(len(terms), 1)
                    for state in states
                ]
                helpful.append((step, np.concatenate(rows).astype(np.bool_)))
        return helpful

    def _fair(self, left: Values, targets: Values, step: GuardedTransition, values: Values) -> Iterator[_Choice]:
        owners, before, after = self._singles
        is_enabled = values[:, 0]
        afterwards = values[:, 1:]
        rows = left[owners] & (before != after).any(axis=1)
        due = left[owners] & is_enabled
        examples = distinct_rows(before[targets[owners] & is_enabled])
        for example in examples[:: 1 + len(examples) // (3 * EXAMPLES)]:
            stays = (before[due] == example) & (afterwards[due] == example)
            search = CubeSearch(
                np.vstack([after[rows] == example, stays]),
                np.vstack([before[rows] == example, stays & False]),
                self._live(1, example),
            )
            for size in range(1, MAX_LITERALS):
                for cube in islice(search.cubes(size), MAX_CUBES):
                    truths = example[list(cube)]
                    result = self._effects(self._singles, cube, truths)
                    is_due = is_enabled & (before[:, cube] == truths).all(axis=1)
                    is_raised = result == RAISES
                    result[owners[is_due]] = LOWERS
                    result[is_raised] = RAISES
                    result[owners[is_due & (afterwards[:, cube] == truths).all(axis=1)]] = RAISES
                    candidate = self._candidate(1, cube, truths)
                    if mentions(candidate.value, self._predicates.nodes[0]):
                        yield _Choice(candidate._replace(cost=candidate.cost + 1, lowered_by=step.name), result)
