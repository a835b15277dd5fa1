"""Symbolic dicts, and the dict methods of declared maps.

A dict that a rule builds is an ``Aggregate`` of key-value pairs, each with a presence condition. Keys may depend on
the state, so a lookup compares its key with every entry. A store updates each entry that may match, and appends one
that is present only if none does. Thus the present keys stay distinct and in insertion order.

A declared map has a value for every key of its domain, so ``map_entry`` selects by index instead.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from conclave.language.data import types
from conclave.semantics.compiler import parts
from conclave.semantics.compiler.comparison import equal, matches_of, to_map_key
from conclave.semantics.compiler.conversion import SORT_REMEDY, ConversionError, convert, singleton
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import Visitor, WantsMore, reject_map, to_list, visit
from conclave.semantics.compiler.kinds import describe, has_type, is_dict, is_mapping, is_none, is_sequence
from conclave.semantics.compiler.lists import constant_key
from conclave.semantics.compiler.sequences import select_entries, sliced
from conclave.semantics.compiler.special_methods import (
    AS_KEY,
    SEQUENCE,
    as_builtin,
    require_consistent_hash,
    require_hashable,
)
from conclave.semantics.compiler.symbolic_values import (
    DICT,
    NONE,
    NOTHING,
    Aggregate,
    Box,
    Cases,
    Opaque,
    Place,
    Static,
    Stream,
    Value,
)
from conclave.semantics.compiler.typed_values import integer, scalar_index, unwrap
from conclave.semantics.frontend.core import Builtin, Node
from conclave.semantics.transitions.expr import Expr


def _key_matches(evaluator: Evaluator, table: Aggregate, key: Any, node: Node) -> list[Expr]:
    require_hashable(evaluator, key, AS_KEY, node)
    require_consistent_hash(evaluator, [key, *(pair.items[0] for pair in table.items)], node)
    return matches_of(evaluator, key, table.keys(evaluator.terms), node)


def _select_value(evaluator: Evaluator, table: Aggregate, matches: list[Expr], otherwise: Any) -> Any:
    for hit, pair in zip(reversed(matches), reversed(table.items), strict=True):
        if hit is not evaluator.terms.false:
            otherwise = evaluator.choose(hit, pair.items[1], otherwise)
    return otherwise


def _load_table(evaluator: Evaluator, base: Any, key: Any) -> Aggregate:
    table: Aggregate = evaluator.context.load_box(base, constant_key(key)) if isinstance(base, Box) else base
    return table


def look_up(evaluator: Evaluator, base: Any, key: Any, node: Node) -> Any:
    """Evaluate ``base[key]``, including ``defaultdict`` and ``Counter``."""
    table = _load_table(evaluator, base, key)
    if table.missing is not None:
        present = evaluator.terms.or_(*_key_matches(evaluator, table, key, node))
        fresh = evaluator.apply_under(evaluator.terms.not_(present), table.missing, [], node)
        return _setdefault(evaluator, base, node, key, fresh)

    matches = _key_matches(evaluator, table, key, node)
    if table.cls is Counter:
        return _select_value(evaluator, table, matches, integer(evaluator.terms.int(0)))
    evaluator.check(evaluator.terms.or_(*matches), "the dict has no such key", node)
    return _select_value(evaluator, table, matches, NOTHING)


def with_entry(evaluator: Evaluator, table: Aggregate, key: Any, value: Any, present: Expr, node: Node) -> Aggregate:
    """Return the dict with ``key`` set to ``value`` if ``present`` holds. Existing keys keep their order."""
    terms = evaluator.terms
    matches = _key_matches(evaluator, table, key, node)
    key = evaluator.snapshot(key, node)

    # Which key matches may depend on the state, so each entry may get the value, and a new entry may be added.
    entries = [
        (Aggregate((pair.items[0], evaluator.choose(terms.and_(present, hit), value, pair.items[1]))), is_in)
        for (pair, is_in), hit in zip(table.entries(terms), matches, strict=True)
    ]
    is_new = terms.and_(present, terms.not_(terms.or_(*matches)))
    return table.with_entries([*entries, (Aggregate((key, value)), is_new)])


def assign(evaluator: Evaluator, base: Any, key: Any, value: Any, node: Node) -> None:
    """Execute ``base[key] = value``. A key added in a loop over a set makes the dict's order unknown."""
    box = evaluator.lvalue(base, node)
    assert isinstance(box, Box)
    old = _load_table(evaluator, box, key)
    new = with_entry(evaluator, old, key, value, evaluator.terms.true, node)
    if len(new.items) > len(old.items) and evaluator.context.recorder.is_shared(box):
        new = replace(new, is_ordered=False)
    evaluator.store_item(box, new, constant_key(key))


def _as_dict(evaluator: Evaluator, source: Any, node: Node) -> Any:
    is_constant = type(source) is Opaque and hasattr(source.value, "keys")
    if not is_constant:
        return source
    return as_builtin(evaluator, source, [*SEQUENCE, "keys", "items"], node)


