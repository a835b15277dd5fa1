"""A part of a search: the states that one worker has, expanded until others have to be heard."""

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
"""Transitions after which a part is heard at the latest: a second or two."""

MANY = 16
"""With more parts, portions are larger, since an exchange takes longer."""

MOST_ROWS = 1 << 17
"""States that a shard collects for other parts."""

MOST_SENT = 1 << 18
"""States that were sent lately are not sent again, if they are among so many."""


@dataclass(frozen=True)
class Heard:
    """What a part tells after each portion.

    progress: as it is now. size: states of its level. left: those that it has not expanded. found: states of the next
    level. sent: states for other parts.
    """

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
    """One of so many parts of a search. Its level begins, and ends, with that of the others."""

    def __init__(
        self, problem: SearchProblem, part: int, parts: int, memory: int, footprints: Sequence[Footprint]
    ) -> None:
        self._part, self._parts = part, parts
        self._scale = max(1, parts // MANY)
        self._rows_at_once = MOST_ROWS * self._scale
        super().__init__(problem, memory, threads=1, footprints=lambda: footprints)

    def explore(self, is_next_level: bool, received: Sequence[Words]) -> tuple[Heard, list[Words]]:
        """Take in what other parts have sent, go on, and say how far it came, with the rows for each part.

        is_next_level: with what was received, all states of the next level are known.
        """
        if self._footprints is not None:  # before anything is sent: all parts have to mean the same groups of steps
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
        """A state of a level that leads to another one, and the label of the step; None if this part has none."""
        starts, label = self.numbering().starts, np.zeros(1, np.int64)
        for shard in range(SHARDS):
            begin, end = map(int, starts[level : level + 2, shard])
            found = self.kernels.find_parent(self.control, self.scratch.fields, shard, begin, end, child, label)
            if found >= 0:
                return self._read(shard, found), int(label[0])
        return None

    # What it has found, for others to keep, and to be put back.

    def level_start(self) -> LevelStart:
        """How far it had come when it began its level."""
        return progress_of(self)

    def states_of_level(self, level: int, shard: int) -> Words:
        """The states of a shard in a complete level."""
        begin, end = map(int, self.numbering().starts[level : level + 2, shard])
        found = np.empty((end - begin, self.words), np.uint64)
        wanted = np.arange(begin, end, dtype=np.int64)
        self.kernels.read_states(self.control, self.scratch.fields, shard, wanted, len(wanted), found)
        return found

    def take_own(self, states: Words) -> None:
        """Store those states of the next level that belong to this part; ``MemoryError`` where they do not fit."""
        self._store(self._own(states))

    # Inside

    def _describe(self, step: int) -> None:
        super()._describe(step)
        self.control.set(parts=self._parts, part=self._part, most_rows=self._rows_at_once)
        width = self.words + 1
        room = self._rows_at_once + MOST_QUEUE + self.fanout + structs.LOOK_UPS
        self._outgoing = [reserve(room * width, np.uint64, huge=False) for _ in self.shards]
        for shard, rows in zip(self.shards, self._outgoing, strict=True):
            shard.fields.set(rows=rows)
        self._sent: Words = reserve(MOST_SENT * width, np.uint64)
        self.control.set(sent=self._sent, most_sent=MOST_SENT)

    def _seed(self, initial: Words) -> None:
        super()._seed(self._own(initial))

    def _own(self, states: Words) -> Words:
        own = states.copy()
        return own[: self.kernels.keep_own(self.control, own, len(own))]

    def _rows(self) -> list[Words]:
        """The states that were found for each part, with their kinds."""
        ends = np.zeros(self._parts + 1, np.int64)
        self.kernels.rows_by_part(self.control, ends, 0)
        rows = np.empty((int(ends[-1]), self.words + 1), np.uint64)
        if len(rows):
            self.kernels.rows_by_part(self.control, ends, rows)
        return np.split(rows, ends[: self._parts - 1])

    def tell(self) -> Heard:
        """How far it is."""
        violations = {one: self._noted(number) for one, number in enumerate(self.first_violation) if number >= 0}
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
        expanding = self.numbering().starts[self.depth : self.depth + 2]
        return Heard(
            self.status,
            LevelStart(self.depth, counts, violations),
            self.states,
            int((expanding[1] - expanding[0]).sum()),
            sum(shard.fields.level_end - shard.fields.expanded for shard in self.shards),
            sum(shard.states - shard.fields.level_end for shard in self.shards),
            sum(shard.fields.row_count for shard in self.shards),
            self.memory,
            None if error < 0 else self._noted(error),
        )

    def _noted(self, number: int) -> Noted:
        return Noted(self.level(number), tuple(map(int, self.state(number))))
