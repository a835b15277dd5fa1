"""What the default engine knows of its engines, and which of them are worth a turn. It runs nothing itself."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from conclave.base.scheduler import Task
from conclave.checking.engine import PortfolioRole
from conclave.language.properties import NO_MODEL_ERROR
from conclave.runs.engine_names import EXPLORER, POR

HEAD_START_SECONDS = 1.5
"""The explorer works alone for this much processor time. Most checks end in it, with the same output each time."""
PATIENCE_SECONDS = 120.0
"""Without a time limit, the other engines get this long for what the explorer will not decide. They also keep their
whole shares beside a search that expects to take longer."""
PROMISE_FACTOR = 8.0
"""Multiplies the share of an engine that is on its way to a proof, and divides that of one that saves no time."""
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
        self._requested = frozenset(self.undecided)
        self.entrants = list(entrants)
        self.explorer = Task(EXPLORER, cores=_PARALLEL_CORES)

    @property
    def useful(self) -> list[Entrant]:
        return [entrant for entrant in self.entrants if not entrant.ending and entrant.decidable & self.undecided]

    def take_forecast(self, wall_seconds: float) -> None:
        """Note how long the explorer expects to take. A busy machine must not make a model look large."""
        explorer = self.explorer
        pace = min(1.0, explorer.seconds / explorer.wall_seconds) if explorer.wall_seconds else 1.0
        explorer.expected_seconds = pace * wall_seconds

    def tasks(self) -> list[Task]:
        """Return the tasks that compete for the cores, with their present shares."""
        useful = self.useful
        for entrant in useful:
            entrant.share = self._share_of(entrant)
        return [self.explorer, *useful]

    def _share_of(self, entrant: Entrant) -> float:
        share = entrant.role.time_share
        if self._is_search_needed_despite(entrant):
            return share / PROMISE_FACTOR
        return share * PROMISE_FACTOR if entrant.is_promising else share

    def _is_search_needed_despite(self, entrant: Entrant) -> bool:
        """Return whether the check waits for the explorer anyway. It mostly takes a search to exclude model errors."""
        if entrant.name == POR and NO_MODEL_ERROR.name in entrant.decidable:
            return False
        if self.undecided == {NO_MODEL_ERROR.name} != self._requested:
            return True  # the explorer either finishes, or finds that its states will not fit
        return NO_MODEL_ERROR.name in self._requested and self.explorer.expected_seconds < PATIENCE_SECONDS
