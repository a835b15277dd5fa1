"""Patterns (triggers) for quantifier instantiation by E-matching."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import z3

from conclave.every_n.translation.formulas import open_quantifier, subterms
from conclave.every_n.translation.signature import Term
from conclave.every_n.translation.writes import mentions


def with_patterns(formula: Term) -> Term:
    """Add patterns where solvers would find none, because some variables occur only under inner quantifiers.

    In "most nodes w have voted in b", b occurs only in votes. The pattern is then a vote in b, and the voter becomes an
    extra, unconstrained variable.
    """
    if not z3.is_quantifier(formula):
        parts = formula.children()
        rewritten = [with_patterns(part) if z3.is_bool(part) else part for part in parts]
        return formula if all(map(z3.eq, parts, rewritten)) else formula.decl()(*rewritten)
    if formula.num_patterns():
        return formula
    quantifier = z3.ForAll if formula.is_forall() else z3.Exists
    names, body = open_quantifier(formula)
    body = with_patterns(body)
    terms = list(_pattern_terms(body))
    outer = [term for term, inner_vars in terms if not inner_vars]
    pattern = _cover(names, outer) or _cover(names, [term for term, _ in terms])
    extra = {v.get_id(): v for term, inner in terms for v in inner if any(term.eq(part) for part in pattern)}
    if any(mentions(body, var) for var in extra.values()):
        return quantifier(names, body)  # another variable has this name
    patterns = [z3.MultiPattern(*pattern)] if extra else []
    return quantifier([*names, *extra.values()], body, patterns=patterns)


def has_short_pattern(formula: Term) -> bool:
    """Return whether a single term covers all quantified variables, which keeps instantiations few."""
    if not z3.is_quantifier(formula):
        return True
    names, body = open_quantifier(formula)
    return len(_cover(names, [term for term, _ in _pattern_terms(body)])) == 1


def _pattern_terms(formula: Term, inner_vars: tuple[Term, ...] = ()) -> Iterator[tuple[Term, tuple[Term, ...]]]:
    """Yield the candidate pattern terms, each with the variables of inner quantifiers that it mentions."""
    for term in subterms(formula):
        if z3.is_quantifier(term):
            names, body = open_quantifier(term)
            yield from _pattern_terms(body, (*inner_vars, *names))
        elif is_matchable(term) and term.num_args():
            yield term, tuple(var for var in inner_vars if mentions(term, var))


def is_matchable(term: Term) -> bool:
    """Return whether ``term`` can be a pattern: it has only functions and constants, and no arithmetic."""
    kinds = (z3.Z3_OP_UNINTERPRETED, z3.Z3_OP_DT_CONSTRUCTOR, z3.Z3_OP_ANUM, z3.Z3_OP_TRUE, z3.Z3_OP_FALSE)
    return all(z3.is_app(part) and part.decl().kind() in kinds for part in subterms(term))


def _cover(names: Sequence[Term], terms: Sequence[Term]) -> list[Term]:
    """Greedily choose terms that together mention all ``names``. The result is empty if that is impossible."""
    uncovered, cover = list(names), []
    while uncovered:
        covered = [[name for name in uncovered if mentions(term, name)] for term in terms]
        best = max(range(len(terms)), key=lambda k: len(covered[k]), default=-1)
        if best < 0 or not covered[best]:
            return []
        cover.append(terms[best])
        uncovered = [name for name in uncovered if not any(name.eq(var) for var in covered[best])]
    return cover
