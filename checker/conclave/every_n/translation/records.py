"""Records: formulas know them as several simple values side by side."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import z3

from conclave.every_n.translation.signature import BOOL, FALSE, TRUE, Kind, Term, as_term, known, set_of


class OneOf(tuple[Any, ...]):
    """The elements of a set that is written out, some of which may be equal."""


@dataclass(frozen=True, eq=False)
class RecordKind:
    """A type of records. Where they may be None, the first part says whether there is one."""

    name: str
    fields: Mapping[str, Kind | RecordKind]
    is_optional: bool = False

    @property
    def optional(self) -> RecordKind:
        """The type of the same records, or None."""
        return RecordKind(self.name, self.fields, is_optional=True)

    @property
    def bare(self) -> RecordKind:
        """The type of the same records, without None."""
        return RecordKind(self.name, self.fields)

    @cached_property
    def parts(self) -> tuple[Kind, ...]:
        """The types of the simple values that a record consists of."""
        found = [part for field in self.fields.values() for part in field.parts]
        return (BOOL, *found) if self.is_optional else tuple(found)

    @cached_property
    def names(self) -> tuple[str, ...]:
        """What the parts are called."""
        found = [
            f"{name}.{inner}" if inner else name
            for name, field in self.fields.items()
            for inner in (field.names if isinstance(field, RecordKind) else ("",))
        ]
        return ("is_some", *found) if self.is_optional else tuple(found)

    def holds(self, record: Fields) -> Term:
        """That the parts of a record are values of their types. None has one form only."""
        inside = [part.holds(term) for part, term in zip(self.parts, record.parts, strict=True)]
        return z3.And(*inside, *(a == b for a, b in zip(record.parts, parts_of(self, record), strict=True)))

    def value(self, parts: Sequence[Term]) -> Fields:
        """The record that consists of some simple values."""
        return Fields(self, tuple(parts))


@dataclass(frozen=True, eq=False)
class Fields:
    """A record, or None where its type is optional."""

    kind: RecordKind
    parts: tuple[Term, ...]

    @property
    def is_some(self) -> Term:
        """Whether there is a record."""
        return self.parts[0] if self.kind.is_optional else TRUE

    @property
    def inner(self) -> tuple[Term, ...]:
        """The parts of all fields."""
        return self.parts[1:] if self.kind.is_optional else self.parts

    def field(self, name: str) -> Any:
        """The value of a field."""
        return self.kind.fields[name].value(self.inner[place_of_field(self.kind, name)])


AnyKind = Kind | RecordKind


def place_of_field(kind: RecordKind, name: str) -> slice:
    """Where the parts of a field are among those of all fields."""
    before = list(kind.fields)[: list(kind.fields).index(name)]
    start = sum(len(kind.fields[one].parts) for one in before)
    return slice(start, start + len(kind.fields[name].parts))


class UnfitValue(TypeError):
    """A value is none of a type."""


def parts_of(kind: AnyKind, value: Any) -> tuple[Term, ...]:
    """A value as the simple ones that its type consists of. Raises ``UnfitValue``."""
    if isinstance(kind, Kind):
        return (_simple(kind, value),)
    firsts = tuple(as_term(part.first) for part in kind.parts)
    if value is None and kind.is_optional:
        return (FALSE, *firsts[1:])
    if not isinstance(value, Fields) or list(value.kind.fields) != list(kind.fields):
        raise UnfitValue
    inner = value.inner
    if value.kind.names[value.kind.is_optional :] != kind.names[kind.is_optional :]:
        raise UnfitValue
    if any(one.sort() != part.sort for one, part in zip(inner, kind.parts[kind.is_optional :], strict=True)):
        raise UnfitValue
    if not kind.is_optional:
        return inner
    if known(value.is_some) is True:
        return (TRUE, *inner)
    return (value.is_some, *(z3.If(value.is_some, one, first) for one, first in zip(inner, firsts[1:], strict=True)))


def _simple(kind: Kind, value: Any) -> Term:
    if kind.element is not None and isinstance(value, OneOf):
        return set_of(kind.element, [_simple(kind.element, one) for one in value])
    try:
        found = as_term(value)
    except TypeError:
        raise UnfitValue from None
    if found.sort() != kind.sort:
        raise UnfitValue
    return found
