"""Symbolic comparisons: identity, order, equality and membership.

``compare`` and ``contains`` take symbolic values, and return the condition under which Python's operator is true.
Special methods of the user's classes come first (``special_methods.py``). Otherwise ``Cases`` and optional values are
split, sets are compared as bit masks if they have a common type, and sequences item by item.

A comparison that is almost surely a mistake, such as of an enum member with a string, is refused. So is one of an
unbounded counter with a plain number: states keep only the distances between counters.
"""

import math
import operator
from collections import Counter, OrderedDict
from enum import EnumMeta
from typing import Any

from conclave.language.data import types
from conclave.language.data.data_types import ClassType, WideSetType
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.semantics.compiler.conversion import (
    ConversionError,
    are_one_enum,
    are_one_record,
    common_type,
    convert,
    count_present,
    elements_of,
    has_bit,
    is_int_enum,
    possible_ordinals,
    set_type,
    with_defaults,
)
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import (
    base_type,
    describe,
    enum_of,
    has_type,
    is_counter,
    is_dict,
    is_float,
    is_none,
    is_sequence,
    is_set,
    is_set_literal,
    is_string,
)
from conclave.semantics.compiler.sequences import dense, select_entries
from conclave.semantics.compiler.special_methods import (
    AS_KEY,
    ORDER,
    as_builtin,
    classes_of,
    dispatch,
    lookup_key,
    require_consistent_hash,
    require_hashable,
)
from conclave.semantics.compiler.symbolic_values import (
    NOTHING,
    Aggregate,
    Alias,
    Cases,
    LocalSetType,
    Opaque,
    Static,
    Value,
)
from conclave.semantics.compiler.tabulation import possible_values, tabulate
from conclave.semantics.compiler.typed_values import (
    field_of,
    from_plain,
    integer,
    map_values,
    ordinal_of,
    to_instance,
    truth,
    unwrap,
)
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr

_MAX_ROUNDED = 2.0**62
"""No integer of a model is as large."""

Entries = list[tuple[Any, Expr]]
"""The items of a collection, each with the condition under which it is present."""


def compare(evaluator: Evaluator, relation: str, a: Any, b: Any, node: Node) -> Expr:
    """Evaluate any comparison except ``in``."""
    if relation == "is":
        return _identical(evaluator, a, b, node)
    if not (has_type(a, types.IntType) and has_type(b, types.IntType)):
        result = dispatch(
            evaluator, relation, [a, b], node, lambda x, y: truth(compare(evaluator, relation, x, y, node))
        )
        if result is not None:
            if result is not NOTHING and not has_type(result, types.BoolType):
                raise node.refuse(f"{node.text} gives {describe(result)}", "return a truth value from the method")
            return evaluator.truth(result, node)

    if relation == "==":
        return equal(evaluator, a, b, node)
    if relation == "!=":
        return evaluator.terms.not_(equal(evaluator, a, b, node))

    if relation in (">", ">="):
        a, b = b, a
    return _less(evaluator, a, b, strict=relation in ("<", ">"), node=node)


def entries_of(evaluator: Evaluator, value: Any) -> Entries:
    if isinstance(value, Aggregate):
        return value.entries(evaluator.terms)
    if not isinstance(value.type, types.SetType):
        evaluator.context.narrowing.note_element_read(value)
    return elements_of(evaluator.terms, value)


def _identical(evaluator: Evaluator, a: Any, b: Any, node: Node) -> Expr:
    """Evaluate ``is``, which is supported for singletons only: None, Booleans, enum members and classes."""
    if isinstance(a, Alias) and is_none(b):  # mutation cannot turn an object into None
        a = evaluator.aliases.current_value(a, node)
    a = evaluator.rvalue(a, node)
    b = evaluator.rvalue(b, node)
    if isinstance(a, Cases) or isinstance(b, Cases):
        return evaluator.test_pairs(a, b, lambda x, y: _identical(evaluator, x, y, node), node)
    if is_none(a) or is_none(b) or all(isinstance(arg, Static) and isinstance(arg.value, type) for arg in (a, b)):
        return equal(evaluator, a, b, node)

    type_a, type_b = (base_type(arg) for arg in (a, b))
    if type_a == type_b == types.BoolType() or are_one_enum(type_a, type_b):
        return equal(evaluator, a, b, node)
    if types.BoolType() in (type_a, type_b):
        return evaluator.terms.false
    raise node.refuse("is between values", "write ==")


