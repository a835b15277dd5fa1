"""Measures what a search has reached, apart from its counters, times and messages.

A wider bound always adds states. It adds behavior only if their variety grows, as when a node counts its attempts.
"""

from collections.abc import Iterator
from itertools import chain, product
from math import prod
from typing import NamedTuple

import numpy as np

from conclave.checking.knowledge.owners import holds_nodes
from conclave.checking.timing.own_steps import entry_type
from conclave.checking.timing.situations import ReachedStates, View, Words, values_of
from conclave.language.data.counters import counters_in
from conclave.language.data.lifted_bounds import ceilings_of, slot_name
from conclave.language.data.types import BoolType, CounterType, IntType, MapType, OptionalType, RecordType, Type
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.election import has_leaders
from conclave.language.model import Model
from conclave.language.timeouts.budget import EARLY_TIMEOUTS_LEFT
from conclave.language.timeouts.clock import SLOW_LINKS_LEFT
from conclave.language.timeouts.timing import timing_of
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
_UNMET_THRESHOLD = "an unmet threshold"
_PHASE = "a role with a flag"
_LAST_PHASE = "a phase of the highest term alone"


class StoredLeaf(NamedTuple):
    """A part of each entry of a variable. ``slot`` is the name of its field, or else that of the variable."""

    variable: str
    place: int
    slot: str
    type: Type


def is_worth_widening(model: Model, found: Run) -> bool:
    """Twice the bound has many times the states, so a large search needs a reason. ``model`` is its wider copy."""
    if cost_of(found) <= FEW_STATES or timing_of(model).leader_within is not None:
        return True
    seen = {name for name, _ in variety_in(found)}
    if not seen or seen & {_UNMET_THRESHOLD, _LAST_PHASE}:
        return True
    leaves = [*leaves_of(model)]
    if len(leaves) > 2 or any(model.variables[leaf.variable].width > len(parties(model)) for leaf in leaves):
        return True
    has_number = any(isinstance(leaf.type, IntType) for leaf in leaves)
    return has_number or prod(leaf.type.size for leaf in leaves) > _ROLE_AND_FLAG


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
    ceilings = ceilings_of(model)
    cells = {leaf: _cells_of(system, leaf) for leaf in leaves_of(model) if (leaf.variable, leaf.place) not in ceilings}
    faults = _cells_by_variable(system, [name for name in model.variables if _is_given(model, name)])
    roles = _cells_by_variable(system, _leadership(system))
    own_names = [name for name in model.declared_variables if _is_own(model, name)]
    numbers = [name for name in own_names if isinstance(entry_type(model, name), CounterType | IntType)]
    terms = [*chain(*_cells_by_variable(system, numbers))]
    view = View(reached, [*chain(*cells.values(), *faults, *roles, terms)])
    states = view.distinct(np.concatenate([*map(view.distinct, reached.blocks())]))

    def rows(own: list[int]) -> Words:
        values = [values_of(states, field) for cell in own for field in reached.layout.places[cell].fields]
        return np.array(values, np.uint64).reshape(len(values), len(states))

    seen = set[tuple[str, tuple[int, ...]]]()
    for leaf, own in cells.items():
        # A count may take all its values harmlessly, without a fault or in a leader. Which node, symmetry decides.
        context = [*faults, *roles] if isinstance(leaf.type, IntType) else faults
        affected = [np.count_nonzero(rows(group), axis=0) for group in context]
        is_flag = isinstance(leaf.type, BoolType)  # flags count by how many are set
        for row in [rows(own).sum(axis=0)] if is_flag else rows(own):
            combinations = np.unique(np.array([row, *affected], np.int64), axis=1)
            seen |= {(leaf.variable, (leaf.place, *one)) for one in combinations.T.tolist()}
    seen |= {(_UNMET_THRESHOLD, (gap,)) for gap in system.unmet_thresholds}  # these are new while they shrink
    small = [rows(own) for leaf, own in cells.items() if own and not isinstance(leaf.type, IntType)]
    if len(small) in (1, 2):
        seen.update(_phases(small, rows(terms).max(axis=0, initial=0)))
    return frozenset(seen)


def _phases(role_and_flag: list[Words], highest_term: Words) -> Iterator[tuple[str, tuple[int, ...]]]:
    """The states below the highest term stand for a narrower search, which costs nothing."""
    first = role_and_flag[0]
    second = role_and_flag[-1]
    of_nodes = zip(first, second, strict=True) if len(first) == len(second) else product(first, second)
    is_below = highest_term < highest_term.max()
    phases = set[tuple[int, ...]]()
    earlier = set[tuple[int, ...]]()
    for pair in map(np.array, of_nodes):
        phases.update(map(tuple, np.unique(pair, axis=1).T.tolist()))
        earlier.update(map(tuple, np.unique(pair[:, is_below], axis=1).T.tolist()))
    yield from ((_PHASE, phase) for phase in phases)
    if phases != earlier:
        yield _LAST_PHASE, ()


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
    """Yield what the algorithm stores, other than counters and names of nodes."""
    for name in model.declared_variables:
        if _is_own(model, name):
            parts = enumerate(_parts(name, entry_type(model, name)))
            yield from (StoredLeaf(name, place, slot, typ) for place, (slot, typ) in parts if not counters_in(typ))


def _is_own(model: Model, variable: str) -> bool:
    is_stored = variable in model.variables and variable not in model.networks
    return is_stored and not _is_given(model, variable) and not holds_nodes(model, variable)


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
