"""The methods of lists, tuples and deques.

A list is an ``Aggregate`` with a slot for each item that it may have, and a condition under which the slot is filled.
An item's index is thus an expression: the number of present items before it (``sequences.py``). A method that mutates
reads the entries, builds new ones, and writes them back. The queues in the state share these methods: a queue is read
as a list, and the result is converted back, with a check of its capacity.
"""

from collections.abc import Callable
from dataclasses import replace
from itertools import accumulate, pairwise
from typing import Any, TypeGuard

from conclave.language.data.types import EnumType, IntType
from conclave.semantics.compiler import sequences
from conclave.semantics.compiler.comparison import Entries, matches_of
from conclave.semantics.compiler.conversion import count_present
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.kinds import has_type, is_deque
from conclave.semantics.compiler.sequences import SliceBounds, checked_index, dense, ranks, select_entries, sliced
from conclave.semantics.compiler.symbolic_values import LIST, NONE, Aggregate, Box, Place
from conclave.semantics.compiler.typed_values import integer, truth
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr


def _read(evaluator: Evaluator, receiver: Any, node: Node) -> tuple[Place | Box, Aggregate]:
    target = evaluator.lvalue(receiver, node)
    return target, to_list(evaluator, target, node)


def _write(evaluator: Evaluator, target: Place | Box, value: Aggregate, node: Node) -> Any:
    """Store a list. A boxed queue or deque keeps its class."""
    content = evaluator.peek(target)
    if is_deque(content):
        value = replace(value, kind="deque")

    is_queue = isinstance(target, Box) and not isinstance(content, Aggregate)
    stored = evaluator.convert(value, content.type, node) if is_queue else value
    evaluator.write(target, stored, node)
    return NONE


def _is_local_list(target: Place | Box, evaluator: Evaluator) -> TypeGuard[Box]:
    return isinstance(target, Box) and isinstance(evaluator.peek(target), Aggregate)


def extend(evaluator: Evaluator, receiver: Any, node: Node, more: Any, /) -> Any:
    """Execute ``receiver.extend(more)``. In a loop over a set this commutes, but the list loses its order."""
    terms = evaluator.terms
    added = to_list(evaluator, more, node)
    target = evaluator.lvalue(receiver, node)

    loses_order = _is_local_list(target, evaluator) and evaluator.context.recorder.is_shared(target)
    with evaluator.context.recorder.commuting("append" if loses_order else None):
        old = to_list(evaluator, target, node)
        entries = old.entries(terms) + added.entries(terms)
        return _write(evaluator, target, old.with_entries(entries, added.is_ordered and not loses_order), node)


