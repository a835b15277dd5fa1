"""Indexing and slicing of symbolic tuples and lists, in which each item has a presence condition.

Absent items leave gaps, so the index of an item is not its slot but its *rank*: an expression for the number of
present items before it. Indexing chooses the item whose rank equals the index, and slicing tightens the presence
conditions. Ranks need an order, so both are refused for a list that was made from a set.
"""

from collections.abc import Iterable, Sequence
from itertools import accumulate
from typing import Any

from conclave.semantics.compiler.conversion import SORT_REMEDY, count_present
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import describe
from conclave.semantics.compiler.symbolic_values import NOTHING, Aggregate
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Terms


def require_order(is_ordered: bool, node: Node) -> None:
    """Reject an operation that depends on an order that Python does not guarantee."""
    if not is_ordered:
        raise node.refuse(f"{node.text} depends on the order of a set, which has none", SORT_REMEDY)


def select_entries(
    terms: Terms, entries: Sequence[tuple[Any, Expr]], tests: Iterable[Expr], outcome: bool
) -> list[tuple[Any, Expr]]:
    """Return the entries, each present only if its test has the given outcome."""
    pairs = zip(entries, tests, strict=True)
    return [(item, terms.and_(present, test if outcome else terms.not_(test))) for (item, present), test in pairs]


def ranks(evaluator: Evaluator, sequence: Aggregate, node: Node) -> list[Expr]:
    """Return the index that each item has if it is present."""
    terms = evaluator.terms
    require_order(sequence.is_ordered, node)
    counts = (terms.number(present) for _, present in sequence.entries(terms))
    return list(accumulate(counts, terms.add, initial=terms.int(0)))[:-1]


def at_rank(evaluator: Evaluator, entries: Sequence[tuple[Any, Expr]], indices: Sequence[Expr], index: Expr) -> Any:
    """Return the item whose rank is ``index``. The result is unspecified if there is none."""
    result = NOTHING
    terms = evaluator.terms
    for (item, present), rank in zip(reversed(entries), reversed(indices), strict=True):
        matches = terms.and_(present, terms.eq(index, rank))
        if matches is not terms.false:
            result = evaluator.choose(matches, item, result)
    return result


def arranged(
    evaluator: Evaluator, entries: Sequence[tuple[Any, Expr]], indices: Sequence[Expr]
) -> list[tuple[Any, Expr]]:
    """Return the entries reordered so that each item is at its index."""
    terms = evaluator.terms
    length = count_present(terms, entries)
    positions = map(terms.int, range(len(entries)))
    return [(at_rank(evaluator, entries, indices, k), terms.lt(k, length)) for k in positions]


def dense(evaluator: Evaluator, sequence: Aggregate, node: Node) -> list[tuple[Any, Expr]]:
    """Return the entries without gaps: the present items come first."""
    require_order(sequence.is_ordered, node)
    entries = sequence.entries(evaluator.terms)
    if sequence.presence is None:
        return entries
    return arranged(evaluator, entries, ranks(evaluator, sequence, node))


def from_end(evaluator: Evaluator, index: Expr, length: Expr) -> Expr:
    """Resolve a negative index. An index before the start remains negative."""
    terms = evaluator.terms
    return terms.ite(terms.lt(index, terms.int(0)), terms.add(index, length), index)


def checked_index(evaluator: Evaluator, sequence: Aggregate, index: Any, node: Node) -> Expr:
    """Resolve an index, which may count from the end. An index out of range is a model error."""
    terms = evaluator.terms
    k = evaluator.number(index, node)
    length = sequence.length(terms)
    in_range = terms.and_(terms.le(terms.sub(terms.int(0), length), k), terms.lt(k, length))
    size = f" of {length.data}" if length.is_const else ""
    evaluator.check(in_range, f"{describe(sequence)}{size} has no element with this index", node)
    return terms.narrow(from_end(evaluator, k, length), 0, max(length.high - 1, 0))


def element(evaluator: Evaluator, sequence: Aggregate, index: Any, node: Node) -> Any:
    k = checked_index(evaluator, sequence, index, node)
    terms = evaluator.terms
    if sequence.presence is not None or not sequence.is_ordered:
        return at_rank(evaluator, sequence.entries(terms), ranks(evaluator, sequence, node), k)
    if k.is_const:
        return sequence.items[k.data] if sequence.items else NOTHING

    possible = range(k.low, min(k.high + 1, len(sequence.items)))
    return at_rank(evaluator, [(sequence.items[i], terms.true) for i in possible], [*map(terms.int, possible)], k)


SliceBounds = tuple[Expr | None, Expr | None, int]
"""The start and stop of a slice (None if omitted), and its step."""


def in_slice(evaluator: Evaluator, bounds: SliceBounds, length: Expr, indices: Sequence[Expr]) -> list[Expr]:
    """Return, for each of ``indices``, the condition that the slice selects it."""
    terms = evaluator.terms
    lower, upper, step = bounds
    last = terms.sub(length, terms.int(1))

    if lower is not None:
        start = from_end(evaluator, lower, length)
    elif step > 0:
        start = terms.int(0)
    else:
        start = last

    if upper is not None:
        end = from_end(evaluator, upper, length)
    elif step > 0:
        end = length
    else:
        end = terms.int(-1)

    if step > 0:
        selected = [terms.and_(terms.le(start, k), terms.lt(k, end)) for k in indices]
    else:
        selected = [terms.and_(terms.le(k, start), terms.lt(end, k)) for k in indices]
    if abs(step) == 1:
        return selected

    # Python moves a start outside the sequence to its edge, and counts the steps from there.
    if step > 0:
        first = terms.ite(terms.lt(start, terms.int(0)), terms.int(0), start)
    else:
        first = terms.ite(terms.lt(last, start), last, start)
    on_step = (terms.eq(terms.mod(terms.sub(k, first), terms.int(abs(step))), terms.int(0)) for k in indices)
    return [terms.and_(*pair) for pair in zip(selected, on_step, strict=True)]


def sliced(
    evaluator: Evaluator, sequence: Aggregate, bounds: SliceBounds, node: Node, is_inside: bool = True
) -> Aggregate:
    """Return the items inside a slice, or those outside it."""
    terms = evaluator.terms
    entries = sequence.entries(terms)
    _, _, step = bounds

    # The slice [:] needs no ranks, so it also works on a list without an order.
    is_whole = bounds == (None, None, 1)
    selected = in_slice(evaluator, bounds, sequence.length(terms), [] if is_whole else ranks(evaluator, sequence, node))
    kept = select_entries(terms, entries, selected or [terms.true] * len(entries), is_inside)
    if is_inside and step < 0:
        kept = kept[::-1]
    return Aggregate((), sequence.kind).with_entries(kept, sequence.is_ordered)
