"""Compares the types of one name in two versions. The later may only have more kinds of values.

These are further members of an ``Enum`` or a ``Literal``, and further classes of a union.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

from conclave.language.data.data_types import ClassType, LiteralType, UnionType
from conclave.language.data.types import (
    BagType,
    EnumType,
    FifoType,
    MapType,
    OptionalType,
    RecordType,
    SetType,
    Type,
)


class Difference(NamedTuple):
    """Where the later type is not the earlier one with further kinds. is_of_size: other parameters may remove it."""

    text: str
    is_of_size: bool = False


Finding = str | Difference


def differences(earlier: Type, later: Type) -> list[Difference]:
    return [one for one in _new_kinds(earlier, later, "value", {}) if isinstance(one, Difference)]


def new_kinds(earlier: Type, later: Type, value: str, constants: dict[str, Any]) -> list[str]:
    """Return a Python condition on ``value`` for each kind that only ``later`` has.

    constants: gains the classes and members that the conditions name.
    """
    return [one for one in _new_kinds(earlier, later, value, constants) if isinstance(one, str)]


def _new_kinds(earlier: Type, later: Type, value: str, constants: dict[str, Any]) -> Iterator[Finding]:
    def named(constant: object) -> str:
        constants[name := f"Kind{len(constants)}"] = constant
        return name

    def within(condition: str, old: Type, new: Type, part: str) -> Iterator[Finding]:
        found = _new_kinds(old, new, part, constants)
        return (f"{condition} and {one}" if isinstance(one, str) else one for one in found)

    match earlier, later:
        case (EnumType(), EnumType()) | (LiteralType(), LiteralType()):
            known = {earlier.show(one): one for one in earlier.values()}
            members = {later.show(one): one for one in later.values()}
            if lost := [name for name, one in known.items() if _number(members.get(name, ...)) != _number(one)]:
                yield Difference(f"{lost[0]} is gone, or has another value")
            yield from (f"{value} == {named(one)}" for name, one in members.items() if name not in known)
        case (UnionType() | ClassType(), UnionType()):
            known = {one.cls.__name__: one for one in getattr(earlier, "variants", [earlier])}
            for variant in later.variants:
                test = f"isinstance({value}, {named(variant.cls)})"
                old = known.pop(variant.cls.__name__, None)
                yield from [test] if old is None else within(test, old, variant, value)
            if known:
                yield Difference(f"{min(known)} is gone")
        case RecordType(), RecordType() if type(earlier) is type(later):
            if earlier.names != later.names:
                yield Difference(f"the fields are {', '.join(earlier.names)}, and {', '.join(later.names)}")
                return
            for name, old, new in zip(earlier.names, earlier.types, later.types, strict=True):
                yield from _new_kinds(old, new, f"{value}[{name}]" if name.isdigit() else f"{value}.{name}", constants)
        case OptionalType(), OptionalType():
            yield from within(f"{value} is not None", earlier.element_type, later.element_type, value)
        case MapType(), MapType():
            if any(_new_kinds(earlier.domain, later.domain, value, constants)):
                yield Difference("a Map has other keys", is_of_size=True)
            yield from _in_container(earlier.element_type, later.element_type, f"{value}.values()", constants)
        case (SetType() | BagType() | FifoType(), SetType() | BagType() | FifoType()) if type(earlier) is type(later):
            if any(getattr(earlier, size, 0) != getattr(later, size, 0) for size in ("most", "capacity")):
                yield Difference(f"they are {earlier}, and {later}", is_of_size=True)
            yield from _in_container(earlier.element_type, later.element_type, value, constants)
        case _ if (type(earlier), str(earlier), earlier.leaves) != (type(later), str(later), later.leaves):
            yield Difference(f"they are {earlier}, and {later}", is_of_size=True)


def _in_container(earlier: Type, later: Type, container: str, constants: dict[str, Any]) -> Iterator[Finding]:
    element = f"element{len(container)}"
    found = _new_kinds(earlier, later, element, constants)
    return (f"any({one} for {element} in {container})" if isinstance(one, str) else one for one in found)


def _number(member: object) -> object:
    """Return what a comparison of a member depends on, beside its name."""
    return int(member) if isinstance(member, int) else member is ...
