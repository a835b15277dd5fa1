"""A search on many machines, as it is seen from outside: what its parts tell, put together.

States are found level by level. A level is over when no part has a state of it left, and what was sent is taken in. So
no state is found later than on one machine, and nothing that is counted depends on how many parts there are.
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
"""Bytes of states that are put back together."""


class PartLost(Exception):
    """A part of the search is gone, with its machine or its process."""


class Crew(Protocol):
    """Parts at work. All of this may raise ``PartLost``."""

    size: int

    def explore(self, is_next_level: bool) -> None:
        """Let all parts go on, with what they have found for each other."""

    def heard(self, seconds: float) -> list[Heard] | None:
        """What all of them tell after that; None if they do not within so many seconds."""

    def ask(self, name: str, *arguments: Any) -> list[Any]:
        """What a method of each part gives."""

    def ask_one(self, part: int, name: str, *arguments: Any) -> Any:
        """What a method of one part gives."""

    def close(self) -> None:
        """End their work."""


class ClusterSearch(NotingSearch):
    """A search as ``MemorySearch`` is.

    decided_after: as for ``MemorySearch``. levels, progress: what to go on from, if there is anything.
    """

    is_remote = True

    def __init__(
        self,
        problem: SearchProblem,
        crew: Crew,
        decided_after: int | None = None,
        levels: Sequence[RowFile] = (),
        progress: LevelStart | None = None,
    ) -> None:
        super().__init__(max(problem.always, problem.quiescent, problem.terminal).bit_length())
        self.crew, self.words = crew, problem.words
        asked = problem.always | problem.quiescent | problem.terminal if decided_after is not None else 0
        self._decided, self._decided_after = {k for k in range(asked.bit_length()) if asked >> k & 1}, decided_after
        rules = len(problem.situation_of) + 1
        self._before = LevelStart(0, Counts(0, 0, 0, *np.zeros((3, rules), np.int64))) if progress is None else progress
        self._status = Status.RUNNING
        self._heard: list[Heard] = []
        self.level_sizes: dict[int, int] = {}
        """States of each level that it has begun to expand."""
        self._paths: list[tuple[Words, NDArray[np.uint32]]] = []
        self._is_at_work = self._is_next_level = False
        for level in levels[1:]:
            crew.ask("leave_level")
            for block in _joined(level.blocks()):
                crew.ask("take_own", block)
            crew.ask("begin_level")
        self._listen(crew.ask("tell"))

    # Progress

    def advance(self, seconds: float) -> Status:
        if self._status is Status.RUNNING:
            if not self._is_at_work:
                self.crew.explore(self._is_next_level)
                self._is_at_work = True
            heard = self.crew.heard(seconds)
            if heard is not None:
                self._is_at_work = False
                self._listen(heard)
        return self._status

    def give_up(self) -> None:
        """There is no room for it."""
        self._status = Status.OUT_OF_MEMORY

    def go_over_to(self, step: int, check: int) -> None:
        """Other code for the same step and check is of no use to other machines."""

    @property
    def may_save(self) -> bool:
        """Whether parts can be asked for their states now."""
        return not self._is_at_work and self._status is Status.RUNNING

    @property
    def status(self) -> Status:
        return self._status

    @property
    def states(self) -> int:
        return sum(one.states for one in self._heard)

    @property
    def transitions(self) -> int:
        """Steps of all states expanded so far."""
        return self._counts.transitions

    @property
    def depth(self) -> int:
        """The level being expanded: at the end, that of the farthest state."""
        level = self._heard[0].progress.depth
        return level if any(one.size for one in self._heard) else max(0, level - 1)

    @property
    def terminal_states(self) -> int:
        return self._counts.terminal

    @property
    def quiescent_states(self) -> int:
        """States expanded so far that have no step but faults."""
        return self._counts.quiescent

    @property
    def frontier(self) -> int:
        return sum(one.left + one.found for one in self._heard)

    @property
    def taken(self) -> NDArray[np.int64]:
        return self._counts.taken[:-1]

    @property
    def enabled(self) -> NDArray[np.int64]:
        """For each rule, in how many states it was enabled."""
        return self._counts.enabled[:-1]

    @property
    def fresh(self) -> NDArray[np.int64]:
        """For each rule, how many states it was the first to lead to."""
        return self._counts.fresh[:-1]

    @property
    def memory(self) -> int:
        """Bytes in use, on all machines."""
        return sum(one.memory for one in self._heard)

    # Looking back

    def path(self, index: int) -> tuple[Words, NDArray[np.uint32]]:
        return self._paths[index]

    def level_blocks(self, level: int) -> Iterator[Words]:
        """The states of a complete level, some at a time."""
        for part in range(self.crew.size):
            for shard in range(SHARDS):
                yield self.crew.ask_one(part, "states_of_level", level, shard)

    def remote_records(self) -> list[bytes]:
        try:
            return self.crew.ask("records")
        except PartLost:
            return []

    def level_start(self) -> LevelStart:
        """How far it had come when it began the level that it is expanding."""
        return _together([self._before, *self.crew.ask("level_start")])

    # Inside

    def _listen(self, heard: list[Heard]) -> None:
        """Put together what the parts tell."""
        self._heard = heard
        if size := sum(one.size for one in heard):
            self.level_sizes[heard[0].progress.depth] = size
        now = _together([self._before, *(one.progress for one in heard)])
        self._counts = now.counts
        for one, noted in now.violations.items():
            known = self._violations.get(one)
            if known is None or noted.level < self.level(known):
                self._violations[one] = self._number(noted)
        errors = [one.error for one in heard if one.error is not None]
        is_level_over = not any(one.left for one in heard)
        if errors:
            self._error, self._status = self._number(errors[0]), Status.MODEL_ERROR
        elif any(one.status is Status.OUT_OF_MEMORY for one in heard):
            self._status = Status.OUT_OF_MEMORY
        elif is_level_over and not any(one.found or one.sent for one in heard):
            self._status = Status.DONE
        elif (
            self._decided
            and self._decided <= self._violations.keys()
            and self.transitions >= (self._decided_after or 0)
        ):
            self._status = Status.DECIDED
        self._is_next_level = is_level_over

    def _number(self, noted: Noted) -> int:
        """A number for a state; the way there is found at once, as long as all parts are there."""
        states, labels = [np.array(noted.words, np.uint64)], []
        for level in range(noted.level - 1, -1, -1):
            found = next((one for one in self.crew.ask("parent", states[-1], level) if one is not None), None)
            if found is None:
                raise RuntimeError("a state has no parent: the steps of the model are not repeatable")
            states.append(found[0])
            labels.append(found[1])
        self._paths.append((np.stack(states[::-1]), np.array(labels[::-1], np.uint32)))
        return super()._number(noted)


def _together(all_: Sequence[LevelStart]) -> LevelStart:
    """What parts have counted, and the violations that are nearest."""
    counts = [one.counts for one in all_]
    sums: dict[str, Any] = {name: sum(getattr(one, name) for one in counts) for name in vars(counts[0])}
    total = Counts(**sums)
    violations: dict[int, Noted] = {}
    for one in all_:
        for k, noted in one.violations.items():
            if k not in violations or noted.level < violations[k].level:
                violations[k] = noted
    return LevelStart(max(one.depth for one in all_), total, violations)


def _joined(blocks: Iterable[Words]) -> Iterator[Words]:
    """The rows of small blocks in large ones."""
    waiting: list[Words] = []
    for block in blocks:
        waiting.append(block.copy())
        if sum(one.nbytes for one in waiting) >= _SENT_AT_ONCE:
            yield np.concatenate(waiting)
            waiting = []
    if waiting:
        yield np.concatenate(waiting)
