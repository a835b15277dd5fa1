"""Local dicts, which never change, and the methods that they share with a ``Map``.

A dict is not built. It is the collection of its keys, and a function that computes the value of a key.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

import z3

from conclave.engines.every_n.translation import variables
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.generators import Case, cases_of_reduction
from conclave.engines.every_n.translation.least import element_at
from conclave.engines.every_n.translation.operators import choose, equal, is_concrete, is_in, select, term
from conclave.engines.every_n.translation.signature import is_term
from conclave.engines.every_n.translation.symbolic_values import (
    DictValue,
    DictView,
    ForEach,
    Image,
    Place,
    SymbolicCollection,
    Untranslatable,
)
from conclave.engines.every_n.translation.writes import LoopVariable
from conclave.semantics.frontend import core

_BY_NODE = "make the nodes its keys: {j: ... for j in self.Node if ...}"


def dict_comprehension(ctx: Evaluator, node: core.Reduce) -> DictValue | ForEach:
    """Translate a comprehension, or ``dict(...)`` of pairs, of a dict or of a map."""
    if not isinstance(node.over, core.Generator):
        given = ctx.value(node.over)
        if isinstance(given, DictValue | Place):
            return variables.as_dict(ctx, given)
        node = replace(node, over=core.Constant(node.over.at, given))

    cases = cases_of_reduction(ctx, node)
    if not all(type(case.value) is tuple and len(case.value) == 2 for case in cases):
        raise Untranslatable("of something other than pairs", _BY_NODE)
    if not any(case.sources or case.conditions for case in cases):
        return listed_dict(ctx, [case.value for case in cases])
    if len(cases) > 1 or len(cases[0].variables) != 1:
        raise Untranslatable("which does not go through one collection", _BY_NODE)

    (case,) = cases
    (source,) = case.sources
    key, value = case.value
    items, lookup = replace(case, value=value).as_piece()
    if items.may_repeat or not (is_term(key) and is_term(source.element) and key.eq(source.element)):
        keys = Image([replace(case, value=key).as_piece()], is_set=True)
        return DictValue(keys, partial(_last_value, ctx, case))
    if ctx.is_declaration and items.is_whole and items.kind is ctx.vocabulary.node_kind:
        return ForEach(key, value, ctx.vocabulary.node_kind.low)
    return DictValue(replace(items, is_set=False, is_list=False), lookup)


def listed_dict(ctx: Evaluator, pairs: Sequence[tuple[Any, Any]]) -> DictValue:
    if not pairs or not all(is_concrete(key) for key, _ in pairs):
        raise Untranslatable("a dict that is empty or lists other keys than constants", _BY_NODE)
    entries = dict(pairs)

    def lookup(wanted: Any) -> Any:
        return select(ctx, [(term(equal(ctx, wanted, key)), value) for key, value in entries.items()])

    return DictValue(DictView(entries), lookup)


def _last_value(ctx: Evaluator, case: Case, wanted: Any) -> Any:
    """Look up a computed key, as in ``{self.rank[j]: j for j in ...}``. Of equal keys, the last one stays."""
    items, pair = case.as_piece()
    element, parts = ctx.fresh_value("x", items.kind)
    source = replace(case.sources[0], items=items, element=element, parts=parts, in_range=items.contains(element))
    key, value = pair(element)
    with ctx.for_each(LoopVariable(parts[0], source.in_range)):
        has_key = term(equal(ctx, key, wanted))
    return element_at(ctx, Image([Case((source,), (has_key,), value).as_piece()], is_set=False), -1)


def _entries(ctx: Evaluator, mapping: DictValue | Place, /, *, with_keys: bool) -> Image | DictView:
    table = variables.as_dict(ctx, mapping)

    def entry(key: Any) -> Any:
        return (key, table.lookup(key)) if with_keys else table.lookup(key)

    if isinstance(table.keys, DictView):
        return DictView(map(entry, table.keys))
    if not isinstance(table.keys, SymbolicCollection):
        raise Untranslatable("of a dict in which a key may be computed twice", _BY_NODE)
    return Image([(table.keys, entry)], is_set=False)


def _get(ctx: Evaluator, mapping: DictValue | Place, key: Any, default: Any = None, /) -> Any:
    table = variables.as_dict(ctx, mapping)
    has_key = z3.simplify(term(is_in(ctx, key, table.keys)))
    return choose(ctx, has_key, table.lookup(key), default)


DICT_METHODS: dict[str, Callable[..., Any]] = {
    "keys": lambda ctx, mapping, /: variables.as_dict(ctx, mapping).keys,
    "values": partial(_entries, with_keys=False),
    "items": partial(_entries, with_keys=True),
    "get": _get,
}

QUERIES = ("copy", *DICT_METHODS)
"""The methods of sets and maps that only read."""
