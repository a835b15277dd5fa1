"""Lemmas, and candidates for them: the shortest clauses that hold in all sampled states and exclude a CTI.

A CTI is a counterexample to induction: a state from which a step violates a lemma. ``Lemma`` is what all proofs for
every n are made of, whether it is a property, stated by the model, or guessed.

``CandidateLemmas`` packs the truth values of up to 64 predicates into a *row*, one for each state and assignment of the
variables. It takes a row of the CTI that no sample has, and searches for minimal sets of predicates in which that row
differs from every sampled one (hitting sets). Each such set is a clause.
"""

from collections.abc import Callable, Iterator, Sequence, Set
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import numpy as np
import z3
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.invariants.patterns import has_short_pattern, with_patterns
from conclave.engines.every_n.invariants.predicates import PredicateSet
from conclave.engines.every_n.invariants.structures import FiniteStructure
from conclave.engines.every_n.translation.evidence import Branch
from conclave.engines.every_n.translation.formulas import symbols_in
from conclave.engines.every_n.translation.signature import ScalarKind, Term
from conclave.engines.every_n.translation.transitions import GuardedTransition
from conclave.engines.every_n.translation.writes import mentions

Rows = NDArray[np.uint64]
"""Truth values of all predicates, one bit each, for each state and assignment of the variables."""

MAX_CTIS = 50
"""Lemmas are guessed for this many CTIs per property. Each slows the next query; Raft with logs needs 33."""


@dataclass(frozen=True, eq=False)
class Lemma:
    """A formula that should hold for all values of its variables.

    ``literals``: the literals of an inferred clause, as (predicate, polarity).
    ``description``: the docstring of a lemma that the model states.
    ``has_own_guards``: the formula restricts its variables itself, so they range over all integers, not their types.
    ``branches``: the branches of the method, if the lemma is a property.
    """

    variables: Sequence[tuple[Term, ScalarKind]]
    formula: Term
    literals: Sequence[tuple[Term, bool]] = ()
    description: str = ""
    has_own_guards: bool = False
    branches: Sequence[Branch] = ()

    @cached_property
    def _type_guards(self) -> list[Term]:
        if self.has_own_guards:
            return []
        return [kind.contains(variable) for variable, kind in self.variables]

    @cached_property
    def closed(self) -> Term:
        """The universal closure of the lemma."""
        formula = z3.Implies(z3.And(self._type_guards), self.formula) if self._type_guards else self.formula
        variables = [variable for variable, _ in self.variables]

        eliminated: list[Term] = []
        for predicate, polarity in self.literals:  # the premise "term[x] is t" determines t
            if not polarity and z3.is_eq(predicate) and any(predicate.arg(1).eq(var) for var in variables[1:]):
                value, term = predicate.children()
                if not any(mentions(value, var) for var in (term, *eliminated)):
                    formula = z3.substitute(formula, (term, value))
                    variables = [var for var in variables if not var.eq(term)]
                    eliminated.append(term)

        return with_patterns(z3.ForAll(variables, formula)) if variables else formula

    @cached_property
    def is_simple(self) -> bool:
        """Whether one pattern covers all variables, so that the solver has few instantiations to try."""
        return has_short_pattern(self.closed)

    def violation_after(self, step: GuardedTransition) -> list[Term]:
        """Return formulas stating that ``step`` falsifies the lemma, with its variables as Skolem constants."""
        before = () if step.is_first else (self.formula,)
        return [*self._type_guards, *before, z3.Not(step.after(self.formula))]


class _Clause(NamedTuple):
    """The clause that some predicate in ``mask``, of the set with the index ``group``, differs from ``row``."""

    group: int
    mask: int
    row: int


