"""Pure, total, hash-consed expressions over the cells of a state.

An expression has one of three sorts: Boolean, integer with known interval bounds, or queue of packed elements.
``Terms`` builds expressions with constant folding and local simplification. Structurally equal expressions are the same
object, so a back end translates each only once.
"""

import builtins
from collections.abc import Callable, Container, Iterable, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from conclave.base.quick_enum import QuickEnum
from conclave.language.tables import NO_KEY, WORD_BITS, Column


class Sort(QuickEnum):
    """The sort of an expression."""

    BOOL = "bool"
    INT = "int"
    FIFO = "fifo"


class Op(QuickEnum):
    """The operators. The comments describe the arguments, and the immediate operand ``Expr.data``."""

    CONST = "const"  # data: the integer (0 or 1 for a Boolean)
    CELL = "cell"  # data: cell number; the value of a scalar cell before the step
    NOT = "not"
    AND = "and"  # two or more arguments
    OR = "or"
    EQ = "eq"  # of two integers or two Booleans
    LT = "lt"
    LE = "le"
    ADD = "add"
    SUB = "sub"
    MUL = "mul"
    FLOORDIV = "floordiv"  # rounds toward minus infinity; unspecified for divisor 0
    MOD = "mod"  # has the sign of the divisor; unspecified for divisor 0
    ITE = "ite"  # condition, then, else; of any sort
    PICK = "pick"  # index, items...; any of the items if the index is out of range
    NARROW = "narrow"  # the argument, which is known to lie within narrower bounds
    BITAND = "bitand"  # of masks, which are not negative
    BITOR = "bitor"
    BITXOR = "bitxor"
    BIT = "bit"  # 1 << argument
    POPCOUNT = "popcount"
    EXTRACT = "extract"  # data: (shift, width); that many bits of the argument
    CONCAT = "concat"  # data: widths; the first argument goes in the lowest bits
    FIFO_EMPTY = "fifo_empty"  # data of every queue: (bits, capacity)
    FIFO_CELL = "fifo_cell"  # data: (cell number, bits, capacity)
    PUSH = "push"  # queue, packed element: append; unspecified for a full queue
    PREPEND = "prepend"  # queue, packed element: put at the head
    POP = "pop"  # queue: drop the head; an empty queue stays empty
    LENGTH = "length"
    ITEM = "item"  # queue, index: the packed element; unspecified if out of range
    ENTRY = "entry"  # data: a column of a live table (language/tables.py); its word for the argument, 0 for -1


class Expr:
    """An expression. Only ``Terms`` creates them. ``low`` and ``high`` bound the value (0 and 1 for Booleans)."""

    __slots__ = ("args", "data", "high", "is_const", "kind", "low", "number", "op", "opposite")

    is_const: bool
    opposite: Expr | None
    """The negation of a Boolean expression, cached once it has been built."""

    def __init__(self, op: Op, kind: Sort, args: tuple[Expr, ...], data: Any, low: int, high: int, number: int) -> None:
        self.op = op
        self.kind = kind
        self.args = args
        self.data = data
        self.low = low
        self.high = high
        self.number = number
        self.is_const = op is Op.CONST
        self.opposite = None

    def __repr__(self) -> str:
        return show(self)


def show(expr: Expr, name_of: Callable[[int], str] = lambda cell: f"#{cell}") -> str:
    """Format an expression. ``name_of`` gives the name of a cell."""
    if expr.op is Op.CONST:
        return str(bool(expr.data)) if expr.kind is Sort.BOOL else str(expr.data)
    cell = cell_of(expr)
    if cell is not None:
        return name_of(cell)
    parts = [show(arg, name_of) for arg in expr.args]
    if expr.op in (Op.EXTRACT, Op.CONCAT):
        parts.append(str(expr.data))
    return f"{expr.op.value}({', '.join(parts)})"


_MAX_MAGNITUDE = 2**62


class TooLarge(Exception):
    """An integer may exceed the range of the back ends: 62 bits and a sign."""


