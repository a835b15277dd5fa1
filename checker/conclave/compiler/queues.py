"""Queues and bags. What a queue can do as a list and is not here is in ``lists``."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from conclave.compiler import lists
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.packing import bag_add, bag_remove, pack, queue_elements, queue_of, unpack
from conclave.compiler.sequences import Bounds, from_end, in_slice
from conclave.compiler.symbolic_values import NONE, Box, Place, Value, first_value
from conclave.frontend.core import Node
from conclave.language import types


def size_of(run: Evaluator, value: Value) -> Expr:
    """How many elements a bag or queue holds."""
    terms = run.terms
    if isinstance(value.type, types.FifoType):
        return terms.length(value.leaf)
    total = terms.int(0)
    for slot in value.leaves:
        total = terms.add(total, terms.number(terms.not_(terms.eq(slot, terms.int(0)))))
    return terms.narrow(total, 0, len(value.leaves))


def element(run: Evaluator, base: Any, index: Any, node: Node) -> Value:
    """``log[k]``."""
    queue = run.rvalue(base, node)
    run.context.look_inside(queue)
    return unpack(run.terms, queue.type.of, run.terms.item(queue.leaf, _place(run, queue, index, node)))


def delete(run: Evaluator, target: Place | Box, index: Any, node: Node) -> None:
    """``del log[k]``."""
    k = _place(run, run.rvalue(target, node), index, node)
    run.update(target, 0, lambda held: run.terms.without(held, k), node)


def _place(run: Evaluator, queue: Value, index: Any, node: Node) -> Expr:
    """An index, of which a negative one counts from the end; one that the queue does not have is a fault."""
    terms = run.terms
    assert isinstance(queue.type, types.FifoType)
    length = terms.length(queue.leaf)
    k = from_end(run, run.number(index, node), length)
    inside = terms.and_(terms.le(terms.int(0), k), terms.lt(k, length))
    run.check(inside, "a queue has no element with this index", node)
    return terms.narrow(k, 0, terms.longest(queue.leaf) - 1)


def sliced(run: Evaluator, queue: Value, bounds: Bounds, is_inside: bool = True) -> Value:
    """A queue of the elements inside of a slice, or of all others."""
    terms, of = run.terms, queue.type
    assert isinstance(of, types.FifoType)
    entries = queue_elements(terms, queue.leaf, of.capacity)
    inside = in_slice(run, bounds, terms.length(queue.leaf), [terms.int(k) for k in range(len(entries))])
    held = [
        (packed, terms.and_(there, is_in if is_inside else terms.not_(is_in)))
        for (packed, there), is_in in zip(entries, inside, strict=True)
    ]
    return Value(of, (queue_of(terms, of.of.bits, of.capacity, held[::-1] if is_inside and bounds[2] < 0 else held),))


def push(run: Evaluator, target: Place | Box, packed: Expr, problem: str, node: Node) -> None:
    """Put a packed element at the tail of a queue; a full one is a fault of the model."""
    run.context.check_room(run.rvalue(target, node).leaf, problem, node.position)
    run.update(target, 0, lambda held: run.terms.push(held, packed), node)


def put(run: Evaluator, target: Place | Box, item: Value, problem: str, node: Node) -> None:
    """Put an element into a bag; a full one is a fault of the model."""
    with run.context.commuting("put"):
        bag, room = bag_add(run.terms, run.rvalue(target, node), item)
        run.check(room, problem, node)
        run.write(target, bag, node)


def _append(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    of = run.peek(receiver).type
    packed = pack(run.terms, run.convert(item, of.of, node))
    push(run, run.changeable(receiver, node), packed, f"a queue of capacity {of.capacity} is full", node)
    run.note_stored(item, run.changeable(receiver, node))
    return NONE


def _popleft(run: Evaluator, receiver: Any, node: Node) -> Value:
    terms, target = run.terms, run.changeable(receiver, node)
    held = run.rvalue(target, node)
    run.context.look_inside(held)
    run.check(terms.lt(terms.int(0), terms.length(held.leaf)), "an empty queue has no head", node)
    head = unpack(terms, held.type.of, terms.item(held.leaf, terms.int(0)))
    run.update(target, 0, terms.pop, node)
    return head


def _remove(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    """Take the first of such elements out of a queue."""
    terms, target, of = run.terms, run.changeable(receiver, node), run.peek(receiver).type
    packed, queue = pack(terms, run.convert(item, of.of, node)), run.rvalue(target, node).leaf
    hits = [
        terms.and_(terms.lt(terms.int(k), terms.length(queue)), terms.eq(terms.item(queue, terms.int(k)), packed))
        for k in range(of.capacity)
    ]
    run.check(terms.or_(*hits), "the element is not in the queue", node)
    first = terms.int(len(hits) - 1)
    for k in range(len(hits) - 2, -1, -1):
        first = terms.ite(hits[k], terms.int(k), first)
    run.update(target, 0, lambda old: terms.without(old, first), node)
    return NONE


def _clear(run: Evaluator, receiver: Any, node: Node) -> Any:
    run.write(run.changeable(receiver, node), first_value(run.terms, run.peek(receiver).type), node)
    return NONE


def _add(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    of = run.peek(receiver).type
    problem = f"a bag of at most {of.most} elements is full"
    put(run, run.changeable(receiver, node), run.convert(item, of.of, node), problem, node)
    run.note_stored(item, run.changeable(receiver, node))
    return NONE


def _take(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    target, got = run.changeable(receiver, node), run.convert(item, run.peek(receiver).type.of, node)
    bag, found = bag_remove(run.terms, run.rvalue(target, node), pack(run.terms, got))
    run.check(found, "the element is not in the bag", node)
    run.write(target, bag, node)
    return NONE


METHODS: dict[str, Callable[..., Any]] = lists.METHODS | {
    "append": _append,
    "appendleft": lists.appendleft,
    "popleft": _popleft,
    "remove": _remove,
    "clear": _clear,
}

OF_BAGS: dict[str, Callable[..., Any]] = {"add": _add, "remove": _take, "clear": _clear, "count": METHODS["count"]}
