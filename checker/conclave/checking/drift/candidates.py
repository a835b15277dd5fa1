"""Chooses the fixed rates with which a counterexample is sought.

A slow clock stretches its durations by 1 / (1 - r), and a fast one by 1 / (1 + r). Both factors are rounded towards 1,
to fractions that leave each duration a whole number of ticks.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from fractions import Fraction
from itertools import combinations, islice
from typing import NamedTuple

from conclave.language.model import Model
from conclave.language.timeouts.clock_binding import MAX_TICKS
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import Trace

_MAX_SPLITS = 16
"""These are all ways to split four clocks."""
_MAX_PARTS = 30_000
_TOLERANCE = 2e-5
"""Of a duration. Times with few decimals are worth so much."""


class Rates(NamedTuple):
    """The rates of a slow and of a fast clock, where real time has 1."""

    slow: Fraction
    fast: Fraction

    def of(self, clocks: Iterable[str], slow: Collection[str]) -> tuple[tuple[str, Fraction], ...]:
        """Return the rate of each clock."""
        return tuple((name, self.slow if name in slow else self.fast) for name in clocks)


EXACT = Rates(Fraction(1), Fraction(1))


class RateChoice:
    """The rates within ``bound`` for a model with exact clocks, if its tick is divided into parts."""

    def __init__(self, model: Model, bound: Fraction) -> None:
        timing = timing_of(model)
        self._bound = bound
        self._unit = timing.common_duration
        times = [timing.latency, timing.leader_within or 0, timing.longest_stall if timing.links else 0]
        times += [timeout.most for timeout in timing.timeouts.values() if timeout.most < MAX_TICKS]
        times += timing.waits.values()
        self._max_parts = max(int(MAX_TICKS * (1 - bound) / max(1, *times)), 1)

    def _lengths(self, parts: int) -> tuple[int, int, int]:
        """Return the ticks of the durations' common factor on an exact, a slow and a fast clock."""
        ticks = self._unit * parts
        deviation, whole = self._bound.as_integer_ratio()
        return ticks, ticks * whole // (whole - deviation), -(-ticks * whole // (whole + deviation))

    def _spread(self, parts: int) -> float:
        ticks, slow, fast = self._lengths(parts)
        return (slow - fast) / ticks

    def with_parts(self, parts: int) -> Rates:
        ticks, slow, fast = self._lengths(parts)
        return Rates(Fraction(ticks, slow), Fraction(ticks, fast))

    def closest(self) -> Rates:
        """Return the rates that come closest to the bound."""
        fewest = max(self._max_parts - _MAX_PARTS, 1)
        return self.with_parts(max(range(fewest, self._max_parts + 1), key=self._spread))

    def readable(self) -> Rates:
        """Return rates near the bound that give times with few decimals."""
        widest = float(1 / (1 - self._bound) - 1 / (1 + self._bound))
        parts = 1
        while 10 * parts <= self._max_parts and widest - self._spread(parts) > min(_TOLERANCE, widest / 100):
            parts *= 10
        return self.with_parts(parts)


def lateness(trace: Trace) -> Counter[str]:
    """Return for each clock the last step of a widened run at which it is slow, or negated, fast."""
    scores: Counter[str] = Counter()
    clocked = Interpreter(trace.model).clocked
    if clocked is None:
        return scores
    for step in trace:
        now = clocked.moment(step.before)
        expired = clocked.clock.timer_of(step.rule, step.step.arguments)
        for timer in clocked.clock.timers.values():
            if not timer.clock or not now.waited(timer):
                continue
            shortest, longest = now.duration(timer)
            stretch = timer.stretch
            if now.waited(timer) > (longest - stretch.slack) / stretch.most:
                scores[timer.clock] = step.number
            elif timer is expired and now.waited(timer) < (shortest + stretch.slack) / stretch.least:
                scores[timer.clock] = -step.number
    return scores


def slow_sets(clocks: Collection[str], suspect: Trace | None) -> list[frozenset[str]]:
    """Return the sets of clocks to slow down while the others are fast, beginning with those that a run suggests."""
    scores = Counter[str]() if suspect is None else lateness(suspect)
    ranked = sorted(clocks, key=lambda name: -scores[name])
    everyone = frozenset(clocks)

    def splits(sizes: Iterable[int]) -> Iterator[frozenset[str]]:
        for size in sizes:
            yield from map(frozenset, combinations(ranked, size))
            yield from map(everyone.difference, combinations(reversed(ranked), size))

    suggested = frozenset(name for name in clocks if scores[name] > 0) or frozenset(ranked[:1])
    simple = dict.fromkeys([suggested, *splits([1, 0])])
    return [*islice(simple | dict.fromkeys(splits([2])), max(len(simple), _MAX_SPLITS))]
