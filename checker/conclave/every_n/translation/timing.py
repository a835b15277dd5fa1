"""Timers, which run down by themselves: true time, and the clocks of nodes, which may drift."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import z3

from conclave.every_n.translation.changes import Access, Round, Write
from conclave.every_n.translation.signature import TRUE, Leaf, Term, as_term

if TYPE_CHECKING:
    from conclave.every_n.translation.expressions import Expressions


def timers_run(execution: Expressions, *clock: Any) -> Term:
    """Whether any timer runs, or any that follows the clock of a node, or true time (None)."""
    found = []
    for leaf, keys, others in _timers(execution, *clock):
        is_one = [kind.holds(key) for key, kind in zip(keys, leaf.keys, strict=True)]
        inside = z3.And(as_term(execution.read(leaf, keys) > 0), *is_one)
        found.append(z3.Exists(others, inside) if others else inside)
    return z3.Or(found)


def run_down(execution: Expressions, *clock: Any) -> None:
    """Every timer that runs goes down by one, or every one that follows a clock."""
    for leaf, keys, others in _timers(execution, *clock):
        left = as_term(execution.read(leaf, keys))
        rounds = tuple(Round(one, TRUE) for one in others)
        written = Write(execution.path, keys, z3.If(left > 0, left - 1, left), rounds)
        execution.accesses.append(Access(leaf, keys, written.value, execution.path))
        execution.writes[leaf.name] = (*execution.writes.get(leaf.name, ()), written)


def _timers(execution: Expressions, *clock: Any) -> Iterator[tuple[Leaf, tuple[Term, ...], list[Term]]]:
    """Timers with their keys, and those of the keys that may have any value."""
    for leaf in (one for one in execution.vocabulary.leaves.values() if one.value in execution.vocabulary.timers):
        is_of_node = leaf.keys[:1] == (execution.vocabulary.kind_of_nodes,)
        if not clock or is_of_node == (clock[0] is not None):
            told = clock if is_of_node else ()
            others = [execution.fresh("key", kind) for kind in leaf.keys[len(told) :]]
            yield leaf, (*told, *others), others
