"""Conversion of symbolic values between types, and merging of values under a condition.

``convert`` gives a value the leaves of a declared type, as storing it in a variable or a message requires. A value
that can never have the type raises ``ConversionError``. If it fits in some states only, the condition goes to a
callback, and the caller makes a model error or a bound of it. The result is canonical: equal values have equal
leaves.

``choose`` merges the values of two paths. It works leaf by leaf if they have a common type, item by item for
collections of one kind, and otherwise keeps them apart as ``Cases``.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import reduce
from itertools import product, zip_longest
from typing import Any

from conclave.base.numerals import plural
from conclave.language.data import types
from conclave.language.data.counters import counters_in
from conclave.language.data.data_types import ClassType, LiteralType, UnionType, WideSetType, user_attributes
from conclave.language.data.types import Type
from conclave.semantics.compiler.kinds import (
    cases_of,
    describe,
    has_type,
    is_none,
    is_set,
    is_set_literal,
    without_optional,
)
from conclave.semantics.compiler.packing import bag_add, pack, packed_elements, queue_elements, queue_of, unpack
from conclave.semantics.compiler.symbolic_values import (
    LIST,
    NOTHING,
    SET,
    Aggregate,
    Cases,
    LocalSetType,
    Opaque,
    Static,
    Value,
    from_cases,
)
from conclave.semantics.compiler.typed_values import (
    constant,
    field_of,
    first_value,
    from_plain,
    integer,
    map_values,
    ordinal_of,
    scalar_index,
    unwrap,
    variants_of,
)
from conclave.semantics.transitions.expr import Expr, Terms

CheckCallback = Callable[[Expr, str], None]
"""Receives a condition that a conversion requires, and the message for its violation."""


def describe_spread(counter_type: types.CounterType) -> str:
    return f"{counter_type} is at most {counter_type.spread} ahead of the lowest"


class SpreadExceeded(str):
    """The message for a counter that exceeds its spread. This is a bound of the model.

    ``truncated``: the counter narrowed to its spread, as queues, bags and messages store it.
    """

    truncated: Expr

    def __new__(cls, counter_type: types.CounterType, truncated: Expr) -> SpreadExceeded:
        self = super().__new__(cls, describe_spread(counter_type))
        self.truncated = truncated
        return self


class ConversionError(Exception):
    """A value cannot have the requested type. The message says why."""


NO_ORDER = "a list that was made from a set has no fixed order"
SORT_REMEDY = "sort the set where it is gone through: sorted(...)"

_SETS_DIFFER = "a set from a variable and one made here have no common type"


def choose(terms: Terms, condition: Expr, a: Any, b: Any) -> Any:
    """Merge two symbolic values: ``a`` if the condition holds, else ``b``."""
    if a is b or a == b or b is NOTHING:
        return a
    if condition.is_const or a is NOTHING:
        return a if condition is terms.true else b
    if Cases not in (type(a), type(b)) and (joined := _merge_same_type(terms, condition, a, b)) is not None:
        return joined

    sides = (a, condition), (b, terms.not_(condition))
    cases = [(case, terms.and_(side, guard)) for value, side in sides for case, guard in cases_of(terms, value)]
    return merge_cases(terms, cases)


def merge_cases(terms: Terms, cases: Sequence[tuple[Any, Expr]]) -> Any:
    """Merge guarded values into as few cases as their types allow."""
    groups: list[tuple[Any, Expr]] = []
    for value, outer in reversed(cases):
        for case, inner in reversed(cases_of(terms, value)):
            guard = terms.and_(outer, inner)
            if not guard.high:  # false in every state
                continue

            for k, (group, group_guard) in enumerate(groups):
                joined = case if case is group or case == group else _merge_same_type(terms, guard, case, group)
                if joined is not None:
                    groups[k] = joined, terms.or_(group_guard, guard)
                    break
            else:
                groups.append((case, guard))

    return from_cases(groups[::-1]) if groups else NOTHING


def _merge_same_type(terms: Terms, condition: Expr, a: Any, b: Any) -> Any:
    """Merge two values into one without ``Cases``. Return None if they have no common type."""
    if not isinstance(a, (Value, Aggregate)) and not isinstance(b, Value):
        return None

    are_aggregates = isinstance(a, Aggregate) and isinstance(b, Aggregate)
    if are_aggregates and (a.kind, a.cls, a.missing) != (b.kind, b.cls, b.missing):
        return None
    if are_aggregates and a.kind != "set":
        return _merge_itemwise(terms, condition, a, b)
    try:
        to_type = set_type(terms, a, b) if _are_local_sets(a, b) else common_type(a, b)
        a = convert(terms, a, to_type)
        b = convert(terms, b, to_type)
    except ConversionError:
        return _merge_itemwise(terms, condition, a, b) if are_aggregates else None

    leaves = tuple(terms.ite(condition, x, y) for x, y in zip(a.leaves, b.leaves, strict=True))
    return integer(leaves[0]) if isinstance(to_type, types.IntType) else Value(to_type, leaves)


def _merge_itemwise(terms: Terms, condition: Expr, a: Aggregate, b: Aggregate) -> Aggregate:
    pairs = zip_longest(a.entries(terms), b.entries(terms), fillvalue=(NOTHING, terms.false))
    entries = [(choose(terms, condition, x, y), terms.ite(condition, p, q)) for (x, p), (y, q) in pairs]
    return a.with_entries(entries, b.is_ordered)


def _are_local_sets(*values: Any) -> bool:
    return all(is_set_literal(value) or (type(value) is Value and has_type(value, LocalSetType)) for value in values)


def common_type(a: Any, b: Any) -> Type:
    """Return the smallest type that includes both values. Raise ``ConversionError`` if there is none."""
    if is_none(a) and isinstance(b, Value):
        a, b = b, a

    if isinstance(a, Value) and is_none(b):
        return a.type if isinstance(a.type, types.OptionalType) else types.OptionalType(a.type)
    if isinstance(a, Value) and isinstance(b, Value):
        return _join_types(a.type, b.type)
    if is_set(a) and is_set(b):
        raise ConversionError(_SETS_DIFFER)
    raise ConversionError(f"{describe(a)} and {describe(b)} have no common type")


def _join_types(a: Type, b: Type) -> Type:
    if a == b:
        return a
    if isinstance(a, types.IntType) and isinstance(b, types.IntType):
        return types.IntType(min(a.least, b.least), max(a.most, b.most))
    if isinstance(a, types.CounterType) and isinstance(b, types.CounterType) and a.is_comparable_to(b):
        return a if a.spread > b.spread else b
    if are_one_enum(a, b):
        return max(a, b, key=lambda enum: len(getattr(enum, "listed", ())))
    if isinstance(a, types.SetType) and isinstance(b, types.SetType) and LocalSetType in (type(a), type(b)):
        if type(a) is not type(b):
            raise ConversionError(_SETS_DIFFER)
        return LocalSetType(_join_types(a.element_type, b.element_type))
    if isinstance(a, types.OptionalType) or isinstance(b, types.OptionalType):
        return types.OptionalType(_join_types(without_optional(a), without_optional(b)))
    raise ConversionError(f"values of {a} and of {b} have no common type")


def to_bit_set(terms: Terms, items: Sequence[tuple[Any, Expr]]) -> Value:
    """Return the bit mask of the items that are present. ``items`` must not be empty."""
    for item, _ in items:
        if not (isinstance(item, Value) and not isinstance(item.type, LiteralType)) and not is_none(item):
            raise ConversionError(f"a set of {describe(item)}")

    item_types = [item.type for item, _ in items if isinstance(item, Value)]
    if not item_types:
        raise ConversionError("a set of None alone")
    element_type = reduce(_join_types, item_types)
    if len(item_types) < len(items) and not isinstance(element_type, types.OptionalType):
        element_type = types.OptionalType(element_type)

    if not element_type.is_numbered or counters_in(element_type):
        raise ConversionError(f"a set of {element_type}")
    if element_type.size > types.MAX_PACKED_BITS:
        raise ConversionError(
            f"a set over {element_type.size} possible elements; at most {types.MAX_PACKED_BITS} are possible,"
        )

    # Constant elements set fixed bits, which later operations can fold. Only the others need a shift.
    bits = [terms.false] * element_type.size
    mask = terms.int(0)
    for item, present in items:
        ordinal = ordinal_of(terms, convert(terms, item, element_type))
        if ordinal.is_const:
            bits[ordinal.data] = terms.or_(bits[ordinal.data], present)
        else:
            mask = terms.bitor(mask, terms.ite(present, terms.bit(ordinal), terms.int(0)))

    fixed_bits = terms.concat([(terms.number(bit), 1) for bit in bits])
    mask = fixed_bits if mask is terms.int(0) else terms.bitor(mask, fixed_bits)
    return Value(LocalSetType(element_type), (mask,))


def set_type(terms: Terms, *sets: Any) -> types.SetType:
    """Return the type in which to combine sets. The declared type of a state variable takes precedence."""
    for operand in sets:
        declared = operand.type if isinstance(operand, Value) else None
        if isinstance(declared, types.SetType) and not isinstance(declared, LocalSetType):
            return declared
    masks: list[Any] = [as_set(terms, operand) for operand in sets if not is_set_literal(operand) or operand.items]
    element_types = [mask.type.element_type for mask in masks]
    return LocalSetType(reduce(_join_types, element_types or [types.IntType(0, 0)]))


def as_set(terms: Terms, value: Any) -> Value:
    """Return a set as a typed value. A set literal must not be empty."""
    return to_bit_set(terms, value.entries(terms)) if is_set_literal(value) else value


def _always(holds: Expr, problem: str) -> None:
    """The ``CheckCallback`` of a conversion that must succeed in every state."""
    if not holds.low:
        raise ConversionError(problem)


def convert(terms: Terms, value: Any, to_type: Type, check: CheckCallback = _always) -> Value:
    """Convert ``value`` to a type, or raise ``ConversionError`` if it can never have that type.

    Conditions that the conversion depends on are passed to ``check(holds, problem)``.
    """
    if isinstance(value, Value):
        if value.type is to_type or value.type == to_type:
            return with_defaults(terms, value) if types.hides_fields(to_type) else value
        leaf = value.leaves[0] if type(value.type) is type(to_type) is types.IntType else None
        if leaf and isinstance(to_type, types.IntType) and to_type.least <= leaf.low and leaf.high <= to_type.most:
            return Value(to_type, value.leaves)

    # An instance of a subclass of a built-in type is stored as that type, unless it redefines its contents.
    if isinstance(value, Opaque) and not user_attributes(type(value.value)) & {"__iter__", "__len__", "__getitem__"}:
        value = value.base or value
    elif isinstance(value, Opaque) and isinstance(value.value, int | str):
        value = value.base

    if isinstance(value, Cases):
        return _convert_cases(terms, value, to_type, check)
    if isinstance(to_type, types.OptionalType):
        return _convert_optional(terms, value, to_type, check)
    if isinstance(to_type, UnionType) and not (isinstance(value, Value) and isinstance(value.type, types.OptionalType)):
        return _convert_variant(terms, value, to_type, check)
    if isinstance(value, Aggregate):
        return _convert_aggregate(terms, value, to_type, check)
    if isinstance(value, Static) and isinstance(to_type, LiteralType) and to_type.contains(value.value):
        return constant(terms, to_type, value.value)
    if not isinstance(value, Value):
        raise ConversionError(f"{describe(value)} is no value of {to_type}")
    return _convert_typed(terms, value, to_type, check)


def _convert_typed(terms: Terms, value: Value, to_type: Type, check: CheckCallback) -> Value:
    """Convert a value that has a type to a different type."""
    if isinstance(value.type, types.SetType) and isinstance(to_type, types.SetType):
        return _convert_set(terms, value, to_type, check)
    if isinstance(value.type, types.OptionalType):
        inner, present = unwrap(terms, value)
        check(present, f"None is no value of {to_type}")
        return convert(terms, inner, to_type, check)
    if isinstance(value.type, LiteralType) and isinstance(to_type, LiteralType):
        strings = [(Static(string), terms.eq(value.leaf, terms.int(k))) for k, string in enumerate(value.type.strings)]
        return convert(terms, from_cases(strings), to_type, check)

    if is_int_enum(value.type) and isinstance(to_type, types.IntType):
        value = integer(member_number(terms, value))
    if isinstance(value.type, types.IntType) and isinstance(to_type, types.InstantType):
        return Value(to_type, (terms.narrow(value.leaf, to_type.least, to_type.most),))  # zones limit the offsets
    if isinstance(value.type, types.IntType) and isinstance(to_type, types.IntType):
        leaf = value.leaf
        in_range = terms.fits(to_type.least, leaf, to_type.most, to_type.is_open)
        if leaf.low < leaf.high:
            check(in_range, f"a number from {leaf.low} to {leaf.high} leaves {to_type}")
        else:
            check(in_range, f"{leaf.low} is outside {to_type}")
        return Value(to_type, (terms.narrow(leaf, to_type.least, to_type.most),))
    if isinstance(to_type, types.CounterType) and to_type.is_comparable_to(value.type):
        truncated = terms.narrow(value.leaf, 0, to_type.spread)
        check(terms.le(value.leaf, terms.int(to_type.spread)), SpreadExceeded(to_type, truncated))
        return Value(to_type, value.leaves)

    old = value.type
    new = to_type
    if isinstance(old, types.FifoType) and isinstance(new, types.FifoType) and old.element_type == new.element_type:
        fits = terms.le(terms.length(value.leaf), terms.int(new.capacity))
        check(fits, f"a queue of capacity {new.capacity} is full")
        entries = queue_elements(terms, value.leaf, old.capacity)
        return Value(new, (queue_of(terms, new.element_type.bits, new.capacity, entries),))
    if isinstance(value.type, types.FifoType | types.BagType) and isinstance(to_type, types.FifoType | types.BagType):
        return convert(terms, LIST.with_entries(elements_of(terms, value)), to_type, check)

    if are_one_enum(old, new):
        members = ((constant(terms, new, one), k) for k, one in enumerate(old.values()) if one in new)
        cases = [(member, terms.eq(value.leaf, terms.int(k))) for member, k in members]
        check(terms.or_(*(is_it for _, is_it in cases)), f"a member that {new} lacks in this version")
        return convert(terms, from_cases(cases) if any(is_it.high for _, is_it in cases) else NOTHING, new)
    if isinstance(old, types.RecordType) and isinstance(new, types.RecordType) and are_one_record(old, new):
        return _record_of(terms, new, {name: field_of(value, old.names.index(name)) for name in old.visible}, check)
    raise ConversionError(f"{describe(value)} is no value of {to_type}")


def are_one_enum(a: Type | None, b: Type | None) -> bool:
    """An upgrade has two types for the enum of a version: its own, and the one in which it sees a later enum."""
    return isinstance(a, types.EnumType) and isinstance(b, types.EnumType) and a.element_type is b.element_type


def are_one_record(a: types.RecordType, b: types.RecordType) -> bool:
    is_alike = type(a) is type(b) is not UnionType and getattr(a, "cls", None) is getattr(b, "cls", None)
    is_seen = bool(a.hidden or b.hidden) or isinstance(a, ClassType)
    return is_alike and ({*a.visible} == {*b.visible} if is_seen else a.names == b.names)


def _record_of(terms: Terms, record: types.RecordType, visible: Mapping[str, Any], check: CheckCallback) -> Value:
    hidden = dict(record.hidden)
    fields = (
        constant(terms, part, hidden[name]) if name in hidden else convert(terms, visible[name], part, check)
        for name, part in record.fields
    )
    return Value(record, tuple(leaf for field in fields for leaf in field.leaves))


def with_defaults(terms: Terms, value: Value) -> Value:
    """The counterpart of ``with_defaults`` in ``language/data/translation.py``."""
    typ = value.type
    if isinstance(typ, UnionType):
        return convert(terms, from_cases(variants_of(terms, value)), typ)
    if isinstance(typ, types.RecordType):
        return _record_of(terms, typ, {name: field_of(value, k) for k, name in enumerate(typ.names)}, _always)
    if isinstance(typ, types.OptionalType):
        inner, present = unwrap(terms, value)
        pairs = zip(with_defaults(terms, inner).leaves, inner.leaves, strict=True)
        return Value(typ, (present, *(terms.ite(present, new, old) for new, old in pairs)))
    return Value(typ, tuple(leaf for part in map_values(value) for leaf in with_defaults(terms, part).leaves))


def is_int_enum(value_type: Type) -> bool:
    return isinstance(value_type, types.EnumType) and issubclass(value_type.element_type, int)


def member_number(terms: Terms, value: Value) -> Expr:
    """Return the integer of an ``IntEnum`` member. With a custom ``__new__``, ``.value`` may differ from it."""
    return terms.pick(value.leaf, [terms.int(int.__int__(member)) for member in value.type.values()])


def elements_of(terms: Terms, value: Value) -> list[tuple[Any, Expr]]:
    """Return the possible elements of a set, bag or queue in iteration order, with their presence conditions."""
    value_type = value.type
    assert isinstance(value_type, types.SetType | types.BagType | types.FifoType)
    element_type = value_type.element_type
    if not isinstance(value_type, types.SetType):
        return [(unpack(terms, element_type, packed), present) for packed, present in packed_elements(terms, value)]

    presence: Iterable[Expr] = value.leaves
    if not isinstance(value_type, WideSetType):
        from conclave.semantics.compiler.known_bits import known_bits

        ones, zeros = known_bits(value.leaf, {}) if isinstance(value_type, LocalSetType) else (0, 0)
        bits = (1 << k for k in range(element_type.size))
        presence = (
            terms.bool(bool(ones & bit)) if (ones | zeros) & bit else has_bit(terms, value.leaf, terms.int(bit))
            for bit in bits
        )
    return [(singleton(terms, element_type, element_type.at(k)), has) for k, has in enumerate(presence) if has.high]


def has_bit(terms: Terms, mask: Expr, bit: Expr) -> Expr:
    return terms.not_(terms.eq(terms.bitand(mask, bit), terms.int(0)))


def singleton(terms: Terms, value_type: Type, plain: Any) -> Any:
    """Return a constant. An integer gets the tightest type, which contains only that value."""
    is_simple = isinstance(value_type, types.IntType | types.EnumType)
    return from_plain(terms, plain) if is_simple else constant(terms, value_type, plain)


def _guarded(terms: Terms, condition: Expr, check: CheckCallback) -> CheckCallback:
    """Return ``check`` restricted to the states in which ``condition`` holds."""
    if check is _always or condition is terms.true:
        return check
    return lambda holds, problem: None if holds is terms.true else check(terms.implies(condition, holds), problem)


def _convert_cases(terms: Terms, value: Cases, to_type: Type, check: CheckCallback) -> Value:
    """Convert each case. An inconvertible case is a model error, provided that some other case converts."""
    result: Value | None = None
    problems = []
    for case, guard in value.cases:
        try:
            converted = convert(terms, case, to_type, _guarded(terms, guard, check))
        except ConversionError as problem:
            problems.append((guard, problem))
            continue
        pairs = zip(converted.leaves, (result or converted).leaves, strict=True)
        result = Value(to_type, tuple(terms.ite(guard, x, y) for x, y in pairs))

    if result is None and any(not is_none(case) for case, _ in value.cases):
        raise problems[-1][1]
    for guard, failure in problems:
        check(terms.not_(guard), str(failure))
    return result or first_value(terms, to_type)


def _convert_variant(terms: Terms, value: Any, to_type: UnionType, check: CheckCallback) -> Value:
    cls = value.cls if isinstance(value, Aggregate) else getattr(getattr(value, "type", None), "cls", None)
    k = next((k for k, variant in enumerate(to_type.variants) if variant.cls is cls), None)
    if k is None:
        raise ConversionError(f"{describe(value)} is no value of {to_type}")

    variant_value = convert(terms, value, to_type.variants[k], check)
    parts = [Value(to_type.types[0], (terms.int(k),)), *(first_value(terms, part) for part in to_type.types[1:])]
    for at, position in enumerate(to_type.field_indices[k]):
        parts[position] = convert(terms, field_of(variant_value, at), to_type.types[position], check)
    return Value(to_type, tuple(leaf for part in parts for leaf in part.leaves))


def _convert_set(terms: Terms, value: Value, to_type: types.SetType, check: CheckCallback) -> Value:
    assert isinstance(value.type, types.SetType)
    old = value.type.element_type
    new = to_type.element_type
    if old == new:
        return Value(to_type, value.leaves)

    is_mask = not isinstance(value.type, WideSetType) and not isinstance(to_type, WideSetType)
    if not (old.is_scalar and new.is_scalar and is_mask) or LiteralType in (type(old), type(new)):
        return convert(terms, SET.with_entries(elements_of(terms, value)), to_type, check)
    _join_types(old, new)  # raises if the types are incompatible

    moved = [terms.false] * new.size
    from conclave.semantics.compiler.known_bits import known_bits

    zeros = known_bits(value.leaf, {}).zeros if isinstance(value.type, LocalSetType) else 0
    for ordinal, element in enumerate(old.values()):
        is_in = terms.false if zeros >> ordinal & 1 else terms.truth(terms.extract(value.leaf, ordinal, 1))
        if new.contains(element):
            moved[new.index(element)] = is_in
        else:
            check(terms.not_(is_in), f"{old.show(element)} is outside {new}")
    return Value(to_type, (terms.concat([(terms.number(bit), 1) for bit in moved]),))


def _convert_optional(terms: Terms, value: Any, to_type: types.OptionalType, check: CheckCallback) -> Value:
    if is_none(value):
        return first_value(terms, to_type)

    if isinstance(value, Value) and isinstance(value.type, types.OptionalType):
        inner, present = unwrap(terms, value)
    else:
        inner = value
        present = terms.true
    converted = convert(terms, inner, to_type.element_type, _guarded(terms, present, check))

    # A scalar encodes None as 0, and every other value as its ordinal plus 1.
    if to_type.is_scalar:
        index = terms.add(scalar_index(terms, to_type.element_type, converted.leaf), terms.int(1))
        return Value(to_type, (terms.ite(present, index, terms.int(0)),))

    # None has one encoding, so that equal states have equal leaves.
    blank = first_value(terms, to_type.element_type)
    leaves = [terms.ite(present, x, y) for x, y in zip(converted.leaves, blank.leaves, strict=True)]
    return Value(to_type, (present, *leaves))


def _convert_aggregate(terms: Terms, value: Aggregate, to_type: Type, check: CheckCallback) -> Value:
    entries = value.entries(terms)
    is_listed = value.kind in ("tuple", "list")

    def elements(inner: Type) -> Iterator[tuple[Value, Expr]]:
        return ((convert(terms, item, inner, _guarded(terms, present, check)), present) for item, present in entries)

    if isinstance(to_type, types.SetType) and (value.kind == "set" or (is_listed and not value.items)):
        result = first_value(terms, to_type)
        for element, present in elements(to_type.element_type):
            result = with_element(terms, result, element, present)
        return result

    if is_listed and isinstance(to_type, types.BagType):
        bag = first_value(terms, to_type)
        for k, (element, present) in enumerate(elements(to_type.element_type)):
            grown, has_space = bag_add(terms, bag, element)
            if k >= to_type.most:
                check(
                    terms.or_(terms.not_(present), has_space),
                    f"a bag of at most {plural(to_type.most, 'element')} is full",
                )
            bag = choose(terms, present, grown, bag)
        return bag

    # Sets and bags ignore the order of their elements. All other types depend on it.
    if is_listed and not value.is_ordered:
        raise ConversionError(NO_ORDER)
    if is_listed and isinstance(to_type, types.FifoType):
        packed = ((pack(terms, element), present) for element, present in elements(to_type.element_type))
        queue = queue_of(terms, to_type.element_type.bits, to_type.capacity, packed)
        if len(entries) > to_type.capacity:
            fits = terms.le(count_present(terms, entries), terms.int(to_type.capacity))
            check(fits, f"a queue of capacity {to_type.capacity} is full")
        return Value(to_type, (queue,))

    if value.kind == "dict" and isinstance(to_type, types.MapType):
        return _convert_dict(terms, value, to_type, check)

    parts: Sequence[Type] | None = None
    if is_listed and isinstance(to_type, types.MapType):
        parts = [to_type.element_type] * len(to_type.keys)
    elif isinstance(to_type, ClassType) and (
        value.cls is to_type.cls or (is_listed and issubclass(to_type.cls, tuple))
    ):
        if to_type.visible != to_type.names and len(entries) == len(to_type.visible) and value.presence is None:
            return _record_of(terms, to_type, dict(zip(to_type.visible, value.items, strict=True)), check)
        parts = to_type.types
    if parts is None or len(parts) != len(entries):
        raise ConversionError(f"{describe(value)} is no value of {to_type}")

    check(terms.and_(*(present for _, present in entries)), f"too few elements for {to_type}")
    converted = [convert(terms, item, part, check) for item, part in zip(value.items, parts, strict=True)]
    return Value(to_type, tuple(leaf for field in converted for leaf in field.leaves))


def _convert_dict(terms: Terms, value: Aggregate, to_type: types.MapType, check: CheckCallback) -> Value:
    parts = [first_value(terms, to_type.element_type)] * len(to_type.keys)
    has_key = [terms.false] * len(to_type.keys)
    for pair, present in value.entries(terms):
        key = convert(terms, pair.items[0], to_type.domain, _guarded(terms, present, check))
        item = convert(terms, pair.items[1], to_type.element_type, _guarded(terms, present, check))
        for k in range(len(parts)):
            hit = terms.and_(present, terms.eq(ordinal_of(terms, key), terms.int(k)))
            leaves = tuple(terms.ite(hit, x, y) for x, y in zip(item.leaves, parts[k].leaves, strict=True))
            parts[k] = Value(to_type.element_type, leaves)
            has_key[k] = terms.or_(has_key[k], hit)

    check(terms.and_(*has_key), f"a dict lacks a key of {to_type}")
    return Value(to_type, tuple(leaf for part in parts for leaf in part.leaves))


def with_element(terms: Terms, container: Value, element: Value, present: Expr) -> Value:
    ordinal = ordinal_of(terms, element)
    if not isinstance(container.type, WideSetType):
        bit = terms.ite(present, terms.bit(ordinal), terms.int(0))
        return Value(container.type, (terms.bitor(container.leaf, bit),))

    leaves = list(container.leaves)
    for k, matches in possible_ordinals(terms, element):
        leaves[k] = terms.or_(leaves[k], terms.and_(present, matches))
    return Value(container.type, tuple(leaves))


def possible_ordinals(terms: Terms, value: Value) -> list[tuple[int, Expr]]:
    """Return the ordinals that a value may have in its type, each with the condition that it does."""
    value_type = value.type
    if not isinstance(value_type, types.RecordType) or isinstance(value_type, UnionType):
        ordinal = ordinal_of(terms, value)
        possible = range(max(ordinal.low, 0), min(ordinal.high + 1, value_type.size))
        return [(k, terms.eq(ordinal, terms.int(k))) for k in possible]

    ordinals = [(0, terms.true)]  # field by field, so that constant fields rule out most ordinals
    for k, part in enumerate(value_type.types):
        field_ordinals = possible_ordinals(terms, field_of(value, k))
        pairs = product(ordinals, field_ordinals)
        ordinals = [(at * part.size + j, terms.and_(before, matches)) for (at, before), (j, matches) in pairs]
    return ordinals


def count_present(terms: Terms, entries: Iterable[tuple[Any, Expr]]) -> Expr:
    return reduce(terms.add, (terms.number(present) for _, present in entries), terms.int(0))
