"""Chooses the values of one parameter to check, from the user's own towards one end of its range.

Values are whole numbers of steps. The choice only saves checks: what is printed are the samples themselves.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from itertools import pairwise


class Mark(Enum):
    """How the result at a value compares with that of the user's own setting."""

    SAME = auto()
    OTHER = auto()
    """It is another verdict, and not *unknown*."""
    UNDECIDED = auto()
    REJECTED = auto()
    TOO_LARGE = auto()
    """Time or memory ran out, as they would at the values around it."""


Marks = Mapping[int, Mark]

_NARROW_BAND = 2
"""With drift, a value or two at a border may be undecided. Up to so many, their neighbors are tried first."""
_TOLERANCE_PARTS = 1000
"""Undecided values take longest, so the other verdict behind them is only narrowed down to this part of the value."""


@dataclass(frozen=True)
class Walk:
    """The values that a bisection has visited, by their distance from its start. It has ended if none is ``wanted``."""

    marks: Marks
    wanted: int | None

    @property
    def up_to_border(self) -> list[int]:
        return _up_to_border(self.marks)


@dataclass(frozen=True)
class Bisection:
    """Goes outward from ``start`` until the verdict changes, and then narrows that change down to one step.

    guesses: sorted lists of likely borders, the most likely list first.
    accepts: whether the model takes a value. That is much quicker to find out than a verdict.
    """

    start: int
    end: int
    guesses: Sequence[Sequence[int]]
    accepts: Callable[[int], bool]

    def walk(self, mark_at: Callable[[int], Mark | None]) -> Walk:
        """Follow the results that are known. The order in which they have arrived makes no difference."""
        marks = {self.start: Mark.SAME}
        while (value := self._next(marks)) is not None:
            mark = mark_at(value) if self.accepts(value) else Mark.REJECTED
            if mark is None:
                break
            marks = dict(sorted({**marks, value: mark}.items(), key=lambda item: abs(item[0] - self.start)))
        return Walk(marks, value)

    def _next(self, marks: Marks) -> int | None:
        values = _up_to_border(marks)
        if any(marks[value] is Mark.TOO_LARGE for value in values):
            return None
        last_same = max(k for k, value in enumerate(values) if marks[value] is Mark.SAME)
        is_narrow = sum(marks[value] is Mark.UNDECIDED for value in values[last_same:]) <= _NARROW_BAND
        for near, far in pairwise(values[last_same:]):
            if (value := self._in_gap(near, far, marks, is_narrow)) is not None:
                return value
        has_ended = marks[values[-1]] is Mark.OTHER or values[-1] == self.end
        return None if has_ended else self._outward(values[-1])

    def _in_gap(self, near: int, far: int, marks: Marks, is_narrow: bool) -> int | None:
        """Return the value to check between two neighboring samples, if their marks differ and they are apart."""
        if marks[near] is marks[far] or abs(near - far) <= 1:
            return None
        if marks[far] is Mark.REJECTED:
            return self._at_edge_of_accepted(near, far)
        if marks[near] is Mark.REJECTED:
            return self._at_edge_of_accepted(far, near)
        if marks[far] is Mark.UNDECIDED and is_narrow:
            return far + _direction(far, near)
        if marks[near] is Mark.UNDECIDED:
            tolerance = max(1, near // _TOLERANCE_PARTS)
            if abs(near - far) <= tolerance:
                return None
            if is_narrow:
                return near + tolerance * _direction(near, far)
        return self._between(near, far)

    def _outward(self, last: int) -> int:
        """Return a likely border at twice or half the value, or further. Checks at the ends are often the slowest."""
        if self.end > last:
            return min([self.end, *(guess for guess in self.guesses[0] if guess >= max(2 * last, 1))])
        return max([self.end, *(guess for guess in self.guesses[0] if 2 * guess <= last)])

    def _between(self, near: int, far: int) -> int:
        """Return a likely border between two values, else the neighbor of a value that is one, else the middle."""
        low, high = sorted((near, far))
        for guesses in (*self.guesses, _round_numbers(low, high)):
            if inside := [guess for guess in guesses if low < guess < high]:
                return inside[len(inside) // 2]
            for value, other in ((near, far), (far, near)):
                if value in guesses:
                    return value + _direction(value, other)
        return (low + high) // 2

    def _at_edge_of_accepted(self, accepted: int, rejected: int) -> int:
        """Return a rejected value next to an accepted one, or the accepted one if ``rejected`` is such a value."""
        inside = accepted
        outside = rejected
        while abs(inside - outside) > 1:
            value = self._between(outside, inside)
            inside, outside = (value, outside) if self.accepts(value) else (inside, value)
        return inside if outside == rejected else outside


def _up_to_border(marks: Marks) -> list[int]:
    values = [*marks]
    return next((values[: k + 1] for k, value in enumerate(values) if marks[value] is Mark.OTHER), values)


def _direction(start: int, goal: int) -> int:
    return 1 if goal > start else -1


def _round_numbers(low: int, high: int) -> range:
    """Return the numbers from ``low`` to ``high`` that have the precision of the first two digits of ``high``."""
    unit: int = 10 ** max(len(str(high)) - 2, 0)
    return range(low + -low % unit, high + 1, unit)
