"""Axiomatized majorities: any two intersect, and each has at least two members if n > 1.

A majority is identified by an integer. Number 0 is the set of all nodes.
"""

from collections.abc import Iterator, Sequence
from functools import cache
from itertools import combinations

import z3

from conclave.every_n.translation.signature import N, Term

_IS_MAJORITY = z3.Function("is majority", z3.IntSort(), z3.BoolSort())
_HAS = z3.Function("has", z3.IntSort(), z3.IntSort(), z3.BoolSort())
_COMMON = z3.Function("common", z3.IntSort(), z3.IntSort(), z3.IntSort())
_MEMBER = z3.Function("member", z3.IntSort(), z3.IntSort(), z3.IntSort())
MAJORITY = z3.Int("majority")
"""The bound variable of quantifiers over majorities."""


def for_majority(node: Term, body: Term) -> Term:
    """State that ``body`` holds for more than half of the values of ``node``."""
    is_in = _HAS(MAJORITY, node)
    members = z3.ForAll([node], z3.Implies(z3.And(node >= 0, node < N, is_in), body), patterns=[is_in])
    return z3.Exists([MAJORITY], z3.And(_IS_MAJORITY(MAJORITY), members))


def majority_body(formula: Term) -> Term | None:
    """Return the body of a formula built by ``for_majority``, or None for any other formula."""
    if not z3.is_quantifier(formula) or formula.is_forall() or formula.var_name(0) != str(MAJORITY):
        return None
    # Exists(majority, And(is_majority, ForAll(node, Implies(is_member, body))))
    return formula.body().arg(1).body().arg(1)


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
