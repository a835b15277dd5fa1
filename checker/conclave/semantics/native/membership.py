"""Recognizes queue membership tests, so that they can be evaluated on all elements at once.

A test for a message in transit compiles to one disjunct per index k: *element k exists, and one of its fields equals
(or differs from) a value*, or passes one of several such tests. Together these disjuncts need only a few
word operations.
"""

from collections import Counter
from dataclasses import dataclass

from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms


@dataclass(frozen=True)
class MembershipQuery:
    """A test whether some element of ``queue`` has ``field + offset == value``, or ``!=`` if not ``equal``.

    The field is ``width`` bits of the element, starting at bit ``shift``.
    """

    queue: Expr
    shift: int
    width: int
    value: Expr
    offset: int
    equal: bool


def split_membership_queries(disjunction: Expr) -> tuple[dict[MembershipQuery, list[int]], list[Expr]]:
    """Split a disjunction into queries, each with the indices that it covers, and the remaining disjuncts.

    A query on a single index gains nothing and stays a plain disjunct.
    """
    matches = {disjunct: _match(disjunct) for disjunct in disjunction.args}
    uses = Counter(query for found in matches.values() for query, _ in found)

    queries: dict[MembershipQuery, list[int]] = {}
    rest = []
    for disjunct, found in matches.items():
        if found and all(uses[query] > 1 for query, _ in found):
            for query, index in found:
                queries.setdefault(query, []).append(index)
        else:
            rest.append(disjunct)
    return {query: sorted(set(indices)) for query, indices in queries.items()}, rest


def _match(disjunct: Expr) -> list[tuple[MembershipQuery, int]]:
    """Return the queries that a disjunct consists of, each with its index, or none if it has another form."""
    if disjunct.op is not Op.AND or len(disjunct.args) != 2:
        return []

    # The operands of a conjunction and of an equation may be in either order.
    for exists, test in (disjunct.args, disjunct.args[::-1]):
        if exists.op is Op.LT and exists.args[0].is_const and exists.args[1].op is Op.LENGTH:
            index = exists.args[0].data
            alternatives = test.args if test.op is Op.OR else (test,)
            queries = [_query_in(alternative, exists.args[1].args[0], index) for alternative in alternatives]
            found = [(query, index) for query in queries if query is not None]
            if len(found) == len(alternatives):
                return found
    return []


def _query_in(test: Expr, queue: Expr, position: int) -> MembershipQuery | None:
    """Return the query if ``test`` compares a field of the element at ``position``."""
    equal = test.op is not Op.NOT
    comparison = test if equal else test.args[0]
    if comparison.op is not Op.EQ or comparison.args[0].kind is not Sort.INT:
        return None

    for field, value in (comparison.args, comparison.args[::-1]):
        query = _query_for(field, value, equal=equal, queue=queue, position=position)
        if query is not None:
            return query
    return None


def _query_for(field: Expr, value: Expr, equal: bool, queue: Expr, position: int) -> MembershipQuery | None:
    """Return the query if ``field`` is a field of the element at ``position``."""

    offset = 0
    while field.op is Op.NARROW or (field.op is Op.ADD and field.args[1].is_const):
        if field.op is Op.ADD:
            offset += field.args[1].data
        field = field.args[0]

    bits, capacity = Terms.shape(queue)
    shift = 0
    width = bits
    if field.op is Op.EXTRACT:
        shift, width = field.data
        field = field.args[0]

    if field.op is not Op.ITEM or field.args[0] is not queue or shift + width > bits:
        return None
    index = field.args[1]
    if not (index.is_const and index.data == position and 0 <= position < capacity):
        return None
    return MembershipQuery(queue=queue, shift=shift, width=width, value=value, offset=offset, equal=equal)
