"""How one version of a rolling upgrade sees the values of a type that a later version has declared.

The *seen* type has the leaves of the shared one, and the classes of the version. An enum gets a stand-in for each
member that it lacks, and a record hides the fields that it lacks. So a value is translated without loss in both
directions, and a compiled one only changes its type.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum
from functools import cached_property

from conclave.language.data.data_types import UnionType
from conclave.language.data.types import EnumType, MapType, OptionalType, Plain, RecordType, Type, hides_fields


@dataclass(frozen=True)
class Translation:
    """shared: the type in the state. own: the one that the version has declared, which may have fewer values."""

    shared: Type
    seen: Type
    own: Type

    @cached_property
    def _seen_members(self) -> dict[int, Enum]:
        """By ``id``, since the members of an ``IntEnum`` equal those of any other."""
        return {id(shared): seen for shared, seen in _paired_members(self.shared, self.seen)}

    @cached_property
    def _shared_members(self) -> dict[int, Enum]:
        return {id(seen): shared for shared, seen in _paired_members(self.shared, self.seen)}

    def to_seen(self, plain: Plain) -> Plain:
        return _with_members(plain, self._seen_members)

    def to_shared(self, plain: Plain) -> Plain:
        return _with_members(plain, self._shared_members)


def parts_of(typ: Type) -> list[Type]:
    if isinstance(typ, RecordType):
        return [*typ.types]
    parts = (getattr(typ, name, None) for name in ("domain", "element_type"))
    return [part for part in parts if isinstance(part, Type)]


def nested_types(types: Iterable[Type]) -> Iterator[Type]:
    for typ in types:
        yield typ
        yield from nested_types(typ.variants if isinstance(typ, UnionType) else parts_of(typ))


def _paired_members(shared: Type, seen: Type) -> list[tuple[Enum, Enum]]:
    if isinstance(shared, EnumType) and shared != seen:
        return [*zip(shared.members, seen.values(), strict=True)]
    return [pair for parts in zip(parts_of(shared), parts_of(seen), strict=True) for pair in _paired_members(*parts)]


def _with_members(plain: Plain, members: dict[int, Enum]) -> Plain:
    if isinstance(plain, Enum) or not members:
        return members.get(id(plain), plain)
    if isinstance(plain, tuple):
        return tuple(_with_members(part, members) for part in plain)
    return frozenset(_with_members(part, members) for part in plain) if isinstance(plain, frozenset) else plain


def with_defaults(typ: Type, plain: Plain) -> Plain:
    """Return a value with the default in each hidden field. That is all that a version can write, or compare."""
    if plain is None or not hides_fields(typ):
        return plain
    if isinstance(typ, UnionType):
        variant, payload = typ.variant(plain)
        return typ.inject(typ.variants.index(variant), with_defaults(variant, payload))
    if isinstance(typ, RecordType):
        hidden = dict(typ.hidden)
        parts = zip(typ.fields, plain, strict=True)
        return tuple(hidden[name] if name in hidden else with_defaults(field, part) for (name, field), part in parts)
    if isinstance(typ, MapType):
        return tuple(with_defaults(typ.element_type, part) for part in plain)
    return with_defaults(typ.element_type, plain) if isinstance(typ, OptionalType) else plain
