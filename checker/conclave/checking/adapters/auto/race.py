"""What the default engine knows of its engines, and which of them are worth a turn. It runs nothing itself."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import field

from conclave.base.lazy_dataclass import dataclass
from conclave.base.scheduler import Task
from conclave.checking.engine import PortfolioRole
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.engine_names import EXPLORER, POR

HEAD_START_SECONDS = 1.5
"""The explorer works alone for this much processor time. Most checks end in it, with the same output each time.
Only ``por`` joins earlier, once the explorer expects to need more than that from there on."""
OPENING_SECONDS = 4.0
"""After this much time of its own, an engine has its ``long_share``."""
PATIENCE_SECONDS = 120.0
"""Without a time limit, the other engines get this long for what the explorer will not decide. They also keep their
whole shares beside a search that expects to take longer."""
PROMISE_FACTOR = 8.0
"""Multiplies the share of an engine that is on its way to a proof, and divides that of one that saves no time."""
_HOPELESS_SHARE = 0.5
"""The share of a search that does not expect to finish. It may still find a counterexample."""
_PROMISING_SHARE = 24.0
"""Beside such a search, all promises count the same: many are not kept."""
_TRIAL_SECONDS = 1.2
_TRIAL_FACTOR = 4.0
"""Beside a long search, ``por`` has this many times its share at first: it often needs no more than such a trial."""
_TIME_LIMIT_SHARE = 1 / 3
"""Forecasts tend to be low. So the check relies on a search only if it expects to take this share of the limit."""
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
    answers: int = 0


class Race:
    """undecided: the requested properties that have no answer yet."""

    def __init__(self, requested: Iterable[str], entrants: Iterable[Entrant], time_limit: float | None = None) -> None:
        self._time_limit = time_limit or math.inf
        self._is_search_long = False
        self.is_searching = True
        self.undecided = set(requested)
        self._requested = frozenset(self.undecided)
        self.entrants = list(entrants)
        self.explorer = Task(EXPLORER, cores=_PARALLEL_CORES)

    @property
    def useful(self) -> list[Entrant]:
        return [entrant for entrant in self.entrants if not entrant.ending and entrant.decidable & self.undecided]

    @property
    def is_explorer_alone(self) -> bool:
        """Whether no other engine competes yet."""
        return self._has_head_start and not self._is_search_long

    @property
    def _has_head_start(self) -> bool:
        return self.is_searching and self.explorer.seconds < HEAD_START_SECONDS

    def take_forecast(self, wall_seconds: float, elapsed: float = 0.0) -> None:
        """Note how long the explorer expects to take in all. A busy machine must not make a model look large."""
        if wall_seconds > self._time_limit:
            wall_seconds = math.inf
        explorer = self.explorer
        pace = min(1.0, explorer.seconds / explorer.wall_seconds) if explorer.wall_seconds else 1.0
        explorer.expected_seconds = pace * wall_seconds
        self._is_search_long |= pace * (wall_seconds - elapsed) > HEAD_START_SECONDS

    def tasks(self) -> list[Task]:
        """Return the tasks that compete for the cores, with their present shares."""
        useful = [entrant for entrant in self.useful if not self._has_head_start or self._is_on_trial(entrant)]
        for entrant in useful:
            entrant.share = self._share_of(entrant)
            # The threads of a search that will not finish would only slow the trial down.
            is_alone = self._has_head_start and self._is_search_hopeless and entrant.seconds < _TRIAL_SECONDS
            entrant.cores = _PARALLEL_CORES if is_alone else 1
        is_long_in_vain = self._is_search_hopeless and self.explorer.seconds >= OPENING_SECONDS
        self.explorer.share = _HOPELESS_SHARE if is_long_in_vain else 1.0
        return [self.explorer, *useful]

    @property
    def _is_search_hopeless(self) -> bool:
        return not self.is_searching or self.explorer.expected_seconds >= PATIENCE_SECONDS

    def _share_of(self, entrant: Entrant) -> float:
        share = self._plain_share(entrant)
        if self._is_search_needed_despite(entrant):
            return min(share, entrant.role.time_share) / PROMISE_FACTOR
        if entrant.is_promising:
            return _PROMISING_SHARE if self._is_search_hopeless else entrant.role.time_share * PROMISE_FACTOR
        if self._is_on_trial(entrant) and entrant.seconds < _TRIAL_SECONDS:
            return share * _TRIAL_FACTOR
        return share

    def _is_on_trial(self, entrant: Entrant) -> bool:
        return entrant.name == POR and self._is_search_long and self.undecided <= entrant.decidable

    def _plain_share(self, entrant: Entrant) -> float:
        role = entrant.role
        long_share = role.long_share or role.time_share
        if entrant.seconds >= OPENING_SECONDS:
            return long_share
        if self._is_search_hopeless:  # the check will be long
            return max(role.time_share, long_share)
        return role.time_share

    def _is_search_needed_despite(self, entrant: Entrant) -> bool:
        """Return whether the check waits for the explorer anyway. It mostly takes a search to exclude model errors."""
        if entrant.name == POR and NO_MODEL_ERROR.name in entrant.decidable:
            return False
        if self.undecided == {NO_MODEL_ERROR.name} != self._requested:
            return True  # the explorer either finishes, or finds that its states will not fit
        is_in_reach = self.explorer.expected_seconds < min(PATIENCE_SECONDS, _TIME_LIMIT_SHARE * self._time_limit)
        return NO_MODEL_ERROR.name in self._requested and is_in_reach
