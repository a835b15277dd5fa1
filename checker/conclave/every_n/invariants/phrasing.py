"""Lemmas put so that solvers find their way in them. What they say stays the same."""

from __future__ import annotations

from collections.abc import Mapping

import z3

from conclave.every_n.invariants.patterns import is_plain
from conclave.every_n.translation.changes import mentions
from conclave.every_n.translation.majorities import told_of_most
from conclave.every_n.translation.signature import Kind, Term, conjuncts, has_quantifier, opened

FEW = 3
"""A case is written out for each value of a type of numbers that has two at least, and no more than these."""


def written_out(formula: Term, kinds: Mapping[str, Kind]) -> Term:
    """The formula with a case for each value of variables that have few: a solver need not look for these.

    Its quantifiers say themselves which values they are about, as those of ``any`` and ``all`` do.
    """
    if not has_quantifier(formula) or told_of_most(formula) is not None:
        return formula
    if not z3.is_quantifier(formula):
        return formula.decl()(*(written_out(part, kinds) for part in formula.children()))
    names, body = opened(formula)
    body, left = written_out(body, kinds), []
    join, quantifier = (z3.And, z3.ForAll) if formula.is_forall() else (z3.Or, z3.Exists)
    for name in names:
        values = _few(kinds[str(name)]) if str(name) in kinds else []
        if not values:
            left.append(name)
        elif (value := _told(name, body, formula.is_forall())) is not None:
            body = z3.substitute(body, (name, value))
        else:
            body = join([z3.simplify(z3.substitute(body, (name, one))) for one in values])
    return quantifier(left, body) if left else body


def _told(name: Term, body: Term, is_forall: bool) -> Term | None:
    """What a variable has to be equal to, as a term that a solver can look for."""
    if is_forall and not z3.is_implies(body):
        return None
    for part in conjuncts(body.arg(0) if is_forall else body):
        if z3.is_eq(part):
            for one, other in (part.children(), part.children()[::-1]):
                if one.eq(name) and is_plain(other) and not mentions(other, name):
                    return other
    return None


def _few(kind: Kind) -> list[Term]:
    """All values of a type of numbers that has few, whatever n is; none for all others."""
    values = kind.few or []
    return values if len(values) <= FEW and all(map(z3.is_int_value, values)) else []


def with_variables(formula: Term, is_condition: bool = False) -> Term:
    """The formula with conditions like ``j == i + 1`` as two comparisons.

    Z3 would put i + 1 in place of j everywhere. It could not look for values of j any more, since patterns take no
    arithmetic, and would try all numbers that there are.
    """
    if z3.is_quantifier(formula):
        if told_of_most(formula) is not None:
            return formula
        names, body = opened(formula)
        return (z3.ForAll if formula.is_forall() else z3.Exists)(names, with_variables(body, is_condition))
    if z3.is_not(formula):
        return z3.Not(with_variables(formula.arg(0), not is_condition))
    if z3.is_implies(formula):
        condition, rest = formula.children()
        return z3.Implies(with_variables(condition, not is_condition), with_variables(rest, is_condition))
    if z3.is_and(formula) or z3.is_or(formula):
        return formula.decl()(*(with_variables(part, is_condition) for part in formula.children()))
    if is_condition and z3.is_eq(formula) and z3.is_int(formula.arg(0)) and not all(map(is_plain, formula.children())):
        one, other = formula.children()
        return z3.And(one <= other, one >= other)
    return formula
