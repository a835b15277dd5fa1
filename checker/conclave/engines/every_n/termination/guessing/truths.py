"""Evaluates the predicates in sampled states, for all tuples of nodes."""

from collections.abc import Sequence
from functools import cache
from itertools import permutations, product
from typing import NamedTuple

import numpy as np
import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.guessing.simulation import Sample, Simulation
from conclave.engines.every_n.invariants.structures import Values
from conclave.engines.every_n.termination.guessing.predicates import NODE_NAMES, Predicates
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.term_views import name_of


class TermValues:
    """The values of terms about ``arity`` nodes. Each sample is evaluated once.

    ``alias``: another name of the first node.
    """

    def __init__(self, simulation: Simulation, terms: Sequence[Term], arity: int, alias: str = "") -> None:
        self._alias = alias
        self._evaluate = simulation.evaluator(*terms) if terms else lambda *_: ()
        self._arity = arity
        self._known: dict[int, tuple[Sample, Values]] = {}  # without the sample, Python reuses its id

    def __call__(self, sample: Sample) -> Values:
        """Return a row for each tuple of nodes, in lexicographic order, with a column for each term."""
        if id(sample) not in self._known:
            check_deadlines()
            tuples = product(range(sample.constants["n"]), repeat=self._arity)
            names = (self._alias, *NODE_NAMES)
            rows = [self._evaluate(sample, dict(zip(names, nodes[:1] + nodes, strict=False))) for nodes in tuples]
            self._known[id(sample)] = sample, np.array(rows, np.int16)
        return self._known[id(sample)][1]


class _Application(NamedTuple):
    """An atom, the place of its predicate among those of that arity, and the indices of its arguments."""

    atom: Term
    place: int
    arguments: tuple[int, ...]


class Truths:
    """An *atom* of some arity is a predicate, applied to distinct ones of that many nodes."""

    def __init__(self, predicates: Predicates, simulation: Simulation) -> None:
        self._nodes = predicates.nodes
        arities = range(len(NODE_NAMES) + 1)
        self._groups = [[one for one in predicates.all if one.arity == arity] for arity in arities]
        formulas = [[one.formula for one in group] for group in self._groups]
        self._values = [TermValues(simulation, formulas[arity], arity) for arity in arities]
        self._alive = predicates.alive
        self._applications = cache(self._applications_of)
        self._places = cache(self._places_of)

    def _applications_of(self, arity: int) -> list[_Application]:
        distinct: dict[object, _Application] = {}
        for group in self._groups:
            for index, one in enumerate(group):
                for chosen in permutations(range(arity), one.arity):
                    atom = z3.substitute(one.formula, *zip(self._nodes, (self._nodes[k] for k in chosen), strict=False))
                    key = frozenset(part.get_id() for part in atom.children()) if z3.is_eq(atom) else atom.get_id()
                    distinct.setdefault(key, _Application(atom, index, chosen))
        return list(distinct.values())

    def atoms(self, arity: int) -> list[Term]:
        return [one.atom for one in self._applications(arity)]

    def liveness(self, arity: int) -> list[int]:
        """Return the indices of the atoms that say that a node is live."""
        alive = self._alive
        return [k for k, atom in enumerate(self.atoms(arity)) if alive is not None and name_of(atom) == alive.name]

    def _places_of(self, count: int, arity: int) -> Values:
        """Return where the value of each atom at each tuple is, if the values of all groups are in one line."""
        tuples = np.array([*product(range(count), repeat=arity)])
        starts = np.cumsum([0, *(len(group) * count**k for k, group in enumerate(self._groups))])
        columns = []
        for _, index, chosen in self._applications(arity):
            row = np.zeros(len(tuples), np.int64)
            for k in chosen:
                row = row * count + tuples[:, k]
            columns.append(starts[len(chosen)] + row * len(self._groups[len(chosen)]) + index)
        return np.array(columns, np.int64).reshape(len(columns), len(tuples)).T

    def rows(self, sample: Sample, arity: int) -> Values:
        """Return the truth values of the atoms, in a row for each tuple of nodes."""
        line = np.concatenate([values(sample).ravel() for values in self._values[: arity + 1]])
        return line.astype(np.bool_)[self._places(sample.constants["n"], arity)]


def distinct_rows(rows: Values) -> Values:
    if not rows.size:
        return rows[:1]
    packed = np.ascontiguousarray(np.packbits(rows, axis=1))
    _, firsts = np.unique(packed.view(f"V{packed.shape[1]}").ravel(), return_index=True)
    return rows[firsts]
