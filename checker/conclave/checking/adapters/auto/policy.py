"""The policy of the default engine: which engines compete for the cores, and with which shares. It runs nothing.

``PortfolioPolicy.outlook`` sums up the explorer's forecast, and ``PortfolioPolicy.contenders`` draws the consequences.
A check has three phases:

1. The explorer works alone.
2. If it expects to take a while, ``por`` gets a short *trial*: its reduction mostly helps at once or not at all.
3. All engines take turns. One that reports that it is close to a proof is *promising*, and gets a larger share.

Equal shares from the start would slow the common case, a search that fits, by the number of engines. Choosing one
engine from the text of a model would fail, since the best one changes with n and the faults.

The constants are an engine's own processor time, or a share relative to the explorer's usual 1. They cannot make a
verdict wrong. They decide how soon it comes, and so whether a property is still unknown when the check stops.

Each constant says what half or twice its value would do. The checks that it names are those of
``python -m benchmarks.policy``, with or without ``--held-out``, which replays recorded engines in seconds.
"""

import math
from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum, auto

from conclave.base.scheduler import Contender
from conclave.checking.engine import PortfolioRole
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER, POR, SIMULATE

HEAD_START_SECONDS = 1.5
"""The explorer has this long whatever it forecasts. With less, the output of small checks varies from run to run.
With more, ``vote.py n=5`` takes twice as long."""
_SHORT_SECONDS = 7.0
"""A search that ends by then works alone. Less slows ``zookeeper n=3``; more slows ``paxos n=5 crashes=1``."""
PATIENCE_SECONDS = 120.0
"""A longer search is hopeless. Less slows ``raft n=5``. ``stopping.py`` waits this long for the other engines."""
_OPENING_SECONDS = 2.4
"""Then an engine has its ``long_share``. With less, ``simulate`` misses the lasso of ``paxos n=5 crashes=1``."""

_TRIAL_SECONDS = 1.2
"""The trial of ``por``. With less, it ends before ``vote.py n=5`` is decided."""
_TRIAL_SHARE = 32.0
"""Puts the trial before any search that it could shorten."""
_HIGH_CONCURRENCY = 0.75
"""If this share of the pairs of steps commute, even a short search is interrupted for a trial.
With more, ``ring n=6`` takes almost twice as long."""
_QUICK_TRIAL_SECONDS = 0.5
"""What such a trial takes. With less, it interrupts searches that would end sooner; with more, ``ring n=6`` waits."""

_PROMISE_FACTOR = 8.0
"""Multiplies the share of a promising engine, and divides that of one that saves no time. Less slows ``vr.py``."""
_PROMISING_SHARE = 24.0
"""The share of every promising engine beside a hopeless search. It is the same for all, since many still fail.
Less slows ``vote.py n=5`` by a third."""

# The following are for ``python -m benchmarks.commands five-nodes``, whose questions are not among the recorded ones.

_FORECAST_SECONDS = 12.0
"""The explorer keeps up with promising engines for this long.
With less, ``conclave run chang-roberts-tolerant n=5 crashes=1`` stays unknown."""

_TIMED_SECONDS = 60.0
"""With durations, the explorer is favored for this long. With less, it is cut off in checks of five nodes."""
_RUNNER_UP_SHARE = 0.5
"""The share of an engine that may still win. With less, ``every-n`` has under 16 s of a minute for a proof."""
_OUTSIDER_SHARE = 1 / 32
"""The share of each other engine. Together they take a tenth of the time."""

_PARALLEL_CORES = 2
"""The explorer can use all cores. It counts as this many, so that a larger machine runs all engines at once."""


class SearchState(Enum):
    """Whether the explorer is at work, or why the others go on without it."""

    RUNNING = auto()
    OUT_OF_MEMORY = auto()
    UNBOUNDED = auto()
    """Something in the model grows forever."""


class Outlook(Enum):
    """What to expect of the explorer."""

    SHORT = auto()
    """It will finish before another engine is likely to."""
    IN_REACH = auto()
    HOPELESS = auto()
    """It has given up, or does not expect to finish."""


@dataclass(eq=False)
class Entrant(Contender):
    """An engine beside the explorer.

    decidable: the properties that it may decide.
    ending: why it takes no more turns, for the user; empty while it does.
    answers: the number of properties that it has decided.
    """

    role: PortfolioRole = field(kw_only=True)
    decidable: frozenset[str] = field(kw_only=True)
    is_promising: bool = False
    ending: str = ""
    answers: int = 0


class PortfolioPolicy:
    """Shares out the cores in one check. ``undecided`` has the requested properties without an answer."""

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
        self.search = SearchState.RUNNING
        self.undecided = set(requested)
        self._requested = frozenset(self.undecided)
        self.entrants = list(entrants)
        self.explorer = Contender(EXPLORER, cores=_PARALLEL_CORES)

    @property
    def useful(self) -> list[Entrant]:
        """The engines that may still decide something."""
        return [entrant for entrant in self.entrants if not entrant.ending and entrant.decidable & self.undecided]

    @property
    def is_only_model_error_open(self) -> bool:
        return self.undecided == {NO_MODEL_ERROR.name}

    # The explorer.

    @property
    def is_searching(self) -> bool:
        return self.search is SearchState.RUNNING

    def end_search(self, state: SearchState) -> None:
        self.search = state
        self.explorer.expected_seconds = math.inf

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
        """With durations, the clocks make proofs rare. And forecasts are far too high, so they are ignored."""
        return self._has_durations and self.is_searching and self.explorer.seconds < _TIMED_SECONDS

    @property
    def _needs_better_forecast(self) -> bool:
        """Early forecasts are unreliable. If the search is needed, promising engines must not starve it for one."""
        is_opening = self.is_searching and self.explorer.seconds < _FORECAST_SECONDS
        has_rival = any(entrant.is_promising and entrant.name != POR for entrant in self.useful)
        return is_opening and has_rival and NO_MODEL_ERROR.name in self.undecided

    # The other engines.

    def contenders(self) -> list[Contender]:
        """Return the contenders that compete for the cores, with their present shares."""
        competing = [entrant for entrant in self.useful if self._competes(entrant)]
        for entrant in competing:
            entrant.share = self._share_of(entrant)
            # A trial that will probably win pauses the search, whose threads would slow it down.
            is_favorite = self._is_concurrent and self._is_on_trial(entrant) and not self.is_open_to_all
            entrant.cores = _PARALLEL_CORES if is_favorite else 1
        self.explorer.share = _PROMISING_SHARE if self._needs_better_forecast else 1.0
        return [self.explorer, *competing]

    def _competes(self, entrant: Entrant) -> bool:
        return self.is_open_to_all or self._is_on_trial(entrant) or entrant.is_promising

    def _is_on_trial(self, entrant: Entrant) -> bool:
        is_due = entrant.name == POR and self._calls_for_trial and entrant.seconds < _TRIAL_SECONDS
        return is_due and self._can_end_check(entrant)

    def _can_end_check(self, entrant: Entrant) -> bool:
        return self.undecided <= entrant.decidable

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
        if self.is_only_model_error_open and len(self._requested) > 1:
            return True  # the explorer either finishes, or finds that its states will not fit
        return NO_MODEL_ERROR.name in self._requested and self.outlook in (Outlook.SHORT, Outlook.IN_REACH)


def _has_chance_with_durations(entrant: Entrant) -> bool:
    """``every-n`` leaves the clocks out, and its proof of safety is all that is left if the search fails."""
    is_opening = entrant.name in (SIMULATE, POR) and entrant.seconds < _OPENING_SECONDS
    return entrant.name == EVERY_N or is_opening or entrant.is_promising
