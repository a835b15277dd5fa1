"""Breadth-first enumeration of reachable states with NumPy, independent of both Z3 and the explorer.

States are packed into machine words and looked up by hash. A hash collision aborts the enumeration, so no state is ever
missed.
"""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import GaveUp
from conclave.compiler.system import count_initial
from conclave.language.types import FifoLeaf
from conclave.smt.batch import Batches, Rows
from conclave.smt.goal import SAID, Goal, Mistake
from conclave.smt.limits import Limits

MOST_INITIAL = 5000
AT_ONCE = 16_384

Numbers = NDArray[np.int64]


Words = NDArray[np.uint64]
"""Packed states, of shape (states, words)."""

ODD = np.uint64(0x9E3779B97F4A7C15)
"""2^64 divided by the golden ratio (D. Knuth, *Sorting and Searching*, 6.4)."""


def can_be_listed(goal: Goal) -> bool:
    return count_initial(goal.encoding.system.model) <= MOST_INITIAL


class Levels:
    """Enumerates up to ``max_states`` states level by level, within the memory limit.

    safe_depth: the depth up to which no state fails; -1 before the initial states are checked.
    is_full: whether the next level exceeds the limits.
    """

    def __init__(self, goal: Goal, limits: Limits, max_states: int) -> None:
        self.clean = -1
        self.is_full = False
        self._goal = goal
        self._limits = limits
        self.batches = Batches(goal.encoding.system)
        self._packed = Packed(self.batches)
        capacity = max_states if limits.memory is None else (limits.memory << 20) // (24 * self._packed.words + 100)
        self._most = min(max_states, capacity)
        self._words = self._packed.pack(self.batches.rows(goal.encoding.system.initial_states()))
        self._words = self._words[self._first_of_each(self._words)]
        self._parents: Numbers = np.full(len(self._words), -1)
        self._taken: Numbers = np.full(len(self._words), -1)
        self._start = 0
        self._index()

    def __len__(self) -> int:
        return len(self._words)

    @property
    def rows(self) -> Rows:
        """All states found so far."""
        return self._packed.unpack(self._words)

    @property
    def is_complete(self) -> bool:
        """Whether all reachable states have been found."""
        return self._start == len(self._words)

    def advance(self) -> Mistake | None:
        """Return a run to a failing state of the last level, or else add the next level. May raise ``GaveUp``."""
        chunks: list[tuple[Words, Numbers, Numbers]] = []
        total = len(self)
        failing: dict[str, int] = {}
        for start in range(self._start, len(self._words), AT_ONCE):
            self._limits.check_time()
            rows = self._packed.unpack(self._words[start : start + AT_ONCE])
            steps = self._goal.steps(self.batches, rows)
            for kind, mask in self._goal.judged(self.batches, rows, steps).items():
                if mask.any():
                    failing.setdefault(kind, start + int(mask.argmax()))
            if not failing and not self.is_full:
                chunks.append(self._successors(rows, [guard & ~error for guard, error in steps], start))
                total += len(chunks[-1][0])
                self.is_full = total > self._most
        if failing:
            return self._mistake(failing)
        self.clean += 1
        if not self.is_full:
            self._start = len(self._words)
            self._append(chunks)
        return None

    def _successors(self, rows: Rows, enabled: list[NDArray[np.bool_]], first: int) -> tuple[Words, Numbers, Numbers]:
        """Return the distinct new successors of ``rows``, each with its parent and the instance taken."""
        words = [self._words[:0]]
        parents, taken = [np.zeros(0, np.int64)], [np.zeros(0, np.int64)]
        for k, instance in enumerate(self._goal.encoding.system.instances):
            sources = np.nonzero(enabled[k])[0]
            if len(sources):
                words.append(self._packed.pack(self.batches.after(instance, rows[sources])))
                parents.append(first + sources)
                taken.append(np.full(len(sources), k))
        packed = np.concatenate(words)
        new = self._first_of_each(packed)
        new = new[~self._is_listed(packed[new])]
        return packed[new], np.concatenate(parents)[new], np.concatenate(taken)[new]

    def _append(self, chunks: list[tuple[Words, Numbers, Numbers]]) -> None:
        if not chunks:
            return
        words, parents, taken = (np.concatenate(parts) for parts in zip(*chunks, strict=True))
        new = self._first_of_each(words)
        self._words = np.concatenate([self._words, words[new]])
        self._parents = np.concatenate([self._parents, parents[new]])
        self._taken = np.concatenate([self._taken, taken[new]])
        self._index()

    def _index(self) -> None:
        hashes = self._packed.hashes(self._words)
        self._order = np.argsort(hashes, kind="stable")
        self._hashes = hashes[self._order]

    def _is_listed(self, words: Words) -> NDArray[np.bool_]:
        hashes = self._packed.hashes(words)
        slots = np.minimum(np.searchsorted(self._hashes, hashes), len(self._hashes) - 1)
        is_known: NDArray[np.bool_] = self._hashes[slots] == hashes
        _demand_equal(words[is_known], self._words[self._order[slots[is_known]]])
        return is_known

    def _first_of_each(self, words: Words) -> Numbers:
        _, first, number = np.unique(self._packed.hashes(words), return_index=True, return_inverse=True)
        _demand_equal(words, words[first[number]])
        return np.sort(first)

    def _mistake(self, failing: dict[str, int]) -> Mistake:
        states, instances = [], []
        kind = next(name for name in SAID if name in failing)
        state = failing[kind]
        while state >= 0:
            states.append(state)
            instances.append(int(self._taken[state]))
            state = int(self._parents[state])
        rows = self._packed.unpack(self._words[states[::-1]])
        run = instances[-2::-1]
        if kind == "fault":
            errors = [error.any() for _, error in self._goal.steps(self.batches, rows[-1:])]
            run.append(int(np.argmax(errors)))
        return Mistake(kind, tuple(self.batches.cells(row) for row in rows), tuple(run))


