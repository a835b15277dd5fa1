"""The portfolio scheduler: starts BDDs and random simulation once the explorer is far from finishing.

These engines take cores from the explorer. While its states will probably fit into memory, BDDs get a short trial and
continue only if a proof looks likely. Both get full time slices if the states will not fit or the explorer is slow.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from conclave.base.deadline import Deadline
from conclave.checking.companion import HEAD_START, Companion, Found
from conclave.checking.engine import CONFIRMS, DIAGRAMS
from conclave.checking.engines.bdd import has_diagrams
from conclave.runs.forecast import Forecast
from conclave.runs.progress import Progress
from conclave.runs.request import Request

RANDOM = "simulate"
FAR = 3
"""The explorer is far from finishing if the forecast exceeds its current state count by this factor."""
SOON = 10.0
"""A forecast that the explorer is nearly done is trusted only this early in the search."""
LONG = 30.0
"""After this time, the explorer counts as far from finishing regardless of the forecast."""
TRIAL = 5.0
"""After this time, unpromising BDDs yield to an explorer whose states will fit."""
PATIENCE = 45.0
"""How long the explorer pauses for promising BDDs. Afterwards, all engines run in parallel."""
RANDOM_FOR = 20.0
ENOUGH = 120.0
"""After this time, the other engines are no longer expected to decide an open temporal property."""
BYTES = 25
"""Memory per forecast state. A state takes 10 to 16 bytes, and the forecast is too low by at least half."""


class LaterTurns:
    """Starts and stops the BDD and simulation workers according to the explorer's progress.

    on_verdict: called with each worker's verdicts, from a background thread.
    is_near_end: whether the forecast says that the explorer is nearly done.
    left_out: the properties that turned out not to apply to this configuration.
    """

    def __init__(self, request: Request, on_verdict: Callable[[Found], None]) -> None:
        self._request, self._hear, self._forecast = request, on_verdict, Forecast()
        self._begun: Deadline | None = None
        self._diagrams: Companion | None = None
        self._random: Companion | None = None
        self._bytes: float = BYTES
        self.is_near_its_end = False
        self._is_put_off, self._promised_at = False, 0.0
        self.left_out = frozenset[str]()

    def watch(self, progress: Progress) -> None:
        """Update the forecast from the explorer's progress, and start or stop workers accordingly."""
        request, memory = self._request, self._request.memory
        if progress.memory and progress.states and not progress.has_all_states:
            self._forecast.note(progress)
            # With symmetry reduction, most states take no memory.
            self._bytes = min(BYTES, 2 * progress.memory / progress.states)
            self.is_near_its_end = progress.seconds < SOON and 0 < self._forecast.states <= FAR * progress.states
        if self._begun is None:
            is_time = progress.seconds > HEAD_START or progress.memory > memory // 4
            if not (is_time and self._forecast.states > FAR * progress.states) and progress.seconds < LONG:
                return
            self._begun = Deadline()
            self._start_diagrams()
        self.left_out |= frozenset() if self._told is None else self._told.left_out
        if self._is_promising or (self.doing and self._told is None):  # compiling is not part of the trial
            self._promised_at = self._elapsed
        if progress.memory > memory // 2 and not self.go_first(progress):
            self._is_put_off = False
            self.stop()
        elif self.will_not_fit() or self._elapsed > PATIENCE:
            if self._is_put_off:
                self._start_diagrams()
            if self._random is None and self.doing != CONFIRMS and self._elapsed > TRIAL:
                brief = replace(request, deadline=Deadline(RANDOM_FOR))
                self._random = Companion(brief, RANDOM, memory // 8, self._hear, is_eager=True)
        elif self._elapsed > self._promised_at + TRIAL and self._diagrams is not None and self.doing:
            self._diagrams.stop()
            self._is_put_off = True

    def go_first(self, progress: Progress) -> bool:
        """Return whether the explorer should yield to a BDD proof that is likely or is the only hope."""
        if self.doing and self._elapsed < TRIAL and self.will_not_fit():
            return True
        is_tight = progress.memory > self._request.memory // 2
        return self._is_promising and (self.doing == CONFIRMS or self._elapsed < PATIENCE or is_tight)

    @property
    def doing(self) -> str:
        """The current phase of the BDD worker, or "" if it is not running."""
        if self._diagrams is None or self._diagrams.has_ended:
            return ""
        return "decision diagrams" if self._told is None else self._told.doing

    @property
    def are_over(self) -> bool:
        return self._elapsed > max(ENOUGH, self._promised_at + TRIAL)

    def will_not_fit(self) -> bool:
        return self._begun is not None and self._forecast.states * self._bytes > self._request.memory

    def stop(self) -> None:
        for worker in (self._diagrams, self._random):
            if worker is not None:
                worker.stop()

    def _start_diagrams(self) -> None:
        self._is_put_off = False
        if has_diagrams():
            self._diagrams = Companion(self._request, DIAGRAMS, self._request.memory // 2, self._hear, is_eager=True)

    @property
    def _told(self) -> Progress | None:
        return None if self._diagrams is None else self._diagrams.progress

    @property
    def _is_promising(self) -> bool:
        return bool(self.doing) and self._told is not None and self._told.is_promising

    @property
    def _elapsed(self) -> float:
        return 0.0 if self._begun is None else self._begun.elapsed
