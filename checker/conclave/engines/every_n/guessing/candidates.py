"""Candidate lemmas: in each scope, the clauses of a few atoms that hold in all samples.

There are too many to list, so only those are made that exclude a given counterexample to induction. Most of its state
has no bearing on the violation. A clause about the entries that do excludes all similar counterexamples, too, so such
clauses come first and may be longer (compare Conchon et al., FMCAD 2013).
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache, partial
from itertools import islice, product
from typing import NamedTuple

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.guessing.atoms import Atoms
from conclave.engines.every_n.guessing.causes import Cause
from conclave.engines.every_n.guessing.clauses import HittingSets, SampledRows
from conclave.engines.every_n.guessing.relations import relations_of
from conclave.engines.every_n.guessing.rows import Row, States
from conclave.engines.every_n.guessing.scopes import (
    Scope,
    basic_scopes,
    evident_lemmas,
    scope_of,
    sources_of,
    wider_scopes,
)
from conclave.engines.every_n.guessing.simulation import Sample, Simulation
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.translation.formulas import has_quantifier
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.writes import mentions

LITERAL = 2
SIDE_CONDITION = 1
FURTHER_MESSAGE = 3
"""The cost of a clause is that of its scope and its literals. Side conditions say which nodes are meant."""

MAX_LITERALS = 4
MAX_COST = 4 * LITERAL
MAX_COST_OF_CAUSES = 11
"""The limit for clauses about the cause of a violation."""

MAX_ROWS = 30
MAX_CLAUSES = 40
"""In each scope, this many rows of a counterexample are examined, and this many clauses for each."""

REFUTING_RUNS = 60
"""Number of short runs that try to refute one candidate."""

PER_SCOPE = 3
"""Number of clauses that a scope contributes for one counterexample."""


class _Clause(NamedTuple):
    """In the scope, the ``atoms`` with these indices never have these ``truths`` together."""

    scope: Scope
    atoms: tuple[int, ...]
    truths: tuple[bool, ...]


class Candidates:
    """The candidates for the proof of one goal. ``rank`` orders those that were made, the most promising first.

    ``effort``: the number of atoms that were tried. Unlike the time, it is the same on all machines.
    """

    def __init__(self, rules: TranslatedRules, goal: Term, samples: States, is_basic: bool) -> None:
        self._rules = rules
        self._is_basic = is_basic
        self._samples = [samples]
        self._rows: dict[Scope, SampledRows] = {}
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

    def excluding(self, state: Sample, cause: Cause) -> list[Lemma]:
        """Return some of the cheapest new candidates that are false in ``state``, about ``cause`` if possible."""
        cti = States(self._rules, [state])
        lemmas = [] if self._is_basic else self._cheapest(cti, cause, MAX_COST_OF_CAUSES)
        return lemmas or self._cheapest(cti, None, MAX_COST)

    def admit(self, samples: Sequence[Sample]) -> list[Lemma]:
        """Add samples, and return the candidates that they refute."""
        states = States(self._rules, samples)
        self._samples.append(states)
        for scope, rows in self._rows.items():
            rows.add(states.truths(scope))
        return [lemma for one, lemma in self._lemmas.items() if self._rows[one.scope].uncovered(one.atoms, one.truths)]

    def counterexamples(self, lemma: Lemma, simulation: Simulation) -> list[Sample]:
        """Search for reachable states that refute a candidate, by runs from those that nearly do."""
        clause = next((clause for clause, other in self._lemmas.items() if other is lemma), None)
        if clause is None:
            return []
        _, *near = self._samples[0].nearly_with(*clause)
        states = simulation.states_after([group for group in near if group], REFUTING_RUNS)
        return States(self._rules, states).nearly_with(*clause)[0][:MAX_ROWS] if states else []

    def _cheapest(self, cti: States, cause: Cause | None, limit: int) -> list[Lemma]:
        searches = cache(partial(self._searches, cti, cause))
        for cost, group in product(range(limit + 1), self._groups):
            lemmas = []
            for scope in group:
                if (budget := _budget(scope, cost, cause is not None)) is not None:
                    rank = cause is None, cost, scope.width, -len(scope.variables)
                    lemmas += self._best(scope, searches(scope), budget, rank)
            if lemmas:
                return lemmas
        return []

    def _searches(self, cti: States, cause: Cause | None, scope: Scope) -> Mapping[Row, HittingSets]:
        rows = cti.rows(scope, cause)
        if rows and scope not in self._rows:
            self._rows[scope] = SampledRows(len(scope.atoms) + 1)
            for states in self._samples:
                self._rows[scope].add(states.truths(scope))

        searches = {}
        for row in rows:
            sets = HittingSets(self._rows[scope], row.truths, dict(_costs(scope, row, cause is not None)))
            if sets.exist:
                searches[row] = sets
            if len(searches) == MAX_ROWS:
                break
        return searches

    def _best(
        self, scope: Scope, searches: Mapping[Row, HittingSets], budget: int, rank: tuple[float, ...]
    ) -> list[Lemma]:
        clauses: dict[_Clause, float] = {}
        for row, sets in searches.items():
            check_deadlines()
            for atoms in islice(sets.of_cost(budget), MAX_CLAUSES):
                clause = _Clause(scope, atoms, tuple(row.truths[k] for k in atoms))
                if clause not in self._lemmas and clause not in clauses:
                    clauses[clause] = sets.support(atoms)
            self.effort += sets.effort
            sets.effort = 0

        best = sorted(filter(clauses.get, clauses), key=lambda clause: -clauses[clause])[:PER_SCOPE]
        for clause in best:
            lemma = self._lemmas[clause] = _lemma(clause)
            self.rank[lemma] = *rank, -clauses[clause]
        return [self._lemmas[clause] for clause in best]


def _budget(scope: Scope, cost: int, is_about_cause: bool) -> int | None:
    """Return what the literals of a clause may cost, or None if no clause of the scope has this ``cost``."""
    if is_about_cause:
        # That two messages have one sender makes a lemma weaker, so it earns no discount.
        budget = cost - LITERAL * max(scope.cost, len(scope.premises) - 1)
        return budget if budget >= 0 else None
    budget = cost - LITERAL * scope.cost
    return budget if budget in range(0, MAX_LITERALS * LITERAL + 1, LITERAL) else None


def _costs(scope: Scope, row: Row, is_about_cause: bool) -> Iterator[tuple[int, int]]:
    for k in row.usable:
        # As a premise, a majority would need a Skolem node for each node, and Z3 would not terminate.
        if not (row.truths[k] and has_quantifier(scope.atoms[k])):
            yield k, _cost_in_cause(scope, k) if is_about_cause else LITERAL


def _cost_in_cause(scope: Scope, atom: int) -> int:
    if atom in scope.side_conditions:
        return SIDE_CONDITION
    return FURTHER_MESSAGE if atom in scope.further_messages else LITERAL


def _lemma(clause: _Clause) -> Lemma:
    scope = clause.scope
    literals = [(premise.atom, False) for premise in scope.premises]
    literals += [(scope.atoms[k], not truth) for k, truth in zip(clause.atoms, clause.truths, strict=True)]
    formula = z3.Or([atom if sign else z3.Not(atom) for atom, sign in literals])
    return Lemma([pair for pair in scope.variables if mentions(formula, pair[0])], formula, literals)
