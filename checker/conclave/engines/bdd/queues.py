"""Flattens expressions to scalars: a queue becomes its slots or, if abstracted, the set of its messages.

``QueueFlattener`` rewrites an expression bottom-up. An exact queue is a list of slots, each with a flag and an element.
An abstracted link is a ``MessageSet``, which has neither order nor counts. Whatever an expression asks beyond that,
such as whether a received message has another copy, becomes an *input*: a variable that may take any value. So the
result over-approximates the link.

Two questions keep their precision on a set: whether it is empty, and ``any`` or ``all`` over its messages. Arithmetic
on the length of a link without a capacity raises ``Unsupported``.
"""

from collections.abc import Hashable, Iterable, Mapping
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from conclave.engines.bdd.variables import EncodedVariable, Role, Unsupported, VariableTable
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, postorder, subterms
from conclave.semantics.transitions.substitution import with_args

UNBOUNDED = 2**55
"""Upper bound on the length of a link without a capacity. The sum over all links still fits into a number."""
MAX_SUM_THRESHOLD = 4
"""A sum of such lengths can be compared with constants below this."""
COUNTING_UNSUPPORTED = "the model counts the messages on a link without a capacity, or looks at their order"
INDEXING_UNSUPPORTED = "the model reads the messages on a link without a capacity one by one, not with any() or all()"

Entry = tuple[Expr, Expr]
"""The condition that an element is present, and the packed element."""

Slots = list[Entry]
"""An exact queue, head first. A free slot holds 0."""


@dataclass(frozen=True)
class MessageSet:
    """An abstracted link. ``entries`` from before the step have keys ``(cell, message)``; other keys mark sends."""

    cell: int
    entries: Mapping[Hashable, Entry]


