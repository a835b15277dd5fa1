"""Estimates how far each expression gets within a bound, given the numbers that grow and what goes into messages."""

from collections.abc import Hashable, Iterable, Mapping
from itertools import product
from typing import NamedTuple

from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, is_minimum, postorder
from conclave.semantics.transitions.substitution import with_args

Span = tuple[int, int]
_OPAQUE = (Op.CONCAT, Op.EXTRACT, Op.ITEM, Op.LENGTH)
_HOPS = 6
"""A field that still changes after it has been passed on so often is increased on its way."""


class Reach(NamedTuple):
    """The lowest and highest value of a number in the first round, at half the bound, and at the bound."""

    first: Span
    half: Span
    whole: Span

    @staticmethod
    def fixed(low: int, high: int) -> "Reach":
        return Reach((low, high), (low, high), (low, high))

    @staticmethod
    def growing(low: int, high: int) -> "Reach":
        return Reach((-1 if low < 0 else 0, 1), (low // 2, high // 2), (low, high))

    @property
    def grows(self) -> bool:
        return self.half != self.whole

    @property
    def pace(self) -> int:
        """How far the span widens in the second half of the bound."""
        return (self.whole[1] - self.half[1]) + (self.half[0] - self.whole[0])


class Reaches:
    """Gives an expression up to three reaches, since it may be a constant, a term or a ballot, depending on the state.

    sources: the reaches of cells and of distances between counters.
    writes: what is written to each field of a message, queue or bag, and to each cell by its number.
    reads: the field that an expression reads.
    """

    def __init__(
        self,
        sources: Mapping[Expr, Reach],
        writes: Mapping[Hashable, set[Expr]],
        reads: Mapping[Expr, Hashable],
        bound: int,
    ) -> None:
        self._terms = Terms()
        self._sources = sources
        self._reads = reads
        self._known: dict[Expr, list[Reach] | None] = {}
        self._fields: dict[Hashable, list[Reach]] = {field: [] for field in reads.values() if field in writes}
        for _ in range(_HOPS):
            earlier = self._fields
            self._fields = {field: self._of_any(writes[field]) for field in earlier}
            self._known.clear()
        for field, reaches in self._fields.items():
            is_stored = isinstance(field, int)  # the states show whether it counts on
            if not reaches or (reaches != earlier[field] and not is_stored):
                self._fields[field] = _merged([*reaches, Reach.growing(0, bound)])

    def of(self, number: Expr) -> list[Reach]:
        for part in postorder([number], skip=self._known):
            self._known[part] = self._derive(part)
        reaches = self._known[number]
        return [Reach.fixed(number.low, number.high)] if reaches is None else reaches

    def _of_any(self, numbers: Iterable[Expr]) -> list[Reach]:
        return _merged([reach for number in numbers for reach in self.of(number)])

    def _derive(self, expr: Expr) -> list[Reach] | None:
        """Return None if nothing is known but the range of the expression."""
        if expr in self._sources:
            return [self._sources[expr]]
        if expr.kind is not Sort.INT or expr.op in _OPAQUE or all(self._known[arg] is None for arg in expr.args):
            return self._fields.get(self._reads.get(expr))
        if _is_absolute(expr):
            return _merged([Reach(*((0, magnitude(span)) for span in reach)) for reach in self.of(expr.args[2])])
        operands = expr.args[1:] if expr.op in (Op.ITE, Op.PICK) else expr.args
        if expr.op in (Op.ITE, Op.PICK) and not (is_minimum(expr) or _is_maximum(expr)):
            return self._of_any(operands)
        cases = (zip(*reaches, strict=True) for reaches in product(*map(self.of, operands)))
        return _merged([Reach(*(self._apply(expr, spans) for spans in case)) for case in cases])

    def _apply(self, expr: Expr, spans: tuple[Span, ...]) -> Span:
        lows, highs = zip(*spans, strict=True)
        if expr.op is Op.ITE:
            return (min(lows), min(highs)) if is_minimum(expr) else (max(lows), max(highs))
        if expr.op is Op.BITOR:  # as in term << 8 | node
            return max(lows), sum(highs)
        operands = [self._terms.cell(k, *span, Sort.INT) for k, span in enumerate(spans)]
        result = with_args(self._terms, expr, operands)
        return result.low, result.high


def _merged(reaches: list[Reach]) -> list[Reach]:
    """The slowest numbers stay apart, because a hull would pass a threshold that they do not."""
    slowest = min((reach.pace for reach in reaches if reach.grows), default=0)
    fixed = [reach for reach in reaches if not reach.grows]
    slow = [reach for reach in reaches if reach.grows and reach.pace <= 2 * slowest]
    fast = [reach for reach in reaches if reach.grows and reach.pace > 2 * slowest]
    return [Reach(*map(_hull, zip(*group, strict=True))) for group in (fixed, slow, fast) if group]


def _hull(spans: Iterable[Span]) -> Span:
    lows, highs = zip(*spans, strict=True)
    return min(lows), max(highs)


def magnitude(span: Span) -> int:
    return max(map(abs, span))


def _is_absolute(expr: Expr) -> bool:
    if expr.op is not Op.ITE:
        return False
    test, negated, _ = expr.args
    is_sign_test = test.op is Op.LT and test.args[0] is expr.args[2] and test.args[1].low == test.args[1].high == 0
    return is_sign_test and negated.op is Op.SUB and negated.args == test.args[::-1]


def _is_maximum(expr: Expr) -> bool:
    return expr.op is Op.ITE and expr.args[0].op in (Op.LT, Op.LE) and expr.args[0].args == expr.args[:0:-1]
