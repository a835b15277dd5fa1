"""Translates expressions to LLVM IR. Booleans are ``i1``, integers ``i64``, and queues one ``i64`` per part.

Evaluation is eager, so every instruction must be safe for any operand: divisions cannot trap, and shifts stay below the
word size. After a failed check an expression may leave its bounds, but its value is then unused.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from conclave.compiler.expr import Expr, Kind, Op, Terms
from conclave.native.arithmetic import divide, look_up, pick, select
from conclave.native.assembly import Function, word
from conclave.native.layout import BitField, Layout
from conclave.native.membership import Question, questions
from conclave.native.queue_code import QueueCode
from conclave.native.queues import WORD, QueueShape
from conclave.native.scoped_cache import AtHand
from conclave.native.tables import entry

Value = tuple[str, ...]
"""The LLVM values of an expression: one for a scalar, or one per part of a queue."""

Asked = tuple[dict[Question, list[int]], list[Expr]]


class NativeTranslator:
    """Emits the instructions for expressions over the packed state at ``%state``."""

    def __init__(self, function: Function, layout: Layout) -> None:
        self.function = function
        self.layout = layout
        self.at_hand = AtHand()
        self._value = function.value
        self._asked: dict[Expr, Asked] = {}

    # Values.

    def one(self, expr: Expr) -> str:
        value: Value = self.at_hand.get(expr) or self.of(expr)
        return value[0]

    def of(self, root: Expr) -> Value:
        """Translate an expression, reusing cached subexpressions."""
        cache = self.at_hand
        if root not in cache:
            stack = [root]
            while stack:
                expr = stack[-1]
                if expr not in cache:
                    missing = [operand for operand in self._needs(expr) if operand not in cache]
                    if missing:
                        missing.reverse()
                        stack += missing
                        continue
                    cache.put(expr, _TRANSLATE[expr.op](self, expr))
                stack.pop()
        value: Value = cache[root]
        return value

    def above(self, expr: Expr, low: int) -> str:
        """Return the value of ``expr - low``, with all constant offsets folded into one addition."""
        root, offset = _root_of(expr)
        if root.is_const:
            return word(root.data + offset - low)
        value, addend = self._raw(root)
        addend += offset - low
        return self._value(f"add i64 {value}, {word(addend)}") if addend else value

    def word(self, number: int) -> str:
        value: str | None = self.at_hand.get(number)
        if value is None:
            address = self._value(f"getelementptr i64, ptr %state, i64 {number}") if number else "%state"
            value = self._value(f"load i64, ptr {address}, align 8")
            self.at_hand.put(number, value)
        return value

    def assume(self, conditions: Iterable[Expr]) -> None:
        """Record conditions that hold in all the code that follows."""
        for condition in conditions:
            if condition.op is Op.NOT:
                self.at_hand.put(condition.args[0], ("false",))
            self.at_hand.put(condition, ("true",))
            if condition.op is Op.LT and condition.args[1].op is Op.LENGTH and condition.args[0].low >= 0:
                self.at_hand.put(("filled", condition.args[1].args[0]), True)

    def _raw(self, root: Expr) -> tuple[str, int]:
        """Return (value, bias) such that ``root`` is their sum. Cells are stored relative to their lower bound."""
        if root.op is not Op.CELL:
            return self.one(root), 0
        value: str | None = self.at_hand.get(("raw", root))
        place = self.layout.places[root.data]
        if value is None:
            value = self._field(place.fields[0])
            self.at_hand.put(("raw", root), value)
        return value, place.low

    def _field(self, field: BitField) -> str:
        if field.width == 0:
            return "0"
        value = self.word(field.word)
        if field.shift:
            value = self._value(f"lshr i64 {value}, {field.shift}")
        if not field.is_top and field.shift + field.width < WORD:
            value = self._value(f"and i64 {value}, {word(field.mask)}")
        return value

    def _needs(self, expr: Expr) -> Iterable[Expr]:
        """Return the subexpressions that must be translated before ``expr``."""
        op, args = expr.op, expr.args
        if op is Op.EQ or op is Op.LT or op is Op.LE:
            length = _length_compared(expr)
            if length is not None:
                return length.args
            if args[0].kind is Kind.INT:
                return [root for arg in args for root, _ in (_root_of(arg),) if not _is_at_hand(root)]
        elif op is Op.ADD or op is Op.NARROW:
            root, _ = _root_of(expr)
            if root is not expr:
                return () if _is_at_hand(root) else (root,)
        elif op is Op.OR:
            queries, rest = self._questions(expr)
            if queries:
                wanted = (root for query in queries for root, _ in (_root_of(query.wanted),))
                roots = [root for root in wanted if not _is_at_hand(root)]
                return [*(query.queue for query in queries), *roots, *rest]
        elif op is Op.ITE:
            condition = self.at_hand.get(args[0])
            if condition == ("true",):
                return args[1:2]
            if condition == ("false",):
                return args[2:]
        return args

    # One method per operator.

    def _const(self, expr: Expr) -> Value:
        if expr.kind is Kind.BOOL:
            return ("true" if expr.data else "false",)
        return (word(expr.data),)

    def _cell(self, expr: Expr) -> Value:
        if expr.kind is Kind.INT:
            return (self.above(expr, 0),)
        place = self.layout.places[expr.data]
        field = place.fields[0]
        if field.width == 0:
            return ("true" if place.low else "false",)
        source = self.word(field.word)
        if field.shift:
            source = self._value(f"lshr i64 {source}, {field.shift}")
        return (self._value(f"trunc i64 {source} to i1"),)

    def _fifo_cell(self, expr: Expr) -> Value:
        return tuple(self._field(field) for field in self.layout.places[expr.data[0]].fields)

    def _not(self, expr: Expr) -> Value:
        return (self._value(f"xor i1 {self.one(expr.args[0])}, true"),)

    def _and(self, expr: Expr) -> Value:
        return (self._chain("and", "true", [self.one(part) for part in expr.args]),)

    def _or(self, expr: Expr) -> Value:
        queries, rest = self._questions(expr)
        results = [self._answer(query, indices) for query, indices in queries.items()]
        return (self._chain("or", "false", [*map(self.one, rest), *results]),)

    def _chain(self, opcode: str, neutral: str, parts: Sequence[str]) -> str:
        result = neutral
        for part in parts:
            if result == neutral:
                result = part
            elif part != neutral:
                result = self._value(f"{opcode} i1 {result}, {part}")
        return result

    def _questions(self, expr: Expr) -> Asked:
        split = self._asked.get(expr)
        if split is None:
            split = self._asked[expr] = questions(expr)
        return split

    def _answer(self, query: Question, indices: Sequence[int]) -> str:
        code, queue = self._queues(query.queue), self.of(query.queue)
        field = (query.shift, query.width)
        field_max = (1 << query.width) - 1
        wanted = query.wanted
        low, high = wanted.low - query.offset, wanted.high - query.offset
        if wanted.is_const:
            if 0 <= low <= field_max:
                return code.any_element(queue, indices, field, str(low), query.equal)
            return self._otherwise(query, indices)
        value = self.above(wanted, query.offset)
        if low >= 0 and high <= field_max:
            return code.any_element(queue, indices, field, value, query.equal)
        fits = self._value(f"icmp ule i64 {value}, {word(field_max)}")
        value = self._value(f"and i64 {value}, {word(field_max)}")
        matches = code.any_element(queue, indices, field, value, query.equal)
        return select(self.function, fits, "i1", matches, self._otherwise(query, indices))

    def _otherwise(self, query: Question, indices: Sequence[int]) -> str:
        """Return the query's result if the searched value does not fit in the element's field."""
        if query.equal:
            return "false"
        return self._queues(query.queue).is_as_long(self.of(query.queue), min(indices) + 1)

    def _compare(self, expr: Expr) -> Value:
        left, right = expr.args
        length = _length_compared(expr)
        if length is not None:
            return (self._compare_length(expr, length),)
        if left.kind is Kind.BOOL:
            return (self._value(f"icmp eq i1 {self.one(left)}, {self.one(right)}"),)
        relation = {Op.EQ: "eq", Op.LT: "slt", Op.LE: "sle"}[expr.op]
        # Subtract the same bias from both sides: it folds into a literal, and a cell can be compared as stored.
        bias = self._lowest(left if right.is_const or left.op is Op.CELL else right)
        if abs(bias) >= _FAR:
            bias = 0
        return (self._value(f"icmp {relation} i64 {self.above(left, bias)}, {self.above(right, bias)}"),)

    def _lowest(self, expr: Expr) -> int:
        root, offset = _root_of(expr)
        return offset + (self.layout.places[root.data].low if root.op is Op.CELL else 0)

    def _compare_length(self, expr: Expr, length: Expr) -> str:
        left, right = expr.args
        code, parts = self._queues(length.args[0]), self.of(length.args[0])
        if expr.op is Op.EQ:
            return code.length_is(parts, (right if left is length else left).data)
        if left is length:
            return code.is_shorter(parts, right.data + (expr.op is Op.LE))
        return code.is_as_long(parts, left.data + (expr.op is Op.LT))

    def _binary(self, expr: Expr) -> Value:
        left, right = map(self.one, expr.args)
        return (self._value(f"{_BINARY[expr.op]} i64 {left}, {right}"),)

    def _add(self, expr: Expr) -> Value:
        root, _ = _root_of(expr)
        return self._binary(expr) if root is expr else (self.above(expr, 0),)

    def _division(self, expr: Expr) -> Value:
        a, b = expr.args
        return (divide(self.function, a, b, self.one(a), self.one(b), expr.op is Op.FLOORDIV),)

    def _ite(self, expr: Expr) -> Value:
        condition = self.one(expr.args[0])
        if condition in ("true", "false"):
            return self.of(expr.args[1 if condition == "true" else 2])
        llvm_type = _TYPE[expr.kind]
        pairs = zip(self.of(expr.args[1]), self.of(expr.args[2]), strict=True)
        return tuple(select(self.function, condition, llvm_type, if_true, if_false) for if_true, if_false in pairs)

    def _pick(self, expr: Expr) -> Value:
        index, items = self.one(expr.args[0]), expr.args[1:]
        if all(item.is_const for item in items):
            return (look_up(self.function, index, expr.kind, tuple(item.data for item in items)),)
        return (pick(self.function, index, _TYPE[expr.kind], [self.one(item) for item in items]),)

    def _narrow(self, expr: Expr) -> Value:
        return (self.above(expr, 0),)

    def _bit(self, expr: Expr) -> Value:
        shift = self._value(f"and i64 {self.one(expr.args[0])}, {WORD - 1}")
        return (self._value(f"shl i64 1, {shift}"),)

    def _popcount(self, expr: Expr) -> Value:
        self.function.module.declare("i64 @llvm.ctpop.i64(i64)")
        return (self._value(f"call i64 @llvm.ctpop.i64(i64 {self.one(expr.args[0])})"),)

    def _extract(self, expr: Expr) -> Value:
        shift, width = expr.data
        value = self.one(expr.args[0])
        if shift:
            value = self._value(f"ashr i64 {value}, {min(shift, WORD - 1)}")
        return (self._value(f"and i64 {value}, {word((1 << width) - 1)}"),)

    def _concat(self, expr: Expr) -> Value:
        result = ""
        offset = 0
        for arg, width in zip(expr.args, expr.data, strict=True):
            value = self.one(arg)
            if not (arg.low >= 0 and arg.high < 1 << width):
                value = self._value(f"and i64 {value}, {word((1 << width) - 1)}")
            if offset:
                value = self._value(f"shl i64 {value}, {offset}")
            result = self._value(f"or i64 {result}, {value}") if result else value
            offset += width
        return (result,)

    def _entry(self, expr: Expr) -> Value:
        return (entry(self.function, expr.data, self.one(expr.args[0])),)

    # Queues.

    def _queues(self, queue: Expr) -> QueueCode:
        return QueueCode(self.function, self.at_hand, QueueShape.of(*Terms.shape(queue)))

    def _fifo_empty(self, expr: Expr) -> Value:
        return self._queues(expr).empty()

    def _push(self, expr: Expr) -> Value:
        return self._queues(expr).push(self.of(expr.args[0]), self.one(expr.args[1]))

    def _prepend(self, expr: Expr) -> Value:
        return self._queues(expr).prepend(self.of(expr.args[0]), self.one(expr.args[1]))

    def _pop(self, expr: Expr) -> Value:
        queue = expr.args[0]
        return self._queues(queue).pop(self.of(queue), ("filled", queue) in self.at_hand)

    def _length(self, expr: Expr) -> Value:
        return (self._queues(expr.args[0]).length(self.of(expr.args[0])),)

    def _item(self, expr: Expr) -> Value:
        queue, index = expr.args
        position = index.data if index.is_const else self.one(index)
        return (self._queues(queue).item(self.of(queue), position),)


def _length_compared(expr: Expr) -> Expr | None:
    """Return the ``LENGTH`` operand if ``expr`` compares a queue length with a constant."""
    for side, bound in (expr.args, expr.args[::-1]):
        if side.op is Op.LENGTH and bound.is_const:
            return side
    return None


def _root_of(expr: Expr) -> tuple[Expr, int]:
    """Strip constant summands, and return the remaining expression and their sum."""
    offset = 0
    while expr.op is Op.NARROW or (expr.op is Op.ADD and expr.args[1].is_const):
        if expr.op is Op.ADD:
            offset += expr.args[1].data
        expr = expr.args[0]
    return expr, offset


def _is_at_hand(root: Expr) -> bool:
    """Return whether ``minus`` can read this expression without translating it first."""
    return root.op is Op.CELL or root.op is Op.CONST


_FAR = 1 << 62
"""A strict bound on the magnitude of all integers, so subtracting a smaller bias cannot overflow."""

_TYPE = {Kind.BOOL: "i1", Kind.INT: "i64", Kind.FIFO: "i64"}

_BINARY = {Op.ADD: "add", Op.SUB: "sub", Op.MUL: "mul", Op.BITAND: "and", Op.BITOR: "or", Op.BITXOR: "xor"}

_TRANSLATE: dict[Op, Callable[[NativeTranslator, Expr], Value]] = {
    Op.CONST: NativeTranslator._const,
    Op.CELL: NativeTranslator._cell,
    Op.FIFO_CELL: NativeTranslator._fifo_cell,
    Op.NOT: NativeTranslator._not,
    Op.AND: NativeTranslator._and,
    Op.OR: NativeTranslator._or,
    Op.EQ: NativeTranslator._compare,
    Op.LT: NativeTranslator._compare,
    Op.LE: NativeTranslator._compare,
    Op.FLOORDIV: NativeTranslator._division,
    Op.MOD: NativeTranslator._division,
    Op.ITE: NativeTranslator._ite,
    Op.PICK: NativeTranslator._pick,
    Op.NARROW: NativeTranslator._narrow,
    Op.BIT: NativeTranslator._bit,
    Op.POPCOUNT: NativeTranslator._popcount,
    Op.EXTRACT: NativeTranslator._extract,
    Op.CONCAT: NativeTranslator._concat,
    Op.FIFO_EMPTY: NativeTranslator._fifo_empty,
    Op.PUSH: NativeTranslator._push,
    Op.PREPEND: NativeTranslator._prepend,
    Op.POP: NativeTranslator._pop,
    Op.LENGTH: NativeTranslator._length,
    Op.ITEM: NativeTranslator._item,
    Op.ENTRY: NativeTranslator._entry,
    **dict.fromkeys(_BINARY, NativeTranslator._binary),
    Op.ADD: NativeTranslator._add,
}
