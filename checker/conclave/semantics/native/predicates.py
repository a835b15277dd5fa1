"""Emits functions that evaluate predicates on a packed state and return one bit per predicate."""

from __future__ import annotations

from collections.abc import Sequence

from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder, const_i64
from conclave.semantics.native.expressions import NativeTranslator
from conclave.semantics.native.kernels.structs import PER_CHECK
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.native.probes import Probes
from conclave.semantics.transitions.system import Predicate

ERROR_BIT = PER_CHECK
"""The result bit that signals a model error in any predicate."""


def add_check(
    module: ModuleBuilder,
    name: str,
    predicates: Sequence[Predicate],
    layout: StateLayout,
    polarity: bool,
    probes: Probes | None = None,
) -> None:
    """Emit ``uint64 NAME(const uint64* state, uint64 part)``, where a part is ``PER_CHECK`` predicates.

    Bit k is set if the part's k-th predicate equals ``polarity``. A predicate with a model error counts as false and
    sets ``ERROR_BIT``. With ``probes``, the function also records the predicates' values and branches.
    """
    parts = [predicates[k : k + PER_CHECK] for k in range(0, len(predicates) or 1, PER_CHECK)]  # at least one
    function = FunctionBuilder(module, f"i64 @{name}(ptr readonly %state, i64 %part) nounwind")
    cases = " ".join(f"i64 {number}, label %part{number}" for number in range(1, len(parts)))
    function.emit_void(f"switch i64 %part, label %part0 [{cases}]")

    for number, part in enumerate(parts):
        function.start_block(f"part{number}")
        _emit_part(NativeTranslator(function, layout), part, polarity, probes)
    module.add(function)


def _emit_part(code: NativeTranslator, predicates: Sequence[Predicate], polarity: bool, probes: Probes | None) -> None:
    function = code.function
    result = "0"

    def set_bit_if(condition: str, bit: int) -> None:
        nonlocal result
        mask = function.emit(f"select i1 {condition}, i64 {const_i64(1 << bit)}, i64 0")
        result = function.emit(f"or i64 {result}, {mask}")

    for bit, predicate in enumerate(predicates):
        value = code.scalar(predicate.value)
        can_fail = not predicate.error.is_const or bool(predicate.error.data)
        if can_fail:
            error = code.scalar(predicate.error)
            set_bit_if(error, ERROR_BIT)
            is_defined = function.emit(f"xor i1 {error}, true")
            value = function.emit(f"and i1 {value}, {is_defined}")
        if not polarity:
            value = function.emit(f"xor i1 {value}, true")
        set_bit_if(value, bit)

    for predicate in predicates:
        if probes is not None and predicate.python is not None:
            probes.add_predicate(code, predicate, with_value=True)
    function.emit_void(f"ret i64 {result}")
