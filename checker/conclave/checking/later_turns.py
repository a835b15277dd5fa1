"""The engines that get turns once the explorer is far from its end: decision diagrams, and random runs.

They take cores from the explorer. So while its states will probably fit, diagrams get a short trial, and go on only if
a proof is likely. The others have their full turns when the states will not fit, or when the explorer takes long.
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
"""The explorer is far from its end if it will probably find so many times the states that it has."""
SOON = 10.0
"""Seconds for which a forecast is believed that it is near its end."""
LONG = 30.0
"""Seconds after which the explorer counts as far from its end, whatever the forecast is."""
TRIAL = 5.0
"""Seconds after which diagrams that promise nothing give way to an explorer whose states will fit."""
PATIENCE = 45.0
"""Seconds for which the explorer leaves its cores to promising diagrams; after them, all have their full turns."""
RANDOM_FOR = 20.0
"""Seconds for which random runs go on."""
ENOUGH = 120.0
"""Seconds after which the other engines have had their turns, if a property of runs is open."""
BYTES = 25
"""For each state of the forecast: a state takes 10 to 16, and the forecast is too low by half at least."""


class LaterTurns:
    """Starts these engines beside an explorer that says how far it is. hear: is told of each answer, in a thread.

    is_near_its_end: of the explorer, by the forecast.
    left_out: the properties that have turned out not to be asked of this configuration.
    """

    def __init__(self, request: Request, hear: Callable[[Found], None]) -> None:
        self._request, self._hear, self._forecast = request, hear, Forecast()
        self._begun: Deadline | None = None
        self._diagrams: Companion | None = None
        self._random: Companion | None = None
        self._bytes: float = BYTES
        self.is_near_its_end = False
        self._is_put_off, self._promised_at = False, 0.0
        self.left_out = frozenset[str]()

    def watch(self, progress: Progress) -> None:
        """Start or stop what is due."""
        request, memory = self._request, self._request.memory
        if progress.memory and progress.states and not progress.has_all_states:
            self._forecast.note(progress)
            # Up to symmetry, most states take no memory.
            self._bytes = min(BYTES, 2 * progress.memory / progress.states)
            self.is_near_its_end = progress.seconds < SOON and 0 < self._forecast.states <= FAR * progress.states
        if self._begun is None:
            is_time = progress.seconds > HEAD_START or progress.memory > memory // 4
            if not (is_time and self._forecast.states > FAR * progress.states) and progress.seconds < LONG:
                return
            self._begun = Deadline()
            self._start_diagrams()
        self.left_out |= frozenset() if self._told is None else self._told.left_out
        if self._is_promising or (self.doing and self._told is None):  # compiling is no part of the trial
            self._promised_at = self._elapsed
        if progress.memory > memory // 2 and not self.go_first(progress):
            self._is_put_off = False
            self.stop()
        elif self.will_not_fit() or self._elapsed > PATIENCE:
            if self._is_put_off:
                self._start_diagrams()
            if self._random is None and self.doing != CONFIRMS and self._elapsed > TRIAL:
                briefly = replace(request, deadline=Deadline(RANDOM_FOR))
                self._random = Companion(briefly, RANDOM, memory // 8, self._hear, is_eager=True)
        elif self._elapsed > self._promised_at + TRIAL and self._diagrams is not None and self.doing:
            self._diagrams.stop()
            self._is_put_off = True

    def go_first(self, progress: Progress) -> bool:
        """Whether the explorer had better wait: a proof is likely, or the only hope, and needs its cores or memory."""
        if self.doing and self._elapsed < TRIAL and self.will_not_fit():
            return True
        is_tight = progress.memory > self._request.memory // 2
        return self._is_promising and (self.doing == CONFIRMS or self._elapsed < PATIENCE or is_tight)

    @property
    def doing(self) -> str:
        """What the diagrams are at; empty if they are not at work."""
        if self._diagrams is None or self._diagrams.has_ended:
            return ""
        return "decision diagrams" if self._told is None else self._told.doing

    @property
    def are_over(self) -> bool:
        """Whether each has had its turn."""
        return self._elapsed > max(ENOUGH, self._promised_at + TRIAL)

    def will_not_fit(self) -> bool:
        """Whether the explorer will probably run out of memory."""
        return self._begun is not None and self._forecast.states * self._bytes > self._request.memory

    def stop(self) -> None:
        """End their processes."""
        for one in (self._diagrams, self._random):
            if one is not None:
                one.stop()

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
