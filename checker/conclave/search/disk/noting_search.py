"""Base class of the searches whose visited set is on disk or on other machines."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from conclave.search.disk.level_start import Noted
from conclave.search.search import Search


class NotingSearch(Search):
    """A search that numbers only the states with a violation or a model error.

    properties: an upper bound on the number of properties.
    """

    def __init__(self, properties: int) -> None:
        self._properties = properties
        self._noted: list[Noted] = []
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
        return np.array(self._noted[index].words, np.uint64)

    def level(self, index: int) -> int:
        return self._noted[index].level

    def _number(self, noted: Noted) -> int:
        """Store a state and return its number."""
        self._noted.append(noted)
        return len(self._noted) - 1
