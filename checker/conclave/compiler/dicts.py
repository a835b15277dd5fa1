"""Dicts, and maps as dicts."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from conclave.compiler import parts
from conclave.compiler.comparison import equal, hits, key_in
from conclave.compiler.conversion import SORT_IT, Conversion, convert, single
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.hashing import AS_KEY, demand_hashable, demand_one_hash
from conclave.compiler.iteration import GoingOn, Visit, demand_no_map, listed, visit
from conclave.compiler.lists import part_asked
from conclave.compiler.sequences import sliced
from conclave.compiler.sorting import in_order
from conclave.compiler.special_methods import SEQUENCE, ordinary
from conclave.compiler.symbolic_values import (
    DICT,
    NONE,
    NOTHING,
    Box,
    Cases,
    Display,
    Opaque,
    Place,
    Static,
    Stream,
    Value,
    describe,
    integer,
    is_dict,
    is_none,
    is_of,
    is_sequence,
    scalar_index,
)
from conclave.frontend.core import Builtin, Node
from conclave.language import types


def _hits(run: Evaluator, table: Display, key: Any, node: Node) -> list[Expr]:
    demand_hashable(run, key, AS_KEY, node)
    demand_one_hash(run, [key, *(pair.items[0] for pair in table.items)], node)
    return hits(run, key, [(pair.items[0], there) for pair, there in table.entries(run.terms)], node)


def _found(run: Evaluator, table: Display, found: list[Expr], otherwise: Any) -> Any:
    for hit, pair in zip(reversed(found), reversed(table.items), strict=True):
        otherwise = otherwise if hit is run.terms.false else run.choose(hit, pair.items[1], otherwise)
    return otherwise


def _table(run: Evaluator, base: Any, key: Any) -> Display:
    table: Display = run.context.inside_of(base, part_asked(key)) if isinstance(base, Box) else base
    return table


def look_up(run: Evaluator, base: Any, key: Any, node: Node) -> Any:
    """``base[key]``."""
    table = _table(run, base, key)
    if table.missing is not None:
        is_there = run.terms.or_(*_hits(run, table, key, node))
        fresh = run.where(run.terms.not_(is_there), lambda: run.held(run.apply(table.missing, [], {}, node), node))
        return _setdefault(run, base, node, key, fresh)
    found = _hits(run, table, key, node)
    if table.cls is Counter:
        return _found(run, table, found, integer(run.terms.int(0)))
    run.check(run.terms.or_(*found), "the dict has no such key", node)
    return _found(run, table, found, NOTHING)


def with_entry(run: Evaluator, table: Display, key: Any, value: Any, there: Expr, node: Node) -> Display:
    """A dict that has a value for a key where a condition holds. The pairs that it had keep their places."""
    terms, found = run.terms, _hits(run, table, key, node)
    key = run.frozen(key, node)
    entries = [
        (Display((pair.items[0], run.choose(terms.and_(there, hit), value, pair.items[1]))), is_in)
        for (pair, is_in), hit in zip(table.entries(terms), found, strict=True)
    ]
    is_new = terms.and_(there, terms.not_(terms.or_(*found)))
    return table.holding([*entries, (Display((key, value)), is_new)])


def assign(run: Evaluator, base: Any, key: Any, value: Any, node: Node) -> None:
    """``base[key] = value``. In a loop over a set, new keys leave a dict without order."""
    box = run.changeable(base, node)
    assert isinstance(box, Box)
    old = _table(run, box, key)
    new = with_entry(run, old, key, value, run.terms.true, node)
    if len(new.items) > len(old.items) and run.context.is_shared(box):
        new = replace(new, is_ordered=False)
    run.assign_inside(box, new, part_asked(key))


def is_mapping(value: Any) -> bool:
    """Whether something is a dict or a map."""
    return is_dict(value) or is_of(value, types.MapType)


def _as_dict(run: Evaluator, source: Any, node: Node) -> Any:
    is_constant = type(source) is Opaque and hasattr(source.value, "keys")
    return ordinary(run, source, [*SEQUENCE, "keys", "items"], node) if is_constant else source


def of_pairs(run: Evaluator, source: Any, node: Node, table: Display = DICT) -> Display:
    """A dict with the entries of another, of a map, or of a collection of pairs added."""
    if type(run.peek(source)) is Cases:
        merged = run.each_object(source, lambda case: of_pairs(run, case, node, table), node)
        return table if merged is NOTHING else merged
    source = _as_dict(run, source, node)
    pairs = listed(run, _items(run, source, node) if is_mapping(run.peek(source)) else source, node)
    keys = []
    for pair, there in pairs.entries(run.terms):
        both = run.rvalue(ordinary(run, pair, ["__iter__"], node), node)
        if not isinstance(both, Display) or not is_sequence(both) or len(both.items) != 2 or both.there:
            raise run.refuse(f"a dict of {describe(both)}", "give it pairs: (key, value)", node)
        table = with_entry(run, table, *both.items, there, node)
        keys.append(both.items[0])
    if not pairs.is_ordered and any(equal(run, a, b, node).high for k, a in enumerate(keys) for b in keys[:k]):
        raise run.refuse(f"in {node.text}, the order of a set decides which value a key gets", SORT_IT, node)
    return table if pairs.is_ordered else replace(table, is_ordered=False)


def demand_mapping(run: Evaluator, source: Any, node: Node) -> Any:
    """Fail where Python does with ``**source``."""
    content = run.peek(_as_dict(run, source, node))
    if not is_dict(content) and not is_of(content, (types.MapType, types.OptionalType)):
        raise run.fails(f"** before {describe(content)}", "make a dict of it: dict(...)", node)
    return NONE


def counted(run: Evaluator, collection: Any, node: Builtin) -> Display:
    """``Counter(collection)``."""
    terms, table = run.terms, replace(DICT, cls=Counter)
    if is_dict(run.peek(_as_dict(run, collection, node))):
        return of_pairs(run, collection, node, table)
    demand_no_map(run, collection, node.arguments[0])
    elements = listed(run, collection, node)
    for item, there in elements.entries(terms):
        more = terms.add(run.number(look_up(run, table, item, node), node), terms.int(1))
        table = with_entry(run, table, item, integer(more), there, node)
    return table if elements.is_ordered else replace(table, is_ordered=False)


def map_entry(run: Evaluator, base: Any, key: Any, node: Node) -> Any:
    """The element of a map."""
    of: types.MapType = base.type
    domain = of.domain
    if type(base) is Place and type(key) is Value and type(key.type) is types.IntType and key.leaves[0].is_const:
        k = of.places.get(key.leaves[0].data) if type(domain) is types.IntType else None
        if k is not None:  # as most are
            return parts.known_element(run, base, k)

    def demand(holds: Expr, problem: str) -> None:
        run.check(holds, f"{problem}, the domain of the map", node)

    try:
        got = convert(run.terms, run.rvalue(key, node), domain, demand)
    except Conversion as problem:
        raise run.refuse(str(problem), f"keys of this map are of {domain}", node) from None
    return parts.entry(run, base, scalar_index(run.terms, domain, got.leaf), node)


def _view(pick: Callable[[Any, Any], Any]) -> Callable[..., Stream]:
    """Keys, values or items. Each entry is read when a loop gets to it."""

    def method(run: Evaluator, receiver: Any, node: Node) -> Stream:
        terms, base = run.terms, run.held(receiver, node)

        def of_map(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
            of = base.type
            for k, key in enumerate(of.keys):
                if going_on is None or going_on() is not terms.false:
                    value = run.held(parts.entry(run, base, terms.int(k), node), node)
                    note(pick(single(terms, of.domain, key), value), terms.true)
            return True

        def of_dict(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
            def entry(key: Any, there: Expr) -> None:
                table = run.rvalue(base, node)
                same = [pair.items[1] for pair in table.items if pair.items[0] is key] if is_dict(table) else []
                value = same[0] if len(same) == 1 else run.where(there, lambda: _get_any(run, base, key, node))
                note(pick(key, value), there)

            return visit(run, base, node, entry, going_on)

        if is_of(base, types.MapType):
            return Stream(of_map, is_view=True)
        return Stream(of_dict, run.peek(base).is_ordered, is_view=True)

    return method


def _get_any(run: Evaluator, base: Any, key: Any, node: Node) -> Any:
    return run.each_object(base, lambda one: _get(run, one, node, key, NOTHING), node)


_items = _view(lambda key, value: Display((key, value)))


def _keys(run: Evaluator, receiver: Any, node: Node) -> Stream:
    base = Static(receiver.type.domain) if is_of(receiver, types.MapType) else receiver

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        return visit(run, base, node, note, going_on)

    return Stream(produce, getattr(run.peek(base), "is_ordered", True), is_view=True)


def _get(run: Evaluator, receiver: Any, node: Node, key: Any, default: Any = NONE, /) -> Any:
    if not is_of(receiver, types.MapType):
        table = _table(run, receiver, key)
        return _found(run, table, _hits(run, table, key, node), default)
    got, fits = key_in(run, receiver.type.domain, key, node)
    if got is None:
        return default
    value = parts.entry(run, receiver, scalar_index(run.terms, receiver.type.domain, got.leaf), node)
    return run.choose(fits, run.held(value, node), default)


def _setdefault(run: Evaluator, receiver: Any, node: Node, key: Any, default: Any = NONE, /) -> Any:
    value = _get(run, receiver, node, key, default)
    assign(run, receiver, key, value, node)
    return value


def pop(run: Evaluator, receiver: Any, node: Node, key: Any, default: Any = None, /) -> Any:
    """``receiver.pop(key)``."""
    terms, box, table = run.terms, run.changeable(receiver, node), run.rvalue(receiver, node)
    found = _hits(run, table, key, node)
    if default is None:
        run.check(terms.or_(*found), "the dict has no such key", node)
    pairs = zip(table.entries(terms), found, strict=True)
    run.write(box, table.holding([(pair, terms.and_(there, terms.not_(hit))) for (pair, there), hit in pairs]), node)
    return _found(run, table, found, NOTHING if default is None else default)


def _update(run: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    target = run.changeable(receiver, node)
    if isinstance(target, Box):
        if run.peek(target).cls is Counter:
            raise run.refuse("update on a Counter", "count in a loop: counts[key] += 1", node)
        if type(other) is Display and len(other.items) == 1 and other.there is None:
            key, value = of_pairs(run, other, node).items[0].items
            assign(run, target, key, value, node)  # a loop over the dict can go on
        else:
            run.write(target, of_pairs(run, other, node, run.rvalue(target, node)), node)
        return NONE
    for pair, there in of_pairs(run, other, node).entries(run.terms):
        key, value = pair.items
        run.where(there, lambda: run.write(map_entry(run, target, key, node), value, node, in_place=False))  # noqa: B023
    return NONE


def _clear(run: Evaluator, receiver: Any, node: Node) -> Any:
    run.write(run.changeable(receiver, node), run.peek(receiver).holding([]), node)
    return NONE


def _most_common(run: Evaluator, receiver: Any, node: Node, count: Any = None, /) -> Any:
    pairs = listed(run, _items(run, receiver, node), node)
    ranked = in_order(run, pairs, lambda pair: pair.items[1], run.terms.true, node)
    if count is None or is_none(count):
        return run.box(ranked)
    most, zero = run.number(count, node), run.terms.int(0)
    return run.box(sliced(run, ranked, (None, run.terms.ite(run.terms.lt(most, zero), zero, most), 1), node))


OF_MAPS: dict[str, Callable[..., Any]] = {
    "keys": _keys,
    "values": _view(lambda key, value: value),
    "items": _items,
    "get": _get,
    "update": _update,
}

METHODS: dict[str, Callable[..., Any]] = OF_MAPS | {"setdefault": _setdefault, "pop": pop, "clear": _clear}
OF_COUNTERS: dict[str, Callable[..., Any]] = METHODS | {"most_common": _most_common}
