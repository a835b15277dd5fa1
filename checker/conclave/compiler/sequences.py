"""Places in tuples and lists of which some items may not be there."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import accumulate
from typing import Any

from conclave.compiler.conversion import SORT_IT, count_of
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import NOTHING, Display, describe
from conclave.frontend.core import Node


def demand_order(run: Evaluator, is_ordered: bool, node: Node) -> None:
    """Refuse what depends on an order that Python does not promise."""
    if not is_ordered:
        raise run.refuse(f"{node.text} depends on the order of a set, which has none", SORT_IT, node)


def ranks(run: Evaluator, sequence: Display, node: Node) -> list[Expr]:
    """For each item its index, if it is there."""
    terms = run.terms
    demand_order(run, sequence.is_ordered, node)
    counts = (terms.number(there) for _, there in sequence.entries(terms))
    return list(accumulate(counts, terms.add, initial=terms.int(0)))[:-1]


def at_rank(run: Evaluator, entries: Sequence[tuple[Any, Expr]], places: Sequence[Expr], index: Expr) -> Any:
    """The item that has an index; any, if none has."""
    found, terms = NOTHING, run.terms
    for (item, there), place in zip(reversed(entries), reversed(places), strict=True):
        is_it = terms.and_(there, terms.eq(index, place))
        if is_it is not terms.false:
            found = run.choose(is_it, item, found)
    return found


def arranged(run: Evaluator, entries: Sequence[tuple[Any, Expr]], places: Sequence[Expr]) -> list[tuple[Any, Expr]]:
    """For each index the item that has it, and whether there is one."""
    terms, length = run.terms, count_of(run.terms, entries)
    return [(at_rank(run, entries, places, terms.int(k)), terms.lt(terms.int(k), length)) for k in range(len(entries))]


def dense(run: Evaluator, sequence: Display, node: Node) -> list[tuple[Any, Expr]]:
    """The items by index, without gaps."""
    demand_order(run, sequence.is_ordered, node)
    entries = sequence.entries(run.terms)
    return entries if sequence.there is None else arranged(run, entries, ranks(run, sequence, node))


def from_end(run: Evaluator, index: Expr, length: Expr) -> Expr:
    """An index counted from the head; what is before the head stays negative."""
    terms = run.terms
    return terms.ite(terms.lt(index, terms.int(0)), terms.add(index, length), index)


def checked_index(run: Evaluator, sequence: Display, index: Any, node: Node) -> Expr:
    """An index, of which a negative one counts from the end; one that the sequence does not have is a fault."""
    terms, k = run.terms, run.number(index, node)
    length = count_of(terms, sequence.entries(terms))
    inside = terms.and_(terms.le(terms.sub(terms.int(0), length), k), terms.lt(k, length))
    size = f" of {length.data}" if length.is_const else ""
    run.check(inside, f"{describe(sequence)}{size} has no element with this index", node)
    return terms.narrow(from_end(run, k, length), 0, max(length.high - 1, 0))


def element(run: Evaluator, sequence: Display, index: Any, node: Node) -> Any:
    """``sequence[index]``."""
    k = checked_index(run, sequence, index, node)
    if k.is_const and sequence.there is None and sequence.is_ordered:
        return sequence.items[k.data] if sequence.items else NOTHING
    return at_rank(run, sequence.entries(run.terms), ranks(run, sequence, node), k)


Bounds = tuple[Expr | None, Expr | None, int]
"""The start and the end of a slice, where they are given, and its step."""


def in_slice(run: Evaluator, bounds: Bounds, length: Expr, places: Sequence[Expr]) -> list[Expr]:
    """For some indices, whether a slice of a sequence has them."""
    terms, (lower, upper, step) = run.terms, bounds
    last = terms.sub(length, terms.int(1))
    start = (terms.int(0) if step > 0 else last) if lower is None else from_end(run, lower, length)
    end = (length if step > 0 else terms.int(-1)) if upper is None else from_end(run, upper, length)
    if step > 0:
        inside = [terms.and_(terms.le(start, k), terms.lt(k, end)) for k in places]
    else:
        inside = [terms.and_(terms.le(k, start), terms.lt(end, k)) for k in places]
    if abs(step) == 1:
        return inside
    is_outside, edge = (terms.lt(start, terms.int(0)), terms.int(0)) if step > 0 else (terms.lt(last, start), last)
    first = terms.ite(is_outside, edge, start)
    on_step = (terms.eq(terms.mod(terms.sub(k, first), terms.int(abs(step))), terms.int(0)) for k in places)
    return [terms.and_(*both) for both in zip(inside, on_step, strict=True)]


def sliced(run: Evaluator, sequence: Display, bounds: Bounds, node: Node, is_inside: bool = True) -> Display:
    """The items inside of a slice, or all others."""
    terms, entries = run.terms, sequence.entries(run.terms)
    is_whole = bounds == (None, None, 1)
    inside = in_slice(run, bounds, count_of(terms, entries), [] if is_whole else ranks(run, sequence, node))
    kept = [
        (item, terms.and_(there, is_in if is_inside else terms.not_(is_in)))
        for (item, there), is_in in zip(entries, inside or [terms.true] * len(entries), strict=True)
    ]
    return Display((), sequence.kind).holding(kept[::-1] if is_inside and bounds[2] < 0 else kept, sequence.is_ordered)
