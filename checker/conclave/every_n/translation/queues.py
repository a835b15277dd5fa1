"""Queues, encoded as a length and functions from positions to elements. Positions past the end are never read."""

from __future__ import annotations

from typing import Any

import z3

from conclave.every_n.translation.records import parts_of
from conclave.every_n.translation.signature import Term, as_term
from conclave.every_n.translation.symbolic_state import TranslatorState
from conclave.every_n.translation.symbolic_values import Place, SymbolicCollection
from conclave.every_n.translation.writes import LoopVariable, Write


def length(ctx: TranslatorState, queue: Place) -> Any:
    return ctx.read(queue.leaf, queue.keys)


def element_at(ctx: TranslatorState, queue: Place, index: Term) -> Place:
    """Return the place at ``index``. A negative index counts from the end."""
    if not ctx.is_in_range(index, z3.IntVal(0), index + 1):
        index = z3.If(index < 0, index + length(ctx, queue), index)
    return Place(queue.leaves[1:], queue.kind, (*queue.keys, index), queue.snapshot)


def elements(ctx: TranslatorState, queue: Place) -> SymbolicCollection:
    """Return the current elements as an unordered collection."""
    size, writes = as_term(length(ctx, queue)), dict(ctx.writes)
    for leaf in queue.leaves[1:]:
        ctx.record_read(leaf, (*queue.keys, ctx.fresh("place", queue.leaf.value)))

    def contains(value: Any) -> Term:
        position = ctx.fresh("place", queue.leaf.value)
        keys = (*queue.keys, position)
        parts = [as_term(ctx.value_after(leaf, keys, writes.get(leaf.name, ()))) for leaf in queue.leaves[1:]]
        equalities = [a == b for a, b in zip(parts, parts_of(queue.kind, value), strict=True)]
        return z3.Exists([position], z3.And(position >= 0, position < size, *equalities))

    return SymbolicCollection(queue.kind, contains, may_repeat=True, capacity=queue.leaf.value.high - 1)


def append(ctx: TranslatorState, queue: Place, value: Any) -> None:
    """Append an element. Appending to a full queue is a model error."""
    size = as_term(length(ctx, queue))
    ctx.require(size < queue.leaf.value.high - 1)
    for leaf, part in zip(queue.leaves[1:], parts_of(queue.kind, value), strict=True):
        ctx.write(leaf, Write(ctx.path, (*queue.keys, size), part))
    ctx.write(queue.leaf, Write(ctx.path, queue.keys, size + 1))


def delete(ctx: TranslatorState, queue: Place, at: Term) -> None:
    """Delete an element, and shift the later ones forward."""
    index = element_at(ctx, queue, at).keys[-1]
    size = as_term(length(ctx, queue))
    ctx.require(z3.And(index >= 0, index < size))
    position = ctx.fresh("place", queue.leaf.value)
    for leaf in queue.leaves[1:]:
        successor = as_term(ctx.read(leaf, (*queue.keys, position + 1)))
        later = LoopVariable(position, position >= index)
        ctx.write(leaf, Write(ctx.path, (*queue.keys, position), successor, (later,)))
    ctx.write(queue.leaf, Write(ctx.path, queue.keys, size - 1))
