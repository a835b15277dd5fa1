"""Sequences of numbers in messages, such as the nodes that a message has visited.

The formulas know the first element and the set of all elements. That suffices to search a sequence and to extend it.
Sequences that agree in both may differ, so whatever needs their equality is refused.
"""

from collections.abc import Sequence
from typing import Any

import z3

from conclave.engines.every_n.translation.records import AnyKind, RecordKind, RecordValue, SetLiteral, parts_of
from conclave.engines.every_n.translation.signature import BOOL, INT_LIMIT, NIL, TRUE, ScalarKind, Term, as_term
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import SymbolicCollection, Untranslatable

WHAT_WORKS = "of a sequence in a message, use only in, [0], min, max, any, all, and + with single elements"


def sequence_kind(element: ScalarKind) -> RecordKind:
    members = ScalarKind(f"Set({element.name})", z3.ArraySort(element.sort, z3.BoolSort()), element=element)
    return RecordKind("sequence", {"is_filled": BOOL, "first": element, "members": members}, is_sequence=True)


def is_open_sequence(value: Any) -> bool:
    return isinstance(value, RecordValue) and value.kind.is_sequence


def has_sequence(kind: AnyKind) -> bool:
    return isinstance(kind, RecordKind) and (kind.is_sequence or any(map(has_sequence, kind.fields.values())))


def refuse_comparison(kind: AnyKind) -> None:
    if has_sequence(kind):
        raise Untranslatable("which compares sequences of varying length", WHAT_WORKS)


def elements(ctx: TranslatorState, sequence: RecordValue) -> SymbolicCollection:
    kind = sequence.kind.fields["first"]
    members = sequence.field("members")
    if kind in ctx.vocabulary.unbounded:  # a proof could not show that the limits of int leave room for all nodes
        return SymbolicCollection(kind, lambda item: z3.And(item != NIL, members[item]), may_repeat=True)
    return SymbolicCollection(kind, lambda item: z3.And(kind.contains(item), members[item]), may_repeat=True)


def extended(ctx: TranslatorState, before: Any, sequence: RecordValue, after: Any) -> RecordValue:
    """Translate ``before + sequence + after``, where the length of ``before`` and ``after`` is known."""
    head = _items(ctx, sequence.kind, before)
    tail = _items(ctx, sequence.kind, after)
    is_filled, first, members = sequence.field_parts
    for item in (*head, *tail):
        members = z3.Store(members, item, TRUE)
    if head:
        first = head[0]
    elif tail:
        first = z3.If(is_filled, first, tail[0])
    return sequence.kind.bare.value([TRUE if head or tail else is_filled, first, members])


def merged_parts(ctx: TranslatorState, kind: RecordKind, value: Any) -> tuple[Term, ...]:
    """Flatten one of the values that a local of type ``kind`` may have.

    The formulas see only the elements of a set or sequence that its type has, and Python checks no type here.
    """
    if kind.is_sequence and isinstance(value, tuple):
        _items(ctx, kind, value)
    elif isinstance(value, RecordValue) and _element_types(value.kind) != _element_types(kind):
        raise Untranslatable(subject="a choice between collections of different types", remedy="give both one type")
    return parts_of(kind, value)


def _element_types(kind: RecordKind) -> list[str]:
    return [str(part.element) for part in kind.parts if part.element is not None]


def _items(ctx: TranslatorState, kind: RecordKind, values: Any) -> Sequence[Term]:
    if not isinstance(values, tuple) or isinstance(values, SetLiteral):
        raise Untranslatable("which adds an unknown number of elements", WHAT_WORKS)
    if not all(type(value) is int or z3.is_int(value) for value in values):
        raise Untranslatable("which adds something that is no number", WHAT_WORKS)

    element = kind.fields["first"].parts[0]
    items = [*map(as_term, values)]
    fits = (_fits(ctx, element, item) for item in items)
    if not ctx.is_valid(z3.And(TRUE, *fits), on_path=True):
        raise Untranslatable(f"in which an element may be no {element.name}", "test that before, with when(...) or if")
    return items


def _fits(ctx: TranslatorState, kind: ScalarKind, item: Term) -> Term:
    if kind not in ctx.vocabulary.unbounded:
        return kind.contains(item)
    if kind.high.eq(INT_LIMIT):
        return item != NIL
    return item >= kind.low
