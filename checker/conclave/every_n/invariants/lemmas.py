"""Lemmas guessed: the shortest disjunctions that hold in all states seen, and not in one that was made up."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

import numpy as np
import z3
from numpy.typing import NDArray

from conclave.base.deadline import keep_going
from conclave.every_n.invariants.patterns import has_short_pattern, patterned
from conclave.every_n.invariants.predicates import Subject
from conclave.every_n.invariants.worlds import World
from conclave.every_n.translation.changes import mentions
from conclave.every_n.translation.evidence import Branch
from conclave.every_n.translation.signature import Kind, Term, within
from conclave.every_n.translation.steps import Step

Rows = NDArray[np.uint64]
"""For each choice of a state and of values the truth of all predicates, one bit each."""


@dataclass(frozen=True, eq=False)
class Lemma:
    """A formula that is to hold for all values of its variables.

    parts: predicates of a guessed one, and whether each is to be true; one of them has to be as said. said: what the
    docstring says of one that the model states. says_where: the formula says itself for which values, so that
    all numbers are meant; otherwise those of the types. branches: of the method, if it is a property.
    """

    variables: Sequence[tuple[Term, Kind]]
    formula: Term
    parts: Sequence[tuple[Term, bool]] = ()
    said: str = ""
    says_where: bool = False
    branches: Sequence[Branch] = ()

    @cached_property
    def _inside(self) -> list[Term]:
        """That the variables have the values that the lemma is about."""
        return [] if self.says_where else [kind.holds(variable) for variable, kind in self.variables]

    @cached_property
    def everywhere(self) -> Term:
        """The lemma with its quantifier."""
        formula = z3.Implies(z3.And(self._inside), self.formula) if self._inside else self.formula
        variables = [variable for variable, _ in self.variables]
        told: list[Term] = []
        for part, is_true in self.parts:  # "if term[x] is t" tells all of t: a solver need not look for it
            if not is_true and z3.is_eq(part) and any(part.arg(1).eq(one) for one in variables[1:]):
                value, term = part.children()
                if not any(mentions(value, one) for one in (term, *told)):
                    formula = z3.substitute(formula, (term, value))
                    variables = [one for one in variables if not one.eq(term)]
                    told.append(term)
        return patterned(z3.ForAll(variables, formula)) if variables else formula

    @cached_property
    def is_simple(self) -> bool:
        """Whether a solver has few cases of it to look at."""
        return has_short_pattern(self.everywhere)

    def broken_after(self, step: Step) -> list[Term]:
        """That some values, which the variables stand for, violate it after a step, although they did not before."""
        before = () if step.is_first else (self.formula,)
        return [*self._inside, *before, z3.Not(step.after(self.formula))]


class Guesses:
    """What was seen of each subject. A disjunction has ``most_parts`` at most."""

    def __init__(self, subjects: Sequence[Subject], worlds: Sequence[World], most_parts: int) -> None:
        self._worlds = worlds
        self._subjects = subjects
        self._most_parts = most_parts
        self._seen = [np.unique(np.concatenate([_rows(one, world) for world in worlds])) for one in subjects]
        # That there is no majority would demand another node for each node: Z3 would never come to an end.
        self._existing = [
            np.uint64(sum(1 << bit for bit, predicate in enumerate(one.predicates) if z3.is_quantifier(predicate)))
            for one in subjects
        ]
        self._refused: set[tuple[int, int, int]] = set()
        self._keys: dict[int, tuple[int, int, int]] = {}
        self._kept: list[Lemma] = []
        self.trusted: Sequence[Lemma] = ()
        """Lemmas that smaller instances keep: these are guessed first."""

    def allow(self, lemma: Lemma) -> bool:
        """Whether a lemma holds in all states seen."""
        return all(_holds(lemma, world) for world in self._worlds)

    def against(self, world: World, lemmas: Sequence[Lemma]) -> Iterator[Lemma]:
        """Disjunctions that exclude a state, short ones first; none that were refused.

        One that speaks of variables which no lemma speaks of yet comes as late as if it were longer by one part.
        """
        yield from (one for one in self.trusted if one not in lemmas and not _holds(one, world))
        known = {name for lemma in lemmas for name in _read(lemma.formula, world)}
        new = [
            sum(1 << bit for bit, one in enumerate(subject.predicates) if not _read(one, world) <= known)
            for subject in self._subjects
        ]
        late: list[tuple[int, int, int]] = []
        strange = [np.setdiff1d(_rows(one, world), seen) for one, seen in zip(self._subjects, self._seen, strict=True)]
        for size in range(1, self._most_parts + 1):
            found: dict[tuple[int, int, int], int] = {}
            for k, rows in enumerate(strange):
                for row in rows:
                    keep_going()
                    differences = (self._seen[k] ^ row) & ~(row & self._existing[k])
                    for mask in _covers(differences, size):
                        key = (k, mask, int(row) & mask)
                        if key not in self._refused and key not in found and _is_minimal(mask, differences):
                            found[key] = int(np.count_nonzero(rows & np.uint64(mask) == np.uint64(key[2])))
            ranked = sorted(found, key=lambda key: -found[key])
            yield from map(self._lemma, [*late, *(key for key in ranked if not key[1] & new[key[0]])])
            late = [key for key in ranked if key[1] & new[key[0]]]
        yield from map(self._lemma, late)

    def refuse(self, lemma: Lemma) -> None:
        """Guess a lemma no more."""
        self._refused.add(self._keys[id(lemma)])
        self.trusted = [one for one in self.trusted if one is not lemma]

    def _lemma(self, key: tuple[int, int, int]) -> Lemma:
        """At least one of the predicates in a mask has another truth value than in a row."""
        k, mask, row = key
        subject = self._subjects[k]
        parts = [(one, not row >> bit & 1) for bit, one in enumerate(subject.predicates) if mask >> bit & 1]
        found = Lemma(subject.variables, z3.Or([one if is_true else z3.Not(one) for one, is_true in parts]), parts)
        self._keys[id(found)] = key
        self._kept.append(found)
        return found


def _holds(lemma: Lemma, world: World) -> bool:
    """Whether a lemma holds in some states."""
    return bool(np.all(*world.truths([lemma.formula], lemma.variables)))


def _read(formula: Term, world: World) -> set[str]:
    """The names of the variables of the model that a formula speaks of."""
    return {one.decl().name() for one in within(formula) if z3.is_app(one)} & world.leaves.keys()


def _rows(subject: Subject, world: World) -> Rows:
    """The different rows of a subject in some states."""
    found = np.zeros((), np.uint64)
    for bit, truth in enumerate(world.truths(subject.predicates, subject.variables)):
        found = found | (np.asarray(truth).astype(np.uint64) << np.uint64(bit))
    return np.unique(found)


def _covers(differences: Rows, size: int) -> Iterator[int]:
    """Masks of ``size`` bits that have one in common with each of some numbers."""
    if not len(differences):
        if size == 0:
            yield 0
        return
    if size == 0:
        return
    nearest = int(differences[np.bitwise_count(differences).argmin()])
    while nearest:
        bit = nearest & -nearest
        nearest -= bit
        is_met = differences & np.uint64(bit) != 0
        for rest in _covers(differences[~is_met], size - 1):
            yield rest | bit
        differences = differences & np.uint64(~bit & (2**64 - 1))  # masks with this bit have been told
        if not differences.all():
            return


def _is_minimal(mask: int, differences: Rows) -> bool:
    """Whether each bit of a mask is needed."""
    met = np.unique(differences & np.uint64(mask))
    return all(np.uint64(1 << k) in met for k in range(64) if mask >> k & 1)
