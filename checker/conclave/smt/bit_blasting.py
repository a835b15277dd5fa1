"""Bit-blasts Z3 terms over Booleans and bit-vectors into an and-inverter graph."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial, reduce

import z3

from conclave.base.deadline import check_deadlines
from conclave.smt.circuit import FALSE, TRUE, Circuit, Literal
from conclave.smt.numbers import Term

Bits = list[Literal]
"""A bit-vector as literals, least significant bit first."""


class BitBlaster:
    """Translates terms, with memoization. ``names`` maps the name of each Z3 constant to its bits."""

    def __init__(self, circuit: Circuit, names: Mapping[str, Bits]) -> None:
        self._circuit = circuit
        self._names = names
        self._cache: dict[int, tuple[Term, Bits]] = {}  # holds the term, or Z3 would reuse its id

    def truth(self, term: Term) -> Literal:
        return self.bits(term)[0]

    def bits(self, term: Term) -> Bits:
        """Return the bits of ``term``. A Boolean has one bit."""
        cache, stack = self._cache, [term]
        while stack:
            top = stack[-1]
            term_id = top.get_id()
            if term_id in cache:
                stack.pop()
                continue
            children = top.children()
            missing = [child for child in children if child.get_id() not in cache]
            if missing:
                stack += missing
                continue
            check_deadlines()
            cache[term_id] = top, self._blast(top, [cache[child.get_id()][1] for child in children])
            stack.pop()
        return cache[term.get_id()][1]

    def _blast(self, term: Term, args: list[Bits]) -> Bits:
        kind, circuit = term.decl().kind(), self._circuit
        if kind == z3.Z3_OP_UNINTERPRETED:
            return list(self._names[term.decl().name()])
        if kind == z3.Z3_OP_BNUM:
            value = term.as_long()
            return [value >> k & 1 for k in range(term.size())]
        if kind in _BOOLEAN_OPS:
            return [_BOOLEAN_OPS[kind](circuit, [arg[0] for arg in args])]
        if kind in _BITWISE_OPS:
            return [reduce(lambda a, b: _BITWISE_OPS[kind](circuit, a, b), bits) for bits in zip(*args, strict=True)]
        if kind in _ARITHMETIC_OPS:
            return _ARITHMETIC_OPS[kind](circuit, args)
        if kind in (z3.Z3_OP_EQ, z3.Z3_OP_DISTINCT):
            return [self._equal(*args) ^ (kind == z3.Z3_OP_DISTINCT)]
        if kind == z3.Z3_OP_ITE:
            return [circuit.ite(args[0][0], a, b) for a, b in zip(args[1], args[2], strict=True)]
        if kind == z3.Z3_OP_CONCAT:
            return [bit for arg in reversed(args) for bit in arg]
        if kind == z3.Z3_OP_EXTRACT:
            high, low = term.params()
            return args[0][low : high + 1]
        if kind == z3.Z3_OP_ZERO_EXT:
            return args[0] + [FALSE] * term.params()[0]
        if kind == z3.Z3_OP_BNOT:
            return [bit ^ 1 for bit in args[0]]
        raise AssertionError(f"no circuit is known for {term.decl()}")

    def _equal(self, a: Bits, b: Bits) -> Literal:
        return self._circuit.all_of(self._circuit.xor(x, y) ^ 1 for x, y in zip(a, b, strict=True))


_BOOLEAN_OPS: dict[int, Callable[[Circuit, Bits], Literal]] = {
    z3.Z3_OP_TRUE: lambda circuit, args: TRUE,
    z3.Z3_OP_FALSE: lambda circuit, args: FALSE,
    z3.Z3_OP_NOT: lambda circuit, args: args[0] ^ 1,
    z3.Z3_OP_AND: Circuit.all_of,
    z3.Z3_OP_OR: Circuit.any_of,
    z3.Z3_OP_IMPLIES: lambda circuit, args: circuit.or_(args[0] ^ 1, args[1]),
    z3.Z3_OP_XOR: lambda circuit, args: circuit.xor(*args),
}
_BITWISE_OPS: dict[int, Callable[[Circuit, Literal, Literal], Literal]] = {
    z3.Z3_OP_BAND: Circuit.and_,
    z3.Z3_OP_BOR: Circuit.or_,
    z3.Z3_OP_BXOR: Circuit.xor,
}


def _sum(circuit: Circuit, a: Sequence[Literal], b: Sequence[Literal], carry: Literal = FALSE) -> Bits:
    bits = []
    for x, y in zip(a, b, strict=True):
        half_sum = circuit.xor(x, y)
        bits.append(circuit.xor(half_sum, carry))
        carry = circuit.or_(circuit.and_(x, y), circuit.and_(half_sum, carry))
    return bits


def _difference(circuit: Circuit, a: Bits, b: Bits) -> Bits:
    return _sum(circuit, a, [bit ^ 1 for bit in b], TRUE)


def _product(circuit: Circuit, a: Bits, b: Bits) -> Bits:
    total = [FALSE] * len(a)
    for k, bit in enumerate(b):
        total = _sum(circuit, total, [FALSE] * k + [circuit.and_(bit, x) for x in a[: len(a) - k]])
    return total


def _at_most(circuit: Circuit, a: Bits, b: Bits) -> Literal:
    result = TRUE
    for x, y in zip(a, b, strict=True):
        result = circuit.ite(circuit.xor(x, y), y, result)
    return result


def _barrel_shift(circuit: Circuit, a: Bits, amount: Bits, up: bool) -> Bits:
    for k, bit in enumerate(amount):
        distance = min(1 << k, len(a))
        shifted = [FALSE] * distance + a[: len(a) - distance] if up else a[distance:] + [FALSE] * distance
        a = [circuit.ite(bit, x, y) for x, y in zip(shifted, a, strict=True)]
    return a


_ARITHMETIC_OPS: dict[int, Callable[[Circuit, list[Bits]], Bits]] = {
    z3.Z3_OP_BADD: lambda circuit, args: reduce(partial(_sum, circuit), args),
    z3.Z3_OP_BSUB: lambda circuit, args: reduce(partial(_difference, circuit), args),
    z3.Z3_OP_BNEG: lambda circuit, args: _difference(circuit, [FALSE] * len(args[0]), args[0]),
    z3.Z3_OP_BMUL: lambda circuit, args: reduce(partial(_product, circuit), args),
    z3.Z3_OP_ULEQ: lambda circuit, args: [_at_most(circuit, *args)],
    z3.Z3_OP_UGEQ: lambda circuit, args: [_at_most(circuit, *reversed(args))],
    z3.Z3_OP_ULT: lambda circuit, args: [_at_most(circuit, *reversed(args)) ^ 1],
    z3.Z3_OP_UGT: lambda circuit, args: [_at_most(circuit, *args) ^ 1],
    z3.Z3_OP_SLEQ: lambda circuit, args: [_at_most(circuit, *_unsigned(args))],
    z3.Z3_OP_SGEQ: lambda circuit, args: [_at_most(circuit, *reversed(_unsigned(args)))],
    z3.Z3_OP_SLT: lambda circuit, args: [_at_most(circuit, *reversed(_unsigned(args))) ^ 1],
    z3.Z3_OP_SGT: lambda circuit, args: [_at_most(circuit, *_unsigned(args)) ^ 1],
    z3.Z3_OP_BSHL: lambda circuit, args: _barrel_shift(circuit, args[0], args[1], up=True),
    z3.Z3_OP_BLSHR: lambda circuit, args: _barrel_shift(circuit, args[0], args[1], up=False),
}


def _unsigned(args: list[Bits]) -> list[Bits]:
    """Flip the sign bits, so that unsigned comparison gives the signed order."""
    return [[*arg[:-1], arg[-1] ^ 1] for arg in args]
