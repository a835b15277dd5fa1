"""The equations that the values of a process solve: that of a state is what its best choice promises."""

from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.liveness.graph import UInt32Array
from conclave.probability.contraction import Contraction

Whole = NDArray[Any]
"""Whole numbers of 64 bits; or exact numbers of any size, which takes longer."""


def gaps_of(process: Contraction, weights: UInt32Array, values: Whole, one: int) -> Whole:
    """For each choice how much more its branches promise than the value of its state, all together.

    values: in units of which so many are ``one``.
    """
    if not process.targets.size:
        return np.empty(0, np.int64)
    each = values[process.targets] + weights.astype(values.dtype) * one
    promised = np.add.reduceat(each if process.odds is None else each * process.odds, process.branches[:-1])
    return np.asarray(promised - values[process.sources] * process.totals)


def solves(process: Contraction, weights: UInt32Array, most: bool, values: Whole, one: int) -> bool:
    """Whether no choice promises more than the value of its state (or less), and some choice just as much.

    Where nobody can stay, one solution alone does so.
    """
    return not best_gaps(process, weights, most, values, one).any()


def best_gaps(process: Contraction, weights: UInt32Array, most: bool, values: Whole, one: int) -> Whole:
    """For each state with choices the gap of the one that promises most, or least."""
    gaps = gaps_of(process, weights, values, one)
    first = process.choices[:-1][np.diff(process.choices) > 0]
    return (np.maximum if most else np.minimum).reduceat(gaps, first) if gaps.size else gaps
