"""Finds out whether a bound keeps a growing number from a threshold, as in ``term - epoch > 30`` or ``term // 1000``.

Each spelling of a test comes down to a few operators of ``Terms``. These are watched while the model is compiled,
because a test that the bound decides is folded away.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import NamedTuple, cast

from conclave.language.data.lifted_bounds import ceilings_of
from conclave.language.data.types import ScalarLeaf
from conclave.language.model import Model
from conclave.semantics.compiler.known_bits import KnownBitsTerms
from conclave.semantics.compiler.symbolic_values import Place
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, postorder
from conclave.semantics.transitions.substitution import with_args
from conclave.semantics.transitions.system import Cell

_PACKING = (Op.CONCAT, Op.EXTRACT)


class _Reach(NamedTuple):
    """The range of an expression in the first round, at half the bound, and at the bound.

    A threshold has to lie in the first half, so that a search also sees what it leads to.
    """

    first: Expr
    half: Expr
    whole: Expr

    @property
    def rises(self) -> bool:
        return self.whole.high > self.half.high

    @property
    def falls(self) -> bool:
        return self.whole.low < self.half.low


class ThresholdTerms(KnownBitsTerms):
    """The factory of a widened model. Cells with ceilings grow, and so do the distances between counters."""

    def __init__(self, model: Model, cells: Sequence[Cell], places: Mapping[str, Place]) -> None:
        super().__init__()
        self._ceilings = {places[name].rows[0][leaf]: limit for (name, leaf), limit in ceilings_of(model).items()}
        leaves = {cast(ScalarLeaf, cells[number].leaf): limit for number, limit in self._ceilings.items()}
        self._rooms = {leaf.high + none: limit for leaf, limit in leaves.items() for none in (-1, 0, 1)}
        """The ceilings by the largest value of their types. An optional number needs one more, for None."""
        self._ranges = Terms()
        self._reaches: dict[Expr, _Reach | None] = {}
        self._rounds = max(self._ceilings.values(), default=0) // 2
        self._period = 1
        self._is_watching = False

    def anew(self) -> Terms:
        return KnownBitsTerms()

    @contextmanager
    def in_model_code(self, is_inside: bool = True) -> Iterator[None]:
        was_watching = self._is_watching
        self._is_watching = is_inside
        try:
            yield
        finally:
            self._is_watching = was_watching

    # The numbers that grow.

    def cell(self, number: int, low: int, high: int, kind: Sort) -> Expr:
        cell = super().cell(number, low, high, kind)
        if number in self._ceilings:
            self._let_grow(cell, 0, self._ceilings[number])
        elif kind is Sort.INT and high in self._rooms:  # each int has the room that the largest one needs
            self._reaches[cell] = _Reach(*[self._range(0, 1)] * 3)
        return cell

    def note_unpacked(self, number: Expr) -> None:
        if not number.is_const and number.high in self._rooms:
            self._let_grow(number, 0, self._rooms[number.high])

    def counter_distance(self, a: Expr, b: Expr) -> Expr:
        distance = self.sub(a, b)
        if not distance.is_const:
            spread = max(a.high - a.low, b.high - b.low)
            self._rounds = max(self._rounds, spread // 2)
            self._let_grow(distance, distance.low, distance.high)
        return distance

    def _let_grow(self, number: Expr, low: int, high: int) -> None:
        first = self._range(-1 if low < 0 else 0, 1)
        self._reaches[number] = _Reach(first, self._range(low // 2, high // 2), self._range(low, high))

    # The operators that can hide growth.

    def eq(self, a: Expr, b: Expr) -> Expr:
        self._compare(a, b)
        return super().eq(a, b)

    def lt(self, a: Expr, b: Expr) -> Expr:
        self._compare(a, b)
        return super().lt(a, b)

    def le(self, a: Expr, b: Expr) -> Expr:
        self._compare(a, b)
        return super().le(a, b)

    def between(self, low: int, a: Expr, high: int) -> Expr:
        is_room = low <= 0 and high in self._rooms  # which grows with the bound
        with self.in_model_code(self._is_watching and not is_room):
            return super().between(low, a, high)

    def mul(self, a: Expr, b: Expr) -> Expr:
        self.has_far_threshold |= self._grows(a) and self._grows(b)  # ranges do not show when it overtakes another
        return super().mul(a, b)

    def floordiv(self, a: Expr, b: Expr) -> Expr:
        self._divide(a, b)
        return super().floordiv(a, b)

    def mod(self, a: Expr, b: Expr) -> Expr:
        self._divide(a, b)
        self._repeat(a, _magnitude(self._reach(b).first))
        return super().mod(a, b)

    def note_bitwise(self, a: Expr, b: Expr) -> None:
        for number, mask in (a, b), (b, a):
            self._repeat(number, 1 << _magnitude(self._reach(mask).first).bit_length())

    def note_listed(self, number: Expr) -> None:
        self.has_far_threshold |= self._grows(number)  # Python may compute anything from the next value

    def _compare(self, a: Expr, b: Expr) -> None:
        if not (self._grows(a) or self._grows(b)):
            return
        gap = _Reach(*map(self._ranges.sub, self._reach(a), self._reach(b)))
        is_below = gap.rises and gap.half.high - gap.first.high + 1 < -gap.first.low
        is_above = gap.falls and gap.first.low - gap.half.low + 1 < gap.first.high
        self.has_far_threshold |= is_below or is_above

    def _divide(self, a: Expr, b: Expr) -> None:
        if self._grows(a):
            dividend = self._reach(a).half
            self.has_far_threshold |= dividend.high - dividend.low < _magnitude(self._reach(b).first)
        if self._grows(b):
            self.has_far_threshold |= _magnitude(self._reach(b).half) < _magnitude(self._reach(a).first)

    def _repeat(self, number: Expr, period: int) -> None:
        """Two remainders may first be 0 together at a common multiple of their periods."""
        if self._grows(number):
            self._period = math.lcm(self._period, max(period, 1))
            self.has_far_threshold |= self._rounds < self._period

    # Ranges.

    def _grows(self, number: Expr) -> bool:
        if not (self._is_watching and self._rounds) or number.is_const or number.kind is not Sort.INT:
            return False
        reach = self._reach(number)
        return reach.rises or reach.falls

    def _reach(self, number: Expr) -> _Reach:
        for part in postorder([number], skip=self._reaches):
            self._reaches[part] = self._derive(part)
        return self._reaches[number] or _Reach(*[self._range(number.low, number.high)] * 3)

    def _derive(self, expr: Expr) -> _Reach | None:
        """Return None for an expression that does not depend on the bound."""
        if expr.kind is not Sort.INT or expr.op in _PACKING or not any(self._reaches[arg] for arg in expr.args):
            return None
        if any(arg.kind is Sort.FIFO for arg in expr.args):
            return None
        return _Reach(*(self._apply(expr, [*args]) for args in zip(*map(self._reach, expr.args), strict=True)))

    def _apply(self, expr: Expr, args: list[Expr]) -> Expr:
        if expr.op not in (Op.ITE, Op.PICK):
            return with_args(self._ranges, expr, args)
        lows = [arg.low for arg in args[1:]]
        highs = [arg.high for arg in args[1:]]
        test, *branches = expr.args
        if test.op in (Op.LT, Op.LE) and {*test.args} == {*branches}:
            extreme = min if test.args[0] is branches[0] else max
            return self._range(extreme(lows), extreme(highs))
        return self._range(min(lows), max(highs))

    def _range(self, low: int, high: int) -> Expr:
        return self._ranges.cell(self._ranges.size, low, high, Sort.INT)


def _magnitude(number: Expr) -> int:
    return max(number.high, -number.low)