def with_pairs(evaluator: Evaluator, source: Any, node: Node, table: Aggregate = DICT) -> Aggregate:
    """Return ``table`` updated from a dict, a map, or a collection of pairs."""
    if type(evaluator.peek(source)) is Cases:
        merged = evaluator.map_objects(source, lambda case: with_pairs(evaluator, case, node, table), node)
        return table if merged is NOTHING else merged

    source = _as_dict(evaluator, source, node)
    if is_mapping(evaluator.peek(source)):
        source = _items(evaluator, source, node)
    pairs = to_list(evaluator, source, node)

    keys = []
    for pair, present in pairs.entries(evaluator.terms):
        key_value = evaluator.rvalue(as_builtin(evaluator, pair, ["__iter__"], node), node)
        is_pair = type(key_value) is Aggregate and is_sequence(key_value) and len(key_value.items) == 2
        if not is_pair or key_value.presence:
            raise node.refuse(f"a dict of {describe(key_value)}", "give it pairs: (key, value)")
        key, value = key_value.items
        table = with_entry(evaluator, table, key, value, present, node)
        keys.append(key)

    if pairs.is_ordered:
        return table
    if any(equal(evaluator, a, b, node).high for k, a in enumerate(keys) for b in keys[:k]):
        raise node.refuse(f"in {node.text}, the order of a set decides which value a key gets", SORT_REMEDY)
    return replace(table, is_ordered=False)


def require_mapping(evaluator: Evaluator, source: Any, node: Node) -> Any:
    """Reject ``**source`` if Python would."""
    content = evaluator.peek(_as_dict(evaluator, source, node))
    if not is_dict(content) and not has_type(content, (types.MapType, types.OptionalType)):
        raise node.would_raise(f"** before {describe(content)}", "make a dict of it: dict(...)")
    return NONE


def make_counter(evaluator: Evaluator, collection: Any, node: Builtin) -> Any:
    terms = evaluator.terms
    table = replace(DICT, cls=Counter)
    if is_none(collection):  # the default of the parameter
        return table
    if has_type(collection, types.OptionalType):
        inner, present = unwrap(terms, evaluator.rvalue(collection, node))
        counted = evaluator.eval_under(present, partial(make_counter, evaluator, inner, node))
        return evaluator.choose(present, counted, table)
    if is_dict(evaluator.peek(_as_dict(evaluator, collection, node))):
        return with_pairs(evaluator, collection, node, table)

    reject_map(collection, node.arguments[0])
    elements = to_list(evaluator, collection, node)
    for item, present in elements.entries(terms):
        count = terms.add(evaluator.number(look_up(evaluator, table, item, node), node), terms.int(1))
        table = with_entry(evaluator, table, item, integer(count), present, node)
    return table if elements.is_ordered else replace(table, is_ordered=False)


def map_entry(evaluator: Evaluator, base: Any, key: Any, node: Node) -> Any:
    """Return the element of a map at ``key``. A key outside the domain is a model error."""
    map_type: types.MapType = base.type
    domain = map_type.domain
    if type(base) is Place and type(key) is Value and type(key.type) is types.IntType and key.leaves[0].is_const:
        k = map_type.int_key_indices.get(key.leaves[0].data) if type(domain) is types.IntType else None
        if k is not None:  # fast path
            return parts.constant_element(evaluator, base, k)

    def require(holds: Expr, problem: str) -> None:
        evaluator.check(holds, f"{problem}, the domain of the map", node)

    try:
        converted = convert(evaluator.terms, evaluator.rvalue(key, node), domain, require)
    except ConversionError as problem:
        raise node.refuse(str(problem), f"keys of this map are of {domain}") from None
    return parts.entry(evaluator, base, scalar_index(evaluator.terms, domain, converted.leaf), node)


