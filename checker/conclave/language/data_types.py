"""Concrete types for data as Python declares it: strings of a ``Literal``, classes of records, and unions of these."""

from __future__ import annotations

import collections
import dataclasses
import inspect
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import cached_property, lru_cache
from types import MemberDescriptorType
from typing import Any

from conclave.language.types import Leaf, Plain, RecordType, ScalarLeaf, ScalarType, SetType, Type


@dataclass(frozen=True)
class LiteralType(ScalarType):
    """Some strings, in the order in which they are listed."""

    strings: tuple[str, ...]

    @property
    def size(self) -> int:
        return len(self.strings)

    def contains(self, value: Plain) -> bool:
        return isinstance(value, str) and value in self.strings

    def index(self, value: Plain) -> int:
        return self.strings.index(value)

    def at(self, index: int) -> Plain:
        return self.strings[index]

    def __str__(self) -> str:
        return f"Literal[{', '.join(map(repr, self.strings))}]"


def is_record_class(cls: Any) -> bool:
    """Whether something is a dataclass or the class of a named tuple."""
    is_class = isinstance(cls, type)
    return is_class and (dataclasses.is_dataclass(cls) or (issubclass(cls, tuple) and hasattr(cls, "_fields")))


def field_names(cls: Any) -> tuple[str, ...]:
    """The fields of such a class, in order."""
    return tuple(cls._fields if issubclass(cls, tuple) else (one.name for one in dataclasses.fields(cls)))


def field_defaults(cls: Any) -> dict[str, Any]:
    """The fields of such a class that have defaults, with these."""
    if issubclass(cls, tuple):
        return dict(getattr(cls, "_field_defaults", {}))
    fields, missing = dataclasses.fields(cls), dataclasses.MISSING
    given = {one.name: one.default for one in fields if one.default is not missing}
    return given | {one.name: one.default_factory() for one in fields if callable(one.default_factory)}


def is_frozen(cls: Any) -> bool:
    """Whether the instances of such a class never change."""
    return issubclass(cls, tuple) or bool(cls.__dataclass_params__.frozen)


BUILT_IN = (int, str, float, tuple, list, set, frozenset, dict)
"""The classes of Python whose operations the compiler implements."""

_GENERATED = ("<string>", collections.__file__, dataclasses.__file__)
"""The files of the methods that ``dataclass`` and ``namedtuple`` add to a class."""

_TUPLE_FIELD = type(vars(collections.namedtuple("Pair", "first"))["first"])


def own_attributes(cls: Any) -> frozenset[str]:
    """The attributes of a class, except those of built-in classes, of ``Enum``, and the generated ones of records."""
    return _own_attributes(cls)


@lru_cache(maxsize=1024)
def _own_attributes(cls: type) -> frozenset[str]:
    is_own: dict[str, bool] = {}
    for base in reversed(cls.__mro__):
        is_record = "_fields" in vars(base) or "__dataclass_fields__" in vars(base)
        for name, value in vars(base).items():
            code = getattr(getattr(value, "__func__", value), "__code__", None)
            is_generated = is_record and getattr(code, "co_filename", None) in _GENERATED
            is_own[name] = base not in (object, Enum, *BUILT_IN) and not is_generated
    return frozenset(name for name in is_own if is_own[name])


@lru_cache(maxsize=1024)
def beyond_fields(cls: Any) -> str | None:
    """What makes the instances of such a class more than their fields; None if nothing does."""
    is_tuple = issubclass(cls, tuple)
    names = ["__post_init__", "__init__", "__eq__", "__lt__", "__bool__", "__len__", "__getattr__", "__getattribute__"]
    names += ["__class__", *([] if is_tuple else ["__new__"]), *([] if is_frozen(cls) else ["__setattr__"])]
    own = _own_attributes.__wrapped__(cls)  # not cached: the file that declares the class may still add methods
    for name in names:
        if name in own:
            return name
    if type(cls).__call__ is not type.__call__:
        return f"the metaclass {type(cls).__name__}"
    for name in field_names(cls):
        kind = type(inspect.getattr_static(cls, name, None))
        if kind is not _TUPLE_FIELD and (is_tuple or (hasattr(kind, "__set__") and kind is not MemberDescriptorType)):
            return f"an attribute that hides the field {name}"
    if is_tuple:
        return None
    for option in ("eq", "init"):
        if not getattr(cls.__dataclass_params__, option):
            return f"{option}=False"
    return next((f"options for {one.name}" for one in dataclasses.fields(cls) if not (one.init and one.compare)), None)


