"""Translates the functions of ``language/quorums.py`` that predicates call."""

from collections.abc import Sequence
from itertools import permutations, product
from math import isqrt
from typing import Any

from conclave.language import quorums
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.symbolic_values import SelfReference
from conclave.semantics.compiler.typed_values import truth
from conclave.semantics.frontend.core import Node
from conclave.semantics.frontend.names import foreign_call
from conclave.semantics.transitions.expr import Expr


def call(evaluator: Evaluator, function: Any, arguments: Sequence[Any], node: Node) -> Any:
    model: Any = evaluator.model
    if function is quorums.needs_of_leader:
        return evaluator.from_python(function(model), node)
    if function is quorums.can_elect_among:
        return truth(_can_elect_among(evaluator, arguments[1], node))
    if function is quorums.is_stalled:
        return truth(_is_stalled(evaluator, *(evaluator.number(end, node) for end in arguments[1:])))
    raise foreign_call(function, function.__name__, node, model)


def _is_stalled(evaluator: Evaluator, source: Expr, target: Expr) -> Expr:
    terms = evaluator.terms
    context = evaluator.context
    stalls = []
    for i, j in product(range(source.low, source.high + 1), range(target.low, target.high + 1)):
        is_link = terms.and_(terms.eq(source, terms.int(i)), terms.eq(target, terms.int(j)))
        for name, (row, column) in quorums.stall_places(evaluator.model, i, j):
            cells = context.cells.places[name].rows[0]
            stalls.append(terms.and_(is_link, terms.truth(context.current(cells[row * isqrt(len(cells)) + column]))))
    return terms.or_(*stalls)


def _can_elect_among(evaluator: Evaluator, members: Any, node: Node) -> Expr:
    """Call ``can_elect`` in a state in which only some nodes are up and linked."""
    terms = evaluator.terms
    context = evaluator.context
    places = context.cells.places
    is_member = [evaluator.truth(flag, node) for flag in evaluator.rvalue(members, node).items]

    supposed = Context(context.cells, writable=False)
    supposed.usage.assumed = context.usage.assumed
    supposed.changes = context.changes | dict(zip(places["alive"].rows[0], is_member, strict=False))
    for name in quorums.LOST_LINKS:
        cells = places[name].rows[0]
        width = isqrt(len(cells))  # programs also have links to their servers
        for i, j in permutations(range(len(is_member)), 2):
            cell = cells[i * width + j]
            supposed.changes[cell] = terms.or_(
                context.current(cell), terms.not_(terms.and_(is_member[i], is_member[j]))
            )

    inner = evaluator.with_context(supposed)
    model: Any = evaluator.model
    result = inner.truth(inner.call(type(model).can_elect, [SelfReference()], {}, node.position), node)

    # A memoized caller has to depend on the real values of these cells.
    for cell in supposed.usage.reads:
        context.current(cell)
    for check in supposed.result.checks:
        context.check(check.holds, check.problem, check.position, check.path, check.is_assertion)
    return result
