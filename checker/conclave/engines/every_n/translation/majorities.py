"""Axiomatized majorities: any two intersect, and each has at least two members if n > 1.

A majority is identified by an integer. Number 0 is the set of all nodes.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cache, cached_property
from itertools import combinations

import z3

from conclave.engines.every_n.translation.signature import TRUE, N, Term
from conclave.engines.every_n.translation.term_views import subviews

_IS_MAJORITY = z3.Function("is majority", z3.IntSort(), z3.BoolSort())
_HAS = z3.Function("has", z3.IntSort(), z3.IntSort(), z3.BoolSort())
_COMMON = z3.Function("common", z3.IntSort(), z3.IntSort(), z3.IntSort())
_MEMBER = z3.Function("member", z3.IntSort(), z3.IntSort(), z3.IntSort())
MAJORITY = z3.Int("majority")
"""The bound variable of quantifiers over majorities."""

VOTER = z3.Int("some voter")


@dataclass(frozen=True, eq=False)
class Electorate:
    """The nodes ``VOTER`` that satisfy ``condition``, which no step changes. It has majorities of its own."""

    number: int
    condition: Term

    @cached_property
    def is_majority(self) -> Term:
        return z3.Function(f"is majority of electorate {self.number}", z3.IntSort(), z3.BoolSort())

    def contains(self, node: Term) -> Term:
        return z3.substitute(self.condition, (VOTER, node))

    @cached_property
    def body(self) -> Term:
        """The condition on the innermost bound variable."""
        return self.contains(z3.Var(0, z3.IntSort()))

    @cached_property
    def axiom(self) -> Term:
        a, b = z3.Ints("a b")
        shared = z3.Function(f"common in electorate {self.number}", *[z3.IntSort()] * 3)(a, b)
        is_shared = z3.And(shared >= 0, shared < N, self.contains(shared), _HAS(a, shared), _HAS(b, shared))
        both = self.is_majority(a), self.is_majority(b)
        return z3.ForAll([a, b], z3.Implies(z3.And(*both), is_shared), patterns=[z3.MultiPattern(*both)])


def for_majority(node: Term, body: Term, electorate: Electorate | None = None) -> Term:
    """State that ``body`` holds for more than half of the values of ``node``, or of those in ``electorate``."""
    is_in = _HAS(MAJORITY, node)
    is_majority = _IS_MAJORITY
    if electorate is not None:
        is_majority = electorate.is_majority
        body = z3.And(electorate.contains(node), body)
    members = z3.ForAll([node], z3.Implies(z3.And(node >= 0, node < N, is_in), body), patterns=[is_in])
    return z3.Exists([MAJORITY], z3.And(is_majority(MAJORITY), members))


def majority_body(formula: Term) -> Term | None:
    """Return the body of a formula built by ``for_majority``, or None for any other formula."""
    if not z3.is_quantifier(formula) or formula.is_forall() or formula.var_name(0) != str(MAJORITY):
        return None
    # Exists(majority, And(is_majority, ForAll(node, Implies(is_member, body)))), unless Z3 has simplified it
    members = next((part.body() for part in formula.body().children() if z3.is_quantifier(part)), TRUE)
    if z3.is_implies(members):
        return members.arg(1)
    return z3.substitute(members, (_HAS(z3.Var(1, z3.IntSort()), z3.Var(0, z3.IntSort())), TRUE))


def electorate_in(formula: Term, electorates: Sequence[Electorate]) -> Electorate | None:
    """Return the electorate of a majority, or None if it is one of all nodes or the formula is no majority."""
    if not electorates or majority_body(formula) is None:
        return None
    names = {view.name for view in subviews(formula.body(), is_deep=False)}
    return next((electorate for electorate in electorates if electorate.is_majority.name() in names), None)


@cache
def axioms() -> Sequence[Term]:
    """Return the axioms. Skolem functions name the common member of two majorities, and two members of each."""
    a, b, node = z3.Ints("a b node")
    shared = _COMMON(a, b)
    is_shared = z3.And(shared >= 0, shared < N, _HAS(a, shared), _HAS(b, shared))

    first = _MEMBER(a, 0)
    second = _MEMBER(a, 1)
    are_two = z3.And(first != second, *(z3.And(node >= 0, node < N, _HAS(a, node)) for node in (first, second)))
    are_majorities = _IS_MAJORITY(a), _IS_MAJORITY(b)

    return [
        _IS_MAJORITY(0),
        z3.ForAll([node], z3.Implies(z3.And(node >= 0, node < N), _HAS(0, node))),
        z3.ForAll([a, b], z3.Implies(z3.And(*are_majorities), is_shared), patterns=[z3.MultiPattern(*are_majorities)]),
        z3.ForAll([a], z3.Implies(z3.And(_IS_MAJORITY(a), N > 1), are_two), patterns=[_IS_MAJORITY(a)]),
    ]


def finite_majorities(nodes: int) -> list[tuple[int, ...]]:
    """Return the set of all ``nodes`` nodes, followed by the minimal majorities."""
    return [tuple(range(nodes)), *combinations(range(nodes), nodes // 2 + 1)]


def finite_majority_facts(nodes: int) -> Iterator[Term]:
    for k, majority in enumerate(finite_majorities(nodes)):
        yield _IS_MAJORITY(k)
        yield from (_HAS(k, node) == (node in majority) for node in range(nodes))
