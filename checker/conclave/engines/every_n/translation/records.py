"""Records, flattened to tuples of scalar terms.

Dataclasses, named tuples, tuples and their unions are stored as records too, in the layout of the compiler.
Operations see them as a list of ``Alternative`` objects, one per class, and ``parts_of`` packs them again.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from functools import cached_property
from types import NoneType
from typing import Any

import z3

from conclave.engines.every_n.translation import signature
from conclave.engines.every_n.translation.signature import (
    BOOL,
    FALSE,
    TRUE,
    KindMismatch,
    ScalarKind,
    Term,
    as_term,
    convert,
    if_then_else,
    is_term,
    set_of,
)


class SetLiteral(tuple[Any, ...]):
    """The elements of a set literal. Some of them may be equal."""


@dataclass(frozen=True, eq=False)
class RecordKind:
    """A record type. If it is optional, its first part is a flag that is false for None.

    ``cls``: the Python class of its values, unless it is a ``Record`` or a union.
    ``variants``: the classes of a union, each with the names under which its fields are stored.
    ``is_sequence``: the fields are what is known of a sequence (see ``sequences.py``).
    """

    name: str
    fields: Mapping[str, ScalarKind | RecordKind]
    is_optional: bool = False
    cls: type | None = None
    variants: Sequence[tuple[RecordKind, Sequence[str]]] = ()
    is_sequence: bool = False

    @property
    def optional(self) -> RecordKind:
        return replace(self, is_optional=True)

    @property
    def bare(self) -> RecordKind:
        return replace(self, is_optional=False)

    @property
    def has_classes(self) -> bool:
        return self.cls is not None or bool(self.variants)

    @cached_property
    def default_parts(self) -> tuple[Term, ...]:
        """The parts of the type's first value."""
        if self.is_optional:
            return (FALSE, *self.bare.default_parts)
        if self.variants:
            first, _ = self.variants[0]
            return parts_of(self, first.value(first.default_parts))
        return tuple(part for field in self.fields.values() for part in field.default_parts)

    @cached_property
    def parts(self) -> tuple[ScalarKind, ...]:
        parts = [part for field in self.fields.values() for part in field.parts]
        return (BOOL, *parts) if self.is_optional else tuple(parts)

    @cached_property
    def names(self) -> tuple[str, ...]:
        """The dotted names of the scalar parts."""
        names = ["is_some"] if self.is_optional else []
        for name, field in self.fields.items():
            if isinstance(field, RecordKind):
                names += [f"{name}.{part}" for part in field.names]
            else:
                names.append(name)
        return tuple(names)

    def contains(self, record: RecordValue) -> Term:
        """State that ``record`` is well typed, with None in its one canonical form."""
        guards = [part.contains(term) for part, term in zip(self.parts, record.parts, strict=True)]
        if self.variants:
            # The alternatives of an optional union end with None, which is no variant.
            for (variant, _), case in zip(self.variants, alternatives(record), strict=False):
                fields = (field.contains(case.fields[name]) for name, field in variant.fields.items())
                guards.append(z3.Implies(case.condition, z3.And(*fields)))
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


@dataclass(frozen=True, eq=False)
class Alternative:
    """The class and the fields that an object has if ``condition`` holds. The fields of a tuple are "0", "1", ..."""

    condition: Term
    cls: type
    fields: Mapping[str, Any]


@dataclass(frozen=True, eq=False)
class Object:
    """An object that a rule has computed. Its fields may hold anything until it is stored."""

    alternatives: Sequence[Alternative]


def is_object(value: Any) -> bool:
    return isinstance(value, Object) or (isinstance(value, RecordValue) and value.kind.has_classes)


def alternatives(value: Any) -> Sequence[Alternative]:
    """Return the alternatives of an object, a tuple or None. Raises ``KindMismatch`` for other values."""
    if isinstance(value, Object):
        return value.alternatives
    if value is None or type(value) is tuple:
        return [Alternative(TRUE, type(value), {str(k): item for k, item in enumerate(value or ())})]
    if not is_object(value):
        raise KindMismatch

    kind = value.kind
    cases = []
    for k, (variant, slots) in enumerate(kind.variants or [(kind, list(kind.fields))]):
        is_variant = TRUE
        if kind.variants:
            is_variant = value.field("class") == kind.fields["class"].sort.constructor(k)()
        fields = {name: value.field(slot) for name, slot in zip(variant.fields, slots, strict=True)}
        if kind.variants:  # a union stores a field as optional unless all variants have it
            fields = {name: field.value(parts_of(field, fields[name])) for name, field in variant.fields.items()}
        cases.append(Alternative(z3.simplify(z3.And(value.is_some, is_variant)), variant.cls, fields))

    if kind.is_optional:
        cases.append(Alternative(z3.Not(value.is_some), NoneType, {}))
    return cases


