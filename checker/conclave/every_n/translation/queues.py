"""Queues: a function tells how long one is, others what is at each place. What is behind its end nobody reads."""

from __future__ import annotations

import ast
from typing import TYPE_CHECKING, Any

import z3

from conclave.every_n.translation.changes import Round, Write
from conclave.every_n.translation.places import Elements, Frame, Place
from conclave.every_n.translation.records import parts_of
from conclave.every_n.translation.signature import Term, as_term

if TYPE_CHECKING:
    from conclave.every_n.translation.expressions import Expressions


def length(execution: Expressions, queue: Place) -> Any:
    """How many elements there are."""
    return execution.read(queue.leaf, queue.keys)


def element_at(execution: Expressions, queue: Place, index: Term) -> Place:
    """The element at an index, which counts from the end if it is negative."""
    if not execution.is_within(index, z3.IntVal(0), index + 1):
        index = z3.If(index < 0, index + length(execution, queue), index)
    return Place(queue.leaves[1:], queue.kind, (*queue.keys, index))


def elements(execution: Expressions, queue: Place) -> Elements:
    """All elements, in no order."""
    last, made = as_term(length(execution, queue)), dict(execution.writes)

    def holds(one: Any) -> Term:
        place = execution.fresh("place", queue.leaf.value)
        keys = (*queue.keys, place)
        parts = [as_term(execution.read(leaf, keys, made.get(leaf.name, ()))) for leaf in queue.leaves[1:]]
        is_one = [a == b for a, b in zip(parts, parts_of(queue.kind, one), strict=True)]
        return z3.Exists([place], z3.And(place >= 0, place < last, *is_one))

    return Elements(queue.kind, holds, may_repeat=True)


def append(execution: Expressions, queue: Place, value: Any, node: ast.AST, frame: Frame) -> None:
    """Put an element at the end. A full queue is a model error."""
    last = as_term(length(execution, queue))
    execution.demand(last < queue.leaf.value.high - 1, frame.source.position(node))
    for leaf, part in zip(queue.leaves[1:], execution.parts(queue.kind, value, node, frame), strict=True):
        execution.write(leaf, Write(execution.path, (*queue.keys, last), part), node, frame)
    execution.write(queue.leaf, Write(execution.path, queue.keys, last + 1), node, frame)


def delete(execution: Expressions, element: Place, length: Place, node: ast.AST, frame: Frame) -> None:
    """Take an element out: all behind it move up."""
    last, index = as_term(execution.read(length.leaf, length.keys)), element.keys[-1]
    execution.demand(z3.And(index >= 0, index < last), frame.source.position(node))
    place = execution.fresh("place", length.leaf.value)
    for leaf in element.leaves:
        next_one = as_term(execution.read(leaf, (*length.keys, place + 1)))
        moved = Write(execution.path, (*length.keys, place), next_one, (Round(place, place >= index),))
        execution.write(leaf, moved, node, frame)
    execution.write(length.leaf, Write(execution.path, length.keys, last - 1), node, frame)
