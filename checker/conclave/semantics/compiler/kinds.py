"""Tests for the kind of a symbolic value, and its description in messages.

One Python type can have several representations: a set is a typed ``Value`` or an ``Aggregate``, and a sequence may
be a queue. These predicates hide that. They read no state and do not look into a ``Box``, so pass them the result of
``Evaluator.peek`` or ``Evaluator.rvalue``.
"""

from collections.abc import Sequence
from enum import Enum
from typing import Any

from conclave.language.data import types
from conclave.language.data.data_types import ClassType, LiteralType, UnionType
from conclave.language.data.types import Type
from conclave.semantics.compiler.symbolic_values import (
    Aggregate,
    Alias,
    Box,
    Cases,
    Closure,
    LocalSetType,
    Method,
    NetworkReference,
    Opaque,
    Place,
    SelfReference,
    Static,
    Stream,
    Text,
    Value,
)
from conclave.semantics.transitions.expr import Expr, Terms

_MAX_CASES_SHOWN = 4


def has_type(value: Any, type_class: Any) -> bool:
    """Return whether ``value`` is a ``Value``, ``Place`` or ``Alias`` whose type is an instance of ``type_class``."""
    return isinstance(value, (Value, Place, Alias)) and isinstance(value.type, type_class)


def without_optional(value_type: Any) -> Any:
    return value_type.element_type if isinstance(value_type, types.OptionalType) else value_type


def is_instance_type(value_type: Type) -> bool:
    """Return whether rules see the values of a type as immutable instances, or None."""
    inner = without_optional(value_type)
    return isinstance(inner, UnionType) or (isinstance(inner, ClassType) and inner.is_frozen)


def cases_of(terms: Terms, value: Any) -> Sequence[tuple[Any, Expr]]:
    """Return the guarded cases of a value. Anything but ``Cases`` has exactly one."""
    return value.cases if isinstance(value, Cases) else [(value, terms.true)]


def is_none(value: Any) -> bool:
    return isinstance(value, Static) and value.value is None


def is_set(value: Any) -> bool:
    if isinstance(value, Value):
        return isinstance(value.type, types.SetType)
    return is_set_literal(value)


def is_set_literal(value: Any) -> bool:
    return isinstance(value, Aggregate) and value.kind == "set"


def is_declared(value: Any) -> bool:
    """Return whether a value is a set from a state variable, or is computed from one."""
    return has_type(value, types.SetType) and not isinstance(value.type, LocalSetType)


def is_sequence(value: Any) -> bool:
    """Return whether ``value`` is a tuple, a list or a queue."""
    if isinstance(value, Value):
        return isinstance(value.type, types.FifoType)
    return isinstance(value, Aggregate) and value.kind in ("tuple", "list")


def is_range(value: Any) -> bool:
    return isinstance(value.value, range) if isinstance(value, Static) else type(value) is Stream and value.cls is range


def is_deque(value: Any) -> bool:
    return isinstance(value, Aggregate) and value.kind == "deque"


def is_dict(value: Any) -> bool:
    return isinstance(value, Aggregate) and value.kind == "dict"


def is_mapping(value: Any) -> bool:
    return is_dict(value) or has_type(value, types.MapType)


def base_type(value: Any) -> types.Type | None:
    return without_optional(value.type) if isinstance(value, Value) else None


def is_string(value: Any) -> bool:
    """Return whether a value is a string or an optional string."""
    value_type = base_type(value)
    if isinstance(value, Static):
        return isinstance(value.value, str)
    is_str_enum = isinstance(value_type, types.EnumType) and issubclass(value_type.element_type, str)
    return is_str_enum or isinstance(value_type, LiteralType)


def is_counter(value: Any) -> bool:
    return isinstance(base_type(value), types.CounterType)


def is_float(value: Any) -> bool:
    """Return whether any case of a value is a float."""
    if isinstance(value, Cases):
        return any(is_float(case) for case, _ in value.cases)
    return isinstance(value, Static) and isinstance(value.value, float)


def is_opaque(value: Any) -> bool:
    return type(value) is Opaque or (type(value) is Cases and any(is_opaque(case) for case, _ in value.cases))


def is_iterator(value: Any) -> bool:
    """Return whether any case of ``value`` is a generator or another iterator."""
    if type(value) is Cases:
        return any(is_iterator(case) for case, _ in value.cases)
    return type(value) is Stream and not value.is_view


def enum_of(value: Any) -> type[Enum] | None:
    cls = value.value if isinstance(value, Static) else None
    return cls if isinstance(cls, type) and issubclass(cls, Enum) else None


def describe(value: Any) -> str:
    """Describe a value for an error message."""
    if isinstance(value, Value):
        is_literal = isinstance(value.type, types.IntType) and value.type.size == 1
        return str(value.type.first) if is_literal else f"a value of {value.type}"
    if is_none(value):
        return "None"
    if isinstance(value, Aggregate):
        return f"a {value.cls.__name__ if value.cls else value.kind}"
    if isinstance(value, Opaque):
        return f"a constant of class {type(value.value).__name__}"

    if isinstance(value, Place):
        return value.text
    if isinstance(value, Alias):
        return value.place.text
    if isinstance(value, Box):
        return describe(value.first)
    if isinstance(value, Cases):
        distinct = list(dict.fromkeys(describe(case) for case, _ in value.cases))
        return " or ".join(distinct[:_MAX_CASES_SHOWN]) or "nothing"
    if isinstance(value, Stream) and value.is_view:
        return "a range" if is_range(value) else "a view of a dict"
    if isinstance(value, Closure | Stream | Text):
        return {Closure: "a function", Stream: "an iterator", Text: "a formatted string"}[type(value)]

    if isinstance(value, Static) and isinstance(value.value, str):
        return f"the text {value.value!r}"
    if isinstance(value, Static) and isinstance(value.value, float):
        return "a fraction"
    if isinstance(value, Static) and isinstance(value.value, types.Type):
        return f"the type {value.value}"
    if isinstance(value, Static):
        # The default repr shows an address, which tells the reader nothing and differs between runs.
        has_repr = " at 0x" not in repr(value.value)
        shown = repr(value.value) if has_repr else f"an object of class {type(value.value).__name__}"
        return getattr(value.value, "__name__", None) or shown

    if isinstance(value, SelfReference):
        return "the model itself"
    if isinstance(value, NetworkReference):
        return f"the network {value.name}"
    if isinstance(value, Method):
        return f"the method {value.name}"
    return repr(value)
