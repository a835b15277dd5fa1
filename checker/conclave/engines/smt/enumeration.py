"""Breadth-first enumeration of reachable states with NumPy, independent of both Z3 and the explorer.

States are packed into machine words and looked up by hash. A hash collision aborts the enumeration, so no state is ever
missed.
"""

from collections.abc import Iterator

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import GaveUp
from conclave.base.work import BATCH_CELL, BATCH_STEP, spend
from conclave.engines.smt.goal import FAILURE_KINDS, FailingRun, SafetyGoal
from conclave.engines.smt.limits import Limits
from conclave.language.data.types import FifoLeaf
from conclave.semantics.transitions.batch import BatchEvaluator, Rows
from conclave.semantics.transitions.system import count_initial

MAX_INITIAL_STATES = 5000
BATCH_SIZE = 16_384

Indices = NDArray[np.int64]
Words = NDArray[np.uint64]
"""Packed states, of shape (states, words)."""

HASH_MULTIPLIER = np.uint64(0x9E3779B97F4A7C15)
"""2^64 divided by the golden ratio (D. Knuth, *Sorting and Searching*, 6.4)."""


def can_enumerate(goal: SafetyGoal) -> bool:
    return count_initial(goal.encoding.system.model) <= MAX_INITIAL_STATES


class StateEnumerator:
    """Enumerates up to ``max_states`` states level by level, within the memory limit.

    safe_depth: the depth up to which no state fails; -1 before the initial states are checked.
    is_full: whether the next level exceeds the limits.
    """

    def __init__(self, goal: SafetyGoal, limits: Limits, max_states: int) -> None:
        self.safe_depth = -1
        self.is_full = False
        self._goal = goal
        self._limits = limits
        self.batches = BatchEvaluator(goal.encoding.system)
        self._packer = StatePacker(self.batches)

        self._max_states = max_states
        if limits.memory is not None:
            bytes_per_state = 24 * self._packer.words + 100
            self._max_states = min(max_states, (limits.memory << 20) // bytes_per_state)

        self._words = self._packer.pack(self.batches.rows(goal.encoding.system.initial_states()))
        self._words = self._words[self._first_occurrences(self._words)]
        self._parents: Indices = np.full(len(self._words), -1)
        self._taken: Indices = np.full(len(self._words), -1)
        self._start = 0
        self._rebuild_index()

    def __len__(self) -> int:
        return len(self._words)

    @property
    def rows(self) -> Rows:
        """All states found so far."""
        return self._packer.unpack(self._words)

    @property
    def is_complete(self) -> bool:
        """Whether all reachable states have been found."""
        return self._start == len(self._words)

    def advance(self) -> FailingRun | None:
        """Return a run to a failing state of the last level, or else add the next level. May raise ``GaveUp``."""
        chunks: list[tuple[Words, Indices, Indices]] = []
        total = len(self)
        failing: dict[str, int] = {}

        for start in range(self._start, len(self._words), BATCH_SIZE):
            self._limits.check_time()
            rows = self._packer.unpack(self._words[start : start + BATCH_SIZE])
            failures, enabled = self._goal.evaluate(self.batches, rows)
            for kind, mask in failures.items():
                if mask.any():
                    failing.setdefault(kind, start + int(mask.argmax()))
            # Even without room for successors, the rest of the level has to be checked.
            if not failing and not self.is_full:
                chunks.append(self._successors(rows, enabled, start))
                total += len(chunks[-1][0])
                self.is_full = total > self._max_states

        if failing:
            return self._failing_run(failing)
        self.safe_depth += 1
        if not self.is_full:
            self._start = len(self._words)
            self._append(chunks)
        return None

    def _successors(self, rows: Rows, enabled: list[NDArray[np.bool_]], first: int) -> tuple[Words, Indices, Indices]:
        """Return the distinct new successors of ``rows``, each with its parent and the instance taken."""
        words = [self._words[:0]]
        parents = [np.zeros(0, np.int64)]
        taken = [np.zeros(0, np.int64)]
        for k, instance in enumerate(self._goal.encoding.system.instances):
            sources = np.nonzero(enabled[k])[0]
            if len(sources):
                spend(BATCH_STEP)
                spend(BATCH_CELL, len(sources) * rows.shape[1])
                words.append(self._packer.pack(self.batches.successors(instance, rows[sources])))
                parents.append(first + sources)
                taken.append(np.full(len(sources), k))

        packed = np.concatenate(words)
        new = self._first_occurrences(packed)
        new = new[~self._contains(packed[new])]
        return packed[new], np.concatenate(parents)[new], np.concatenate(taken)[new]

    def _append(self, chunks: list[tuple[Words, Indices, Indices]]) -> None:
        if not chunks:
            return
        words, parents, taken = (np.concatenate(parts) for parts in zip(*chunks, strict=True))
        # Different batches may have found the same state.
        new = self._first_occurrences(words)
        self._words = np.concatenate([self._words, words[new]])
        self._parents = np.concatenate([self._parents, parents[new]])
        self._taken = np.concatenate([self._taken, taken[new]])
        self._rebuild_index()

    def _rebuild_index(self) -> None:
        hashes = self._packer.hashes(self._words)
        self._order = np.argsort(hashes, kind="stable")
        self._hashes = hashes[self._order]

    def _contains(self, words: Words) -> NDArray[np.bool_]:
        hashes = self._packer.hashes(words)
        slots = np.minimum(np.searchsorted(self._hashes, hashes), len(self._hashes) - 1)
        is_known: NDArray[np.bool_] = self._hashes[slots] == hashes
        _check_no_collision(words[is_known], self._words[self._order[slots[is_known]]])
        return is_known

    def _first_occurrences(self, words: Words) -> Indices:
        _, first, number = np.unique(self._packer.hashes(words), return_index=True, return_inverse=True)
        _check_no_collision(words, words[first[number]])
        return np.sort(first)

    def _failing_run(self, failing: dict[str, int]) -> FailingRun:
        states = []
        instances = []
        kind = next(name for name in FAILURE_KINDS if name in failing)
        state = failing[kind]
        while state >= 0:
            states.append(state)
            instances.append(int(self._taken[state]))
            state = int(self._parents[state])

        rows = self._packer.unpack(self._words[states[::-1]])
        run = instances[-2::-1]  # reversed, and without the entry of the initial state

        if kind == "fault":
            errors = [instance.error for instance in self.batches.system.instances]
            run.append(int(np.argmax(self.batches.masks(errors, rows[-1:]))))
        return FailingRun(kind, tuple(self.batches.cells(row) for row in rows), tuple(run))


def _check_no_collision(words: Words, stored: Words) -> None:
    if not np.array_equal(words, stored):
        raise GaveUp("two different states have the same hash")


class StatePacker:
    """Packs each column of a batch into a bit field of a machine word."""

    def __init__(self, batches: BatchEvaluator) -> None:
        self._fields: list[tuple[int, int, int, int]] = []  # word, shift, least value, mask
        self.words = 1
        shift = 0
        for low, high in _bounds(batches):
            width = (high - low).bit_length()
            if shift + width > 64:
                self.words += 1
                shift = 0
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
            mixed = (mixed ^ words[:, word]) * HASH_MULTIPLIER
            mixed ^= mixed >> np.uint64(32)
        return mixed


def _bounds(batches: BatchEvaluator) -> Iterator[tuple[int, int]]:
    """Yield the minimum and maximum of each column."""
    for number in batches.columns:
        leaf = batches.system.cells[number].leaf
        if isinstance(leaf, FifoLeaf):
            yield 0, leaf.capacity
            yield from [(0, (1 << leaf.bits) - 1)] * leaf.capacity
        else:
            yield leaf.low, leaf.high
