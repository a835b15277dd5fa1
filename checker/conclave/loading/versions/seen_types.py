"""Compares the types of one name in two versions, and derives the type by which the earlier sees the later's values.

The later may have more members of an ``Enum`` or a ``Literal``, more classes in a union, and more fields with a default
in a record. Any other difference is a ``Mismatch``.
"""

from dataclasses import replace
from enum import Enum
from typing import Any

from conclave.base.errors import ModelFault
from conclave.language.data.data_types import ClassType, LiteralType, UnionType, field_defaults
from conclave.language.data.translation import parts_of
from conclave.language.data.types import (
    IS_STAND_IN,
    BagType,
    EnumType,
    FifoType,
    IntType,
    MapType,
    OptionalType,
    RecordType,
    SetType,
    Type,
    hides_fields,
)
from conclave.language.data.values import to_plain

_GROWTH = "a type may only gain members, classes, or fields with a default; give anything else a new name"


class Mismatch(Exception):
    """The later type is not the earlier one with further kinds of values."""

    def __init__(self, problem: str, remedy: str = _GROWTH) -> None:
        super().__init__(problem)
        self.remedy = remedy


class SeenTypes:
    """The types of one version. First ``pair`` all of them, since one class must look the same in each variable."""

    def __init__(self) -> None:
        self._own: dict[Type, Any] = {}
        """For each enum and record of a later version, that of this one."""
        self._enums: dict[Type, EnumType] = {}

    def pair(self, own: Type, shared: Type) -> None:
        """Raise ``Mismatch`` unless ``shared`` has grown from ``own``."""
        match own, shared:
            case EnumType(), EnumType():
                values = {member.name: _value_of(member) for member in shared.members}
                for member in own.members:
                    if values.get(member.name, ...) != _value_of(member):
                        raise Mismatch(f"{member.name} is gone, or has another value")
                self._note(own, shared)
            case LiteralType(), LiteralType():
                if lost := [string for string in own.strings if string not in shared.strings]:
                    raise Mismatch(f"{lost[0]} is gone")
            case UnionType() | ClassType(), UnionType():
                later = {variant.cls.__name__: variant for variant in shared.variants}
                for variant in getattr(own, "variants", [own]):
                    if variant.cls.__name__ not in later:
                        raise Mismatch(f"{variant.cls.__name__} is gone")
                    self.pair(variant, later[variant.cls.__name__])
            case RecordType(), RecordType() if type(own) is type(shared) and _is_tuple(own) == _is_tuple(shared):
                for name, field in own.fields:
                    if name not in shared.names:
                        raise Mismatch(f"the field {name} of {own} is gone")
                    self.pair(field, shared.types[shared.names.index(name)])
                self._note(own, shared)
            case MapType(), MapType():
                self.pair(own.domain, shared.domain)
                if [*map(own.domain.show, own.keys)] != [*map(shared.domain.show, shared.keys)]:
                    raise Mismatch("a Map has other keys")
                self.pair(own.element_type, shared.element_type)
            case OptionalType() | SetType() | BagType() | FifoType(), _ if _shape_of(own) == _shape_of(shared):
                self.pair(own.element_type, *parts_of(shared))
            case IntType(), IntType() if own.is_timer != shared.is_timer:
                raise Mismatch("it is a Timer in only one of them")
            case _ if own != shared:
                raise Mismatch(f"they are {own}, and {shared}")

    def _note(self, own: Type, shared: Type) -> None:
        if self._own.setdefault(shared, own) != own:
            raise Mismatch(f"{shared} stands for both {self._own[shared]} and {own}")

    def seen(self, shared: Any) -> Type:
        """Raise ``Mismatch`` if a field that the version lacks has no default, or cannot be hidden."""
        own = self._own.get(shared, shared)
        match shared:
            case EnumType():
                if shared not in self._enums:
                    self._enums[shared] = _seen_enum(own, shared)
                return self._enums[shared]
            case UnionType():
                variants: Any = tuple(map(self.seen, shared.variants))
                return replace(shared, fields=self._seen_fields(shared), variants=variants)
            case RecordType():
                fields = self._seen_fields(shared)
                gained = (name for name in shared.names if name not in own.names)
                hidden = tuple((name, _default_of(shared, name, dict(fields)[name])) for name in gained)
                record: Type = replace(own, fields=fields, hidden=hidden)
                return record
            case MapType():
                return replace(shared, domain=self.seen(shared.domain), element_type=self.seen(shared.element_type))
            case OptionalType() | SetType() | BagType() | FifoType():
                element = self.seen(shared.element_type)
                if hides_fields(element) and not isinstance(shared, OptionalType):
                    problem = f"{shared.element_type} gains a field, and a Set, Bag or Fifo holds it"
                    raise Mismatch(problem, "keep the new field in a variable of its own")
                return replace(shared, element_type=element)
        unchanged: Type = shared
        return unchanged

    def _seen_fields(self, shared: RecordType) -> tuple[tuple[str, Type], ...]:
        return tuple((name, self.seen(field)) for name, field in shared.fields)


def _value_of(member: Enum) -> str:
    return repr(member._value_)  # a value may be of a class that each version defines for itself


def _is_tuple(record: RecordType) -> bool:
    return getattr(record, "cls", None) is tuple


def _shape_of(container: Type) -> tuple[object, ...]:
    kind = SetType if isinstance(container, SetType) else type(container)  # a set may have grown wide
    return kind, getattr(container, "most", 0), getattr(container, "capacity", 0)


def _seen_enum(own: EnumType, shared: EnumType) -> EnumType:
    known = {member.name: member for member in own.members}
    members = tuple(known[one.name] if one.name in known else _stand_in(own, one) for one in shared.members)
    return own if [*known] == [member.name for member in members] else replace(own, listed=members)


def _stand_in(own: EnumType, gained: Enum) -> Enum:
    """Return an instance of the enum that is none of its members, as the decoders of open enums do."""
    cls: Any = own.element_type
    is_plain = cls._member_type_ is object
    member: Enum = object.__new__(cls) if is_plain else cls._member_type_.__new__(cls, gained._value_)
    vars(member).update({**vars(gained), "__objclass__": cls, IS_STAND_IN: True})
    return member


def _default_of(shared: RecordType, name: str, seen: Type) -> Any:
    """A field that is left out of a ``Record`` has its first value."""
    if not isinstance(shared, ClassType):
        return seen.first
    field = shared.types[shared.names.index(name)]
    try:
        return seen.join(field.split(to_plain(field, field_defaults(shared.cls)[name])))
    except KeyError, ModelFault:
        remedy = f"give {name} a default of {field}, which a new node reads in what an old one has written"
        raise Mismatch(f"{shared} gains the field {name}", remedy) from None
