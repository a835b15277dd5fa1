"""Builds symbolic values from expressions and Python objects, and takes them apart as their types prescribe.

A ``Value`` is a flat tuple of leaves. The functions here find a record's fields, a map's values, an optional's
payload and a union's variants in that tuple, and compute a value's ordinal. They are the symbolic counterpart of the
types in ``language/data/``, and must use the same encoding as their ``split`` and ``join``. ``from_plain`` goes the
other way, from a Python constant to the kind of symbolic value that behaves like it.
"""

from collections import Counter, OrderedDict
from collections.abc import Callable, Sequence
from enum import Enum
from functools import cache, lru_cache, reduce
from itertools import combinations
from numbers import Number
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.language.data import types
from conclave.language.data.data_types import (
    BUILTIN_CLASSES,
    ClassType,
    UnionType,
    WideSetType,
    custom_behavior,
    field_names,
    is_frozen,
    is_record_class,
    user_attributes,
)
from conclave.language.data.types import FifoLeaf, ScalarLeaf, Type
from conclave.semantics.compiler.kinds import cases_of, is_instance_type
from conclave.semantics.compiler.symbolic_values import NONE, SET, Aggregate, Box, Opaque, Static, Value, from_cases
from conclave.semantics.frontend.classes import is_type_form
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms

_BOOL = types.BoolType()
_enum_type: Callable[[Any], types.EnumType] = lru_cache(maxsize=1024)(types.EnumType)
_int_type = lru_cache(maxsize=4096)(types.IntType)
_COMPOUND = (types.RecordType, types.OptionalType)


def integer(expr: Expr) -> Value:
    return Value(_int_type(expr.low, expr.high), (expr,))


def truth(expr: Expr) -> Value:
    return Value(_BOOL, (expr,))


def constant(terms: Terms, value_type: Type, plain: Any) -> Value:
    """Return a Python value of the given type as a symbolic constant."""
    if type(value_type) is types.IntType:  # fast path
        return Value(value_type, (terms.int(int(plain)),))
    parts = zip(value_type.leaves, value_type.split(plain), strict=True)
    return Value(value_type, tuple(typed_leaves(terms, value_type, [constant_leaf(terms, *part) for part in parts])))


def constant_leaf(terms: Terms, leaf: ScalarLeaf | FifoLeaf, plain: Any) -> Expr:
    if isinstance(leaf, FifoLeaf):
        return reduce(terms.push, map(terms.int, plain), terms.fifo_empty(leaf.bits, leaf.capacity))
    return terms.int(plain)


def first_value(terms: Terms, value_type: Type) -> Value:
    return constant(terms, value_type, value_type.first)


def leaf_expr(terms: Terms, leaf: ScalarLeaf, is_bool: bool, number: int) -> Expr:
    if is_bool:
        return terms.cell(number, 0, 1, Sort.BOOL)
    return terms.cell(number, leaf.low, leaf.high, Sort.INT)


def bool_leaves(value_type: Type) -> tuple[bool, ...]:
    """Return, for each leaf of the type, whether it is Boolean."""
    if isinstance(value_type, types.BoolType):
        return (True,)
    if isinstance(value_type, types.RecordType):
        return tuple(flag for part in value_type.types for flag in bool_leaves(part))
    if isinstance(value_type, types.MapType):
        return bool_leaves(value_type.element_type) * len(value_type.keys)
    if isinstance(value_type, types.OptionalType) and not value_type.is_scalar:
        return (True, *bool_leaves(value_type.element_type))
    return (isinstance(value_type, WideSetType),) * len(value_type.leaves)


def typed_leaves(terms: Terms, value_type: Type, leaves: Sequence[Expr]) -> list[Expr]:
    """Convert those integer leaves to Booleans that the type declares as such."""
    return [terms.truth(leaf) if flag else leaf for leaf, flag in zip(leaves, bool_leaves(value_type), strict=True)]


