"""Operations on queues and bags, such as the links of a network.

A queue is one expression of packed elements, so ``append`` and ``popleft`` are single operators. It inherits the
other methods of lists from ``lists.py``, which takes it apart and builds it again. A bag is a sorted row of slots
(``packing.py``). Exceeding the capacity of either is a model error.
"""

from collections.abc import Callable
from typing import Any

from conclave.base.numerals import plural
from conclave.language.data import types
from conclave.semantics.compiler import lists
from conclave.semantics.compiler.conversion import count_present
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.packing import bag_add, bag_remove, pack, queue_elements, queue_of, unpack
from conclave.semantics.compiler.sequences import SliceBounds, from_end, in_slice, select_entries
from conclave.semantics.compiler.symbolic_values import NONE, Box, Place, Value
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr


def size_of(evaluator: Evaluator, value: Value) -> Expr:
    terms = evaluator.terms
    if isinstance(value.type, types.FifoType):
        return terms.length(value.leaf)
    occupied = count_present(terms, ((slot, terms.truth(slot)) for slot in value.leaves))
    return terms.narrow(occupied, 0, len(value.leaves))


def element(evaluator: Evaluator, base: Any, index: Any, node: Node) -> Value:
    queue = evaluator.rvalue(base, node)
    evaluator.context.narrowing.note_element_read(queue)
    k = _checked_index(evaluator, queue, index, node)
    return unpack(evaluator.terms, queue.type.element_type, evaluator.terms.item(queue.leaf, k))


def delete(evaluator: Evaluator, target: Place | Box, index: Any, node: Node) -> None:
    k = _checked_index(evaluator, evaluator.rvalue(target, node), index, node)
    evaluator.update(target, 0, lambda old: evaluator.terms.without(old, k), node)


def _checked_index(evaluator: Evaluator, queue: Value, index: Any, node: Node) -> Expr:
    """Resolve an index, which may count from the end. An index out of range is a model error."""
    terms = evaluator.terms
    assert isinstance(queue.type, types.FifoType)
    length = terms.length(queue.leaf)
    k = from_end(evaluator, evaluator.number(index, node), length)
    in_range = terms.and_(terms.le(terms.int(0), k), terms.lt(k, length))
    evaluator.check(in_range, "a queue has no element with this index", node)
    return terms.narrow(k, 0, terms.max_length(queue.leaf) - 1)


def sliced(evaluator: Evaluator, queue: Value, bounds: SliceBounds, is_inside: bool = True) -> Value:
    """Return a queue of the elements inside a slice, or of those outside it."""
    terms = evaluator.terms
    queue_type = queue.type
    assert isinstance(queue_type, types.FifoType)

    entries = queue_elements(terms, queue.leaf, queue_type.capacity)
    selected = in_slice(evaluator, bounds, terms.length(queue.leaf), [terms.int(k) for k in range(len(entries))])
    kept = select_entries(terms, entries, selected, is_inside)

    _, _, step = bounds
    if is_inside and step < 0:
        kept.reverse()
    return Value(queue_type, (queue_of(terms, queue_type.element_type.bits, queue_type.capacity, kept),))


def push(evaluator: Evaluator, target: Place | Box, packed: Expr, problem: str, node: Node) -> None:
    """Append a packed element to a queue. Overflow is a model error."""
    evaluator.context.check_capacity(evaluator.rvalue(target, node).leaf, problem, node.position)
    evaluator.update(target, 0, lambda old: evaluator.terms.push(old, packed), node)


def put(evaluator: Evaluator, target: Place | Box, item: Value, problem: str, node: Node) -> None:
    """Add an element to a bag. Overflow is a model error."""
    with evaluator.context.recorder.commuting("put"):
        bag, has_space = bag_add(evaluator.terms, evaluator.rvalue(target, node), item)
        evaluator.check(has_space, problem, node)
        evaluator.write(target, bag, node)


def _append(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    queue_type = evaluator.peek(receiver).type
    packed = pack(evaluator.terms, evaluator.convert(item, queue_type.element_type, node))
    target = evaluator.lvalue(receiver, node)
    push(evaluator, target, packed, f"a queue of capacity {queue_type.capacity} is full", node)
    evaluator.record_stored(item, target)
    return NONE


def _popleft(evaluator: Evaluator, receiver: Any, node: Node) -> Value:
    terms = evaluator.terms
    target = evaluator.lvalue(receiver, node)
    queue = evaluator.rvalue(target, node)
    evaluator.context.narrowing.note_element_read(queue)
    evaluator.check(terms.lt(terms.int(0), terms.length(queue.leaf)), "an empty queue has no head", node)

    head = unpack(terms, queue.type.element_type, terms.item(queue.leaf, terms.int(0)))
    evaluator.update(target, 0, terms.pop, node)
    return head


def _remove(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms = evaluator.terms
    target = evaluator.lvalue(receiver, node)
    queue_type = evaluator.peek(receiver).type
    packed = pack(terms, evaluator.convert(item, queue_type.element_type, node))
    queue = evaluator.rvalue(target, node).leaf

    slots = map(terms.int, range(queue_type.capacity))
    hits = [terms.and_(terms.lt(k, terms.length(queue)), terms.eq(terms.item(queue, k), packed)) for k in slots]
    evaluator.check(terms.or_(*hits), "the element is not in the queue", node)

    # Built from the back, so that the earliest hit is tested first.
    first = terms.int(len(hits) - 1)
    for k in range(len(hits) - 2, -1, -1):
        first = terms.ite(hits[k], terms.int(k), first)
    evaluator.update(target, 0, lambda old: terms.without(old, first), node)
    return NONE


def _add(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    bag_type = evaluator.peek(receiver).type
    problem = f"a bag of at most {plural(bag_type.most, 'element')} is full"
    target = evaluator.lvalue(receiver, node)
    put(evaluator, target, evaluator.convert(item, bag_type.element_type, node), problem, node)
    evaluator.record_stored(item, target)
    return NONE


def _remove_from_bag(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    target = evaluator.lvalue(receiver, node)
    converted = evaluator.convert(item, evaluator.peek(receiver).type.element_type, node)
    bag, is_found = bag_remove(evaluator.terms, evaluator.rvalue(target, node), pack(evaluator.terms, converted))
    evaluator.check(is_found, "the element is not in the bag", node)
    evaluator.write(target, bag, node)
    return NONE


METHODS: dict[str, Callable[..., Any]] = lists.METHODS | {
    "append": _append,
    "appendleft": lists.appendleft,
    "popleft": _popleft,
    "remove": _remove,
}

BAG_METHODS: dict[str, Callable[..., Any]] = {
    "add": _add,
    "remove": _remove_from_bag,
    "clear": Evaluator.clear,
    "count": METHODS["count"],
}
