"""What the default engine knows of its engines, and which of them are worth a turn. It runs nothing itself."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, field

from conclave.base.scheduler import Task
from conclave.checking.engine import PortfolioRole
from conclave.language.properties import NO_MODEL_ERROR
from conclave.runs.engine_names import EXPLORER, POR

HEAD_START_SECONDS = 1.5
"""The explorer works alone for this much processor time. Most checks end in it, with the same output each time."""
EXPLORER_SHARE = 0.25
"""It counts only if the explorer does not expect to finish, and can at best refute a property."""
MIN_EXPECTED_FACTOR = 1.5
"""Whatever the forecast says, a search that is still running is expected to take this many times as long."""
PROMISE_FACTOR = 2.0
"""For the share of an engine that reports progress towards a proof. Many such proofs fail all the same."""
OVERDUE_FACTOR = 1 / 4
"""For the share of an engine that has had its usual time."""
PARTIAL_FACTOR = 1 / 16
"""For the share of an engine whose answers would hardly spare the explorer a search that it is going to finish."""
_PARALLEL_CORES = 2
"""The explorer can use all cores. It counts as this many, so that a larger machine runs all engines at once."""


@dataclass(eq=False)
class Entrant(Task):
    """An engine beside the explorer.

    decidable: the properties that it may decide.
    ending: why it takes no more turns.
    """

    role: PortfolioRole = field(kw_only=True)
    decidable: frozenset[str] = field(kw_only=True)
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

    def take_forecast(self, wall_seconds: float) -> None:
        """Note how long the explorer expects to take. A busy machine must not make a model look large."""
        explorer = self.explorer
        pace = min(1.0, explorer.seconds / explorer.wall_seconds) if explorer.wall_seconds else 1.0
        explorer.expected_seconds = max(pace * wall_seconds, MIN_EXPECTED_FACTOR * explorer.seconds)

    def tasks(self) -> list[Task]:
        """Return the tasks that compete for the cores, with their present shares."""
        useful = self.useful
        for entrant in useful:
            entrant.share = self._share_of(entrant)
        return [self.explorer, *useful]

    def _share_of(self, entrant: Entrant) -> float:
        share = entrant.role.time_share
        if entrant.is_promising:
            share *= PROMISE_FACTOR
        if entrant.seconds >= entrant.role.usual_seconds:
            share *= OVERDUE_FACTOR

        likely = entrant.decidable
        if entrant.name != POR:  # an engine without a list of states rarely excludes all model errors
            likely -= {NO_MODEL_ERROR.name}
        if self.will_explorer_finish and not self.undecided <= likely:
            share *= PARTIAL_FACTOR
        return share
