"""Typed expressions over the cells of a state: pure, total, shared.

Every expression is a *truth value*, a *whole number* with known bounds, or a *queue* of packed elements. ``Terms``
builds them: it simplifies, and returns the same object for the same expression, so that identity is
equality and back ends can translate each once.
"""

from __future__ import annotations

import builtins
from collections.abc import Callable, Container, Iterable, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from conclave.base.quick_enum import QuickEnum
from conclave.language.tables import BITS, NOT_ASKED, Column


class Kind(QuickEnum):
    """What an expression stands for."""

    BOOL = "bool"
    INT = "int"
    FIFO = "fifo"


class Op(QuickEnum):
    """The operators. ``data`` is what an expression holds beside its arguments."""

    CONST = "const"  # data: the number (0 or 1 for a truth value)
    CELL = "cell"  # data: number of the cell; the value of a scalar cell before the step
    NOT = "not"
    AND = "and"  # two or more arguments
    OR = "or"
    EQ = "eq"  # of two numbers, or of two truth values
    LT = "lt"
    LE = "le"
    ADD = "add"
    SUB = "sub"
    MUL = "mul"
    FLOORDIV = "floordiv"  # rounds towards minus infinity; any value where the divisor is 0
    MOD = "mod"  # has the sign of the divisor; any value where the divisor is 0
    ITE = "ite"  # condition, then, else: of any kind
    PICK = "pick"  # index from 0, items...: the item at the index; any item where the index is out of bounds
    NARROW = "narrow"  # the argument, which is known to lie within narrower bounds
    BITAND = "bitand"  # of masks, which are not negative
    BITOR = "bitor"
    BITXOR = "bitxor"
    BIT = "bit"  # 1 << argument
    POPCOUNT = "popcount"
    EXTRACT = "extract"  # data: (shift, width); that many bits of the argument
    CONCAT = "concat"  # data: widths; arguments side by side, the first in the lowest bits
    FIFO_EMPTY = "fifo_empty"  # data of every queue: (bits, capacity)
    FIFO_CELL = "fifo_cell"  # data: (number of the cell, bits, capacity)
    PUSH = "push"  # queue, packed element: put at the tail; anything where the queue is full
    PREPEND = "prepend"  # queue, packed element: put at the head
    POP = "pop"  # queue: without its head; the empty queue stays empty
    LENGTH = "length"
    ITEM = "item"  # queue, index from 0: the packed element; any where there is none
    ENTRY = "entry"  # data: a column of a live table (language/tables.py); its word for the argument, 0 for -1


class Expr:
    """One expression; made by ``Terms`` only. ``low`` and ``high`` bound its value (0 and 1 for truth values)."""

    __slots__ = ("args", "data", "high", "is_const", "kind", "low", "number", "op", "opposite")

    is_const: bool
    """Whether the value is known: a literal."""
    opposite: Expr | None
    """The negation of a truth value, if somebody has asked for it; not part of the expression."""

    def __init__(self, op: Op, kind: Kind, args: tuple[Expr, ...], data: Any, low: int, high: int, number: int) -> None:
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
    """The expression as text; ``name_of`` names the cells."""
    if expr.op is Op.CONST:
        return str(bool(expr.data)) if expr.kind is Kind.BOOL else str(expr.data)
    cell = cell_of(expr)
    if cell is not None:
        return name_of(cell)
    parts = [show(arg, name_of) for arg in expr.args]
    if expr.op in (Op.EXTRACT, Op.CONCAT):
        parts.append(str(expr.data))
    return f"{expr.op.value}({', '.join(parts)})"


_LARGEST = 2**62


class TooLarge(Exception):
    """A number might leave the range that back ends compute with (62 bits and a sign)."""