def from_plain(terms: Terms, value: Any, name: str | None = None) -> Any:
    """Return a Python object as a ``Value``, an ``Aggregate``, an ``Opaque`` or a ``Static``.

    If ``name`` is given, the object belongs to that constant, and each mutable part becomes a read-only ``Box``.
    """
    cls: Any = type(value)
    if cls is int:
        return integer(terms.int(value))
    if cls is bool:
        return truth(terms.bool(value))

    content: Any = None
    if isinstance(value, Enum):
        enum = _enum_type(cls)
        if has_distinct_members(cls) and any(value is member for member in enum.members):
            return Value(enum, (terms.int(enum.index(value)),))
    elif is_record_class(cls):
        if custom_behavior(cls) is None and getattr(value, "__dict__", {}).keys() <= set(field_names(cls)):
            content = instance(cls, tuple(from_plain(terms, getattr(value, part), name) for part in field_names(cls)))
    elif cls in (Counter, OrderedDict):
        content = Aggregate(tuple(from_plain(terms, item, name) for item in value.items()), "dict", cls=cls)
    elif cls in BUILTIN_CLASSES or cls.__module__.startswith("conclave.language."):
        content = to_builtin(terms, value, name) or Static(value)
    elif not _is_data(value) or isinstance(value, range | bytes | complex):
        return Static(value)

    # No symbolic value behaves like this object, so it stays a Python object.
    if content is None:
        return Opaque(value, to_builtin(terms, value))
    is_mutable = isinstance(value, (list, set, dict)) or (is_record_class(cls) and not is_frozen(cls))
    return Box(content, terms.true, name) if name and is_mutable else content


def _is_data(value: Any) -> bool:
    """Return whether an object is a number, or has some operation of a collection."""
    is_collection = any(hasattr(type(value), name) for name in ("__len__", "__getitem__", "__contains__"))
    return isinstance(value, Number) or (is_collection and not is_type_form(value))


def to_builtin(terms: Terms, value: Any, name: str | None = None) -> Any:
    """Return an object as an instance of its built-in base class, without calling its custom methods."""
    base: Any = next((base for base in BUILTIN_CLASSES if isinstance(value, base)), None)
    if base is None:
        return None

    if base is int:
        return integer(terms.int(int.__int__(value)))
    if base is str:
        return Static(str.__str__(value))
    if base is float:
        return Static(float.__float__(value))

    if base in (set, frozenset):
        # The order of a set can differ between processes, and the compiled system must not.
        items = sorted(base.__iter__(value), key=repr)
        return SET.with_entries([(from_plain(terms, item), terms.true) for item in items])
    parts = dict.items(value) if base is dict else base.__iter__(value)
    converted = []
    for item in parts:
        check_deadlines()  # a generated table can be long
        converted.append(from_plain(terms, item, name))
    return Aggregate(tuple(converted), base.__name__)


@lru_cache(maxsize=1024)
def has_distinct_members(cls: Any) -> bool:
    """Return whether the members of an enum are pairwise unequal, which a custom ``__eq__`` may break."""
    return "__eq__" not in user_attributes(cls) or not any(a == b for a, b in combinations(cls, 2))


def instance(cls: type, fields: tuple[Any, ...]) -> Aggregate:
    if cls is tuple:
        return Aggregate(fields, "tuple", cls=None)
    return Aggregate(fields, "tuple" if issubclass(cls, tuple) else "record", cls=cls)


def scalar_index(terms: Terms, value_type: Type, leaf: Expr) -> Expr:
    """Return the zero-based ordinal of a scalar in its type."""
    number = terms.number(leaf)
    if isinstance(value_type, types.IntType):
        return terms.sub(number, terms.int(value_type.low))
    return number


def ordinal_of(terms: Terms, value: Value) -> Expr:
    """Return the zero-based ordinal of a value in its type, which must be enumerable."""
    value_type = value.type
    if isinstance(value_type, UnionType):
        ordinal = terms.int(0)
        before = 0
        for variant, matches in variants_of(terms, value):
            ordinal = terms.ite(matches, terms.add(ordinal_of(terms, variant), terms.int(before)), ordinal)
            before += variant.type.size
        return ordinal

    if isinstance(value_type, types.RecordType):
        # The fields are the digits of a mixed-radix number, the first being the most significant.
        ordinal = terms.int(0)
        for k, part in enumerate(value_type.types):
            ordinal = terms.add(terms.mul(ordinal, terms.int(part.size)), ordinal_of(terms, field_of(value, k)))
        return ordinal

    if isinstance(value_type, types.OptionalType) and not value_type.is_scalar:
        inner, present = unwrap(terms, value)
        return terms.ite(present, terms.add(ordinal_of(terms, inner), terms.int(1)), terms.int(0))
    return scalar_index(terms, value_type, value.leaf)


