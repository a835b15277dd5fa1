"""Comparisons: equality, order, and ``in``."""

from __future__ import annotations

import math
import operator
from collections import Counter, OrderedDict
from enum import EnumMeta
from typing import Any

from conclave.compiler.conversion import Conversion, count_of, elements_of, has_bit, is_int_enum, places_of, set_type
from conclave.compiler.counters import compared, is_counter
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.hashing import AS_KEY, demand_hashable, demand_one_hash, sought
from conclave.compiler.sequences import dense
from conclave.compiler.special_methods import ORDER, classes_of, dispatch, ordinary
from conclave.compiler.symbolic_values import (
    NOTHING,
    Alias,
    Cases,
    Display,
    MadeSet,
    Opaque,
    Static,
    Value,
    describe,
    field_of,
    from_plain,
    integer,
    is_dict,
    is_none,
    is_of,
    is_sequence,
    is_set,
    is_set_display,
    opened,
    place_in_type,
    truth,
    unwrap,
)
from conclave.compiler.tabulation import is_fraction, possible_values, tabulated
from conclave.frontend.core import Node
from conclave.language import types
from conclave.language.data_types import ClassType, LiteralType, WideSetType

Entries = list[tuple[Any, Expr]]
"""Items, each with whether it is there."""


def compare(run: Evaluator, relation: str, a: Any, b: Any, node: Node) -> Expr:
    """The truth of a comparison other than ``in``."""
    if relation == "is":
        return _identical(run, a, b, node)
    if not (is_of(a, types.IntType) and is_of(b, types.IntType)):
        result = dispatch(run, relation, [a, b], node, lambda x, y: truth(compare(run, relation, x, y, node)))
        if result is not None:
            if result is not NOTHING and not is_of(result, types.BoolType):
                raise run.refuse(f"{node.text} gives {describe(result)}", "return a truth value from the method", node)
            return run.truth(result, node)
    if relation in ("==", "!="):
        return equal(run, a, b, node) if relation == "==" else run.terms.not_(equal(run, a, b, node))
    return _less(run, *((b, a) if relation[0] == ">" else (a, b)), len(relation) == 1, node)


def entries_of(run: Evaluator, value: Any) -> Entries:
    """The items of a display, or the elements of a set, bag or queue."""
    if isinstance(value, Display):
        return value.entries(run.terms)
    if not isinstance(value.type, types.SetType):
        run.context.look_inside(value)
    return elements_of(run.terms, value)


def _identical(run: Evaluator, a: Any, b: Any, node: Node) -> Expr:
    """``is``, for what Python has once each: None, truth values, members of enums, and classes."""
    if isinstance(a, Alias) and is_none(b):  # no change in place makes a difference to that
        a = run.aliases.shown(a, node)
    a, b = run.rvalue(a, node), run.rvalue(b, node)
    if isinstance(a, Cases) or isinstance(b, Cases):
        return run.holds_of(a, lambda x: run.holds_of(b, lambda y: _identical(run, x, y, node), node), node)
    if is_none(a) or is_none(b) or all(isinstance(one, Static) and isinstance(one.value, type) for one in (a, b)):
        return equal(run, a, b, node)
    of, other = (_bare(one) for one in (a, b))
    if isinstance(of, types.EnumType | types.BoolType) and of == other:
        return equal(run, a, b, node)
    if types.BoolType() in (of, other):
        return run.terms.false
    raise run.refuse("is between values", "write ==", node)


def _bare(value: Any) -> types.Type | None:
    """The type of a value, None aside."""
    of = value.type if isinstance(value, Value) else None
    return of.of if isinstance(of, types.OptionalType) else of


def is_string(value: Any) -> bool:
    """Whether a value is a string, if it is not None."""
    of = _bare(value)
    if isinstance(value, Static):
        return isinstance(value.value, str)
    return isinstance(of, LiteralType) or (isinstance(of, types.EnumType) and issubclass(of.of, str))


# Order.


