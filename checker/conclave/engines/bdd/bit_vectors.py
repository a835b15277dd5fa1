"""Bit-blasting: integers as vectors of BDDs, and the operators of expressions on them."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import reduce
from operator import and_, or_, xor
from typing import Any

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.base.deadline import check_deadlines
from conclave.engines.bdd.variables import Unsupported
from conclave.semantics.transitions.expr import Expr, Op, Sort

_BITWISE = {Op.BITAND: and_, Op.BITOR: or_, Op.BITXOR: xor}
_BY_CASES: dict[Op, Callable[[int, int], int]] = {
    Op.MUL: lambda a, b: a * b,
    Op.FLOORDIV: lambda a, b: a // b if b else 0,
    Op.MOD: lambda a, b: a % b if b else 0,
}
_MASK_BITS = 62
"""``Op.BIT`` is 0 for a position outside of this many bits."""


@dataclass(frozen=True)
class BitVector:
    """The integer ``low`` plus an unsigned offset, least significant bit first."""

    bits: tuple[Bdd, ...]
    low: int


class Arithmetic:
    """Applies operators to Booleans (single BDDs) and to bit vectors."""

    def __init__(self, true: Bdd) -> None:
        self._true = true
        self._false = ~true

    def apply(self, expr: Expr, args: list[Any]) -> Bdd | BitVector:
        if expr.kind is Sort.BOOL:
            return self._truth(expr, args)
        return BitVector(tuple(self._bits(expr, args, (expr.high - expr.low).bit_length())), expr.low)

    def _truth(self, expr: Expr, args: list[Any]) -> Bdd:
        match expr.op:
            case Op.CONST:
                return self._true if expr.data else self._false
            case Op.NOT:
                return Bdd.__invert__(args[0])
            case Op.AND:
                return reduce(and_, reversed(args), self._true)
            case Op.OR:
                return reduce(or_, reversed(args), self._false)
            case Op.ITE:
                return Bdd.ite(*args)
            case Op.PICK:
                return self._pick(args[0], [[item] for item in args[1:]])[0]
            case Op.EQ if expr.args[0].kind is Sort.BOOL:
                return Bdd.equiv(*args)
            case Op.EQ:
                return reduce(and_, map(Bdd.equiv, *self._aligned(*args)), self._true)
            case Op.LT | Op.LE:
                is_less = self._true if expr.op is Op.LE else self._false
                # From the least significant bit up, so that the highest bit that differs decides.
                for x, y in zip(*self._aligned(*args), strict=True):
                    is_less = (x ^ y).ite(y, is_less)
                return is_less
        raise Unsupported(f"the operator {expr.op.value}")

    def _bits(self, expr: Expr, args: list[Any], width: int) -> Sequence[Bdd]:
        op = expr.op
        low = expr.low
        if op in _BITWISE:
            size = max(arg.high for arg in expr.args).bit_length()
            masks = (self.rebased(arg, 0, size) for arg in args)
            return self.rebased(BitVector(tuple(map(_BITWISE[op], *masks)), 0), low, width)
        if op is Op.MUL and expr.args[1].is_const and expr.args[1].data > 0:
            return self._scaled(args[0], expr.args[1].data, low, width)
        if op in _BY_CASES:
            right = list(self.cases(args[1]))
            pairs = ((_BY_CASES[op](x, y), p & q) for x, p in self.cases(args[0]) for y, q in right)
            return self._from_cases(pairs, low, width)

        match op:
            case Op.CONST:
                return ()
            case Op.NARROW:
                return self.rebased(args[0], low, width)
            case Op.ITE:
                then_bits, else_bits = (self.rebased(branch, low, width) for branch in args[1:])
                return [args[0].ite(x, y) for x, y in zip(then_bits, else_bits, strict=True)]
            case Op.PICK:
                return self._pick(args[0], [self.rebased(item, low, width) for item in args[1:]])
            case Op.ADD:
                return self._sum(self.rebased(args[0], low, width), self.rebased(args[1], 0, width), self._false)
            case Op.SUB:  # in two's complement: invert the bits, and add 1 as the carry
                negated = [~bit for bit in self.rebased(args[1], 0, width)]
                return self._sum(self.rebased(args[0], low, width), negated, self._true)
            case Op.BIT:
                masks_by_case = ((1 << k, p) for k, p in self.cases(args[0]) if 0 <= k < _MASK_BITS)
                return self._from_cases(masks_by_case, low, width)
            case Op.POPCOUNT:
                total = self._constant(-low, width)
                for bit in self.rebased(args[0], 0, expr.args[0].high.bit_length()):
                    total = self._sum(total, self._constant(0, width), bit)
                return total
            case Op.EXTRACT:
                return self.rebased(args[0], 0, sum(expr.data))[expr.data[0] :]
            case Op.CONCAT:
                return [bit for arg, size in zip(args, expr.data, strict=True) for bit in self.rebased(arg, 0, size)]
        raise Unsupported(f"the operator {op.value}")

    def _scaled(self, number: BitVector, factor: int, low: int, width: int) -> Sequence[Bdd]:
        """Return the bits of ``number * factor - low``, by shifting and adding."""
        product = self._constant(-low, width)
        operand = self.rebased(number, 0, width)
        for shift in range(width):
            if (factor >> shift) & 1:
                shifted = [self._false] * shift + [*operand[: width - shift]]
                product = self._sum(product, shifted, self._false)
        return product

    def rebased(self, number: BitVector, low: int, width: int) -> Sequence[Bdd]:
        """Return the bits of ``number - low``, modulo ``2 ** width``."""
        if not number.bits:
            return self._constant(number.low - low, width)
        bits = [*number.bits[:width], *[self._false] * (width - len(number.bits))]
        if number.low == low:
            return bits
        return self._sum(bits, self._constant(number.low - low, width), self._false)

    def cases(self, number: BitVector, care_set: Bdd | None = None) -> Iterator[tuple[int, Bdd]]:
        """Yield each value that ``number`` takes in ``care_set``, with the condition under which it does."""
        stack = [(number.low, 0, self._true if care_set is None else care_set)]
        while stack:
            check_deadlines()
            value, k, cond = stack.pop()
            if not cond.satisfiable():
                continue
            if k == len(number.bits):
                yield value, cond
            else:
                stack += [(value + (1 << k), k + 1, cond & number.bits[k]), (value, k + 1, cond & ~number.bits[k])]

    def _constant(self, value: int, width: int) -> list[Bdd]:
        return [self._true if value >> k & 1 else self._false for k in range(width)]

    def _aligned(self, a: BitVector, b: BitVector) -> tuple[Sequence[Bdd], Sequence[Bdd]]:
        """Return the bits of two numbers with a common offset and width, so that they compare as unsigned."""
        low = min(a.low, b.low)
        width = max(operand.low + (1 << len(operand.bits)) - 1 - low for operand in (a, b)).bit_length()
        return self.rebased(a, low, width), self.rebased(b, low, width)

    def _sum(self, a: Sequence[Bdd], b: Sequence[Bdd], carry: Bdd) -> list[Bdd]:
        bits = []
        for x, y in zip(a, b, strict=True):
            bits.append(x ^ y ^ carry)
            carry = (x ^ y).ite(carry, x)
        return bits

    def _pick(self, index: BitVector, items: list[Sequence[Bdd]]) -> Sequence[Bdd]:
        """Return the item at ``index``, or the first one if there is no such item."""
        bits = items[0]
        for k, condition in self.cases(index):
            if 0 < k < len(items):
                bits = [condition.ite(x, y) for x, y in zip(items[k], bits, strict=True)]
        return bits

    def _from_cases(self, cases: Iterator[tuple[int, Bdd]], low: int, width: int) -> list[Bdd]:
        bits = self._constant(0, width)
        for value, condition in cases:
            check_deadlines()
            offset = value - low
            bits = [bit | condition if (offset >> k) & 1 else bit for k, bit in enumerate(bits)]
        return bits
