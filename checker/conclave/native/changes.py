"""The words of a state after some cells have changed."""

from __future__ import annotations

from collections.abc import Mapping

from conclave.compiler.expr import Expr, Kind
from conclave.native.assembly import Function, word
from conclave.native.expressions import NativeTranslator
from conclave.native.layout import BitField
from conclave.native.queues import WORD


def changed_words(translator: NativeTranslator, updates: Mapping[int, Expr]) -> dict[int, str]:
    """The new values of the words of a state that hold a cell that changes."""
    function, layout = translator.function, translator.layout
    parts: dict[int, list[str]] = {}
    kept = dict.fromkeys(range(layout.words), (1 << WORD) - 1)
    for number, update in updates.items():
        place = layout.places[number]
        for field, value in zip(place.fields, _parts(translator, update, place.low), strict=True):
            if field.width:
                parts.setdefault(field.word, []).append(_shifted(function, field, value))
                kept[field.word] &= ~field.in_place
    found = {}
    for number, values in parts.items():
        if kept[number] & layout.used(number):
            values.append(function.value(f"and i64 {translator.word(number)}, {word(kept[number])}"))
        value = values[0]
        for other in values[1:]:
            value = function.value(f"or i64 {value}, {other}")
        found[number] = value
    return found


def _parts(translator: NativeTranslator, update: Expr, low: int) -> tuple[str, ...]:
    """What the fields of a cell hold for a new value."""
    if update.kind is Kind.INT:
        return (translator.above(update, low),)
    values = translator.of(update)
    if update.kind is Kind.BOOL:
        return (translator.function.value(f"zext i1 {values[0]} to i64"),)
    return values


def _shifted(function: Function, field: BitField, value: str) -> str:
    return function.value(f"shl i64 {value}, {field.shift}") if field.shift else value
