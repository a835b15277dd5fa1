"""Tests the default stall on the states that a search has reached.

``patience.py`` chooses that stall before any search, so it misses a count that runs only in a special state. Here each
process runs alone from each *situation* that it can be in: the values that its steps read, without times and messages.
If the model counts in a number, all processes also run together, while a link stalls or one of them is paused.
Of many situations, enough are taken to cover each pair of values.
"""

from collections.abc import Collection, Iterator
from itertools import combinations_with_replacement

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.checking.timing.own_steps import counts_of, read_in_silence
from conclave.checking.timing.patience import Starts, patience_in
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.handover import level_blocks
from conclave.language.data.sizes import size_overrides
from conclave.language.model import State
from conclave.language.timeouts.clock import PATIENCE
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers
from conclave.semantics.native.layout import BitField

_FEW_SITUATIONS = 100
"""Each takes some milliseconds. Three Raft nodes have thousands."""

Words = NDArray[np.uint64]


def needed_stall(exploration: Exploration) -> int:
    """Return the ``longest_stall`` that outlasts each count, or 0 if the default does."""
    model = exploration.model
    system = exploration.system
    timing = timing_of(model)
    transient = {*timing.variables, *model.networks, *(lease.variable for lease in bound_timers(model))}
    lasting = {cell for cell in system.variable_cells if system.cells[cell].variable not in transient}
    stalls = {cell for links in timing.links.values() for cell in system.places[links.stall][1]}
    whole = _View(exploration, lasting, stalls.intersection(system.variable_cells))
    states = whole.distinct(np.concatenate([*map(whole.distinct, _blocks(exploration))]))

    views = {process: _View(exploration, read & lasting) for process, read in read_in_silence(system).items()}
    alone = {process: view.examples(states) for process, view in views.items()}
    counts = counts_of(system) - transient
    together = whole.examples(states) if counts else []
    missing = patience_in(model, Starts(alone, together, counts)) - size_overrides(model).get(PATIENCE, 0)
    return timing.longest_stall * timing.resolution + missing if missing > 0 else 0


def _blocks(exploration: Exploration) -> Iterator[Words]:
    search = exploration.sample_search
    if search is None:
        raise MemoryError("the states do not fit")
    for level in range(search.depth + 1):
        check_deadlines()
        yield from level_blocks(search, level)


class _View:
    """Tells packed states apart by the values of ``cells``, and by whether ``flags`` are 0."""

    def __init__(self, exploration: Exploration, cells: Collection[int], flags: Collection[int] = ()) -> None:
        self._layout = exploration.native.layout
        self._mask = np.array(self._layout.masks(cells), np.uint64)
        self._fields = [field for cell in sorted(cells) for field in self._layout.places[cell].fields]
        self._flags = [field for cell in sorted(flags) for field in self._layout.places[cell].fields]

    def distinct(self, states: Words) -> Words:
        keys = [*(states & self._mask).T[self._mask > 0], *(_values(states, flag) > 0 for flag in self._flags)]
        if not keys:
            return states[:1].copy()
        order = np.lexsort(keys)
        is_new = np.any([np.diff(key[order]) for key in keys], axis=0)
        return states[order[np.r_[True, is_new]]]

    def examples(self, states: Words) -> list[State]:
        states = self.distinct(states)
        if len(states) > _FEW_SITUATIONS:
            columns = [_values(states, field) for field in self._fields]
            columns += [np.sign(_values(states, flag)) for flag in self._flags]
            states = states[_covering_pairs(columns)]
        return [self._layout.system.decode(self._layout.unpack(state)) for state in states]


def _values(states: Words, field: BitField) -> Words:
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
