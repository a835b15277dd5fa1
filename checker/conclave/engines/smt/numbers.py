"""Bounded integers as bit-vectors of minimal width.

A number in ``[low, high]`` is ``low`` plus an unsigned bit-vector, and a constant has no bit-vector. This offset
encoding needs no sign bits. The arithmetic functions take the bounds of their result as ``low`` and ``high``.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import z3

from conclave.engines.smt.connectives import ite

Term = Any
"""A Z3 term."""


@dataclass(frozen=True)
class Number:
    """The value ``low + term``, with ``term`` unsigned. ``term`` is None if ``low == high``."""

    term: Term
    low: int
    high: int

    @property
    def width(self) -> int:
        return width_of(self.low, self.high)


def width_of(low: int, high: int) -> int:
    """Return the number of bits needed for the range ``[low, high]``."""
    return (high - low).bit_length()


def constant(value: int) -> Number:
    return Number(None, value, value)


def rebase(number: Number, low: int, width: int) -> Term:
    """Return ``number - low`` as a bit-vector, modulo 2^width."""
    if number.term is None:
        return z3.BitVecVal(number.low - low, width)
    term = number.term
    if width > number.width:
        term = z3.ZeroExt(width - number.width, term)
    elif width < number.width:
        term = z3.Extract(width - 1, 0, term)

    shift = number.low - low
    return term + shift if shift % (1 << width) else term


def _build(term_of_width: Callable[[int], Term], low: int, high: int) -> Number:
    """Build a number from ``term_of_width(width)``, which is not called for a constant."""
    width = width_of(low, high)
    return Number(term_of_width(width) if width else None, low, high)


def rebound(number: Number, low: int, high: int) -> Number:
    """Change the bounds of ``number``. The result is unspecified if the value lies outside them."""
    if (number.low, number.high) == (low, high):
        return number
    return _build(lambda width: rebase(number, low, width), low, high)


def choose(condition: Term, a: Number, b: Number, low: int, high: int) -> Number:
    return _build(lambda width: ite(condition, rebase(a, low, width), rebase(b, low, width)), low, high)


def equal(a: Number, b: Number) -> Term:
    x, y = _align(a, b)
    return x == y


def less(a: Number, b: Number) -> Term:
    return z3.ULT(*_align(a, b))


def at_most(a: Number, b: Number) -> Term:
    return z3.ULE(*_align(a, b))


def _align(a: Number, b: Number) -> tuple[Term, Term]:
    low = min(a.low, b.low)
    width = max(1, width_of(low, max(a.high, b.high)))
    return rebase(a, low, width), rebase(b, low, width)


def add(a: Number, b: Number, low: int, high: int) -> Number:
    # Adding a constant only moves the bounds.
    if b.term is None:
        return Number(a.term, a.low + b.low, a.high + b.low)
    if a.term is None:
        return Number(b.term, b.low + a.low, b.high + a.low)
    return _build(lambda width: rebase(a, 0, width) + rebase(b, low, width), low, high)


def subtract(a: Number, b: Number, low: int, high: int) -> Number:
    if b.term is None:
        return Number(a.term, a.low - b.low, a.high - b.low)
    return _build(lambda width: rebase(a, low, width) - rebase(b, 0, width), low, high)


def multiply(a: Number, b: Number, low: int, high: int) -> Number:
    return _build(lambda width: rebase(a, 0, width) * rebase(b, 0, width) - low, low, high)


def divide(a: Number, b: Number, low: int, high: int) -> Number:
    """Divide, rounding toward minus infinity. The result is unspecified if ``b`` is 0."""
    return _build(lambda width: _truncate(_divmod(a, b, width)[0] - low, width), low, high)


def modulo(a: Number, b: Number, low: int, high: int) -> Number:
    """Return the remainder, with the sign of ``b``. The result is unspecified if ``b`` is 0."""
    return _build(lambda width: _truncate(_divmod(a, b, width)[1] - low, width), low, high)


def _divmod(a: Number, b: Number, width: int) -> tuple[Term, Term]:
    """Return quotient and remainder, at least ``width`` bits wide."""
    if a.low >= 0 and b.low >= 0:
        wide = max(_unsigned_bits(a, b), width)
        return unsigned_divmod(rebase(a, 0, wide), rebase(b, 0, wide))
    # Two's complement must hold both numbers, even when they are divided by -1.
    wide = max(2 + max(abs(bound).bit_length() for bound in (a.low, a.high, b.low, b.high)), width)
    return floor_divmod(rebase(a, 0, wide), rebase(b, 0, wide))


def _unsigned_bits(a: Number, b: Number) -> int:
    return max(1, a.high.bit_length(), b.high.bit_length())


def _truncate(term: Term, width: int) -> Term:
    return z3.Extract(width - 1, 0, term) if width < term.size() else term


def bit_at(position: Number, low: int, high: int) -> Number:
    """Return ``1 << position``. The result is unspecified if ``position`` is negative."""

    def term(width: int) -> Term:
        wide = max(high.bit_length(), position.high.bit_length(), 1)
        return _truncate((z3.BitVecVal(1, wide) << rebase(position, 0, wide)) - low, width)

    return _build(term, low, high)


def combine_masks(operator: Callable[[Term, Term], Term], a: Number, b: Number, low: int, high: int) -> Number:
    """Apply a bitwise operator to two non-negative numbers."""
    wide = max(_unsigned_bits(a, b), width_of(low, high))
    return _build(lambda width: _truncate(operator(rebase(a, 0, wide), rebase(b, 0, wide)) - low, width), low, high)


def count_bits(a: Number, low: int, high: int) -> Number:
    """Return the number of bits that are set in a non-negative number."""

    def term(width: int) -> Term:
        bits = max(1, a.high.bit_length())
        mask = rebase(a, 0, bits)
        total = z3.BitVecVal(-low, width)
        for k in range(bits):
            bit = z3.Extract(k, k, mask)
            total = total + (z3.ZeroExt(width - 1, bit) if width > 1 else bit)
        return total

    return _build(term, low, high)


def extract(a: Number, shift: int, width: int) -> Number:
    """Return ``width`` bits of ``a``, starting at bit ``shift``, as an unsigned number."""
    return Number(z3.Extract(shift + width - 1, shift, rebase(a, 0, shift + width)), 0, (1 << width) - 1)


def concatenate(parts: list[tuple[Number, int]]) -> Number:
    """Concatenate the low bits of (number, width) pairs, least significant first."""
    terms = [rebase(number, 0, width) for number, width in reversed(parts) if width]
    term = z3.Concat(*terms) if len(terms) > 1 else terms[0]
    return Number(term, 0, (1 << term.size()) - 1)


# Z3 rewrites division into internal operators that neither its finite-domain solver nor SMT-LIB supports. We therefore
# encode long division.


def unsigned_divmod(dividend: Term, divisor: Term) -> tuple[Term, Term]:
    """Divide unsigned bit-vectors of equal width. The result is unspecified if the divisor is 0."""
    width = dividend.size()
    # The remainder needs one more bit, since it is doubled before the divisor is subtracted.
    wide = z3.ZeroExt(1, divisor)
    rest = z3.BitVecVal(0, width + 1)
    quotient = []

    for k in reversed(range(width)):
        rest = z3.Concat(z3.Extract(width - 1, 0, rest), z3.Extract(k, k, dividend))
        fits = z3.UGE(rest, wide)
        rest = z3.If(fits, rest - wide, rest)
        quotient.append(z3.If(fits, z3.BitVecVal(1, 1), z3.BitVecVal(0, 1)))

    joined = z3.Concat(*quotient) if width > 1 else quotient[0]
    return joined, z3.Extract(width - 1, 0, rest)


def floor_divmod(dividend: Term, divisor: Term) -> tuple[Term, Term]:
    """Compute Python's ``divmod`` in two's complement. The result is unspecified if the divisor is 0.

    The width must be enough to negate each operand.
    """
    minus = dividend < 0
    minus_divisor = divisor < 0
    quotient, rest = unsigned_divmod(z3.If(minus, -dividend, dividend), z3.If(minus_divisor, -divisor, divisor))

    # That division rounds toward zero. Python rounds down, which differs if the signs do and a rest remains.
    signed = z3.If(minus, -rest, rest)
    exact = rest == 0
    unit = z3.BitVecVal(1, dividend.size())
    return (
        z3.If(minus == minus_divisor, quotient, z3.If(exact, -quotient, -quotient - unit)),
        z3.If(z3.Or(exact, minus == minus_divisor), signed, signed + divisor),
    )
