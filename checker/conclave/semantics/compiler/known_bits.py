"""Known-bits analysis of the masks that represent sets."""

from itertools import accumulate
from typing import NamedTuple

from conclave.semantics.transitions.expr import Expr, Op, Terms, postorder


class KnownBits(NamedTuple):
    """The bits of a mask that are 1 in every state, and those that are 0 in every state."""

    ones: int
    zeros: int


def known_bits(mask: Expr, cache: dict[Expr, KnownBits]) -> KnownBits:
    if mask.is_const:
        return KnownBits(mask.data, ~mask.data)

    if mask not in cache:
        ones = 0
        zeros = -1 << mask.high.bit_length()
        if mask.op in (Op.BITAND, Op.BITOR, Op.BITXOR, Op.ITE):
            *_, left, right = mask.args  # without the condition of an ITE
            a, not_a = known_bits(left, cache)
            b, not_b = known_bits(right, cache)
            ones, more_zeros = {
                Op.BITAND: (a & b, not_a | not_b),
                Op.BITOR: (a | b, not_a & not_b),
                Op.BITXOR: (a & not_b | not_a & b, a & b | not_a & not_b),
                Op.ITE: (a & b, not_a & not_b),
            }[mask.op]
            zeros |= more_zeros
        elif mask.op is Op.CONCAT:
            for part, at, width in zip(mask.args, accumulate(mask.data, initial=0), mask.data, strict=False):
                has, lacks = known_bits(part, cache)
                ones = ones | has << at
                zeros = zeros | (lacks & (1 << width) - 1) << at
        elif mask.op is Op.BIT:
            zeros |= mask.low - 1
        cache[mask] = KnownBits(ones, zeros)
    return cache[mask]


class KnownBitsTerms(Terms):
    """An expression factory that folds the test for an element that a set cannot contain."""

    def __init__(self) -> None:
        super().__init__()
        self._known: dict[Expr, KnownBits] = {}

    def possible_bits(self, mask: Expr) -> int:
        for part in postorder([mask], skip=self._known):  # bottom-up, since masks can nest too deeply for recursion
            known_bits(part, self._known)
        return ~known_bits(mask, self._known).zeros

    def bitand(self, a: Expr, b: Expr) -> Expr:
        may_overlap = self.possible_bits(a) & self.possible_bits(b)
        return super().bitand(a, b) if may_overlap else self.int(0)
