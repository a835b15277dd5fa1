"""Steps of an instance with few nodes: where they lead out of the lemmas, lemmas are missing."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import product
from math import prod
from typing import Any

import z3

from conclave.base.deadline import GaveUp, keep_going
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.sentences import state_in_words
from conclave.every_n.invariants.worlds import MadeUp
from conclave.every_n.translation.majorities import MAJORITY, facts_of_few, of_few
from conclave.every_n.translation.signature import (
    FALSE,
    NOBODY,
    TRUE,
    Kind,
    N,
    Term,
    opened,
    outermost_quantifiers,
    within,
)
from conclave.every_n.translation.steps import Rules, Step
from conclave.language.party import OneParty
from conclave.smt.solvers import check

TERMS = 3
"""So many endless numbers are there."""


PLACES = 200
"""What is told of a state leaves out variables with more places."""

EFFORT = 1_000_000
"""What Z3 may do to see that lemmas suffice: about a third of a second."""


FEW = (2, 3)
"""So many nodes has a state that is told."""


def state_with(rules: Rules, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> str | None:
    """A state in words in which formulas are true although lemmas hold; None where none is found with few nodes.

    What it does not say is as in the beginning.
    """
    for nodes in range(max(FEW[0], rules.vocabulary.least), FEW[1] + 1):
        instance = SmallInstance(rules, nodes)
        found = instance.nearest(formulas, assumed)
        if found is not None:
            return state_in_words(found, rules.leaves, instance.parties)
    return None


class SmallInstance:
    """An instance with so many ``nodes``. In place of all and some values there is a case for each."""

    def __init__(self, rules: Rules, nodes: int) -> None:
        self._rules = rules
        ends = [(kind.high, z3.IntVal(TERMS)) for kind in rules.vocabulary.endless]
        self._nodes, self._sizes = nodes, [(N, z3.IntVal(nodes)), *ends]
        declared = rules.vocabulary.declared.values()
        self._ranges: dict[Kind, Sequence[int]] = {
            kind: range(self._number(kind.low), self._number(kind.high)) for kind in declared
        }
        self._numbers = sorted({number for numbers in self._ranges.values() for number in numbers})
        self._flags: dict[tuple[object, ...], Term] = {}
        self._solver = z3.SimpleSolver()
        self._solver.add(*map(self._written_out, rules.facts), *facts_of_few(nodes))

    @property
    def parties(self) -> dict[int, str]:
        """What parties that are no nodes are called, by their numbers."""
        vocabulary = self._rules.vocabulary
        return {
            number: party.title if isinstance(party, OneParty) else f"{party.title} {k}"
            for party in vocabulary.cls.declared_parties.values()
            for k, number in enumerate(self._ranges[vocabulary.declared[id(party)]])
        }

    def counterexample(self, step: Step, lemma: Lemma, assumed: Sequence[Lemma]) -> MadeUp | None:
        """A state from which a step breaks a lemma, although others hold there; None if there is none."""
        if lemma in assumed and not step.changes(lemma.formula):
            return None
        answer = self._ask(step, lemma, assumed)
        if answer == z3.unknown:
            raise GaveUp(f"Z3 gave up: {self._solver.reason_unknown()}")
        if answer == z3.unsat:
            return None
        return MadeUp(self._solver.model(), self._nodes, self._rules.leaves, self._ranges)

    def nearest(self, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> list[tuple[Term, Term]] | None:
        """A state in which formulas are true although lemmas hold, as places with what they hold; None without one.

        Left out is what holds its initial value. As many places as possible do.
        """
        key = tuple(one.get_id() for one in formulas)
        self._add(key, self._said(formulas))
        self._assume(assumed)
        self._solver.set("rlimit", EFFORT)
        told = [self._flags[key], *(self._flags[one,] for one in assumed)]
        if check(self._solver, *told) != z3.sat:
            return None
        unusual = []
        for leaf in (one for one in self._rules.leaves.values() if one not in self._rules.names):
            ranges = [self._all_of(kind) for kind in leaf.keys]
            for keys in product(*ranges) if prod(map(len, ranges)) <= PLACES else ():
                keep_going()
                place = leaf(*keys)
                usual = self._written_out(place == self._rules.initially.after(place))
                if check(self._solver, *told, usual) == z3.sat:
                    told.append(usual)
                elif check(self._solver, *told) == z3.sat:
                    value = self._solver.model().eval(place, True)
                    told.append(place == value)
                    unusual.append((place, value))
        nobody = self._solver.model().eval(NOBODY, True) if check(self._solver, *told) == z3.sat else NOBODY
        return [(place, NOBODY if value.eq(nobody) else value) for place, value in unusual]

    def _all_of(self, kind: Kind) -> list[Term]:
        """All values of a type."""
        if kind.low is None:
            return self._values("", kind.sort)
        return [*([NOBODY] if kind.optional else []), *map(z3.IntVal, self._ranges[kind.bare])]

    def needed(self, step: Step, lemma: Lemma, assumed: Sequence[Lemma]) -> Sequence[Lemma]:
        """Lemmas that suffice here for a step to keep one, none of which could be left out."""
        return _fewest(lambda few: self.core(step, lemma, few), assumed)

    def core(self, step: Step, lemma: Lemma, assumed: Sequence[Lemma]) -> Sequence[Lemma] | None:
        """Some of the lemmas that suffice for a step to keep one; None if Z3 does not see soon that all suffice."""
        return self._core(assumed) if self._ask(step, lemma, assumed, EFFORT) == z3.unsat else None

    def excluding(self, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> Sequence[Lemma] | None:
        """Lemmas because of which formulas cannot all be true here, none of which could be left out; None if they can.

        All of them if Z3 does not see soon which suffice.
        """
        self._assume(assumed)
        self._solver.set("rlimit", EFFORT)
        self._solver.push()
        self._solver.add(*self._said(formulas))

        def core(few: Sequence[Lemma]) -> Sequence[Lemma] | None:
            keep_going()
            return self._core(few) if check(self._solver, *(self._flags[one,] for one in few)) == z3.unsat else None

        is_possible = check(self._solver, *(self._flags[one,] for one in assumed)) == z3.sat
        found = None if is_possible else _fewest(core, assumed)
        self._solver.pop()
        return found

    def _core(self, assumed: Sequence[Lemma]) -> Sequence[Lemma]:
        """Those lemmas that the last answer rests on."""
        core = {flag.get_id() for flag in self._solver.unsat_core()}
        return [one for one in assumed if self._flags[one,].get_id() in core]

    def _ask(self, step: Step, lemma: Lemma, assumed: Sequence[Lemma], effort: int = 0) -> Any:
        """Whether a step may break a lemma although others hold; an effort of 0 has no limit."""
        keep_going()
        self._assume(assumed)
        if (step,) not in self._flags:
            self._add((step,), self._said([step.guard]))
        if (step, lemma) not in self._flags:
            self._add((step, lemma), self._said(lemma.broken_after(step)))
        self._solver.set("rlimit", effort)
        keys = [(step,), (step, lemma), *((one,) for one in assumed)]
        return check(self._solver, *(self._flags[key] for key in keys))

    def _assume(self, lemmas: Sequence[Lemma]) -> None:
        """Have a flag for each lemma."""
        for one in lemmas:
            if (one,) not in self._flags:
                self._add((one,), [self._written_out(one.everywhere)])

    def _add(self, key: tuple[object, ...], formulas: Iterable[Term]) -> None:
        """Assert formulas, for questions that are about the key."""
        flag = self._flags[key] = z3.Bool(f"about {len(self._flags)}")
        self._solver.add(*(z3.Implies(flag, formula) for formula in formulas))

    def _number(self, bound: Term) -> int:
        return int(z3.simplify(z3.substitute(bound, *self._sizes)).as_long())

    def _said(self, formulas: Iterable[Term]) -> Iterator[Term]:
        """What formulas say of this instance. Sets that they speak of, such as one in a message, are sets of nodes."""
        for formula in formulas:
            yield self._written_out(formula)
            for one in within(formula):
                if z3.is_const(one) and z3.is_array(one) and one.decl().kind() == z3.Z3_OP_UNINTERPRETED:
                    yield z3.Or([one == value for value in self._values("", one.sort())])

    def _written_out(self, formula: Term) -> Term:
        """What a formula says of this instance, without quantifiers."""
        return self._cases(z3.substitute(formula, *self._sizes))

    def cases(self, formula: Term) -> int:
        """How many cases a formula has here."""
        found = 0
        for one in outermost_quantifiers(formula):
            values = (self._values(one.var_name(k), one.var_sort(k)) for k in range(one.num_vars()))
            found += prod(map(len, values)) * max(1, self.cases(opened(one)[1]))
        return found

    def _cases(self, formula: Term) -> Term:
        """The formula with a case for each value in place of each quantifier."""
        if not z3.is_quantifier(formula):
            inner = [(one, self._cases(one)) for one in outermost_quantifiers(formula)]
            return z3.substitute(formula, *inner) if inner else formula
        values = [self._values(formula.var_name(k), formula.var_sort(k)) for k in range(formula.num_vars())]
        found: dict[int, Term] = {}
        for one in product(*values):
            case = z3.simplify(z3.substitute_vars(formula.body(), *reversed(one)))
            if z3.is_true(case) or z3.is_false(case):
                if z3.is_true(case) != formula.is_forall():
                    return case
            else:
                found[case.get_id()] = case
        cases = [self._cases(one) for one in found.values()]
        return z3.And(cases) if formula.is_forall() else z3.Or(cases)

    def _values(self, name: str, sort: Any) -> list[Term]:
        """All values of a variable; where its type is not declared, all numbers that there are."""
        if sort == z3.BoolSort():
            return [TRUE, FALSE]
        if sort.kind() == z3.Z3_ARRAY_SORT:
            elements = [z3.IntVal(node) for node in range(self._nodes)] if sort.domain() == z3.IntSort() else None
            elements = elements or self._values("", sort.domain())
            sets = [z3.K(sort.domain(), FALSE)]
            for one in elements:
                sets += [z3.Store(found, one, TRUE) for found in sets]
            return sets
        if sort != z3.IntSort():
            return [sort.constructor(k)() for k in range(sort.num_constructors())]
        if name == str(MAJORITY):
            return [z3.IntVal(k) for k in range(len(of_few(self._nodes)))]
        kind = self._rules.vocabulary.kinds[name]
        nobody = [NOBODY] if kind.optional else []
        return [*nobody, *(z3.IntVal(number) for number in self._ranges.get(kind.bare, self._numbers))]


def _fewest(core: Callable[[Sequence[Lemma]], Sequence[Lemma] | None], assumed: Sequence[Lemma]) -> Sequence[Lemma]:
    """Lemmas that suffice, none of which could be left out; all if it is not known that they suffice."""
    few = found = core(assumed) or assumed
    for one in found:
        if one in few:
            few = core([other for other in few if other is not one]) or few
    return few
