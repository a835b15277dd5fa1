"""How many states a breadth-first search will have in the end: a guess, from how its growth has slowed down so far.

The sizes of the levels mostly lie on a bell curve. Then the square of the growth rate falls in proportion to the
logarithm of the states found, and the search ends about where it reaches 0. Most searches have a longer tail, so that
the guess is too low.
"""

from __future__ import annotations

import math

from conclave.runs.progress import Progress

_WINDOW = math.log(30)
"""The guess rests on the time since there were so many times fewer states."""
_MOST = 1e30


class Forecast:
    """Follows one search."""

    def __init__(self) -> None:
        self._seen: list[tuple[float, float]] = []

    def note(self, progress: Progress) -> None:
        """Hear how far the search is."""
        if 0 < progress.frontier < progress.states and not progress.makes_room:
            found = math.log(progress.states)
            if not self._seen or found > self._seen[-1][0] + 0.01:
                self._seen.append((found, math.log1p(-progress.frontier / progress.states) ** 2))

    @property
    def states(self) -> float:
        """The states in the end; 0 if too little is known."""
        recent = [one for one in self._seen if one[0] > self._seen[-1][0] - _WINDOW]
        if len(recent) < 8 or recent[-1][0] - recent[0][0] < 1:
            return 0
        found, growth = (sum(one[k] for one in recent) / len(recent) for k in (0, 1))
        slope = sum((x - found) * (y - growth) for x, y in recent) / sum((x - found) ** 2 for x, _ in recent)
        end = found - growth / slope if slope < 0 else math.inf
        return math.exp(min(max(end, recent[-1][0]), math.log(_MOST)))
