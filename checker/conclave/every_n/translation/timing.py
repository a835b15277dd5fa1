"""Timers, which run down by themselves: true time, and the clocks of nodes, which may drift."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import z3

from conclave.every_n.translation.changes import Round, Write
from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.signature import TRUE, Leaf, Term, as_term


def timers_run(execution: Machine, *clock: Any) -> Term:
    """Whether any timer runs, or any that follows the clock of a node, or true time (None)."""
    found = []
    for leaf, keys, others in _timers(execution, *clock):
        is_one = [kind.holds(key) for key, kind in zip(keys, leaf.keys, strict=True)]
        inside = z3.And(as_term(execution.read(leaf, keys) > 0), *is_one)
        found.append(z3.Exists(others, inside) if others else inside)
    return z3.Or(found)


def run_down(execution: Machine, *clock: Any) -> None:
    """Every timer that runs goes down by one, or every one that follows a clock."""
    for leaf, keys, others in _timers(execution, *clock):
        left = as_term(execution.read(leaf, keys))
        rounds = tuple(Round(one, TRUE) for one in others)
        execution.write(leaf, Write(execution.path, keys, z3.If(left > 0, left - 1, left), rounds))


def _timers(execution: Machine, *clock: Any) -> Iterator[tuple[Leaf, tuple[Term, ...], list[Term]]]:
    """Timers with their keys, and those of the keys that may have any value."""
    for leaf in (one for one in execution.vocabulary.leaves.values() if one.value in execution.vocabulary.timers):
        is_of_node = leaf.keys[:1] == (execution.vocabulary.kind_of_nodes,)
        if not clock or is_of_node == (clock[0] is not None):
            told = clock if is_of_node else ()
            others = [execution.fresh("key", kind) for kind in leaf.keys[len(told) :]]
            yield leaf, (*told, *others), others
