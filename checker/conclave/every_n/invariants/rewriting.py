"""Equivalence-preserving rewrites that make lemmas easier for solvers."""

from __future__ import annotations

from collections.abc import Mapping

import z3

from conclave.every_n.invariants.patterns import is_matchable
from conclave.every_n.translation.formulas import conjuncts, has_quantifier, open_quantifier
from conclave.every_n.translation.majorities import majority_body
from conclave.every_n.translation.signature import ScalarKind, Term
from conclave.every_n.translation.writes import mentions

MAX_EXPANDED_VALUES = 3
"""Quantifiers over integer types with at least two values and at most this many are expanded."""


def expand_small_quantifiers(formula: Term, kinds: Mapping[str, ScalarKind]) -> Term:
    """Expand the quantifiers over small types into cases, so that the solver need not instantiate them.

    The quantifiers must carry their own type guards, as those from ``any`` and ``all`` do.
    """
    if not has_quantifier(formula) or majority_body(formula) is not None:
        return formula
    if not z3.is_quantifier(formula):
        return formula.decl()(*(expand_small_quantifiers(part, kinds) for part in formula.children()))
    names, body = open_quantifier(formula)
    body, remaining = expand_small_quantifiers(body, kinds), []
    join, quantifier = (z3.And, z3.ForAll) if formula.is_forall() else (z3.Or, z3.Exists)
    for name in names:
        values = _small_domain(kinds[str(name)]) if str(name) in kinds else []
        if not values:
            remaining.append(name)
        elif (value := _defining_term(name, body, formula.is_forall())) is not None:
            body = z3.substitute(body, (name, value))
        else:
            body = join([z3.simplify(z3.substitute(body, (name, case))) for case in values])
    return quantifier(remaining, body) if remaining else body


def _defining_term(name: Term, body: Term, is_forall: bool) -> Term | None:
    """Return a matchable term that the guard of ``body`` equates with the variable ``name``, if there is one."""
    if is_forall and not z3.is_implies(body):
        return None
    for part in conjuncts(body.arg(0) if is_forall else body):
        if z3.is_eq(part):
            for lhs, rhs in (part.children(), part.children()[::-1]):
                if lhs.eq(name) and is_matchable(rhs) and not mentions(rhs, name):
                    return rhs
    return None


def _small_domain(kind: ScalarKind) -> list[Term]:
    """Return the values of an integer type that is small for every n, and otherwise an empty list."""
    values = kind.small_domain or []
    return values if len(values) <= MAX_EXPANDED_VALUES and all(map(z3.is_int_value, values)) else []


def split_equalities(formula: Term, is_condition: bool = False) -> Term:
    """Rewrite premises such as ``j == i + 1`` as two inequalities.

    Z3 would otherwise replace j by i + 1. Patterns cannot contain arithmetic, so it could no longer match j and would
    enumerate all integers.
    """
    if z3.is_quantifier(formula):
        if majority_body(formula) is not None:
            return formula
        names, body = open_quantifier(formula)
        return (z3.ForAll if formula.is_forall() else z3.Exists)(names, split_equalities(body, is_condition))
    if z3.is_not(formula):
        return z3.Not(split_equalities(formula.arg(0), not is_condition))
    if z3.is_implies(formula):
        condition, rest = formula.children()
        return z3.Implies(split_equalities(condition, not is_condition), split_equalities(rest, is_condition))
    if z3.is_and(formula) or z3.is_or(formula):
        return formula.decl()(*(split_equalities(part, is_condition) for part in formula.children()))
    if (
        is_condition
        and z3.is_eq(formula)
        and z3.is_int(formula.arg(0))
        and not all(map(is_matchable, formula.children()))
    ):
        lhs, rhs = formula.children()
        return z3.And(lhs <= rhs, lhs >= rhs)
    return formula
