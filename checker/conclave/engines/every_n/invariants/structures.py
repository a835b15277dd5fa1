"""How the values of a model are flattened to the integers that the formulas speak of, and how NumPy computes on them.

Guessing, validation and diagnosis share this encoding. Start with ``numbers_of``.
"""

from collections.abc import Iterator
from functools import reduce
from typing import Any

import numpy as np
import z3

from conclave.engines.every_n.translation.signature import Term
from conclave.language.data import types
from conclave.language.data.data_types import LiteralType
from conclave.language.data.ever_sent import SentSetType

Values = Any
"""A NumPy array of integers or Booleans."""

NONE = -(2**40)
"""The integer that represents None in tables."""

COLLECTIONS = (types.SetType, types.FifoType, types.BagType, SentSetType)


def enum_index(member: Term) -> int:
    sort = member.sort()
    return next(k for k in range(sort.num_constructors()) if sort.constructor(k).eq(member.decl()))


OPERATIONS: dict[int, Any] = {
    z3.Z3_OP_TRUE: lambda: np.True_,
    z3.Z3_OP_FALSE: lambda: np.False_,
    z3.Z3_OP_AND: lambda *parts: reduce(np.logical_and, parts),
    z3.Z3_OP_OR: lambda *parts: reduce(np.logical_or, parts),
    z3.Z3_OP_NOT: np.logical_not,
    z3.Z3_OP_IMPLIES: lambda a, b: np.logical_or(np.logical_not(a), b),
    z3.Z3_OP_ITE: np.where,
    z3.Z3_OP_EQ: np.equal,
    z3.Z3_OP_LT: np.less,
    z3.Z3_OP_LE: np.less_equal,
    z3.Z3_OP_GT: np.greater,
    z3.Z3_OP_GE: np.greater_equal,
    z3.Z3_OP_ADD: lambda *parts: sum(parts),
    z3.Z3_OP_DISTINCT: np.not_equal,
    z3.Z3_OP_SUB: lambda *parts: reduce(np.subtract, parts),
    z3.Z3_OP_UMINUS: np.negative,
    z3.Z3_OP_IDIV: np.floor_divide,
    z3.Z3_OP_MOD: np.mod,
    z3.Z3_OP_MUL: lambda a, b: a * b,
}
"""The operators that occur in predicates and properties."""


def is_map(typ: types.Type) -> bool:
    return isinstance(typ, types.MapType) and not isinstance(typ, SentSetType)


def map_entries(typ: Any, value: Any) -> Iterator[tuple[tuple[int, ...], Any, Any]]:
    """Yield the keys, the type and the value of each entry of nested maps."""
    if is_map(typ):
        for key, item in zip(typ.keys, value, strict=True):
            for keys, entry_type, entry in map_entries(typ.element_type, item):
                yield (*numbers_of(typ.domain, key), *keys), entry_type, entry
    else:
        yield (), typ, value


def entries_of(typ: Any, value: Any) -> Iterator[tuple[tuple[int, ...], tuple[int, ...]]]:
    """Yield the keys of a value with the scalars under them. For sets and links, the elements are the keys."""
    for keys, entry_type, entry in map_entries(typ, value):
        if isinstance(entry_type, COLLECTIONS):
            yield from (((*keys, *numbers_of(element_type(entry_type), element)), (1,)) for element in entry)
        else:
            yield keys, numbers_of(entry_type, entry)


def element_type(collection: Any) -> Any:
    return collection.domain if isinstance(collection, SentSetType) else collection.element_type


def numbers_of(typ: Any, value: Any) -> tuple[Any, ...]:
    """Flatten a value to integers. A set becomes a frozenset of integers."""
    if isinstance(typ, types.OptionalType) and not typ.is_scalar:
        inner = typ.element_type
        return (int(value is not None), *numbers_of(inner, inner.first if value is None else value))
    if isinstance(typ, types.RecordType):
        return tuple(number for part, item in zip(typ.types, value, strict=True) for number in numbers_of(part, item))
    if is_enumeration(typ):
        return (typ.index(value),)
    if value is None:
        return (NONE,)
    if isinstance(typ, types.FifoType):  # inside a message
        first = value[0] if value else typ.element_type.first
        return int(bool(value)), int(first), frozenset(map(int, value))
    if isinstance(typ, types.SetType):
        return (frozenset(number for item in value for number in numbers_of(typ.element_type, item)),)
    return (int(value),)


def is_enumeration(typ: types.Type) -> bool:
    """Return whether the formulas give a type an enumeration sort, whose values are numbered as in ``typ.index``."""
    if isinstance(typ, types.OptionalType):
        return isinstance(typ.element_type, types.BoolType) or is_enumeration(typ.element_type)
    return isinstance(typ, types.EnumType | LiteralType)
