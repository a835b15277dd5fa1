"""Timestamps and intervals as microseconds, such that the state is finite while time passes.

Unless time is absolute, the clock stands still, and the stored timestamps move into the past. One that is
older than the memory is *blurred*: only an upper bound is left, from which ``_BLUR`` is subtracted as a mark. A step
that depends on more raises ``Forgotten``, and the check begins again with a longer memory or with absolute time.

Durations are whole milliseconds. The last three digits of a timestamp give the order of the clock's readings.
"""

from typing import NamedTuple

from conclave.systems.programs.servers.postgres.errors import Unsupported

INFINITY = 8 * 10**18
_BLUR = 2 * 10**18
_FAR = 365 * 86_400 * 10**6
"""A date that is further from now is a constant, such as 'epoch'."""
_LONG_AGO = 30
"""More ticks into the past, as for a lease that begins expired, lengthen the runs only if they are compared."""
_SAME_TICK = 10
"""Readings in one tick differ by less, and readings in different ticks by more."""
_FRESH = 480
"""The last digits of the first reading in this tick, if time is relative."""


class Moment(NamedTuple):
    """A timestamp in the state."""

    value: int


class Timing(NamedTuple):
    """What a step knows about time, in milliseconds. ``is_early`` is the outcome of ties, if it has been chosen."""

    now: int
    tick: int
    memory: int
    is_absolute: bool
    is_early: bool | None = None


class Forgotten(Exception):
    """The step needs ``more`` milliseconds of memory; 0 stands for an exact age, and None for the date."""

    def __init__(self, more: int | None) -> None:
        self.more = more


class Tie(Exception):
    """The step compares equal times of different ticks. On a real clock, either may be the earlier one."""


