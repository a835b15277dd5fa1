"""Base class of the searches whose visited set is on disk or on other machines."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from conclave.search.disk.level_start import RecordedState
from conclave.search.search import Search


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
