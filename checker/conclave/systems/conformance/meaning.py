"""What a value of an implementation is in the model: enums go by name, records by field, as far as it tells."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from typing import Any

from conclave.base.errors import ModelFault, UsageError
from conclave.language import types
from conclave.language.data_types import ClassType, UnionType
from conclave.language.types import Plain, Type
from conclave.language.values import View, lower

UNKNOWN: Any = object()
"""The model has nothing in the place of a value: then the implementation has to tell all of it."""


class Misfit(Exception):
    """A value that the model cannot have in this place."""


def meaning(of: Type, value: Any, held: Plain = UNKNOWN) -> Plain:
    """The value of type ``of`` that an implementation means by ``value``.

    Fields of records and keys of maps that it does not tell are as in ``held``, which is what the model has there.
    Raises ``Misfit`` where the type has no such value.
    """
    if isinstance(value, View):
        return _own(of, value)
    if isinstance(of, types.OptionalType):
        return None if value is None else meaning(of.of, value, UNKNOWN if held is None else held)
    if isinstance(of, types.EnumType):
        return _member(of, value)
    if isinstance(of, UnionType):
        return _variant(of, value, held)
    if isinstance(of, types.RecordType):
        return _parts(dict(of.fields), _fields(of, value), held, of)
    if isinstance(of, types.MapType):
        return _parts(dict.fromkeys(of.keys, of.of), _keyed(of, value), held, of)
    if of.is_scalar:
        is_open = isinstance(of, types.IntType) and of.is_open and type(value) is int
        if not is_open and not of.contains(value):
            raise _misfit(of, value)
        return value
    found = [meaning(of.of, one) for one in _elements(of, value)]  # type: ignore[attr-defined]
    if isinstance(of, types.SetType):
        return frozenset(found)
    return of.canonical(found) if isinstance(of, types.BagType) else tuple(found)


def _own(of: Type, value: View) -> Plain:
    """A value that was made with a type of the model itself."""
    try:
        return lower(of, value)
    except ModelFault as problem:
        raise Misfit(str(problem)) from None


def _member(of: types.EnumType, value: Any) -> Plain:
    name = value.name if isinstance(value, Enum) else value
    if not isinstance(name, str) or name not in of.of.__members__:
        raise _misfit(of, value)
    return of.of[name]


def _variant(of: UnionType, value: Any, held: Plain) -> Plain:
    """A value of one of several classes: that of the same name, or else the only one that has the fields."""
    told = dict(_fields(of, value))
    name = told.pop("class", type(value).__name__)
    fitting = [one for one in of.variants if one.cls.__name__ == name]
    if not fitting and "class" not in _fields(of, value):
        fitting = [one for one in of.variants if set(told) == set(one.names)]
        fitting = fitting or [one for one in of.variants if set(told) <= set(one.names)]
    if not fitting:
        raise _misfit(of, value)
    if len(fitting) > 1:
        names = [one.cls.__name__ for one in fitting]
        raise UsageError(
            f"{value!r} may be {' or '.join(names)}: use a class of that name, or a dictionary with "
            f'"class": "{names[0]}"'
        )
    known, own = (None, UNKNOWN) if held is UNKNOWN else of.variant(held)
    (one,) = fitting
    return of.of_variant(of.variants.index(one), meaning(one, told, own if known == one else UNKNOWN))


def _parts(types_: Mapping[Any, Type], told: Mapping[Any, Any], held: Plain, of: Type) -> Plain:
    """The parts of a record or map, of which some may be left out."""
    for name in told:
        if name not in types_:
            raise Misfit(f"there is no {name} in {of}")
    if held is UNKNOWN and len(told) < len(types_):
        lacking = next(name for name in types_ if name not in told)
        raise Misfit(f"{told} does not say what {lacking} is")
    known = [UNKNOWN] * len(types_) if held is UNKNOWN else held
    return tuple(
        meaning(part, told[name], one) if name in told else one
        for (name, part), one in zip(types_.items(), known, strict=True)
    )


def _fields(of: Type, value: Any) -> Mapping[str, Any]:
    if isinstance(value, Mapping):
        return value
    if is_dataclass(value) and not isinstance(value, type):
        return {field.name: getattr(value, field.name) for field in fields(value)}
    if hasattr(value, "_asdict"):
        named: Mapping[str, Any] = value._asdict()
        return named
    if (
        isinstance(of, ClassType)
        and of.cls is tuple
        and isinstance(value, tuple | list)
        and len(value) == len(of.names)
    ):
        return dict(zip(of.names, value, strict=True))
    raise _misfit(of, value)


def _keyed(of: types.MapType, value: Any) -> Mapping[Plain, Any]:
    """A map may be told as a list, too."""
    if isinstance(value, Mapping):
        return {meaning(of.domain, key): one for key, one in value.items()}
    told = _elements(of, value)
    if len(told) != len(of.keys):
        raise _misfit(of, value)
    return dict(zip(of.keys, told, strict=True))


def _elements(of: Type, value: Any) -> list[Any]:
    if isinstance(value, str | bytes | Mapping) or not hasattr(value, "__iter__"):
        raise _misfit(of, value)
    return list(value)


def _misfit(of: Type, value: Any) -> Misfit:
    return Misfit(f"{value!r} is no value of {of}")
