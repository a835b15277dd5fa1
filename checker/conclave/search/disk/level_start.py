"""What the searches on disk and on a cluster share: their base class, and their progress at the start of a level."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.search.memory.memory_search import MemorySearch
from conclave.search.search import Search


@dataclass(frozen=True)
class RecordedState:
    """A state, as unscrambled words, and its BFS level."""

    level: int
    words: tuple[int, ...]


@dataclass
class Counts:
    """Search statistics. The arrays have one entry per rule, and a last one for the initial states."""

    transitions: int
    terminal: int
    quiescent: int
    taken: NDArray[np.int64]
    enabled: NDArray[np.int64]
    fresh: NDArray[np.int64]

    def as_dict(self) -> dict[str, Any]:
        return {name: value if isinstance(value, int) else value.tolist() for name, value in vars(self).items()}

    @classmethod
    def from_dict(cls, content: dict[str, Any]) -> Counts:
        taken, enabled, fresh = (np.array(content[name], np.int64) for name in ("taken", "enabled", "fresh"))
        return cls(content["transitions"], content["terminal"], content["quiescent"], taken, enabled, fresh)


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
        return {"depth": self.depth, "counts": self.counts.as_dict(), "violations": violations}

    @classmethod
    def from_dict(cls, content: dict[str, Any]) -> LevelStart:
        violations = {prop: RecordedState(level, tuple(words)) for prop, level, words in content["violations"]}
        return cls(content["depth"], Counts.from_dict(content["counts"]), violations)


def level_start_of(search: MemorySearch) -> LevelStart:
    """Return the progress of ``search`` at the start of its current level."""
    totals = np.sum([shard.snapshot for shard in search.shards], axis=0)
    transitions, terminal, quiescent = map(int, totals[:3])
    counts = Counts(transitions, terminal, quiescent, *totals[3:].reshape(3, -1))
    violations = {}
    for prop, number in enumerate(search.first_violation):
        if number >= 0 and search.level(number) <= search.depth:
            violations[prop] = RecordedState(search.level(number), tuple(map(int, search.state(number))))
    return LevelStart(search.depth, counts, violations)


class ExternalSearch(Search):
    """A search that numbers only the states with a violation or a model error.

    properties: an upper bound on the number of properties.
    """

    def __init__(self, properties: int) -> None:
        self._properties = properties
        self._recorded: list[RecordedState] = []
        self._violations: dict[int, int] = {}
        """By violated property, the number of the first violating state."""
        self._error = -1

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

    def _record(self, state: RecordedState) -> int:
        """Store a state and return its number."""
        self._recorded.append(state)
        return len(self._recorded) - 1
