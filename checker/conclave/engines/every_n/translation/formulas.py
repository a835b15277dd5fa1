"""Traverses and tests Z3 formulas."""

from collections.abc import Iterator, Mapping
from functools import lru_cache

import z3

from conclave.engines.every_n.translation.signature import ScalarKind, Term
from conclave.engines.every_n.translation.term_views import subviews, view_of
from conclave.engines.smt.connectives import and_
from conclave.engines.smt.solvers import check

HAVOC_PREFIX = "any!"
"""Name prefix of havoc values: constants and functions that the formulas leave unconstrained."""

DETERMINED_PREFIX = f"{HAVOC_PREFIX}told!"
"""Name prefix of havoc values for which the guard leaves only one value, or only equivalent ones."""


def is_havoc(term: Term) -> bool:
    return view_of(term).name.startswith(HAVOC_PREFIX)


def with_sizes(term: Term, sizes: Mapping[Term, int]) -> Term:
    """Simplify a bound of a type in the instance that has ``sizes``."""
    return z3.simplify(z3.substitute(term, *((name, z3.IntVal(size)) for name, size in sizes.items())))


def range_of(kind: ScalarKind, sizes: Mapping[Term, int]) -> range:
    return range(with_sizes(kind.low, sizes).as_long(), with_sizes(kind.high, sizes).as_long())


def subterms(formula: Term, is_deep: bool = True) -> Iterator[Term]:
    """Yield each subterm once, in post-order. ``is_deep`` enters quantifiers, whose variables are de Bruijn indices."""
    return (view.term for view in subviews(formula, is_deep))


@lru_cache(maxsize=4096)
def symbols_in(formula: Term) -> frozenset[str]:
    return frozenset(view.name for view in subviews(formula) if view.operator is not None)


def is_unsat(rlimit: int, *formulas: Term) -> bool:
    """Return whether Z3 refutes ``formulas`` within the resource limit."""
    solver = z3.SimpleSolver()
    solver.set("rlimit", rlimit)
    solver.add(and_(*formulas))
    return bool(check(solver) == z3.unsat)


def conjuncts(formula: Term) -> Iterator[Term]:
    if not z3.is_and(formula):
        yield formula
        return
    for part in formula.children():
        yield from conjuncts(part)


def open_quantifier(quantifier: Term) -> tuple[list[Term], Term]:
    """Return the variables of a quantifier as constants, and its body over these constants."""
    names = [z3.Const(quantifier.var_name(k), quantifier.var_sort(k)) for k in range(quantifier.num_vars())]
    return names, z3.substitute_vars(quantifier.body(), *reversed(names))


def has_quantifier(formula: Term) -> bool:
    return view_of(formula).has_quantifier


def outermost_quantifiers(formula: Term) -> list[Term]:
    quantifiers: dict[int, Term] = {}
    stack = [formula]
    while stack:
        term = stack.pop()
        if z3.is_quantifier(term):
            quantifiers[term.get_id()] = term
        elif has_quantifier(term):
            stack += term.children()
    return list(quantifiers.values())
