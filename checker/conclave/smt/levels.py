"""Reachable states listed by the fewest steps that lead to them: all of one level before any of the next.

A state is packed into a few words and found again by a hash of them; where two different states have the same hash, the
list is given up, so that it never leaves a state out. Steps and properties are evaluated without Z3, and apart from the
explorer.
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
"""So many initial states may be listed."""
AT_ONCE = 16_384
"""States whose successors are found in one go."""

Numbers = NDArray[np.int64]


Words = NDArray[np.uint64]
"""(states, words)."""

ODD = np.uint64(0x9E3779B97F4A7C15)
"""What hashes are multiplied by: 2^64 divided by the golden ratio (D. Knuth, *Sorting and Searching*, 6.4)."""


def can_be_listed(goal: Goal) -> bool:
    """Whether the initial states are few enough to be listed."""
    return count_initial(goal.encoding.system.model) <= MOST_INITIAL


class Levels:
    """The states of up to so many steps, at most ``most`` of them, and no more than the memory limit has room for.

    clean: up to how many steps nothing is wrong; -1 before the initial states have been judged. is_full: the level
        after that one does not fit in.
    """

    def __init__(self, goal: Goal, limits: Limits, most: int) -> None:
        self.clean = -1
        self.is_full = False
        self._goal = goal
        self._limits = limits
        self.batches = Batches(goal.encoding.system)
        self._packed = Packed(self.batches)
        room = most if limits.memory is None else (limits.memory << 20) // (24 * self._packed.words + 100)
        self._most = min(most, room)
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
        """All states that are listed."""
        return self._packed.unpack(self._words)

    @property
    def is_complete(self) -> bool:
        """Whether all reachable states are listed: the last level is empty."""
        return self._start == len(self._words)

    def advance(self) -> Mistake | None:
        """What is wrong in a state of the last level; where nothing is, list the next one, if it fits in.

        Raises ``GaveUp``.
        """
        found: list[tuple[Words, Numbers, Numbers]] = []
        together = len(self)
        flawed: dict[str, int] = {}
        for at in range(self._start, len(self._words), AT_ONCE):
            self._limits.check_time()
            rows = self._packed.unpack(self._words[at : at + AT_ONCE])
            steps = self._goal.steps(self.batches, rows)
            for what, column in self._goal.judged(self.batches, rows, steps).items():
                if column.any():
                    flawed.setdefault(what, at + int(column.argmax()))
            if not flawed and not self.is_full:
                found.append(self._successors(rows, [guard & ~fault for guard, fault in steps], at))
                together += len(found[-1][0])
                self.is_full = together > self._most
        if flawed:
            return self._mistake(flawed)
        self.clean += 1
        if not self.is_full:
            self._start = len(self._words)
            self._append(found)
        return None

    def _successors(self, rows: Rows, able: list[NDArray[np.bool_]], first: int) -> tuple[Words, Numbers, Numbers]:
        """New states after a step out of these, each once, with the number of the state before, and of the instance."""
        words = [self._words[:0]]
        parents, taken = [np.zeros(0, np.int64)], [np.zeros(0, np.int64)]
        for k, instance in enumerate(self._goal.encoding.system.instances):
            places = np.nonzero(able[k])[0]
            if len(places):
                words.append(self._packed.pack(self.batches.after(instance, rows[places])))
                parents.append(first + places)
                taken.append(np.full(len(places), k))
        made = np.concatenate(words)
        new = self._first_of_each(made)
        new = new[~self._is_listed(made[new])]
        return made[new], np.concatenate(parents)[new], np.concatenate(taken)[new]

    def _append(self, found: list[tuple[Words, Numbers, Numbers]]) -> None:
        if not found:
            return
        words, parents, taken = (np.concatenate(parts) for parts in zip(*found, strict=True))
        new = self._first_of_each(words)
        self._words = np.concatenate([self._words, words[new]])
        self._parents = np.concatenate([self._parents, parents[new]])
        self._taken = np.concatenate([self._taken, taken[new]])
        self._index()

    # Which states are listed.

    def _index(self) -> None:
        hashes = self._packed.hashes(self._words)
        self._order = np.argsort(hashes, kind="stable")
        self._hashes = hashes[self._order]

    def _is_listed(self, words: Words) -> NDArray[np.bool_]:
        hashes = self._packed.hashes(words)
        places = np.minimum(np.searchsorted(self._hashes, hashes), len(self._hashes) - 1)
        same: NDArray[np.bool_] = self._hashes[places] == hashes
        _demand_equal(words[same], self._words[self._order[places[same]]])
        return same

    def _first_of_each(self, words: Words) -> Numbers:
        """The places where each of the states stands first, in order."""
        _, first, number = np.unique(self._packed.hashes(words), return_index=True, return_inverse=True)
        _demand_equal(words, words[first[number]])
        return np.sort(first)

    # What is wrong.

    def _mistake(self, flawed: dict[str, int]) -> Mistake:
        states, instances = [], []
        what = next(one for one in SAID if one in flawed)
        state = flawed[what]
        while state >= 0:
            states.append(state)
            instances.append(int(self._taken[state]))
            state = int(self._parents[state])
        rows = self._packed.unpack(self._words[states[::-1]])
        run = instances[-2::-1]
        if what == "fault":
            faults = [fault.any() for _, fault in self._goal.steps(self.batches, rows[-1:])]
            run.append(int(np.argmax(faults)))
        return Mistake(what, tuple(self.batches.cells(row) for row in rows), tuple(run))


def _demand_equal(words: Words, others: Words) -> None:
    """Raise ``GaveUp`` unless states with the same hash are the same: what is listed would not be complete."""
    if not np.array_equal(words, others):
        raise GaveUp("two different states have the same hash")


# States packed into as few words as they need, so that many can be stored and compared.


class Packed:
    """Each column of a batch as a bit field of a word."""

    def __init__(self, batches: Batches) -> None:
        self._fields: list[tuple[int, int, int, int]] = []  # word, shift, least value, mask
        self.words, at = 1, 0
        for low, high in _bounds(batches):
            width = (high - low).bit_length()
            if at + width > 64:
                self.words, at = self.words + 1, 0
            self._fields.append((self.words - 1, at, low, (1 << width) - 1))
            at += width

    def pack(self, rows: Rows) -> Words:
        """The words of each state."""
        words = np.zeros((len(rows), self.words), np.uint64)
        for column, (word, shift, low, mask) in enumerate(self._fields):
            if mask:
                words[:, word] |= (rows[:, column] - low).astype(np.uint64) << np.uint64(shift)
        return words

    def unpack(self, words: Words) -> Rows:
        """The rows of each state: what was packed."""
        rows = np.empty((len(words), len(self._fields)), np.int64)
        for column, (word, shift, low, mask) in enumerate(self._fields):
            rows[:, column] = ((words[:, word] >> np.uint64(shift)) & np.uint64(mask)).astype(np.int64) + low
        return rows

    def hashes(self, words: Words) -> NDArray[np.uint64]:
        """A number for each state, which different states hardly ever have in common."""
        mixed = np.zeros(len(words), np.uint64)
        for word in range(self.words):
            mixed = (mixed ^ words[:, word]) * ODD
            mixed ^= mixed >> np.uint64(32)
        return mixed


def _bounds(batches: Batches) -> Iterator[tuple[int, int]]:
    """The least and the greatest value of each column."""
    for number in batches.columns:
        leaf = batches.system.cells[number].leaf
        if isinstance(leaf, FifoLeaf):
            yield 0, leaf.capacity
            yield from [(0, (1 << leaf.bits) - 1)] * leaf.capacity
        else:
            yield leaf.low, leaf.high
