"""Optimal probabilities and expected costs of an MDP, as exact fractions or with a proven error bound.

A small MDP is solved exactly (``policy_iteration.py``), and so is a large one that converges slowly. Otherwise
value iteration approximates the values, from which fractions are guessed and then verified against the Bellman
equations in integers.

If no guess succeeds, the result is the fixpoint of rounding down. It is too small by less than one unit per expected
step: adding that much to each state gives a vector that no Bellman update raises, hence an upper bound.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass
from fractions import Fraction
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.engines.liveness.graph.csr import Int64Array, UInt32Array
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.probability.end_components import TRAP, QuotientMdp
from conclave.engines.probability.kernels_mdp import TOO_LARGE, bellman_sweep
from conclave.engines.probability.policy_iteration import exact_values
from conclave.semantics.results.probabilistic_results import Value

ASSUMED_RUN_LENGTH = 1000
"""Guesses assume an error of at most this many units, which holds if runs are no longer than this on average."""

MAX_EXACT_STATES = 300
"""Smaller MDPs skip value iteration."""

PRECISION = 10**8
"""An interval is accepted if the value, and for a probability also its complement, is this many times its width."""

ValueArray = NDArray[Any]
"""An array of int64, or a slower one of exact Python numbers."""

MAX_UNCERTAINTY = 0.01
"""With more uncertainty, being close to an integer is no evidence."""

FRACTION_BITS = 44, 38, 32
"""Precisions to try in turn. A coarser one is used if the values overflow."""

MAX_SWEEPS = 2048
"""This many sweeps take about as long as an exact solution."""

MAX_VALUE = 1 << 62


@dataclass(frozen=True)
class Solution:
    """The maximum or minimum expected total weight from every state of an MDP.

    values: the values times ``scale``, rounded down unless ``is_exact``.
    """

    mdp: QuotientMdp
    weights: UInt32Array
    maximize: bool
    values: ValueArray
    scale: int
    is_exact: bool

    def at(self, state: int) -> Fraction:
        value = self.values[state]
        return Fraction(int(value.numerator), int(value.denominator) * self.scale)

    def best_initial(self, initial: Int64Array) -> int:
        position_of_best = np.argmax if self.maximize else np.argmin
        return int(initial[position_of_best(self.values[initial])])

    def scheduler(self) -> Int64Array:
        """Return an optimal choice for each state, or -1 if it has no choices."""
        mdp = self.mdp
        gaps = residuals(mdp, self.weights, self.values, self.scale)
        is_optimal = gaps == 0 if self.is_exact else gaps // mdp.totals == 0
        # Reversed, so that the assignment below leaves the first optimal choice of each state.
        best = np.flatnonzero(is_optimal)[::-1]
        chosen: Int64Array = np.full(mdp.states, -1, np.int64)
        chosen[mdp.sources[best]] = best
        return chosen


class MdpSolver:
    """Solves MDPs and reports its progress. ``lower_bound`` is the best bound so far on the current value."""

    def __init__(self, report: Callable[[str], None]) -> None:
        self._report = report
        self.lower_bound = Fraction(0)

    def value(
        self,
        mdp: QuotientMdp,
        weights: UInt32Array,
        maximize: bool,
        initial: Int64Array,
        trap_value: int = 0,
        minimum: Solution | None = None,
        is_mean: bool = False,
    ) -> tuple[Value, Solution]:
        """Return the value of the best initial state, or the mean over all: an exact fraction or a narrow interval.

        trap_value: the value of the ``TRAP`` state.
        minimum: the minimizing solution, if known. It is tried first, since it often is the maximum, too.
        """
        starts = mdp.state_map[initial]
        self.lower_bound = Fraction(0)
        result: Solution | None

        def initial_value(solution: Solution) -> Fraction:
            if is_mean:
                return sum(map(solution.at, starts), Fraction(0)) / starts.size
            return solution.at(solution.best_initial(starts))

        def on_sweep(values: Int64Array, scale: int) -> None:
            self.lower_bound = max(self.lower_bound, Fraction(int(values[starts].min()), scale))
            self._report(f"iteration has come to {float(self.lower_bound):.6g}")

        if minimum and minimum.is_exact and is_fixpoint(mdp, weights, maximize, minimum.values, minimum.scale):
            result = Solution(mdp, weights, maximize, minimum.values, minimum.scale, is_exact=True)
        else:
            result = _iterate(mdp, weights, maximize, trap_value, on_sweep)

        error = None if result is None else _error_bound(result, starts)
        if result is not None and error is not None:
            low = initial_value(result)
            magnitude = min(low, 1 - low - error) if trap_value else low
            if error * PRECISION <= magnitude:
                return Value(low, low + error), result

        # Iteration is not worthwhile or not precise enough.
        values = np.array(exact_values(mdp, weights, maximize, {TRAP: trap_value}, self._report), object)
        result = Solution(mdp, weights, maximize, values, scale=1, is_exact=True)
        return Value.exactly(initial_value(result)), result


def _iterate(
    mdp: QuotientMdp, weights: UInt32Array, maximize: bool, trap_value: int, on_sweep: Callable[[Int64Array, int], None]
) -> Solution | None:
    """Solve by value iteration. Return None if the MDP is small, or its values overflow or converge too slowly."""
    if mdp.states <= MAX_EXACT_STATES or not mdp.fits_kernels:
        return None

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
            previous = last
            last = values.copy()
            on_sweep(last, scale)
            if headroom <= 0:
                break
            grown = call(bellman_sweep, *arrays, scale, 0, 0, headroom, values)
            if grown == TOO_LARGE:
                break

            # A guess has to be verified on the whole MDP, so guess only at powers of two, and at the end.
            is_time_to_guess = sweep >= 4 and sweep & (sweep - 1) == 0
            if grown == 0 or is_time_to_guess:
                exact = _guess_exact(mdp, weights, maximize, _extrapolate(previous, last, values) / scale, scale)
                if grown == 0 or exact is not None:
                    return exact or Solution(mdp, weights, maximize, values, scale, is_exact=False)
        else:
            return None
    return None


def _extrapolate(first: Int64Array, second: Int64Array, third: Int64Array) -> NDArray[np.float64]:
    """Estimate the limit of a geometric sequence by Aitken's delta-squared method (A. C. Aitken, 1926)."""
    old = (second - first).astype(np.float64)
    new = (third - second).astype(np.float64)
    shrinks = old > new
    return np.asarray(third + np.divide(new * new, old - new, out=np.zeros_like(new), where=shrinks), np.float64)


