"""Quantifier-free queries about an instance with few nodes, which yield CTIs and unsat cores."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import product
from math import prod
from typing import Any

import z3

from conclave.base.deadline import GaveUp, check_deadlines
from conclave.every_n.invariants.lemma_text import describe_state
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.structures import CounterexampleToInduction
from conclave.every_n.translation.formulas import open_quantifier, outermost_quantifiers, subterms
from conclave.every_n.translation.majorities import MAJORITY, finite_majorities, finite_majority_facts
from conclave.every_n.translation.signature import FALSE, NIL, TRUE, ScalarKind, Term, member_terms
from conclave.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.language.party import OneParty
from conclave.smt.solvers import check

COUNTER_VALUES = 3
"""Number of values that an unbounded counter has in a small instance."""


MAX_ENTRIES = 200
"""The description of a state omits variables with more entries than this."""

RLIMIT = 1_000_000
"""Z3's resource limit for showing that a set of lemmas suffices (about a third of a second)."""


EXAMPLE_NODES = (2, 3)
"""Minimum and maximum number of nodes in a state that is shown to the user."""


def describe_example(rules: TranslatedRules, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> str | None:
    """Describe a state with few nodes that satisfies ``formulas`` and the lemmas, or return None if none is found.

    Entries that have their initial value are omitted.
    """
    for nodes in range(max(EXAMPLE_NODES[0], rules.vocabulary.min_nodes), EXAMPLE_NODES[1] + 1):
        instance = SmallInstance(rules, nodes)
        entries = instance.nearest_state(formulas, assumed)
        if entries is not None:
            return describe_state(entries, rules.leaves, instance.parties)
    return None


class SmallInstance:
    """An instance with a fixed number of nodes, in which quantifiers are expanded into cases."""

    def __init__(self, rules: TranslatedRules, nodes: int) -> None:
        self.rules = rules
        sizes = rules.vocabulary.sizes(nodes, COUNTER_VALUES)
        self._nodes, self._sizes = nodes, [(name, z3.IntVal(size)) for name, size in sizes.items()]
        declared = rules.vocabulary.declared.values()
        self._ranges = {kind: range(self._number(kind.low), self._number(kind.high)) for kind in declared}
        self._numbers = sorted({number for numbers in self._ranges.values() for number in numbers})
        self._flags: dict[tuple[object, ...], Term] = {}
        self._solver = z3.SimpleSolver()
        self._solver.add(*map(self._ground, rules.facts), *finite_majority_facts(nodes))

    @property
    def parties(self) -> dict[int, str]:
        vocabulary = self.rules.vocabulary
        return {
            number: party.title if isinstance(party, OneParty) else f"{party.title} {k}"
            for party in vocabulary.cls.declared_parties.values()
            for k, number in enumerate(self._ranges[vocabulary.declared[id(party)]])
        }

    def counterexample(
        self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma]
    ) -> CounterexampleToInduction | None:
        """Return a state that satisfies ``assumed`` and from which ``step`` violates ``lemma``, or None."""
        if lemma in assumed and not step.changes(lemma.formula):
            return None
        result = self._check_step(step, lemma, assumed)
        if result == z3.unknown:
            raise GaveUp(f"Z3 gave up: {self._solver.reason_unknown()}")
        if result == z3.unsat:
            return None
        return CounterexampleToInduction(self._solver.model(), self._nodes, self.rules.leaves, self._ranges)

    def nearest_state(self, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> list[tuple[Term, Term]] | None:
        """Return a state that satisfies ``formulas`` and ``assumed``, as (entry, value) pairs, or None.

        As many entries as possible keep their initial value, and these are omitted.
        """
        key = tuple(formula.get_id() for formula in formulas)
        self._add(key, self._constraints(formulas))
        self._assume(assumed)
        self._solver.set("rlimit", RLIMIT)
        assumptions = [self._flags[key], *(self._flags[lemma,] for lemma in assumed)]
        if check(self._solver, *assumptions) != z3.sat:
            return None
        changed = []
        for leaf in (leaf for leaf in self.rules.leaves.values() if leaf not in self.rules.identifiers):
            ranges = [self._kind_values(kind) for kind in leaf.keys]
            for keys in product(*ranges) if prod(map(len, ranges)) <= MAX_ENTRIES else ():
                check_deadlines()
                place = leaf(*keys)
                is_initial = self._ground(place == self.rules.initially.after(place))
                if check(self._solver, *assumptions, is_initial) == z3.sat:
                    assumptions.append(is_initial)
                elif check(self._solver, *assumptions) == z3.sat:
                    value = self._solver.model().eval(place, True)
                    assumptions.append(place == value)
                    changed.append((place, value))
        none_value = self._solver.model().eval(NIL, True) if check(self._solver, *assumptions) == z3.sat else NIL
        return [(place, NIL if value.eq(none_value) else value) for place, value in changed]

    def _kind_values(self, kind: ScalarKind) -> list[Term]:
        if kind.low is None:
            return self._values("", kind.sort)
        return [*([NIL] if kind.optional else []), *map(z3.IntVal, self._ranges[kind.bare])]

    def minimal_core(self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma]) -> Sequence[Lemma]:
        """Return a minimal subset of ``assumed`` under which ``step`` preserves ``lemma`` in this instance."""
        return _minimize(lambda subset: self.core(step, lemma, subset), assumed)

    def core(self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma]) -> Sequence[Lemma] | None:
        """Return a subset of ``assumed`` under which ``step`` preserves ``lemma``, or None if Z3 finds none in time."""
        return self._last_core(assumed) if self._check_step(step, lemma, assumed, RLIMIT) == z3.unsat else None

    def refute(self, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> Sequence[Lemma] | None:
        """Return a minimal subset of ``assumed`` that contradicts ``formulas``, or None if they are satisfiable.

        All lemmas are returned if Z3 reaches its resource limit.
        """
        self._assume(assumed)
        self._solver.set("rlimit", RLIMIT)
        self._solver.push()
        self._solver.add(*self._constraints(formulas))

        def core(few: Sequence[Lemma]) -> Sequence[Lemma] | None:
            check_deadlines()
            return self._last_core(few) if check(self._solver, *(self._flags[x,] for x in few)) == z3.unsat else None

        is_sat = check(self._solver, *(self._flags[lemma,] for lemma in assumed)) == z3.sat
        minimal = None if is_sat else _minimize(core, assumed)
        self._solver.pop()
        return minimal

    def _last_core(self, assumed: Sequence[Lemma]) -> Sequence[Lemma]:
        core = {flag.get_id() for flag in self._solver.unsat_core()}
        return [lemma for lemma in assumed if self._flags[lemma,].get_id() in core]

    def _check_step(self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma], rlimit: int = 0) -> Any:
        """Check whether ``step`` can violate ``lemma`` under ``assumed``. An ``rlimit`` of 0 means no limit."""
        check_deadlines()
        self._assume(assumed)
        if (step,) not in self._flags:
            self._add((step,), self._constraints([step.guard]))
        if (step, lemma) not in self._flags:
            self._add((step, lemma), self._constraints(lemma.violation_after(step)))
        self._solver.set("rlimit", rlimit)
        keys = [(step,), (step, lemma), *((premise,) for premise in assumed)]
        return check(self._solver, *(self._flags[key] for key in keys))

    def _assume(self, lemmas: Sequence[Lemma]) -> None:
        for lemma in lemmas:
            if (lemma,) not in self._flags:
                self._add((lemma,), [self._ground(lemma.closed)])

    def _add(self, key: tuple[object, ...], formulas: Iterable[Term]) -> None:
        """Assert ``formulas`` under a new activation literal for ``key``."""
        flag = self._flags[key] = z3.Bool(f"about {len(self._flags)}")
        self._solver.add(*(z3.Implies(flag, formula) for formula in formulas))

    def _number(self, bound: Term) -> int:
        return int(z3.simplify(z3.substitute(bound, *self._sizes)).as_long())

    def _constraints(self, formulas: Iterable[Term]) -> Iterator[Term]:
        """Ground ``formulas``, and restrict their set constants (as in messages) to sets of nodes."""
        for formula in formulas:
            yield self._ground(formula)
            for term in subterms(formula):
                if z3.is_const(term) and z3.is_array(term) and term.decl().kind() == z3.Z3_OP_UNINTERPRETED:
                    yield z3.Or([term == value for value in self._values("", term.sort())])

    def _ground(self, formula: Term) -> Term:
        return self._expand(z3.substitute(formula, *self._sizes))

    def count_cases(self, formula: Term) -> int:
        """Return the number of cases that the quantifiers of ``formula`` expand to."""
        total = 0
        for binder in outermost_quantifiers(formula):
            values = (self._values(binder.var_name(k), binder.var_sort(k)) for k in range(binder.num_vars()))
            total += prod(map(len, values)) * max(1, self.count_cases(open_quantifier(binder)[1]))
        return total

    def _expand(self, formula: Term) -> Term:
        if not z3.is_quantifier(formula):
            inner = [(part, self._expand(part)) for part in outermost_quantifiers(formula)]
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
        cases = [self._expand(case) for case in distinct.values()]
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
            return member_terms(sort)
        if name == str(MAJORITY):
            return [z3.IntVal(k) for k in range(len(finite_majorities(self._nodes)))]
        kind = self.rules.vocabulary.kinds[name]
        none = [NIL] if kind.optional else []
        return [*none, *(z3.IntVal(number) for number in self._ranges.get(kind.bare, self._numbers))]


def _minimize(core: Callable[[Sequence[Lemma]], Sequence[Lemma] | None], assumed: Sequence[Lemma]) -> Sequence[Lemma]:
    """Shrink ``assumed`` to a minimal core by deletion. Return all of it if it is not known to suffice."""
    kept = initial = core(assumed) or assumed
    for lemma in initial:
        if lemma in kept:
            kept = core([candidate for candidate in kept if candidate is not lemma]) or kept
    return kept
