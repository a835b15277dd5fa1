"""Candidate lemmas: clauses about up to three nodes that hold in all samples, and may say that a message exists."""

from collections.abc import Iterator, Sequence
from itertools import chain, count, islice, product

import numpy as np
import z3

from conclave.engines.every_n.guessing.simulation import Sample
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.structures import Values
from conclave.engines.every_n.termination.guessing.cubes import Cube, CubeSearch, literal
from conclave.engines.every_n.termination.guessing.predicates import Predicates
from conclave.engines.every_n.termination.guessing.truths import Truths, distinct_rows
from conclave.engines.every_n.translation.formulas import open_quantifier
from conclave.engines.every_n.translation.writes import mentions

SHAPES = ((1, 1), (2, 1), (1, 2), (2, 2), (1, 3), (3, 2), (2, 3), (3, 3), (1, 4), (2, 4), (2, 5), (3, 4))
"""The numbers of nodes and of literals that a clause may have, in the order in which they are tried.

The premises that nodes are live do not count.
"""

MAX_CLAUSES = 40
"""Number of clauses that are compared for each tuple of nodes of a counterexample."""

PER_COUNTEREXAMPLE = 3

Clause = tuple[int, Cube, tuple[bool, ...]]
"""The number of nodes, some atoms, and the truth values that these never have together."""


class Clauses:
    """Makes only the clauses that exclude a given counterexample, since there are too many to list."""

    def __init__(self, predicates: Predicates, truths: Truths, samples: Sequence[Sample]) -> None:
        self._predicates = predicates
        self._truths = truths
        self._samples = list(samples)
        self._seen: dict[int, Values] = {}
        self._lemmas: dict[Clause, Lemma] = {}

    def excluding(self, state: Sample) -> list[Lemma]:
        """Return some of the shortest new clauses that are false in ``state``."""
        searches: dict[int, list[tuple[Values, CubeSearch]]] = {}
        for arity, size in SHAPES:
            if arity not in searches:
                searches[arity] = list(self._searches(state, arity))
            clauses = [
                (arity, cube, tuple(row[list(cube)].tolist()))
                for row, search in searches[arity]
                for cube in islice(search.cubes(size), MAX_CLAUSES)
            ]
            if new := [clause for clause in dict.fromkeys(clauses) if clause not in self._lemmas]:
                best = sorted(new, key=self._rank)[:PER_COUNTEREXAMPLE]
                self._lemmas |= {clause: self._lemma(clause) for clause in best}
                return [self._lemmas[clause] for clause in best]
        return []

    def admit(self, samples: Sequence[Sample]) -> list[Lemma]:
        """Add samples, and return the lemmas that they refute."""
        if not samples:
            return []
        self._samples += samples
        rows = {arity: self._rows(samples, arity) for arity in self._seen}
        self._seen = {arity: np.concatenate([seen, rows[arity]]) for arity, seen in self._seen.items()}
        return [
            lemma
            for (arity, cube, truths), lemma in self._lemmas.items()
            if (rows[arity][:, cube] == truths).all(axis=1).any()
        ]

    def _rows(self, samples: Sequence[Sample], arity: int) -> Values:
        return distinct_rows(np.concatenate([self._truths.rows(sample, arity) for sample in samples]))

    def _searches(self, state: Sample, arity: int) -> Iterator[tuple[Values, CubeSearch]]:
        if arity not in self._seen:
            self._seen[arity] = self._rows(self._samples, arity)
        tuples = product(range(state.constants["n"]), repeat=arity)
        for nodes, row in zip(tuples, self._truths.rows(state, arity), strict=True):
            if list(nodes) == sorted(nodes):  # the other orders give the same clauses, with other names
                agrees = self._seen[arity] == row
                if not agrees.all(axis=1).any():
                    yield row, CubeSearch(agrees, None, [k for k in self._truths.liveness(arity) if row[k]])

    def _rank(self, clause: Clause) -> tuple[int, int, int]:
        """Prefer clauses that claim no existence, and then those of which each literal is often the only true one."""
        arity, cube, truths = clause
        atoms = self._truths.atoms(arity)
        claims = sum(z3.is_quantifier(atoms[k]) and not truth for k, truth in zip(cube, truths, strict=True))
        is_true = self._seen[arity][:, cube] != truths
        return claims, len(cube), -int(is_true[is_true.sum(axis=1) == 1].sum(axis=0).min())

    def _lemma(self, clause: Clause) -> Lemma:
        """The variables of an existential premise become variables of the lemma."""
        arity, cube, truths = clause
        predicates = self._predicates
        vocabulary = predicates.vocabulary
        variables = [(node, predicates.node) for node in predicates.nodes]
        node_names = chain("cdefgh", (f"c{k}" for k in count(2)))
        number_names = chain("tusr", (f"t{k}" for k in count(2)))
        literals = []
        for k, truth in zip(cube, truths, strict=True):
            atom = self._truths.atoms(arity)[k]
            if not truth or not z3.is_quantifier(atom):
                literals.append((atom, not truth))
                continue

            names, body = open_quantifier(atom)
            pairs = []
            for name in names:
                kind = vocabulary.kinds[str(name)]
                letter = next(node_names if kind is predicates.node else number_names)
                variables.append((vocabulary.variable(f"{letter} of {kind.name}", kind), kind))
                pairs.append((name, variables[-1][0]))
            literals += [(z3.substitute(part, *pairs), False) for part in body.children()[len(names) :]]

        formula = z3.Or([literal(*pair) for pair in literals])
        return Lemma([pair for pair in variables if mentions(formula, pair[0])], formula, literals)
