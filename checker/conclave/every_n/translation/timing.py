"""Translates timers, which follow either true time or the possibly drifting clock of a node."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import z3

from conclave.every_n.translation.signature import TRUE, Leaf, Term, as_term
from conclave.every_n.translation.symbolic_state import TranslatorState
from conclave.every_n.translation.writes import LoopVariable, Write


def any_timer_runs(translator: TranslatorState, *clock: Any) -> Term:
    """State that some timer runs. ``clock`` restricts this to one node's clock, or to true time if it is None."""
    cases = []
    for leaf, keys, free_keys in _timers(translator, *clock):
        guards = [kind.contains(key) for key, kind in zip(keys, leaf.keys, strict=True)]
        is_running = z3.And(as_term(translator.read(leaf, keys) > 0), *guards)
        cases.append(z3.Exists(free_keys, is_running) if free_keys else is_running)
    return z3.Or(cases)


def decrement_timers(translator: TranslatorState, *clock: Any) -> None:
    """Decrement all running timers, or only those that follow ``clock``."""
    for leaf, keys, free_keys in _timers(translator, *clock):
        remaining = as_term(translator.read(leaf, keys))
        loop_vars = tuple(LoopVariable(key, TRUE) for key in free_keys)
        translator.write(leaf, Write(translator.path, keys, z3.If(remaining > 0, remaining - 1, remaining), loop_vars))


def _timers(translator: TranslatorState, *clock: Any) -> Iterator[tuple[Leaf, tuple[Term, ...], list[Term]]]:
    """Yield each timer with its keys, and the subset of the keys that range freely."""
    for leaf in (leaf for leaf in translator.vocabulary.leaves.values() if leaf.value in translator.vocabulary.timers):
        is_per_node = leaf.keys[:1] == (translator.vocabulary.node_kind,)
        if not clock or is_per_node == (clock[0] is not None):
            fixed_keys = clock if is_per_node else ()
            free_keys = [translator.fresh("key", kind) for kind in leaf.keys[len(fixed_keys) :]]
            yield leaf, (*fixed_keys, *free_keys), free_keys