@dataclass(frozen=True)
class ClassType(RecordType):
    """A record whose values rules see as instances of a class: a dataclass, a named tuple, or ``tuple`` itself."""

    cls: type

    @cached_property
    def is_frozen(self) -> bool:
        """Whether a value can only be replaced as a whole."""
        return is_frozen(self.cls)

    def show(self, value: Plain) -> str:
        if self.cls is tuple:
            return f"({', '.join(of.show(part) for of, part in zip(self.types, value, strict=True))})"
        return self.cls.__name__ + super().show(value)

    def __str__(self) -> str:
        return f"tuple[{', '.join(map(str, self.types))}]" if self.cls is tuple else self.cls.__name__


@dataclass(frozen=True)
class UnionType(RecordType):
    """A value of one of several classes, as a record: the name of the class, then the fields of all classes.

    places: for each variant, where its fields are. The fields that it lacks hold their first values.
    """

    variants: tuple[ClassType, ...]
    places: tuple[tuple[int, ...], ...]

    def variant(self, value: Plain) -> tuple[ClassType, Plain]:
        """The type of the class that a value is of, and the value in that type."""
        k = self.types[0].index(value[0])
        return self.variants[k], tuple(value[place] for place in self.places[k])

    def of_variant(self, k: int, value: Plain) -> Plain:
        """The value for one of the type of variant ``k``."""
        parts = [self.types[0].at(k), *(of.first for of in self.types[1:])]
        for place, part in zip(self.places[k], value, strict=True):
            parts[place] = part
        return tuple(parts)

    @cached_property
    def size(self) -> int:
        return sum(one.size for one in self.variants)

    @property
    def first(self) -> Plain:
        return self.of_variant(0, self.variants[0].first)

    def contains(self, value: Plain) -> bool:
        if not super().contains(value):
            return False
        of, own = self.variant(value)
        return of.contains(own) and self.of_variant(self.variants.index(of), own) == value

    def values(self) -> Iterator[Plain]:
        return (self.of_variant(k, value) for k, one in enumerate(self.variants) for value in one.values())

    def index(self, value: Plain) -> int:
        of, own = self.variant(value)
        return sum(one.size for one in self.variants[: self.variants.index(of)]) + of.index(own)

    def at(self, index: int) -> Plain:
        for k, one in enumerate(self.variants):
            if index < one.size:
                return self.of_variant(k, one.at(index))
            index -= one.size
        raise IndexError(index)

    def show(self, value: Plain) -> str:
        of, own = self.variant(value)
        return of.show(own)

    def __str__(self) -> str:
        return " | ".join(map(str, self.variants))


def has_union(of: Type) -> bool:
    """Whether a union occurs in a type: then not every combination of its fields is a value."""
    parts = of.types if isinstance(of, RecordType) else [getattr(of, "of", None)]
    return isinstance(of, UnionType) or any(has_union(part) for part in parts if isinstance(part, Type))


@dataclass(frozen=True)
class WideSetType(SetType):
    """A set with too many possible elements for one mask: a leaf for each, whether it is in."""

    @property
    def width(self) -> int:
        return self.of.size

    @cached_property
    def leaves(self) -> tuple[Leaf, ...]:
        return (ScalarLeaf(0, 1),) * self.of.size

    def values(self) -> Iterator[Plain]:
        return (self.join([mask >> k & 1 for k in range(self.of.size)]) for mask in range(self.size))

    def split(self, value: Plain) -> tuple[Any, ...]:
        leaves = [0] * self.of.size
        for element in value:
            leaves[self.of.index(element)] = 1
        return tuple(leaves)

    def join(self, leaves: Sequence[Any]) -> Plain:
        return frozenset(self.of.at(k) for k, leaf in enumerate(leaves) if leaf)