def comparable_pair(evaluator: Evaluator, a: Any, b: Any, node: Node) -> tuple[Expr, Expr]:
    """Return the expressions of two counters of the same kind. Only their difference is meaningful."""
    a, b = (evaluator.not_none(value, "None where a number is needed", node) for value in (a, b))
    if not (is_counter(a) and is_counter(b) and a.type.is_comparable_to(b.type)):
        kind = a.type if is_counter(a) else b.type
        raise node.refuse(
            f"{describe(b if is_counter(a) else a)} cannot be compared with {kind}: a Counter keeps only differences",
            f"compare two of {kind}; where there may be none yet, declare Optional({kind})",
        )
    return a.leaf, b.leaf


# Order.


def less(evaluator: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr:
    """Return ``a < b``, or ``a <= b`` unless ``strict``. Sets are ordered by inclusion."""
    if type(a) is Cases or type(b) is Cases:
        return evaluator.test_pairs(a, b, lambda x, y: less(evaluator, x, y, strict, node), node)
    return _less(evaluator, as_builtin(evaluator, a, ORDER, node), as_builtin(evaluator, b, ORDER, node), strict, node)


def _less(evaluator: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr:
    a = evaluator.operand(a, node)
    b = evaluator.operand(b, node)
    if checks := evaluator.context.cells.number_checks:
        checks.check_comparison(evaluator, a, b, node)
    if not (has_type(a, types.IntType) and has_type(b, types.IntType)):
        result = _less_non_integer(evaluator, a, b, strict, node)
        if result is not None:
            return result

    if is_counter(a) or is_counter(b):
        x, y = comparable_pair(evaluator, a, b, node)
    else:
        x = evaluator.number(a, node)
        y = evaluator.number(b, node)
    return _less_integer(evaluator, x, y, strict)


def _less_integer(evaluator: Evaluator, x: Expr, y: Expr, strict: bool) -> Expr:
    if checks := evaluator.context.cells.number_checks:
        return checks.less(x, y, strict)
    return evaluator.terms.lt(x, y) if strict else evaluator.terms.le(x, y)


def _less_non_integer(evaluator: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr | None:
    """Compare non-integers. Return None for two integers."""
    terms = evaluator.terms
    if isinstance(a, Cases) or isinstance(b, Cases):
        return evaluator.test_pairs(a, b, lambda x, y: _less(evaluator, x, y, strict, node), node)
    if is_set(a) and is_set(b):
        return is_subset(evaluator, a, b, strict, node)
    if is_float(a) != is_float(b):
        return _less_with_float(evaluator, a, b, strict, node)
    if is_float(a) or (is_string(a) and is_string(b)):
        return evaluator.truth(tabulate(evaluator, operator.lt if strict else operator.le, [a, b], node), node)

    a, b = (to_instance(terms, arg) if has_type(arg, ClassType) else arg for arg in (a, b))
    are_records = all(isinstance(arg, Aggregate) and arg.kind == "record" for arg in (a, b))
    if are_records and (a.cls is not b.cls or not a.cls.__dataclass_params__.order):
        raise node.would_raise(
            f"{describe(a)} and {describe(b)} have no order", "compare fields, or declare @dataclass(order=True)"
        )
    if are_records or (is_sequence(a) and is_sequence(b)):
        if isinstance(a, Aggregate) and isinstance(b, Aggregate) and a.kind != b.kind:
            raise node.would_raise("a list and a tuple have no order", "make both tuples: tuple(...)")
        x = _dense_entries(evaluator, a, node)
        y = _dense_entries(evaluator, b, node)
        return _less_sequence(evaluator, x, y, strict, node)

    if any(isinstance(side, types.EnumType) and not is_int_enum(side) for side in map(base_type, (a, b))):
        raise node.refuse("enum members have no order", "derive the enum from IntEnum, or compare their .value")
    return None


def _less_with_float(evaluator: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr:
    """Compare an integer with a float, by rounding the float in the direction that preserves the result."""
    terms = evaluator.terms
    float_is_left = is_float(a)
    real = a.value if float_is_left else b.value
    number = evaluator.number(b if float_is_left else a, node)
    if not math.isfinite(real):
        return terms.bool(real < number.low if float_is_left else number.high < real)
    if abs(real) >= _MAX_ROUNDED:  # ``terms`` has to see the test, since a growing number passes any finite one
        distant = max(int(_MAX_ROUNDED) // 2, number.high + 1, 1 - number.low)
        real = distant if real > 0 else -distant

    # For an integer k, 2.5 < k means 2 < k, and 2.5 <= k means 3 <= k. With the float on the right, it is the
    # reverse.
    rounded = terms.int(math.floor(real) if float_is_left == strict else math.ceil(real))
    x, y = (rounded, number) if float_is_left else (number, rounded)
    return _less_integer(evaluator, x, y, strict)


def _dense_entries(evaluator: Evaluator, value: Any, node: Node) -> Entries:
    return dense(evaluator, value, node) if isinstance(value, Aggregate) else entries_of(evaluator, value)


def _less_sequence(evaluator: Evaluator, a: Entries, b: Entries, strict: bool, node: Node) -> Expr:
    """Compare two sequences lexicographically."""
    terms = evaluator.terms
    result = terms.false
    same_prefix = terms.true
    for (x, has_x), (y, has_y) in zip(a, b, strict=False):
        same = terms.or_(terms.not_(terms.and_(has_x, has_y)), equal(evaluator, x, y, node))
        decides = terms.and_(same_prefix, terms.not_(same))
        if decides is not terms.false:
            below = evaluator.test_under(decides, lambda x=x, y=y: less(evaluator, x, y, True, node))  # type: ignore[misc]
            result = terms.or_(result, terms.and_(decides, below))
        same_prefix = terms.and_(same_prefix, same)

    # If one sequence is a prefix of the other, their lengths decide.
    at_end = (terms.lt if strict else terms.le)(count_present(terms, a), count_present(terms, b))
    return terms.or_(result, terms.and_(same_prefix, at_end))


def as_masks(evaluator: Evaluator, a: Any, b: Any, node: Node) -> tuple[Value, Value] | None:
    """Convert two sets to one type. Return None if one of them may have elements outside that type."""
    try:
        common = set_type(evaluator.terms, evaluator.snapshot(a, node), evaluator.snapshot(b, node))
    except ConversionError:
        return None

    x, fits_a = evaluator.try_convert(a, common, node)
    y, fits_b = evaluator.try_convert(b, common, node)
    always_fit = fits_a is fits_b is evaluator.terms.true
    if x is None or y is None or not always_fit:
        return None
    return x, y


def is_subset(evaluator: Evaluator, a: Any, b: Any, strict: bool, node: Node) -> Expr:
    terms = evaluator.terms
    masks = as_masks(evaluator, a, b, node)
    if masks is None or isinstance(masks[0].type, WideSetType):
        entries = entries_of(evaluator, a)
        subset = terms.and_(*(terms.or_(terms.not_(has), contains(evaluator, b, item, node)) for item, has in entries))
        return terms.and_(subset, terms.not_(is_subset(evaluator, b, a, False, node))) if strict else subset

    x, y = (mask.leaf for mask in masks)
    subset = terms.eq(terms.bitand(x, y), x)
    return terms.and_(subset, terms.not_(terms.eq(x, y))) if strict else subset


# Equality.

_SIMPLE_TYPES = (types.BoolType, types.IntType, types.EnumType)


def equal(evaluator: Evaluator, a: Any, b: Any, node: Node) -> Expr:
    """Evaluate ``a == b`` with Python's semantics."""
    terms = evaluator.terms
    a = evaluator.rvalue(a, node)
    b = evaluator.rvalue(b, node)
    if checks := evaluator.context.cells.number_checks:
        checks.check_comparison(evaluator, a, b, node)
        if has_type(a, types.IntType) and has_type(b, types.IntType):
            return checks.equal(a.leaf, b.leaf)
    if type(a) is type(b) is Value and isinstance(a.type, _SIMPLE_TYPES) and (a.type is b.type or a.type == b.type):
        return terms.eq(a.leaves[0], b.leaves[0])  # fast path
    if isinstance(a, Cases) or isinstance(b, Cases):
        return evaluator.test_pairs(a, b, lambda x, y: equal(evaluator, x, y, node), node)

    if type(a) is type(b) is Value and are_one_enum(a.type, b.type):
        return terms.eq(*(convert(terms, side, common_type(a, b)).leaf for side in (a, b)))

    # Equality is symmetric, so the tests below need to know only one order: None on the right, a Value on the left.
    if is_none(a) or (isinstance(b, Value) and not isinstance(a, Value)):
        a, b = b, a
    if is_none(b):
        if not has_type(a, types.OptionalType):
            return terms.bool(is_none(a))
        _, present = unwrap(terms, a)
        return terms.not_(present)

    for x, y in ((a, b), (b, a)):
        if has_type(x, types.OptionalType):
            inner, present = unwrap(terms, x)
            if has_type(y, types.OptionalType):
                inner_y, present_y = unwrap(terms, y)
                same = equal(evaluator, inner, inner_y, node)
                are_same = terms.and_(present, present_y, same)
                return terms.or_(are_same, terms.and_(terms.not_(present), terms.not_(present_y)))
            return terms.and_(present, equal(evaluator, inner, y, node))

    if type(a) is type(b) is Opaque and type(a.value) is type(b.value):
        return terms.bool(a.value is b.value or bool(a.value == b.value))  # as a list compares its elements
    if not (type(a) is type(b) is Value and a.type == b.type):  # the members of one enum are distinct
        a, b = (evaluator.rvalue(as_builtin(evaluator, operand, ["__eq__"], node), node) for operand in (a, b))
    if type(a) is Opaque or type(b) is Opaque:
        return evaluator.truth(tabulate(evaluator, operator.eq, [a, b], node), node)
    return _equal_builtins(evaluator, a, b, node)


def _equal_builtins(evaluator: Evaluator, a: Any, b: Any, node: Node) -> Expr:
    """Compare two values that are not optional and have no custom ``__eq__``."""
    terms = evaluator.terms
    if isinstance(b, Value) and not isinstance(a, Value):
        a, b = b, a
    if is_set(a) and is_set(b):
        masks = as_masks(evaluator, a, b, node)
        if masks is None:
            return terms.and_(is_subset(evaluator, a, b, False, node), is_subset(evaluator, b, a, False, node))
        return _same_leaves(evaluator, *masks)
    if isinstance(b, Value):
        return _equal_values(evaluator, a, b, node)
    if isinstance(b, Aggregate):
        return _equal_aggregate(evaluator, a, b, node)
    if isinstance(a, Static) and isinstance(b, Static) and not isinstance(a.value, types.Type):
        return terms.bool(bool(a.value == b.value))
    if is_float(b) and isinstance(a, Value):
        return terms.and_(less(evaluator, a, b, False, node), less(evaluator, b, a, False, node))
    if is_string(a) and is_string(b):
        return _equal_strings(evaluator, a, b, node)
    raise node.refuse(f"{describe(a)} compared with {describe(b)}", _remedy(a, b))


def _same_leaves(evaluator: Evaluator, a: Value, b: Value) -> Expr:
    return evaluator.terms.and_(*(evaluator.terms.eq(x, y) for x, y in zip(a.leaves, b.leaves, strict=True)))


def _equal_strings(evaluator: Evaluator, a: Value, b: Any, node: Node) -> Expr:
    if isinstance(b, Static) and not any(string == b.value for string in a.type.values()):
        if evaluator.is_past_exit:  # another element has matched, so this one is no typing error
            return evaluator.terms.false
        choices = ", ".join(repr(str.__str__(string)) for string in a.type.values())
        raise node.refuse(f"{describe(a)} is never equal to {describe(b)}", f"its strings are {choices}")

    values_a = possible_values(evaluator, a, node)
    values_b = possible_values(evaluator, b, node)
    matches = (evaluator.terms.and_(is_x, is_y) for x, is_x in values_a for y, is_y in values_b if x == y)
    return evaluator.terms.or_(*matches)


def _equal_aggregate(evaluator: Evaluator, a: Any, b: Aggregate, node: Node) -> Expr:
    terms = evaluator.terms
    if has_type(a, ClassType):
        a = to_instance(terms, a)
    if isinstance(a, Aggregate) and (a.kind != b.kind or (a.kind == "record" and a.cls is not b.cls)):
        return terms.false

    if is_dict(a) and a.cls is b.cls is Counter:
        a = _without_zeros(evaluator, a, node)
        b = _without_zeros(evaluator, b, node)
    # The order of the keys matters only between two OrderedDicts, which are compared as sequences below.
    if is_dict(a) and not (a.cls is b.cls is OrderedDict):
        same = [terms.eq(a.length(terms), b.length(terms))]
        for pair, present in a.entries(terms):
            same.append(terms.or_(terms.not_(present), equals_any(evaluator, pair, b.entries(terms), node)))
        return terms.and_(*same)

    if isinstance(a, Aggregate) or (is_sequence(a) and is_sequence(b)):
        return _equal_sequences(evaluator, a, b, node)
    if has_type(a, (types.BagType, types.MapType)) and not is_set_literal(b):
        converted, fits = evaluator.try_convert(b, a.type, node)
        if converted is not None:
            return terms.and_(fits, _equal_values(evaluator, a, converted, node))
    raise node.refuse(f"{describe(a)} compared with {describe(b)}", _remedy(a, b))


def _without_zeros(evaluator: Evaluator, counter: Aggregate, node: Node) -> Aggregate:
    """Drop zero counts: ``Counter`` equality treats them as missing keys."""
    terms = evaluator.terms
    zero = integer(evaluator.terms.int(0))

    is_zero = (equal(evaluator, pair.items[1], zero, node) for pair in counter.items)
    return counter.with_entries(select_entries(terms, counter.entries(terms), is_zero, False))


def _equal_sequences(evaluator: Evaluator, a: Any, b: Any, node: Node) -> Expr:
    terms = evaluator.terms
    x, y = (terms.length(arg.leaf) if isinstance(arg, Value) else arg.length(terms) for arg in (a, b))
    same = [terms.eq(x, y)]
    if same[0] is terms.false or 0 in (x.high, y.high):
        return same[0]

    entries_a = _dense_entries(evaluator, a, node)
    entries_b = _dense_entries(evaluator, b, node)
    for (item_a, has_a), (item_b, has_b) in zip(entries_a, entries_b, strict=False):
        absent = terms.false if has_b is terms.true else terms.not_(has_a)
        same.append(terms.or_(absent, equal(evaluator, item_a, item_b, node)))
    return terms.and_(*same)


def _equal_values(evaluator: Evaluator, a: Value, b: Value, node: Node) -> Expr:
    terms = evaluator.terms
    type_a = a.type
    type_b = b.type
    if isinstance(type_a, types.FifoType) and isinstance(type_b, types.FifoType):
        return _equal_sequences(evaluator, a, b, node)
    if isinstance(type_a, types.CounterType) or isinstance(type_b, types.CounterType):
        return terms.eq(*comparable_pair(evaluator, a, b, node))
    if type_a == type_b and types.hides_fields(type_a):
        a, b = (with_defaults(terms, side) for side in (a, b))
    if (type_a == type_b and not type_a.holds_queue) or (has_type(a, types.IntType) and has_type(b, types.IntType)):
        return _same_leaves(evaluator, a, b)

    if isinstance(type_a, ClassType) and isinstance(type_b, ClassType):
        return equal(evaluator, to_instance(terms, a), to_instance(terms, b), node)
    if type(type_a) is types.RecordType and type(type_b) is types.RecordType and are_one_record(type_a, type_b):
        fields = ((field_of(a, type_a.names.index(n)), field_of(b, type_b.names.index(n))) for n in type_a.visible)
        return terms.and_(*(equal(evaluator, x, y, node) for x, y in fields))
    if isinstance(type_a, types.MapType) and type_a == type_b:
        parts = zip(map_values(a), map_values(b), strict=True)
        return terms.and_(*(equal(evaluator, x, y, node) for x, y in parts))

    if all(isinstance(side, types.IntType | types.BoolType) or is_int_enum(side) for side in (type_a, type_b)):
        # The shipped properties compare nodes, so a truth value there comes from a mistake in the model.
        if types.BoolType() in (type_a, type_b) and is_environment_file(node.position.file):
            raise node.refuse(f"{describe(a)} is compared with {describe(b)}", _remedy(a, b))
        return equal(evaluator, integer(evaluator.number(a, node)), integer(evaluator.number(b, node)), node)
    if is_string(a) and is_string(b):
        return _equal_strings(evaluator, a, b, node)
    raise node.refuse(f"{describe(a)} is never equal to {describe(b)}", _remedy(a, b))


def _remedy(*values: Any) -> str:
    for value_type in map(base_type, values):
        if isinstance(value_type, types.EnumType):
            return f"compare with a member: {value_type}.{value_type.members[0].name}"

    others = [value for value in values if not isinstance(base_type(value), types.MapType | types.RecordType)]
    for value_type in map(base_type, values if others else ()):
        if isinstance(value_type, types.MapType):
            return "for one entry, write [i] after the name of the Map"
        if isinstance(value_type, types.RecordType):
            return f"compare one of its fields: {' or '.join(f'.{name}' for name in value_type.names)}"
    return "compare values of one type"


# Membership.


def equals_any(evaluator: Evaluator, element: Any, entries: Entries, node: Node) -> Expr:
    return evaluator.terms.or_(*matches_of(evaluator, element, entries, node))


def matches_of(evaluator: Evaluator, element: Any, entries: Entries, node: Node) -> list[Expr]:
    """Return, for each entry, the condition that it is present and equals ``element``."""
    return [evaluator.terms.and_(present, equal(evaluator, element, item, node)) for item, present in entries]


def contains(evaluator: Evaluator, container: Any, element: Any, node: Node) -> Expr:
    """Evaluate ``element in container`` for a collection, domain or range."""
    terms = evaluator.terms
    result = dispatch(evaluator, "in", [container, element], node, lambda a, b: truth(contains(evaluator, a, b, node)))
    if result is not None:
        return evaluator.truth(result, node)

    container = evaluator.rvalue(evaluator.not_none(container, "in None", node), node)
    if isinstance(container, Cases):
        return evaluator.test_cases(container, lambda case: contains(evaluator, case, element, node), node)
    if is_string(container):
        return evaluator.truth(tabulate(evaluator, operator.contains, [container, element], node), node)

    domain = container.value if isinstance(container, Static) else None
    if (members := enum_of(container)) is not None:
        domain = types.EnumType(members)
        if type(members) is not EnumMeta or not has_type(element, types.EnumType) or element.type != domain:
            return evaluator.truth(tabulate(evaluator, lambda value: value in members, [element], node), node)
    if not isinstance(container, Aggregate) and not _has_same_enum(evaluator, container, domain, element):
        as_builtin(evaluator, element, ["__eq__"], node)

    if has_type(container, types.MapType):
        return to_map_key(evaluator, container.type.domain, element, node)[1]
    if isinstance(domain, types.Type) and domain.is_scalar:
        return _in_domain(evaluator, domain, element, node)
    if isinstance(domain, range):
        return equals_any(evaluator, element, [(from_plain(terms, k), terms.true) for k in domain], node)

    # Python hashes the element here, so what it cannot hash must be refused, although no hash is computed.
    if has_type(container, LocalSetType) or is_set_literal(container):
        require_hashable(evaluator, lookup_key(evaluator, element, node), "in a set", node)
        require_consistent_hash(evaluator, [element, *(item for item, _ in entries_of(evaluator, container))], node)
    if is_dict(container):
        require_hashable(evaluator, element, AS_KEY, node)
        require_consistent_hash(evaluator, [element, *(pair.items[0] for pair in container.items)], node)
        return equals_any(evaluator, element, container.keys(terms), node)
    if has_type(container, types.SetType):
        return _in_set(evaluator, container, element, node)

    is_listed = isinstance(container, Aggregate) and container.kind != "record"
    if is_listed or has_type(container, (types.BagType, types.FifoType)):
        with terms.quantifying():
            entries = entries_of(evaluator, container)
        return equals_any(evaluator, element, entries, node)
    raise node.refuse(f"in {describe(container)}", "use in with a collection, a range or a domain")


def _in_domain(evaluator: Evaluator, domain: types.Type, element: Any, node: Node) -> Expr:
    converted, fits = evaluator.try_convert(element, domain, node)
    is_number = isinstance(base_type(element), types.BoolType) or is_float(element)
    if converted is None and is_number:  # ``True in range(2)`` holds in Python, but a domain has one class of values
        raise node.refuse(f"{describe(element)} in the type {domain}", "make a whole number of it: int(...)")
    return fits


def _has_same_enum(evaluator: Evaluator, container: Any, domain: Any, element: Any) -> bool:
    """Return whether the elements or keys of a declared collection or domain have the enum type of ``element``."""
    declared = getattr(container, "type", container) if domain is None else domain
    while isinstance(declared, types.Type) and not isinstance(declared, types.EnumType):
        declared = getattr(declared, "domain", getattr(declared, "element_type", None))
    return isinstance(declared, types.EnumType) and set(classes_of(evaluator, element)) == {declared.element_type}


def to_map_key(evaluator: Evaluator, domain: types.Type, key: Any, node: Node) -> tuple[Value | None, Expr]:
    """Convert ``key`` to a map's key type. Also return the condition under which it is in the domain."""
    converted, fits = evaluator.try_convert(key, domain, node)
    if converted is None and not is_none(key):
        raise node.refuse(f"{describe(key)} as a key of this map", f"keys of this map are of {domain}")
    return converted, fits


def _in_set(evaluator: Evaluator, container: Value, element: Any, node: Node) -> Expr:
    terms = evaluator.terms
    declared = container.type
    assert isinstance(declared, types.SetType)
    converted, fits = evaluator.try_convert(element, declared.element_type, node)
    if converted is None and (is_none(element) or isinstance(declared, LocalSetType)):
        return equals_any(evaluator, element, entries_of(evaluator, container), node)
    if converted is None:
        raise node.refuse(
            f"{describe(element)} in a set of {declared.element_type}", f"elements are of {declared.element_type}"
        )

    if isinstance(declared, WideSetType):
        hits = (terms.and_(matches, container.leaves[k]) for k, matches in possible_ordinals(terms, converted))
        return terms.and_(fits, terms.or_(*hits))
    return terms.and_(fits, has_bit(terms, container.leaf, terms.bit(ordinal_of(terms, converted))))
