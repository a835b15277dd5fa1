"""The durations that programs compare with in absolute time. ``machine/arithmetic.py`` finds them."""

import math
from collections.abc import Iterator
from itertools import pairwise

from conclave.base.errors import Position
from conclave.systems.actors.last_tick import Duration, longest_of

Site = tuple[str, int, int]
"""The file and line of an operator, and a number that tells it from others. A store has no file."""
STORE: Site = ("", 0, 0)

NEVER = 31 * 86_400
"""Seconds. A longer duration stands for "never"."""
UNITS = (1, 10**3, 10**6, 10**9)
"""How far a clock may count in a second."""
_TOLERANCE = 0.01
_MAX_THRESHOLDS = 20_000


class ComparedDurations:
    """What all runs so far have shown. ``now`` counts milliseconds since the beginning."""

    def __init__(self) -> None:
        self._longest = Duration(0)
        self._first: dict[Site, tuple[int, float]] = {}
        self._gaps: dict[tuple[Site, float, bool, bool], dict[int, float]] = {}
        """For each side of a threshold, how near a value has come to it at each time."""

    def note(self, site: Site, seconds: float) -> None:
        if seconds * 1000 > self._longest.length and seconds <= NEVER:
            self._longest = longest_of(self._longest, _duration(site, seconds))

    def note_operand(self, site: Site, now: int, seconds: float) -> None:
        """Only the earliest operand counts: one that grows with the run, as in ``start + k * period``, has no end."""
        first, longest = self._first.get(site, (math.inf, 0))
        if seconds <= NEVER and (now < first or (now == first and seconds > longest)):
            self._first[site] = now, seconds

    def note_gap(self, site: Site, now: int, value: float, threshold: float, *, is_own: bool) -> None:
        """Note a comparison of a number that may be an age in an unknown unit."""
        key = site, threshold, value < threshold, is_own
        if key in self._gaps or len(self._gaps) < _MAX_THRESHOLDS:
            gaps = self._gaps.setdefault(key, {})
            gaps[now] = min(gaps.get(now, math.inf), abs(threshold - value))

    def lengths(self) -> set[int]:
        """Return the milliseconds of the first operand of each operator."""
        return {round(seconds * 1000) for _, seconds in self._first.values()}

    def longest(self) -> Duration:
        found = [_duration(site, seconds) for site, (_, seconds) in self._first.items()]
        for (site, _, _, is_own), gaps in self._gaps.items():
            found += [_duration(site, seconds) for seconds in _times_to_close(gaps, is_own) if seconds <= NEVER]
        return longest_of(*found, self._longest)


def _times_to_close(gaps: dict[int, float], is_own: bool) -> Iterator[float]:
    """Yield the seconds in which a gap would close that has shrunk twice in a row at one speed.

    In the program's own code an age may have any scale. Libraries count much else, so it has to be a clock's speed.
    """
    points = sorted(gaps.items())
    speeds = [(gap, (gap - next_gap) * 1000 / (then - now)) for (now, gap), (then, next_gap) in pairwise(points)]
    for (gap, speed), (_, next_speed) in pairwise(speeds):
        if speed <= 0 or not math.isclose(speed, next_speed, rel_tol=_TOLERANCE):
            continue
        unit = next((unit for unit in UNITS if math.isclose(speed, unit, rel_tol=_TOLERANCE)), None)
        if unit or is_own:
            yield gap / (unit or speed)


def _duration(site: Site, seconds: float) -> Duration:
    file, line, _ = site
    return Duration(round(seconds * 1000), Position(file, line, 1) if file else None)
