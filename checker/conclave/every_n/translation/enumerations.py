"""Converts terms between finite sorts: Booleans, Enums, ``Literal`` strings, and optional ones."""

from __future__ import annotations

from functools import reduce
from typing import Any

import z3

from conclave.every_n.translation.signature import FALSE, NIL, TRUE, Term, as_bool, finite_kind, members_of


class KindMismatch(TypeError):
    """A value does not have the expected type."""


def member_terms(sort: Any) -> list[Term]:
    """Return the terms for ``members_of(sort)``."""
    if sort == z3.BoolSort():
        return [FALSE, TRUE]
    return [sort.constructor(k)() for k in range(len(members_of(sort)))]


def cases_of(term: Term) -> list[tuple[Term, Any]]:
    """Return the Python values that a term of a finite sort may have, each with its condition."""
    if term.eq(NIL):
        return [(TRUE, None)]
    cases = zip((term == member for member in member_terms(term.sort())), members_of(term.sort()), strict=True)
    return [(condition, value) for condition, value in cases if as_bool(condition) is not False]


def convert(term: Term, sort: Any) -> Term:
    """Convert a term to another finite sort. If that lacks None, the result for None is arbitrary."""
    if term.sort() == sort:
        return term
    members = {(type(value), value): member for value, member in zip(members_of(sort), member_terms(sort), strict=True)}
    cases = [(test, members.get((type(value), value)), value) for test, value in cases_of(term)]
    if not cases or not members or any(member is None and value is not None for _, member, value in cases):
        raise KindMismatch
    *rest, (_, last) = [(test, x) for test, x, _ in cases if x is not None] or [(TRUE, member_terms(sort)[0])]
    return reduce(lambda otherwise, case: z3.If(*case, otherwise), rest, last)


def if_then_else(condition: Term, a: Term, b: Term) -> Term:
    """Return ``z3.If``, over a common enumeration if the terms have different finite sorts."""
    if a.sort() != b.sort():
        values = {(type(value), value): value for _, value in (*cases_of(a), *cases_of(b))}
        if not cases_of(a) or not cases_of(b):
            raise KindMismatch
        a, b = (convert(term, finite_kind(*values.values()).sort) for term in (a, b))
    return a if a.eq(b) else z3.If(condition, a, b)
