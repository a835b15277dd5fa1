"""Lemmas say the same however they are put."""

from __future__ import annotations

import z3

from conclave.engines.every_n.invariants.patterns import expand_small_quantifiers, split_equalities
from conclave.engines.every_n.translation.formulas import has_quantifier
from conclave.engines.every_n.translation.majorities import for_majority
from conclave.engines.every_n.translation.signature import N, ScalarKind, Term

DIGIT = ScalarKind("digit", z3.IntSort(), z3.IntVal(1), z3.IntVal(4))
NODE = ScalarKind("node", z3.IntSort(), z3.IntVal(0), N)
KINDS = {"d": DIGIT, "e": DIGIT, "k": NODE, "m": NODE}
D, E, K, M = z3.Ints("d e k m")
HEARD = z3.Function("heard", z3.IntSort(), z3.IntSort())
SENT = z3.Function("sent", z3.IntSort(), z3.IntSort(), z3.BoolSort())


def are_same(one: Term, other: Term) -> bool:
    """Whether two formulas are true in the same cases."""
    solver = z3.Solver()
    solver.add(one != other)
    return bool(solver.check() == z3.unsat)


def test_small_quantifiers_are_expanded() -> None:
    some = z3.Exists([D], z3.And(DIGIT.contains(D), HEARD(D) > D))
    every = z3.ForAll([D, E], z3.Implies(z3.And(DIGIT.contains(D), DIGIT.contains(E)), HEARD(D) != E))
    for formula in (some, z3.Not(some), every, z3.Or(every, z3.Not(some))):
        found = expand_small_quantifiers(formula, KINDS)
        assert not has_quantifier(found)
        assert are_same(formula, found)


def test_a_variable_with_a_defining_term_is_replaced() -> None:
    formula = z3.Exists([D], z3.And(DIGIT.contains(D), HEARD(K) == D, SENT(K, D)))
    found = expand_small_quantifiers(formula, KINDS)
    assert "sent(k, heard(k))" in str(found)
    assert are_same(formula, found)


def test_nodes_and_majorities_are_left_alone() -> None:
    for formula in (z3.ForAll([K], z3.Implies(NODE.contains(K), HEARD(K) == 0)), for_majority(K, HEARD(K) == 1)):
        assert expand_small_quantifiers(formula, KINDS).eq(formula)


def test_a_variable_is_not_replaced_by_arithmetic() -> None:
    next_one = z3.And(NODE.contains(K), NODE.contains(M), M == K + 1, SENT(K, M))
    formula = z3.ForAll([K, M], z3.Implies(next_one, HEARD(K) == HEARD(M)))
    found = split_equalities(formula)
    assert "m == k + 1" not in str(found)
    assert "heard(k) == heard(m)" in str(found)  # no solver replaces that
    assert are_same(formula, found)
