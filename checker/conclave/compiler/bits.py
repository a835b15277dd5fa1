"""Bitwise operators with Python's semantics: negative integers are in infinite two's complement."""

from __future__ import annotations

from conclave.compiler.expr import Expr, Terms, TooLarge

MAX_SHIFT = 61


def bitwise(terms: Terms, op: str, a: Expr, b: Expr) -> Expr:
    """Return ``a & b``, ``a | b`` or ``a ^ b``. Back ends support these for non-negative operands only."""
    operation = {"&": terms.bitand, "|": terms.bitor, "^": terms.bitxor}[op]
    if a.low >= 0 and b.low >= 0:
        return operation(a, b)
    width = 1 + max(bound.bit_length() for operand in (a, b) for bound in (operand.low, operand.high))
    if width > MAX_SHIFT:
        raise TooLarge
    result = operation(_twos_complement(terms, a, width), _twos_complement(terms, b, width))
    half = 1 << width - 1
    is_negative = terms.le(terms.int(half), result)
    result = terms.narrow(terms.ite(is_negative, terms.sub(result, terms.int(2 * half)), result), -half, half - 1)
    masks = [operand.high for operand in (a, b) if operand.low >= 0]
    return terms.narrow(result, 0, masks[0]) if masks and op == "&" else result


def _twos_complement(terms: Terms, a: Expr, width: int) -> Expr:
    if a.low >= 0:
        return a
    mask = (1 << width) - 1
    is_negative = terms.lt(a, terms.int(0))
    return terms.narrow(terms.ite(is_negative, terms.add(a, terms.int(mask + 1)), a), 0, mask)


def shift(terms: Terms, op: str, a: Expr, count: Expr) -> Expr:
    """Return ``a << count`` or ``a >> count``. The count must not be negative."""
    count = terms.narrow(count, 0, max(count.high, 0))
    if count.high > MAX_SHIFT:
        raise TooLarge
    power = terms.bit(count)
    return terms.mul(a, power) if op == "<<" else terms.floordiv(a, power)
