"""Concrete types for Python's own data declarations: ``Literal`` strings, record classes, and unions of records.

Each derives from a type in ``types.py``, so engines see only its leaves. A value of a record class is stored as the
tuple of its fields, which is right only if the class is plain data: ``custom_behavior`` names what makes it more. A
union is one record, with a tag and the fields of all variants. The unused fields hold their first values, so that equal
values have equal leaves. ``LiteralType`` is the smallest example of a type.
"""

import collections
import dataclasses
import inspect
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import cached_property, lru_cache
from types import MemberDescriptorType
from typing import Any, ForwardRef

from conclave.base.annotations import own_annotations, own_members
from conclave.language.data.types import Leaf, Plain, RecordType, ScalarLeaf, ScalarType, SetType, Type
from conclave.language.diagnostics.source_positions import mistake_here, user_frame


@dataclass(frozen=True)
class LiteralType(ScalarType):
    """A finite set of strings, in declaration order."""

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
    is_class = isinstance(cls, type)
    return is_class and (dataclasses.is_dataclass(cls) or (issubclass(cls, tuple) and hasattr(cls, "_fields")))


def field_names(cls: Any) -> tuple[str, ...]:
    return tuple(cls._fields if issubclass(cls, tuple) else (field.name for field in dataclasses.fields(cls)))


def field_defaults(cls: Any) -> dict[str, Any]:
    if issubclass(cls, tuple):
        return dict(getattr(cls, "_field_defaults", {}))
    fields = dataclasses.fields(cls)
    missing = dataclasses.MISSING
    defaults = {field.name: field.default for field in fields if field.default is not missing}
    return defaults | {field.name: field.default_factory() for field in fields if callable(field.default_factory)}


def is_frozen(cls: Any) -> bool:
    return issubclass(cls, tuple) or bool(cls.__dataclass_params__.frozen)


BUILTIN_CLASSES = (int, str, float, tuple, list, set, frozenset, dict)
"""The Python classes whose operations the compiler implements."""

_GENERATED_FILES = ("<string>", collections.__file__, dataclasses.__file__)
"""File names of the methods that ``dataclass`` and ``namedtuple`` generate."""

_TUPLE_FIELD = type(vars(collections.namedtuple("Pair", "first"))["first"])


def user_attributes(cls: Any) -> frozenset[str]:
    """Return the attributes of ``cls``, except generated ones and those of built-in classes and ``Enum``."""
    return _user_attributes(cls)


@lru_cache(maxsize=1024)
def _user_attributes(cls: type) -> frozenset[str]:
    is_user_defined: dict[str, bool] = {}
    for base in reversed(cls.__mro__):
        is_record = "_fields" in vars(base) or "__dataclass_fields__" in vars(base)
        for name, value in own_members(base).items():
            code = getattr(getattr(value, "__func__", value), "__code__", None)
            is_generated = is_record and getattr(code, "co_filename", None) in _GENERATED_FILES
            is_user_defined[name] = base not in (object, Enum, *BUILTIN_CLASSES) and not is_generated
    return frozenset(name for name in is_user_defined if is_user_defined[name])


@lru_cache(maxsize=1024)
def custom_behavior(cls: Any) -> str | None:
    """Name the feature that makes a record class more than plain data, or return None if there is none."""
    is_tuple = issubclass(cls, tuple)
    names = ["__post_init__", "__init__", "__eq__", "__lt__", "__bool__", "__len__", "__getattr__", "__getattribute__"]
    names.append("__class__")
    if not is_tuple:
        names.append("__new__")
    if not is_frozen(cls):
        names.append("__setattr__")

    defined = _user_attributes.__wrapped__(cls)  # not cached: the file that declares the class may still add methods
    for name in names:
        if name in defined:
            return name
    if type(cls).__call__ is not type.__call__:
        return f"the metaclass {type(cls).__name__}"

    for name in field_names(cls):
        attr_type = type(inspect.getattr_static(cls, name, None))
        has_setter = hasattr(attr_type, "__set__") and attr_type is not MemberDescriptorType
        if attr_type is not _TUPLE_FIELD and (is_tuple or has_setter):
            return f"an attribute that hides the field {name}"

    if is_tuple:
        return None
    for option in ("eq", "init"):
        if not getattr(cls.__dataclass_params__, option):
            return f"{option}=False"
    return next((f"options for {f.name}" for f in dataclasses.fields(cls) if not (f.init and f.compare)), None)


@dataclass(frozen=True)
class ClassType(RecordType):
    """A record that rules see as an instance of a class: a dataclass, a named tuple, or ``tuple`` itself."""

    cls: type

    @cached_property
    def visible(self) -> tuple[str, ...]:
        return self.names if self.cls is tuple else field_names(self.cls)

    @cached_property
    def is_frozen(self) -> bool:
        """Whether a value can only be replaced as a whole."""
        return is_frozen(self.cls)

    def show(self, value: Plain) -> str:
        if self.cls is tuple:
            return f"({', '.join(field_type.show(part) for field_type, part in zip(self.types, value, strict=True))})"
        return self.cls.__name__ + super().show(value)

    def __str__(self) -> str:
        if self.cls is tuple:
            return f"tuple[{', '.join(map(str, self.types))}]"
        return self.cls.__name__


