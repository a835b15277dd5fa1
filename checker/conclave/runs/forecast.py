"""Estimates the final number of states of a breadth-first search from how its growth has slowed.

Level sizes usually follow a bell curve. The squared growth rate then falls linearly in the logarithm of the number of
states found, and the search ends roughly where a least-squares fit reaches 0. Most searches have a longer tail, so the
estimate tends to be low.
"""

from __future__ import annotations

import math

from conclave.runs.progress import Progress

_WINDOW = math.log(30)
"""The fit uses the samples since the search had 30 times fewer states."""
_MAX_STATES = 1e30


class Forecast:
    def __init__(self) -> None:
        self._samples: list[tuple[float, float]] = []

    def record(self, progress: Progress) -> None:
        if 0 < progress.frontier < progress.states and not progress.is_reclaiming:
            log_states = math.log(progress.states)
            if not self._samples or log_states > self._samples[-1][0] + 0.01:
                self._samples.append((log_states, math.log1p(-progress.frontier / progress.states) ** 2))

    @property
    def states(self) -> float:
        """The estimated final number of states; 0 if there are too few samples."""
        recent = [sample for sample in self._samples if sample[0] > self._samples[-1][0] - _WINDOW]
        if len(recent) < 8 or recent[-1][0] - recent[0][0] < 1:
            return 0
        mean_x, mean_y = (sum(sample[k] for sample in recent) / len(recent) for k in (0, 1))
        slope = sum((x - mean_x) * (y - mean_y) for x, y in recent) / sum((x - mean_x) ** 2 for x, _ in recent)
        end = mean_x - mean_y / slope if slope < 0 else math.inf
        return math.exp(min(max(end, recent[-1][0]), math.log(_MAX_STATES)))