def _demand_equal(words: Words, stored: Words) -> None:
    if not np.array_equal(words, stored):
        raise GaveUp("two different states have the same hash")


class Packed:
    """Packs each column of a batch into a bit field of a machine word."""

    def __init__(self, batches: Batches) -> None:
        self._fields: list[tuple[int, int, int, int]] = []  # word, shift, least value, mask
        self.words, shift = 1, 0
        for low, high in _bounds(batches):
            width = (high - low).bit_length()
            if shift + width > 64:
                self.words, shift = self.words + 1, 0
            self._fields.append((self.words - 1, shift, low, (1 << width) - 1))
            shift += width

    def pack(self, rows: Rows) -> Words:
        words = np.zeros((len(rows), self.words), np.uint64)
        for column, (word, shift, low, mask) in enumerate(self._fields):
            if mask:
                words[:, word] |= (rows[:, column] - low).astype(np.uint64) << np.uint64(shift)
        return words

    def unpack(self, words: Words) -> Rows:
        rows = np.empty((len(words), len(self._fields)), np.int64)
        for column, (word, shift, low, mask) in enumerate(self._fields):
            rows[:, column] = ((words[:, word] >> np.uint64(shift)) & np.uint64(mask)).astype(np.int64) + low
        return rows

    def hashes(self, words: Words) -> NDArray[np.uint64]:
        mixed = np.zeros(len(words), np.uint64)
        for word in range(self.words):
            mixed = (mixed ^ words[:, word]) * ODD
            mixed ^= mixed >> np.uint64(32)
        return mixed


def _bounds(batches: Batches) -> Iterator[tuple[int, int]]:
    """Yield the minimum and maximum of each column."""
    for number in batches.columns:
        leaf = batches.system.cells[number].leaf
        if isinstance(leaf, FifoLeaf):
            yield 0, leaf.capacity
            yield from [(0, (1 << leaf.bits) - 1)] * leaf.capacity
        else:
            yield leaf.low, leaf.high