@dataclass(frozen=True)
class UnionType(RecordType):
    """A tagged union of classes, stored as one record: the class name, then the fields of all variants.

    ``field_indices`` gives the positions of each variant's fields. Fields of other variants hold their first values.
    """

    variants: tuple[ClassType, ...]
    field_indices: tuple[tuple[int, ...], ...]

    def variant(self, value: Plain) -> tuple[ClassType, Plain]:
        """Return the variant that ``value`` belongs to, and the value in the variant's own type."""
        k = self.types[0].index(value[0])
        return self.variants[k], tuple(value[index] for index in self.field_indices[k])

    def inject(self, k: int, value: Plain) -> Plain:
        parts = [self.types[0].at(k), *(field_type.first for field_type in self.types[1:])]
        for index, part in zip(self.field_indices[k], value, strict=True):
            parts[index] = part
        return tuple(parts)

    @cached_property
    def size(self) -> int:
        return sum(variant.size for variant in self.variants)

    @property
    def first(self) -> Plain:
        return self.inject(0, self.variants[0].first)

    def contains(self, value: Plain) -> bool:
        if not super().contains(value):
            return False
        variant, payload = self.variant(value)
        return variant.contains(payload) and self.inject(self.variants.index(variant), payload) == value

    def values(self) -> Iterator[Plain]:
        return (self.inject(k, value) for k, variant in enumerate(self.variants) for value in variant.values())

    def index(self, value: Plain) -> int:
        variant, payload = self.variant(value)
        return sum(earlier.size for earlier in self.variants[: self.variants.index(variant)]) + variant.index(payload)

    def at(self, index: int) -> Plain:
        for k, variant in enumerate(self.variants):
            if index < variant.size:
                return self.inject(k, variant.at(index))
            index -= variant.size
        raise IndexError(index)

    def show(self, value: Plain) -> str:
        variant, payload = self.variant(value)
        return variant.show(payload)

    def __str__(self) -> str:
        return " | ".join(map(str, self.variants))


def has_union(value_type: Type) -> bool:
    """Return whether a type contains a union, in which case not every combination of fields is a value."""
    parts = value_type.types if isinstance(value_type, RecordType) else [getattr(value_type, "element_type", None)]
    return isinstance(value_type, UnionType) or any(has_union(part) for part in parts if isinstance(part, Type))


@dataclass(frozen=True)
class WideSetType(SetType):
    """A set whose universe is too large for one bit mask. It has one Boolean leaf per possible element."""

    @property
    def width(self) -> int:
        return self.element_type.size

    @cached_property
    def leaves(self) -> tuple[Leaf, ...]:
        return (ScalarLeaf(0, 1),) * self.element_type.size

    def values(self) -> Iterator[Plain]:
        return (self.join([mask >> k & 1 for k in range(self.element_type.size)]) for mask in range(self.size))

    def split(self, value: Plain) -> tuple[Any, ...]:
        leaves = [0] * self.element_type.size
        for element in value:
            leaves[self.element_type.index(element)] = 1
        return tuple(leaves)

    def join(self, leaves: Sequence[Any]) -> Plain:
        return frozenset(self.element_type.at(k) for k, leaf in enumerate(leaves) if leaf)


def annotations_of(cls: type) -> dict[str, Any]:
    """Return the evaluated annotation of each field of a dataclass or named tuple.

    String annotations can refer to the module of the class and to the body of the model that is being declared.
    """
    frame = user_frame()
    caller_scope = {**frame.f_globals, **frame.f_locals} if frame is not None else {}

    annotations = {}
    for name in field_names(cls):
        owner = next((base for base in cls.__mro__ if name in own_annotations(base)), None)
        if owner is None:
            raise mistake_here(f"{cls.__name__}.{name} has no type", "derive the class from typing.NamedTuple")

        annotation = own_annotations(owner)[name]
        if isinstance(annotation, ForwardRef):
            annotation = annotation.__forward_arg__
        scope = caller_scope | vars(sys.modules.get(owner.__module__, object))
        scope |= {parameter.__name__: parameter for parameter in owner.__type_params__}
        try:
            for _ in range(2):  # A quoted annotation is stringified again under PEP 563.
                annotation = eval(annotation, scope) if isinstance(annotation, str) else annotation
            annotations[name] = annotation
        except NameError as error:
            remedy = f"define {error.name} above the place where {cls.__name__} is used"
            raise mistake_here(f"the type of {cls.__name__}.{name}: {error}", remedy) from None
    return annotations