class Terms:
    """Makes expressions. Two expressions from the same ``Terms`` are equal exactly if they are the same object."""

    def __init__(self) -> None:
        self._known: dict[tuple[Any, ...], Expr] = {}
        self._numbers: dict[builtins.int, Expr] = {}
        self._junctions: dict[tuple[Op, tuple[Expr, ...]], Expr] = {}
        self.false = self._make(Op.CONST, Kind.BOOL, (), 0, 0, 0)
        self.true = self._make(Op.CONST, Kind.BOOL, (), 1, 1, 1)

    def _make(
        self, op: Op, kind: Kind, args: tuple[Expr, ...], data: Any, low: builtins.int, high: builtins.int
    ) -> Expr:
        key = (op, kind, data, low, high, args)
        found = self._known.get(key)
        if found is None:
            if kind is Kind.INT and not (low > -_LARGEST and high < _LARGEST):
                raise TooLarge
            found = Expr(op, kind, args, data, low, high, len(self._known))
            self._known[key] = found
        return found

    # Literals and cells.

    def int(self, value: builtins.int) -> Expr:
        """A number."""
        found = self._numbers.get(value)
        if found is None:
            found = self._numbers[value] = self._make(Op.CONST, Kind.INT, (), value, value, value)
        return found

    def bool(self, value: builtins.bool) -> Expr:
        """A truth value."""
        return self.true if value else self.false

    def cell(self, number: builtins.int, low: builtins.int, high: builtins.int, kind: Kind) -> Expr:
        """The value of a scalar cell before the step."""
        return self._make(Op.CELL, kind, (), number, low, high)

    def fifo_cell(self, number: builtins.int, bits: builtins.int, capacity: builtins.int) -> Expr:
        """The queue in a cell before the step."""
        return self._make(Op.FIFO_CELL, Kind.FIFO, (), (number, bits, capacity), 0, 0)

    def fifo_empty(self, bits: builtins.int, capacity: builtins.int) -> Expr:
        """The empty queue."""
        return self._make(Op.FIFO_EMPTY, Kind.FIFO, (), (bits, capacity), 0, 0)

    # Truth values.

    def not_(self, a: Expr) -> Expr:
        """The negation."""
        if a.opposite is not None:
            return a.opposite
        if a.is_const:
            return self.bool(not a.data)
        if a.op is Op.LT:
            found = self.le(a.args[1], a.args[0])
        elif a.op is Op.LE:
            found = self.lt(a.args[1], a.args[0])
        else:
            found = self._make(Op.NOT, Kind.BOOL, (a,), None, 0, 1)
        a.opposite, found.opposite = found, a
        return found

    def and_(self, *parts: Expr) -> Expr:
        """The conjunction, true for no parts."""
        if len(parts) == 2 and (parts[0] is self.true or parts[1] is self.true):  # as many are
            return parts[parts[0] is self.true]
        return self._known_junction(Op.AND, parts, self.true, self.false)

    def or_(self, *parts: Expr) -> Expr:
        """The disjunction, false for no parts."""
        return self._known_junction(Op.OR, parts, self.false, self.true)

    def _known_junction(self, op: Op, parts: tuple[Expr, ...], neutral: Expr, absorbing: Expr) -> Expr:
        key = (op, parts)
        found = self._junctions.get(key)
        if found is None:
            is_plain = len(parts) == 2 and parts[0].op not in _JUNCTIONS and parts[1].op not in _JUNCTIONS
            if is_plain and parts[0] is not parts[1] and parts[0].opposite is not parts[1]:
                found = self._make(op, Kind.BOOL, parts, None, 0, 1)  # as most are
            else:
                found = self._junction(op, parts, neutral, absorbing)
            self._junctions[key] = found
        return found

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
        other = Op.OR if op is Op.AND else Op.AND
        for piece in list(flat):
            if piece.op is other:
                if any(arg in flat for arg in piece.args):
                    del flat[piece]
                    continue
                kept = [arg for arg in piece.args if arg.opposite not in flat]
                if len(kept) < len(piece.args):
                    del flat[piece]
                    return self._junction(
                        op, [*flat, self._junction(other, kept, absorbing, neutral)], neutral, absorbing
                    )
        if not flat:
            return neutral
        if len(flat) == 1:
            return next(iter(flat))
        return self._make(op, Kind.BOOL, tuple(flat), None, 0, 1)

    def eq(self, a: Expr, b: Expr) -> Expr:
        """Whether two numbers, or two truth values, are equal."""
        if a is b:
            return self.true
        if a.is_const and b.is_const:
            return self.bool(a.data == b.data)
        if b.high < a.low or a.high < b.low:
            return self.false
        if a.is_const:
            a, b = b, a
        if b.is_const:
            if a.kind is Kind.BOOL:
                return a if b.data else self.not_(a)
            if a.op is Op.ITE and (a.args[1].is_const or a.args[2].is_const):
                return self.ite(a.args[0], self.eq(a.args[1], b), self.eq(a.args[2], b))
            if a.op is Op.NARROW:
                return self.eq(a.args[0], b)
            if a.op is Op.ADD and a.args[1].is_const:
                return self.eq(a.args[0], self.int(b.data - a.args[1].data))
        elif a.number > b.number:
            a, b = b, a
        return self._make(Op.EQ, Kind.BOOL, (a, b), None, 0, 1)

    def lt(self, a: Expr, b: Expr) -> Expr:
        """Whether ``a`` is less than ``b``."""
        if a.high < b.low:
            return self.true
        if a.low >= b.high or a is b:
            return self.false
        return self._order(Op.LT, a, b)

    def le(self, a: Expr, b: Expr) -> Expr:
        """Whether ``a`` is at most ``b``."""
        if a.high <= b.low or a is b:
            return self.true
        if a.low > b.high:
            return self.false
        return self._order(Op.LE, a, b)

    def _order(self, op: Op, a: Expr, b: Expr) -> Expr:
        """A comparison, which knows its opposite if there is one."""
        found = self._make(op, Kind.BOOL, (a, b), None, 0, 1)
        if found.opposite is None:
            other = self._known.get((Op.LE if op is Op.LT else Op.LT, Kind.BOOL, None, 0, 1, (b, a)))
            if other is not None:
                found.opposite, other.opposite = other, found
        return found

    # Numbers.

    def add(self, a: Expr, b: Expr) -> Expr:
        """The sum."""
        if a.is_const:
            a, b = b, a
        if a.is_const:
            return self.int(a.data + b.data)
        if b.is_const:
            if b.data == 0:
                return a
            if a.op is Op.ADD and a.args[1].is_const:
                return self.add(a.args[0], self.int(a.args[1].data + b.data))
        return self._make(Op.ADD, Kind.INT, (a, b), None, a.low + b.low, a.high + b.high)

    def sub(self, a: Expr, b: Expr) -> Expr:
        """The difference."""
        if b.is_const:
            return self.add(a, self.int(-b.data))
        if a is b:
            return self.int(0)
        return self._make(Op.SUB, Kind.INT, (a, b), None, a.low - b.high, a.high - b.low)

    def mul(self, a: Expr, b: Expr) -> Expr:
        """The product."""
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
        return self._make(Op.MUL, Kind.INT, (a, b), None, min(corners), max(corners))

    def floordiv(self, a: Expr, b: Expr) -> Expr:
        """The quotient, rounded down."""
        if a.is_const and b.is_const and b.data:
            return self.int(a.data // b.data)
        if b.is_const and b.data == 1:
            return a
        divisors = [y for y in (b.low, b.high, -1, 1) if y and b.low <= y <= b.high] or [1]
        corners = [x // y for x in (a.low, a.high) for y in divisors]
        return self._make(Op.FLOORDIV, Kind.INT, (a, b), None, min(corners), max(corners))

    def mod(self, a: Expr, b: Expr) -> Expr:
        """The remainder, with the sign of the divisor."""
        if a.is_const and b.is_const and b.data:
            return self.int(a.data % b.data)
        if b.is_const and b.data > 0 and a.low // b.data == a.high // b.data:
            return self.sub(a, self.int(a.low // b.data * b.data))
        low = min(0, b.low + 1)
        high = max(0, b.high - 1)
        return self._make(Op.MOD, Kind.INT, (a, b), None, low, high)

    def ite(self, condition: Expr, a: Expr, b: Expr) -> Expr:
        """``a`` where the condition holds, otherwise ``b``; both of the same kind."""
        if condition.is_const:
            return a if condition.data else b
        if a is b:
            return a
        if condition.op is Op.NOT:
            return self.ite(condition.args[0], b, a)
        if a.op is Op.ITE and a.args[0] is condition:
            a = a.args[1]
        if b.op is Op.ITE and b.args[0] is condition:
            b = b.args[2]
        if a is b:
            return a
        if a.kind is Kind.BOOL:
            if a.is_const:
                return self.or_(condition, b) if a.data else self.and_(self.not_(condition), b)
            if b.is_const:
                return self.or_(self.not_(condition), a) if b.data else self.and_(condition, a)
        if b.op is Op.ITE and b.args[1] is a:
            return self.ite(self.or_(condition, b.args[0]), a, b.args[2])
        low, high = min(a.low, b.low), max(a.high, b.high)
        return self._make(Op.ITE, a.kind, (condition, a, b), None, low, high)

    def pick(self, index: Expr, items: Sequence[Expr]) -> Expr:
        """The item at ``index``."""
        if index.is_const:
            known: Expr = items[index.data]
            return known
        if all(item is items[0] for item in items):
            return items[0]
        if items[0].kind is Kind.FIFO or len(items) == 2:
            found = items[-1]
            for k in range(len(items) - 2, -1, -1):
                found = self.ite(self.eq(index, self.int(k)), items[k], found)
            return found
        if items[0].kind is Kind.INT and all(
            item.is_const and item.data == items[0].data + k for k, item in enumerate(items)
        ):
            return self.narrow(self.add(index, items[0]), items[0].data, items[-1].data)
        low, high = min(item.low for item in items), max(item.high for item in items)
        return self._make(Op.PICK, items[0].kind, (index, *items), None, low, high)

    def narrow(self, a: Expr, low: builtins.int, high: builtins.int) -> Expr:
        """``a``, which a check has shown to lie from ``low`` to ``high``."""
        if a.low >= low and a.high <= high:
            return a
        if a.high < low or a.low > high:  # the check always fails: any value within the bounds will do
            return self.int(low)
        low, high = max(low, a.low), min(high, a.high)
        return self._make(Op.NARROW, Kind.INT, (a,), None, low, high)

    def number(self, a: Expr) -> Expr:
        """A truth value as 0 or 1."""
        return self.ite(a, self.int(1), self.int(0)) if a.kind is Kind.BOOL else a

    def truth(self, a: Expr) -> Expr:
        """A number from 0 to 1 as a truth value."""
        return a if a.kind is Kind.BOOL else self.not_(self.eq(a, self.int(0)))

    # Masks and packed values.

    def _bits(self, op: Op, a: Expr, b: Expr, function: Callable[[builtins.int, builtins.int], builtins.int]) -> Expr:
        if a.is_const and b.is_const:
            return self.int(function(a.data, b.data))
        high = (1 << max(a.high, b.high).bit_length()) - 1
        return self._make(op, Kind.INT, (a, b), None, 0, min(a.high, b.high) if op is Op.BITAND else high)

    def bitand(self, a: Expr, b: Expr) -> Expr:
        """The intersection of two masks."""
        return self._bits(Op.BITAND, a, b, lambda x, y: x & y)

    def bitor(self, a: Expr, b: Expr) -> Expr:
        """The union of two masks."""
        return self._bits(Op.BITOR, a, b, lambda x, y: x | y)

    def bitxor(self, a: Expr, b: Expr) -> Expr:
        """What is in one of two masks only."""
        return self._bits(Op.BITXOR, a, b, lambda x, y: x ^ y)

    def bit(self, place: Expr) -> Expr:
        """The mask with the bit at ``place`` alone."""
        if place.is_const:
            return self.int(1 << place.data)
        return self._make(Op.BIT, Kind.INT, (place,), None, 1 << max(place.low, 0), 1 << min(place.high, 61))

    def popcount(self, a: Expr) -> Expr:
        """How many bits of a mask are set."""
        if a.is_const:
            return self.int(a.data.bit_count())
        return self._make(Op.POPCOUNT, Kind.INT, (a,), None, 0, a.high.bit_length())

    def extract(self, a: Expr, shift: builtins.int, width: builtins.int) -> Expr:
        """``width`` bits of ``a`` from bit ``shift`` up, as a number."""
        if a.is_const:
            return self.int(a.data >> shift & ((1 << width) - 1))
        if width == 0:
            return self.int(0)
        if shift == 0 and a.high < 1 << width and a.low >= 0:
            return a
        if a.op is Op.CONCAT:
            at = 0
            for arg, size in zip(a.args, a.data, strict=True):
                if at <= shift and shift + width <= at + size:
                    return self.extract(arg, shift - at, width)
                at += size
        return self._make(Op.EXTRACT, Kind.INT, (a,), (shift, width), 0, (1 << width) - 1)

    def concat(self, parts: Sequence[tuple[Expr, builtins.int]]) -> Expr:
        """Numbers that fit in the given widths side by side, the first in the lowest bits."""
        parts = [(part, width) for part, width in parts if width]
        if not parts:
            return self.int(0)
        if len(parts) == 1:
            return parts[0][0]
        if all(part.is_const for part, _ in parts):
            value = at = 0
            for part, width in parts:
                value |= part.data << at
                at += width
            return self.int(value)
        widths = tuple(width for _, width in parts)
        return self._make(Op.CONCAT, Kind.INT, tuple(part for part, _ in parts), widths, 0, (1 << sum(widths)) - 1)

    def entry(self, column: Column, key: Expr) -> Expr:
        """The word that a column of a live table has for a key."""
        if key.is_const and (column.table.is_total or key.data == NOT_ASKED):
            return self.int(column.word(key.data))
        return self._make(Op.ENTRY, Kind.INT, (key,), column, 0, (1 << BITS) - 1)

    # Queues.

    @staticmethod
    def shape(queue: Expr) -> tuple[builtins.int, builtins.int]:
        """Bits of an element and capacity of a queue."""
        data = queue.data
        while data is None:
            queue = queue.args[-1] if queue.op is Op.ITE else queue.args[0]
            data = queue.data
        return (data[-2], data[-1])

    def push(self, queue: Expr, element: Expr) -> Expr:
        """The queue with ``element`` at its tail."""
        return self._make(Op.PUSH, Kind.FIFO, (queue, element), self.shape(queue), 0, 0)

    def prepend(self, queue: Expr, element: Expr) -> Expr:
        """The queue with ``element`` at its head."""
        return self._make(Op.PREPEND, Kind.FIFO, (queue, element), self.shape(queue), 0, 0)

    def pop(self, queue: Expr) -> Expr:
        """The queue without its head."""
        if queue.op is Op.FIFO_EMPTY:
            return queue
        return self._make(Op.POP, Kind.FIFO, (queue,), self.shape(queue), 0, 0)

    def without(self, queue: Expr, index: Expr) -> Expr:
        """The queue without the element at ``index``; anything where there is none."""
        _, capacity = self.shape(queue)
        rests = [queue]
        for _ in range(min(capacity, index.high + 1)):
            rests.append(self.pop(rests[-1]))
        found = rests[-1]
        for k in range(len(rests) - 2, -1, -1):
            here = self.eq(index, self.int(k))
            found = self.ite(here, rests[k + 1], self.prepend(found, self.item(queue, self.int(k))))
        return found

    def length(self, queue: Expr) -> Expr:
        """How many elements a queue holds."""
        if queue.op is Op.FIFO_EMPTY:
            return self.int(0)
        if queue.op is Op.ITE:
            return self.ite(queue.args[0], self.length(queue.args[1]), self.length(queue.args[2]))
        return self._make(Op.LENGTH, Kind.INT, (queue,), None, 0, self.longest(queue))

    def longest(self, queue: Expr) -> builtins.int:
        """The upper bound of a queue's length. A subclass may put it above the number of slots."""
        return self.shape(queue)[1]

    def quantifying(self) -> AbstractContextManager[None]:
        """Mark a block that reads slots only to ask whether any or all elements have a property."""
        return nullcontext()

    def item(self, queue: Expr, index: Expr) -> Expr:
        """The packed element at ``index``."""
        bits, _ = self.shape(queue)
        if queue.op is Op.FIFO_EMPTY or bits == 0:
            return self.int(0)
        return self._make(Op.ITEM, Kind.INT, (queue, index), None, 0, (1 << bits) - 1)


_JUNCTIONS = frozenset({Op.CONST, Op.AND, Op.OR})


def descend(roots: Iterable[Expr], known: Container[Expr] = ()) -> Iterable[Expr]:
    """All expressions below ``roots``, each once, arguments before what uses them; but none below those ``known``."""
    seen: set[Expr] = set()
    for root in roots:
        stack = [(root, False)]
        while stack:
            expr, ready = stack.pop()
            if ready:
                yield expr
                continue
            if expr in seen or expr in known:
                continue
            seen.add(expr)
            stack.append((expr, True))
            stack.extend((arg, False) for arg in expr.args if arg not in seen)


def all_below(roots: Iterable[Expr]) -> list[Expr]:
    """The same in no particular order, in a third of the time."""
    found = list(dict.fromkeys(roots))
    seen = set(found)
    for expr in found:  # which grows meanwhile
        for arg in expr.args:
            if arg not in seen:
                seen.add(arg)
                found.append(arg)
    return found


def cell_of(expr: Expr) -> int | None:
    """The cell that an expression reads itself, not only in its arguments."""
    if expr.op is Op.CELL:
        return int(expr.data)
    return int(expr.data[0]) if expr.op is Op.FIFO_CELL else None


def cells_in(roots: Iterable[Expr]) -> frozenset[int]:
    """The cells that expressions read."""
    return frozenset(cell for expr in all_below(roots) if (cell := cell_of(expr)) is not None)
