"""Translates expressions to LLVM IR. Booleans are ``i1``, integers ``i64``, and queues one ``i64`` per part.

Evaluation is eager, so every instruction must be safe for any operand: divisions cannot trap, and shifts stay below the
word size. After a failed check an expression may leave its bounds, but its value is then unused.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager

from conclave.semantics.native.arithmetic import emit_division, emit_mux, emit_select, emit_table_lookup
from conclave.semantics.native.assembly import FunctionBuilder, const_i64
from conclave.semantics.native.layout import BitField, StateLayout
from conclave.semantics.native.membership import MembershipQuery, split_membership_queries
from conclave.semantics.native.queue_code import QueueEmitter
from conclave.semantics.native.queues import WORD, QueueShape
from conclave.semantics.native.scoped_cache import ScopedCache
from conclave.semantics.native.value_numbering import ValueNumbering
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms

Value = tuple[str, ...]
"""The LLVM values of an expression: one for a scalar, or one per part of a queue."""

_SplitDisjunction = tuple[dict[MembershipQuery, list[int]], list[Expr]]


class NativeTranslator:
    """Emits the instructions for expressions over the packed state at ``%state``."""

    def __init__(self, function: FunctionBuilder, layout: StateLayout) -> None:
        self.function = function
        self.layout = layout
        self.cache = ScopedCache()
        self.code = ValueNumbering(function, self.cache)
        self._emit = self.code.emit
        self._split_cache: dict[Expr, _SplitDisjunction] = {}

    # Values.

    def scalar(self, expr: Expr) -> str:
        value: Value = self.cache.get(expr) or self.translate(expr)
        return value[0]

    def translate(self, root: Expr) -> Value:
        """Translate an expression, reusing cached subexpressions."""
        cache = self.cache
        if root not in cache:
            # An explicit stack, because expressions can be deeper than Python's limit on recursion.
            stack = [root]
            while stack:
                expr = stack[-1]
                if expr not in cache:
                    missing = [operand for operand in self._operands(expr) if operand not in cache]
                    if missing:
                        missing.reverse()
                        stack += missing
                        continue
                    cache.put(expr, _TRANSLATE[expr.op](self, expr))
                stack.pop()

        value: Value = cache[root]
        return value

    def minus(self, expr: Expr, low: int) -> str:
        """Return the value of ``expr - low``, with all constant offsets folded into one addition."""
        root, offset = _split_offset(expr)
        if root.is_const:
            return const_i64(root.data + offset - low)
        value, addend = self._raw(root)
        addend += offset - low
        return self._emit(f"add i64 {value}, {const_i64(addend)}") if addend else value

    def any_of(self, conditions: Iterable[Expr]) -> str:
        return self._chain("or", "false", [self.scalar(condition) for condition in conditions])

    def any_has_length(self, lengths: Mapping[Expr, int]) -> str:
        """Return whether one of the queues has at least the given length."""
        tests = [self.queue_emitter(queue).has_at_least(self.translate(queue), n) for queue, n in lengths.items()]
        return self._chain("or", "false", tests)

    @contextmanager
    def only_if(self, condition: str, is_rare: bool = False) -> Iterator[None]:
        """Emit code that runs only if the condition holds. The code after it cannot use its values."""
        end = self.function.new_block("end")
        mark = self.cache.mark()
        self.function.continue_if(condition, end, is_rare)
        yield
        self.function.jump(end)
        self.function.start_block(end)
        self.cache.rollback(mark)

    def load_word(self, number: int) -> str:
        value: str | None = self.cache.get(number)
        if value is None:
            address = self._emit(f"getelementptr i64, ptr %state, i64 {number}") if number else "%state"
            value = self._emit(f"load i64, ptr {address}, align 8")
            self.cache.put(number, value)
        return value

    def assume(self, conditions: Iterable[Expr]) -> None:
        """Record conditions that hold in all the code that follows."""
        for condition in conditions:
            if condition.op is Op.NOT:
                self.cache.put(condition.args[0], ("false",))
            self.cache.put(condition, ("true",))
            if condition.op is Op.LT and condition.args[1].op is Op.LENGTH and condition.args[0].low >= 0:
                # The queue is not empty, which saves ``_pop`` a test.
                self.cache.put(("filled", condition.args[1].args[0]), True)

    def decide(self, condition: Expr, value: bool) -> None:
        """Record the value that a condition has in all the code that follows."""
        self.cache.put(condition, ("true" if value else "false",))
        if condition.opposite is not None:
            self.cache.put(condition.opposite, ("false" if value else "true",))
        if condition.op is (Op.AND if value else Op.OR):
            for part in condition.args:
                self.decide(part, value)

    def known(self, condition: Expr) -> bool | None:
        """Return the value of a condition if it is known at this point, as after ``assume``."""
        return _TRUTH.get(self.cache.get(condition))

    def _raw(self, root: Expr) -> tuple[str, int]:
        """Return (value, bias) such that ``root`` is their sum. Cells are stored relative to their lower bound."""
        if root.op is not Op.CELL:
            return self.scalar(root), 0

        value: str | None = self.cache.get(("raw", root))
        place = self.layout.places[root.data]
        if value is None:
            value = self._load_field(place.fields[0])
            self.cache.put(("raw", root), value)
        return value, place.low

    def _load_field(self, field: BitField) -> str:
        if field.width == 0:
            return "0"
        value = self.load_word(field.word)
        if field.shift:
            value = self._emit(f"lshr i64 {value}, {field.shift}")
        if not field.is_top and field.shift + field.width < WORD:
            value = self._emit(f"and i64 {value}, {const_i64(field.mask)}")
        return value

    def _operands(self, expr: Expr) -> Iterable[Expr]:
        """Return the subexpressions that must be translated before ``expr``."""
        op = expr.op
        args = expr.args

        if op is Op.EQ or op is Op.LT or op is Op.LE:
            length = _compared_length(expr)
            if length is not None:
                return length.args
            if args[0].kind is Sort.INT:
                return _roots_to_translate(args)
        elif op is Op.ADD or op is Op.NARROW:
            root, _ = _split_offset(expr)
            if root is not expr:
                return () if _is_leaf(root) else (root,)
        elif op is Op.OR:
            queries, rest = self._split_disjunction(expr)
            if queries:
                roots = _roots_to_translate(query.value for query in queries)
                return [*(query.queue for query in queries), *roots, *rest]
        elif op is Op.ITE:
            # If the condition is known, as after ``assume``, the other value needs no code.
            condition = self.cache.get(args[0])
            if condition == ("true",):
                return args[1:2]
            if condition == ("false",):
                return args[2:]
        return args

    # One method per operator.

    def _const(self, expr: Expr) -> Value:
        if expr.kind is Sort.BOOL:
            return ("true" if expr.data else "false",)
        return (const_i64(expr.data),)

    def _cell(self, expr: Expr) -> Value:
        if expr.kind is Sort.INT:
            return (self.minus(expr, 0),)

        place = self.layout.places[expr.data]
        field = place.fields[0]
        if field.width == 0:
            return ("true" if place.low else "false",)

        source = self.load_word(field.word)
        if field.shift:
            source = self._emit(f"lshr i64 {source}, {field.shift}")
        return (self._emit(f"trunc i64 {source} to i1"),)

    def _fifo_cell(self, expr: Expr) -> Value:
        return tuple(self._load_field(field) for field in self.layout.places[expr.data[0]].fields)

    def _not(self, expr: Expr) -> Value:
        value = self.scalar(expr.args[0])
        return (_NEGATED.get(value) or self._emit(f"xor i1 {value}, true"),)

    def _and(self, expr: Expr) -> Value:
        return (self._chain("and", "true", [self.scalar(part) for part in expr.args]),)

    def _or(self, expr: Expr) -> Value:
        queries, rest = self._split_disjunction(expr)
        results = [self._emit_query(query, indices) for query, indices in queries.items()]
        return (self._chain("or", "false", [*map(self.scalar, rest), *results]),)

    def _chain(self, opcode: str, neutral: str, parts: Sequence[str]) -> str:
        absorbing = _NEGATED[neutral]
        if absorbing in parts:
            return absorbing

        result = neutral
        for part in parts:
            if result == neutral:
                result = part
            elif part != neutral:
                result = self._emit(f"{opcode} i1 {result}, {part}")
        return result

    def _split_disjunction(self, expr: Expr) -> _SplitDisjunction:
        split = self._split_cache.get(expr)
        if split is None:
            split = self._split_cache[expr] = split_membership_queries(expr)
        return split

    def _emit_query(self, query: MembershipQuery, indices: Sequence[int]) -> str:
        code = self.queue_emitter(query.queue)
        queue = self.translate(query.queue)
        field = (query.shift, query.width)
        field_max = (1 << query.width) - 1

        wanted = query.value
        low = wanted.low - query.offset
        high = wanted.high - query.offset

        if wanted.is_const:
            if 0 <= low <= field_max:
                return code.any_element(queue, indices, field, str(low), query.equal)
            return self._out_of_range_result(query, indices)

        value = self.minus(wanted, query.offset)
        if low >= 0 and high <= field_max:
            return code.any_element(queue, indices, field, value, query.equal)

        # The value may not fit in the field, and only the running code can tell.
        fits = self._emit(f"icmp ule i64 {value}, {const_i64(field_max)}")
        value = self._emit(f"and i64 {value}, {const_i64(field_max)}")
        matches = code.any_element(queue, indices, field, value, query.equal)
        return emit_select(self.code, fits, "i1", matches, self._out_of_range_result(query, indices))

    def _out_of_range_result(self, query: MembershipQuery, indices: Sequence[int]) -> str:
        """Return the query's result if the searched value does not fit in the element's field."""
        if query.equal:
            return "false"
        return self.queue_emitter(query.queue).has_at_least(self.translate(query.queue), min(indices) + 1)

    def _compare(self, expr: Expr) -> Value:
        left, right = expr.args
        length = _compared_length(expr)
        if length is not None:
            return (self._compare_length(expr, length),)
        if left.kind is Sort.BOOL:
            return (self._emit(f"icmp eq i1 {self.scalar(left)}, {self.scalar(right)}"),)

        relation = {Op.EQ: "eq", Op.LT: "slt", Op.LE: "sle"}[expr.op]
        # Subtract the same bias from both sides: it folds into a literal, and a cell can be compared as stored.
        bias = self._bias(left if right.is_const or left.op is Op.CELL else right)
        if abs(bias) >= _MAX_MAGNITUDE:
            bias = 0
        return (self._emit(f"icmp {relation} i64 {self.minus(left, bias)}, {self.minus(right, bias)}"),)

    def _bias(self, expr: Expr) -> int:
        root, offset = _split_offset(expr)
        return offset + (self.layout.places[root.data].low if root.op is Op.CELL else 0)

    def _compare_length(self, expr: Expr, length: Expr) -> str:
        left, right = expr.args
        code = self.queue_emitter(length.args[0])
        parts = self.translate(length.args[0])
        if expr.op is Op.EQ:
            return code.length_is(parts, (right if left is length else left).data)
        if left is length:
            return code.is_shorter(parts, right.data + (expr.op is Op.LE))
        return code.has_at_least(parts, left.data + (expr.op is Op.LT))

    def _binary(self, expr: Expr) -> Value:
        left, right = map(self.scalar, expr.args)
        return (self._emit(f"{_BINARY[expr.op]} i64 {left}, {right}"),)

    def _add(self, expr: Expr) -> Value:
        root, _ = _split_offset(expr)
        if root is expr:
            return self._binary(expr)
        return (self.minus(expr, 0),)

    def _division(self, expr: Expr) -> Value:
        a, b = expr.args
        return (emit_division(self.code, a, b, self.scalar(a), self.scalar(b), expr.op is Op.FLOORDIV),)

    def _ite(self, expr: Expr) -> Value:
        condition = self.scalar(expr.args[0])
        if condition in ("true", "false"):
            return self.translate(expr.args[1 if condition == "true" else 2])
        llvm_type = _LLVM_TYPES[expr.kind]
        pairs = zip(self.translate(expr.args[1]), self.translate(expr.args[2]), strict=True)
        return tuple(emit_select(self.code, condition, llvm_type, if_true, if_false) for if_true, if_false in pairs)

    def _pick(self, expr: Expr) -> Value:
        index = self.scalar(expr.args[0])
        items = expr.args[1:]
        if all(item.is_const for item in items):
            return (emit_table_lookup(self.code, index, expr.kind, tuple(item.data for item in items)),)
        return (emit_mux(self.code, index, _LLVM_TYPES[expr.kind], [self.scalar(item) for item in items]),)

    def _narrow(self, expr: Expr) -> Value:
        return (self.minus(expr, 0),)

    def _bit(self, expr: Expr) -> Value:
        shift = self._emit(f"and i64 {self.scalar(expr.args[0])}, {WORD - 1}")
        return (self._emit(f"shl i64 1, {shift}"),)

    def _popcount(self, expr: Expr) -> Value:
        self.function.module.declare("i64 @llvm.ctpop.i64(i64)")
        return (self._emit(f"call i64 @llvm.ctpop.i64(i64 {self.scalar(expr.args[0])})"),)

    def _extract(self, expr: Expr) -> Value:
        shift, width = expr.data
        value = self.scalar(expr.args[0])
        if shift:
            value = self._emit(f"ashr i64 {value}, {min(shift, WORD - 1)}")
        return (self._emit(f"and i64 {value}, {const_i64((1 << width) - 1)}"),)

    def _concat(self, expr: Expr) -> Value:
        result = ""
        constant = 0
        offset = 0

        for arg, width in zip(expr.args, expr.data, strict=True):
            if arg.is_const and 0 <= arg.data < 1 << width:
                constant |= arg.data << offset
                offset += width
                continue

            value = self.scalar(arg)
            if not (arg.low >= 0 and arg.high < 1 << width):
                value = self._emit(f"and i64 {value}, {const_i64((1 << width) - 1)}")
            if offset:
                value = self._emit(f"shl i64 {value}, {offset}")
            result = self._emit(f"or i64 {result}, {value}") if result else value
            offset += width

        if not result:
            return (const_i64(constant),)
        return (self._emit(f"or i64 {result}, {const_i64(constant)}") if constant else result,)

    def _entry(self, expr: Expr) -> Value:
        from conclave.semantics.native.tables import emit_table_entry

        return (emit_table_entry(self.function, expr.data, self.scalar(expr.args[0])),)

    # Queues.

    def queue_emitter(self, queue: Expr) -> QueueEmitter:
        return QueueEmitter(self.code, QueueShape.for_elements(*Terms.shape(queue)))

    def _fifo_empty(self, expr: Expr) -> Value:
        return self.queue_emitter(expr).empty()

    def _push(self, expr: Expr) -> Value:
        return self.queue_emitter(expr).push(self.translate(expr.args[0]), self.scalar(expr.args[1]))

    def _prepend(self, expr: Expr) -> Value:
        return self.queue_emitter(expr).prepend(self.translate(expr.args[0]), self.scalar(expr.args[1]))

    def _pop(self, expr: Expr) -> Value:
        queue = expr.args[0]
        return self.queue_emitter(queue).pop(self.translate(queue), ("filled", queue) in self.cache)

    def _length(self, expr: Expr) -> Value:
        return (self.queue_emitter(expr.args[0]).length(self.translate(expr.args[0])),)

    def _item(self, expr: Expr) -> Value:
        queue, index = expr.args
        position = index.data if index.is_const else self.scalar(index)
        return (self.queue_emitter(queue).item(self.translate(queue), position),)


def _compared_length(expr: Expr) -> Expr | None:
    """Return the ``LENGTH`` operand if ``expr`` compares a queue length with a constant."""
    for side, bound in (expr.args, expr.args[::-1]):
        if side.op is Op.LENGTH and bound.is_const:
            return side
    return None


def _split_offset(expr: Expr) -> tuple[Expr, int]:
    """Strip constant summands, and return the remaining expression and their sum."""
    offset = 0
    while expr.op is Op.NARROW or (expr.op is Op.ADD and expr.args[1].is_const):
        if expr.op is Op.ADD:
            offset += expr.args[1].data
        expr = expr.args[0]
    return expr, offset


def _roots_to_translate(exprs: Iterable[Expr]) -> list[Expr]:
    """Return what must be translated before ``minus`` can read these expressions."""
    roots = []
    for expr in exprs:
        root, _ = _split_offset(expr)
        if not _is_leaf(root):
            roots.append(root)
    return roots


def _is_leaf(root: Expr) -> bool:
    """Return whether ``minus`` can read this expression without translating it first."""
    return root.op is Op.CELL or root.op is Op.CONST


_MAX_MAGNITUDE = 1 << 62
"""A strict bound on the magnitude of all integers, so subtracting a smaller bias cannot overflow."""

_NEGATED = {"false": "true", "true": "false"}
_TRUTH: dict[Value | None, bool] = {("false",): False, ("true",): True}

_LLVM_TYPES = {Sort.BOOL: "i1", Sort.INT: "i64", Sort.FIFO: "i64"}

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
