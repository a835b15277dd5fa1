"""Boolean measures: cubes, or conjunctions of literals, that some sampled steps make false and none makes true.

A cube is taken from the state before an example of the steps that are to be ranked. Sets of transitions are Boolean
masks: ``left`` has those that no earlier measure ranks, and ``targets`` those of them that the cube should rank.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import islice
from typing import NamedTuple

import numpy as np
import z3

from conclave.engines.every_n.guessing.hitting_sets import AtomSet, NeverRaised, TruthTable, as_bytes
from conclave.engines.every_n.guessing.node_scopes import NodeScope
from conclave.engines.every_n.guessing.predicates import Predicates
from conclave.engines.every_n.guessing.rows import States
from conclave.engines.every_n.guessing.simulation import Simulation, Transition
from conclave.engines.every_n.invariants.structures import Values
from conclave.engines.every_n.termination.conditions import TerminationConditions
from conclave.engines.every_n.termination.guessing.candidates import LOWERS, RAISES, Candidate, TermValues
from conclave.engines.every_n.termination.measures import fresh_symbols
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.writes import mentions

MAX_LITERALS = 5
MAX_CUBES = 30
EXAMPLES = 4
"""A cube has up to ``MAX_LITERALS``. For each of these examples and each size, ``MAX_CUBES`` are compared.