class Terms:
    """Expression factory. Two expressions from the same factory are equal if and only if they are the same object."""

    def __init__(self) -> None:
        self._interned: dict[tuple[Any, ...], Expr] = {}
        self._numbers: dict[builtins.int, Expr] = {}
        self._junctions: dict[tuple[Op, tuple[Expr, ...]], Expr] = {}
        self._lengths: dict[Expr, Expr] = {}
        self.false = self._make(Op.CONST, Sort.BOOL, (), 0, 0, 0)
        self.true = self._make(Op.CONST, Sort.BOOL, (), 1, 1, 1)

    def anew(self) -> Terms:
        """Return an empty factory that simplifies in the same way."""
        return type(self)()

    def _make(
        self, op: Op, kind: Sort, args: tuple[Expr, ...], data: Any, low: builtins.int, high: builtins.int
    ) -> Expr:
        key = (op, kind, data, low, high, args)
        expr = self._interned.get(key)
        if expr is None:
            if kind is Sort.INT and not (low > -_MAX_MAGNITUDE and high < _MAX_MAGNITUDE):
                raise TooLarge
            expr = Expr(op, kind, args, data, low, high, len(self._interned))
            self._interned[key] = expr
        return expr

    @property
    def size(self) -> builtins.int:
        """The number of expressions so far."""
        return len(self._interned)

    # Literals and cells.

    def int(self, value: builtins.int) -> Expr:
        expr = self._numbers.get(value)
        if expr is None:
            expr = self._numbers[value] = self._make(Op.CONST, Sort.INT, (), value, value, value)
        return expr

    def bool(self, value: builtins.bool) -> Expr:
        return self.true if value else self.false

    def cell(self, number: builtins.int, low: builtins.int, high: builtins.int, kind: Sort) -> Expr:
        """Return the value of a scalar cell before the step."""
        return self._make(Op.CELL, kind, (), number, low, high)

    def fifo_cell(self, number: builtins.int, bits: builtins.int, capacity: builtins.int) -> Expr:
        return self._make(Op.FIFO_CELL, Sort.FIFO, (), (number, bits, capacity), 0, 0)

    def fifo_empty(self, bits: builtins.int, capacity: builtins.int) -> Expr:
        return self._make(Op.FIFO_EMPTY, Sort.FIFO, (), (bits, capacity), 0, 0)

    # Booleans.

    def not_(self, a: Expr) -> Expr:
        if a.opposite is not None:
            return a.opposite
        if a.is_const:
            return self.bool(not a.data)

        if a.op is Op.LT:
            expr = self.le(a.args[1], a.args[0])
        elif a.op is Op.LE:
            expr = self.lt(a.args[1], a.args[0])
        else:
            expr = self._make(Op.NOT, Sort.BOOL, (a,), None, 0, 1)

        a.opposite = expr
        expr.opposite = a
        return expr

    def and_(self, *parts: Expr) -> Expr:
        if len(parts) == 2 and (parts[0] is self.true or parts[1] is self.true):  # fast path
            return parts[1] if parts[0] is self.true else parts[0]
        return self._cached_junction(Op.AND, parts, self.true, self.false)

    def or_(self, *parts: Expr) -> Expr:
        return self._cached_junction(Op.OR, parts, self.false, self.true)

    def implies(self, a: Expr, b: Expr) -> Expr:
        return self.or_(self.not_(a), b)

    def between(self, low: builtins.int, a: Expr, high: builtins.int) -> Expr:
        return self.and_(self.le(self.int(low), a), self.le(a, self.int(high)))

    def _cached_junction(self, op: Op, parts: tuple[Expr, ...], neutral: Expr, absorbing: Expr) -> Expr:
        key = (op, parts)
        expr = self._junctions.get(key)
        if expr is None:
            is_flat = len(parts) == 2 and parts[0].op not in _JUNCTIONS and parts[1].op not in _JUNCTIONS
            if is_flat and parts[0] is not parts[1] and parts[0].opposite is not parts[1]:
                expr = self._make(op, Sort.BOOL, parts, None, 0, 1)  # fast path
            else:
                expr = self._junction(op, parts, neutral, absorbing)
            self._junctions[key] = expr
        return expr

    def _junction(self, op: Op, parts: Iterable[Expr], neutral: Expr, absorbing: Expr) -> Expr:
        flat: dict[Expr, None] = {}
        for part in parts:
            for piece in part.args if part.op is op else (part,):
                if piece is absorbing:
                    return absorbing
                if piece is not neutral:
                    flat[piece] = None

        for piece in flat:
            if piece.opposite in flat:
                return absorbing

        # Absorption: x and (x or y) is x; x and (not x or y) is x and y.
        dual = Op.OR if op is Op.AND else Op.AND
        for piece in list(flat):
            if piece.op is dual:
                if any(arg in flat for arg in piece.args):
                    del flat[piece]
                    continue
                kept = [arg for arg in piece.args if arg.opposite not in flat]
                if len(kept) < len(piece.args):
                    del flat[piece]
                    reduced = self._junction(dual, kept, absorbing, neutral)
                    return self._junction(op, [*flat, reduced], neutral, absorbing)

        if not flat:
            return neutral
        if len(flat) == 1:
            return next(iter(flat))
        return self._make(op, Sort.BOOL, tuple(flat), None, 0, 1)

    def eq(self, a: Expr, b: Expr) -> Expr:
        if a is b:
            return self.true
        if a.is_const and b.is_const:
            return self.bool(a.data == b.data)
        if b.high < a.low or a.high < b.low:
            return self.false

        # A constant goes on the right, and otherwise the newer expression, so that a == b and b == a are one object.
        if a.is_const:
            a, b = b, a
        if b.is_const:
            if a.kind is Sort.BOOL:
                return a if b.data else self.not_(a)
            if a.op is Op.ITE and (a.args[1].is_const or a.args[2].is_const):
                return self.ite(a.args[0], self.eq(a.args[1], b), self.eq(a.args[2], b))
            if a.op is Op.NARROW:
                return self.eq(a.args[0], b)
            if a.op is Op.ADD and a.args[1].is_const:
                return self.eq(a.args[0], self.int(b.data - a.args[1].data))
        elif a.number > b.number:
            a, b = b, a
        return self._make(Op.EQ, Sort.BOOL, (a, b), None, 0, 1)

    def lt(self, a: Expr, b: Expr) -> Expr:
        if a.high < b.low:
            return self.true
        if a.low >= b.high or a is b:
            return self.false
        return self._order(Op.LT, a, b)

    def le(self, a: Expr, b: Expr) -> Expr:
        if a.high <= b.low or a is b:
            return self.true
        if a.low > b.high:
            return self.false
        return self._order(Op.LE, a, b)

    def _order(self, op: Op, a: Expr, b: Expr) -> Expr:
        """Build a comparison, and link it to its negation if that exists."""
        expr = self._make(op, Sort.BOOL, (a, b), None, 0, 1)
        if expr.opposite is None:
            negation = self._interned.get((Op.LE if op is Op.LT else Op.LT, Sort.BOOL, None, 0, 1, (b, a)))
            if negation is not None:
                expr.opposite = negation
                negation.opposite = expr
        return expr

    # Integers.

    def add(self, a: Expr, b: Expr) -> Expr:
        if a.is_const:
            a, b = b, a
        if a.is_const:
            return self.int(a.data + b.data)
        if b.is_const:
            if b.data == 0:
                return a
            if a.op is Op.ADD and a.args[1].is_const:
                return self.add(a.args[0], self.int(a.args[1].data + b.data))
        return self._make(Op.ADD, Sort.INT, (a, b), None, a.low + b.low, a.high + b.high)

    def sub(self, a: Expr, b: Expr) -> Expr:
        if b.is_const:
            return self.add(a, self.int(-b.data))
        if a is b:
            return self.int(0)
        return self._make(Op.SUB, Sort.INT, (a, b), None, a.low - b.high, a.high - b.low)

    def mul(self, a: Expr, b: Expr) -> Expr:
        if a.is_const:
            a, b = b, a
        if b.is_const:
            if a.is_const:
                return self.int(a.data * b.data)
            if b.data == 0:
                return b
            if b.data == 1:
                return a

        corners = [x * y for x in (a.low, a.high) for y in (b.low, b.high)]
        return self._make(Op.MUL, Sort.INT, (a, b), None, min(corners), max(corners))

    def floordiv(self, a: Expr, b: Expr) -> Expr:
        if a.is_const and b.is_const and b.data:
            return self.int(a.data // b.data)
        if b.is_const and b.data == 1:
            return a
        # The extreme quotients come from the ends of the divisor's range, or from the divisors next to 0.
        divisors = [y for y in (b.low, b.high, -1, 1) if y and b.low <= y <= b.high] or [1]
        corners = [x // y for x in (a.low, a.high) for y in divisors]
        return self._make(Op.FLOORDIV, Sort.INT, (a, b), None, min(corners), max(corners))

    def mod(self, a: Expr, b: Expr) -> Expr:
        """Return the remainder, which has the sign of the divisor."""
        if a.is_const and b.is_const and b.data:
            return self.int(a.data % b.data)
        if b.is_const and b.data > 0 and a.low // b.data == a.high // b.data:
            return self.sub(a, self.int(a.low // b.data * b.data))
        low = min(0, b.low + 1)
        high = max(0, b.high - 1)
        return self._make(Op.MOD, Sort.INT, (a, b), None, low, high)

    def ite(self, condition: Expr, a: Expr, b: Expr) -> Expr:
        if condition.is_const:
            return a if condition.data else b
        if a is b:
            return a
        if condition.op is Op.NOT:
            return self.ite(condition.args[0], b, a)

        # Inside a branch, the same condition is already decided.
        if a.op is Op.ITE and a.args[0] is condition:
            a = a.args[1]
        if b.op is Op.ITE and b.args[0] is condition:
            b = b.args[2]
        if a is b:
            return a
        if a.kind is Sort.BOOL:
            if a.is_const:
                return self.or_(condition, b) if a.data else self.and_(self.not_(condition), b)
            if b.is_const:
                return self.or_(self.not_(condition), a) if b.data else self.and_(condition, a)

        if b.op is Op.ITE and b.args[1] is a:
            return self.ite(self.or_(condition, b.args[0]), a, b.args[2])
        low = min(a.low, b.low)
        high = max(a.high, b.high)
        return self._make(Op.ITE, a.kind, (condition, a, b), None, low, high)

    def pick(self, index: Expr, items: Sequence[Expr]) -> Expr:
        if index.is_const:
            selected: Expr = items[index.data]
            return selected
        if all(item is items[0] for item in items):
            return items[0]

        if items[0].kind is Sort.FIFO or len(items) == 2:
            expr = items[-1]
            for k in range(len(items) - 2, -1, -1):
                expr = self.ite(self.eq(index, self.int(k)), items[k], expr)
            return expr

        # A table of consecutive numbers is an addition.
        first = items[0]
        if first.kind is Sort.INT and all(
            item.is_const and item.data == first.data + k for k, item in enumerate(items)
        ):
            return self.narrow(self.add(index, items[0]), items[0].data, items[-1].data)

        low = min(item.low for item in items)
        high = max(item.high for item in items)
        return self._make(Op.PICK, items[0].kind, (index, *items), None, low, high)

    def narrow(self, a: Expr, low: builtins.int, high: builtins.int) -> Expr:
        """Return ``a`` with tighter bounds. The caller must have checked that it lies within them."""
        if a.low >= low and a.high <= high:
            return a
        if a.high < low or a.low > high:  # the check always fails, so any value in range will do
            return self.int(low)
        low = max(low, a.low)
        high = min(high, a.high)
        return self._make(Op.NARROW, Sort.INT, (a,), None, low, high)

    def number(self, a: Expr) -> Expr:
        """Convert a Boolean to 0 or 1."""
        return self.ite(a, self.int(1), self.int(0)) if a.kind is Sort.BOOL else a

    def truth(self, a: Expr) -> Expr:
        """Convert 0 or 1 to a Boolean."""
        return a if a.kind is Sort.BOOL else self.not_(self.eq(a, self.int(0)))

    # Masks and packed values.

    def _bits(self, op: Op, a: Expr, b: Expr, function: Callable[[builtins.int, builtins.int], builtins.int]) -> Expr:
        if a.is_const and b.is_const:
            return self.int(function(a.data, b.data))
        high = (1 << max(a.high, b.high).bit_length()) - 1
        return self._make(op, Sort.INT, (a, b), None, 0, min(a.high, b.high) if op is Op.BITAND else high)

    def bitand(self, a: Expr, b: Expr) -> Expr:
        return self._bits(Op.BITAND, a, b, lambda x, y: x & y)

    def bitor(self, a: Expr, b: Expr) -> Expr:
        return self._bits(Op.BITOR, a, b, lambda x, y: x | y)

    def bitxor(self, a: Expr, b: Expr) -> Expr:
        return self._bits(Op.BITXOR, a, b, lambda x, y: x ^ y)

    def bit(self, place: Expr) -> Expr:
        if place.is_const:
            return self.int(1 << place.data)
        return self._make(Op.BIT, Sort.INT, (place,), None, 1 << max(place.low, 0), 1 << min(place.high, 61))

    def popcount(self, a: Expr) -> Expr:
        if a.is_const:
            return self.int(a.data.bit_count())
        return self._make(Op.POPCOUNT, Sort.INT, (a,), None, 0, a.high.bit_length())

    def extract(self, a: Expr, shift: builtins.int, width: builtins.int) -> Expr:
        """Return the ``width`` bits of ``a`` that start at bit ``shift``."""
        if a.is_const:
            return self.int(a.data >> shift & ((1 << width) - 1))
        if width == 0:
            return self.int(0)
        if shift == 0 and a.high < 1 << width and a.low >= 0:
            return a

        # Bits that lie within one part come straight from it, so unpacking undoes packing.
        if a.op is Op.CONCAT:
            offset = 0
            for arg, size in zip(a.args, a.data, strict=True):
                if offset <= shift and shift + width <= offset + size:
                    return self.extract(arg, shift - offset, width)
                offset += size
        return self._make(Op.EXTRACT, Sort.INT, (a,), (shift, width), 0, (1 << width) - 1)

    def concat(self, parts: Sequence[tuple[Expr, builtins.int]]) -> Expr:
        """Concatenate (value, width) pairs, the first in the lowest bits. Each value must fit its width."""
        parts = [(part, width) for part, width in parts if width]
        if not parts:
            return self.int(0)
        if len(parts) == 1:
            return parts[0][0]

        if all(part.is_const for part, _ in parts):
            value = offset = 0
            for part, width in parts:
                value |= part.data << offset
                offset += width
            return self.int(value)

        widths = tuple(width for _, width in parts)
        return self._make(Op.CONCAT, Sort.INT, tuple(part for part, _ in parts), widths, 0, (1 << sum(widths)) - 1)

    def entry(self, column: Column, key: Expr) -> Expr:
        """Return the word stored for ``key`` in a column of a live table."""
        if key.is_const and (column.table.is_total or key.data == NO_KEY):
            return self.int(column.word(key.data))
        return self._make(Op.ENTRY, Sort.INT, (key,), column, 0, (1 << WORD_BITS) - 1)

    # Queues.

    @staticmethod
    def shape(queue: Expr) -> tuple[builtins.int, builtins.int]:
        """Return the bits per element and the capacity of a queue."""
        data = queue.data
        while data is None:
            queue = queue.args[-1] if queue.op is Op.ITE else queue.args[0]
            data = queue.data
        return data[-2], data[-1]  # the data of a cell begins with its number

    def push(self, queue: Expr, element: Expr) -> Expr:
        return self._make(Op.PUSH, Sort.FIFO, (queue, element), self.shape(queue), 0, 0)

    def prepend(self, queue: Expr, element: Expr) -> Expr:
        return self._make(Op.PREPEND, Sort.FIFO, (queue, element), self.shape(queue), 0, 0)

    def pop(self, queue: Expr) -> Expr:
        if queue.op is Op.FIFO_EMPTY:
            return queue
        return self._make(Op.POP, Sort.FIFO, (queue,), self.shape(queue), 0, 0)

    def without(self, queue: Expr, index: Expr) -> Expr:
        return self.edit_at(queue, index, is_doubled=False)

    def edit_at(self, queue: Expr, index: Expr, is_doubled: builtins.bool) -> Expr:
        """Remove the element at ``index``, or have it twice. The result is unspecified if there is none."""
        _, capacity = self.shape(queue)
        suffixes = [queue]
        for _ in range(min(capacity, index.high + 1)):
            suffixes.append(self.pop(suffixes[-1]))

        # Drop the elements up to the index, and put those before it back at the head.
        expr = suffixes[-1]
        for k in range(len(suffixes) - 2, -1, -1):
            is_meant = self.eq(index, self.int(k))
            item = self.item(queue, self.int(k))
            rest = self.prepend(suffixes[k], item) if is_doubled else suffixes[k + 1]
            expr = self.ite(is_meant, rest, self.prepend(expr, item))
        return expr

    def length(self, queue: Expr) -> Expr:
        if queue.op is Op.FIFO_EMPTY:
            return self.int(0)
        if queue.op is Op.ITE:
            if queue not in self._lengths:  # both sides share the queue before the branch, so the paths multiply
                condition, then, otherwise = queue.args
                self._lengths[queue] = self.ite(condition, self.length(then), self.length(otherwise))
            return self._lengths[queue]
        return self._make(Op.LENGTH, Sort.INT, (queue,), None, 0, self.max_length(queue))

    def max_length(self, queue: Expr) -> builtins.int:
        """Return an upper bound on a queue's length. A subclass may return more than the capacity."""
        return self.shape(queue)[1]

    def counter_distance(self, a: Expr, b: Expr) -> Expr:
        """Subtract two unbounded counters. A subclass can observe this, and ``increase_counter``."""
        return self.sub(a, b)

    def increase_counter(self, counter: Expr, increment: Expr) -> Expr:
        return self.add(counter, increment)

    def ignores_bound(self, condition: Expr) -> builtins.bool:
        """Return whether ``within(condition)`` is left out. A subclass may have no need of some bounds."""
        return False

    def note_bound(self, line: builtins.int, condition: Expr) -> None:
        """A subclass can observe each ``within``."""

    def note_range(self, turns: builtins.int) -> None:
        """A subclass can observe each ``range`` that depends on the state."""

    def fits(self, least: builtins.int, a: Expr, most: builtins.int, is_open: builtins.bool) -> Expr:
        """Test that a number fits its type. A subclass can tell that from the tests of the model."""
        return self.between(least, a, most)

    def quantifying(self) -> AbstractContextManager[None]:
        """Mark a block that reads slots only for ``any`` or ``all``, or for the compiler's handling of counters."""
        return nullcontext()

    def item(self, queue: Expr, index: Expr) -> Expr:
        bits, _ = self.shape(queue)
        if queue.op is Op.FIFO_EMPTY or bits == 0:
            return self.int(0)
        return self._make(Op.ITEM, Sort.INT, (queue, index), None, 0, (1 << bits) - 1)


_JUNCTIONS = frozenset({Op.CONST, Op.AND, Op.OR})


def postorder(roots: Iterable[Expr], skip: Container[Expr] = ()) -> Iterable[Expr]:
    """Yield each subexpression of ``roots`` once, arguments first. Do not enter the expressions in ``skip``."""
    seen: set[Expr] = set()
    for root in roots:
        stack = [(root, False)]
        while stack:
            expr, ready = stack.pop()
            if ready:
                yield expr
                continue
            if expr in seen or expr in skip:
                continue
            seen.add(expr)
            stack.append((expr, True))
            stack.extend((arg, False) for arg in expr.args if arg not in seen)


def subterms(roots: Iterable[Expr]) -> list[Expr]:
    """Return the subexpressions of ``roots`` in no particular order. This is three times as fast as ``postorder``."""
    queue = list(dict.fromkeys(roots))
    seen = set(queue)
    for expr in queue:  # grows during the loop
        for arg in expr.args:
            if arg not in seen:
                seen.add(arg)
                queue.append(arg)
    return queue


def is_minimum(expr: Expr) -> bool:
    """Return whether an expression chooses the smaller of two numbers. Its ``high`` takes no account of that."""
    return expr.op is Op.ITE and expr.args[0].op in (Op.LT, Op.LE) and expr.args[0].args == expr.args[1:]


def cell_of(expr: Expr) -> int | None:
    """Return the cell number if the expression itself is a cell, else None."""
    if expr.op is Op.CELL:
        return int(expr.data)
    if expr.op is Op.FIFO_CELL:
        return int(expr.data[0])
    return None


def cells_in(roots: Iterable[Expr]) -> frozenset[int]:
    return frozenset(cell for expr in subterms(roots) if (cell := cell_of(expr)) is not None)
