"""Recognizes queue membership tests, so that they can be evaluated on all elements at once.

A test for a message in transit compiles to one disjunct per index k: *element k exists, and one of its fields equals
(or differs from) a value*. Together these disjuncts need only a few word operations.
"""

from dataclasses import dataclass

from conclave.transitions.expr import Expr, Op, Sort, Terms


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
    matches: dict[MembershipQuery, list[tuple[int, Expr]]] = {}
    rest = []
    for disjunct in disjunction.args:
        match = _match(disjunct)
        if match is None:
            rest.append(disjunct)
        else:
            query, index = match
            matches.setdefault(query, []).append((index, disjunct))

    queries = {}
    for query, members in matches.items():
        if len(members) > 1:
            queries[query] = [index for index, _ in members]
        else:
            rest.append(members[0][1])
    return queries, rest


def _match(disjunct: Expr) -> tuple[MembershipQuery, int] | None:
    """Return the query and the index that a disjunct tests, if it has that form."""
    if disjunct.op is not Op.AND or len(disjunct.args) != 2:
        return None

    # The operands of a conjunction and of an equation may be in either order.
    for exists, test in (disjunct.args, disjunct.args[::-1]):
        if not (exists.op is Op.LT and exists.args[0].is_const and exists.args[1].op is Op.LENGTH):
            continue
        queue = exists.args[1].args[0]
        index = exists.args[0].data

        equal = test.op is not Op.NOT
        comparison = test if equal else test.args[0]
        if comparison.op is not Op.EQ or comparison.args[0].kind is not Sort.INT:
            continue

        for field, value in (comparison.args, comparison.args[::-1]):
            query = _query_for(field, value, equal=equal, queue=queue, position=index)
            if query is not None:
                return query, index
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
