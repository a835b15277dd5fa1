"""Quantifier-free queries about an instance with few nodes, which yield counterexamples to induction and unsat cores.

With quantifiers over an unknown n, Z3 seldom finds a solution and may diverge. ``SmallInstance`` fixes n and the range
of unbounded numbers, and expands each quantifier into its cases. All queries share one incremental solver, in which
each lemma, guard and violation is asserted once under an activation literal.

The answers only guide a proof, or explain why it fails. What holds in a small instance is proved again for every n.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import product
from math import prod
from typing import Any

import z3

from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.translation.formulas import open_quantifier, outermost_quantifiers, range_of, subterms
from conclave.engines.every_n.translation.majorities import (
    MAJORITY,
    electorate_in,
    finite_majorities,
    finite_majority_facts,
    majority_body,
)
from conclave.engines.every_n.translation.signature import FALSE, NIL, TRUE, ScalarKind, Term, member_terms
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.engines.smt.solvers import check

COUNTER_VALUES = 3
"""Number of values that an unbounded counter has in a small instance."""

RLIMIT = 1_000_000
"""Z3's resource limit for showing that a set of lemmas suffices (about a third of a second)."""


class SmallInstance:
    """An instance with a fixed number of nodes, in which quantifiers are expanded into cases."""

    def __init__(
        self,
        rules: TranslatedRules,
        nodes: int,
        numbers: int = COUNTER_VALUES,
        windows: Mapping[ScalarKind, range] | None = None,
    ) -> None:
        """Unbounded numbers stay below ``numbers``. Quantifiers over the types in ``windows`` have these cases only."""
        self.rules = rules
        sizes = rules.vocabulary.sizes(nodes, numbers)
        self._nodes = nodes
        self._sizes = [(name, z3.IntVal(size)) for name, size in sizes.items()]
        self._ranges = {kind: range_of(kind, sizes) for kind in rules.vocabulary.declared.values()}
        self._ranges |= windows or {}
        self._numbers = sorted({number for numbers in self._ranges.values() for number in numbers})

        self._flags: dict[object, Term] = {}
        self._solver = z3.SimpleSolver()
        self._solver.add(*map(self._ground, rules.facts), *finite_majority_facts(nodes))

    def may_violate(self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma]) -> bool:
        """Return whether Z3 finds a counterexample to induction in time."""
        return bool(self._check(self._violation(step, lemma, assumed), assumed, RLIMIT) == z3.sat)

    def solver_with(self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma]) -> Any:
        """Return a new solver whose solutions are the counterexamples to induction."""
        return self._solver_assuming(self._violation(step, lemma, assumed), assumed)

    def solver_for(self, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> Any:
        """Return a new solver whose solutions are the states that satisfy ``formulas`` and ``assumed``."""
        return self._solver_assuming([self._flag(object(), self._constraints(formulas))], assumed)

    def _solver_assuming(self, flags: Sequence[Term], assumed: Sequence[Lemma]) -> Any:
        solver = z3.SimpleSolver()
        solver.set("rlimit", 5 * RLIMIT)
        solver.add(*flags, *self._assume(assumed))
        solver.add(self._solver.assertions())
        return solver

    def core(
        self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma], rlimit: int = RLIMIT
    ) -> Sequence[Lemma] | None:
        """Return a subset of ``assumed`` under which ``step`` preserves ``lemma``, or None if Z3 finds none in time."""
        return self._core(self._violation(step, lemma, assumed), assumed, rlimit)

    def refute(self, formulas: Sequence[Term], assumed: Sequence[Lemma]) -> Sequence[Lemma] | None:
        """Return a minimal subset of ``assumed`` that contradicts ``formulas``, or None if they are satisfiable."""
        self._assume(assumed)  # outside of the scope below, because flags are asserted only once
        self._solver.push()
        self._solver.add(*self._constraints(formulas))
        minimal = None
        if self._check([], assumed, RLIMIT) != z3.sat:
            minimal = self._minimal_core(assumed)
        self._solver.pop()
        return minimal

    def _minimal_core(self, assumed: Sequence[Lemma]) -> Sequence[Lemma]:
        """Shrink ``assumed`` to a minimal core by deletion. Return all of it if it is not known to suffice.

        The result does not depend on the cores that Z3 reports, which vary with its earlier queries.
        """
        core = self._core([], assumed)
        if core is None:
            return assumed

        kept = assumed
        for lemma in reversed(assumed):
            others = [other for other in kept if other is not lemma]
            smaller = self._core([], others) if lemma in core else core
            if smaller is not None:
                core = smaller
                kept = others
        return kept

    def _core(self, flags: Sequence[Term], assumed: Sequence[Lemma], rlimit: int = RLIMIT) -> Sequence[Lemma] | None:
        if self._check(flags, assumed, rlimit) != z3.unsat:
            return None
        core = {flag.get_id() for flag in self._solver.unsat_core()}
        return [lemma for lemma in assumed if self._flags[lemma].get_id() in core]

    def _check(self, flags: Sequence[Term], assumed: Sequence[Lemma], rlimit: int) -> Any:
        self._solver.set("rlimit", rlimit)
        return check(self._solver, *flags, *self._assume(assumed))

    def _violation(self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma]) -> list[Term]:
        """Return the flags for ``step`` violating ``lemma``."""
        self._assume(assumed)
        is_enabled = self._flag(step, self._constraints([step.guard]))
        violation = () if (step, lemma) in self._flags else lemma.violation_after(step)
        return [is_enabled, self._flag((step, lemma), self._constraints(violation))]

    def _assume(self, lemmas: Sequence[Lemma]) -> list[Term]:
        return [self._flag(lemma, map(self._ground, [lemma.closed])) for lemma in lemmas]

    def _flag(self, key: object, formulas: Iterable[Term]) -> Term:
        """Return the activation literal for ``key``. On first use, ``formulas`` are asserted under it."""
        if key not in self._flags:
            flag = self._flags[key] = z3.Bool(f"about {len(self._flags)}")
            self._solver.add(*(z3.Implies(flag, formula) for formula in formulas))
        return self._flags[key]

    def _constraints(self, formulas: Iterable[Term]) -> Iterator[Term]:
        """Ground ``formulas``, and restrict their set constants (as in messages) to sets of nodes."""
        for formula in formulas:
            yield self._ground(formula)
            for term in subterms(formula):
                if z3.is_const(term) and z3.is_array(term) and term.decl().kind() == z3.Z3_OP_UNINTERPRETED:
                    yield z3.Or([term == value for value in self.values(term.sort())])

    def _ground(self, formula: Term) -> Term:
        return self._expand(z3.substitute(formula, *self._sizes))

    def count_cases(self, formula: Term) -> int:
        """Return the number of cases that the quantifiers of ``formula`` expand to."""
        total = 0
        for binder in outermost_quantifiers(formula):
            total += prod(map(len, self._domains(binder))) * max(1, self.count_cases(open_quantifier(binder)[1]))
        return total

    def _expand(self, formula: Term) -> Term:
        if not z3.is_quantifier(formula):
            inner = [(part, self._expand(part)) for part in outermost_quantifiers(formula)]
            return z3.substitute(formula, *inner) if inner else formula

        if electorate_in(formula, self.rules.vocabulary.electorates) is not None:
            return self._counted_majority(formula)

        distinct: dict[int, Term] = {}
        for assignment in product(*self._domains(formula)):
            case = z3.simplify(z3.substitute_vars(formula.body(), *reversed(assignment)))
            if z3.is_true(case) or z3.is_false(case):
                # One false case decides a universal quantifier, and one true case an existential one.
                if z3.is_true(case) != formula.is_forall():
                    return case
            else:
                distinct[case.get_id()] = case
        cases = [self._expand(case) for case in distinct.values()]
        return z3.And(cases) if formula.is_forall() else z3.Or(cases)

    def _counted_majority(self, formula: Term) -> Term:
        """State that the nodes for a majority's condition outnumber those against it."""
        electorate = electorate_in(formula, self.rules.vocabulary.electorates)
        nodes = [*map(z3.IntVal, range(self._nodes))]
        votes = [self._expand(z3.substitute_vars(majority_body(formula), node)) for node in nodes]
        if electorate is None:
            return z3.AtLeast(*votes, self._nodes // 2 + 1)
        voters = [self._ground(electorate.contains(node)) for node in nodes]
        return z3.Sum([z3.If(voter, z3.If(vote, 1, -1), 0) for voter, vote in zip(voters, votes, strict=True)]) > 0

    def _domains(self, quantifier: Term) -> Iterator[list[Term]]:
        for k in range(quantifier.num_vars()):
            name = quantifier.var_name(k)
            sort = quantifier.var_sort(k)
            if name == str(MAJORITY):
                yield [*map(z3.IntVal, range(len(finite_majorities(self._nodes))))]
            else:
                yield self.values(sort, self.rules.vocabulary.kinds[name] if sort == z3.IntSort() else None)

    def values(self, sort: Any, kind: ScalarKind | None = None) -> list[Term]:
        """Return the values of a sort. Integers are nodes by default; an undeclared ``kind`` has all numbers in use."""
        if sort.kind() == z3.Z3_ARRAY_SORT:
            sets = [z3.K(sort.domain(), FALSE)]
            for element in self.values(sort.domain()):
                sets += [z3.Store(subset, element, TRUE) for subset in sets]
            return sets
        if sort != z3.IntSort():
            return [TRUE, FALSE] if sort == z3.BoolSort() else member_terms(sort)

        numbers = range(self._nodes) if kind is None else self._ranges.get(kind.bare, self._numbers)
        absent = [NIL] if kind and kind.optional else []
        return [*absent, *map(z3.IntVal, numbers)]
