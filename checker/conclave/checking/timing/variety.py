"""Measures what a search has reached, apart from its counters, times and messages.

A wider spread always adds states. It adds behavior only if their variety grows, as when a node counts its attempts.
"""

from collections.abc import Collection, Iterator
from itertools import chain
from typing import NamedTuple

import numpy as np

from conclave.checking.knowledge.owners import holds_nodes
from conclave.checking.timing.own_steps import entry_type
from conclave.checking.timing.situations import ReachedStates, View, values_of
from conclave.language.data.counters import counters_in
from conclave.language.data.lifted_bounds import slot_name
from conclave.language.data.types import BoolType, EnumType, MapType, OptionalType, RecordType, Type
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.verdict import Run, Variety
from conclave.semantics.transitions.system import TransitionSystem

FEW_STATES = 20_000
"""Searching so many again takes less time than compiling the model."""
_STATES_PER_ZONE = 20
"""A zone takes about as long as so many states."""
_GROWTH = 4
"""A wider search may have so many times the states of the user's question."""
_ROLES = 4
"""An enumeration with more values may be a count."""


class _Leaf(NamedTuple):
    """A part of each entry of a variable. ``slot`` is the name of its field, or else that of the variable."""

    variable: str
    place: int
    slot: str
    type: Type


def is_worth_widening(model: Model, states: int, ignored: Collection[str] = ()) -> bool:
    """Twice the spread has many times the states, so a large model must be able to count, or have a limit on time."""
    if states <= FEW_STATES or timing_of(model).leader_within is not None:
        return True
    types = (leaf.type for leaf in _leaves(model) if leaf.slot not in ignored)
    return not all(isinstance(typ, BoolType | EnumType) and typ.size <= _ROLES for typ in types)


def cost_of(found: Run) -> int:
    """Return the number of states that take as long as a search."""
    return 0 if found.figures is None else found.figures.states * _weight(found)


def limit_after(found: Run, least: int) -> int:
    """Return the number of states or zones at which a wider search ends. It may cost ``least`` in any case."""
    return max(least, _GROWTH * cost_of(found)) // _weight(found)


def _weight(found: Run) -> int:
    return _STATES_PER_ZONE if found.figures is not None and found.figures.has_zones else 1


def variety_in(found: Run) -> Variety:
    return next((verdict.variety for verdict in found.verdicts if verdict.variety is not None), Variety())


def variety_of(reached: ReachedStates) -> Variety:
    system = reached.system
    cells = {leaf: _cells_of(system, leaf) for leaf in _leaves(system.model)}
    view = View(reached, [*chain(*cells.values())])
    states = view.distinct(np.concatenate([*map(view.distinct, reached.blocks())]))

    seen = set()
    for leaf, own in cells.items():
        values = np.array([values_of(states, field) for cell in own for field in reached.layout.places[cell].fields])
        if isinstance(leaf.type, BoolType):  # flags count by how many are set
            values = values.sum(axis=0)
        seen |= {(leaf.slot, leaf.place, int(value)) for value in np.unique(values)}
    return frozenset(seen)


def _cells_of(system: TransitionSystem, leaf: _Leaf) -> list[int]:
    _, cells = system.places[leaf.variable]
    width = entry_type(system.model, leaf.variable).width
    return [cell for cell in cells[leaf.place :: width] if cell not in system.constants]


def _leaves(model: Model) -> Iterator[_Leaf]:
    """Yield what the algorithm stores, other than counters and names of nodes."""
    for name, declared in model.declared_variables.items():
        is_given = declared.position is not None and is_environment_file(declared.position.file)
        if name in model.variables and name not in model.networks and not is_given and not holds_nodes(model, name):
            parts = enumerate(_parts(name, entry_type(model, name)))
            yield from (_Leaf(name, place, slot, typ) for place, (slot, typ) in parts if not counters_in(typ))


def _parts(slot: str, typ: Type) -> list[tuple[str, Type]]:
    if isinstance(typ, RecordType):
        return [part for name, field in typ.fields for part in _parts(slot_name(slot, name), field)]
    if isinstance(typ, MapType):
        return _parts(slot, typ.element_type) * len(typ.keys)
    if isinstance(typ, OptionalType):
        parts = _parts(slot, typ.element_type)
        return parts if typ.is_scalar else [(slot, BoolType()), *parts]
    return [(slot, typ)] * typ.width
