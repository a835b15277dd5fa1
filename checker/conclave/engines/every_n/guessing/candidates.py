"""Candidate lemmas: the clauses of a family that hold in all samples.

There are too many to list, so only those are made that exclude a given counterexample to induction. The rounds of the
family are tried in order, and the first one that has such clauses supplies them.
"""

from collections.abc import Mapping, Sequence
from functools import cache, partial
from itertools import islice
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.guessing.causes import Cause
from conclave.engines.every_n.guessing.families import Family
from conclave.engines.every_n.guessing.hitting_sets import AtomSet, HittingSets, TruthTable
from conclave.engines.every_n.guessing.rows import Row, States
from conclave.engines.every_n.guessing.scopes import Scope
from conclave.engines.every_n.guessing.simulation import SampledState
from conclave.engines.every_n.invariants.lemmas import Lemma, Literal

# These limits trade time for the chance of a proof. ``python -m benchmarks.elections`` measures both.

MAX_ROWS = 30
MAX_CLAUSES = 40
"""In each scope, this many rows of a counterexample are examined, and this many clauses for each.

With fewer, the best clause is more often among those that are never compared.
"""

PER_SCOPE = 3
"""Number of clauses that a scope supplies at once. More need fewer counterexamples, but enlarge each later query."""


class _Clause(NamedTuple):
    """In the scope, the ``atoms`` never have these ``truths`` together."""

    scope: Scope
    atoms: AtomSet
    truths: tuple[bool, ...]

    @property
    def literals(self) -> list[Literal]:
        return [(self.scope.atoms[k], not truth) for k, truth in zip(self.atoms, self.truths, strict=True)]


class Candidates:
    """Offers each clause of ``family`` at most once.

    ``rank``: a key that sorts the lemmas that were offered, the most promising first.
    ``effort``: the number of atoms that were examined. Unlike the time, it is the same on all machines.
    """

    def __init__(self, family: Family, samples: States) -> None:
        self.family = family
        self.rank: dict[Lemma, tuple[float, ...]] = {}
        self.effort = 0
        self._rules = samples.rules
        self._samples = [samples]
        self._tables: dict[Scope, TruthTable] = {}
        self._lemmas: dict[_Clause, Lemma] = {}

    def excluding(self, state: SampledState, cause: Cause | None) -> list[Lemma]:
        """Return some of the cheapest new candidates that are false in ``state``."""
        counterexample = States(self._rules, [state])
        about_cause = cache(partial(self._searches, counterexample, cause))
        about_state = cache(partial(self._searches, counterexample, None))
        for position, (budgets, is_about_cause) in enumerate(self.family.rounds):
            searches = about_cause if is_about_cause else about_state
            lemmas = []
            for scope, budget in budgets.items():
                lemmas += self._best(scope, searches(scope), budget, position)
            if lemmas:
                return lemmas
        return []

    def admit(self, samples: Sequence[SampledState]) -> list[Lemma]:
        """Add samples, and return the candidates that are refuted."""
        if not samples:
            return []
        states = States(self._rules, samples)
        self._samples.append(states)
        for scope, table in self._tables.items():
            table.add(states.truths(scope))
        offered = self._lemmas.items()
        return [lemma for (scope, atoms, truths), lemma in offered if self._tables[scope].has_row_with(atoms, truths)]

    def _table(self, scope: Scope) -> TruthTable:
        if scope not in self._tables:
            table = TruthTable(len(scope.atoms))
            for states in self._samples:
                table.add(states.truths(scope))
            self._tables[scope] = table
        return self._tables[scope]

    def _searches(self, counterexample: States, cause: Cause | None, scope: Scope) -> Mapping[Row, HittingSets]:
        """Return a search for each row of the counterexample that some clause can exclude."""
        check_deadlines()
        searches = {}
        for row in counterexample.rows(scope, cause):
            costs = scope.costs(row.truths, row.usable, is_about_cause=cause is not None)
            sets = HittingSets(self._table(scope), row.truths, costs)
            if sets.exist:
                searches[row] = sets
            if len(searches) == MAX_ROWS:
                break
        return searches

    def _best(self, scope: Scope, searches: Mapping[Row, HittingSets], budget: int, position: int) -> list[Lemma]:
        """Offer the best new clauses of a scope, for the round at ``position``."""
        ranks: dict[_Clause, tuple[float, ...]] = {}
        for row, sets in searches.items():
            for atoms in islice(sets.of_cost(budget), MAX_CLAUSES):
                clause = _Clause(scope, atoms, tuple(row.truths[k] for k in atoms))
                if clause not in self._lemmas and clause not in ranks and (support := sets.support(atoms)):
                    ranks[clause] = position, *scope.rank(clause.literals), -support
            self.effort += sets.effort
            sets.effort = 0

        best = sorted(ranks, key=ranks.__getitem__)[:PER_SCOPE]
        for clause in best:
            lemma = self._lemmas[clause] = scope.lemma(clause.literals)
            self.rank[lemma] = ranks[clause]
        return [self._lemmas[clause] for clause in best]
