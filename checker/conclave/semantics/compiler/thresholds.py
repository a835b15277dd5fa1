"""Finds out whether a bound keeps a growing number from a threshold, as in ``term - epoch > 30`` or ``term // 1000``.

Each spelling of a test comes down to a few operators of ``Terms``. These are recorded while the model is compiled,
because a test that the bound decides is folded away. A threshold is *far* unless it lies in the first half of the
bound, so that a search also sees what it leads to.
"""

import math
from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from itertools import product
from typing import cast

from conclave.language.data.lifted_bounds import ceilings_of
from conclave.language.data.types import ScalarLeaf
from conclave.language.model import Model
from conclave.semantics.compiler.known_bits import KnownBitsTerms
from conclave.semantics.compiler.reach import Reach, Reaches, magnitude
from conclave.semantics.compiler.symbolic_values import Place
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, TooLarge
from conclave.semantics.transitions.system import Cell

_OVERFLOW = 2**30
"""A threshold that is more rounds away only guards against an overflow."""


class ThresholdTerms(KnownBitsTerms):
    """The factory of a widened model. Cells with ceilings grow, and so do the distances between counters."""

    def __init__(
        self, model: Model, cells: Sequence[Cell], places: Mapping[str, Place], initial: Mapping[int, int]
    ) -> None:
        super().__init__()
        self._ceilings = {places[name].rows[0][leaf]: limit for (name, leaf), limit in ceilings_of(model).items()}
        leaves = [cast(ScalarLeaf, cells[number].leaf) for number in self._ceilings]
        self._rooms = {leaf.high + none for leaf in leaves for none in (-1, 0, 1)}
        """The largest values of their types. An optional number needs one more, for None."""
        self._initial = {**initial}
        self._bound = max(self._ceilings.values(), default=0)
        self._sources: dict[Expr, Reach] = {}
        self._writes = defaultdict[Hashable, set[Expr]](set)
        self._reads: dict[Expr, Hashable] = {}
        self._uses = set[tuple[Op, Expr, Expr]]()
        self._is_recording = False

    def anew(self) -> Terms:
        return KnownBitsTerms()

    @contextmanager
    def in_model_code(self, is_inside: bool = True) -> Iterator[None]:
        was_recording = self._is_recording
        self._is_recording = is_inside
        try:
            yield
        finally:
            self._is_recording = was_recording

    def has_far_threshold(self) -> bool:
        if not self._bound:
            return super().has_far_threshold()
        try:
            reaches = Reaches(self._sources, self._writes, self._reads, self._bound)
            uses = {(op, *pair) for op, a, b in self._uses for pair in product(reaches.of(a), reaches.of(b))}
            if any(self._starts_far(cell, reaches) for cell in self._ceilings):
                return True
        except TooLarge:
            return True
        rounds = self._bound // 2
        period = math.lcm(*(_period(*use, rounds) for use in uses))  # two remainders are 0 together only then
        return super().has_far_threshold() or period > rounds or any(_is_far(*use, rounds) for use in uses)

    def _starts_far(self, cell: int, reaches: Reaches) -> bool:
        """A stored threshold has a ceiling, like the terms that it is compared with, but jumps over it at once."""
        written = {reach.first[1] for number in self._writes[cell] for reach in reaches.of(number)}
        return max(written, default=0) > self._ceilings[cell] // 2

    # The numbers that grow.

    def cell(self, number: int, low: int, high: int, kind: Sort) -> Expr:
        cell = super().cell(number, low, high, kind)
        if number in self._ceilings:
            self._sources[cell] = Reach.growing(0, min(self._ceilings[number], high))
        elif number in self._initial and kind is Sort.INT and high in self._rooms:
            self.note_read(number, cell)  # each int has the room of the terms, so only its writes tell its values
            self.note_write(number, self.int(self._initial[number]))
        return cell

    def counter_distance(self, a: Expr, b: Expr) -> Expr:
        distance = self.sub(a, b)
        if not distance.is_const:
            self._bound = max(self._bound, a.high - a.low, b.high - b.low)
            self._sources[distance] = Reach.growing(distance.low, distance.high)
        return distance

    def note_write(self, field: Hashable, number: Expr) -> None:
        self._writes[field].add(number)

    def note_read(self, field: Hashable, number: Expr) -> None:
        if not number.is_const:
            self._reads[number] = field

    # The operators that can hide growth.

    def note_use(self, op: Op, a: Expr, b: Expr) -> None:
        if self._is_recording and a.kind is Sort.INT and not (a.is_const and b.is_const):
            self._uses.add((op, a, b))

    def eq(self, a: Expr, b: Expr) -> Expr:
        self.note_use(Op.EQ, a, b)
        return super().eq(a, b)

    def lt(self, a: Expr, b: Expr) -> Expr:
        self.note_use(Op.LT, a, b)
        return super().lt(a, b)

    def le(self, a: Expr, b: Expr) -> Expr:
        self.note_use(Op.LE, a, b)
        return super().le(a, b)

    def mul(self, a: Expr, b: Expr) -> Expr:
        self.note_use(Op.MUL, a, b)
        return super().mul(a, b)

    def floordiv(self, a: Expr, b: Expr) -> Expr:
        self.note_use(Op.FLOORDIV, a, b)
        return super().floordiv(a, b)

    def mod(self, a: Expr, b: Expr) -> Expr:
        self.note_use(Op.MOD, a, b)
        return super().mod(a, b)


def _is_far(op: Op, a: Reach, b: Reach, rounds: int) -> bool:
    match op:
        case Op.EQ | Op.LT | Op.LE:
            return _stays_below(a, b, rounds) or _stays_below(b, a, rounds)
        case Op.FLOORDIV | Op.MOD:
            is_before_first = a.grows and a.half[1] - a.half[0] < magnitude(b.first) <= _OVERFLOW
            return is_before_first or (b.grows and magnitude(b.half) < magnitude(a.first))
        case Op.MUL:
            return a.grows and b.grows  # spans do not show when a product overtakes another
        case Op.PICK:
            return a.grows  # Python may compute anything from the next value
    return False


def _stays_below(a: Reach, b: Reach, rounds: int) -> bool:
    """Return whether ``a`` gains on ``b``, but has not made up its initial lag at half the bound."""
    first, half, whole = (high - low for (_, high), (low, _) in zip(a, b, strict=True))
    lag = b.first[1] - a.first[0]
    gain = half - first + 1
    return whole > half and gain < lag and lag * rounds <= _OVERFLOW * gain


def _period(op: Op, a: Reach, b: Reach, rounds: int) -> int:
    """Return after how many rounds a remainder or a masked number repeats."""
    if op not in (Op.MOD, Op.BITAND) or not a.grows:
        return 1
    modulus = magnitude(b.first) if op is Op.MOD else 1 << magnitude(b.first).bit_length()
    stride, rest = divmod(a.half[1] - a.first[1], max(rounds - 1, 1))  # a ballot may grow by 1000 in each round
    if stride and not rest:
        modulus //= math.gcd(modulus, stride)
    elif not stride:  # a quotient takes several rounds for each unit
        modulus *= max(rounds // max(a.half[1] - a.half[0], 1), 1)
    return modulus if 0 < modulus <= _OVERFLOW else 1
