"""The coordinator of a distributed search, which combines the reports of the partitions.

The search is level-synchronous: a level ends when every partition has expanded its states and all sent states have been
received. Depths and counts therefore do not depend on the number of partitions.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Protocol

import numpy as np
from numpy.typing import NDArray

from conclave.engines.search.cluster.partition import PartitionReport
from conclave.engines.search.disk.files import RowFile, Words
from conclave.engines.search.disk.level_start import ExternalSearch, LevelStart, RecordedState
from conclave.engines.search.memory.memory_search import SHARDS
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.search import Counts, SearchStatus

_RESTORE_BLOCK_BYTES = 32 << 20


class WorkerLost(Exception):
    """The process or machine of a worker has failed."""


class Workers(Protocol):
    """The workers that hold the partitions. Every method may raise ``WorkerLost``."""

    size: int

    def explore(self, is_next_level: bool) -> None:
        """Deliver the states that partitions have found for each other, and let all of them continue."""

    def reports(self, seconds: float) -> list[PartitionReport] | None:
        """Return the reports on the last ``explore``, or None if they do not arrive in time."""

    def call_all(self, name: str, *arguments: Any) -> list[Any]:
        """Call a method of every partition."""

    def call_one(self, partition: int, name: str, *arguments: Any) -> Any:
        """Call a method of one partition."""

    def close(self) -> None:
        """Stop the workers."""


class ClusterSearch(ExternalSearch):
    """A distributed search. It resumes from ``levels`` and ``progress``, if they are given."""

    is_remote = True

    def __init__(
        self,
        problem: SearchProblem,
        workers: Workers,
        decided_after: int | None = None,
        levels: Sequence[RowFile] = (),
        progress: LevelStart | None = None,
    ) -> None:
        properties = max(problem.always, problem.quiescent, problem.terminal).bit_length()
        super().__init__(problem, properties, decided_after is not None)
        self.workers = workers
        self.words = problem.words
        self._decided_after = decided_after or 0

        rules = len(problem.situation_of) + 1
        self._resumed_from = progress or LevelStart(0, Counts(0, 0, 0, *np.zeros((3, rules), np.int64)))
        self._reports: list[PartitionReport] = []
        self._level_sizes: dict[int, int] = {}
        self._paths: dict[int, tuple[Words, NDArray[np.uint32]]] = {}
        self._is_exploring = False
        self._is_next_level = False

        # The workers have the initial states already. Every one gets all saved states, and keeps those that it owns.
        for level in levels[1:]:
            workers.call_all("leave_level")
            for block in _coalesce(level.blocks()):
                workers.call_all("store_owned", block)
            workers.call_all("begin_level")
        self._merge_reports(workers.call_all("report"))

    # Progress

    def advance(self, seconds: float) -> SearchStatus:
        if self._status is SearchStatus.RUNNING:
            if not self._is_exploring:
                self.workers.explore(self._is_next_level)
                self._is_exploring = True
            reports = self.workers.reports(seconds)
            if reports is not None:
                self._is_exploring = False
                self._merge_reports(reports)
        return self._status

    def mark_out_of_memory(self) -> None:
        self._status = SearchStatus.OUT_OF_MEMORY

    def replace_code(self, step: int, check: int) -> None:
        """Do nothing: local code addresses are meaningless on other machines."""

    @property
    def can_save(self) -> bool:
        return not self._is_exploring and self._status is SearchStatus.RUNNING

    @property
    def states(self) -> int:
        return sum(report.states for report in self._reports)

    @property
    def level_sizes(self) -> list[int]:
        return [*self._level_sizes.values()]

    @property
    def depth(self) -> int:
        level = self._reports[0].progress.depth
        if any(report.level_size for report in self._reports):
            return level
        return max(0, level - 1)  # the partitions have begun a level that has turned out to be empty

    @property
    def frontier(self) -> int:
        return sum(report.unexpanded + report.next_level_size for report in self._reports)

    @property
    def counts(self) -> Counts:
        return self._totals

    @property
    def memory(self) -> int:
        """Bytes in use on all machines."""
        return sum(report.memory for report in self._reports)

    # Counterexamples and checkpoints

    def path(self, index: int) -> tuple[Words, NDArray[np.uint32]]:
        return self._paths[index]

    def level_blocks(self, level: int) -> Iterator[Words]:
        """Yield the states of a complete level in blocks."""
        for partition in range(self.workers.size):
            for shard in range(SHARDS):
                yield self.workers.call_one(partition, "states_of_level", level, shard)

    def remote_records(self) -> list[bytes]:
        try:
            return self.workers.call_all("records")
        except WorkerLost:
            return []

    def level_start(self) -> LevelStart:
        """Return the progress at the start of the current level."""
        return _combine([self._resumed_from, *self.workers.call_all("level_start")])

    # Internals

    def _parent(self, child: Words, level: int) -> tuple[Words, int] | None:
        return next(filter(None, self.workers.call_all("parent", child, level)), None)

    def _merge_reports(self, reports: list[PartitionReport]) -> None:
        self._reports = reports
        size = sum(report.level_size for report in reports)
        if size:
            self._level_sizes[reports[0].progress.depth] = size
        progress = _combine([self._resumed_from, *(report.progress for report in reports)])
        self._totals = progress.counts

        for prop, state in progress.violations.items():
            previous = self._violations.get(prop)
            if previous is None or state.level < self.level(previous):
                self._violations[prop] = self._record(state)

        errors = [report.error for report in reports if report.error is not None]
        is_level_over = not any(report.unexpanded for report in reports)
        if errors:
            self._error = self._record(errors[0])
            self._status = SearchStatus.MODEL_ERROR
        elif any(report.status is SearchStatus.OUT_OF_MEMORY for report in reports):
            self._status = SearchStatus.OUT_OF_MEMORY
        elif is_level_over and not any(report.next_level_size or report.sent for report in reports):
            self._status = SearchStatus.DONE
        elif self._is_decided() and self.transitions >= self._decided_after:
            self._status = SearchStatus.DECIDED
        self._is_next_level = is_level_over

    def _record(self, state: RecordedState) -> int:
        """Number a state, and reconstruct its path immediately, while all partitions are still alive."""
        number = super()._record(state)
        self._paths[number] = super().path(number)
        return number


def _combine(snapshots: Sequence[LevelStart]) -> LevelStart:
    """Sum the counts of the partitions and keep the shallowest violation of each property."""
    counts = [snapshot.counts for snapshot in snapshots]
    sums: dict[str, Any] = {name: sum(getattr(count, name) for count in counts) for name in vars(counts[0])}

    violations: dict[int, RecordedState] = {}
    for snapshot in snapshots:
        for k, state in snapshot.violations.items():
            if k not in violations or state.level < violations[k].level:
                violations[k] = state
    return LevelStart(max(snapshot.depth for snapshot in snapshots), Counts(**sums), violations)


def _coalesce(blocks: Iterable[Words]) -> Iterator[Words]:
    """Concatenate small blocks of rows into large ones."""
    pending: list[Words] = []
    for block in blocks:
        pending.append(block.copy())  # the blocks of a file share one buffer
        if sum(rows.nbytes for rows in pending) >= _RESTORE_BLOCK_BYTES:
            yield np.concatenate(pending)
            pending = []
    if pending:
        yield np.concatenate(pending)
