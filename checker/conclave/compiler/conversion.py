"""From a value to one of another type, and the choice between two values."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import reduce
from itertools import accumulate, zip_longest
from typing import Any

from conclave.compiler.expr import Expr, Op, Terms
from conclave.compiler.packing import bag_add, pack, packed_elements, queue_elements, queue_of, unpack
from conclave.compiler.symbolic_values import (
    LIST,
    NOTHING,
    SET,
    Cases,
    Display,
    MadeSet,
    Opaque,
    Static,
    Value,
    cases_of,
    constant,
    describe,
    field_of,
    first_value,
    from_plain,
    integer,
    is_none,
    is_set,
    is_set_display,
    one_of,
    place_in_type,
    scalar_index,
    unwrap,
)
from conclave.language import types
from conclave.language.counters import counters_in
from conclave.language.data_types import ClassType, LiteralType, UnionType, WideSetType, own_attributes
from conclave.language.types import Type

Check = Callable[[Expr, str], None]
"""Told what must hold for a conversion, and what is wrong where it does not."""


class Bound(str):
    """What does not hold where a number gets too far ahead: no mistake, but where the model ends.

    cut: the number where it is within the spread, which is what queues, bags and messages have room for.
    """

    cut: Expr

    def __new__(cls, of: types.CounterType, cut: Expr) -> Bound:
        self = super().__new__(cls, f"{of} is at most {of.spread} ahead of the lowest")
        self.cut = cut
        return self


class Conversion(Exception):
    """A value cannot be of the type that is asked for; the message says why."""


NO_ORDER = "a list that was made from a set has no fixed order"
SORT_IT = "sort the set where it is gone through: sorted(...)"

_SETS_DIFFER = "a set from a variable and one made here have no common type"


def choose(terms: Terms, condition: Expr, a: Any, b: Any) -> Any:
    """``a`` where the condition holds, otherwise ``b``."""
    if a is b or a == b or b is NOTHING:
        return a
    if condition.is_const or a is NOTHING:
        return a if condition is terms.true else b
    if not isinstance(a, Cases) and not isinstance(b, Cases) and (found := _joined(terms, condition, a, b)) is not None:
        return found
    sides = (a, condition), (b, terms.not_(condition))
    return merged(
        terms, [(one, terms.and_(side, when)) for value, side in sides for one, when in cases_of(terms, value)]
    )


def merged(terms: Terms, cases: Sequence[tuple[Any, Expr]]) -> Any:
    """The one of some values whose condition holds, in as few cases as their types allow."""
    found: list[tuple[Any, Expr]] = []
    for value, outer in reversed(cases):
        for one, inner in reversed(cases_of(terms, value)):
            when = terms.and_(outer, inner)
            for k, (other, also) in enumerate(found if when.high else ()):
                both = one if one is other or one == other else _joined(terms, when, one, other)
                if both is not None:
                    found[k] = both, terms.or_(also, when)
                    break
            else:
                found += [(one, when)] if when.high else []
    return one_of(found[::-1]) if found else NOTHING


def _joined(terms: Terms, condition: Expr, a: Any, b: Any) -> Any:
    """The choice between two values as one value; None if they have no common type."""
    if not isinstance(a, (Value, Display)) and not isinstance(b, Value):
        return None
    are_displays = isinstance(a, Display) and isinstance(b, Display)
    if are_displays and (a.kind, a.cls, a.missing) != (b.kind, b.cls, b.missing):
        return None
    if are_displays and a.kind != "set":
        return _item_by_item(terms, condition, a, b)
    try:
        of = set_type(terms, a, b) if _are_made(a, b) else common_type(a, b)
        a, b = convert(terms, a, of), convert(terms, b, of)
    except Conversion:
        return _item_by_item(terms, condition, a, b) if are_displays else None
    leaves = tuple(terms.ite(condition, x, y) for x, y in zip(a.leaves, b.leaves, strict=True))
    return integer(leaves[0]) if isinstance(of, types.IntType) else Value(of, leaves)


def _item_by_item(terms: Terms, condition: Expr, a: Display, b: Display) -> Display:
    pairs = zip_longest(a.entries(terms), b.entries(terms), fillvalue=(NOTHING, terms.false))
    entries = [(choose(terms, condition, x, y), terms.ite(condition, p, q)) for (x, p), (y, q) in pairs]
    return a.holding(entries, b.is_ordered)


def _are_made(*values: Any) -> bool:
    return all(is_set_display(one) or (isinstance(one, Value) and isinstance(one.type, MadeSet)) for one in values)


def common_type(a: Any, b: Any) -> Type:
    """The smallest type that holds both; raises ``Conversion`` where there is none."""
    none_a, none_b = is_none(a), is_none(b)
    if none_a or none_b:
        other = b if none_a else a
        if isinstance(other, Value):
            return other.type if isinstance(other.type, types.OptionalType) else types.OptionalType(other.type)
    if isinstance(a, Value) and isinstance(b, Value):
        return _join(a.type, b.type)
    if is_set(a) and is_set(b):
        raise Conversion(_SETS_DIFFER)
    raise Conversion(f"{describe(a)} and {describe(b)} have no common type")


def _join(a: Type, b: Type) -> Type:
    if a == b:
        return a
    if isinstance(a, types.IntType) and isinstance(b, types.IntType):
        return types.IntType(min(a.least, b.least), max(a.most, b.most))
    if isinstance(a, types.CounterType) and isinstance(b, types.CounterType) and a.is_like(b):
        return a if a.spread > b.spread else b
    if isinstance(a, types.SetType) and isinstance(b, types.SetType) and MadeSet in (type(a), type(b)):
        if type(a) is not type(b):
            raise Conversion(_SETS_DIFFER)
        return MadeSet(_join(a.of, b.of))
    if isinstance(a, types.OptionalType) or isinstance(b, types.OptionalType):
        inner_a = a.of if isinstance(a, types.OptionalType) else a
        inner_b = b.of if isinstance(b, types.OptionalType) else b
        return types.OptionalType(_join(inner_a, inner_b))
    raise Conversion(f"values of {a} and of {b} have no common type")


def made_set(terms: Terms, items: Sequence[tuple[Any, Expr]]) -> Value:
    """The set of those items, one at least, that are there; each comes with whether it is."""
    for item, _ in items:
        if not (isinstance(item, Value) and not isinstance(item.type, LiteralType)) and not is_none(item):
            raise Conversion(f"a set of {describe(item)}")
    joined = [item.type for item, _ in items if isinstance(item, Value)]
    if not joined:
        raise Conversion("a set of None alone")
    of = reduce(_join, joined)
    if len(joined) < len(items) and not isinstance(of, types.OptionalType):
        of = types.OptionalType(of)
    if not of.is_numbered or counters_in(of):
        raise Conversion(f"a set of {of}")
    if of.size > types.MOST_PACKED_BITS:
        raise Conversion(f"a set over {of.size} possible elements; at most {types.MOST_PACKED_BITS} are possible,")
    bits, mask = [terms.false] * of.size, terms.int(0)
    for item, there in items:
        place = place_in_type(terms, convert(terms, item, of))
        if place.is_const:
            bits[place.data] = terms.or_(bits[place.data], there)
        else:
            mask = terms.bitor(mask, terms.ite(there, terms.bit(place), terms.int(0)))
    known = terms.concat([(terms.number(bit), 1) for bit in bits])
    return Value(MadeSet(of), (terms.bitor(mask, known) if mask is not terms.int(0) else known,))


def set_type(terms: Terms, *sets: Any) -> types.SetType:
    """The type in which operators take sets: that of a variable, if one of them is from there."""
    for one in sets:
        if isinstance(one, Value) and isinstance(one.type, types.SetType) and not isinstance(one.type, MadeSet):
            return one.type
    found: list[Any] = [as_set(terms, one).type for one in sets if not is_set_display(one) or one.items]
    return MadeSet(reduce(_join, (of.of for of in found)) if found else types.IntType(0, 0))


def as_set(terms: Terms, value: Any) -> Value:
    """A set; one that is written out, with one element at least, gets a type."""
    return made_set(terms, value.entries(terms)) if is_set_display(value) else value


def convert(terms: Terms, value: Any, of: Type, check: Check | None = None) -> Value:
    """``value`` as a value of type ``of``.

    ``check(holds, problem)`` is told what must hold for that (nothing, if it always does). Raises
    ``Conversion`` where the value never is of that type.
    """

    if isinstance(value, Value):
        if value.type is of or value.type == of:
            return value
        leaf = value.leaves[0] if type(value.type) is type(of) is types.IntType else None
        if leaf is not None and isinstance(of, types.IntType) and of.least <= leaf.low and leaf.high <= of.most:
            return Value(of, value.leaves)

    def demand(holds: Expr, problem: str) -> None:
        if holds is terms.true:
            return
        if check is None:
            raise Conversion(problem)
        check(holds, problem)

    if isinstance(value, Opaque) and not own_attributes(type(value.value)) & {"__iter__", "__len__", "__getitem__"}:
        value = value.base or value
    elif isinstance(value, Opaque) and isinstance(value.value, int | str):
        value = value.base
    if isinstance(value, Cases):
        return _convert_cases(terms, value, of, check, demand)
    if isinstance(of, types.OptionalType):
        return _convert_optional(terms, value, of, check)
    if isinstance(of, UnionType) and not (isinstance(value, Value) and isinstance(value.type, types.OptionalType)):
        return _convert_variant(terms, value, of, check)
    if isinstance(value, Display):
        return _convert_display(terms, value, of, check, demand)
    if isinstance(value, Static) and isinstance(of, LiteralType) and of.contains(value.value):
        return constant(terms, of, value.value)
    if not isinstance(value, Value):
        raise Conversion(f"{describe(value)} is no value of {of}")
    if isinstance(value.type, types.SetType) and isinstance(of, types.SetType):
        return _convert_set(terms, value, of, check, demand)
    if isinstance(value.type, types.OptionalType):
        inner, present = unwrap(terms, value)
        demand(present, f"None is no value of {of}")
        return convert(terms, inner, of, check)
    if isinstance(value.type, LiteralType) and isinstance(of, LiteralType):
        strings = [(Static(one), terms.eq(value.leaf, terms.int(k))) for k, one in enumerate(value.type.strings)]
        return convert(terms, one_of(strings), of, check)
    if is_int_enum(value.type) and isinstance(of, types.IntType):
        value = integer(member_number(terms, value))
    if isinstance(value.type, types.IntType) and isinstance(of, types.IntType):
        leaf = value.leaf
        inside = terms.and_(terms.le(terms.int(of.least), leaf), terms.le(leaf, terms.int(of.most)))
        demand(
            inside,
            f"a number from {leaf.low} to {leaf.high} leaves {of}"
            if leaf.low < leaf.high
            else f"{leaf.low} is outside {of}",
        )
        return Value(of, (terms.narrow(leaf, of.least, of.most),))
    if isinstance(of, types.CounterType) and of.is_like(value.type):
        cut = terms.narrow(value.leaf, 0, of.spread)
        demand(terms.le(value.leaf, terms.int(of.spread)), Bound(of, cut))
        return Value(of, value.leaves)
    if isinstance(value.type, types.FifoType) and isinstance(of, types.FifoType) and value.type.of == of.of:
        held = value.type.capacity
        demand(terms.le(terms.length(value.leaf), terms.int(of.capacity)), f"a queue of capacity {of.capacity} is full")
        return Value(of, (queue_of(terms, of.of.bits, of.capacity, queue_elements(terms, value.leaf, held)),))
    if isinstance(value.type, types.FifoType | types.BagType) and isinstance(of, types.FifoType | types.BagType):
        return convert(terms, LIST.holding(elements_of(terms, value)), of, check)
    if type(value.type) is type(of) is types.RecordType and value.type.names == of.names:
        leaves: list[Expr] = []
        for k, part in enumerate(of.types):
            leaves.extend(convert(terms, field_of(value, k), part, check).leaves)
        return Value(of, tuple(leaves))
    raise Conversion(f"{describe(value)} is no value of {of}")


def is_int_enum(of: Type) -> bool:
    """Whether the members of a type are numbers, too."""
    return isinstance(of, types.EnumType) and issubclass(of.of, int)


def member_number(terms: Terms, value: Value) -> Expr:
    """The number that a member of an ``IntEnum`` is. With its own ``__new__``, ``.value`` may be something else."""
    return terms.pick(value.leaf, [terms.int(int.__int__(member)) for member in value.type.values()])


def elements_of(terms: Terms, value: Value) -> list[tuple[Any, Expr]]:
    """All that a set, bag or queue may hold, in the order of a loop, each with whether it is there."""
    of = value.type
    assert isinstance(of, types.SetType | types.BagType | types.FifoType)
    if isinstance(of, WideSetType):
        return [(single(terms, of.of, of.of.at(k)), there) for k, there in enumerate(value.leaves) if there.high]
    if isinstance(of, MadeSet):
        ones, zeros = _known_bits(value.leaf, {})
        return [
            (
                single(terms, of.of, of.of.at(k)),
                terms.true if ones >> k & 1 else has_bit(terms, value.leaf, terms.int(1 << k)),
            )
            for k in range(of.of.size)
            if not zeros >> k & 1
        ]
    if isinstance(of, types.SetType):
        return [
            (single(terms, of.of, of.of.at(k)), has_bit(terms, value.leaf, terms.int(1 << k)))
            for k in range(of.of.size)
        ]
    return [(unpack(terms, of.of, packed), there) for packed, there in packed_elements(terms, value)]


def _known_bits(mask: Expr, known: dict[Expr, tuple[int, int]]) -> tuple[int, int]:
    """The bits that a mask has whatever the state is, and those that it never has."""
    if mask.is_const:
        return mask.data, ~mask.data
    if mask not in known:
        ones, zeros = 0, -1 << mask.high.bit_length()
        if mask.op in (Op.BITAND, Op.BITOR, Op.BITXOR, Op.ITE):
            (a, not_a), (b, not_b) = (_known_bits(part, known) for part in mask.args[-2:])
            ones, more = {
                Op.BITAND: (a & b, not_a | not_b),
                Op.BITOR: (a | b, not_a & not_b),
                Op.BITXOR: (a & not_b | not_a & b, a & b | not_a & not_b),
                Op.ITE: (a & b, not_a & not_b),
            }[mask.op]
            zeros |= more
        elif mask.op is Op.CONCAT:
            for part, at, width in zip(mask.args, accumulate(mask.data, initial=0), mask.data, strict=False):
                has, lacks = _known_bits(part, known)
                ones, zeros = ones | has << at, zeros | (lacks & (1 << width) - 1) << at
        known[mask] = ones, zeros
    return known[mask]


def has_bit(terms: Terms, mask: Expr, bit: Expr) -> Expr:
    """Whether a mask has a bit."""
    return terms.not_(terms.eq(terms.bitand(mask, bit), terms.int(0)))


def single(terms: Terms, of: Type, plain: Any) -> Any:
    """A constant; a number has the bounds of its own value."""
    return from_plain(terms, plain) if isinstance(of, types.IntType | types.EnumType) else constant(terms, of, plain)


def _where(terms: Terms, condition: Expr, check: Check | None) -> Check | None:
    """A check that only matters where a condition holds."""
    if check is None or condition is terms.true:
        return check
    return lambda holds, problem: check(terms.or_(terms.not_(condition), holds), problem)


def _convert_cases(terms: Terms, value: Cases, of: Type, check: Check | None, demand: Check) -> Value:
    """A case that is never of the type is a fault where it occurs, if some other is of the type."""
    found: Value | None = None
    problems = []
    for one, when in value.cases:
        try:
            got = convert(terms, one, of, _where(terms, when, check))
        except Conversion as problem:
            problems.append((when, problem))
            continue
        pairs = zip(got.leaves, (found or got).leaves, strict=True)
        found = Value(of, tuple(terms.ite(when, x, y) for x, y in pairs))
    if found is None and any(not is_none(one) for one, _ in value.cases):
        raise problems[-1][1]
    for when, failure in problems:
        demand(terms.not_(when), str(failure))
    return found or first_value(terms, of)


def _convert_variant(terms: Terms, value: Any, of: UnionType, check: Check | None) -> Value:
    cls = value.cls if isinstance(value, Display) else getattr(getattr(value, "type", None), "cls", None)
    k = next((k for k, variant in enumerate(of.variants) if variant.cls is cls), None)
    if k is None:
        raise Conversion(f"{describe(value)} is no value of {of}")
    own = convert(terms, value, of.variants[k], check)
    parts = [Value(of.types[0], (terms.int(k),)), *(first_value(terms, part) for part in of.types[1:])]
    for at, place in enumerate(of.places[k]):
        parts[place] = convert(terms, field_of(own, at), of.types[place], check)
    return Value(of, tuple(leaf for part in parts for leaf in part.leaves))


def _convert_set(terms: Terms, value: Value, of: types.SetType, check: Check | None, demand: Check) -> Value:
    """A set as one over other elements."""
    old, new = value.type.of, of.of  # type: ignore[attr-defined]
    if old == new:
        return Value(of, value.leaves)
    is_mask = not isinstance(value.type, WideSetType) and not isinstance(of, WideSetType)
    if not (old.is_scalar and new.is_scalar and is_mask) or LiteralType in (type(old), type(new)):
        return convert(terms, SET.holding(elements_of(terms, value)), of, check)
    _join(old, new)  # raises where they have nothing in common
    moved, zeros = [terms.false] * new.size, _known_bits(value.leaf, {})[1] if isinstance(value.type, MadeSet) else 0
    for place, element in enumerate(old.values()):
        is_in = terms.false if zeros >> place & 1 else terms.truth(terms.extract(value.leaf, place, 1))
        if new.contains(element):
            moved[new.index(element)] = is_in
        else:
            demand(terms.not_(is_in), f"{old.show(element)} is outside {new}")
    return Value(of, (terms.concat([(terms.number(bit), 1) for bit in moved]),))


def _convert_optional(terms: Terms, value: Any, of: types.OptionalType, check: Check | None) -> Value:
    if is_none(value):
        return first_value(terms, of)
    present = terms.true
    inner = value
    if isinstance(value, Value) and isinstance(value.type, types.OptionalType):
        inner, present = unwrap(terms, value)
        got = convert(terms, inner, of.of, _where(terms, present, check))
    else:
        got = convert(terms, value, of.of, check)
    if of.is_scalar:
        index = terms.add(scalar_index(terms, of.of, got.leaf), terms.int(1))
        return Value(of, (terms.ite(present, index, terms.int(0)),))
    blank = first_value(terms, of.of)
    leaves = [terms.ite(present, x, y) for x, y in zip(got.leaves, blank.leaves, strict=True)]
    return Value(of, (present, *leaves))


def _convert_display(terms: Terms, value: Display, of: Type, check: Check | None, demand: Check) -> Value:
    entries, is_listed = value.entries(terms), value.kind in ("tuple", "list")

    def elements(inner: Type) -> Iterator[tuple[Value, Expr]]:
        return ((convert(terms, item, inner, _where(terms, there, check)), there) for item, there in entries)

    if isinstance(of, types.SetType) and (value.kind == "set" or (is_listed and not value.items)):
        found = first_value(terms, of)
        for element, there in elements(of.of):
            found = with_element(terms, found, element, there)
        return found
    if is_listed and isinstance(of, types.BagType):
        bag = first_value(terms, of)
        for k, (element, there) in enumerate(elements(of.of)):
            more, room = bag_add(terms, bag, element)
            if k >= of.most:
                demand(terms.or_(terms.not_(there), room), f"a bag of at most {of.most} elements is full")
            bag = choose(terms, there, more, bag)
        return bag
    if is_listed and not value.is_ordered:
        raise Conversion(NO_ORDER)
    if is_listed and isinstance(of, types.FifoType):
        queue = first_value(terms, of).leaf
        for element, there in elements(of.of):
            queue = terms.ite(there, terms.push(queue, pack(terms, element)), queue)
        if len(entries) > of.capacity:
            fits = terms.le(count_of(terms, entries), terms.int(of.capacity))
            demand(fits, f"a queue of capacity {of.capacity} is full")
        return Value(of, (queue,))
    if value.kind == "dict" and isinstance(of, types.MapType):
        return _convert_dict(terms, value, of, check, demand)
    parts: Sequence[Type] | None = None
    if is_listed and isinstance(of, types.MapType):
        parts = [of.of] * len(of.keys)
    elif isinstance(of, ClassType) and (value.cls is of.cls or (is_listed and issubclass(of.cls, tuple))):
        parts = of.types
    if parts is None or len(parts) != len(entries):
        raise Conversion(f"{describe(value)} is no value of {of}")
    demand(terms.and_(*(there for _, there in entries)), f"too few elements for {of}")
    converted = [convert(terms, item, part, check) for item, part in zip(value.items, parts, strict=True)]
    return Value(of, tuple(leaf for one in converted for leaf in one.leaves))


def _convert_dict(terms: Terms, value: Display, of: types.MapType, check: Check | None, demand: Check) -> Value:
    parts, given = [first_value(terms, of.of)] * len(of.keys), [terms.false] * len(of.keys)
    for pair, there in value.entries(terms):
        key, item = (
            convert(terms, one, its, _where(terms, there, check))
            for one, its in zip(pair.items, (of.domain, of.of), strict=True)
        )
        for k in range(len(parts)):
            hit = terms.and_(there, terms.eq(place_in_type(terms, key), terms.int(k)))
            leaves = tuple(terms.ite(hit, x, y) for x, y in zip(item.leaves, parts[k].leaves, strict=True))
            parts[k], given[k] = Value(of.of, leaves), terms.or_(given[k], hit)
    demand(terms.and_(*given), f"a dict lacks a key of {of}")
    return Value(of, tuple(leaf for part in parts for leaf in part.leaves))


def with_element(terms: Terms, held: Value, element: Value, there: Expr) -> Value:
    """A set that also has an element of its type where a condition holds."""
    place = place_in_type(terms, element)
    if not isinstance(held.type, WideSetType):
        return Value(held.type, (terms.bitor(held.leaf, terms.ite(there, terms.bit(place), terms.int(0))),))
    leaves = list(held.leaves)
    for k, is_it in places_of(terms, element):
        leaves[k] = terms.or_(leaves[k], terms.and_(there, is_it))
    return Value(held.type, tuple(leaves))


def places_of(terms: Terms, value: Value) -> list[tuple[int, Expr]]:
    """The places that a value may have in the order of its type, each with whether it has it."""
    of = value.type
    if not isinstance(of, types.RecordType) or isinstance(of, UnionType):
        place = place_in_type(terms, value)
        return [(k, terms.eq(place, terms.int(k))) for k in range(max(place.low, 0), min(place.high + 1, of.size))]
    found = [(0, terms.true)]  # field by field, so that those which are known rule most places out
    for k, part in enumerate(of.types):
        own = places_of(terms, field_of(value, k))
        found = [(at * part.size + place, terms.and_(before, is_it)) for at, before in found for place, is_it in own]
    return found


def count_of(terms: Terms, entries: Iterable[tuple[Any, Expr]]) -> Expr:
    """How many of some items are there."""
    return reduce(terms.add, (terms.number(there) for _, there in entries), terms.int(0))
