"""What the best and the worst scheduler make of a process: sums and probabilities, as fractions or with a proven error.

A small process is solved exactly (see ``exact``), as is a large one in which iteration does not soon get to an end. Of
others, fractions are guessed, and proved by putting them into the equations, in whole numbers. Where none are found,
values are whole numbers of a small unit that have grown as far as they do when always rounded down (see ``climbing``).
Each is too small, by less than as many units as a run takes steps on average: to add to the values so many units for
each state gives numbers that no step can raise any more, and such are never too small.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass
from fractions import Fraction
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.liveness.graph import Int64Array, UInt32Array
from conclave.probability.climbing import LARGEST, climb
from conclave.probability.contraction import TRAP, Contraction
from conclave.probability.exact import exact_values
from conclave.runs.chances import Value

USUAL_LENGTH = 1000
"""Where runs take no more steps on average, values are as near to the truth as guesses suppose: so many units."""
SMALL = 300
"""Up to so many states, exact values are found at once."""
DIGITS = 10**8
"""A range is narrow enough if it is so many times smaller than its value; of a probability also than what it lacks."""


Whole = NDArray[Any]
"""Whole numbers of 64 bits; or exact numbers of any size, which takes longer."""


CLEAR = 0.01
"""With more doubt about a number, it says nothing."""


@dataclass(frozen=True)
class Solution:
    """The largest or the smallest mean of the sum of weights until runs are over, for every state of a process.

    values: in units of which so many are ``one``; rounded down, unless ``is_exact``. most: whether it is the largest.
    """

    process: Contraction
    weights: UInt32Array
    most: bool
    values: Whole
    one: int
    is_exact: bool

    def at(self, state: int) -> Fraction:
        """The value of a state."""
        value = self.values[state]
        return Fraction(int(value.numerator), int(value.denominator) * self.one)

    def first(self, initial: Int64Array) -> int:
        """The initial state that is best for a scheduler that wants that much, or that little."""
        return int(initial[(np.argmax if self.most else np.argmin)(self.values[initial])])

    def choices(self) -> Int64Array:
        """For each state a choice that keeps to the value; -1 where there is nothing to choose."""
        process = self.process
        gaps = gaps_of(process, self.weights, self.values, self.one)
        keep = gaps == 0 if self.is_exact else gaps // process.totals == 0
        best = np.flatnonzero(keep)[::-1]
        found: Int64Array = np.full(process.states, -1, np.int64)
        found[process.sources[best]] = best
        return found


class Solver:
    """Solves processes for their initial states. tell: is told what it is at.

    reached: what the value that it works on is at least.
    """

    def __init__(self, tell: Callable[[str], None]) -> None:
        self._tell = tell
        self.reached = Fraction(0)

    def value(
        self,
        process: Contraction,
        weights: UInt32Array,
        most: bool,
        initial: Int64Array,
        at_trap: int = 0,
        least: Solution | None = None,
        is_mean: bool = False,
    ) -> tuple[Value, Solution]:
        """The value of the best initial state, or the mean of all: a fraction that is proved, or else a narrow range.

        at_trap: is added in a trap. least: for most, what is least, if that is known: often it is the same.
        """
        starts, self.reached = process.number[initial], Fraction(0)
        found: Solution | None

        def of(solution: Solution) -> Fraction:
            return (
                sum(map(solution.at, starts), Fraction(0)) / starts.size
                if is_mean
                else solution.at(solution.first(starts))
            )

        def tell(values: Int64Array, one: int) -> None:
            self.reached = max(self.reached, Fraction(int(values[starts].min()), one))
            self._tell(f"iteration has come to {float(self.reached):.6g}")

        if least is not None and least.is_exact and solves(process, weights, most, least.values, least.one):
            found = Solution(process, weights, most, least.values, least.one, True)
        else:
            found = _by_iteration(process, weights, most, at_trap, tell)
        error = None if found is None else _error_of(found, starts)
        if found is not None and error is not None:
            low = of(found)
            if error * DIGITS <= (min(low, 1 - low - error) if at_trap else low):
                return Value(low, low + error), found
        values = np.array(exact_values(process, weights, most, {TRAP: at_trap}, self._tell), object)
        found = Solution(process, weights, most, values, 1, True)
        return Value.exactly(of(found)), found


def _by_iteration(
    process: Contraction, weights: UInt32Array, most: bool, at_trap: int, tell: Callable[[Int64Array, int], None]
) -> Solution | None:
    if process.states <= SMALL or not process.is_coarse:
        return None
    climbed = climb(process, weights, most, at_trap, lambda near, one: _proved(process, weights, most, near, one), tell)
    if climbed is None:
        return None
    values, one, known = climbed
    values, one = known or (values, one)
    return Solution(process, weights, most, values, one, known is not None)


def _error_of(solution: Solution, initial: Int64Array) -> Fraction | None:
    """By how much the values of some initial states may be too small; None if iteration does not tell."""
    if solution.is_exact:
        return Fraction(0)
    # who wants least goes round nowhere, even where others may do so for ever
    steps = solution.process if solution.most else solution.process.only(solution.choices())
    length = _by_iteration(steps, np.ones(steps.targets.size, np.uint32), True, 0, lambda values, one: None)
    if length is None:
        return None
    return Fraction(int(length.values[initial].max()), (length.one - (not length.is_exact)) * solution.one)


def _proved(
    process: Contraction, weights: UInt32Array, most: bool, near: NDArray[np.float64], one: int
) -> tuple[Whole, int] | None:
    """Fractions near some numbers that solve the equations: whole numbers, and what all are to be divided by."""
    common = common_denominator(near, USUAL_LENGTH / one)
    largest = float(near.max()) + int(weights.max(initial=0))
    if common is None or largest * common * int(process.totals.max(initial=1)) > LARGEST:
        return None
    values = np.rint(near * common).astype(np.int64)
    return (values, common) if solves(process, weights, most, values, common) else None


# The Bellman equations: the value of a state is that of its best choice.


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


# Rational reconstruction: the fractions that approximate values stand for.


def common_denominator(numbers: NDArray[Any], doubt: float, scale: int = 1) -> int | None:
    """What to multiply numbers by so that all are whole, give or take their doubt; None if that is unclear.

    numbers: of floating point, or whole ones of any size. These and their doubt are to be divided by ``scale``.
    """
    common = 1
    while doubt * common <= CLEAR * scale:
        scaled = numbers * common
        off = np.minimum(scaled % scale, -scaled % scale)
        worst = int(np.argmax(off))
        if off[worst] <= doubt * common:
            return common
        middle, around = Fraction(scaled[worst]), Fraction(doubt * common)
        common *= simplest((middle - around) / scale, (middle + around) / scale).denominator
    return None


def simplest(low: Fraction, high: Fraction) -> Fraction:
    """The fraction with the smallest denominator of those from ``low`` to ``high``."""
    whole = math.ceil(low)
    if whole <= high:
        return Fraction(whole)
    return whole - 1 + 1 / simplest(1 / (high - whole + 1), 1 / (low - whole + 1))