class QueueFlattener:
    """Translates expressions to scalars, with memoization.

    ``alphabets``: the messages of each abstracted link, by cell.
    ``head``: a link, and the message that is assumed to be at its head.
    """

    def __init__(
        self,
        terms: Terms,
        variables: VariableTable,
        alphabets: Mapping[int, Iterable[int]],
        head: tuple[int, int] | None = None,
    ) -> None:
        self._terms = terms
        self._variables = variables
        self._alphabets = alphabets
        self._head = head
        self._cache: dict[Expr, Any] = {}
        self._thresholds: dict[tuple[Expr, int], Expr] = {}
        self._sources: dict[EncodedVariable, MessageSet] = {}

    def scalar(self, root: Expr) -> Expr:
        value: Expr = self._value(root, self._cache)
        return value

    def queue(self, root: Expr) -> Slots | MessageSet:
        value: Slots | MessageSet = self._value(root, self._cache)
        return value

    def constraint(self, roots: list[Expr]) -> Expr:
        """Constrain the inputs of translated expressions: a message that is peeked at is on its link."""
        terms = self._terms
        facts = dict[EncodedVariable, Expr]()
        # A fact may itself read inputs that peek, so this repeats until no new one appears.
        while self._sources:
            new = [var for var in self._variables.read_by(roots) if var in self._sources and var not in facts]
            if not new:
                break
            for peek in new:
                link = self._sources[peek]
                facts[peek] = terms.or_(
                    terms.not_(is_nonempty(terms, link)), contains(terms, link.entries.values(), peek.expr)
                )
            roots = [facts[peek] for peek in new]
        return terms.and_(*facts.values())

    def _value(self, root: Expr, cache: dict[Expr, Any]) -> Any:
        for expr in postorder([root], cache):
            cache[expr] = self._translate(expr, [cache[arg] for arg in expr.args])
        return cache[root]

    def _translate(self, expr: Expr, args: list[Any]) -> Any:
        is_comparison = expr.op in (Op.EQ, Op.LT, Op.LE) and any(arg.is_const for arg in expr.args)
        if is_comparison and any(map(is_length, expr.args)):
            return self._length_compared(expr)
        for arg, value in zip(expr.args, args, strict=True):
            if arg.high >= UNBOUNDED and is_length(arg) and not value.is_const and not is_length(expr):
                raise Unsupported(COUNTING_UNSUPPORTED)

        if expr.kind is Sort.FIFO:
            return self._queue(expr, args)
        match expr.op:
            case Op.CELL:
                return self._variables.intern(Role.SCALAR, expr.data).expr
            case Op.LENGTH:
                return self._length(expr.args[0], args[0])
            case Op.ITEM:
                return self._item(expr, *args)
            case Op.AND | Op.OR if self._alphabets:
                args = self._over_members(expr, args)
        return with_args(self._terms, expr, args)

    # Queues.

    def _queue(self, expr: Expr, args: list[Any]) -> Slots | MessageSet:
        terms = self._terms
        var = self._variables.intern
        free = (terms.false, terms.int(0))
        if expr.op is Op.FIFO_EMPTY:
            return [free] * terms.shape(expr)[1]
        if expr.op is Op.FIFO_CELL:
            cell, bits, capacity = expr.data
            if cell in self._alphabets:
                alphabet = self._alphabets[cell]
                return MessageSet(cell, {(cell, m): (var(Role.HAS, cell, m).expr, terms.int(m)) for m in alphabet})
            return [
                (var(Role.USED, cell, k).expr, var(Role.ITEM, cell, k).expr if bits else free[1])
                for k in range(capacity)
            ]

        if expr.op is Op.ITE:
            return self._ite(*args)

        queue = args[0]
        if isinstance(queue, MessageSet):
            if expr.op is Op.POP:
                return self._without_head(expr.args[0], queue)
            return MessageSet(queue.cell, {**queue.entries, expr: (terms.true, args[1])})
        if expr.op is Op.POP:
            return [*queue[1:], free]
        if expr.op is Op.PREPEND:
            return [(terms.true, args[1]), *queue[:-1]]

        # Appending fills the first free slot, and a slot is used afterwards if the one ahead of it was used.
        ahead = [terms.true, *(used for used, _ in queue[:-1])]
        slots = zip(ahead, queue, strict=True)
        return [(before, terms.ite(used, item, terms.ite(before, args[1], free[1]))) for before, (used, item) in slots]

    def _ite(self, condition: Expr, a: Slots | MessageSet, b: Slots | MessageSet) -> Slots | MessageSet:
        terms = self._terms
        if condition.is_const:
            return a if condition.data else b
        if isinstance(a, list) and isinstance(b, list):
            return [
                (terms.ite(condition, p, q), terms.ite(condition, x, y)) for (p, x), (q, y) in zip(a, b, strict=True)
            ]

        left = entries_of(a)
        right = entries_of(b)
        merged = {}
        for key, entry in {**left, **right}.items():
            if left.get(key) is right.get(key):  # most messages are left alone
                merged[key] = entry
                continue
            (p, x), (q, y) = (side.get(key, (terms.false, entry[1])) for side in (left, right))
            merged[key] = (terms.ite(condition, p, q), terms.ite(condition, x, y))
        return MessageSet(next(queue.cell for queue in (a, b) if isinstance(queue, MessageSet)), merged)

    def _without_head(self, source: Expr, queue: MessageSet) -> MessageSet:
        terms = self._terms
        stays = self._variables.intern(Role.STAYS, queue.cell, source=source).expr
        head = self._known_head(source)
        if head is None:
            raise Unsupported("a step takes a message from a link other than by receiving it")
        entries = {
            key: (terms.and_(present, terms.or_(terms.not_(terms.eq(message, head)), stays)), message)
            for key, (present, message) in queue.entries.items()
        }
        return MessageSet(queue.cell, entries)

    def _known_head(self, queue: Expr) -> Expr | None:
        if self._head is None:
            return None
        link, message = self._head
        if queue.op is Op.FIFO_CELL and queue.data[0] == link:
            return self._terms.int(message)
        return None

    # Queries on queues.

    def _length(self, source: Expr, queue: Slots | MessageSet) -> Expr:
        terms = self._terms
        result = terms.int(0)
        if isinstance(queue, MessageSet):
            length = self._variables.intern(Role.LENGTH, queue.cell, source=source).expr
            positive = terms.ite(terms.lt(result, length), length, terms.int(1))
            return terms.ite(is_nonempty(terms, queue), positive, result)
        for k, (used, _) in enumerate(queue, start=1):
            result = terms.ite(used, terms.int(k), result)
        return result

    def _length_compared(self, expr: Expr) -> Expr:
        terms = self._terms
        a, b = expr.args
        constant, length = (a, b) if a.is_const else (b, a)
        k = constant.data

        if expr.op is Op.EQ:
            return terms.and_(self._at_least(length, k), terms.not_(self._at_least(length, k + 1)))
        if a.is_const:  # k < length, or k <= length
            return self._at_least(length, k + 1 if expr.op is Op.LT else k)
        return terms.not_(self._at_least(length, k + 1 if expr.op is Op.LE else k))

    def _at_least(self, length: Expr, k: int) -> Expr:
        terms = self._terms
        if k <= length.low or length.is_const:
            return terms.bool(k <= length.low)
        if length.op is Op.LENGTH:
            return self._has_at_least(length.args[0], k)

        if (length, k) not in self._thresholds:
            first, *others = length.args
            if length.op is not Op.ADD:
                result = with_args(terms, length, [self.scalar(first), *(self._at_least(case, k) for case in others)])
            elif k > MAX_SUM_THRESHOLD:
                raise Unsupported(COUNTING_UNSUPPORTED)
            else:
                splits = (terms.and_(self._at_least(first, j), self._at_least(others[0], k - j)) for j in range(k + 1))
                result = terms.or_(*splits)
            self._thresholds[length, k] = result
        return self._thresholds[length, k]

    def _has_at_least(self, src: Expr, k: int) -> Expr:
        terms = self._terms
        queue = self.queue(src)
        if not isinstance(queue, MessageSet):
            return queue[k - 1][0] if k <= len(queue) else terms.false

        # The set says whether the link is empty. It does not count copies, so any greater length is an input.
        has_any = is_nonempty(terms, queue) if self._known_head(src) is None else terms.true
        if k == 1:
            return has_any
        return terms.and_(has_any, self._variables.intern(Role.AT_LEAST, queue.cell, k, src).expr)

    def _item(self, expr: Expr, queue: Slots | MessageSet, index: Expr) -> Expr:
        if not isinstance(queue, MessageSet):
            items = [item for _, item in queue]
            if index.is_const and not 0 <= index.data < len(items):
                return items[0]
            return self._terms.pick(index, items)

        head = self._known_head(expr.args[0])
        if head is not None and index.is_const and index.data == 0:
            return head
        seen = self._variables.intern(Role.PEEK, queue.cell, source=expr)
        self._sources[seen] = queue
        return seen.expr

    def _over_members(self, expr: Expr, args: list[Expr]) -> list[Expr]:
        """Rewrite a junction's arguments so that ``any`` or ``all`` over a link's slots ranges over its messages."""
        terms = self._terms
        is_any = expr.op is Op.OR

        quantifiers: dict[tuple[Expr, Expr], dict[int, int]] = {}
        for index, arg in enumerate(expr.args):
            slot = match_slot(arg, is_any)
            if slot is None or not isinstance(queue := self.queue(slot[1].args[0]), MessageSet):
                continue

            used, item = slot
            cases = []
            for present, message in queue.entries.values():
                body = self._value(arg, {used: terms.bool(is_any), item: message})
                cases.append(terms.and_(present, body) if is_any else terms.or_(terms.not_(present), body))
            whole = terms.or_(*cases) if is_any else terms.and_(*cases)
            inputs = [var.source for var in self._variables.read_by([whole]) if var.source is not None]
            if item not in subterms(inputs):  # such an input would differ from message to message
                quantifiers.setdefault((item.args[0], whole), {})[item.args[1].data] = index

        for (source, whole), indices in quantifiers.items():
            if len(indices) == terms.shape(source)[1]:  # with fewer slots, the result would depend on the order
                args = [whole if index in indices.values() else arg for index, arg in enumerate(args)]
        return args


