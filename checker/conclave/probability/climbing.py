"""Values that grow from 0, always rounded down, until none does any more."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import keep_going
from conclave.liveness.graph import Int64Array, UInt32Array
from conclave.liveness.kernel_calls import call
from conclave.probability.contraction import TRAP, Contraction
from conclave.probability.kernels_chance import TOO_LARGE, raise_values

FINENESS = 44, 38, 32
"""Powers of 2: how many units are one; the coarser ones are for sums that would be too large."""

SWEEPS = 2048
"""So many take about as long as exact values do."""

LARGEST = 1 << 62

T = TypeVar("T")


def climb(
    process: Contraction,
    weights: UInt32Array,
    most: bool,
    at_trap: int,
    guess: Callable[[NDArray[np.float64], int], T | None],
    tell: Callable[[Int64Array, int], None],
) -> tuple[Int64Array, int, T | None] | None:
    """The largest (or smallest) mean of the sum of weights for each state, and how many of its units are one.

    at_trap: what is added in a trap. guess: is shown now and then where the values tend to; what it makes of that ends
    the climb, unless it is None. tell: is shown the values so far. None if they grow too large, or for too long.
    """
    limit = LARGEST // int(process.totals.max(initial=1))
    arrays = *process.arrays, weights, process.states, most
    for power in FINENESS:
        one = 1 << power
        room = limit - int(weights.max(initial=0)) * one
        values = np.zeros(process.states, np.int64)
        values[TRAP] = at_trap * one
        before = last = values
        for sweep in range(1, SWEEPS + 1):
            keep_going()
            before, last = last, values.copy()
            tell(last, one)
            grown = call(raise_values, *arrays, one, 0, 0, room, values) if room > 0 else TOO_LARGE
            if grown == TOO_LARGE:
                break
            if grown == 0 or (sweep >= 4 and sweep & (sweep - 1) == 0):
                known = guess(_limit(before, last, values) / one, one)
                if grown == 0 or known is not None:
                    return values, one, known
        else:
            return None
    return None


def _limit(first: Int64Array, second: Int64Array, third: Int64Array) -> NDArray[np.float64]:
    """Where numbers tend to whose distance shrinks by the same factor each time (A. C. Aitken, 1926)."""
    before, now = (second - first).astype(np.float64), (third - second).astype(np.float64)
    shrinks = before > now
    return np.asarray(third + np.divide(now * now, before - now, out=np.zeros_like(now), where=shrinks), np.float64)