def constants_of(argument: Any) -> Sequence[Term]:
    """Return the constants that represent an argument. There are none if its type cannot be translated."""
    if isinstance(argument, RecordValue):
        return argument.parts
    if is_term(argument):
        return (argument,)
    return ()


def as_tuple(value: Any) -> Any:
    """Return the items of an object that is a tuple unless it is None, and any other value unchanged."""
    if not is_object(value):
        return value
    cases = [case for case in alternatives(value) if case.cls is not NoneType]
    if len(cases) == 1 and issubclass(cases[0].cls, tuple):
        return tuple(cases[0].fields.values())
    return value


def substitute(value: Any, *pairs: tuple[Term, Term]) -> Any:
    """Substitute terms in a value. Raises ``KindMismatch`` for a collection of unknown size."""
    if isinstance(value, RecordValue):
        return value.kind.value(substitute(value.parts, *pairs))
    if isinstance(value, Object):
        return Object(substitute(tuple(value.alternatives), *pairs))
    if isinstance(value, Alternative):
        fields = {name: substitute(field, *pairs) for name, field in value.fields.items()}
        return Alternative(z3.substitute(value.condition, *pairs), value.cls, fields)
    if isinstance(value, tuple):
        return type(value)(substitute(part, *pairs) for part in value)
    if is_term(value):
        return z3.substitute(value, *pairs)
    if not isinstance(value, NoneType | int | str | Enum):
        raise KindMismatch
    return value


def parts_of(kind: AnyKind, value: Any) -> tuple[Term, ...]:
    """Flatten ``value`` to the scalar parts of ``kind``. Raises ``KindMismatch``.

    Where ``kind`` is not optional, None yields arbitrary parts, since storing it is a model error.
    """
    if isinstance(kind, ScalarKind):
        return (_scalar_term(kind, value),)
    if value is None and kind.is_optional:
        return kind.default_parts

    if kind.is_sequence and isinstance(value, tuple) and not isinstance(value, SetLiteral):
        is_some = TRUE
        inner = _sequence_parts(kind, value)
    elif kind.has_classes:
        cases = [case for case in alternatives(value) if case.cls is not NoneType]
        is_some = z3.Or([case.condition for case in cases])
        rows = [_pack(kind, case) for case in cases]
        inner = rows[-1] if rows else kind.bare.default_parts
        for case, row in zip(cases, rows[:-1], strict=False):
            inner = tuple(if_then_else(case.condition, a, b) for a, b in zip(row, inner, strict=True))
    elif isinstance(value, RecordValue) and not is_object(value) and list(value.kind.fields) == list(kind.fields):
        is_some = value.is_some
        inner = tuple(value.field_parts)
        # Converting a field that needs no conversion would add conditionals, which hide terms from Z3's patterns.
        if _layout(value.kind) != _layout(kind) or any(map(is_object, map(value.field, kind.fields))):
            inner = tuple(part for name, field in kind.fields.items() for part in parts_of(field, value.field(name)))
    else:
        raise KindMismatch

    if not kind.is_optional:
        return inner
    if signature.as_bool(is_some) is True:
        return (TRUE, *inner)
    # None has the default in every other part, so that equal values have equal parts.
    return (is_some, *(z3.If(is_some, x, d) for x, d in zip(inner, kind.default_parts[1:], strict=True)))


def _sequence_parts(kind: RecordKind, values: Sequence[Any]) -> tuple[Term, ...]:
    if not values:
        return kind.bare.default_parts
    return (TRUE, *parts_of(kind.fields["first"], values[0]), *parts_of(kind.fields["members"], SetLiteral(values)))


def _layout(kind: RecordKind) -> list[tuple[str, Any]]:
    """Return the name and the sort of each scalar part, without the flag of an optional record."""
    return [(name, part.sort) for name, part in zip(kind.bare.names, kind.bare.parts, strict=True)]


def _pack(kind: RecordKind, case: Alternative) -> tuple[Term, ...]:
    """Flatten one alternative. Its class must be the declared one, because a subclass may behave differently."""
    for variant, slots in kind.variants or [(kind, list(kind.fields))]:
        if variant.cls is case.cls and len(slots) == len(case.fields):
            stored = {"class": case.cls.__name__, **dict(zip(slots, case.fields.values(), strict=True))}
            rows = (parts_of(f, stored[name]) if name in stored else f.default_parts for name, f in kind.fields.items())
            return tuple(part for row in rows for part in row)
    raise KindMismatch


def _scalar_term(kind: ScalarKind, value: Any) -> Term:
    if kind.element is not None and isinstance(value, SetLiteral):
        return set_of(kind.element, [_scalar_term(kind.element, element) for element in value])
    try:
        return convert(as_term(value), kind.sort)
    except TypeError:
        raise KindMismatch from None
