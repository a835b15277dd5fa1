"""Records, flattened to tuples of scalar terms."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import z3

from conclave.every_n.translation.signature import BOOL, FALSE, TRUE, ScalarKind, Term, as_bool, as_term, set_of


class SetLiteral(tuple[Any, ...]):
    """The elements of a set literal. Some of them may be equal."""


@dataclass(frozen=True, eq=False)
class RecordKind:
    """A record type. If it is optional, its first part is a flag that is false for None."""

    name: str
    fields: Mapping[str, ScalarKind | RecordKind]
    is_optional: bool = False

    @property
    def optional(self) -> RecordKind:
        return RecordKind(self.name, self.fields, is_optional=True)

    @property
    def bare(self) -> RecordKind:
        return RecordKind(self.name, self.fields)

    @cached_property
    def parts(self) -> tuple[ScalarKind, ...]:
        parts = [part for field in self.fields.values() for part in field.parts]
        return (BOOL, *parts) if self.is_optional else tuple(parts)

    @cached_property
    def names(self) -> tuple[str, ...]:
        """The dotted names of the scalar parts."""
        parts = [
            f"{name}.{inner}" if inner else name
            for name, field in self.fields.items()
            for inner in (field.names if isinstance(field, RecordKind) else ("",))
        ]
        return ("is_some", *parts) if self.is_optional else tuple(parts)

    def contains(self, record: RecordValue) -> Term:
        """State that ``record`` is well typed, with None in its one canonical form."""
        guards = [part.contains(term) for part, term in zip(self.parts, record.parts, strict=True)]
        return z3.And(*guards, *(a == b for a, b in zip(record.parts, parts_of(self, record), strict=True)))

    def value(self, parts: Sequence[Term]) -> RecordValue:
        return RecordValue(self, tuple(parts))


@dataclass(frozen=True, eq=False)
class RecordValue:
    """A symbolic record, which may be None if its type is optional."""

    kind: RecordKind
    parts: tuple[Term, ...]

    @property
    def is_some(self) -> Term:
        return self.parts[0] if self.kind.is_optional else TRUE

    @property
    def field_parts(self) -> tuple[Term, ...]:
        return self.parts[1:] if self.kind.is_optional else self.parts

    def field(self, name: str) -> Any:
        return self.kind.fields[name].value(self.field_parts[field_slice(self.kind, name)])


AnyKind = ScalarKind | RecordKind


def field_slice(kind: RecordKind, name: str) -> slice:
    """Return the position of a field's parts among the parts of all fields."""
    before = list(kind.fields)[: list(kind.fields).index(name)]
    start = sum(len(kind.fields[field].parts) for field in before)
    return slice(start, start + len(kind.fields[name].parts))


class KindMismatch(TypeError):
    """A value does not have the expected type."""


def parts_of(kind: AnyKind, value: Any) -> tuple[Term, ...]:
    """Flatten ``value`` to the scalar parts of ``kind``. Raises ``KindMismatch``."""
    if isinstance(kind, ScalarKind):
        return (_scalar_term(kind, value),)
    defaults = tuple(as_term(part.default) for part in kind.parts)
    if value is None and kind.is_optional:
        return (FALSE, *defaults[1:])
    if not isinstance(value, RecordValue) or list(value.kind.fields) != list(kind.fields):
        raise KindMismatch
    inner = value.field_parts
    if value.kind.names[value.kind.is_optional :] != kind.names[kind.is_optional :]:
        raise KindMismatch
    if any(term.sort() != part.sort for term, part in zip(inner, kind.parts[kind.is_optional :], strict=True)):
        raise KindMismatch
    if not kind.is_optional:
        return inner
    if as_bool(value.is_some) is True:
        return (TRUE, *inner)
    return (value.is_some, *(z3.If(value.is_some, x, d) for x, d in zip(inner, defaults[1:], strict=True)))


def _scalar_term(kind: ScalarKind, value: Any) -> Term:
    if kind.element is not None and isinstance(value, SetLiteral):
        return set_of(kind.element, [_scalar_term(kind.element, element) for element in value])
    try:
        term = as_term(value)
    except TypeError:
        raise KindMismatch from None
    if term.sort() != kind.sort:
        raise KindMismatch
    return term