def from_index(terms: Terms, value_type: Type, index: Expr) -> Expr:
    """The inverse of ``scalar_index``."""
    if isinstance(value_type, types.BoolType):
        return terms.truth(index)
    if isinstance(value_type, types.IntType):
        return terms.add(index, terms.int(value_type.low))
    return index


def unwrap(terms: Terms, value: Value) -> tuple[Value, Expr]:
    """Return the payload of an optional value (unspecified for None), and the condition that it is not None."""
    value_type = value.type
    assert isinstance(value_type, types.OptionalType)
    if not value_type.is_scalar:
        return Value(value_type.element_type, value.leaves[1:]), value.leaves[0]

    # A scalar encodes None as 0, and every other value as its ordinal plus 1.
    present = terms.not_(terms.eq(value.leaf, terms.int(0)))
    leaf = value.leaf
    if _may_be_time(value_type.element_type):
        # Zones follow each case of an instant, and None would decode to a time that none of them can hold.
        leaf = without_none(terms, leaf) or constant(terms, value_type, 0).leaf
    index = terms.narrow(terms.sub(leaf, terms.int(1)), 0, max(leaf.high, value_type.element_type.size) - 1)
    return Value(value_type.element_type, (from_index(terms, value_type.element_type, index),)), present


def _may_be_time(value_type: Type) -> bool:
    """Return whether a type has the range of an instant, as has a plain integer that is computed from one."""
    return isinstance(value_type, types.IntType) and value_type.size > types.ORIGIN and value_type.contains(0)


def without_none(terms: Terms, leaf: Expr) -> Expr | None:
    """Return an optional scalar with another of its cases in place of each constant None, if it has another."""

    @cache
    def pruned(expr: Expr) -> Expr | None:
        if expr.op not in (Op.ITE, Op.PICK):
            return None if expr is terms.int(0) else expr
        choice, *branches = expr.args
        other = next(filter(None, map(pruned, branches)), None)
        if other is None:
            return None
        cases = [pruned(branch) or other for branch in branches]
        return terms.ite(choice, *cases) if expr.op is Op.ITE else terms.pick(choice, cases)

    return pruned(leaf)


def field_of(value: Value, k: int) -> Value:
    value_type = value.type
    assert isinstance(value_type, types.RecordType)
    return Value(value_type.types[k], value.leaves[value_type.starts[k] : value_type.starts[k + 1]])


def map_values(value: Value) -> list[Value]:
    map_type: Any = value.type
    width = len(map_type.element_type.leaves)
    return [Value(map_type.element_type, value.leaves[k * width : (k + 1) * width]) for k in range(len(map_type.keys))]


def variants_of(terms: Terms, value: Value) -> list[tuple[Value, Expr]]:
    """Return a union value as each of its variants, with the condition that it is that variant."""
    value_type = value.type
    assert isinstance(value_type, UnionType)

    variants = []
    for k, (variant, places) in enumerate(zip(value_type.variants, value_type.field_indices, strict=True)):
        parts = (field_of(value, index) for index in places)
        pairs = zip(parts, variant.types, strict=True)
        inner = (part if part.type == field_type else unwrap(terms, part)[0] for part, field_type in pairs)
        leaves = tuple(leaf for part in inner for leaf in part.leaves)
        variants.append((Value(variant, leaves), terms.eq(value.leaf, terms.int(k))))
    return variants


def to_instance(terms: Terms, value: Value) -> Any:
    """Return a value of a class or union type as an ``Aggregate`` or ``Cases``. Other values are unchanged."""
    value_type = value.type
    if isinstance(value_type, ClassType):
        fields = (field_of(value, value_type.names.index(name)) for name in value_type.visible)
        return instance(value_type.cls, tuple(as_rule_value(terms, part) for part in fields))
    if isinstance(value_type, UnionType):
        cases = [(to_instance(terms, case), matches) for case, matches in variants_of(terms, value)]
    elif is_instance_type(value_type):
        inner, present = unwrap(terms, value)
        inner_cases = cases_of(terms, to_instance(terms, inner))
        cases = [(NONE, terms.not_(present)), *((case, terms.and_(present, matches)) for case, matches in inner_cases)]
    else:
        return value
    return from_cases(cases)


def as_rule_value(terms: Terms, value: Value) -> Any:
    """Return a value as rules see it: immutable instances are expanded by ``to_instance``."""
    if isinstance(value.type, _COMPOUND) and is_instance_type(value.type):
        return to_instance(terms, value)
    return value
