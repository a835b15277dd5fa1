"""The portfolio scheduler: starts BDDs and random simulation once the explorer is far from finishing.

These engines take cores from the explorer. While its states will probably fit into memory, BDDs get a short trial and
continue only if a proof looks likely. Both get full time slices if the states will not fit or the explorer is slow.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from conclave.base.deadline import Deadline
from conclave.checking.engine import BDD, PHASE_CONFIRM
from conclave.checking.engines.bdd import has_bdd_library
from conclave.checking.portfolio.worker import HEAD_START_SECONDS, PortfolioWorker, WorkerVerdict
from conclave.runs.forecast import Forecast
from conclave.runs.progress import Progress
from conclave.runs.request import Request

SIMULATE = "simulate"
FAR_FACTOR = 3
"""The explorer is far from finishing if the forecast exceeds its current state count by this factor."""
TRUST_SECONDS = 10.0
"""A forecast that the explorer is nearly done is trusted only this early in the search."""
SLOW_SECONDS = 30.0
"""After this time, the explorer counts as far from finishing regardless of the forecast."""
TRIAL_SECONDS = 5.0
"""After this time, unpromising BDDs yield to an explorer whose states will fit."""
MAX_PAUSE_SECONDS = 45.0
"""How long the explorer pauses for promising BDDs. Afterwards, all engines run in parallel."""
SIMULATE_SECONDS = 20.0
GIVE_UP_SECONDS = 120.0
"""After this time, the other engines are no longer expected to decide an open temporal property."""
BYTES_PER_STATE = 25
"""Memory per forecast state. A state takes 10 to 16 bytes, and the forecast is too low by at least half."""


class PortfolioScheduler:
    """Starts and stops the BDD and simulation workers according to the explorer's progress.

    on_verdict: called with each worker's verdicts, from a background thread.
    is_near_end: whether the forecast says that the explorer is nearly done.
    left_out: the properties that turned out not to apply to this configuration.
    """

    def __init__(self, request: Request, on_verdict: Callable[[WorkerVerdict], None]) -> None:
        self._request, self._on_verdict, self._forecast = request, on_verdict, Forecast()
        self._clock: Deadline | None = None
        self._bdd: PortfolioWorker | None = None
        self._simulator: PortfolioWorker | None = None
        self._state_bytes: float = BYTES_PER_STATE
        self.is_near_end = False
        self._is_postponed, self._promised_at = False, 0.0
        self.left_out = frozenset[str]()

    def update(self, progress: Progress) -> None:
        """Update the forecast from the explorer's progress, and start or stop workers accordingly."""
        request, memory = self._request, self._request.memory
        if progress.memory and progress.states and not progress.has_all_states:
            self._forecast.record(progress)
            # With symmetry reduction, most states take no memory.
            self._state_bytes = min(BYTES_PER_STATE, 2 * progress.memory / progress.states)
            self.is_near_end = (
                progress.seconds < TRUST_SECONDS and 0 < self._forecast.states <= FAR_FACTOR * progress.states
            )
        if self._clock is None:
            is_time = progress.seconds > HEAD_START_SECONDS or progress.memory > memory // 4
            if (
                not (is_time and self._forecast.states > FAR_FACTOR * progress.states)
                and progress.seconds < SLOW_SECONDS
            ):
                return
            self._clock = Deadline()
            self._start_bdd()
        self.left_out |= frozenset() if self._bdd_progress is None else self._bdd_progress.left_out
        if self._is_promising or (self.phase and self._bdd_progress is None):  # compiling is not part of the trial
            self._promised_at = self._elapsed
        if progress.memory > memory // 2 and not self.should_pause(progress):
            self._is_postponed = False
            self.stop()
        elif self.will_not_fit() or self._elapsed > MAX_PAUSE_SECONDS:
            if self._is_postponed:
                self._start_bdd()
            if self._simulator is None and self.phase != PHASE_CONFIRM and self._elapsed > TRIAL_SECONDS:
                brief = replace(request, deadline=Deadline(SIMULATE_SECONDS))
                self._simulator = PortfolioWorker(brief, SIMULATE, memory // 8, self._on_verdict, is_eager=True)
        elif self._elapsed > self._promised_at + TRIAL_SECONDS and self._bdd is not None and self.phase:
            self._bdd.stop()
            self._is_postponed = True

    def should_pause(self, progress: Progress) -> bool:
        """Return whether the explorer should yield to a BDD proof that is likely or is the only hope."""
        if self.phase and self._elapsed < TRIAL_SECONDS and self.will_not_fit():
            return True
        is_tight = progress.memory > self._request.memory // 2
        return self._is_promising and (self.phase == PHASE_CONFIRM or self._elapsed < MAX_PAUSE_SECONDS or is_tight)

    @property
    def phase(self) -> str:
        """The current phase of the BDD worker, or "" if it is not running."""
        if self._bdd is None or self._bdd.is_finished:
            return ""
        return "decision diagrams" if self._bdd_progress is None else self._bdd_progress.activity

    @property
    def is_exhausted(self) -> bool:
        return self._elapsed > max(GIVE_UP_SECONDS, self._promised_at + TRIAL_SECONDS)

    def will_not_fit(self) -> bool:
        return self._clock is not None and self._forecast.states * self._state_bytes > self._request.memory

    def stop(self) -> None:
        for worker in (self._bdd, self._simulator):
            if worker is not None:
                worker.stop()

    def _start_bdd(self) -> None:
        self._is_postponed = False
        if has_bdd_library():
            self._bdd = PortfolioWorker(self._request, BDD, self._request.memory // 2, self._on_verdict, is_eager=True)

    @property
    def _bdd_progress(self) -> Progress | None:
        return None if self._bdd is None else self._bdd.progress

    @property
    def _is_promising(self) -> bool:
        return bool(self.phase) and self._bdd_progress is not None and self._bdd_progress.is_promising

    @property
    def _elapsed(self) -> float:
        return 0.0 if self._clock is None else self._clock.elapsed
