"""Where a solver looks for the values of a quantifier: it tries those for which all terms of a pattern are at hand."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import z3

from conclave.every_n.translation.changes import mentions
from conclave.every_n.translation.signature import Term, opened, within


def patterned(formula: Term) -> Term:
    """The formula with patterns where solvers find none, since only inner quantifiers speak of some variables.

    "Most nodes w have voted in b" tells b by votes. The pattern is a vote in b: the voter is one more variable, of
    which nothing is said.
    """
    if not z3.is_quantifier(formula):
        parts = formula.children()
        made = [patterned(part) if z3.is_bool(part) else part for part in parts]
        return formula if all(map(z3.eq, parts, made)) else formula.decl()(*made)
    if formula.num_patterns():
        return formula
    quantifier = z3.ForAll if formula.is_forall() else z3.Exists
    names, body = opened(formula)
    body = patterned(body)
    terms = list(_terms(body))
    outer = [term for term, others in terms if not others]
    pattern = _cover(names, outer) or _cover(names, [term for term, _ in terms])
    voters = {one.get_id(): one for term, others in terms for one in others if any(term.eq(part) for part in pattern)}
    if any(mentions(body, one) for one in voters.values()):
        return quantifier(names, body)  # another variable has this name
    patterns = [z3.MultiPattern(*pattern)] if voters else []
    return quantifier([*names, *voters.values()], body, patterns=patterns)


def has_short_pattern(formula: Term) -> bool:
    """Whether one term tells all variables of a formula: there are fewer cases than where it takes several."""
    if not z3.is_quantifier(formula):
        return True
    names, body = opened(formula)
    return len(_cover(names, [term for term, _ in _terms(body)])) == 1


def _terms(formula: Term, others: tuple[Term, ...] = ()) -> Iterator[tuple[Term, tuple[Term, ...]]]:
    """What a formula says of variables of the model, each with the variables of inner quantifiers around it."""
    for one in within(formula):
        if z3.is_quantifier(one):
            names, body = opened(one)
            yield from _terms(body, (*others, *names))
        elif is_plain(one) and one.num_args():
            yield one, tuple(other for other in others if mentions(one, other))


def is_plain(term: Term) -> bool:
    """Whether a solver can look for a term: it consists of functions and constants, without arithmetic."""
    kinds = (z3.Z3_OP_UNINTERPRETED, z3.Z3_OP_DT_CONSTRUCTOR, z3.Z3_OP_ANUM, z3.Z3_OP_TRUE, z3.Z3_OP_FALSE)
    return all(z3.is_app(one) and one.decl().kind() in kinds for one in within(term))


def _cover(names: Sequence[Term], terms: Sequence[Term]) -> list[Term]:
    """A few terms that speak of all variables; none if there are no such terms."""
    left, found = list(names), []
    while left:
        told = [[name for name in left if mentions(term, name)] for term in terms]
        best = max(range(len(terms)), key=lambda k: len(told[k]), default=-1)
        if best < 0 or not told[best]:
            return []
        found.append(terms[best])
        left = [name for name in left if not any(name.eq(one) for one in told[best])]
    return found
