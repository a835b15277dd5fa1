"""Maps values of an implementation to values of the model, and back: enums by name, records by field."""

from collections.abc import Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from typing import Any

from conclave.base.errors import ModelFault, UsageError
from conclave.language.data import types
from conclave.language.data.data_types import ClassType, UnionType
from conclave.language.data.types import Plain, Type
from conclave.language.data.values import View, to_plain

UNKNOWN: Any = object()
"""Marks that the model has no value to fill in from, so the implementation's value must be complete."""


class TypeMismatch(Exception):
    """A value that the model's type does not contain."""


def to_model_value(value_type: Type, value: Any, default: Plain = UNKNOWN) -> Plain:
    """Convert an implementation's ``value`` to a plain value of ``value_type``, or raise ``TypeMismatch``.

    Record fields and map keys that ``value`` omits are taken from ``default``, the model's own value.
    """
    if isinstance(value, View):
        try:
            return to_plain(value_type, value)
        except ModelFault as error:
            raise TypeMismatch(str(error)) from None
    if isinstance(value_type, types.OptionalType):
        if value is None:
            return None
        return to_model_value(value_type.element_type, value, UNKNOWN if default is None else default)
    if isinstance(value_type, types.EnumType):
        name = value.name if isinstance(value, Enum) else value
        if not isinstance(name, str) or name not in value_type.element_type.__members__:
            raise _mismatch(value_type, value)
        return value_type.element_type[name]

    if isinstance(value_type, UnionType):
        return _variant(value_type, value, default)
    if isinstance(value_type, types.RecordType):
        return _convert_parts(dict(value_type.fields), _fields(value_type, value), default, value_type)
    if isinstance(value_type, types.MapType):
        part_types = dict.fromkeys(value_type.keys, value_type.element_type)
        return _convert_parts(part_types, _map_items(value_type, value), default, value_type)

    if value_type.is_scalar:
        # An integer whose size is open has no bound that the implementation could exceed.
        is_open = isinstance(value_type, types.IntType) and value_type.is_open and type(value) is int
        if not is_open and not value_type.contains(value):
            raise _mismatch(value_type, value)
        return value

    elements = [to_model_value(value_type.element_type, element) for element in _elements(value_type, value)]  # type: ignore[attr-defined]
    if isinstance(value_type, types.SetType):
        return frozenset(elements)
    if isinstance(value_type, types.BagType):
        return value_type.canonical(elements)
    return tuple(elements)


def denotes(value_type: Type, value: Any, expected: Plain) -> bool:
    """Return whether an implementation's ``value`` is ``expected``, as far as it has its parts."""
    try:
        return bool(to_model_value(value_type, value, expected) == expected)
    except TypeMismatch:
        return False


def _variant(value_type: UnionType, value: Any, default: Plain) -> Plain:
    """Convert a value of a union: choose the variant by class name, or else the only one with these fields."""
    given = dict(_fields(value_type, value))
    name = given.pop("class", type(value).__name__)
    matches = [variant for variant in value_type.variants if variant.cls.__name__ == name]
    if not matches and "class" not in _fields(value_type, value):
        matches = [variant for variant in value_type.variants if set(given) == set(variant.names)]
        matches = matches or [variant for variant in value_type.variants if set(given) <= set(variant.names)]

    if not matches:
        raise _mismatch(value_type, value)
    if len(matches) > 1:
        names = [variant.cls.__name__ for variant in matches]
        raise UsageError(
            f"{value!r} may be {' or '.join(names)}: use a class of that name, or a dictionary with "
            f'"class": "{names[0]}"'
        )

    # The model's value can fill in omitted fields only if it is of the same variant.
    (match,) = matches
    fallback = UNKNOWN
    if default is not UNKNOWN:
        default_variant, default_value = value_type.variant(default)
        if default_variant == match:
            fallback = default_value

    converted = to_model_value(match, given, fallback)
    return value_type.inject(value_type.variants.index(match), converted)


def _convert_parts(part_types: Mapping[Any, Type], given: Mapping[Any, Any], default: Plain, value_type: Type) -> Plain:
    """Convert the parts of a record or map, and fill in omitted ones from ``default``."""
    for name in given:
        if name not in part_types:
            raise TypeMismatch(f"there is no {name} in {value_type}")
    if default is UNKNOWN and len(given) < len(part_types):
        missing = next(name for name in part_types if name not in given)
        raise TypeMismatch(f"{given} does not say what {missing} is")

    defaults = [UNKNOWN] * len(part_types) if default is UNKNOWN else default
    return tuple(
        to_model_value(part, given[name], fallback) if name in given else fallback
        for (name, part), fallback in zip(part_types.items(), defaults, strict=True)
    )


def _fields(value_type: Type, value: Any) -> Mapping[str, Any]:
    if isinstance(value, Mapping):
        return value
    if is_dataclass(value) and not isinstance(value, type):
        return {field.name: getattr(value, field.name) for field in fields(value)}
    if hasattr(value, "_asdict"):
        return dict(value._asdict())

    is_tuple_type = isinstance(value_type, ClassType) and value_type.cls is tuple
    names = value_type.names if isinstance(value_type, ClassType) else ()
    if is_tuple_type and isinstance(value, tuple | list) and len(value) == len(names):
        return dict(zip(names, value, strict=True))
    raise _mismatch(value_type, value)


def _map_items(value_type: types.MapType, value: Any) -> Mapping[Plain, Any]:
    if isinstance(value, Mapping):
        return {to_model_value(value_type.domain, key): item for key, item in value.items()}
    items = _elements(value_type, value)
    if len(items) != len(value_type.keys):
        raise _mismatch(value_type, value)
    return dict(zip(value_type.keys, items, strict=True))


def _elements(value_type: Type, value: Any) -> list[Any]:
    if isinstance(value, str | bytes | Mapping) or not hasattr(value, "__iter__"):
        raise _mismatch(value_type, value)
    return list(value)


def _mismatch(value_type: Type, value: Any) -> TypeMismatch:
    return TypeMismatch(f"{value!r} is no value of {value_type}")


def plain_python(value_type: Type, value: Plain) -> Any:
    """Convert a value to built-in types: enums by name, records by field."""
    if value is None:
        return None
    if isinstance(value_type, types.OptionalType):
        return plain_python(value_type.element_type, value)
    if isinstance(value_type, types.EnumType):
        return value.name
    if isinstance(value_type, types.RecordType):
        return {name: plain_python(part, item) for (name, part), item in zip(value_type.fields, value, strict=True)}
    if isinstance(value_type, types.MapType | types.FifoType | types.BagType | types.SetType):
        return [plain_python(value_type.element_type, item) for item in value]
    return value
