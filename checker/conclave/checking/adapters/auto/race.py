"""The policy of the default engine: which engines compete for the cores, and with which shares. It runs nothing.

``Race.outlook`` sums up the explorer's forecast, and ``Race.tasks`` draws the consequences. All times are an engine's
own processor time. ``python -m benchmarks.policy`` shows at once what a change of a constant does to long checks;
the rows that are named here are those of ``python -m benchmarks --brief``.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum, auto

from conclave.base.scheduler import Task
from conclave.checking.engine import PortfolioRole
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER, POR, SIMULATE

HEAD_START_SECONDS = 1.5
"""The explorer has this long whatever it forecasts. With less, the output of small checks varies from run to run."""
_SHORT_SECONDS = 6.0
"""A search that ends by then works alone. With less, the large rows of Bully and Ring lose a second to the others."""
PATIENCE_SECONDS = 120.0
"""A longer search is hopeless. Without a time limit, the other engines get this long for what it will not decide."""
_TIME_LIMIT_SHARE = 1 / 3
"""A search is in reach if it expects to take this share of the limit. Forecasts are low: with more, time runs out."""
_OPENING_SECONDS = 4.0
"""Then an engine has its ``long_share``. With less, ``simulate`` misses the violations of ``benchmarks.policy``."""

_TRIAL_SECONDS = 1.2
"""The trial of ``por``. With less, it ends before Chang-Roberts n=20 is decided. A trial in vain loses all of it."""
_TRIAL_SHARE = 32.0
"""Puts the trial before any search that it could shorten."""
_HIGH_CONCURRENCY = 0.75
"""If this share of the pairs of steps commute, a trial mostly succeeds. With less, VR pays for one in vain."""
_QUICK_TRIAL_SECONDS = 0.5
"""What such a trial takes. With less, it interrupts searches that would end sooner; with more, rings wait."""

_PROMISE_FACTOR = 8.0
"""Multiplies the share of an engine that is on its way to a proof, and divides that of one that saves no time."""
_HOPELESS_SHARE = 0.5
"""The share of a hopeless search, which may still find a counterexample. More delays every proof."""
_PROMISING_SHARE = 24.0
"""Beside such a search, all promises count the same: many are not kept."""
_FORECAST_SECONDS = 12.0
"""For so long, the explorer keeps up with them. With less, ``chang-roberts-tolerant n=5 crashes=1`` stays unknown."""

_TIMED_SECONDS = 60.0
"""With durations, the explorer is favored for this long. With less, it is cut off in checks of five nodes."""
_TIMED_OPENING_SECONDS = 2.0
"""Meanwhile, ``simulate`` and ``por`` have this long to show their use. With less, they only compile."""
_RUNNER_UP_SHARE = 0.5
"""The share of an engine with a chance. With less, ``every-n`` has under 16 s of a minute for a proof."""
_OUTSIDER_SHARE = 1 / 32
"""The share of each other engine. Together they take a tenth of the time."""

_PARALLEL_CORES = 2
"""The explorer can use all cores. It counts as this many, so that a larger machine runs all engines at once."""


class Outlook(Enum):
    """What to expect of the explorer."""

    SHORT = auto()
    """It will finish before another engine is likely to."""
    IN_REACH = auto()
    DOUBTFUL = auto()
    """It expects to finish, but with little time to spare."""
    HOPELESS = auto()
    """It has given up, or does not expect to finish."""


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

    def __init__(
        self,
        requested: Iterable[str],
        entrants: Iterable[Entrant],
        time_limit: float | None = None,
        has_durations: bool = False,
    ) -> None:
        self._time_limit = time_limit or math.inf
        self._has_durations = has_durations
        self._has_forecast = False
        self._is_concurrent = False
        self._is_worth_reducing = False
        self.is_searching = True
        self.undecided = set(requested)
        self._requested = frozenset(self.undecided)
        self.entrants = list(entrants)
        self.explorer = Task(EXPLORER, cores=_PARALLEL_CORES)

    @property
    def useful(self) -> list[Entrant]:
        return [entrant for entrant in self.entrants if not entrant.ending and entrant.decidable & self.undecided]

    # The explorer.

    def take_forecast(self, wall_seconds: float, elapsed: float = 0.0, concurrency: float = 0.0) -> None:
        """Note how long the explorer expects to take in all. A busy machine must not make a model look large."""
        if wall_seconds > self._time_limit:
            wall_seconds = math.inf
        explorer = self.explorer
        pace = min(1.0, explorer.seconds / explorer.wall_seconds) if explorer.wall_seconds else 1.0
        explorer.expected_seconds = pace * wall_seconds

        remaining = pace * (wall_seconds - elapsed)
        self._has_forecast |= remaining > 0  # it has none while it compiles
        self._is_concurrent = concurrency >= _HIGH_CONCURRENCY
        least = _QUICK_TRIAL_SECONDS if self._is_concurrent else _SHORT_SECONDS
        self._is_worth_reducing |= remaining > least

    @property
    def outlook(self) -> Outlook:
        expected = self.explorer.expected_seconds
        if not self.is_searching or expected >= PATIENCE_SECONDS:
            return Outlook.HOPELESS
        if expected >= _TIME_LIMIT_SHARE * self._time_limit:
            return Outlook.DOUBTFUL
        if self._has_forecast and max(expected, self.explorer.seconds) < _SHORT_SECONDS:
            return Outlook.SHORT
        return Outlook.IN_REACH

    @property
    def is_open_to_all(self) -> bool:
        has_head_start = self.is_searching and self.explorer.seconds < HEAD_START_SECONDS
        return not has_head_start and self.outlook is not Outlook.SHORT

    @property
    def is_explorer_alone(self) -> bool:
        return not self.is_open_to_all and not self._calls_for_trial

    @property
    def _calls_for_trial(self) -> bool:
        return self._is_worth_reducing and not self._is_explorer_favored

    @property
    def _is_explorer_favored(self) -> bool:
        """With durations, the provers drown in clocks. And forecasts are far too high, as each instant fans out."""
        return self._has_durations and self.is_searching and self.explorer.seconds < _TIMED_SECONDS

    @property
    def _needs_better_forecast(self) -> bool:
        """Early forecasts are the worst. Unless a proof suffices, promises must not keep it from making later ones."""
        is_opening = self.is_searching and self.explorer.seconds < _FORECAST_SECONDS
        has_rival = any(entrant.is_promising and entrant.name != POR for entrant in self.useful)
        return is_opening and has_rival and NO_MODEL_ERROR.name in self.undecided

    @property
    def _explorer_share(self) -> float:
        if self._needs_better_forecast:
            return _PROMISING_SHARE
        is_in_vain = self.outlook is Outlook.HOPELESS and self.explorer.seconds >= _OPENING_SECONDS
        return _HOPELESS_SHARE if is_in_vain and not self._is_explorer_favored else 1.0

    # The other engines.

    def tasks(self) -> list[Task]:
        """Return the tasks that compete for the cores, with their present shares."""
        competing = [entrant for entrant in self.useful if self._competes(entrant)]
        for entrant in competing:
            entrant.share = self._share_of(entrant)
            entrant.cores = self._cores_of(entrant)
        self.explorer.share = self._explorer_share
        return [self.explorer, *competing]

    def _competes(self, entrant: Entrant) -> bool:
        return self.is_open_to_all or self._is_on_trial(entrant) or entrant.is_promising

    def _is_on_trial(self, entrant: Entrant) -> bool:
        is_due = entrant.name == POR and self._calls_for_trial and entrant.seconds < _TRIAL_SECONDS
        return is_due and self._can_end_check(entrant)

    def _can_end_check(self, entrant: Entrant) -> bool:
        return self.undecided <= entrant.decidable

    def _cores_of(self, entrant: Entrant) -> int:
        """An early trial with better chances than the search pauses it, as its threads would slow the trial down."""
        is_early_trial = self._is_on_trial(entrant) and not self.is_open_to_all
        is_favorite = self._is_concurrent or self.outlook is Outlook.HOPELESS
        return _PARALLEL_CORES if is_early_trial and is_favorite else 1

    def _share_of(self, entrant: Entrant) -> float:
        is_proof_enough = entrant.name == EVERY_N and self._can_end_check(entrant)
        if self._is_explorer_favored and not is_proof_enough:
            return _RUNNER_UP_SHARE if _has_chance_with_durations(entrant) else _OUTSIDER_SHARE
        if self._is_search_needed_despite(entrant):
            return min(self._plain_share(entrant), entrant.role.time_share) / _PROMISE_FACTOR
        if self._is_on_trial(entrant):
            return _TRIAL_SHARE
        if entrant.is_promising and self.outlook is Outlook.HOPELESS:
            return _PROMISING_SHARE
        if entrant.is_promising:
            return entrant.role.time_share * _PROMISE_FACTOR
        return self._plain_share(entrant)

    def _plain_share(self, entrant: Entrant) -> float:
        role = entrant.role
        long_share = role.long_share or role.time_share
        if entrant.seconds >= _OPENING_SECONDS:
            return long_share
        if self.outlook is Outlook.HOPELESS:  # the check will be long
            return max(role.time_share, long_share)
        return role.time_share

    def _is_search_needed_despite(self, entrant: Entrant) -> bool:
        """Return whether the check waits for the explorer anyway. It mostly takes a search to exclude model errors."""
        if entrant.name == POR and NO_MODEL_ERROR.name in entrant.decidable:
            return False
        if self.undecided == {NO_MODEL_ERROR.name} != self._requested:
            return True  # the explorer either finishes, or finds that its states will not fit
        return NO_MODEL_ERROR.name in self._requested and self.outlook in (Outlook.SHORT, Outlook.IN_REACH)


def _has_chance_with_durations(entrant: Entrant) -> bool:
    """``every-n`` leaves the clocks out, and its proof of safety is all that is left if the search fails."""
    is_opening = entrant.name in (SIMULATE, POR) and entrant.seconds < _TIMED_OPENING_SECONDS
    return entrant.name == EVERY_N or is_opening or entrant.is_promising