@lru_cache(maxsize=4096)
def is_length(expr: Expr) -> bool:
    """Return whether ``expr`` is the length of a queue, a choice among lengths and constants, or an unbounded sum."""
    if expr.op is Op.ADD:
        is_natural = all(arg.low >= 0 and (arg.is_const or is_length(arg)) for arg in expr.args)
        return is_natural and expr.high >= UNBOUNDED
    if expr.op not in (Op.ITE, Op.PICK) or expr.kind is not Sort.INT:
        return expr.op is Op.LENGTH
    selector, *cases = expr.args
    varying = [case for case in cases if not case.is_const]
    return bool(varying) and selector.high < UNBOUNDED and all(map(is_length, varying))


def _is_length_of(length: Expr, queue: Expr) -> bool:
    if queue.op is Op.FIFO_EMPTY:
        return length.is_const and length.data == 0
    if queue.op is Op.ITE:
        has_same_cases = length.op is Op.ITE and length.args[0] is queue.args[0]
        return has_same_cases and all(map(_is_length_of, length.args[1:], queue.args[1:]))
    return length.op is Op.LENGTH and length.args[0] is queue


def match_slot(expr: Expr, is_any: bool) -> tuple[Expr, Expr] | None:
    """Match ``k < length(q) and p(item(q, k))`` or its dual, and return the comparison and the item."""
    junction, comparison = (Op.AND, Op.LT) if is_any else (Op.OR, Op.LE)
    if expr.op is not junction:
        return None

    for used in expr.args:
        if used.op is not comparison:
            continue
        k, length = used.args if is_any else used.args[::-1]
        if k.is_const and is_length(length):
            items = (part for part in subterms([expr]) if part.op is Op.ITEM and part.args[1] is k)
            if item := next((item for item in items if _is_length_of(length, item.args[0])), None):
                return used, item
    return None


def entries_of(queue: Slots | MessageSet) -> Mapping[Hashable, Entry]:
    """Return the possible elements of a queue, in no particular order."""
    if isinstance(queue, MessageSet):
        return queue.entries
    return {k: entry for k, entry in enumerate(queue) if not entry[0].is_const or entry[0].data}


def is_nonempty(terms: Terms, queue: MessageSet) -> Expr:
    return terms.or_(*(present for present, _ in queue.entries.values()))


def contains(terms: Terms, entries: Iterable[Entry], message: Expr) -> Expr:
    return terms.or_(*(terms.and_(present, terms.eq(element, message)) for present, element in entries))