def _view(pick: Callable[[Any, Any], Any]) -> Callable[..., Stream]:
    """Return the method ``values`` or ``items``. Its view reads each entry only when a loop reaches it."""

    def method(evaluator: Evaluator, receiver: Any, node: Node) -> Stream:
        terms = evaluator.terms
        base = evaluator.to_object(receiver, node)

        def visit_map(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
            map_type = base.type
            for k, key in enumerate(map_type.keys):
                if wants_more is None or wants_more() is not terms.false:
                    value = evaluator.to_object(parts.entry(evaluator, base, terms.int(k), node), node)
                    on_item(pick(singleton(terms, map_type.domain, key), value), terms.true)
            return True

        def visit_dict(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
            def entry(key: Any, present: Expr) -> None:
                table = evaluator.rvalue(base, node)
                candidates = [pair.items[1] for pair in table.items if pair.items[0] is key] if is_dict(table) else []
                if len(candidates) != 1:
                    candidates = [evaluator.eval_under(present, lambda: _get_any(evaluator, base, key, node))]
                on_item(pick(key, candidates[0]), present)

            return visit(evaluator, base, node, entry, wants_more)

        if has_type(base, types.MapType):
            return Stream(visit_map, is_view=True)
        return Stream(visit_dict, evaluator.peek(base).is_ordered, is_view=True)

    return method


def _get_any(evaluator: Evaluator, base: Any, key: Any, node: Node) -> Any:
    return evaluator.map_objects(base, lambda case: _get(evaluator, case, node, key, NOTHING), node)


_items = _view(lambda key, value: Aggregate((key, value)))


def _keys(evaluator: Evaluator, receiver: Any, node: Node) -> Stream:
    base = Static(receiver.type.domain) if has_type(receiver, types.MapType) else receiver

    def produce(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
        return visit(evaluator, base, node, on_item, wants_more)

    return Stream(produce, getattr(evaluator.peek(base), "is_ordered", True), is_view=True)


def _get(evaluator: Evaluator, receiver: Any, node: Node, key: Any, default: Any = NONE, /) -> Any:
    if not has_type(receiver, types.MapType):
        table = _load_table(evaluator, receiver, key)
        return _select_value(evaluator, table, _key_matches(evaluator, table, key, node), default)

    converted, fits = to_map_key(evaluator, receiver.type.domain, key, node)
    if converted is None:
        return default
    value = parts.entry(evaluator, receiver, scalar_index(evaluator.terms, receiver.type.domain, converted.leaf), node)
    return evaluator.choose(fits, evaluator.to_object(value, node), default)


def _setdefault(evaluator: Evaluator, receiver: Any, node: Node, key: Any, default: Any = NONE, /) -> Any:
    value = _get(evaluator, receiver, node, key, default)
    assign(evaluator, receiver, key, value, node)
    return value


def pop(evaluator: Evaluator, receiver: Any, node: Node, key: Any, default: Any = None, /) -> Any:
    terms = evaluator.terms
    box = evaluator.lvalue(receiver, node)
    table = evaluator.rvalue(receiver, node)
    matches = _key_matches(evaluator, table, key, node)
    if default is None:
        evaluator.check(terms.or_(*matches), "the dict has no such key", node)
    evaluator.write(box, table.with_entries(select_entries(terms, table.entries(terms), matches, False)), node)
    return _select_value(evaluator, table, matches, NOTHING if default is None else default)


def _update_from(evaluator: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    target = evaluator.lvalue(receiver, node)
    if isinstance(target, Box):
        if evaluator.peek(target).cls is Counter:
            raise node.refuse("update on a Counter", "count in a loop: counts[key] += 1")
        if type(other) is Aggregate and len(other.items) == 1 and other.presence is None:
            key, value = with_pairs(evaluator, other, node).items[0].items
            assign(evaluator, target, key, value, node)  # keeps the entries in place for a loop over the dict
        else:
            evaluator.write(target, with_pairs(evaluator, other, node, evaluator.rvalue(target, node)), node)
        return NONE

    def store(key: Any, value: Any) -> None:
        evaluator.write(map_entry(evaluator, target, key, node), value, node, in_place=False)

    for pair, present in with_pairs(evaluator, other, node).entries(evaluator.terms):
        evaluator.eval_under(present, partial(store, *pair.items))
    return NONE


def _update(evaluator: Evaluator, receiver: Any, node: Node, other: Any = None, /, **keywords: Any) -> Any:
    if other is not None:
        _update_from(evaluator, receiver, node, other)
    for name, value in keywords.items():
        _update_from(evaluator, receiver, node, Aggregate((Aggregate((Static(name), value)),)))
    return NONE


def _most_common(evaluator: Evaluator, receiver: Any, node: Node, n: Any = None) -> Any:
    from conclave.semantics.compiler.sorting import sort_elements

    pairs = to_list(evaluator, _items(evaluator, receiver, node), node)
    ranked = sort_elements(evaluator, pairs, lambda pair: pair.items[1], evaluator.terms.true, node)
    if n is None or is_none(n):
        return evaluator.box(ranked)

    # A negative count selects nothing, whereas a slice would count it from the end.
    limit = evaluator.number(n, node)
    zero = evaluator.terms.int(0)
    stop = evaluator.terms.ite(evaluator.terms.lt(limit, zero), zero, limit)
    return evaluator.box(sliced(evaluator, ranked, (None, stop, 1), node))


MAP_METHODS: dict[str, Callable[..., Any]] = {
    "keys": _keys,
    "values": _view(lambda key, value: value),
    "items": _items,
    "get": _get,
    "update": _update,
}

METHODS: dict[str, Callable[..., Any]] = MAP_METHODS | {"setdefault": _setdefault, "pop": pop, "clear": Evaluator.clear}
COUNTER_METHODS: dict[str, Callable[..., Any]] = METHODS | {"most_common": _most_common}