def _error_bound(solution: Solution, initial: Int64Array) -> Fraction | None:
    """Bound the rounding error at the initial states, or return None if iteration finds no bound."""
    if solution.is_exact:
        return Fraction(0)
    # The minimizing scheduler terminates even if others can loop forever, so fix its choices.
    mdp = solution.mdp if solution.maximize else solution.mdp.under_scheduler(solution.scheduler())
    length = _iterate(mdp, np.ones(mdp.targets.size, np.uint32), True, 0, lambda values, scale: None)
    if length is None:
        return None

    # A rounded length is too small itself, by less than one unit per step. A smaller scale makes up for that.
    length_scale = length.scale if length.is_exact else length.scale - 1
    return Fraction(int(length.values[initial].max()), length_scale * solution.scale)


def _guess_exact(
    mdp: QuotientMdp, weights: UInt32Array, maximize: bool, estimate: NDArray[np.float64], scale: int
) -> Solution | None:
    """Round ``estimate`` to fractions, and return them if they solve the equations."""
    common = common_denominator(estimate, ASSUMED_RUN_LENGTH / scale)
    largest = float(estimate.max()) + int(weights.max(initial=0))
    if common is None or largest * common * int(mdp.totals.max(initial=1)) > MAX_VALUE:
        return None

    values = np.rint(estimate * common).astype(np.int64)
    if not is_fixpoint(mdp, weights, maximize, values, common):
        return None
    return Solution(mdp, weights, maximize, values, common, is_exact=True)


# The Bellman equations: the value of a state is that of its best choice.


def residuals(mdp: QuotientMdp, weights: UInt32Array, values: ValueArray, scale: int) -> ValueArray:
    """Return each choice's value minus its state's value, multiplied by the choice's total odds and ``scale``."""
    if not mdp.targets.size:
        return np.empty(0, np.int64)
    branch_values = values[mdp.targets] + weights.astype(values.dtype) * scale
    if mdp.odds is not None:
        branch_values = branch_values * mdp.odds
    choice_values = np.add.reduceat(branch_values, mdp.branches[:-1])
    return np.asarray(choice_values - values[mdp.sources] * mdp.totals)


def is_fixpoint(mdp: QuotientMdp, weights: UInt32Array, maximize: bool, values: ValueArray, scale: int) -> bool:
    """Return whether ``values`` solves the Bellman equations. Without end components, the solution is unique."""
    gaps = residuals(mdp, weights, values, scale)
    first = mdp.choices[:-1][np.diff(mdp.choices) > 0]
    best = np.maximum if maximize else np.minimum
    return not gaps.size or not best.reduceat(gaps, first).any()


# Rational reconstruction.


def common_denominator(numbers: NDArray[np.float64], uncertainty: float) -> int | None:
    """Return a factor that makes all numbers integral within their uncertainty, or None if none is convincing."""
    common = 1
    while uncertainty * common <= MAX_UNCERTAINTY:
        scaled = numbers * common
        distance = np.minimum(scaled % 1, -scaled % 1)
        worst = int(np.argmax(distance))
        if distance[worst] <= uncertainty * common:
            return common

        # Take in the simplest denominator that explains the worst number, and try again.
        middle = Fraction(scaled[worst])
        radius = Fraction(uncertainty * common)
        common *= simplest_fraction(middle - radius, middle + radius).denominator
    return None


def simplest_fraction(low: Fraction, high: Fraction) -> Fraction:
    """Return the fraction with the smallest denominator in ``[low, high]``, by continued fractions."""
    ceiling = math.ceil(low)
    if ceiling <= high:
        return Fraction(ceiling)
    return ceiling - 1 + 1 / simplest_fraction(1 / (high - ceiling + 1), 1 / (low - ceiling + 1))
