"""Tests the default stall on the states that a search has reached.

``patience.py`` chooses that stall before any search, so it misses a count that runs only in a special state. Here each
process runs alone from each *situation* that it can be in: the values that its steps read, without times and messages.
If the model counts in a number, all processes also run together, while a link stalls or one of them is paused.
Of many situations, enough are taken to cover each pair of values.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial
from itertools import combinations_with_replacement
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.checking.asking.follow_up import FEW_STATES_FOR_STALLS
from conclave.checking.knowledge.owners import holds_nodes
from conclave.checking.timing.memories import memories
from conclave.checking.timing.own_steps import (
    counts_of,
    entry_type,
    may_have_backlog,
    own_steps,
    read_in_silence,
    request_numbers,
)
from conclave.checking.timing.patience import Starts, patience_in
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.handover import level_blocks
from conclave.language.data.sizes import size_overrides
from conclave.language.data.types import CounterType, OptionalType, SetType, Type
from conclave.language.model import Model, State
from conclave.language.timeouts.clock import PATIENCE, SLOW_LINKS_LEFT
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers
from conclave.semantics.interpreter.parties import parties
from conclave.semantics.native.layout import BitField, StateLayout
from conclave.semantics.results.verdict import StallTest
from conclave.semantics.transitions.system import TransitionSystem

_MAX_EXAMPLES = 100
"""Each takes some milliseconds. Three Raft nodes have thousands."""

_TERM_SPREAD = 4
"""Counters that stay so close are left to the test for stopped time."""

Words = NDArray[np.uint64]


class ReachedStates(NamedTuple):
    """The packed states of a search, from an initial one on. ``translate`` makes a state of the user's model."""

    system: TransitionSystem
    layout: StateLayout
    total: int
    blocks: Callable[[], Iterator[Words]]
    translate: Callable[[State], State] = tuple

    @staticmethod
    def of(exploration: Exploration) -> "ReachedStates":
        return ReachedStates(
            exploration.system, exploration.native.layout, exploration.search.states, partial(_blocks, exploration)
        )

    def columns(self, states: Words, cells: Sequence[int]) -> Words:
        """Return a row for each state, with the values of ``cells``. A queue has several."""
        values = [values_of(states, field) for cell in cells for field in self.layout.places[cell].fields]
        return np.array(values, np.uint64).reshape(len(values), len(states)).T


def examine_stall(model: Model, reached: ReachedStates) -> StallTest:
    system = reached.system
    timing = timing_of(system.model)
    transient = {*timing.variables, *model.networks, *(lease.variable for lease in bound_timers(model))}
    transient |= request_numbers(system)
    lasting = {cell for cell in system.variable_cells if system.cells[cell].variable not in transient}
    stalls = {cell for links in timing.links.values() for cell in system.places[links.stall][1]}
    written = lasting.intersection(cell for step in own_steps(system) for cell in step.updates)
    memory = {cell for cell in written if not holds_nodes(model, system.cells[cell].variable)}
    bits = sum(mask.bit_count() for mask in reached.layout.masks(memory))
    are_separate = all(len(memory.intersection(step.updates)) <= 1 for step in own_steps(system))
    has_backlog = may_have_backlog(system)
    if bits <= len(memory) <= len(parties(model)) and are_separate and not has_backlog:
        return StallTest()  # names of nodes and one flag for each cannot count

    budget = {cell for cell in system.variable_cells if system.cells[cell].variable == SLOW_LINKS_LEFT}
    faults = lasting - written | budget
    counts = counts_of(system) - transient
    reads = {process: read & lasting for process, read in read_in_silence(system).items()}
    if counts or reached.total <= FEW_STATES_FOR_STALLS:
        whole = View(reached, lasting | budget, stalls.intersection(system.variable_cells))
    else:  # the other cells would only cost time
        whole = View(reached, faults.union(*reads.values(), written & _possible_counts(system)))
    states = whole.distinct(np.concatenate([*map(whole.distinct, reached.blocks())]))

    alone = {process: View(reached, read).examples(states) for process, read in reads.items()}
    together = whole.examples(states) if counts else []
    missing = patience_in(model, Starts(alone, together, counts)) - size_overrides(model).get(PATIENCE, 0)

    extremes = _count_extremes(reached, states, written, faults)
    places = reached.layout.places
    fields = (field for cell in lasting if system.cells[cell].variable in counts for field in places[cell].fields)
    # More values than a count of votes has. It may take all without a fault, but in a phase in which it is harmless.
    if any(int(np.ptp(values_of(states, field))) > len(parties(model)) for field in fields):
        extremes += len(states)
    return StallTest(max(missing, 0), len(states), extremes, has_backlog)


