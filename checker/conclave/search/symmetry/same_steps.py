"""Whether steps of a state, renamed afterwards, are the steps of the renamed state."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

import z3

from conclave.base.deadline import keep_going
from conclave.compiler.expr import Expr, Kind
from conclave.compiler.system import TransitionSystem
from conclave.search.symmetry.normal_terms import NormalTerms
from conclave.search.symmetry.renaming import Cells
from conclave.smt import numbers
from conclave.smt.limits import Limits
from conclave.smt.numbers import Term
from conclave.smt.solvers import check, session
from conclave.smt.state_conditions import well_typed
from conclave.smt.translate import Translator
from conclave.smt.variables import state_vector

MOST_WORK = 10_000_000
"""What Z3 may spend on a question, by its own count (about two seconds); beyond it, expressions are taken to differ."""


@dataclass(frozen=True)
class SeenStep:
    """What an instance does, over the state in which the nodes have their old names.

    said: when it is possible, when at fault, how much it sends, perhaps whether the lowest of endless numbers grows.
    message: what it takes off an unordered link, under its new name. after: of the renamed state afterwards, the cells
    that the step has changed. link: the same for all that take a message off one link.
    """

    rule: int
    said: tuple[Expr, ...]
    message: Expr | None
    after: tuple[tuple[int, Expr], ...]
    link: Any = field(compare=False)


class SameSteps:
    """Compares steps of one system; ``asked`` by Z3 only if they are not the same objects."""

    def __init__(self, system: TransitionSystem, terms: NormalTerms) -> None:
        self._system, self._terms = system, terms
        self._equality: Equality | None = None

    def images(self, some: Sequence[SeenStep], others: Sequence[SeenStep], renamed: Cells) -> list[int] | None:
        """For each step which of the others is the same, each of them only once; None where one has no partner.

        renamed: the cells after the renaming, where no step changes them.
        """
        waiting: defaultdict[SeenStep, list[int]] = defaultdict(list)
        for k in reversed(range(len(others))):
            waiting[others[k]].append(k)
        found = {k: waiting[step].pop() for k, step in enumerate(some) if waiting[step]}
        left = _by_link(others, [k for places in waiting.values() for k in places])
        for own in _by_link(some, [k for k in range(len(some)) if k not in found]):
            mine = [some[k] for k in own]
            partner = next((its for its in left if self._do_the_same(mine, [others[k] for k in its], renamed)), None)
            if partner is None:
                return None
            left.remove(partner)
            found.update(zip(own, partner, strict=True))
        return [found[k] for k in range(len(some))]

    def _do_the_same(self, some: Sequence[SeenStep], others: Sequence[SeenStep], renamed: Cells) -> bool:
        """Whether steps do the same: a single one, or all that take a message off one link.

        These do so in the order of the packed messages, which a renaming changes: those with the same message do the
        same, and for each there is one.
        """
        terms = self._terms
        if len(some) != len(others) or some[0].rule != others[0].rule:
            return False
        if some[0].message is None:
            return self._agree(some[0], others[0], terms.true, renamed)
        same = [[terms.eq(one.message, other.message) for other in others] for one in some]  # type: ignore[arg-type]
        mine, its = ([terms.or_(*step.said[:2]) for step in steps] for steps in (some, others))
        for k, possible in enumerate(mine):
            partners = terms.or_(*(terms.and_(its[j], same[k][j]) for j in range(len(its))))
            if not self.are_equal([(partners, terms.true)], possible):
                return False
        for j, possible in enumerate(its):
            partners = terms.or_(*(terms.and_(mine[k], same[k][j]) for k in range(len(mine))))
            if not self.are_equal([(partners, terms.true)], possible):
                return False
        return all(
            self._agree(one, other, terms.and_(mine[k], its[j], same[k][j]), renamed)
            for k, one in enumerate(some)
            for j, other in enumerate(others)
        )

    def _agree(self, one: SeenStep, other: SeenStep, condition: Expr, renamed: Cells) -> bool:
        """Whether two steps do the same wherever a condition holds."""
        (guard, fault, *more), (its_guard, its_fault, *its_more) = one.said, other.said
        nowhere = self._terms.not_(fault)
        mine, its = dict(one.after), dict(other.after)
        after = [(mine.get(cell, renamed[cell]), its.get(cell, renamed[cell])) for cell in {**mine, **its}]
        return (
            self.are_equal([(fault, its_fault)], condition)
            and self.are_equal([(guard, its_guard)], condition, nowhere)
            and self.are_equal([*zip(more, its_more, strict=True), *after], condition, nowhere, guard)
        )

    def are_equal(self, pairs: Sequence[tuple[Expr, Expr]], *conditions: Expr) -> bool:
        """Whether the two of each pair are equal wherever the conditions hold."""
        pairs = [(a, b) for a, b in pairs if a is not b]
        if not pairs or self._terms.false in conditions:
            return True
        with session():
            if self._equality is None:
                self._equality = Equality(self._system)
            return self._equality.holds(pairs, conditions)


def _by_link(steps: Sequence[SeenStep], places: Sequence[int]) -> list[list[int]]:
    """Places of steps, those together that take a message off the same link."""
    found: defaultdict[Any, list[int]] = defaultdict(list)
    for k in places:
        found[k if steps[k].message is None else steps[k].link].append(k)
    return list(found.values())


class Equality:
    """Whether expressions are equal in every state of the right types: what normal forms leave open, Z3 is asked."""

    def __init__(self, system: TransitionSystem) -> None:
        state = state_vector(system)
        self._translator = Translator(state.values)
        self._solver = Limits().solver()
        self._solver.add(well_typed(state))
        self._solver.set("rlimit", MOST_WORK)

    def holds(self, pairs: Sequence[tuple[Expr, Expr]], conditions: Sequence[Expr]) -> bool:
        """Whether the two of each pair are equal wherever the conditions hold; false if nobody knows."""
        keep_going()
        same = z3.And([self._same(a, b) for a, b in pairs])
        self._solver.push()
        try:
            self._solver.add(*(self._translator.truth(condition) for condition in conditions), z3.Not(same))
            return bool(check(self._solver) == z3.unsat)
        finally:
            self._solver.pop()

    def _same(self, a: Expr, b: Expr) -> Term:
        one, other = self._translator.value(a), self._translator.value(b)
        if a.kind is Kind.INT:
            return numbers.equal(one, other)
        if a.kind is Kind.FIFO:
            pairs = zip((*one.used, *one.items), (*other.used, *other.items), strict=True)
            return z3.And([x == y for x, y in pairs])
        return one == other
