"""Gives E-matching the terms that it lacks if a proof is about a node that only a lemma names, such as the highest."""

from itertools import product

import z3

from conclave.engines.every_n.translation.signature import INT_LIMIT, NIL, N, Term

MAX_CONSTANTS = 8


def with_ground_terms(query: Term) -> Term:
    """Return an equisatisfiable query that mentions each relation of two numbers at all pairs of its constants."""
    context = query.ctx
    skolemized = z3.Tactic("snf", context)(query).as_expr()
    terms = [term for term in _applications(skolemized) if term.decl().kind() == z3.Z3_OP_UNINTERPRETED]
    sizes = {str(name) for name in (N, NIL, INT_LIMIT)}
    constants = [term for term in terms if z3.is_int(term) and not term.num_args() and not _is_given(term, sizes)]

    mentions = []
    for function in {term.decl().name(): term.decl() for term in terms}.values():
        sorts = [function.domain(k) for k in range(function.arity())]
        if function.name().startswith("self.") and sorts.count(z3.IntSort(context)) == 2:
            is_mentioned = z3.Function("is mentioned", function.range(), z3.BoolSort(context))
            choices = [_values(sort, constants[:MAX_CONSTANTS]) for sort in sorts]
            mentions += [is_mentioned(function(*keys)) for keys in product(*choices)]
    return z3.And(skolemized, *mentions)


def _is_given(constant: Term, sizes: set[str]) -> bool:
    name = constant.decl().name()
    return name in sizes or name.startswith("self.")


def _applications(formula: Term) -> list[Term]:
    """Return the applications in a query. It has its own Z3 context, so the caches of ``term_views`` are avoided."""
    seen: dict[int, Term] = {}
    stack = [formula]
    while stack:
        term = stack.pop()
        if term.get_id() not in seen:
            seen[term.get_id()] = term
            stack += term.children()
    return [term for term in seen.values() if z3.is_app(term)]


def _values(sort: z3.SortRef, constants: list[Term]) -> list[Term]:
    if isinstance(sort, z3.DatatypeSortRef):
        return [sort.constructor(k)() for k in range(sort.num_constructors())]
    return constants if sort == z3.IntSort(sort.ctx) else []
