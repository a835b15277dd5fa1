"""Emits the integer operations that need several LLVM instructions. None of them traps on any operand."""

from conclave.semantics.native.assembly import const_i64
from conclave.semantics.native.queues import WORD
from conclave.semantics.native.value_numbering import ValueNumbering
from conclave.semantics.transitions.expr import Expr, Sort


def emit_division(code: ValueNumbering, a: Expr, b: Expr, lhs: str, rhs: str, is_quotient: bool) -> str:
    """Emit Python's ``a // b`` or ``a % b`` for the values ``lhs`` and ``rhs``. Division by 0 gives an arbitrary value.

    The bounds of ``a`` and ``b`` select the instruction, but a failed check voids them, so safety cannot rely on them.
    """
    emit = code.emit
    is_power_of_two = b.is_const and b.data > 0 and b.data & (b.data - 1) == 0
    if is_power_of_two:
        if is_quotient:
            return emit(f"ashr i64 {lhs}, {b.data.bit_length() - 1}")
        return emit(f"and i64 {lhs}, {b.data - 1}")
    if b.is_const and b.data == 0:
        return "0"

    if not b.is_const:
        is_zero = emit(f"icmp eq i64 {rhs}, 0")
        rhs = emit(f"select i1 {is_zero}, i64 1, i64 {rhs}")

    if a.low >= 0 and b.low >= 0:
        operation = "udiv" if is_quotient else "urem"
        return emit(f"{operation} i64 {lhs}, {rhs}")

    # -2^63 / -1 would trap. Replace the top bit, which only repeats the sign.
    lhs = emit(f"shl i64 {lhs}, 1")
    lhs = emit(f"ashr i64 {lhs}, 1")

    # LLVM rounds toward zero, Python down. They differ if there is a remainder whose sign is not the divisor's.
    remainder = emit(f"srem i64 {lhs}, {rhs}")
    signs = emit(f"xor i64 {remainder}, {rhs}")
    signs_differ = emit(f"icmp slt i64 {signs}, 0")
    inexact = emit(f"icmp ne i64 {remainder}, 0")
    adjust = emit(f"and i1 {signs_differ}, {inexact}")

    if is_quotient:
        minus_one = emit(f"sext i1 {adjust} to i64")
        truncated = emit(f"sdiv i64 {lhs}, {rhs}")
        return emit(f"add i64 {truncated}, {minus_one}")
    correction = emit(f"select i1 {adjust}, i64 {rhs}, i64 0")
    return emit(f"add i64 {remainder}, {correction}")


def emit_select(code: ValueNumbering, condition: str, llvm_type: str, if_true: str, if_false: str) -> str:
    if if_true == if_false:
        return if_true
    if llvm_type != "i1":
        return code.emit(f"select i1 {condition}, {llvm_type} {if_true}, {llvm_type} {if_false}")
    # A select on i1 makes LLVM's fast instruction selector fall back for the rest of the basic block.
    differ = code.emit(f"xor i1 {if_true}, {if_false}")
    change = code.emit(f"and i1 {condition}, {differ}")
    return code.emit(f"xor i1 {change}, {if_false}")


def emit_mux(code: ValueNumbering, index: str, llvm_type: str, items: list[str]) -> str:
    """Select ``items[index]`` with a multiplexer tree. An index out of bounds gives an arbitrary item."""
    bit = 0
    while len(items) > 1:
        shifted = code.emit(f"lshr i64 {index}, {bit}") if bit else index
        odd = code.emit(f"trunc i64 {shifted} to i1")
        chosen = [emit_select(code, odd, llvm_type, items[k + 1], items[k]) for k in range(0, len(items) - 1, 2)]
        if len(items) % 2:  # the last item has no partner
            chosen.append(items[-1])
        items = chosen
        bit += 1
    return items[0]


def emit_table_lookup(code: ValueNumbering, index: str, kind: Sort, items: tuple[int, ...]) -> str:
    """Index a table of constants, packed into one word if it fits. An index out of bounds gives an arbitrary value."""
    emit = code.emit
    width = 1 if kind is Sort.BOOL else max(items).bit_length()
    if min(items) >= 0 and width * len(items) <= WORD:
        packed = sum(item << width * k for k, item in enumerate(items))
        shift = emit(f"mul i64 {index}, {width}") if width > 1 else index
        shift = emit(f"and i64 {shift}, {WORD - 1}")
        item = emit(f"lshr i64 {const_i64(packed)}, {shift}")
        if kind is Sort.BOOL:
            return emit(f"trunc i64 {item} to i1")
        return emit(f"and i64 {item}, {const_i64((1 << width) - 1)}")

    size = len(items)
    in_bounds = emit(f"icmp ult i64 {index}, {size}")
    index = emit(f"select i1 {in_bounds}, i64 {index}, i64 0")
    table = code.module.table(items)
    address = emit(f"getelementptr [{size} x i64], ptr {table}, i64 0, i64 {index}")
    item = emit(f"load i64, ptr {address}, align 8")
    return emit(f"trunc i64 {item} to i1") if kind is Sort.BOOL else item
