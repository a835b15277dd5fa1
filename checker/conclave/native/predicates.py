"""Emits functions that evaluate predicates on a packed state and return one bit per predicate."""

from __future__ import annotations

from collections.abc import Sequence

from conclave.compiler.system import Predicate
from conclave.native.assembly import Function, Module, word
from conclave.native.expressions import NativeTranslator
from conclave.native.kernels.structs import PER_CHECK
from conclave.native.layout import Layout
from conclave.native.probes import Probes

FAULT = PER_CHECK
"""The result bit that signals a model error in any predicate."""


def add_check(
    module: Module,
    name: str,
    predicates: Sequence[Predicate],
    layout: Layout,
    polarity: bool,
    probes: Probes | None = None,
) -> None:
    """Emit ``uint64 NAME(const uint64* state, uint64 part)``, where a part is ``PER_CHECK`` predicates.

    Bit k is set if the part's k-th predicate equals ``polarity``. A predicate with a model error counts as false and
    sets ``ERROR_BIT``. With ``probes``, the function also records the predicates' values and branches.
    """
    parts = [predicates[k : k + PER_CHECK] for k in range(0, len(predicates), PER_CHECK)]
    if len(parts) <= 1:
        _add_part(module, f"i64 @{name}", predicates, layout, polarity, probes)
        return
    for number, part in enumerate(parts):
        _add_part(module, f"internal i64 @{name}.{number}", part, layout, polarity, probes)
    function = Function(module, f"i64 @{name}(ptr readonly %state, i64 %part) nounwind")
    cases = " ".join(f"i64 {number}, label %part{number}" for number in range(len(parts)))
    function.do(f"switch i64 %part, label %part0 [{cases}]")
    for number in range(len(parts)):
        function.start(f"part{number}")
        function.do(f"ret i64 {function.value(f'call i64 @{name}.{number}(ptr %state, i64 %part)')}")
    module.add(function)


def _add_part(
    module: Module, name: str, predicates: Sequence[Predicate], layout: Layout, polarity: bool, probes: Probes | None
) -> None:
    function = Function(module, f"{name}(ptr readonly %state, i64 %part) nounwind")
    translator = NativeTranslator(function, layout)
    result = "0"

    def set_bit_if(condition: str, bit: int) -> None:
        nonlocal result
        mask = function.value(f"select i1 {condition}, i64 {word(1 << bit)}, i64 0")
        result = function.value(f"or i64 {result}, {mask}")

    for bit, predicate in enumerate(predicates):
        value = translator.one(predicate.value)
        if not (predicate.fault.is_const and not predicate.fault.data):
            error = translator.one(predicate.fault)
            set_bit_if(error, FAULT)
            is_defined = function.value(f"xor i1 {error}, true")
            value = function.value(f"and i1 {value}, {is_defined}")
        if not polarity:
            value = function.value(f"xor i1 {value}, true")
        set_bit_if(value, bit)
    for predicate in predicates:
        if probes is not None and predicate.python is not None:
            probes.add_predicate(translator, predicate, with_value=True)
    function.do(f"ret i64 {result}")
    module.add(function)
