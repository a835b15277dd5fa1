"""What the searches on disk and on a cluster share: their base class, and their progress at the start of a level."""

from abc import abstractmethod
from dataclasses import dataclass, field
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.search.disk.files import Words
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.search import Counts, Search, SearchStatus


@dataclass(frozen=True)
class RecordedState:
    """A state, as unscrambled words, and its BFS level."""

    level: int
    words: tuple[int, ...]


@dataclass
class LevelStart:
    """The point at which all levels up to ``depth`` are known and level ``depth`` is not yet expanded.

    violations: by property, the first violating state in those levels.
    """

    depth: int
    counts: Counts
    violations: dict[int, RecordedState] = field(default_factory=dict)

    def as_dict(self) -> dict[str, Any]:
        violations = [[prop, state.level, list(state.words)] for prop, state in sorted(self.violations.items())]
        counts = {name: np.asarray(value).tolist() for name, value in vars(self.counts).items()}
        return {"depth": self.depth, "counts": counts, "violations": violations}

    @classmethod
    def from_dict(cls, content: dict[str, Any]) -> LevelStart:
        violations = {prop: RecordedState(level, tuple(words)) for prop, level, words in content["violations"]}
        counts: dict[str, Any] = {
            name: value if isinstance(value, int) else np.array(value, np.int64)
            for name, value in content["counts"].items()
        }
        return cls(content["depth"], Counts(**counts), violations)


def recorded_state(search: MemorySearch, number: int) -> RecordedState:
    return RecordedState(search.level(number), tuple(map(int, search.state(number))))


def violations_of(search: MemorySearch) -> dict[int, RecordedState]:
    return {prop: recorded_state(search, number) for prop, number in enumerate(search.first_violation) if number >= 0}


def level_start_of(search: MemorySearch) -> LevelStart:
    """Return the progress of ``search`` at the start of its current level."""
    totals = np.sum([shard.snapshot for shard in search.shards], axis=0)
    transitions, terminal, quiescent = map(int, totals[:3])
    counts = Counts(transitions, terminal, quiescent, *totals[3:].reshape(3, -1))
    # The counts are those at the start of the level, so violations in the next one are left out, too.
    violations = {prop: state for prop, state in violations_of(search).items() if state.level <= search.depth}
    return LevelStart(search.depth, counts, violations)


class ExternalSearch(Search):
    """A search that numbers only the states with a violation or a model error.

    properties: an upper bound on the number of properties.
    stop_when_decided: stop with DECIDED as soon as every property is violated.
    """

    def __init__(self, problem: SearchProblem, properties: int, stop_when_decided: bool) -> None:
        self._properties = properties
        self._status = SearchStatus.RUNNING

        mask = 0
        if stop_when_decided:
            mask = problem.always | problem.quiescent | problem.terminal
        self._to_decide = {k for k in range(mask.bit_length()) if mask >> k & 1}

        self._recorded: list[RecordedState] = []
        self._violations: dict[int, int] = {}
        """By violated property, the number of the first violating state."""
        self._error = -1

    @abstractmethod
    def _parent(self, child: Words, level: int) -> tuple[Words, int] | None:
        """Return a predecessor of ``child`` in ``level``, and the label of the step."""

    @property
    def status(self) -> SearchStatus:
        return self._status

    @property
    def transitions(self) -> int:
        return self.counts.transitions

    @property
    def first_violation(self) -> list[int]:
        return [self._violations.get(k, -1) for k in range(self._properties)]

    @property
    def error_state(self) -> int:
        return self._error

    def state(self, index: int) -> NDArray[np.uint64]:
        return np.array(self._recorded[index].words, np.uint64)

    def level(self, index: int) -> int:
        return self._recorded[index].level

    def path(self, index: int) -> tuple[Words, NDArray[np.uint32]]:
        states = [self.state(index)]
        labels = []

        for level in reversed(range(self.level(index))):
            parent = self._parent(states[-1], level)
            if parent is None:
                raise RuntimeError("a state has no parent: the steps of the model are not repeatable")
            state, label = parent
            states.append(state)
            labels.append(label)
        return np.stack(states[::-1]), np.array(labels[::-1], np.uint32)

    def _is_decided(self) -> bool:
        return bool(self._to_decide) and self._to_decide <= self._violations.keys()

    def _record(self, state: RecordedState) -> int:
        """Store a state and return its number."""
        self._recorded.append(state)
        return len(self._recorded) - 1