class Clock:
    def __init__(self, timing: Timing, moments: list[int], is_late: bool) -> None:
        self.timing = timing
        self.is_late = is_late
        """Whether a tie has ended in favor of the later reading. Until time passes, all others do."""
        self.durations: set[int] = set()
        """The milliseconds that the tick has to divide."""
        self.longest_compared = 0
        """The longest duration that an age has been compared with, in milliseconds."""
        self.compared_numbers: set[tuple[float, float]] = set()
        self._ages: set[int] = set()
        self._cutoffs: dict[int, int] = {}
        """For each timestamp that this step has moved far into the past, by how many milliseconds."""

        self._first = _FRESH
        if timing.is_absolute:
            ticks_with_own_digits = _FRESH // (2 * _SAME_TICK)
            self._first = timing.now // timing.tick % ticks_with_own_digits * 2 * _SAME_TICK + 1
        fresh = (value % 1000 - self._first for value in moments)
        self._readings = 1 + max((number for number in fresh if 0 <= number < _SAME_TICK), default=-1)

    def read(self) -> int:
        self._readings += 1
        return self.timing.now * 1000 + self._first + min(self._readings, _SAME_TICK) - 1

    def left(self, value: int) -> int:
        """Return the milliseconds until a timestamp."""
        return max(_milliseconds(value) - self.timing.now, 0)

    # Operations of SQL

    def shift(self, value: int, interval: int) -> int:
        milliseconds = _milliseconds(self.exact(interval))
        if milliseconds < -_LONG_AGO * self.timing.tick:
            self.durations.add(-milliseconds % self.timing.tick)
            self._cutoffs[value + milliseconds * 1000] = -milliseconds
        else:
            self.durations.add(abs(milliseconds))
        return value if abs(value) == INFINITY else value + milliseconds * 1000

    def subtract(self, a: int, b: int) -> int:
        if INFINITY in (abs(a), abs(b)):
            raise Unsupported("a difference with an infinite timestamp")
        if self._moves(a) != self._moves(b):
            if not self._moves(a):
                return -self.subtract(b, a)
            if _is_blurred(a) or a < b:
                raise Forgotten(None)
            return a - b + _BLUR  # the distance from a constant date only grows
        if _is_blurred(a) and _is_blurred(b):
            raise Forgotten(0)
        self._ages.add(a - b)
        return a - b

    def compare(self, a: int, b: int) -> int:
        """Return the sign of the difference of two timestamps, or of two intervals."""
        difference = a - b
        if INFINITY in (abs(a), abs(b)):
            return _sign(difference)
        if _is_blurred(a) and _is_blurred(b):
            raise Forgotten(0)

        side = round(difference / _BLUR)
        bound = difference - side * _BLUR
        if abs(bound) > _FAR:
            return _sign(bound)
        self.durations.add(abs(_milliseconds(bound)) % self.timing.tick)
        for one, other in ((a, b), (b, a)):
            is_threshold = other in self._ages and one not in self._ages
            compared = abs(_milliseconds(one)) if is_threshold else self._cutoffs.get(one, 0)
            self.longest_compared = max(self.longest_compared, compared)
        if side and _milliseconds(bound) * side < 0:
            raise Forgotten(abs(_milliseconds(bound)))

        if _SAME_TICK <= abs(difference) < 500 and not self.is_late:
            if self.timing.is_early is None:
                raise Tie
            if self.timing.is_early:
                return -_sign(difference)
            self.is_late = True
        return _sign(difference)

    def compare_numbers(self, a: float, b: float) -> int:
        """Return the sign of a difference. The numbers may be times, from a client or from ``extract``."""
        if self.timing.is_absolute:
            self.compared_numbers |= {(a, b), (b, a)}
        return (a > b) - (a < b)

    def exact(self, interval: int) -> int:
        if _is_blurred(interval):
            raise Forgotten(0)
        return interval

    def dated(self, value: int) -> int:
        """Return a timestamp that comes from a client, or that a client will see."""
        if self._moves(value):
            raise Forgotten(None)
        return value

    # The state between steps

    def _moves(self, value: int) -> bool:
        return not self.timing.is_absolute and (_is_blurred(value) or abs(value - self.timing.now * 1000) < _FAR)

    def aged(self, moments: list[int], elapsed: int) -> dict[int, Moment]:
        """Return the canonical form of each timestamp that moves, some milliseconds later."""
        oldest = self.timing.now - self.timing.memory
        result = {}
        exact = {}
        for value in filter(self._moves, moments):
            milliseconds = _milliseconds(value + _BLUR * _is_blurred(value)) - elapsed
            if _is_blurred(value) or milliseconds < oldest:
                result[value] = Moment(max(milliseconds, oldest) * 1000 - _BLUR)
            else:
                exact[value] = milliseconds

        digits = sorted({value % 1000 for value in exact})
        fresh = [number for number in digits if number >= _FRESH and not elapsed]
        ranks = {number: rank for rank, number in enumerate(digits, 1)}
        ranks |= {number: rank for rank, number in enumerate(fresh, _FRESH)}
        return result | {value: Moment(whole * 1000 + ranks[value % 1000]) for value, whole in exact.items()}

    def span(self, moments: list[int]) -> int | None:
        """Return the milliseconds after which any more time has the same effect; None if no time has an effect."""
        oldest = (self.timing.now - self.timing.memory) * 1000
        bounds = [v + _BLUR * _is_blurred(v) for v in moments if self._moves(v) and v != oldest - _BLUR]
        return _milliseconds(max(bounds) - oldest) if bounds else None

    def describe(self, value: int) -> str | None:
        """Return a timestamp as a trace shows it, unless it is a date."""
        if not self._moves(value):
            return None
        offset = _milliseconds(value + _BLUR * _is_blurred(value)) - self.timing.now
        text = f"now{offset / 1000:+g}s" if offset else "now"
        return f"before {text}" if _is_blurred(value) else text


def _is_blurred(value: int) -> bool:
    return _BLUR // 2 < abs(value) < INFINITY


def _milliseconds(microseconds: int) -> int:
    return (microseconds + 500) // 1000


def _sign(number: int) -> int:
    return (number > 0) - (number < 0)
