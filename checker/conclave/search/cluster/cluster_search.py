"""The coordinator of a distributed search, which combines the reports of the partitions.

The search is level-synchronous: a level ends when every partition has expanded its states and all sent states have been
received. Depths and counts therefore do not depend on the number of partitions.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Protocol

import numpy as np
from numpy.typing import NDArray

from conclave.search.cluster.part import Heard, Words
from conclave.search.disk.files import RowFile
from conclave.search.disk.level_start import Counts, LevelStart, Noted
from conclave.search.disk.noting_search import NotingSearch
from conclave.search.memory.memory_search import SHARDS
from conclave.search.memory.search_problem import SearchProblem
from conclave.search.search import Status

_SENT_AT_ONCE = 32 << 20


class PartLost(Exception):
    """The process or machine of a worker has failed."""


class Crew(Protocol):
    """The workers that hold the partitions. Every method may raise ``WorkerLost``."""

    size: int

    def explore(self, is_next_level: bool) -> None:
        """Deliver the states that partitions have found for each other, and let all of them continue."""

    def heard(self, seconds: float) -> list[Heard] | None:
        """Return the reports on the last ``explore``, or None if they do not arrive in time."""

    def ask(self, name: str, *arguments: Any) -> list[Any]:
        """Call a method of every partition."""

    def ask_one(self, part: int, name: str, *arguments: Any) -> Any:
        """Call a method of one partition."""

    def close(self) -> None:
        """Stop the workers."""


class ClusterSearch(NotingSearch):
    """A distributed search. It resumes from ``levels`` and ``progress``, if they are given."""

    is_remote = True

    def __init__(
        self,
        problem: SearchProblem,
        workers: Crew,
        decided_after: int | None = None,
        levels: Sequence[RowFile] = (),
        progress: LevelStart | None = None,
    ) -> None:
        super().__init__(max(problem.always, problem.quiescent, problem.terminal).bit_length())
        self.crew, self.words = workers, problem.words
        mask = problem.always | problem.quiescent | problem.terminal if decided_after is not None else 0
        self._decided, self._decided_after = {k for k in range(mask.bit_length()) if mask >> k & 1}, decided_after
        rules = len(problem.situation_of) + 1
        self._before = LevelStart(0, Counts(0, 0, 0, *np.zeros((3, rules), np.int64))) if progress is None else progress
        self._status = Status.RUNNING
        self._heard: list[Heard] = []
        self.level_sizes: dict[int, int] = {}
        self._paths: list[tuple[Words, NDArray[np.uint32]]] = []
        self._is_at_work = self._is_next_level = False
        for level in levels[1:]:
            workers.ask("leave_level")
            for block in _joined(level.blocks()):
                workers.ask("take_own", block)
            workers.ask("begin_level")
        self._listen(workers.ask("tell"))

    # Progress

    def advance(self, seconds: float) -> Status:
        if self._status is Status.RUNNING:
            if not self._is_at_work:
                self.crew.explore(self._is_next_level)
                self._is_at_work = True
            reports = self.crew.heard(seconds)
            if reports is not None:
                self._is_at_work = False
                self._listen(reports)
        return self._status

    def give_up(self) -> None:
        self._status = Status.OUT_OF_MEMORY

    def go_over_to(self, step: int, check: int) -> None:
        """Do nothing: local code addresses are meaningless on other machines."""

    @property
    def may_save(self) -> bool:
        return not self._is_at_work and self._status is Status.RUNNING

    @property
    def status(self) -> Status:
        return self._status

    @property
    def states(self) -> int:
        return sum(report.states for report in self._heard)

    @property
    def transitions(self) -> int:
        return self._counts.transitions

    @property
    def depth(self) -> int:
        level = self._heard[0].progress.depth
        return level if any(report.size for report in self._heard) else max(0, level - 1)

    @property
    def terminal_states(self) -> int:
        return self._counts.terminal

    @property
    def quiescent_states(self) -> int:
        return self._counts.quiescent

    @property
    def frontier(self) -> int:
        return sum(report.left + report.found for report in self._heard)

    @property
    def taken(self) -> NDArray[np.int64]:
        return self._counts.taken[:-1]

    @property
    def enabled(self) -> NDArray[np.int64]:
        return self._counts.enabled[:-1]

    @property
    def fresh(self) -> NDArray[np.int64]:
        return self._counts.fresh[:-1]

    @property
    def memory(self) -> int:
        """Bytes in use on all machines."""
        return sum(report.memory for report in self._heard)

    # Counterexamples and checkpoints

    def path(self, index: int) -> tuple[Words, NDArray[np.uint32]]:
        return self._paths[index]

    def level_blocks(self, level: int) -> Iterator[Words]:
        """Yield the states of a complete level in blocks."""
        for partition in range(self.crew.size):
            for shard in range(SHARDS):
                yield self.crew.ask_one(partition, "states_of_level", level, shard)

    def remote_records(self) -> list[bytes]:
        try:
            return self.crew.ask("records")
        except PartLost:
            return []

    def level_start(self) -> LevelStart:
        """Return the progress at the start of the current level."""
        return _together([self._before, *self.crew.ask("level_start")])

    # Internals

    def _listen(self, reports: list[Heard]) -> None:
        self._heard = reports
        if size := sum(report.size for report in reports):
            self.level_sizes[reports[0].progress.depth] = size
        progress = _together([self._before, *(report.progress for report in reports)])
        self._counts = progress.counts
        for prop, state in progress.violations.items():
            previous = self._violations.get(prop)
            if previous is None or state.level < self.level(previous):
                self._violations[prop] = self._number(state)
        errors = [report.error for report in reports if report.error is not None]
        is_level_over = not any(report.left for report in reports)
        if errors:
            self._error, self._status = self._number(errors[0]), Status.MODEL_ERROR
        elif any(report.status is Status.OUT_OF_MEMORY for report in reports):
            self._status = Status.OUT_OF_MEMORY
        elif is_level_over and not any(report.found or report.sent for report in reports):
            self._status = Status.DONE
        elif (
            self._decided
            and self._decided <= self._violations.keys()
            and self.transitions >= (self._decided_after or 0)
        ):
            self._status = Status.DECIDED
        self._is_next_level = is_level_over

    def _number(self, noted: Noted) -> int:
        """Number a state, and reconstruct its path immediately, while all partitions are still alive."""
        states, labels = [np.array(noted.words, np.uint64)], []
        for level in range(noted.level - 1, -1, -1):
            parent = next((reply for reply in self.crew.ask("parent", states[-1], level) if reply is not None), None)
            if parent is None:
                raise RuntimeError("a state has no parent: the steps of the model are not repeatable")
            states.append(parent[0])
            labels.append(parent[1])
        self._paths.append((np.stack(states[::-1]), np.array(labels[::-1], np.uint32)))
        return super()._number(noted)


def _together(snapshots: Sequence[LevelStart]) -> LevelStart:
    """Sum the counts of the partitions and keep the shallowest violation of each property."""
    counts = [snapshot.counts for snapshot in snapshots]
    sums: dict[str, Any] = {name: sum(getattr(count, name) for count in counts) for name in vars(counts[0])}
    total = Counts(**sums)
    violations: dict[int, Noted] = {}
    for snapshot in snapshots:
        for k, state in snapshot.violations.items():
            if k not in violations or state.level < violations[k].level:
                violations[k] = state
    return LevelStart(max(snapshot.depth for snapshot in snapshots), total, violations)


def _joined(blocks: Iterable[Words]) -> Iterator[Words]:
    """Concatenate small blocks of rows into large ones."""
    pending: list[Words] = []
    for block in blocks:
        pending.append(block.copy())
        if sum(rows.nbytes for rows in pending) >= _SENT_AT_ONCE:
            yield np.concatenate(pending)
            pending = []
    if pending:
        yield np.concatenate(pending)
