"""The engines that get turns once the explorer is far from its end: decision diagrams, and random runs."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace

from conclave.base.deadline import Deadline
from conclave.checking.companion import HEAD_START, Companion, Found
from conclave.checking.engines.bdd import CONFIRMS, DIAGRAMS, EXACTLY, has_diagrams
from conclave.runs.forecast import Forecast
from conclave.runs.progress import Progress
from conclave.runs.request import Request

RANDOM = "simulate"
FAR = 3
"""The explorer is far from its end if it will probably find so many times the states that it has."""
PATIENCE = 45.0
"""Seconds for which the explorer leaves its cores to diagrams with links as sets; then it goes on beside them."""
RANDOM_AFTER, RANDOM_FOR = 5.0, 20.0
"""Seconds after which random runs begin if diagrams have no proof yet, and for which they go on."""
ENOUGH = 120.0
"""Seconds after which the other engines have had their turns, if a property of runs is open."""
LONG = 30.0
"""Seconds after which the explorer counts as far from its end, whatever the forecast is."""
BYTES = 25
"""For each state of the forecast: a state takes 10 to 16, and the forecast is too low by half at least."""


class LaterTurns:
    """Starts these engines beside an explorer that says how far it is. hear: is told of each answer, in a thread."""

    def __init__(self, request: Request, hear: Callable[[Found], None]) -> None:
        self._request, self._hear, self._forecast = request, hear, Forecast()
        self._begun: float | None = None
        self._diagrams: Companion | None = None
        self._random: Companion | None = None

    def watch(self, progress: Progress) -> None:
        """Start or stop what is due."""
        request, memory = self._request, self._request.memory
        self._forecast.note(progress)
        if self._begun is None:
            is_time = progress.seconds > HEAD_START or progress.memory > memory // 4
            if not (is_time and self._forecast.states > FAR * progress.states) and progress.seconds < LONG:
                return
            self._begun = time.perf_counter()
            if has_diagrams():
                self._diagrams = Companion(request, DIAGRAMS, memory // 2, self._hear, is_eager=True)
        if self._random is None and self.doing != CONFIRMS and self._elapsed > RANDOM_AFTER:
            briefly = replace(request, deadline=Deadline(RANDOM_FOR))
            self._random = Companion(briefly, RANDOM, memory // 8, self._hear, is_eager=True)
        if progress.memory > memory // 2 and not self.go_first(progress):
            self.stop()

    def go_first(self, progress: Progress) -> bool:
        """Whether the explorer had better wait: a proof is likely, and needs its cores or its memory."""
        if self.doing in ("", EXACTLY):
            return False
        return self.doing == CONFIRMS or self._elapsed < PATIENCE or progress.memory > self._request.memory // 2

    @property
    def doing(self) -> str:
        """What the diagrams are at; empty if they are not at work."""
        return "" if self._diagrams is None or self._diagrams.has_ended else self._diagrams.doing or "decision diagrams"

    @property
    def left_out(self) -> frozenset[str]:
        """The properties that have turned out not to be asked of this configuration."""
        return frozenset() if self._diagrams is None else self._diagrams.left_out

    @property
    def are_over(self) -> bool:
        """Whether each has had its turn."""
        return self._elapsed > ENOUGH and self.doing in ("", EXACTLY)

    def will_not_fit(self) -> bool:
        """Whether the explorer will probably run out of memory."""
        return self._begun is not None and self._forecast.states * BYTES > self._request.memory

    def stop(self) -> None:
        """End their processes."""
        for one in (self._diagrams, self._random):
            if one is not None:
                one.stop()

    @property
    def _elapsed(self) -> float:
        return 0.0 if self._begun is None else time.perf_counter() - self._begun
