"""Runs a wide round of a search of zones on several threads. ``kernels_search.py`` says why they change no result.

The other threads only help: the caller does each part that none of them has taken. So on a busy machine, it never waits
for a thread to wake up.
"""

import os
import time
from collections.abc import Callable

from conclave.base.deadline import uninterrupted
from conclave.base.thresholds import threshold
from conclave.base.waiting import Threads

_SUCCESSORS_PER_THREAD = 256
"""Fewer take less time than waking a thread."""
_NAP_SECONDS = 5e-5
"""Linux sleeps no shorter."""


class RoundThreads:
    """Up to ``count`` threads, including the caller's. The others start on first use, and sleep between rounds."""

    def __init__(self, count: int) -> None:
        self._count = count
        self._pools: dict[int, Threads] = {}
        """By process, since a fork copies no thread."""

    def run(self, begin: Callable[[], int], take_parts: Callable[[], int], finish: Callable[[], int]) -> None:
        """Run the kernels of one round. It is finished even after an interrupt, so the search stays consistent."""
        try:
            self._wake(begin() // threshold(_SUCCESSORS_PER_THREAD, low=1), take_parts)
            _repeat(finish)
        except BaseException:
            with uninterrupted():  # the alarm of a time limit repeats, and so may Ctrl-C
                _repeat(finish)
            raise

    def _wake(self, useful: int, take_parts: Callable[[], int]) -> None:
        process = os.getpid()
        for _ in range(1, min(useful, self._count)):
            if process not in self._pools:
                self._pools[process] = Threads(self._count - 1)
            try:
                self._pools[process].submit(take_parts)
            except RuntimeError:  # the system grants no further thread
                self._count = 1
                return


def _repeat(finish: Callable[[], int]) -> None:
    while not finish():
        time.sleep(_NAP_SECONDS)
