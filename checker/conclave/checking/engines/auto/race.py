"""What the default engine knows of its engines, and which of them are worth a turn. It runs nothing itself."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass

from conclave.base.scheduler import Task
from conclave.runs.engine_names import EXPLORER

EXPLORER_SHARE = 1.0
MIN_EXPECTED_FACTOR = 1.5
PROMISE_FACTOR = 1.0
"""An engine that reports a proof as likely is expected to take this many times its present turn."""
_PARALLEL_CORES = 2
"""A search or a proof can use all cores. It counts as this many, so that a larger machine runs all engines at once."""


@dataclass(eq=False)
class Entrant(Task):
    """An engine beside the explorer.

    decidable: the properties that it may decide.
    ending: why it takes no more turns.
    """

    decidable: frozenset[str] = frozenset()
    is_promising: bool = False
    ending: str = ""


class Race:
    """undecided: the requested properties that have no answer yet."""

    def __init__(self, requested: Iterable[str], entrants: Iterable[Entrant]) -> None:
        self.undecided = set(requested)
        self.entrants = list(entrants)
        self.explorer = Task(EXPLORER, EXPLORER_SHARE, _PARALLEL_CORES)

    @property
    def useful(self) -> list[Entrant]:
        return [entrant for entrant in self.entrants if not entrant.ending and entrant.decidable & self.undecided]

    @property
    def will_explorer_finish(self) -> bool:
        return self.explorer.expected_seconds < math.inf

    def take_forecast(self, work: float, expected: float) -> None:
        """Note the explorer's seconds so far, and those that it expects in all. Its forecasts tend to be low."""
        self.explorer.expected_seconds = max(expected, MIN_EXPECTED_FACTOR * work)

    def tasks(self) -> list[Task]:
        """Return the tasks that compete for the cores, with their estimates."""
        for entrant in self.useful:
            is_trusted = entrant.is_promising and self._saves_time(entrant)
            entrant.expected_seconds = PROMISE_FACTOR * entrant.end_of_turn if is_trusted else math.inf
            entrant.cores = _PARALLEL_CORES if is_trusted else 1
        return [self.explorer, *self.useful]

    def _saves_time(self, entrant: Entrant) -> bool:
        """A proof of some properties is worth nothing if the explorer needs all states for another, and gets them."""
        return not self.will_explorer_finish or self.undecided <= entrant.decidable
