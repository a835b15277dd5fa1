"""Encodes a bounded queue as slots, each with a flag and an element. Slot 0 is the head; unused slots hold 0."""

from collections.abc import Sequence
from dataclasses import dataclass

import z3

from conclave.engines.smt.numbers import Number, Term, choose, constant, equal, rebase


@dataclass(frozen=True)
class SlotQueue:
    """A symbolic queue whose elements are ``bits`` wide. ``items`` is empty if ``bits`` is 0."""

    bits: int
    used: tuple[Term, ...]
    items: tuple[Term, ...]

    @property
    def capacity(self) -> int:
        return len(self.used)


def literal(bits: int, capacity: int, elements: Sequence[int]) -> SlotQueue:
    """Return the constant queue with these packed elements, head first."""
    used = tuple(z3.BoolVal(k < len(elements)) for k in range(capacity))
    padded = [*elements, *[0] * (capacity - len(elements))]
    return SlotQueue(bits, used, tuple(z3.BitVecVal(element, bits) for element in padded) if bits else ())


def push(queue: SlotQueue, element: Number) -> SlotQueue:
    """Append an element. A full queue is unchanged."""
    if not queue.used:
        return queue
    used = queue.used
    new = rebase(element, 0, queue.bits) if queue.bits else None

    # The element goes into the first free slot: the one that is unused while its predecessor is used.
    items = (z3.If(used[k], item, z3.If(used[k - 1], new, item) if k else new) for k, item in enumerate(queue.items))
    return SlotQueue(queue.bits, (z3.BoolVal(True), *used[:-1]), tuple(items))


def prepend(queue: SlotQueue, element: Number) -> SlotQueue:
    """Insert an element at the head. A full queue loses its last element."""
    if not queue.used:
        return queue
    used = (z3.BoolVal(True), *queue.used[:-1])
    items = (rebase(element, 0, queue.bits), *queue.items[:-1]) if queue.bits else ()
    return SlotQueue(queue.bits, used, items)


def pop(queue: SlotQueue) -> SlotQueue:
    """Remove the head."""
    if not queue.used:
        return queue
    zero = z3.BitVecVal(0, queue.bits or 1)
    used = (*queue.used[1:], z3.BoolVal(False))
    items = (*queue.items[1:], zero) if queue.bits else ()
    return SlotQueue(queue.bits, used, items)


def select(condition: Term, a: SlotQueue, b: SlotQueue) -> SlotQueue:
    return SlotQueue(
        a.bits,
        tuple(z3.If(condition, x, y) for x, y in zip(a.used, b.used, strict=True)),
        tuple(z3.If(condition, x, y) for x, y in zip(a.items, b.items, strict=True)),
    )


def length(queue: SlotQueue) -> Number:
    count = constant(0)
    for k, used in enumerate(queue.used, start=1):
        count = choose(used, constant(k), count, 0, k)
    return count


def item(queue: SlotQueue, index: Number) -> Number:
    """Return the element at ``index``. The result is unspecified if there is none."""
    if not queue.items:
        return constant(0)
    high = (1 << queue.bits) - 1
    if index.term is None:
        slot = index.low if 0 <= index.low < queue.capacity else 0
        return Number(queue.items[slot], 0, high)

    element = queue.items[-1]
    for k in range(queue.capacity - 2, -1, -1):
        if index.low <= k <= index.high:
            element = z3.If(equal(index, constant(k)), queue.items[k], element)
    return Number(element, 0, high)


def at_least(queue: SlotQueue, count: int) -> Term:
    """Return the condition that the queue has at least ``count`` elements."""
    if count <= 0:
        return z3.BoolVal(True)
    if count > queue.capacity:
        return z3.BoolVal(False)
    return queue.used[count - 1]
