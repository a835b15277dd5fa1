"""The methods of lists and tuples. A queue has them, too: it is read as a list, and the result is stored."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from itertools import pairwise
from typing import Any

from conclave.compiler import sequences
from conclave.compiler.comparison import Entries, hits
from conclave.compiler.conversion import count_of
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.iteration import listed
from conclave.compiler.sequences import Bounds, checked_index, dense, ranks, sliced
from conclave.compiler.sorting import in_order
from conclave.compiler.symbolic_values import LIST, NONE, Box, Display, Place, integer, is_of, truth
from conclave.frontend.core import Node
from conclave.language.types import EnumType, IntType


def _read(run: Evaluator, receiver: Any, node: Node) -> tuple[Place | Box, Display]:
    target = run.changeable(receiver, node)
    return target, listed(run, target, node)


def _write(run: Evaluator, target: Place | Box, value: Display, node: Node) -> Any:
    """A queue stays one, also in a box."""
    held = run.peek(target)
    is_queue = isinstance(target, Box) and not isinstance(held, Display)
    run.write(target, run.convert(value, held.type, node) if is_queue else value, node)
    return NONE


def extend(run: Evaluator, receiver: Any, node: Node, more: Any, /) -> Any:
    """``receiver.extend(more)``. In a loop over a set, that commutes, and leaves a list without order."""
    terms, added, target = run.terms, listed(run, more, node), run.changeable(receiver, node)
    is_mixed = isinstance(run.peek(target), Display) and isinstance(target, Box) and run.context.is_shared(target)
    with run.context.commuting("append" if is_mixed else None):
        old = listed(run, target, node)
        entries = old.entries(terms) + added.entries(terms)
        return _write(run, target, old.holding(entries, added.is_ordered and not is_mixed), node)


def _append(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    return extend(run, receiver, node, Display((item,)))


def _insert(run: Evaluator, receiver: Any, node: Node, index: Any, item: Any, /) -> Any:
    k = run.number(index, node)
    return assign_slice(run, receiver, (k, k, 1), Display((item,)), node)


def assign_slice(run: Evaluator, receiver: Any, bounds: Bounds, value: Any, node: Node) -> Any:
    """``receiver[a:b] = value``."""
    terms, (lower, _, step), new = run.terms, bounds, listed(run, value, node)
    if step != 1:
        raise run.refuse("an assignment to a slice with a step", "assign element by element in a loop", node)
    target, old = _read(run, receiver, node)
    places, length = ranks(run, old, node), count_of(terms, old.entries(terms))
    ahead = sequences.in_slice(run, (None, lower or terms.int(0), 1), length, places)
    inside = sequences.in_slice(run, bounds, length, places)
    rows = list(zip(old.entries(terms), ahead, inside, strict=True))
    before = [(item, terms.and_(there, is_ahead)) for (item, there), is_ahead, _ in rows]
    after = [
        (item, terms.and_(there, terms.not_(is_ahead), terms.not_(is_in))) for (item, there), is_ahead, is_in in rows
    ]
    joined = LIST.holding(before + new.entries(terms) + after, new.is_ordered)
    most = len(old.items) + len(new.items)
    return _write(
        run, target, LIST.holding(dense(run, joined, node)[:most]) if len(joined.items) > most else joined, node
    )


def assign_element(run: Evaluator, receiver: Any, index: Any, value: Any, node: Node) -> None:
    """``receiver[index] = value``. The items keep their places, so that a loop through the list can go on."""
    terms, target = run.terms, run.changeable(receiver, node)
    if isinstance(target, Box) and isinstance(run.peek(target), Display):
        old = run.context.inside_of(target, part_asked(index))
    else:
        old = listed(run, target, node)
    k = checked_index(run, old, index, node)
    places = ranks(run, old, node)
    items = tuple(run.choose(terms.eq(k, place), value, item) for item, place in zip(old.items, places, strict=True))
    if isinstance(target, Box) and isinstance(run.peek(target), Display):
        run.assign_inside(target, replace(old, items=items), part_asked(index))
    else:
        _write(run, target, replace(old, items=items), node)


def part_asked(key: Any) -> Any:
    """An index or key, if it is a number that is known and stands for no other: see ``Context.inside_of``."""
    is_known = is_of(key, (IntType, EnumType)) and key.leaf.is_const and key.leaf.data >= 0
    return key.leaf.data if is_known else None


def delete_slice(run: Evaluator, receiver: Any, bounds: Bounds, node: Node) -> None:
    """``del receiver[a:b]``."""
    target, old = _read(run, receiver, node)
    _write(run, target, sliced(run, old, bounds, node, is_inside=False), node)


def pop(run: Evaluator, receiver: Any, node: Node, index: Any = None, /) -> Any:
    """``receiver.pop(index)``. The list that is left has an item less, so that ``while xs: xs.pop()`` has an end."""
    terms = run.terms
    target, old = _read(run, receiver, node)
    k = checked_index(run, old, integer(terms.int(-1)) if index is None else index, node)
    entries = dense(run, old, node)
    taken = sequences.at_rank(run, entries, [terms.int(at) for at in range(len(entries))], k)
    rest = [
        (item if index is None else run.choose(terms.lt(terms.int(at), k), item, following), there)
        for at, ((item, _), (following, there)) in enumerate(pairwise(entries))
    ]
    _write(run, target, LIST.holding(rest), node)
    return taken


def first_hits(run: Evaluator, found: list[Expr]) -> list[Expr]:
    """For each of some conditions, whether it is the first that holds."""
    terms, firsts, before = run.terms, [], run.terms.false
    for hit in found:
        firsts.append(terms.and_(terms.not_(before), hit))
        before = terms.or_(before, hit)
    return firsts


def _find(run: Evaluator, elements: Display, item: Any, node: Node) -> list[Expr]:
    found = hits(run, item, elements.entries(run.terms), node)
    run.check(run.terms.or_(*found), "the element is not in the list", node)
    return first_hits(run, found)


def _remove(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms = run.terms
    target, old = _read(run, receiver, node)
    pairs = zip(old.entries(terms), _find(run, old, item, node), strict=True)
    rest = old.holding([(one, terms.and_(there, terms.not_(is_it))) for (one, there), is_it in pairs])
    if rest.is_ordered and len(rest.items) == len(old.items):
        rest = LIST.holding(dense(run, rest, node)[:-1])
    return _write(run, target, rest, node)


def _index(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    elements, found = listed(run, receiver, node), run.terms.int(0)
    for is_it, place in zip(_find(run, elements, item, node), ranks(run, elements, node), strict=True):
        found = run.terms.ite(is_it, place, found)
    return integer(found)


def _count(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    entries: Entries = listed(run, receiver, node).entries(run.terms)
    return integer(count_of(run.terms, [(None, hit) for hit in hits(run, item, entries, node)]))


def _clear(run: Evaluator, receiver: Any, node: Node) -> Any:
    return _write(run, run.changeable(receiver, node), LIST, node)


def _reverse(run: Evaluator, receiver: Any, node: Node) -> Any:
    target, old = _read(run, receiver, node)
    return _write(run, target, old.holding(old.entries(run.terms)[::-1]), node)


def _sort(run: Evaluator, receiver: Any, node: Node, *, key: Any = None, reverse: Any = None) -> Any:
    target, old = _read(run, receiver, node)
    is_reversed = run.truth(reverse or truth(run.terms.false), node)
    return _write(run, target, in_order(run, old, key, is_reversed, node), node)


def appendleft(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    """``receiver.insert(0, item)``."""
    return _insert(run, receiver, node, integer(run.terms.int(0)), item)


OF_TUPLES: dict[str, Callable[..., Any]] = {"count": _count, "index": _index}

METHODS: dict[str, Callable[..., Any]] = {
    "append": _append,
    "extend": extend,
    "insert": _insert,
    "pop": pop,
    "remove": _remove,
    "clear": _clear,
    "reverse": _reverse,
    "sort": _sort,
    **OF_TUPLES,
}
