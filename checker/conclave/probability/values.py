"""Optimal probabilities and expected costs of an MDP, as exact fractions or with a proven error bound.

A small MDP is solved exactly (``policy_iteration.py``), and so is a large one that converges slowly. Otherwise
``value_iteration.py`` approximates the values, from which fractions are guessed and then verified against the Bellman
equations in integers.

If no guess succeeds, the result is the fixpoint of rounding down. It is too small by less than one unit per expected
step: adding that much to each state gives a vector that no Bellman update raises, hence an upper bound.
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
"""Guesses assume an error of at most this many units, which holds if runs are no longer than this on average."""
SMALL = 300
"""Smaller MDPs skip value iteration."""
DIGITS = 10**8
"""An interval is accepted if the value, and for a probability also its complement, is this many times its width."""


Whole = NDArray[Any]
"""An array of int64, or a slower one of exact Python numbers."""


CLEAR = 0.01
"""With more uncertainty, being close to an integer is no evidence."""


@dataclass(frozen=True)
class Solution:
    """The maximum or minimum expected total weight from every state of an MDP.

    values: the values times ``scale``, rounded down unless ``is_exact``.
    """

    process: Contraction
    weights: UInt32Array
    most: bool
    values: Whole
    one: int
    is_exact: bool

    def at(self, state: int) -> Fraction:
        value = self.values[state]
        return Fraction(int(value.numerator), int(value.denominator) * self.one)

    def first(self, initial: Int64Array) -> int:
        return int(initial[(np.argmax if self.most else np.argmin)(self.values[initial])])

    def choices(self) -> Int64Array:
        """Return an optimal choice for each state, or -1 if it has no choices."""
        mdp = self.process
        gaps = gaps_of(mdp, self.weights, self.values, self.one)
        is_optimal = gaps == 0 if self.is_exact else gaps // mdp.totals == 0
        best = np.flatnonzero(is_optimal)[::-1]
        chosen: Int64Array = np.full(mdp.states, -1, np.int64)
        chosen[mdp.sources[best]] = best
        return chosen


class Solver:
    """Solves MDPs and reports its progress. ``lower_bound`` is the best bound so far on the current value."""

    def __init__(self, report: Callable[[str], None]) -> None:
        self._tell = report
        self.reached = Fraction(0)

    def value(
        self,
        mdp: Contraction,
        weights: UInt32Array,
        maximize: bool,
        initial: Int64Array,
        at_trap: int = 0,
        least: Solution | None = None,
        is_mean: bool = False,
    ) -> tuple[Value, Solution]:
        """Return the value of the best initial state, or the mean over all: an exact fraction or a narrow interval.

        trap_value: the value of the ``TRAP`` state.
        minimum: the minimizing solution, if known. It is tried first, since it often is the maximum, too.
        """
        starts, self.reached = mdp.number[initial], Fraction(0)
        result: Solution | None

        def initial_value(solution: Solution) -> Fraction:
            return (
                sum(map(solution.at, starts), Fraction(0)) / starts.size
                if is_mean
                else solution.at(solution.first(starts))
            )

        def on_sweep(values: Int64Array, scale: int) -> None:
            self.reached = max(self.reached, Fraction(int(values[starts].min()), scale))
            self._tell(f"iteration has come to {float(self.reached):.6g}")

        if least is not None and least.is_exact and solves(mdp, weights, maximize, least.values, least.one):
            result = Solution(mdp, weights, maximize, least.values, least.one, True)
        else:
            result = _by_iteration(mdp, weights, maximize, at_trap, on_sweep)
        error = None if result is None else _error_of(result, starts)
        if result is not None and error is not None:
            low = initial_value(result)
            if error * DIGITS <= (min(low, 1 - low - error) if at_trap else low):
                return Value(low, low + error), result
        values = np.array(exact_values(mdp, weights, maximize, {TRAP: at_trap}, self._tell), object)
        result = Solution(mdp, weights, maximize, values, 1, True)
        return Value.exactly(initial_value(result)), result


def _by_iteration(
    mdp: Contraction, weights: UInt32Array, maximize: bool, trap_value: int, on_sweep: Callable[[Int64Array, int], None]
) -> Solution | None:
    if mdp.states <= SMALL or not mdp.is_coarse:
        return None
    result = climb(
        mdp, weights, maximize, trap_value, lambda guess, unit: _proved(mdp, weights, maximize, guess, unit), on_sweep
    )
    if result is None:
        return None
    values, scale, exact = result
    values, scale = exact or (values, scale)
    return Solution(mdp, weights, maximize, values, scale, exact is not None)


def _error_of(solution: Solution, initial: Int64Array) -> Fraction | None:
    """Bound the rounding error at the initial states, or return None if iteration finds no bound."""
    if solution.is_exact:
        return Fraction(0)
    # The minimizing scheduler terminates even if others can loop forever, so fix its choices.
    mdp = solution.process if solution.most else solution.process.only(solution.choices())
    length = _by_iteration(mdp, np.ones(mdp.targets.size, np.uint32), True, 0, lambda values, scale: None)
    if length is None:
        return None
    return Fraction(int(length.values[initial].max()), (length.one - (not length.is_exact)) * solution.one)


def _proved(
    mdp: Contraction, weights: UInt32Array, maximize: bool, estimate: NDArray[np.float64], scale: int
) -> tuple[Whole, int] | None:
    """Round ``estimate`` to fractions, and return their numerators and denominator if they solve the equations."""
    common = common_denominator(estimate, USUAL_LENGTH / scale)
    largest = float(estimate.max()) + int(weights.max(initial=0))
    if common is None or largest * common * int(mdp.totals.max(initial=1)) > LARGEST:
        return None
    values = np.rint(estimate * common).astype(np.int64)
    return (values, common) if solves(mdp, weights, maximize, values, common) else None


# The Bellman equations: the value of a state is that of its best choice.


def gaps_of(mdp: Contraction, weights: UInt32Array, values: Whole, scale: int) -> Whole:
    """Return each choice's value minus its state's value, multiplied by the choice's total odds and ``scale``."""
    if not mdp.targets.size:
        return np.empty(0, np.int64)
    branch_values = values[mdp.targets] + weights.astype(values.dtype) * scale
    choice_values = np.add.reduceat(branch_values if mdp.odds is None else branch_values * mdp.odds, mdp.branches[:-1])
    return np.asarray(choice_values - values[mdp.sources] * mdp.totals)