def _count_extremes(reached: ReachedStates, states: Words, written: set[int], faults: set[int]) -> int:
    """Count the contents that memories have only after faults, once for each combination of faults."""
    layout = reached.layout
    mask = np.array(layout.masks(faults), np.uint64)
    initial = next(reached.blocks())[0]
    is_faultless = (states & mask == initial & mask).all(axis=1)
    suffered = _number_rows(states & mask)
    count = 0
    for alike in memories(layout.system, written & _possible_counts(layout.system)).values():
        contents = _number_rows(np.concatenate([reached.columns(states, memory) for memory in alike]))
        is_extreme = ~np.isin(contents, contents[np.tile(is_faultless, len(alike))])
        count += len(np.unique(np.c_[contents, np.tile(suffered, len(alike))][is_extreme], axis=0))
    return count


def _number_rows(rows: Words) -> NDArray[np.intp]:
    return np.unique(rows, axis=0, return_inverse=True)[1].ravel()


def _possible_counts(system: TransitionSystem) -> set[int]:
    """Return the cells that may count far. Nodes and terms are left out."""
    possible = set[int]()
    for name, (_, cells) in system.places.items():
        held = _held_type(system.model, name)
        is_term = isinstance(held, CounterType) and held.spread <= _TERM_SPREAD
        if not is_term and not holds_nodes(system.model, name):
            possible.update(cells)
    return possible


def _held_type(model: Model, variable: str) -> Type:
    typ = entry_type(model, variable)
    return typ.element_type if isinstance(typ, OptionalType | SetType) else typ


def _blocks(exploration: Exploration) -> Iterator[Words]:
    search = exploration.sample_search
    if search is None:
        raise MemoryError("the states do not fit")
    for level in range(search.depth + 1):
        check_deadlines()
        yield from level_blocks(search, level)


class View:
    """Tells packed states apart by the values of ``cells``, and by whether ``flags`` are 0."""

    def __init__(self, reached: ReachedStates, cells: Collection[int], flags: Collection[int] = ()) -> None:
        self._layout = reached.layout
        self._translate = reached.translate
        self._mask = np.array(self._layout.masks(cells), np.uint64)
        self._fields = [field for cell in sorted(cells) for field in self._layout.places[cell].fields]
        self._flags = [field for cell in sorted(flags) for field in self._layout.places[cell].fields]

    def distinct(self, states: Words) -> Words:
        keys = [states[:, word] & mask for word, mask in enumerate(self._mask) if mask]
        keys += [values_of(states, flag) > 0 for flag in self._flags]
        if not keys:
            return states[:1].copy()
        order = np.lexsort(keys)
        is_new = np.any([np.diff(key[order]) for key in keys], axis=0)
        return states[order[np.r_[True, is_new]]]

    def examples(self, states: Words) -> list[State]:
        states = self.distinct(states)
        if len(states) > _MAX_EXAMPLES:
            columns = [values_of(states, field) for field in self._fields]
            columns += [np.sign(values_of(states, flag)) for flag in self._flags]
            states = states[_covering_pairs(columns)]
        return [self._translate(self._layout.system.decode(self._layout.unpack(state))) for state in states]


def values_of(states: Words, field: BitField) -> Words:
    return states[:, field.word] >> np.uint64(field.shift) & np.uint64(field.mask)


def _covering_pairs(columns: list[Words]) -> list[int]:
    """Return few rows in which any two columns have all the pairs of values that they have anywhere."""
    numbered = [np.unique(column, return_inverse=True)[1] for column in columns]
    rows: list[int] = []
    for first, second in combinations_with_replacement(numbered, 2):
        check_deadlines()
        pairs = first * (second.max() + 1) + second
        (uncovered,) = np.nonzero(~np.isin(pairs, pairs[rows]))
        rows += uncovered[np.unique(pairs[uncovered], return_index=True)[1]].tolist()
    return rows