class CandidateLemmas:
    """Generates clauses of at most ``max_literals`` literals that hold in all sampled states."""

    def __init__(
        self, predicate_sets: Sequence[PredicateSet], samples: Sequence[FiniteStructure], max_literals: int
    ) -> None:
        self._samples = samples
        self._predicate_sets = predicate_sets
        self._max_literals = max_literals
        self._seen = [np.unique(np.concatenate([_distinct_rows(ps, s) for s in samples])) for ps in predicate_sets]
        # A negated majority predicate would need a Skolem node for each node, and Z3 would not terminate.
        self._existential_masks = [np.uint64(_mask(group, z3.is_quantifier)) for group in predicate_sets]

        self._rejected: set[_Clause] = set()
        self._keys: dict[Lemma, _Clause] = {}
        self.trusted: Sequence[Lemma] = ()
        """Lemmas that are inductive in smaller instances. They are proposed first."""
        self.remaining_ctis = MAX_CTIS

    def holds_in_samples(self, lemma: Lemma) -> bool:
        return all(_holds(lemma, sample) for sample in self._samples)

    def excluding(self, cti: FiniteStructure, lemmas: Sequence[Lemma]) -> Iterator[Lemma]:
        """Yield the clauses that exclude ``cti`` and were not rejected, shortest first.

        A clause that mentions state variables which no lemma mentions yet is ranked as if it had one more literal.
        """
        yield from (lemma for lemma in self.trusted if lemma not in lemmas and not _holds(lemma, cti))
        self.remaining_ctis -= 1
        if self.remaining_ctis < 0:
            return

        groups = self._predicate_sets
        mentioned = {name for lemma in lemmas for name in _leaves_in(lemma.formula, cti)}
        novel = [_mask(group, lambda atom: not _leaves_in(atom, cti) <= mentioned) for group in groups]
        deferred: list[_Clause] = []
        unseen = [np.setdiff1d(_distinct_rows(group, cti), self._seen[k]) for k, group in enumerate(groups)]

        for size in range(1, self._max_literals + 1):
            scores: dict[_Clause, int] = {}
            for k, rows in enumerate(unseen):
                for row in rows:
                    check_deadlines()
                    # A clause excludes the row and holds in all samples if its mask hits each difference to a seen row.
                    differences = (self._seen[k] ^ row) & ~(row & self._existential_masks[k])
                    for mask in _hitting_sets(differences, size):
                        key = _Clause(k, mask, int(row) & mask)
                        if key not in self._rejected and key not in scores and _is_minimal(mask, differences):
                            scores[key] = int(np.count_nonzero(rows & np.uint64(mask) == np.uint64(key.row)))

            ranked = sorted(scores, key=lambda key: -scores[key])
            yield from map(self._make_clause, [*deferred, *(key for key in ranked if not key.mask & novel[key.group])])
            deferred = [key for key in ranked if key.mask & novel[key.group]]
        yield from map(self._make_clause, deferred)

    def reject(self, lemma: Lemma) -> None:
        self._rejected.add(self._keys[lemma])
        self.trusted = [other for other in self.trusted if other is not lemma]

    def _make_clause(self, key: _Clause) -> Lemma:
        group = self._predicate_sets[key.group]
        atoms = enumerate(group.predicates)
        literals = [(atom, not (key.row >> bit) & 1) for bit, atom in atoms if (key.mask >> bit) & 1]
        lemma = clause(group, literals)
        self._keys[lemma] = key
        return lemma


def clause(group: PredicateSet, literals: Sequence[tuple[Term, bool]]) -> Lemma:
    return Lemma(group.variables, z3.Or([atom if sign else z3.Not(atom) for atom, sign in literals]), literals)


def _mask(group: PredicateSet, is_chosen: Callable[[Term], bool]) -> int:
    return sum(1 << bit for bit, predicate in enumerate(group.predicates) if is_chosen(predicate))


def _holds(lemma: Lemma, states: FiniteStructure) -> bool:
    return bool(np.all(*states.evaluate([lemma.formula], lemma.variables)))


def _leaves_in(formula: Term, states: FiniteStructure) -> Set[str]:
    return symbols_in(formula) & states.leaves.keys()


def _distinct_rows(group: PredicateSet, states: FiniteStructure) -> Rows:
    rows = np.zeros((), np.uint64)
    for bit, truth in enumerate(states.evaluate(group.predicates, group.variables)):
        rows = rows | (np.asarray(truth).astype(np.uint64) << np.uint64(bit))
    return np.unique(rows)


def _hitting_sets(differences: Rows, size: int) -> Iterator[int]:
    """Yield the masks of ``size`` bits that intersect every element of ``differences``."""
    if size == 0 and not len(differences):
        yield 0
    if size == 0 or not len(differences):
        return

    # Every mask has a bit of the difference with the fewest bits, so branching on these gives the fewest cases.
    nearest = int(differences[np.bitwise_count(differences).argmin()])
    while nearest:
        bit = nearest & -nearest  # the lowest one
        nearest -= bit
        is_hit = differences & np.uint64(bit) != 0
        for rest in _hitting_sets(differences[~is_hit], size - 1):
            yield rest | bit
        differences = differences & np.uint64(~bit & (2**64 - 1))  # all masks with this bit have been yielded
        if not differences.all():
            return


def _is_minimal(mask: int, differences: Rows) -> bool:
    """Return whether each bit of ``mask`` is the only one that hits some difference."""
    hits = np.unique(differences & np.uint64(mask))
    return all(np.uint64(1 << k) in hits for k in range(64) if mask >> k & 1)
