"""Queues: a function tells how long one is, others what is at each place. What is behind its end nobody reads."""

from __future__ import annotations

from typing import Any

import z3

from conclave.every_n.translation.changes import Round, Write
from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.places import Elements, Place
from conclave.every_n.translation.records import parts_of
from conclave.every_n.translation.signature import Term, as_term


def length(run: Machine, queue: Place) -> Any:
    """How many elements there are."""
    return run.read(queue.leaf, queue.keys)


def element_at(run: Machine, queue: Place, index: Term) -> Place:
    """The element at an index, which counts from the end if it is negative."""
    if not run.is_within(index, z3.IntVal(0), index + 1):
        index = z3.If(index < 0, index + length(run, queue), index)
    return Place(queue.leaves[1:], queue.kind, (*queue.keys, index), queue.held)


def elements(run: Machine, queue: Place) -> Elements:
    """All elements that are there now, in no order."""
    last, made = as_term(length(run, queue)), dict(run.writes)
    for leaf in queue.leaves[1:]:
        run.touch(leaf, (*queue.keys, run.fresh("place", queue.leaf.value)))

    def holds(one: Any) -> Term:
        place = run.fresh("place", queue.leaf.value)
        keys = (*queue.keys, place)
        parts = [as_term(run.held(leaf, keys, made.get(leaf.name, ()))) for leaf in queue.leaves[1:]]
        is_one = [a == b for a, b in zip(parts, parts_of(queue.kind, one), strict=True)]
        return z3.Exists([place], z3.And(place >= 0, place < last, *is_one))

    return Elements(queue.kind, holds, may_repeat=True, most=queue.leaf.value.high - 1)


def append(run: Machine, queue: Place, value: Any) -> None:
    """Put an element at the end. A full queue is a model error."""
    last = as_term(length(run, queue))
    run.demand(last < queue.leaf.value.high - 1)
    for leaf, part in zip(queue.leaves[1:], parts_of(queue.kind, value), strict=True):
        run.write(leaf, Write(run.path, (*queue.keys, last), part))
    run.write(queue.leaf, Write(run.path, queue.keys, last + 1))


def delete(run: Machine, queue: Place, at: Term) -> None:
    """Take an element out: all behind it move up."""
    index = element_at(run, queue, at).keys[-1]
    last = as_term(length(run, queue))
    run.demand(z3.And(index >= 0, index < last))
    place = run.fresh("place", queue.leaf.value)
    for leaf in queue.leaves[1:]:
        next_one = as_term(run.read(leaf, (*queue.keys, place + 1)))
        run.write(leaf, Write(run.path, (*queue.keys, place), next_one, (Round(place, place >= index),)))
    run.write(queue.leaf, Write(run.path, queue.keys, last - 1))