Lower values may miss the measure, and higher ones delay the answer if there is none. The cases of Bully in
``pytest --full -k test_the_classics_recover`` need cubes.
"""

EXAMPLE_NODES = 3
"""Examples are taken from this instance if possible. It has a third node besides the two of a cube, and few pairs."""


class Choice(NamedTuple):
    """A measure, and whether each transition raises it, lowers it or leaves it unchanged."""

    candidate: Candidate
    effects: Values


class _Steps:
    """The atoms ``before`` and ``after`` the transitions, in a row for each tuple of ``arity`` nodes.

    ``owners``: the index of the transition of each row.
    """

    def __init__(self, predicates: Predicates, transitions: Sequence[Transition], arity: int) -> None:
        self._predicates = predicates
        self._scope = scope = NodeScope(predicates, arity)
        self._count = len(transitions)
        self.atoms = scope.atoms
        self.before = States(predicates.rules, [one.before for one in transitions]).truths(scope).T
        self.after = States(predicates.rules, [one.after for one in transitions]).truths(scope).T
        self.owners = np.repeat(np.arange(self._count), [one.before.constants["n"] ** arity for one in transitions])
        self.is_changed = (self.before != self.after).any(axis=1)

    def table(self, left: Values) -> TruthTable:
        rows = left[self.owners] & self.is_changed
        table = TruthTable(2 * len(self.atoms))
        table.add(np.hstack([self.after[rows], self.before[rows]]).T)
        return table

    def search(self, table: TruthTable, example: Values) -> NeverRaised:
        truths = example.tolist()
        return NeverRaised(table, truths, self._scope.costs(truths, range(len(truths))))

    def choice(self, cube: AtomSet, example: Values) -> Choice:
        was_true = _is_true(cube, example, self.before)
        is_true = _is_true(cube, example, self.after)
        effects = np.zeros(self._count, np.int8)
        effects[self.owners[was_true & ~is_true]] = LOWERS
        effects[self.owners[is_true & ~was_true]] = RAISES  # for one tuple, even if it falls for another

        literals = [self.atoms[k] if example[k] else z3.Not(self.atoms[k]) for k in cube]
        value = z3.And(literals) if len(literals) > 1 else literals[0]
        x, y, _ = self._predicates.nodes
        if not mentions(value, x):
            value = z3.substitute(value, (y, x))
        quantifiers = sum(z3.is_quantifier(self.atoms[k]) for k in cube)
        return Choice(Candidate(value, cost=1 + len(cube) + quantifiers), effects)


class _HelpfulStep(NamedTuple):
    """A strongly fair step. For each row about one node: whether that node may take it, and the atoms ``after`` it."""

    name: str
    is_enabled: Values
    after: Values


class Cubes:
    """The Boolean measures of two nodes, and those of one node that a strongly fair rule lowers."""

    def __init__(
        self,
        predicates: Predicates,
        simulation: Simulation,
        conditions: TerminationConditions,
        transitions: Sequence[Transition],
    ) -> None:
        self._predicates = predicates
        self._simulation = simulation
        self._conditions = conditions
        self._transitions = transitions

    def best(self, left: Values, targets: Values) -> Choice | None:
        """Return a cube that no transition in ``left`` raises, and that ranks many ``targets``."""

        def merit(choice: Choice) -> tuple[int, int]:
            return int((choice.effects[targets] == LOWERS).sum()), -choice.candidate.cost

        choices = self._plain(left, targets)
        for step in self._helpful_steps:
            choices += self._fair(left, targets, step)
        return max(choices, key=merit, default=None)

    @cached_property
    def _pairs(self) -> _Steps:
        return _Steps(self._predicates, self._transitions, 2)

    @cached_property
    def _singles(self) -> _Steps:
        return _Steps(self._predicates, self._transitions, 1)

    def _plain(self, left: Values, targets: Values) -> list[Choice]:
        """Return the shortest cubes only. Longer ones rank more targets, but often owe that to gaps in the samples."""
        steps = self._pairs
        table = steps.table(left)
        (rows,) = (np.isin(steps.owners, self._examples(targets)) & steps.is_changed).nonzero()
        searches = {row: steps.search(table, steps.before[row]) for row in rows}
        for size in range(1, MAX_LITERALS + 1):
            choices = []
            for row, search in searches.items():
                cubes = search.with_one_of(_changed_atoms(steps.before[row], steps.after[row]), size)
                choices += [steps.choice(cube, steps.before[row]) for cube in islice(cubes, MAX_CUBES)]
            if choices:
                return choices
        return []

    def _examples(self, targets: Values) -> list[int]:
        """Return targets that are far apart, and so from different runs."""
        indices = targets.nonzero()[0].tolist()
        indices = [k for k in indices if self._transitions[k].before.constants["n"] == EXAMPLE_NODES] or indices
        stride = 1 + len(indices) // (EXAMPLES - 1)
        return [*indices[::stride], indices[-1]]

    @cached_property
    def _helpful_steps(self) -> list[_HelpfulStep]:
        helpful = []
        for step in self._conditions.helpful_steps.values():
            (node,) = step.arguments
            guard = self._conditions.enabling(step)
            if not all(map(node.eq, fresh_symbols(guard))):
                continue  # a sample does not determine whether the step is enabled

            terms = [guard, *map(step.after, self._singles.atoms)]
            is_enabled = TermValues(self._simulation, [guard], 1, name_of(node))
            values = TermValues(self._simulation, terms, 1, name_of(node))
            blocks = [
                values(state) if is_enabled(state).any() else np.zeros((state.constants["n"], len(terms)))
                for _, state, _ in self._transitions
            ]
            rows = np.concatenate(blocks).astype(np.bool_)
            helpful.append(_HelpfulStep(step.name, rows[:, 0], rows[:, 1:]))
        return helpful

    def _fair(self, left: Values, targets: Values, step: _HelpfulStep) -> Iterator[Choice]:
        """Yield cubes that ``step`` makes false whenever it is taken."""
        steps = self._singles
        due = left[steps.owners] & step.is_enabled
        (rows,) = (targets[steps.owners] & step.is_enabled).nonzero()
        rows = rows[distinct_rows(steps.before[rows])]
        for row in rows[:: 1 + len(rows) // (EXAMPLE_NODES * EXAMPLES)]:
            example = steps.before[row]
            # A cube must not survive the step. So the table gets rows that raise just the literals which survive it.
            survives = (steps.before[due] == example) & (step.after[due] == example)
            opposite = np.broadcast_to(~example, survives.shape)
            table = steps.table(left)
            table.add(np.hstack([np.where(survives, example, opposite), opposite]).T)

            search = steps.search(table, example)
            for size in range(1, MAX_LITERALS):
                for cube in islice(search.with_one_of(_changed_atoms(example, step.after[row]), size), MAX_CUBES):
                    choice = self._lowered_by(step, cube, example)
                    if mentions(choice.candidate.value, self._predicates.nodes[0]):
                        yield choice

    def _lowered_by(self, step: _HelpfulStep, cube: AtomSet, example: Values) -> Choice:
        """By fairness, a cube also ranks the transitions before which ``step`` could have lowered it."""
        steps = self._singles
        candidate, effects = steps.choice(cube, example)
        is_due = step.is_enabled & _is_true(cube, example, steps.before)
        is_raised = effects == RAISES
        effects[steps.owners[is_due]] = LOWERS
        effects[is_raised] = RAISES
        effects[steps.owners[is_due & _is_true(cube, example, step.after)]] = RAISES
        return Choice(candidate._replace(cost=candidate.cost + 1, lowered_by=step.name), effects)


def _is_true(cube: AtomSet, example: Values, rows: Values) -> Values:
    return (rows[:, cube] == example[list(cube)]).all(axis=1)


def _changed_atoms(before: Values, after: Values) -> list[int]:
    return list(np.flatnonzero(before != after).tolist())


def distinct_rows(rows: Values) -> list[int]:
    """Return an index for each distinct row of a Boolean matrix."""
    indices = {row: k for k, row in enumerate(as_bytes(rows))}
    return [indices[row] for row in sorted(indices)]