def solves(mdp: Contraction, weights: UInt32Array, maximize: bool, values: Whole, scale: int) -> bool:
    """Return whether ``values`` solves the Bellman equations. Without end components, the solution is unique."""
    return not best_gaps(mdp, weights, maximize, values, scale).any()


def best_gaps(mdp: Contraction, weights: UInt32Array, maximize: bool, values: Whole, scale: int) -> Whole:
    """Return the largest or smallest residual of each state that has choices."""
    gaps = gaps_of(mdp, weights, values, scale)
    first = mdp.choices[:-1][np.diff(mdp.choices) > 0]
    return (np.maximum if maximize else np.minimum).reduceat(gaps, first) if gaps.size else gaps


# Rational reconstruction.


def common_denominator(numbers: NDArray[Any], uncertainty: float, scale: int = 1) -> int | None:
    """Return a factor that makes all numbers integral within their uncertainty, or None if none is convincing.

    ``numbers`` are floats or integers of any size. They and ``uncertainty`` are in units of ``1 / scale``.
    """
    common = 1
    while uncertainty * common <= CLEAR * scale:
        scaled = numbers * common
        distance = np.minimum(scaled % scale, -scaled % scale)
        worst = int(np.argmax(distance))
        if distance[worst] <= uncertainty * common:
            return common
        middle, radius = Fraction(scaled[worst]), Fraction(uncertainty * common)
        common *= simplest((middle - radius) / scale, (middle + radius) / scale).denominator
    return None


def simplest(low: Fraction, high: Fraction) -> Fraction:
    """Return the fraction with the smallest denominator in ``[low, high]``, by continued fractions."""
    ceiling = math.ceil(low)
    if ceiling <= high:
        return Fraction(ceiling)
    return ceiling - 1 + 1 / simplest(1 / (high - ceiling + 1), 1 / (low - ceiling + 1))
