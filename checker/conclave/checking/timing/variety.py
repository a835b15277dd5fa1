"""Measures what a search has reached, apart from its counters, times and messages.

A wider bound always adds states. It adds behavior only if their variety grows, as when a node counts its attempts.
"""

from collections.abc import Iterable, Iterator
from itertools import chain
from math import prod
from typing import NamedTuple

import numpy as np

from conclave.checking.asking.follow_up import FEW_SITUATIONS
from conclave.checking.knowledge.owners import holds_nodes
from conclave.checking.lifted.number_flow import bounded_slots
from conclave.checking.timing.memories import memories
from conclave.checking.timing.own_steps import entry_type
from conclave.checking.timing.situations import ReachedStates, View, Words
from conclave.language.data.counters import counters_in
from conclave.language.data.lifted_bounds import slot_name
from conclave.language.data.types import BoolType, CounterType, IntType, MapType, OptionalType, RecordType, Type
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.election import has_leaders
from conclave.language.model import Model
from conclave.language.timeouts.budget import EARLY_TIMEOUTS_LEFT
from conclave.language.timeouts.clock import SLOW_LINKS_LEFT
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers
from conclave.semantics.interpreter.parties import parties
from conclave.semantics.results.verdict import Run, Variety
from conclave.semantics.transitions.expr import cells_in
from conclave.semantics.transitions.system import TransitionSystem
from conclave.specs.election import elected

FEW_STATES = 20_000
"""Searching so many again takes less time than compiling the model."""
_STATES_PER_ZONE = 20
"""A zone takes about as long as so many states."""
_GROWTH = 4
"""A wider search may have so many times the states of the user's question."""
_ROLE_AND_FLAG = 8
"""A node that can store more values may count with them."""


class StoredLeaf(NamedTuple):
    """A part of each entry of a variable. ``slot`` is the name of its field, or else that of the variable."""

    variable: str
    place: int
    slot: str
    type: Type


def is_worth_widening(model: Model, found: Run) -> bool:
    """Twice the bound has many times the states, so a large search needs a reason. ``model`` is its wider copy."""
    if is_small(found) or timing_of(model).leader_within is not None:
        return True
    variety = variety_in(found)
    if not variety.contents or variety.has_far_threshold or variety.has_last_phase:
        return True
    leaves = [*leaves_of(model)]
    if len(leaves) > 2 or any(model.variables[leaf.variable].width > len(parties(model)) for leaf in leaves):
        return True
    has_number = any(isinstance(leaf.type, IntType) for leaf in leaves)
    return has_number or prod(leaf.type.size for leaf in leaves) > _ROLE_AND_FLAG


def is_small(found: Run) -> bool:
    return cost_of(found) <= FEW_STATES or 0 < variety_in(found).situations <= FEW_SITUATIONS


def has_grown(earlier: Run, found: Run) -> bool:
    return not variety_in(found).contents <= variety_in(earlier).contents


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
    model = system.model
    cells = {leaf: _cells_of(system, leaf) for leaf in _free_leaves(model)}
    faults = _cells_by_variable(system, [name for name in model.variables if _is_given(model, name)])
    roles = _cells_by_variable(system, _leadership(system))
    own_names = [name for name in model.declared_variables if _is_own(model, name)]
    numbers = [name for name in own_names if isinstance(entry_type(model, name), CounterType | IntType)]
    terms = [*chain(*_cells_by_variable(system, numbers))]
    nodes = _cells_by_variable(system, [name for name in model.variables if holds_nodes(model, name)])
    view = View(reached, [*chain(*cells.values(), *faults, *roles, *nodes, terms)])
    states = view.distinct(np.concatenate([*map(view.distinct, reached.blocks())]))

    # A count may take all its values harmlessly, without a fault or in a leader. Which node, symmetry decides.
    context = [*faults, *roles] if any(isinstance(leaf.type, IntType) for leaf in cells) else faults
    affected = [np.count_nonzero(reached.columns(states, group), axis=1).astype(np.uint64) for group in context]
    highest_term = reached.columns(states, terms).max(axis=1, initial=0)
    is_below = highest_term < highest_term.max()  # these states stand for a narrower search, which costs nothing

    contents = set[tuple[tuple[str, ...], tuple[int, ...]]]()
    has_last_phase = False
    for names, alike in memories(system, {*chain(*cells.values())}).items():
        tables = [reached.columns(states, memory) for memory in alike]
        contents |= {(names, row) for row in _distinct(np.column_stack([table, *affected]) for table in tables)}
        has_last_phase |= _distinct(tables) != _distinct(table[is_below] for table in tables)
    return Variety(frozenset(contents), system.terms.has_far_threshold(), len(states), has_last_phase)


def _distinct(tables: Iterable[Words]) -> set[tuple[int, ...]]:
    return {tuple(row) for table in tables for row in np.unique(table, axis=0).tolist()}


def _leadership(system: TransitionSystem) -> list[str]:
    """Return the variables that tell whether a node leads."""
    model = system.model
    cells = cells_in([system.compile_predicate("elected", elected).value]) if has_leaders(model) else ()
    names = {system.cells[cell].variable for cell in cells}
    return sorted(name for name in names if not counters_in(model.variables[name]))


def _cells_by_variable(system: TransitionSystem, names: list[str]) -> list[list[int]]:
    return [[cell for cell in system.places[name][1] if cell not in system.constants] for name in names]


def _cells_of(system: TransitionSystem, leaf: StoredLeaf) -> list[int]:
    _, cells = system.places[leaf.variable]
    width = entry_type(system.model, leaf.variable).width
    return [cell for cell in cells[leaf.place :: width] if cell not in system.constants]


def leaves_of(model: Model) -> Iterator[StoredLeaf]:
    """Yield what the algorithm stores, other than counters, timers and names of nodes."""
    for name in model.declared_variables:
        if _is_own(model, name):
            parts = enumerate(_parts(name, entry_type(model, name)))
            yield from (StoredLeaf(name, place, slot, typ) for place, (slot, typ) in parts if not counters_in(typ))


def stores_number(model: Model) -> bool:
    return any(isinstance(leaf.type, IntType) for leaf in _free_leaves(model))


def _free_leaves(model: Model) -> list[StoredLeaf]:
    """The numbers that ``within`` bounds take new values with each wider bound."""
    slots = bounded_slots(model)
    return [leaf for leaf in leaves_of(model) if leaf.slot not in slots]


def _is_own(model: Model, variable: str) -> bool:
    is_stored = variable in model.variables and variable not in model.networks
    is_timer = any(timer.variable == variable for timer in bound_timers(model))
    return is_stored and not is_timer and not _is_given(model, variable) and not holds_nodes(model, variable)


def _is_given(model: Model, variable: str) -> bool:
    """Return whether a variable belongs to the faults."""
    if variable in (EARLY_TIMEOUTS_LEFT, SLOW_LINKS_LEFT):
        return True
    declared = model.declared_variables.get(variable)
    return declared is not None and declared.position is not None and is_environment_file(declared.position.file)


def _parts(slot: str, typ: Type) -> list[tuple[str, Type]]:
    if isinstance(typ, RecordType):
        return [part for name, field in typ.fields for part in _parts(slot_name(slot, name), field)]
    if isinstance(typ, MapType):
        return _parts(slot, typ.element_type) * len(typ.keys)
    if isinstance(typ, OptionalType):
        parts = _parts(slot, typ.element_type)
        return parts if typ.is_scalar else [(slot, BoolType()), *parts]
    return [(slot, typ)] * typ.width
