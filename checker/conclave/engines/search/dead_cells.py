"""Applies the resets of dead variables (``engines/confluence/dead_variables.py``) to single states."""

from collections.abc import Mapping, Sequence

from conclave.engines.search.restored_runs import satisfies
from conclave.language.model import Model, State
from conclave.semantics.transitions.system import CellState, Condition, TransitionSystem

Resets = Sequence[tuple[Condition, Mapping[int, int]]]
"""Conditions, each with the values of the cells that are dead if it holds."""


def dead_in(system: TransitionSystem, resets: Resets, cells: CellState) -> dict[int, int]:
    """Return the cells that are dead in a state, with their new values."""
    dead = (values for condition, values in resets if satisfies(system, condition, cells, 0))
    return {cell: value for values in dead for cell, value in values.items()}


def with_cells(system: TransitionSystem, model: Model, state: State, cells: Mapping[int, int]) -> State:
    """Return a state of ``model`` with new values in some cells of ``system``, which may be its control copy."""
    values = dict(zip(model.variables, state, strict=True))
    for name in {system.cells[cell].variable for cell in cells}:
        value_type = model.variables[name]
        leaves = zip(system.places[name][1], value_type.split(values[name]), strict=True)
        values[name] = value_type.join([cells.get(cell, leaf) for cell, leaf in leaves])
    return tuple(values.values())
