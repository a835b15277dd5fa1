"""Values as single numbers, and the sorted slots of bags."""

from __future__ import annotations

from collections.abc import Iterable

from conclave.base.deadline import keep_going
from conclave.compiler.expr import Expr, Terms
from conclave.compiler.symbolic_values import Value, typed_leaves
from conclave.language.types import FifoLeaf, FifoType, Type


def pack(terms: Terms, value: Value) -> Expr:
    """A value as one number; see ``Type.pack``."""

    def numbers(leaf: FifoLeaf, queue: Expr) -> list[Expr]:
        places = [terms.ite(there, one, terms.int(0)) for one, there in queue_elements(terms, queue, leaf.capacity)]
        return [terms.length(queue), *places, *[terms.int(0)] * (leaf.capacity - len(places))]

    parts = []
    for leaf, expr in zip(value.type.scalar_leaves, value.type.spread_out(value.leaves, numbers), strict=True):
        number = terms.narrow(terms.number(expr), leaf.low, leaf.high)  # an endless number may be larger
        parts.append((terms.sub(number, terms.int(leaf.low)), leaf.bits))
    return terms.concat(parts)


def unpack(terms: Terms, of: Type, packed: Expr) -> Value:
    """The value whose packed form is given."""
    leaves, shift = [], 0
    for leaf in of.scalar_leaves:
        number = terms.add(terms.extract(packed, shift, leaf.bits), terms.int(leaf.low))
        leaves.append(terms.narrow(number, leaf.low, leaf.high))
        shift += leaf.bits

    def queue(leaf: FifoLeaf, length: Expr, places: list[Expr]) -> Expr:
        held = ((one, terms.lt(terms.int(k), length)) for k, one in enumerate(places))
        return queue_of(terms, leaf.bits, leaf.capacity, held)

    return Value(of, tuple(typed_leaves(terms, of, of.gathered(leaves, queue))))


def queue_of(terms: Terms, bits: int, capacity: int, elements: Iterable[tuple[Expr, Expr]]) -> Expr:
    """The queue of those packed elements that are there; each comes with whether it is."""
    queue = terms.fifo_empty(bits, capacity)
    for packed, there in elements:
        queue = terms.ite(there, terms.push(queue, packed), queue)
    return queue


def queue_elements(terms: Terms, queue: Expr, capacity: int) -> list[tuple[Expr, Expr]]:
    """The packed elements of a queue, each with whether it is there."""
    length = terms.length(queue)
    found = []
    for k in range(min(capacity, length.high)):
        if k % 1000 == 0:
            keep_going()  # there may be room for billions
        place = terms.int(k)
        found.append((terms.item(queue, place), terms.lt(place, length)))
    return found


def packed_elements(terms: Terms, container: Value) -> list[tuple[Expr, Expr]]:
    """The packed elements of a bag or a queue, each with whether it is there."""
    of = container.type
    if isinstance(of, FifoType):
        return queue_elements(terms, container.leaf, of.capacity)
    return [(slot_content(terms, slot), terms.not_(terms.eq(slot, terms.int(0)))) for slot in container.leaves]


def slot_content(terms: Terms, slot: Expr) -> Expr:
    """The packed element in a slot of a bag that is not empty."""
    return terms.narrow(terms.sub(slot, terms.int(1)), 0, max(slot.high - 1, 0))


def bag_add(terms: Terms, bag: Value, element: Value) -> tuple[Value, Expr]:
    """The bag with one element more, and whether there was room. Slots stay in descending order."""
    room = terms.eq(bag.leaves[-1], terms.int(0))
    rest = terms.add(pack(terms, element), terms.int(1))
    slots = []
    for slot in bag.leaves:
        smaller = terms.lt(slot, rest)
        slots.append(terms.ite(smaller, rest, slot))
        rest = terms.ite(smaller, slot, rest)
    return Value(bag.type, tuple(slots)), room


def bag_remove(terms: Terms, bag: Value, packed: Expr) -> tuple[Value, Expr]:
    """The bag with one element (given packed) less, and whether it was in."""
    wanted = terms.add(packed, terms.int(1))
    found = terms.false
    slots = []
    for k, slot in enumerate(bag.leaves):
        found = terms.or_(found, terms.eq(slot, wanted))
        following = bag.leaves[k + 1] if k + 1 < len(bag.leaves) else terms.int(0)
        slots.append(terms.ite(found, following, slot))
    return Value(bag.type, tuple(slots)), found
