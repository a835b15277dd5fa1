"""Gives dead cells their initial values after each step, so that locations which differ only in them are one.

``engines/confluence/control_resets.py`` has proved that such locations are bisimilar. The resets become part of the
steps, so every other reduction sees a model that clears these variables itself.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from conclave.engines.search.restored_runs import satisfies
from conclave.engines.search.symmetry.renaming import cells_of
from conclave.engines.search.symmetry.resets import reset_values
from conclave.engines.zones.undecided import Undecided
from conclave.language.model import Model, State
from conclave.semantics.transitions.expr import Expr, cells_in
from conclave.semantics.transitions.system import CellState, Condition, Instance, Predicate, TransitionSystem

Resets = Sequence[tuple[Condition, Mapping[int, int]]]
"""Conditions, each with the values of the cells that are dead if it holds."""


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


def dead_in(system: TransitionSystem, resets: Resets, cells: CellState) -> Iterator[tuple[int, int]]:
    """Yield the cells that are dead in a state and have yet to be reset, with their new values."""
    for condition, values in resets:
        if any(cells[cell] != value for cell, value in values.items()) and satisfies(system, condition, cells, 0):
            yield from values.items()


def after_resets(system: TransitionSystem, model: Model, state: State, dead: Mapping[int, int]) -> State:
    """Return a state of ``model``, of which ``system`` is the control copy, with new values in some cells."""
    values = dict(zip(model.variables, state, strict=True))
    for name in {system.cells[cell].variable for cell in dead}:
        value_type = model.variables[name]
        leaves = zip(system.places[name][1], value_type.split(values[name]), strict=True)
        values[name] = value_type.join([dead.get(cell, leaf) for cell, leaf in leaves])
    return tuple(values.values())
