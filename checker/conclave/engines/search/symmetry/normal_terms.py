"""A normal form for expressions, in which most equalities between renamed terms become object identity.

Masks are split into bits, renamed nodes become table lookups, nested tables are fused, and commutative operands are
sorted. The normal form is incomplete: distinct terms may still be equivalent.
"""

import builtins
from collections.abc import Callable, Mapping, Sequence
from operator import attrgetter
from typing import Any

from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms
from conclave.semantics.transitions.substitution import substitute, with_args

_number = attrgetter("number")
_COMMUTATIVE = frozenset({Op.AND, Op.OR, Op.MUL, Op.EQ})


class NormalTerms(Terms):
    """A term factory that normalizes what it builds."""

    def __init__(self) -> None:
        self._choices: dict[tuple[Any, ...], Expr] = {}  # cache for ``_distribute``
        self._extremes: dict[tuple[builtins.bool, Expr], list[Expr]] = {}  # the operands of each min and max
        self.renamed_queues: dict[Expr, tuple[Expr, Callable[[Expr], Expr]]] = {}
        """For a queue whose elements are renamed: the original, and the function that renames an element."""
        self._blanks: dict[Expr, Expr] = {}  # cache for ``_blank``
        super().__init__()

    def rebuild(self, root: Expr, cells: Mapping[builtins.int, Expr], cache: dict[Expr, Expr]) -> Expr:
        """Normalize ``root`` with ``cells`` substituted. ``cache`` must belong to this substitution."""
        return substitute(self, root, cells, cache)

    # The order of arguments.

    def _make(
        self, op: Op, kind: Sort, args: tuple[Expr, ...], data: Any, low: builtins.int, high: builtins.int
    ) -> Expr:
        if op in _COMMUTATIVE and not args[-1].is_const:
            args = tuple(sorted(args, key=_number))
        return super()._make(op, kind, args, data, low, high)

    def add(self, a: Expr, b: Expr) -> Expr:
        """Flatten and sort a sum, with the constant last."""
        if b.is_const and _is_table(a):
            return self.pick(a.args[0], [self.int(item.data + b.data) for item in a.args[1:]])

        parts = []
        constant = 0
        stack = [a, b]
        while stack:
            part = stack.pop()
            if part.op is Op.ADD:
                stack += part.args
            elif part.is_const:
                constant += part.data
            else:
                parts.append(part)

        parts.sort(key=_number)
        total = parts[0] if parts else self.int(0)
        for part in parts[1:]:
            # ``_make``, because ``add`` would flatten the sum again.
            total = self._make(Op.ADD, Sort.INT, (total, part), None, total.low + part.low, total.high + part.high)
        if constant:
            return super().add(total, self.int(constant))
        return total

    # Tables: picks among constants.

    def pick(self, index: Expr, items: Sequence[Expr]) -> Expr:
        """Select an item. If ``index`` is itself a table, the two are fused."""
        if index.is_const:  # under a failed bounds check, any item will do
            item_at_index: Expr = items[min(max(index.data, 0), len(items) - 1)]
            return item_at_index
        if _is_table(index):
            last = len(items) - 1
            return self.pick(index.args[0], [items[min(max(item.data, 0), last)] for item in index.args[1:]])

        if index.op is Op.ITE and all(item.is_const for item in items):
            return self._distribute(index, (*items,), lambda part: self.pick(part, items))
        if len(items) == 2 and items[0].kind is Sort.INT and all(item.is_const for item in items):
            if items[0] is items[1]:
                return items[0]
            if (items[0].data, items[1].data) != (0, 1):
                low, high = sorted((items[0].data, items[1].data))
                return self._make(Op.PICK, Sort.INT, (index, *items), None, low, high)
        return super().pick(index, items)

    def narrow(self, a: Expr, low: builtins.int, high: builtins.int) -> Expr:
        """Ignore the bounds, which hold on both sides of a comparison."""
        return a

    def eq(self, a: Expr, b: Expr) -> Expr:
        """Compare a table by its index, and masks bit by bit."""
        if a.kind is Sort.INT:
            if a.is_const:
                a, b = b, a
            if _is_table(a):
                if b.is_const:
                    indices = [k for k, item in enumerate(a.args[1:]) if item is b]
                    return self.or_(*(self.eq(a.args[0], self.int(k)) for k in indices))
                # If both use the same table, and its items are distinct, equal items mean equal indices.
                if _is_table(b) and a.args[1:] == b.args[1:] and len(set(a.args[1:])) == len(a.args) - 1:
                    return self.eq(a.args[0], b.args[0])
            if b.is_const and b.data == 0 and (whole := _unshuffled(a)) is not None:
                return self.eq(whole, b)  # a renamed set is empty if the original is
            if (a.op is Op.CONCAT or b.op is Op.CONCAT) and a.low >= 0 and b.low >= 0:
                width = max(a.high, b.high).bit_length()
                return self.and_(*(self.eq(self._bit(a, k), self._bit(b, k)) for k in range(width)))
            if b.is_const and a.op is Op.ITE:
                return self._distribute(a, ("eq", b), lambda part: self.eq(part, b))
            # A value with two possibilities is always compared with the lower one, so that both tests share a term.
            if b.is_const and a.high == a.low + 1 == b.data:
                return self.not_(self.eq(a, self.int(a.low)))
        return super().eq(a, b)

    # Queues.

    def length(self, queue: Expr) -> Expr:
        return super().length(self._blank(queue))

    def item(self, queue: Expr, index: Expr) -> Expr:
        if queue not in self.renamed_queues:
            return super().item(queue, index)
        original, rename = self.renamed_queues[queue]
        return rename(self.item(original, index))  # beyond the length, an item is unspecified

    def _blank(self, queue: Expr) -> Expr:
        """Return a queue of the same length that does not depend on how elements are renamed."""
        if queue in self.renamed_queues:
            return self.renamed_queues[queue][0]
        if queue not in self._blanks:
            args = [self._blank(arg) if arg.kind is Sort.FIFO else arg for arg in queue.args]
            if queue.op in (Op.PUSH, Op.PREPEND):
                args[1] = self.int(0)
            self._blanks[queue] = with_args(self, queue, args) if args else queue
        return self._blanks[queue]

    # Masks: concatenations of bits.

    def _bit(self, mask: Expr, k: builtins.int) -> Expr:
        return self.truth(self.extract(mask, k, 1))

    def _bitwise(self, operation: Callable[..., Expr], *masks: Expr) -> Expr:
        """Apply a Boolean operation to masks bit by bit."""
        width = max(mask.high for mask in masks).bit_length()
        bits = [operation(*(self._bit(mask, k) for mask in masks)) for k in range(width)]
        return self.concat([(self.number(bit), 1) for bit in bits])

    def bitand(self, a: Expr, b: Expr) -> Expr:
        return self._bitwise(self.and_, a, b)

    def bitor(self, a: Expr, b: Expr) -> Expr:
        return self._bitwise(self.or_, a, b)

    def bitxor(self, a: Expr, b: Expr) -> Expr:
        return self._bitwise(lambda x, y: self.not_(self.eq(x, y)), a, b)

    def bit(self, place: Expr) -> Expr:
        if place.high < 0:
            return self.int(0)
        if place.is_const or place.low < 0:
            return super().bit(place)
        return self.concat([(self.number(self.eq(place, self.int(k))), 1) for k in range(place.high + 1)])

    def popcount(self, a: Expr) -> Expr:
        total = self.int(0)
        for k in range(a.high.bit_length()):
            total = self.add(total, self.extract(a, k, 1))
        return total

    def extract(self, a: Expr, shift: builtins.int, width: builtins.int) -> Expr:
        """Push the extraction into tables and conditionals."""
        if _is_table(a) and min(item.data for item in a.args[1:]) >= 0:
            return self.pick(a.args[0], [Terms.extract(self, item, shift, width) for item in a.args[1:]])
        if a.op is Op.ITE:
            return self._distribute(a, (shift, width), lambda part: self.extract(part, shift, width))
        if a.low >= 0 and a.high >> shift == 0:
            return self.int(0)
        return super().extract(a, shift, width)

    def concat(self, parts: Sequence[tuple[Expr, builtins.int]]) -> Expr:
        """Concatenate bit fields. Consecutive slices that cover one number collapse to that number."""
        parts = [(part, width) for part, width in parts if width]
        if parts and parts[0][0].op is Op.EXTRACT:
            whole = parts[0][0].args[0]
            offset = 0
            for part, width in parts:
                if part.op is not Op.EXTRACT or part.args[0] is not whole or part.data != (offset, width):
                    break
                offset += width
            else:
                if whole.low >= 0 and whole.high < 1 << offset:
                    return whole
        return super().concat(parts)

    def ite(self, condition: Expr, a: Expr, b: Expr) -> Expr:
        """Normalize a conditional: min and max get sorted operands, and masks are selected field by field."""
        if condition.op in (Op.LT, Op.LE) and {a, b} == set(condition.args):
            return self._min_or_max(a is condition.args[0], a, b)

        if a.kind is Sort.INT and not (a.is_const or b.is_const):
            a_base, a_offset = _split_constant(a)
            b_base, b_offset = _split_constant(b)
            if a_base is b_base and a_offset != b_offset:
                return self.add(a_base, self.ite(condition, self.int(a_offset), self.int(b_offset)))

        if a.kind is Sort.INT and a is not b and not condition.is_const:
            if a.op is Op.CONCAT or b.op is Op.CONCAT:
                widths = (a if a.op is Op.CONCAT else b).data
                if min(a.low, b.low) >= 0 and max(a.high, b.high) < 1 << sum(widths):
                    return self._ite_by_field(condition, a, b, widths)
            if condition.op is Op.EQ and a.is_const and b.is_const and condition.args[1].is_const:
                bit = condition.args[0]  # ``0 if bit == 0 else 1`` is the bit itself
                if (bit.low, bit.high, condition.args[1].data, a.data, b.data) == (0, 1, 0, 0, 1):
                    return bit
        return super().ite(condition, a, b)

    def _min_or_max(self, is_min: builtins.bool, *operands: Expr) -> Expr:
        """Build a minimum or maximum, flattening nested ones."""
        parts = {part for operand in operands for part in self._extremes.get((is_min, operand), (operand,))}
        result, *rest = ordered = sorted(parts, key=_number)
        for part in rest:
            is_better = self.lt(part, result) if is_min else self.lt(result, part)
            result = super().ite(is_better, part, result)  # not ``self.ite``, which would come back here
        self._extremes[is_min, result] = ordered
        return result

    def _distribute(self, choice: Expr, key: tuple[Any, ...], apply: Callable[[Expr], Expr]) -> Expr:
        """Apply a function to both branches of a conditional, memoized under ``key``."""
        result = self._choices.get((choice, *key))
        if result is None:
            condition, a, b = choice.args
            result = self._choices[(choice, *key)] = self.ite(condition, apply(a), apply(b))
        return result

    def _ite_by_field(self, condition: Expr, a: Expr, b: Expr, widths: Sequence[builtins.int]) -> Expr:
        parts = []
        offset = 0
        for width in widths:
            parts.append((self.ite(condition, self.extract(a, offset, width), self.extract(b, offset, width)), width))
            offset += width
        return self.concat(parts)


def _split_constant(expr: Expr) -> tuple[Expr, int]:
    """Split ``x + c`` into x and the constant c, which may be 0."""
    if expr.op is Op.ADD and expr.args[1].is_const:
        return expr.args[0], expr.args[1].data
    return expr, 0


def _unshuffled(mask: Expr) -> Expr | None:
    """Return the number of whose bits ``mask`` is a permutation, or None."""
    if mask.op is not Op.CONCAT or any(part.op is not Op.EXTRACT for part in mask.args):
        return None
    whole = mask.args[0].args[0]
    bits = {(whole, (k, 1)) for k in range(whole.high.bit_length())}
    return whole if whole.low >= 0 and {(part.args[0], part.data) for part in mask.args} == bits else None


def _is_table(expr: Expr) -> bool:
    return expr.op is Op.PICK and all(item.is_const for item in expr.args[1:])