def less(run: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr:
    """Whether ``a`` is less than ``b`` (or equal, unless ``strict``); sets are ordered by inclusion."""
    if type(a) is Cases or type(b) is Cases:
        return run.holds_of(a, lambda x: run.holds_of(b, lambda y: less(run, x, y, strict, node), node), node)
    return _less(run, ordinary(run, a, ORDER, node), ordinary(run, b, ORDER, node), strict, node)


def _less(run: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr:
    terms = run.terms
    a, b = run.whole(run.rvalue(a, node), node), run.whole(run.rvalue(b, node), node)
    if not (is_of(a, types.IntType) and is_of(b, types.IntType)):
        found = _less_other(run, a, b, strict, node)
        if found is not None:
            return found
    if is_counter(a) or is_counter(b):
        x, y = compared(run, a, b, node)
    else:
        x, y = run.number(a, node), run.number(b, node)
    return terms.lt(x, y) if strict else terms.le(x, y)


def _less_other(run: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr | None:
    """The same for all but whole numbers; None for those."""
    terms = run.terms
    if isinstance(a, Cases) or isinstance(b, Cases):
        return run.holds_of(a, lambda x: run.holds_of(b, lambda y: _less(run, x, y, strict, node), node), node)
    if is_set(a) and is_set(b):
        return included(run, a, b, strict, node)
    if is_fraction(a) != is_fraction(b):
        return _beside_fraction(run, a, b, strict, node)
    if is_fraction(a) or (is_string(a) and is_string(b)):
        return run.truth(tabulated(run, operator.lt if strict else operator.le, [a, b], node), node)
    a, b = (opened(terms, one) if is_of(one, ClassType) else one for one in (a, b))
    are_records = all(isinstance(one, Display) and one.kind == "record" for one in (a, b))
    if are_records and (a.cls is not b.cls or not a.cls.__dataclass_params__.order):
        raise run.fails(
            f"{describe(a)} and {describe(b)} have no order", "compare fields, or declare @dataclass(order=True)", node
        )
    if are_records or (is_sequence(a) and is_sequence(b)):
        if isinstance(a, Display) and isinstance(b, Display) and a.kind != b.kind:
            raise run.fails("a list and a tuple have no order", "make both tuples: tuple(...)", node)
        return _less_sequence(run, _in_order(run, a, node), _in_order(run, b, node), strict, node)
    if any(isinstance(of := _bare(one), types.EnumType) and not is_int_enum(of) for one in (a, b)):
        raise run.refuse("enum members have no order", "derive the enum from IntEnum, or compare their .value", node)
    return None


def _beside_fraction(run: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr:
    """A whole number compared with a float is compared with the nearest whole number that gives the same."""
    terms, is_left = run.terms, is_fraction(a)
    fraction, number = (a.value, run.number(b, node)) if is_left else (b.value, run.number(a, node))
    if not number.low <= fraction <= number.high:
        return terms.bool(fraction < number.low if is_left else number.high < fraction)
    whole = terms.int(math.floor(fraction) if is_left == strict else math.ceil(fraction))
    x, y = (whole, number) if is_left else (number, whole)
    return terms.lt(x, y) if strict else terms.le(x, y)


def _in_order(run: Evaluator, value: Any, node: Node) -> Entries:
    """The items of a sequence, place by place."""
    return dense(run, value, node) if isinstance(value, Display) else entries_of(run, value)


def _less_sequence(run: Evaluator, a: Entries, b: Entries, strict: bool, node: Node) -> Expr:
    """Python's order of sequences: the first elements that differ decide."""
    terms = run.terms
    found, alike = terms.false, terms.true
    for (x, here), (y, there) in zip(a, b, strict=False):
        same = terms.or_(terms.not_(terms.and_(here, there)), equal(run, x, y, node))
        decides = terms.and_(alike, terms.not_(same))
        if decides is not terms.false:
            below = run.under(decides, lambda x=x, y=y: less(run, x, y, True, node))  # type: ignore[misc]
            found = terms.or_(found, terms.and_(decides, below))
        alike = terms.and_(alike, same)
    at_end = (terms.lt if strict else terms.le)(count_of(terms, a), count_of(terms, b))
    return terms.or_(found, terms.and_(alike, at_end))


def as_masks(run: Evaluator, a: Any, b: Any, node: Node) -> tuple[Value, Value] | None:
    """Two sets as values of one type; None if one of them may have elements that this lacks."""
    try:
        of = set_type(run.terms, run.frozen(a, node), run.frozen(b, node))
    except Conversion:
        return None
    (x, fits_a), (y, fits_b) = run.fits(a, of, node), run.fits(b, of, node)
    return (x, y) if x is not None and y is not None and fits_a is fits_b is run.terms.true else None


def included(run: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr:
    """Whether one set is a subset of another."""
    terms, masks = run.terms, as_masks(run, a, b, node)
    if masks is None or isinstance(masks[0].type, WideSetType):
        below = terms.and_(
            *(terms.or_(terms.not_(there), contains(run, b, one, node)) for one, there in entries_of(run, a))
        )
        return terms.and_(below, terms.not_(included(run, b, a, False, node))) if strict else below
    x, y = (one.leaf for one in masks)
    below = terms.eq(terms.bitand(x, y), x)
    return terms.and_(below, terms.not_(terms.eq(x, y))) if strict else below


# Equality.

_PLAIN = (types.BoolType, types.IntType, types.EnumType)


def equal(run: Evaluator, a: Any, b: Any, node: Node) -> Expr:
    """Whether two values are equal, as Python has it."""
    terms = run.terms
    a, b = run.rvalue(a, node), run.rvalue(b, node)
    if type(a) is type(b) is Value and isinstance(a.type, _PLAIN) and (a.type is b.type or a.type == b.type):
        return terms.eq(a.leaves[0], b.leaves[0])  # as most are
    if isinstance(a, Cases) or isinstance(b, Cases):
        return run.holds_of(a, lambda x: run.holds_of(b, lambda y: equal(run, x, y, node), node), node)
    if is_none(a) or (isinstance(b, Value) and not isinstance(a, Value)):
        a, b = b, a
    if is_none(b):
        return terms.not_(unwrap(terms, a)[1]) if is_of(a, types.OptionalType) else terms.bool(is_none(a))
    for x, y in ((a, b), (b, a)):
        if is_of(x, types.OptionalType):
            inner, present = unwrap(terms, x)
            if is_of(y, types.OptionalType):
                other, also = unwrap(terms, y)
                same = equal(run, inner, other, node)
                return terms.or_(terms.and_(present, also, same), terms.and_(terms.not_(present), terms.not_(also)))
            return terms.and_(present, equal(run, inner, y, node))
    if type(a) is type(b) is Opaque and type(a.value) is type(b.value):
        return terms.bool(a.value is b.value or bool(a.value == b.value))  # as a list compares its elements
    if not (type(a) is type(b) is Value and a.type == b.type):  # the members of one enum are distinct
        a, b = (run.rvalue(ordinary(run, operand, ["__eq__"], node), node) for operand in (a, b))
    if type(a) is Opaque or type(b) is Opaque:
        return run.truth(tabulated(run, operator.eq, [a, b], node), node)
    if isinstance(b, Value) and not isinstance(a, Value):
        a, b = b, a
    if is_set(a) and is_set(b):
        masks = as_masks(run, a, b, node)
        if masks is None:
            return terms.and_(included(run, a, b, False, node), included(run, b, a, False, node))
        return _same_leaves(run, *masks)
    if isinstance(b, Value):
        return _equal_values(run, a, b, node)
    if isinstance(b, Display):
        return _equal_display(run, a, b, node)
    if isinstance(a, Static) and isinstance(b, Static) and not isinstance(a.value, types.Type):
        return terms.bool(bool(a.value == b.value))
    if is_fraction(b) and isinstance(a, Value):
        return terms.and_(less(run, a, b, False, node), less(run, b, a, False, node))
    if is_string(a) and is_string(b):
        return _equal_strings(run, a, b, node)
    raise _differ(run, a, b, node)


def _same_leaves(run: Evaluator, a: Value, b: Value) -> Expr:
    return run.terms.and_(*(run.terms.eq(x, y) for x, y in zip(a.leaves, b.leaves, strict=True)))


def _equal_strings(run: Evaluator, a: Value, b: Any, node: Node) -> Expr:
    if isinstance(b, Static) and not any(one == b.value for one in a.type.values()):
        listed = ", ".join(repr(str.__str__(one)) for one in a.type.values())
        raise run.refuse(f"{describe(a)} is never equal to {describe(b)}", f"its strings are {listed}", node)
    ours, theirs = possible_values(run, a, node), possible_values(run, b, node)
    return run.terms.or_(*(run.terms.and_(here, there) for x, here in ours for y, there in theirs if x == y))


def _equal_display(run: Evaluator, a: Any, b: Display, node: Node) -> Expr:
    terms = run.terms
    a = opened(terms, a) if is_of(a, ClassType) else a
    if isinstance(a, Display) and (a.kind != b.kind or (a.kind == "record" and a.cls is not b.cls)):
        return terms.false
    if is_dict(a) and a.cls is b.cls is Counter:
        a, b = _without_zeros(run, a, node), _without_zeros(run, b, node)
    if is_dict(a) and not (a.cls is b.cls is OrderedDict):
        same = [terms.eq(count_of(terms, a.entries(terms)), count_of(terms, b.entries(terms)))]
        same += [
            terms.or_(terms.not_(there), among(run, pair, b.entries(terms), node)) for pair, there in a.entries(terms)
        ]
        return terms.and_(*same)
    if isinstance(a, Display) or (is_sequence(a) and is_sequence(b)):
        return _equal_sequences(run, a, b, node)
    if is_of(a, (types.BagType, types.MapType)) and not is_set_display(b):
        other, fits = run.fits(b, a.type, node)
        return terms.false if other is None else terms.and_(fits, _equal_values(run, a, other, node))
    raise _differ(run, a, b, node)


def _without_zeros(run: Evaluator, counter: Display, node: Node) -> Display:
    """Between counters, a count of 0 is the same as a missing key."""
    terms, zero = run.terms, integer(run.terms.int(0))
    entries = counter.entries(terms)
    return counter.holding(
        [(pair, terms.and_(there, terms.not_(equal(run, pair.items[1], zero, node)))) for pair, there in entries]
    )


def _equal_sequences(run: Evaluator, a: Any, b: Any, node: Node) -> Expr:
    """Whether two sequences are as long, and equal place by place."""
    terms = run.terms
    x, y = (terms.length(one.leaf) if isinstance(one, Value) else count_of(terms, one.entries(terms)) for one in (a, b))
    same = [terms.eq(x, y)]
    if same[0] is terms.false or 0 in (x.high, y.high):
        return same[0]
    for (one, there), (other, also) in zip(_in_order(run, a, node), _in_order(run, b, node), strict=False):
        absent = terms.false if also is terms.true else terms.not_(there)
        same.append(terms.or_(absent, equal(run, one, other, node)))
    return terms.and_(*same)


def _equal_values(run: Evaluator, a: Value, b: Value, node: Node) -> Expr:
    terms, of, other = run.terms, a.type, b.type
    if isinstance(of, types.FifoType) and isinstance(other, types.FifoType):
        return _equal_sequences(run, a, b, node)
    if isinstance(of, types.CounterType) or isinstance(other, types.CounterType):
        return terms.eq(*compared(run, a, b, node))
    if (of == other and not of.holds_queue) or (isinstance(of, types.IntType) and isinstance(other, types.IntType)):
        return _same_leaves(run, a, b)
    if isinstance(of, ClassType) and isinstance(other, ClassType):
        return equal(run, opened(terms, a), opened(terms, b), node)
    if type(of) is types.RecordType and type(other) is types.RecordType and of.names == other.names:
        return terms.and_(*(equal(run, field_of(a, k), field_of(b, k), node) for k in range(len(of.names))))
    if isinstance(of, types.MapType) and of == other:
        width = len(of.of.leaves)
        parts = ([Value(of.of, one.leaves[k : k + width]) for one in (a, b)] for k in range(0, len(a.leaves), width))
        return terms.and_(*(equal(run, x, y, node) for x, y in parts))
    if all(isinstance(one, types.IntType) or is_int_enum(one) for one in (of, other)):
        return terms.eq(run.number(a, node), run.number(b, node))
    if is_string(a) and is_string(b):
        return _equal_strings(run, a, b, node)
    raise run.refuse(f"{describe(a)} is never equal to {describe(b)}", _remedy(a, b), node)


def _remedy(*values: Any) -> str:
    for of in map(_bare, values):
        if isinstance(of, types.EnumType):
            return f"compare with a member: {of}.{of.members[0].name}"
    return "compare values of one type"


def _differ(run: Evaluator, a: Any, b: Any, node: Node) -> Exception:
    """Two things that cannot be compared."""
    return run.refuse(f"{describe(a)} compared with {describe(b)}", _remedy(a, b), node)


# Membership.


def among(run: Evaluator, element: Any, entries: Entries, node: Node) -> Expr:
    """Whether something is equal to one of those items that are there."""
    return run.terms.or_(*hits(run, element, entries, node))


def hits(run: Evaluator, element: Any, entries: Entries, node: Node) -> list[Expr]:
    """For each item, whether it is there and equal to something."""
    return [run.terms.and_(there, equal(run, element, item, node)) for item, there in entries]


def contains(run: Evaluator, container: Any, element: Any, node: Node) -> Expr:
    """Whether ``element`` is in a collection, domain or range."""
    terms = run.terms
    result = dispatch(run, "in", [container, element], node, lambda a, b: truth(contains(run, a, b, node)))
    if result is not None:
        return run.truth(result, node)
    container = run.rvalue(run.present(container, "in None", node), node)
    if isinstance(container, Cases):
        return run.holds_of(container, lambda one: contains(run, one, element, node), node)
    if is_string(container):
        return run.truth(tabulated(run, operator.contains, [container, element], node), node)
    inside = container.value if isinstance(container, Static) else None
    if (members := run.enum_of(container)) is not None:
        inside = types.EnumType(members)
        if type(members) is not EnumMeta or not is_of(element, types.EnumType) or element.type != inside:
            return run.truth(tabulated(run, lambda value: value in members, [element], node), node)
    if not isinstance(container, Display) and not _holds_enum_of(run, container if inside is None else inside, element):
        ordinary(run, element, ["__eq__"], node)
    if is_of(container, types.MapType):
        return key_in(run, container.type.domain, element, node)[1]
    if isinstance(inside, types.Type) and inside.is_scalar:
        return run.fits(element, inside, node)[1]
    if isinstance(inside, range):
        return among(run, element, [(from_plain(terms, k), terms.true) for k in inside], node)
    if is_of(container, MadeSet) or is_set_display(container):
        demand_hashable(run, sought(run, element, node), "in a set", node)
        demand_one_hash(run, [element, *(item for item, _ in entries_of(run, container))], node)
    if is_dict(container):
        demand_hashable(run, element, AS_KEY, node)
        demand_one_hash(run, [element, *(pair.items[0] for pair in container.items)], node)
        return among(run, element, [(pair.items[0], there) for pair, there in container.entries(terms)], node)
    if is_of(container, types.SetType):
        return _in_set(run, container, element, node)
    if is_of(container, (types.BagType, types.FifoType)) or (
        isinstance(container, Display) and container.kind != "record"
    ):
        with terms.quantifying():
            entries = entries_of(run, container)
        return among(run, element, entries, node)
    raise run.refuse(f"in {describe(container)}", "use in with a collection, a range or a domain", node)


def _holds_enum_of(run: Evaluator, container: Any, element: Any) -> bool:
    """Whether a declared collection or a domain has elements or keys of the same enum as ``element``."""
    declared = getattr(container, "type", container)
    while isinstance(declared, types.Type) and not isinstance(declared, types.EnumType):
        declared = getattr(declared, "domain", getattr(declared, "of", None))
    return isinstance(declared, types.EnumType) and set(classes_of(run, element)) == {declared.of}


def key_in(run: Evaluator, domain: types.Type, key: Any, node: Node) -> tuple[Value | None, Expr]:
    """Something as a key of a map, and whether it is one."""
    got, fits = run.fits(key, domain, node)
    if got is None and not is_none(key):
        raise run.refuse(f"{describe(key)} is never a key of this map", f"keys of this map are of {domain}", node)
    return got, fits


def _in_set(run: Evaluator, container: Value, element: Any, node: Node) -> Expr:
    terms, of = run.terms, container.type
    assert isinstance(of, types.SetType)
    got, fits = run.fits(element, of.of, node)
    if got is None and (is_none(element) or isinstance(of, MadeSet)):
        return among(run, element, entries_of(run, container), node)
    if got is None:
        raise run.refuse(f"{describe(element)} in a set of {of.of}", f"elements are of {of.of}", node)
    if isinstance(of, WideSetType):
        return terms.and_(
            fits, terms.or_(*(terms.and_(is_it, container.leaves[k]) for k, is_it in places_of(terms, got)))
        )
    return terms.and_(fits, has_bit(terms, container.leaf, terms.bit(place_in_type(terms, got))))
