"""Bit-packing of values into single integers, and the encoding of queues and bags.

A bag is a row of slots in descending order. A slot holds 0 if it is empty, and otherwise a packed element plus 1.
"""

from collections.abc import Iterable

from conclave.base.deadline import check_deadlines
from conclave.language.data.types import FifoLeaf, FifoType, Type
from conclave.semantics.compiler.symbolic_values import Value
from conclave.semantics.compiler.typed_values import typed_leaves
from conclave.semantics.transitions.expr import Expr, Terms

_SLOTS_PER_DEADLINE_CHECK = 1000


def pack(terms: Terms, value: Value) -> Expr:
    """Pack a value into one integer. See ``Type.pack``."""

    def flatten(leaf: FifoLeaf, queue: Expr) -> list[Expr]:
        slots = [terms.ite(has, item, terms.int(0)) for item, has in queue_elements(terms, queue, leaf.capacity)]
        return [terms.length(queue), *slots, *[terms.int(0)] * (leaf.capacity - len(slots))]

    parts = []
    for leaf, expr in zip(value.type.scalar_leaves, value.type.flatten(value.leaves, flatten), strict=True):
        number = terms.narrow(terms.number(expr), leaf.low, leaf.high)  # an unbounded counter may be larger
        parts.append((terms.sub(number, terms.int(leaf.low)), leaf.bits))
    return terms.concat(parts)


def unpack(terms: Terms, value_type: Type, packed: Expr) -> Value:
    leaves = []
    shift = 0
    for leaf in value_type.scalar_leaves:
        number = terms.add(terms.extract(packed, shift, leaf.bits), terms.int(leaf.low))
        leaves.append(terms.narrow(number, leaf.low, leaf.high))
        shift += leaf.bits

    def queue(leaf: FifoLeaf, length: Expr, slots: list[Expr]) -> Expr:
        entries = ((item, terms.lt(terms.int(k), length)) for k, item in enumerate(slots))
        return queue_of(terms, leaf.bits, leaf.capacity, entries)

    return Value(value_type, tuple(typed_leaves(terms, value_type, value_type.unflatten(leaves, queue))))


def queue_of(terms: Terms, bits: int, capacity: int, elements: Iterable[tuple[Expr, Expr]]) -> Expr:
    queue = terms.fifo_empty(bits, capacity)
    for packed, present in elements:
        queue = terms.ite(present, terms.push(queue, packed), queue)
    return queue


def queue_elements(terms: Terms, queue: Expr, capacity: int) -> list[tuple[Expr, Expr]]:
    """Return the packed elements of a queue, with their presence conditions."""
    length = terms.length(queue)
    entries = []
    for k in range(min(capacity, length.high)):
        if k % _SLOTS_PER_DEADLINE_CHECK == 0:
            check_deadlines()  # the capacity may be in the billions
        index = terms.int(k)
        entries.append((terms.item(queue, index), terms.lt(index, length)))
    return entries


def packed_elements(terms: Terms, container: Value) -> list[tuple[Expr, Expr]]:
    """Return the packed elements of a bag or a queue, with their presence conditions."""
    value_type = container.type
    if isinstance(value_type, FifoType):
        return queue_elements(terms, container.leaf, value_type.capacity)
    return [(slot_content(terms, slot), terms.not_(terms.eq(slot, terms.int(0)))) for slot in container.leaves]


def slot_content(terms: Terms, slot: Expr) -> Expr:
    """Return the packed element in an occupied slot of a bag."""
    return terms.narrow(terms.sub(slot, terms.int(1)), 0, max(slot.high - 1, 0))


def bag_add(terms: Terms, bag: Value, element: Value) -> tuple[Value, Expr]:
    """Return the bag with an element inserted in order, and the condition that a slot was free."""
    has_space = terms.eq(bag.leaves[-1], terms.int(0))

    # One pass of insertion sort: each slot keeps the larger value, and hands on the smaller.
    carry = terms.add(pack(terms, element), terms.int(1))
    slots = []
    for slot in bag.leaves:
        smaller = terms.lt(slot, carry)
        slots.append(terms.ite(smaller, carry, slot))
        carry = terms.ite(smaller, slot, carry)
    return Value(bag.type, tuple(slots)), has_space


def bag_remove(terms: Terms, bag: Value, packed: Expr) -> tuple[Value, Expr]:
    """Return the bag without one copy of a packed element, and the condition that it was present."""
    wanted = terms.add(packed, terms.int(1))

    # From the first match on, each slot takes the content of the next.
    is_found = terms.false
    slots = []
    for k, slot in enumerate(bag.leaves):
        is_found = terms.or_(is_found, terms.eq(slot, wanted))
        following = bag.leaves[k + 1] if k + 1 < len(bag.leaves) else terms.int(0)
        slots.append(terms.ite(is_found, following, slot))
    return Value(bag.type, tuple(slots)), is_found
