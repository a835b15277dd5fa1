"""Bit operations of whole numbers as Python has them, where a negative number has ones without end above its bits."""

from __future__ import annotations

from conclave.compiler.expr import Expr, Terms, TooLarge

MOST_SHIFT = 61


def bitwise(terms: Terms, op: str, a: Expr, b: Expr) -> Expr:
    """``a & b``, ``a | b`` or ``a ^ b``. Back ends have these for numbers that are not negative only."""
    operation = {"&": terms.bitand, "|": terms.bitor, "^": terms.bitxor}[op]
    if a.low >= 0 and b.low >= 0:
        return operation(a, b)
    width = 1 + max(bound.bit_length() for one in (a, b) for bound in (one.low, one.high))
    if width > MOST_SHIFT:
        raise TooLarge
    found = operation(_wrapped(terms, a, width), _wrapped(terms, b, width))
    half = 1 << width - 1
    is_negative = terms.le(terms.int(half), found)
    found = terms.narrow(terms.ite(is_negative, terms.sub(found, terms.int(2 * half)), found), -half, half - 1)
    masks = [one.high for one in (a, b) if one.low >= 0]
    return terms.narrow(found, 0, masks[0]) if masks and op == "&" else found


def _wrapped(terms: Terms, a: Expr, width: int) -> Expr:
    """The lowest bits of a number, which may be negative."""
    if a.low >= 0:
        return a
    most = (1 << width) - 1
    is_negative = terms.lt(a, terms.int(0))
    return terms.narrow(terms.ite(is_negative, terms.add(a, terms.int(most + 1)), a), 0, most)


def shifted(terms: Terms, op: str, a: Expr, by: Expr) -> Expr:
    """``a << by`` or ``a >> by``, for a count that is not negative."""
    by = terms.narrow(by, 0, max(by.high, 0))
    if by.high > MOST_SHIFT:
        raise TooLarge
    power = terms.bit(by)
    return terms.mul(a, power) if op == "<<" else terms.floordiv(a, power)
