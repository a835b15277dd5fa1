"""Lists of unknown length that are not ascending: reversed ones, and those that are joined with ``+``."""

from dataclasses import replace
from operator import neg
from typing import Any

import z3

from conclave.engines.every_n.translation.records import SetLiteral
from conclave.engines.every_n.translation.signature import N, Term, as_term
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import Image, ListValue, SymbolicCollection, Untranslatable

_REMEDY = "filter self.Node with one comprehension, and choose with min or max"


def reverse(items: Any) -> Any:
    if isinstance(items, tuple) and not isinstance(items, SetLiteral):
        return items[::-1]
    if isinstance(items, Image) and not items.is_set and len(items.pieces) == 1:
        ((source, value),) = items.pieces
        return Image([(reverse(source), value)], is_set=False)
    if isinstance(items, SymbolicCollection) and (sorting := items.sorting) is not None:
        among_ties = sorting.position
        backward = None if among_ties is None else lambda item: -among_ties(item)
        return replace(items, sorting=replace(sorting, is_reversed=not sorting.is_reversed, position=backward))
    if not isinstance(items, SymbolicCollection) or (position := items.position) is None:
        raise Untranslatable("of a collection whose order a proof does not know", _REMEDY)
    return replace(items, is_in_order=False, order=neg if items.is_in_order else lambda item: -position(item))


def joined(ctx: TranslatorState, first: Any, second: Any) -> SymbolicCollection:
    """Translate ``first + second``, for ascending or descending lists of nodes that have none in common."""
    nodes = ctx.vocabulary.node_kind
    a = _as_list(ctx, first)
    b = _as_list(ctx, second)
    node = ctx.fresh("x", replace(nodes, low=None, high=None))
    is_node = z3.And(nodes.contains(node), node >= 0, node < N)
    if not ctx.is_valid(z3.Implies(z3.Or(a.contains(node), b.contains(node)), is_node)):
        raise Untranslatable("whose elements may be no nodes", _REMEDY)
    if not ctx.is_valid(z3.Not(z3.And(a.contains(node), b.contains(node)))):
        raise Untranslatable("of lists that may have a common element", _REMEDY)

    def order(item: Term) -> Term:
        in_a, in_b = (item if part.is_in_order else -item for part in (a, b))
        return z3.If(a.contains(item), in_a, in_b + 2 * N)

    is_list = a.is_list or b.is_list or isinstance(first, ListValue) or isinstance(second, ListValue)
    return SymbolicCollection(nodes, lambda x: z3.Or(a.contains(x), b.contains(x)), order=order, is_list=is_list)


def _as_list(ctx: TranslatorState, value: Any) -> SymbolicCollection:
    if isinstance(value, ListValue) and len(value) == 1 and (type(value[0]) is int or z3.is_int(value[0])):
        return SymbolicCollection(ctx.vocabulary.node_kind, lambda item: item == as_term(value[0]), is_in_order=True)
    if isinstance(value, SymbolicCollection) and not value.may_repeat and (value.is_in_order or value.order is neg):
        return value
    raise Untranslatable("of other lists than ascending or descending ones", _REMEDY)
