"""Value iteration from below, in fixed-point arithmetic. Rounding down keeps every iterate a lower bound."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.liveness.graph.csr import Int64Array, UInt32Array
from conclave.liveness.graph.kernel_calls import call
from conclave.probability.kernels_mdp import TOO_LARGE, bellman_sweep
from conclave.probability.quotient import TRAP, QuotientMdp

FRACTION_BITS = 44, 38, 32
"""Precisions to try in turn. A coarser one is used if the values overflow."""

MAX_SWEEPS = 2048
"""This many sweeps take about as long as an exact solution."""

MAX_VALUE = 1 << 62

T = TypeVar("T")


def iterate_values(
    mdp: QuotientMdp,
    weights: UInt32Array,
    maximize: bool,
    trap_value: int,
    guess: Callable[[NDArray[np.float64], int], T | None],
    on_sweep: Callable[[Int64Array, int], None],
) -> tuple[Int64Array, int, T | None] | None:
    """Approximate the maximum or minimum expected total weight from each state.

    Return the values, the integer ``scale`` that represents 1, and the result of ``guess``; or None if the values
    overflow or converge too slowly.

    trap_value: the value of the ``TRAP`` state.
    guess: called occasionally with the extrapolated limit. A result other than None ends the iteration.
    on_sweep: called with the current values.
    """
    limit = MAX_VALUE // int(mdp.totals.max(initial=1))
    arrays = *mdp.arrays, weights, mdp.states, maximize
    for bits in FRACTION_BITS:
        scale = 1 << bits
        headroom = limit - int(weights.max(initial=0)) * scale
        values = np.zeros(mdp.states, np.int64)
        values[TRAP] = trap_value * scale
        previous = last = values
        for sweep in range(1, MAX_SWEEPS + 1):
            check_deadlines()
            previous, last = last, values.copy()
            on_sweep(last, scale)
            grown = call(bellman_sweep, *arrays, scale, 0, 0, headroom, values) if headroom > 0 else TOO_LARGE
            if grown == TOO_LARGE:
                break
            if grown == 0 or (sweep >= 4 and sweep & (sweep - 1) == 0):
                exact = guess(_extrapolate(previous, last, values) / scale, scale)
                if grown == 0 or exact is not None:
                    return values, scale, exact
        else:
            return None
    return None


def _extrapolate(first: Int64Array, second: Int64Array, third: Int64Array) -> NDArray[np.float64]:
    """Estimate the limit of a geometric sequence by Aitken's delta-squared method (A. C. Aitken, 1926)."""
    old, new = (second - first).astype(np.float64), (third - second).astype(np.float64)
    shrinks = old > new
    return np.asarray(third + np.divide(new * new, old - new, out=np.zeros_like(new), where=shrinks), np.float64)