def _append(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    return extend(evaluator, receiver, node, Aggregate((item,)))


def _insert(evaluator: Evaluator, receiver: Any, node: Node, index: Any, item: Any, /) -> Any:
    k = evaluator.number(index, node)
    return assign_slice(evaluator, receiver, (k, k, 1), Aggregate((item,)), node)


def assign_slice(evaluator: Evaluator, receiver: Any, bounds: SliceBounds, value: Any, node: Node) -> Any:
    terms = evaluator.terms
    lower, _, step = bounds
    new = to_list(evaluator, value, node)
    if step != 1:
        raise node.refuse("an assignment to a slice with a step", "assign element by element in a loop")

    target, old = _read(evaluator, receiver, node)
    indices = ranks(evaluator, old, node)
    length = old.length(terms)
    ahead = sequences.in_slice(evaluator, (None, lower or terms.int(0), 1), length, indices)
    selected = sequences.in_slice(evaluator, bounds, length, indices)

    rows = list(zip(old.entries(terms), ahead, selected, strict=True))
    before = [(item, terms.and_(present, is_ahead)) for (item, present), is_ahead, _ in rows]
    after = [(item, terms.and_(has, terms.not_(is_ahead), terms.not_(is_in))) for (item, has), is_ahead, is_in in rows]
    joined = LIST.with_entries(before + new.entries(terms) + after, new.is_ordered)

    # An old item can occur both before and after the new ones, though it is never present twice.
    max_length = len(old.items) + len(new.items)
    if len(joined.items) > max_length:
        joined = LIST.with_entries(dense(evaluator, joined, node)[:max_length])
    return _write(evaluator, target, joined, node)


def assign_element(evaluator: Evaluator, receiver: Any, index: Any, value: Any, node: Node) -> None:
    """Execute ``receiver[index] = value``. Items keep their positions, so a loop over the list can continue."""
    terms = evaluator.terms
    target = evaluator.lvalue(receiver, node)
    if _is_local_list(target, evaluator):
        old = evaluator.context.load_box(target, constant_key(index))
    else:
        old = to_list(evaluator, target, node)

    k = checked_index(evaluator, old, index, node)
    indices = ranks(evaluator, old, node)
    items = tuple(evaluator.choose(terms.eq(k, at), value, item) for item, at in zip(old.items, indices, strict=True))
    if _is_local_list(target, evaluator):
        evaluator.store_item(target, replace(old, items=items), constant_key(index))
    else:
        _write(evaluator, target, replace(old, items=items), node)


def constant_key(key: Any) -> Any:
    """Return an index or key if it is a non-negative constant, else None. See ``Context.load_box``."""
    is_known = has_type(key, (IntType, EnumType)) and key.leaf.is_const and key.leaf.data >= 0
    return key.leaf.data if is_known else None


def delete_slice(evaluator: Evaluator, receiver: Any, bounds: SliceBounds, node: Node) -> None:
    target, old = _read(evaluator, receiver, node)
    _write(evaluator, target, sliced(evaluator, old, bounds, node, is_inside=False), node)


def pop(evaluator: Evaluator, receiver: Any, node: Node, index: Any = None, /) -> Any:
    """Evaluate ``receiver.pop(index)``. The list loses one slot, so that unrolling ``while xs: xs.pop()`` ends."""
    terms = evaluator.terms
    target, old = _read(evaluator, receiver, node)
    k = checked_index(evaluator, old, integer(terms.int(-1)) if index is None else index, node)
    entries = dense(evaluator, old, node)
    taken = sequences.at_rank(evaluator, entries, [terms.int(i) for i in range(len(entries))], k)

    # Items behind the index move up. Without an index the last item goes, and none moves.
    rest = [
        (item if index is None else evaluator.choose(terms.lt(terms.int(i), k), item, following), present)
        for i, ((item, _), (following, present)) in enumerate(pairwise(entries))
    ]
    _write(evaluator, target, LIST.with_entries(rest), node)
    return taken


def _find(evaluator: Evaluator, elements: Aggregate, item: Any, node: Node) -> list[Expr]:
    """Return, for each entry, the condition that it is the first that equals ``item``."""
    return _first(evaluator, matches_of(evaluator, item, elements.entries(evaluator.terms), node), node)


def _first(evaluator: Evaluator, matches: list[Expr], node: Node) -> list[Expr]:
    terms = evaluator.terms
    evaluator.check(terms.or_(*matches), "the element is not in the list", node)
    found = accumulate(matches, terms.or_, initial=terms.false)
    return [terms.and_(terms.not_(before), hit) for before, hit in zip(found, matches, strict=False)]


def _remove(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms = evaluator.terms
    target, old = _read(evaluator, receiver, node)
    rest = old.with_entries(select_entries(terms, old.entries(terms), _find(evaluator, old, item, node), False))
    # One element is surely gone, so the list needs one slot less. See ``pop``.
    if rest.is_ordered and len(rest.items) == len(old.items):
        rest = LIST.with_entries(dense(evaluator, rest, node)[:-1])
    return _write(evaluator, target, rest, node)


def _index(evaluator: Evaluator, receiver: Any, node: Node, item: Any, start: Any = None, stop: Any = None, /) -> Any:
    terms = evaluator.terms
    elements = to_list(evaluator, receiver, node)
    positions = ranks(evaluator, elements, node)
    matches = matches_of(evaluator, item, elements.entries(terms), node)
    if start is not None:
        bounds = evaluator.number(start, node), None if stop is None else evaluator.number(stop, node), 1
        is_inside = sequences.in_slice(evaluator, bounds, elements.length(terms), positions)
        matches = list(map(terms.and_, matches, is_inside))

    result = terms.int(0)
    for is_first, position in zip(_first(evaluator, matches, node), positions, strict=True):
        result = terms.ite(is_first, position, result)
    return integer(result)


def _count(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    entries: Entries = to_list(evaluator, receiver, node).entries(evaluator.terms)
    return integer(count_present(evaluator.terms, [(None, hit) for hit in matches_of(evaluator, item, entries, node)]))


def _reverse(evaluator: Evaluator, receiver: Any, node: Node) -> Any:
    target, old = _read(evaluator, receiver, node)
    return _write(evaluator, target, old.with_entries(old.entries(evaluator.terms)[::-1]), node)


def _sort(evaluator: Evaluator, receiver: Any, node: Node, *, key: Any = None, reverse: Any = None) -> Any:
    from conclave.semantics.compiler.sorting import sort_elements

    target, old = _read(evaluator, receiver, node)
    is_reversed = evaluator.truth(reverse or truth(evaluator.terms.false), node)
    return _write(evaluator, target, sort_elements(evaluator, old, key, is_reversed, node), node)


def appendleft(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    return _insert(evaluator, receiver, node, integer(evaluator.terms.int(0)), item)


TUPLE_METHODS: dict[str, Callable[..., Any]] = {"count": _count, "index": _index}

METHODS: dict[str, Callable[..., Any]] = {
    "append": _append,
    "extend": extend,
    "insert": _insert,
    "pop": pop,
    "remove": _remove,
    "clear": Evaluator.clear,
    "reverse": _reverse,
    "sort": _sort,
    **TUPLE_METHODS,
}

DEQUE_METHODS: dict[str, Callable[..., Any]] = {name: METHODS[name] for name in METHODS if name != "sort"} | {
    "appendleft": appendleft,
    "pop": lambda evaluator, receiver, node: pop(evaluator, receiver, node),
    "popleft": lambda evaluator, receiver, node: pop(evaluator, receiver, node, integer(evaluator.terms.int(0))),
}
