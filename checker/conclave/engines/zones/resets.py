"""Gives dead cells their initial values after each step, so that locations which differ only in them are one.

``engines/confluence/control_resets.py`` has proved that such locations are bisimilar. The resets become part of the
steps, so every other reduction sees a model that clears these variables itself.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from conclave.engines.search.dead_cells import Resets
from conclave.engines.search.symmetry.renaming import cells_of
from conclave.engines.search.symmetry.resets import reset_values
from conclave.engines.zones.undecided import Undecided
from conclave.semantics.transitions.expr import Expr, cells_in
from conclave.semantics.transitions.system import Instance, Predicate, TransitionSystem


def reset_cells(resets: Resets) -> set[int]:
    return {cell for _, values in resets for cell in values}


def with_resets(system: TransitionSystem, resets: Resets) -> TransitionSystem:
    """Return the system with resets in its steps. It refuses a new predicate that might read a dead cell."""
    cells = cells_of(system.terms, system)
    known = {(predicate.value, predicate.error) for predicate in (*system.predicates, *system.later_predicates)}

    def completed(updates: Mapping[int, Expr], written: Mapping[int, Expr]) -> Mapping[int, Expr]:
        touched = [
            (condition, values)
            for condition, values in resets
            if not written.keys().isdisjoint((*values, *(decision.cell for decision in condition)))
        ]
        return {**updates, **reset_values(system.terms, system, touched, {**cells, **written})} if touched else updates

    def completed_step(step: Instance) -> Instance:
        raw_updates = None if step.raw_updates is None else completed(step.raw_updates, step.own_updates)
        return replace(step, updates=completed(step.updates, step.own_updates), raw_updates=raw_updates)

    def compile_predicate(*arguments: Any) -> Predicate:
        predicate = system.compile_predicate(*arguments)
        parts = predicate.value, predicate.error
        if parts not in known and not reset_cells(resets).isdisjoint(cells_in(parts)):
            raise Undecided(f"{predicate.name} may read a variable that the search has forgotten")
        return predicate

    # The audit reads ``later_predicates``, to which eager steps add some that do read dead cells.
    steps = tuple(map(completed_step, system.instances))
    later = [*system.later_predicates]
    return replace(system, instances=steps, compile_predicate=compile_predicate, later_predicates=later)
