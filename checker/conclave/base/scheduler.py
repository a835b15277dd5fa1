"""Shares the cores among contenders of which nobody knows how long they take: engines, rows of faults, live runs.

Contenders take turns, and each of the first turns doubles the time that a contender has had. The contender whose turn
ends first, measured in its share, comes first. A contender that estimates its whole time counts with a fraction of
that, which lengthens its turn. So no contender starves, and one that needs t seconds has them before the others have
had a fixed multiple of t.
"""

import logging
import math
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from conclave.base.worker import Worker

FIRST_TURN_SECONDS = 1.0
TRUST = 24.0
"""An estimate counts as a turn that is this many times shorter. ``benchmarks.policy`` has the data for both values."""
_LONGEST_TURN_SECONDS = 8.0
"""After a longer turn, a contender that is nearly done would wait for most of a minute."""
_MIN_PACE = 0.1
"""A contender that only waits must lose its turn, too."""

log = logging.getLogger("conclave.scheduler")
"""Says what ran when, at the level DEBUG. ``--verbose`` prints it."""


@dataclass(eq=False)
class Contender:
    """Work that competes for the cores.

    share: its time relative to that of other contenders.
    cores: how many cores it keeps busy.
    expected_seconds: its own estimate of its whole time.
    worker: its process, which the scheduler pauses and resumes. Without one, the contender obeys ``is_running`` itself.
    clock: tells the processor time of a contender without a worker, if that is known.
    seconds: its processor time, so that a busy machine changes the turns little.
    wall_seconds: how long its turns have lasted.
    """

    name: str
    share: float = 1.0
    cores: int = 1
    expected_seconds: float = math.inf
    worker: Worker | None = None
    clock: Callable[[], float | None] = lambda: None
    seconds: float = 0.0
    wall_seconds: float = 0.0
    is_running: bool = False

    def charge(self, interval: float) -> None:
        """Count a part of its turn."""
        self.wall_seconds += interval
        used = self.clock() if self.worker is None else self.worker.processor_seconds
        if used is None:
            self.seconds += interval
        else:
            self.seconds = max(used, self.seconds + _MIN_PACE * interval)

    @property
    def end_of_turn(self) -> float:
        """The value of ``seconds`` at which the present turn ends, or the next one."""
        end = FIRST_TURN_SECONDS
        while end <= self.seconds:
            end += min(end, _LONGEST_TURN_SECONDS)
        return end

    @property
    def rank(self) -> float:
        """The lower, the sooner it works. An estimate cannot be less than the time that has passed."""
        estimate = max(self.expected_seconds, self.seconds)
        return min(self.end_of_turn / self.share, estimate / TRUST)


class Scheduler:
    """Its owner calls ``give_turns`` several times a second."""

    def __init__(self, cores: int, clock: Callable[[], float] = time.perf_counter) -> None:
        self._cores = cores
        self._clock = clock
        self._started = clock()
        self._counted_until = self._started
        self._running: list[Contender] = []

    def give_turns[T: Contender](self, ready: Iterable[T]) -> list[T]:
        """Let the first of the contenders work, and return them. Of equal ranks, the earlier contender comes first.

        A contender that is not ``ready`` is paused. A worker that is attached to a running contender begins with the
        next call.
        """
        now = self._clock()
        for running in self._running:
            running.charge(now - self._counted_until)
        self._counted_until = now

        chosen: list[T] = []
        free_cores = self._cores
        for contender in sorted(ready, key=lambda contender: contender.rank):
            if free_cores > 0:
                chosen.append(contender)
                free_cores -= contender.cores

        if chosen and set(chosen) != set(self._running):
            self.note(f"running: {', '.join(contender.name for contender in chosen)}")
        for affected in set[Contender]([*self._running, *chosen]):
            affected.is_running = affected in chosen
            if affected.worker is not None:
                affected.worker.set_paused(not affected.is_running)
        self._running = list(chosen)
        return chosen

    def note(self, event: str) -> None:
        log.debug("%6.1f s  %s", self._counted_until - self._started, event)
