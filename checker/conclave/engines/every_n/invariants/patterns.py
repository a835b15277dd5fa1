"""Makes formulas easier for solvers: patterns (triggers) for E-matching, and rewrites that preserve equivalence."""

from collections.abc import Iterator, Mapping, Sequence

import z3

from conclave.engines.every_n.translation.formulas import conjuncts, has_quantifier, open_quantifier, subterms
from conclave.engines.every_n.translation.majorities import majority_body
from conclave.engines.every_n.translation.signature import ScalarKind, Term
from conclave.engines.every_n.translation.term_views import subviews
from conclave.engines.every_n.translation.writes import mentions

MAX_EXPANDED_VALUES = 3
"""Quantifiers over integer types with at least two values and at most this many are expanded."""


def with_patterns(formula: Term) -> Term:
    """Add patterns where solvers would find none, because some variables occur only under inner quantifiers.

    In "most nodes w have voted in b", b occurs only in votes. The pattern is then a vote in b, and the voter becomes an
    extra, unconstrained variable.
    """
    if not has_quantifier(formula):
        return formula
    if not z3.is_quantifier(formula):
        parts = formula.children()
        rewritten = [with_patterns(part) if z3.is_bool(part) else part for part in parts]
        if all(map(z3.eq, parts, rewritten)):
            return formula
        return formula.decl()(*rewritten)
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
    return all(part.operator in kinds for part in subviews(term))


def _cover(names: Sequence[Term], terms: Sequence[Term]) -> list[Term]:
    """Greedily choose terms that together mention all ``names``. The result is empty if that is impossible."""
    uncovered = list(names)
    cover = []
    while uncovered:
        covered = [[name for name in uncovered if mentions(term, name)] for term in terms]
        best = max(range(len(terms)), key=lambda k: len(covered[k]), default=-1)
        if best < 0 or not covered[best]:
            return []
        cover.append(terms[best])
        uncovered = [name for name in uncovered if not any(name.eq(var) for var in covered[best])]
    return cover


def expand_small_quantifiers(formula: Term, kinds: Mapping[str, ScalarKind]) -> Term:
    """Expand the quantifiers over small types into cases, so that the solver need not instantiate them.

    The quantifiers must carry their own type guards, as those from ``any`` and ``all`` do.
    """
    if not has_quantifier(formula) or majority_body(formula) is not None:
        return formula
    if not z3.is_quantifier(formula):
        return formula.decl()(*(expand_small_quantifiers(part, kinds) for part in formula.children()))

    names, body = open_quantifier(formula)
    body = expand_small_quantifiers(body, kinds)
    remaining = []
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
    if len(values) <= MAX_EXPANDED_VALUES and all(map(z3.is_int_value, values)):
        return values
    return []


def split_equalities(formula: Term, is_condition: bool = False) -> Term:
    """Rewrite premises such as ``j == i + 1`` as two inequalities.

    Z3 would otherwise replace j by i + 1. Patterns cannot contain arithmetic, so it could no longer match j and would
    enumerate all integers.
    """
    if z3.is_quantifier(formula):
        if majority_body(formula) is not None:
            return formula
        names, body = open_quantifier(formula)
        quantifier = z3.ForAll if formula.is_forall() else z3.Exists
        return quantifier(names, split_equalities(body, is_condition))

    if z3.is_not(formula):
        return z3.Not(split_equalities(formula.arg(0), not is_condition))
    if z3.is_implies(formula):
        condition, rest = formula.children()
        return z3.Implies(split_equalities(condition, not is_condition), split_equalities(rest, is_condition))
    if z3.is_and(formula) or z3.is_or(formula):
        return formula.decl()(*(split_equalities(part, is_condition) for part in formula.children()))

    if is_condition and z3.is_eq(formula) and z3.is_int(formula.arg(0)):
        lhs, rhs = formula.children()
        if not (is_matchable(lhs) and is_matchable(rhs)):
            return z3.And(lhs <= rhs, lhs >= rhs)
    return formula
