"""Candidate lemmas: in each scope, the clauses of a few atoms that hold in all samples.

There are too many to list, so only those are made that exclude a given counterexample to induction.
"""

from collections.abc import Iterator, Sequence
from itertools import islice, product
from typing import NamedTuple

import numpy as np
import z3

from conclave.base.deadline import check_deadlines
from conclave.every_n.guessing.atoms import Atoms
from conclave.every_n.guessing.relations import relations_of
from conclave.every_n.guessing.rows import States
from conclave.every_n.guessing.scopes import Scope, basic_scopes, evident_lemmas, scope_of, sources_of, wider_scopes
from conclave.every_n.guessing.simulation import Sample
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.structures import Values
from conclave.every_n.translation.formulas import has_quantifier
from conclave.every_n.translation.signature import Term
from conclave.every_n.translation.transitions import TranslatedRules
from conclave.every_n.translation.writes import mentions

MAX_LITERALS = 4
MAX_COST = 4
"""The cost of a clause is that of its scope plus the number of its literals."""

MAX_ROWS = 30
MAX_CLAUSES = 40
"""In each scope, this many rows of a counterexample are examined, and this many clauses for each."""

PER_SCOPE = 3
"""Number of clauses that a scope contributes for one counterexample."""


class _Clause(NamedTuple):
    """In the scope, the ``atoms`` with these indices never have these ``truths`` together."""

    scope: Scope
    atoms: tuple[int, ...]
    truths: tuple[bool, ...]

    def is_violated(self, rows: Values) -> bool:
        return bool((rows[:, self.atoms] == self.truths).all(axis=1).any())


class Candidates:
    """The candidates for the proof of one goal. ``rank`` orders those that were made, the most promising first.

    ``effort``: the number of truth values that were compared. Unlike the time, it is the same on all machines.
    """

    def __init__(self, rules: TranslatedRules, goal: Term, samples: States, is_basic: bool) -> None:
        self._rules = rules
        self._samples = [samples]
        self._seen: dict[Scope, tuple[set[bytes], Values]] = {}
        self._lemmas: dict[_Clause, Lemma] = {}
        self.effort = 0
        self.rank: dict[Lemma, tuple[float, ...]] = {}

        vocabulary = rules.vocabulary
        relations = list(relations_of(rules))
        atoms = Atoms(rules, relations, goal)
        narrow = {source: scope_of(vocabulary, atoms, source) for source in sources_of(vocabulary, relations)}
        occurring = [source for source, scope in narrow.items() if self._samples[0].occurs(scope)]
        self.evident = [lemma for source in narrow for lemma in evident_lemmas(vocabulary, atoms, source)]
        if is_basic:
            scopes = list(basic_scopes(vocabulary, atoms, list(narrow)))
        else:
            scopes = [*narrow.values(), *wider_scopes(vocabulary, atoms, occurring)]
        # What a narrow scope can say, a wide one repeats with a needless premise. So the narrow ones come first.
        self._groups = [[scope for scope in scopes if scope.width == width] for width in (1, 2)]

    def excluding(self, state: Sample) -> list[Lemma]:
        """Return some of the cheapest new candidates that are false in ``state``."""
        cti = States(self._rules, [state])
        for cost, group in product(range(MAX_COST + 1), self._groups):
            scopes = [scope for scope in group if 0 <= cost - scope.cost <= MAX_LITERALS]
            lemmas = [lemma for scope in scopes for lemma in self._excluding(cti, scope, cost - scope.cost)]
            if lemmas:
                return lemmas
        return []

    def admit(self, samples: Sequence[Sample]) -> list[Lemma]:
        """Add samples, and return the candidates that they refute."""
        states = States(self._rules, samples)
        self._samples.append(states)
        self._seen.clear()
        rows = {scope: _matrix(scope, states.rows(scope)) for scope in {clause.scope for clause in self._lemmas}}
        return [lemma for clause, lemma in self._lemmas.items() if clause.is_violated(rows[clause.scope])]

    def _excluding(self, cti: States, scope: Scope, size: int) -> list[Lemma]:
        if not cti.rows(scope):
            return []
        if scope not in self._seen:
            rows = set[bytes]().union(*(states.rows(scope) for states in self._samples))
            self._seen[scope] = rows, _matrix(scope, rows)
        known, seen = self._seen[scope]

        # As a premise, a majority would need a Skolem node for each node, and Z3 would not terminate.
        is_quantified = np.array([has_quantifier(atom) for atom in scope.atoms], np.bool_)
        clauses: dict[_Clause, float] = {}
        for row in _matrix(scope, cti.rows(scope) - known)[:MAX_ROWS]:
            check_deadlines()
            differs = (seen != row) & ~(row & is_quantified)
            self.effort += differs.size
            for atoms in islice(_hitting_sets(differs, size), MAX_CLAUSES):
                clause = _Clause(scope, atoms, tuple(bool(row[k]) for k in atoms))
                if clause not in self._lemmas and clause not in clauses:
                    clauses[clause] = _support(differs[:, atoms])

        best = sorted(filter(clauses.get, clauses), key=lambda clause: -clauses[clause])[:PER_SCOPE]
        for clause in best:
            lemma = self._lemmas[clause] = _lemma(clause)
            self.rank[lemma] = scope.cost + size, scope.width, -clauses[clause]
        return [self._lemmas[clause] for clause in best]


def _matrix(scope: Scope, rows: set[bytes]) -> Values:
    packed = np.frombuffer(b"".join(sorted(rows)), np.uint8).reshape(len(rows), len(scope.atoms) // 8 + 1)
    return np.unpackbits(packed, axis=1)[:, : len(scope.atoms)].astype(np.bool_)


def _support(is_true: Values) -> float:
    """Return the least share of rows in which one literal alone is true. A small one suggests luck."""
    if not is_true.shape[1]:
        return 1
    return float(is_true[is_true.sum(axis=1) == 1].sum(axis=0).min() / len(is_true))


def _hitting_sets(differs: Values, size: int) -> Iterator[tuple[int, ...]]:
    """Yield sets of ``size`` columns among which each row has a true entry."""
    if size == 0 or not len(differs):
        yield from [()] * (size == len(differs))
        return
    if size == 1:
        yield from ((int(k),) for k in differs.all(axis=0).nonzero()[0])
        return

    # Each set has a column of the first row that is left, so rows with few true entries come first.
    differs = differs[np.count_nonzero(differs, axis=1).argsort(kind="stable")]
    packed = np.packbits(np.ascontiguousarray(~differs.T), axis=1, bitorder="little")
    misses = [int.from_bytes(column.tobytes(), "little") for column in packed]

    def complete(chosen: tuple[int, ...], left: int, tried: set[int]) -> Iterator[tuple[int, ...]]:
        first = (left & -left).bit_length() - 1
        tried = set(tried)
        for k in differs[first].nonzero()[0].tolist():
            if k not in tried:
                rest = left & misses[k]
                if len(chosen) + 1 < size and rest:
                    yield from complete((*chosen, k), rest, tried)
                elif len(chosen) + 1 == size and not rest:
                    yield tuple(sorted((*chosen, k)))
                tried.add(k)

    yield from complete((), (1 << len(differs)) - 1, set())


def _lemma(clause: _Clause) -> Lemma:
    scope = clause.scope
    literals = [(premise.atom, False) for premise in scope.premises]
    literals += [(scope.atoms[k], not truth) for k, truth in zip(clause.atoms, clause.truths, strict=True)]
    formula = z3.Or([atom if sign else z3.Not(atom) for atom, sign in literals])
    return Lemma([pair for pair in scope.variables if mentions(formula, pair[0])], formula, literals)
