"""One partition of a distributed search: the states of one worker, expanded between exchanges."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels import structs
from conclave.search.disk.level_start import Counts, LevelStart, Noted, progress_of
from conclave.search.memory.memory import reserve
from conclave.search.memory.memory_search import MOST_QUEUE, SHARDS, MemorySearch
from conclave.search.memory.search_problem import SearchProblem
from conclave.search.memory.sleep_sets import Footprint
from conclave.search.search import Status

Words = NDArray[np.uint64]

PORTION = 4_000_000
"""Maximum work between two exchanges: one or two seconds."""

MANY = 16
"""With more partitions, an exchange takes longer, so the work between exchanges is scaled up."""

MOST_ROWS = 1 << 17
"""States that a shard buffers for other partitions."""

MOST_SENT = 1 << 18
"""Size of the cache of recently sent states, which are not sent again."""


@dataclass(frozen=True)
class Heard:
    """The state of a partition before an exchange. ``sent`` counts the states found for other partitions."""

    status: Status
    progress: LevelStart
    states: int
    size: int
    left: int
    found: int
    sent: int
    memory: int
    error: Noted | None


class Part(MemorySearch):
    """The search of one worker. All partitions start and finish each level together."""

    def __init__(
        self, problem: SearchProblem, index: int, partitions: int, memory: int, footprints: Sequence[Footprint]
    ) -> None:
        self._part, self._parts = index, partitions
        self._scale = max(1, partitions // MANY)
        self._rows_at_once = MOST_ROWS * self._scale
        super().__init__(problem, memory, threads=1, footprints=lambda: footprints)

    def explore(self, is_next_level: bool, received: Sequence[Words]) -> tuple[Heard, list[Words]]:
        """Store the received states and explore. Return a report and the outgoing rows for each partition.

        is_next_level: whether ``received`` completes the next level.
        """
        if self._footprints is not None:  # before anything is sent, so that all partitions use the same groups
            self._let_commute(self._footprints())
        try:
            for rows in received:
                self._store(rows)
        except MemoryError:
            self._status = Status.OUT_OF_MEMORY
            return self.tell(), self._rows()
        if is_next_level:
            self.begin_level()
        self.control.exchange_after = self.transitions + PORTION * self._scale
        self._status = Status.RUNNING
        while self._status is Status.RUNNING:
            self.advance(1.0)
        return self.tell(), self._rows()

    def parent(self, child: Words, level: int) -> tuple[Words, int] | None:
        """Return a predecessor of ``child`` in ``level`` and the label of the step, or None if there is none here."""
        starts, label = self.numbering().starts, np.zeros(1, np.int64)
        for shard in range(SHARDS):
            begin, end = map(int, starts[level : level + 2, shard])
            state = self.kernels.find_parent(self.control, self.scratch.fields, shard, begin, end, child, label)
            if state >= 0:
                return self._read(shard, state), int(label[0])
        return None

    # Saving and restoring

    def level_start(self) -> LevelStart:
        return progress_of(self)

    def states_of_level(self, level: int, shard: int) -> Words:
        begin, end = map(int, self.numbering().starts[level : level + 2, shard])
        states = np.empty((end - begin, self.words), np.uint64)
        ids = np.arange(begin, end, dtype=np.int64)
        self.kernels.read_states(self.control, self.scratch.fields, shard, ids, len(ids), states)
        return states

    def take_own(self, states: Words) -> None:
        """Store those states of the next level that this partition owns. Raises ``MemoryError``."""
        self._store(self._own(states))

    # Internals

    def _describe(self, step: int) -> None:
        super()._describe(step)
        self.control.set(parts=self._parts, part=self._part, most_rows=self._rows_at_once)
        width = self.words + 1
        capacity = self._rows_at_once + MOST_QUEUE + self.fanout + structs.LOOK_UPS
        self._outgoing = [reserve(capacity * width, np.uint64, huge=False) for _ in self.shards]
        for shard, rows in zip(self.shards, self._outgoing, strict=True):
            shard.fields.set(rows=rows)
        self._sent: Words = reserve(MOST_SENT * width, np.uint64)
        self.control.set(sent=self._sent, most_sent=MOST_SENT)

    def _seed(self, initial: Words) -> None:
        super()._seed(self._own(initial))

    def _own(self, states: Words) -> Words:
        owned = states.copy()
        return owned[: self.kernels.keep_own(self.control, owned, len(owned))]

    def _rows(self) -> list[Words]:
        """Return the states found for each partition, with their kinds."""
        ends = np.zeros(self._parts + 1, np.int64)
        self.kernels.rows_by_part(self.control, ends, 0)
        rows = np.empty((int(ends[-1]), self.words + 1), np.uint64)
        if len(rows):
            self.kernels.rows_by_part(self.control, ends, rows)
        return np.split(rows, ends[: self._parts - 1])

    def tell(self) -> Heard:
        violations = {prop: self._noted(number) for prop, number in enumerate(self.first_violation) if number >= 0}
        counts = Counts(
            self.transitions,
            self.terminal_states,
            self.quiescent_states,
            *(
                np.sum([getattr(shard, table) for shard in self.shards], axis=0)
                for table in ("taken", "enabled", "fresh")
            ),
        )
        error = self.error_state
        bounds = self.numbering().starts[self.depth : self.depth + 2]
        return Heard(
            self.status,
            LevelStart(self.depth, counts, violations),
            self.states,
            int((bounds[1] - bounds[0]).sum()),
            sum(shard.fields.level_end - shard.fields.expanded for shard in self.shards),
            sum(shard.states - shard.fields.level_end for shard in self.shards),
            sum(shard.fields.row_count for shard in self.shards),
            self.memory,
            None if error < 0 else self._noted(error),
        )

    def _noted(self, number: int) -> Noted:
        return Noted(self.level(number), tuple(map(int, self.state(number))))
