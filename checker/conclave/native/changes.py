"""Emits the code that writes updated cells into the words of a packed state."""

from collections.abc import Mapping

from conclave.native.assembly import FunctionBuilder, const_i64
from conclave.native.expressions import NativeTranslator
from conclave.native.layout import BitField
from conclave.native.queues import WORD
from conclave.transitions.expr import Expr, Sort


def changed_words(translator: NativeTranslator, updates: Mapping[int, Expr]) -> dict[int, str]:
    """Return the new value of each word that holds an updated cell, by word index."""
    function = translator.function
    layout = translator.layout
    parts: dict[int, list[str]] = {}
    keep_masks = dict.fromkeys(range(layout.words), (1 << WORD) - 1)

    for number, update in updates.items():
        place = layout.places[number]
        for field, value in zip(place.fields, _encode_update(translator, update, place.low), strict=True):
            if field.width:
                parts.setdefault(field.word, []).append(_shifted(function, field, value))
                keep_masks[field.word] &= ~field.shifted_mask

    new_words = {}
    for number, values in parts.items():
        # If every bit in use is rewritten, the old word need not be loaded.
        if keep_masks[number] & layout.used[number]:
            values.append(function.emit(f"and i64 {translator.load_word(number)}, {const_i64(keep_masks[number])}"))
        value = values[0]
        for part in values[1:]:
            value = function.emit(f"or i64 {value}, {part}")
        new_words[number] = value
    return new_words


def _encode_update(translator: NativeTranslator, update: Expr, low: int) -> tuple[str, ...]:
    if update.kind is Sort.INT:
        return (translator.minus(update, low),)
    values = translator.translate(update)
    if update.kind is Sort.BOOL:
        return (translator.function.emit(f"zext i1 {values[0]} to i64"),)
    return values


def _shifted(function: FunctionBuilder, field: BitField, value: str) -> str:
    return function.emit(f"shl i64 {value}, {field.shift}") if field.shift else value
