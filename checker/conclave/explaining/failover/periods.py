"""Finds the period of a settled cluster, so that a fault can strike at a uniform moment of it.

The durations do not tell it: a heartbeat may go out on every tenth expiry of a timer. So a long run without faults
shows when each timer expires, and when each variable returns to a value.
"""

from collections.abc import Iterator
from math import lcm
from typing import NamedTuple

import numpy as np

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.zones.failovers import Cycles

_LEAST_REPEATS = 3
"""With fewer, a cycle cannot be told from a coincidence."""


class Period(NamedTuple):
    """How a settled cluster repeats, in ticks.

    longest_cycle: the longest time in which a variable that counts usually returns to a value.
    joint: the least common multiple of the cycles that repeat exactly.
    """

    longest_cycle: int = 0
    joint: int = 1


def period_of(cycles: Cycles) -> Period:
    exact = [cycle for gaps in _gaps([*cycles.counts, *cycles.others]) if (cycle := _exact_cycle(gaps))]
    usual = (_exact_cycle(gaps) or int(gaps.mean()) for gaps in _gaps(cycles.counts))
    return Period(max(usual, default=0), lcm(*exact))


def has_open_cycle(cycles: Cycles) -> bool:
    """Return whether a variable has had some value too seldom, so that a longer run may show a longer cycle."""
    return any(times.size < _LEAST_REPEATS for times in cycles.counts)


def _gaps(series: list[Int64Array]) -> Iterator[Int64Array]:
    return (np.diff(times) for times in series if times.size >= _LEAST_REPEATS)


def _exact_cycle(gaps: Int64Array) -> int:
    """Return the time after which the gaps repeat; 0 if they do not."""
    for shift in np.flatnonzero(gaps[1 : gaps.size // 2 + 1] == gaps[0]) + 1:
        if np.array_equal(gaps[shift:], gaps[:-shift]):
            return int(gaps[:shift].sum())
    return 0
