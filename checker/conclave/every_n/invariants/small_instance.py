"""Quantifier-free queries about an instance with few nodes, which yield CTIs and unsat cores."""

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
"""Number of values that an unbounded counter has in a small instance."""


PLACES = 200
"""The description of a state omits variables with more entries than this."""

EFFORT = 1_000_000
"""Z3's resource limit for showing that a set of lemmas suffices (about a third of a second)."""


FEW = (2, 3)
"""Minimum and maximum number of nodes in a state that is shown to the user."""


def state_with(rules: Rules, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> str | None:
    """Describe a state with few nodes that satisfies ``formulas`` and the lemmas, or return None if none is found.

    Entries that have their initial value are omitted.
    """
    for nodes in range(max(FEW[0], rules.vocabulary.least), FEW[1] + 1):
        instance = SmallInstance(rules, nodes)
        entries = instance.nearest(formulas, assumed)
        if entries is not None:
            return state_in_words(entries, rules.leaves, instance.parties)
    return None


class SmallInstance:
    """An instance with a fixed number of nodes, in which quantifiers are expanded into cases."""

    def __init__(self, rules: Rules, nodes: int) -> None:
        self._rules = rules
        counter_bounds = [(kind.high, z3.IntVal(TERMS)) for kind in rules.vocabulary.endless]
        self._nodes, self._sizes = nodes, [(N, z3.IntVal(nodes)), *counter_bounds]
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
        vocabulary = self._rules.vocabulary
        return {
            number: party.title if isinstance(party, OneParty) else f"{party.title} {k}"
            for party in vocabulary.cls.declared_parties.values()
            for k, number in enumerate(self._ranges[vocabulary.declared[id(party)]])
        }

    def counterexample(self, step: Step, lemma: Lemma, assumed: Sequence[Lemma]) -> MadeUp | None:
        """Return a state that satisfies ``assumed`` and from which ``step`` violates ``lemma``, or None."""
        if lemma in assumed and not step.changes(lemma.formula):
            return None
        result = self._ask(step, lemma, assumed)
        if result == z3.unknown:
            raise GaveUp(f"Z3 gave up: {self._solver.reason_unknown()}")
        if result == z3.unsat:
            return None
        return MadeUp(self._solver.model(), self._nodes, self._rules.leaves, self._ranges)

    def nearest(self, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> list[tuple[Term, Term]] | None:
        """Return a state that satisfies ``formulas`` and ``assumed``, as (entry, value) pairs, or None.

        As many entries as possible keep their initial value, and these are omitted.
        """
        key = tuple(formula.get_id() for formula in formulas)
        self._add(key, self._said(formulas))
        self._assume(assumed)
        self._solver.set("rlimit", EFFORT)
        assumptions = [self._flags[key], *(self._flags[lemma,] for lemma in assumed)]
        if check(self._solver, *assumptions) != z3.sat:
            return None
        changed = []
        for leaf in (leaf for leaf in self._rules.leaves.values() if leaf not in self._rules.names):
            ranges = [self._all_of(kind) for kind in leaf.keys]
            for keys in product(*ranges) if prod(map(len, ranges)) <= PLACES else ():
                keep_going()
                place = leaf(*keys)
                is_initial = self._written_out(place == self._rules.initially.after(place))
                if check(self._solver, *assumptions, is_initial) == z3.sat:
                    assumptions.append(is_initial)
                elif check(self._solver, *assumptions) == z3.sat:
                    value = self._solver.model().eval(place, True)
                    assumptions.append(place == value)
                    changed.append((place, value))
        none_value = self._solver.model().eval(NOBODY, True) if check(self._solver, *assumptions) == z3.sat else NOBODY
        return [(place, NOBODY if value.eq(none_value) else value) for place, value in changed]

    def _all_of(self, kind: Kind) -> list[Term]:
        if kind.low is None:
            return self._values("", kind.sort)
        return [*([NOBODY] if kind.optional else []), *map(z3.IntVal, self._ranges[kind.bare])]

    def needed(self, step: Step, lemma: Lemma, assumed: Sequence[Lemma]) -> Sequence[Lemma]:
        """Return a minimal subset of ``assumed`` under which ``step`` preserves ``lemma`` in this instance."""
        return _fewest(lambda subset: self.core(step, lemma, subset), assumed)

    def core(self, step: Step, lemma: Lemma, assumed: Sequence[Lemma]) -> Sequence[Lemma] | None:
        """Return a subset of ``assumed`` under which ``step`` preserves ``lemma``, or None if Z3 finds none in time."""
        return self._core(assumed) if self._ask(step, lemma, assumed, EFFORT) == z3.unsat else None

    def excluding(self, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> Sequence[Lemma] | None:
        """Return a minimal subset of ``assumed`` that contradicts ``formulas``, or None if they are satisfiable.

        All lemmas are returned if Z3 reaches its resource limit.
        """
        self._assume(assumed)
        self._solver.set("rlimit", EFFORT)
        self._solver.push()
        self._solver.add(*self._said(formulas))

        def core(few: Sequence[Lemma]) -> Sequence[Lemma] | None:
            keep_going()
            return self._core(few) if check(self._solver, *(self._flags[x,] for x in few)) == z3.unsat else None

        is_sat = check(self._solver, *(self._flags[lemma,] for lemma in assumed)) == z3.sat
        minimal = None if is_sat else _fewest(core, assumed)
        self._solver.pop()
        return minimal

    def _core(self, assumed: Sequence[Lemma]) -> Sequence[Lemma]:
        core = {flag.get_id() for flag in self._solver.unsat_core()}
        return [lemma for lemma in assumed if self._flags[lemma,].get_id() in core]

    def _ask(self, step: Step, lemma: Lemma, assumed: Sequence[Lemma], rlimit: int = 0) -> Any:
        """Check whether ``step`` can violate ``lemma`` under ``assumed``. An ``rlimit`` of 0 means no limit."""
        keep_going()
        self._assume(assumed)
        if (step,) not in self._flags:
            self._add((step,), self._said([step.guard]))
        if (step, lemma) not in self._flags:
            self._add((step, lemma), self._said(lemma.broken_after(step)))
        self._solver.set("rlimit", rlimit)
        keys = [(step,), (step, lemma), *((premise,) for premise in assumed)]
        return check(self._solver, *(self._flags[key] for key in keys))

    def _assume(self, lemmas: Sequence[Lemma]) -> None:
        for lemma in lemmas:
            if (lemma,) not in self._flags:
                self._add((lemma,), [self._written_out(lemma.everywhere)])

    def _add(self, key: tuple[object, ...], formulas: Iterable[Term]) -> None:
        """Assert ``formulas`` under a new activation literal for ``key``."""
        flag = self._flags[key] = z3.Bool(f"about {len(self._flags)}")
        self._solver.add(*(z3.Implies(flag, formula) for formula in formulas))

    def _number(self, bound: Term) -> int:
        return int(z3.simplify(z3.substitute(bound, *self._sizes)).as_long())

    def _said(self, formulas: Iterable[Term]) -> Iterator[Term]:
        """Ground ``formulas``, and restrict their set constants (as in messages) to sets of nodes."""
        for formula in formulas:
            yield self._written_out(formula)
            for term in within(formula):
                if z3.is_const(term) and z3.is_array(term) and term.decl().kind() == z3.Z3_OP_UNINTERPRETED:
                    yield z3.Or([term == value for value in self._values("", term.sort())])

    def _written_out(self, formula: Term) -> Term:
        return self._cases(z3.substitute(formula, *self._sizes))

    def cases(self, formula: Term) -> int:
        """Return the number of cases that the quantifiers of ``formula`` expand to."""
        total = 0
        for binder in outermost_quantifiers(formula):
            values = (self._values(binder.var_name(k), binder.var_sort(k)) for k in range(binder.num_vars()))
            total += prod(map(len, values)) * max(1, self.cases(opened(binder)[1]))
        return total

    def _cases(self, formula: Term) -> Term:
        if not z3.is_quantifier(formula):
            inner = [(part, self._cases(part)) for part in outermost_quantifiers(formula)]
            return z3.substitute(formula, *inner) if inner else formula
        values = [self._values(formula.var_name(k), formula.var_sort(k)) for k in range(formula.num_vars())]
        distinct: dict[int, Term] = {}
        for assignment in product(*values):
            case = z3.simplify(z3.substitute_vars(formula.body(), *reversed(assignment)))
            if z3.is_true(case) or z3.is_false(case):
                if z3.is_true(case) != formula.is_forall():
                    return case
            else:
                distinct[case.get_id()] = case
        cases = [self._cases(case) for case in distinct.values()]
        return z3.And(cases) if formula.is_forall() else z3.Or(cases)

    def _values(self, name: str, sort: Any) -> list[Term]:
        """Return the values of a bound variable. One without a declared type ranges over all numbers in use."""
        if sort == z3.BoolSort():
            return [TRUE, FALSE]
        if sort.kind() == z3.Z3_ARRAY_SORT:
            elements = [z3.IntVal(node) for node in range(self._nodes)] if sort.domain() == z3.IntSort() else None
            elements = elements or self._values("", sort.domain())
            sets = [z3.K(sort.domain(), FALSE)]
            for element in elements:
                sets += [z3.Store(subset, element, TRUE) for subset in sets]
            return sets
        if sort != z3.IntSort():
            return [sort.constructor(k)() for k in range(sort.num_constructors())]
        if name == str(MAJORITY):
            return [z3.IntVal(k) for k in range(len(of_few(self._nodes)))]
        kind = self._rules.vocabulary.kinds[name]
        none = [NOBODY] if kind.optional else []
        return [*none, *(z3.IntVal(number) for number in self._ranges.get(kind.bare, self._numbers))]


def _fewest(core: Callable[[Sequence[Lemma]], Sequence[Lemma] | None], assumed: Sequence[Lemma]) -> Sequence[Lemma]:
    """Shrink ``assumed`` to a minimal core by deletion. Return all of it if it is not known to suffice."""
    kept = initial = core(assumed) or assumed
    for lemma in initial:
        if lemma in kept:
            kept = core([candidate for candidate in kept if candidate is not lemma]) or kept
    return kept
