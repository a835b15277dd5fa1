"""The cumulative distribution of the cost of reaching the goal, under the worst and the best scheduler.

A large MDP is iterated by a kernel, in fixed-point arithmetic. A small one is iterated in rationals, until the
probability of not having arrived decays by the same factor in every state. The tail is geometric from then on, so
arbitrarily distant quantiles can be computed.
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass
from decimal import Decimal, localcontext
from fractions import Fraction
from itertools import count, takewhile

import numpy as np
from flint import fmpq

from conclave.base.deadline import check_deadlines
from conclave.engines.liveness.graph.csr import Int64Array, UInt32Array
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.probability.end_components import GOAL, QuotientMdp
from conclave.engines.probability.kernels_mdp import bellman_sweep
from conclave.engines.probability.policy_iteration import ZERO, Rational, mdp_sccs, merged_choices, solve_scc
from conclave.semantics.results.probabilistic_results import QUANTILE_LEVEL, Distribution

SCALE = 1 << 40
"""Probability 1 in fixed-point arithmetic."""
BRANCH_BUDGET = 1 << 30
SWEEP_OVERHEAD = 1 << 16
"""Approximate limit on the branches that the kernel visits, and the fixed cost of a sweep, in branches."""

MAX_LISTED_COST = 4096
"""Up to this cost, every value of the distribution is listed."""

MAX_EXACT_SIZE = 1_500
EXACT_BUDGET = 300_000
"""Limits for rational arithmetic: on the distinct branches of the MDP, and on the branches visited in total."""

MAX_PERIOD = 24
"""The tail may be periodic, if runs can end only at multiples of some cost."""

_NEGLIGIBLE = Decimal(-1000)
"""The logarithm below which probabilities are not distinguished."""

_TAIL_CHECK_INTERVAL = 64
"""Number of layers between two attempts to recognize a geometric tail."""

_MAX_MARKS = 12

_SPARE_BITS = 200
"""The precision of rationals beyond what the mean demands. Their rounding stays far below ``_RATE_TOLERANCE``."""
_BITS_PER_DIGIT = 3
"""A decimal digit holds 3.3 bits, so with this quotient the decimals are no coarser than the rationals."""
_RATE_TOLERANCE = 10**20
"""A tail counts as geometric if the rates of decay of all states differ by less than one part in so many."""


def cost_distribution(
    counter: str, mdp: QuotientMdp, weights: UInt32Array, initial: Int64Array, mean: Fraction
) -> Distribution | None:
    """Return the distribution, or None if it takes too long. ``mean`` is the maximum expected cost."""
    if mdp.states <= MAX_EXACT_SIZE:
        exact = _rational_cdf(counter, mdp, weights, initial, mean)
        if exact is not None:
            return exact
    if not mdp.fits_kernels:
        return None

    worst, best = _fixed_point_cdf(mdp, weights, initial)
    if not worst:
        return None

    last_cost = len(worst) - 1
    quantile = last_cost if _reaches_quantile(worst[-1]) else None
    marks = tuple((k, worst[k], best[k]) for k in _round_numbers(last_cost))
    return Distribution(counter, worst, best, marks, quantile)


def _round_numbers(below: int) -> list[int]:
    """Return the last twelve of 1, 2, 5, 10, 20, ... that are less than ``below``."""
    numbers = takewhile(below.__gt__, (first * 10**power for power in count() for first in (1, 2, 5)))
    return [*numbers][-_MAX_MARKS:]


# Large MDPs.


def _reaches_quantile(probability: Fraction) -> bool:
    """Return whether ``probability`` is at least 99 %, allowing for the error of rounding down."""
    return probability >= QUANTILE_LEVEL - Fraction(1, 10**10)


def _fixed_point_cdf(
    mdp: QuotientMdp, weights: UInt32Array, initial: Int64Array
) -> tuple[tuple[Fraction, ...], tuple[Fraction, ...]]:
    span = int(weights.max(initial=0))
    states = mdp.states
    # For each scheduler, a sliding window of the values for the last costs; the current one is last.
    rows = np.zeros((2, span + 1, states), np.int64)
    arrays = *mdp.arrays, weights, states

    cdf: list[list[Fraction]] = []
    budget = 16 * BRANCH_BUDGET  # zero-cost cycles need repeated sweeps
    max_listed = min(MAX_LISTED_COST, BRANCH_BUDGET // (weights.size + SWEEP_OVERHEAD))

    while len(cdf) < max_listed and not (cdf and _reaches_quantile(cdf[-1][0])):
        rows[:, :-1] = rows[:, 1:]
        rows[:, -1, GOAL] = SCALE
        pair = []
        for is_max, extreme in ((0, np.min), (1, np.max)):
            if is_max:  # the minimum is a good starting point
                np.maximum(rows[1, -1], rows[0, -1], out=rows[1, -1])
            window = rows[is_max].reshape(-1)
            while budget > 0 and call(bellman_sweep, *arrays, is_max, 0, states, span * states, SCALE, window):
                check_deadlines()
                budget -= weights.size + 4 * SWEEP_OVERHEAD
            pair.append(Fraction(int(extreme(rows[is_max, -1, initial])), SCALE))

        if budget <= 0:
            break
        cdf.append(pair)
    return tuple(pair[0] for pair in cdf), tuple(pair[1] for pair in cdf)


# Small MDPs.


@dataclass(frozen=True)
class _Survival:
    """The survival function: for each cost, the probability of not having reached the goal.

    ``prefix`` lists the first values. Later ones shrink by the factor ``exp(decay)`` in each ``period``.
    """

    prefix: list[Fraction]
    period: int = 0
    decay: Decimal = Decimal(0)

    def at(self, weight: int) -> Fraction:
        if weight < len(self.prefix):
            return self.prefix[weight]
        if self.decay.is_infinite():
            return Fraction(0)
        periods = -((len(self.prefix) - 1 - weight) // self.period)
        return self.prefix[weight - periods * self.period] * Fraction(max(periods * self.decay, _NEGLIGIBLE).exp())

    def quantile(self) -> int:
        """Return the least cost that suffices with probability 99 %."""
        if self.prefix[-1] <= 1 - QUANTILE_LEVEL:
            return next(k for k, p in enumerate(self.prefix) if p <= 1 - QUANTILE_LEVEL)
        last = range(len(self.prefix) - self.period, len(self.prefix))
        tail = 1 - QUANTILE_LEVEL
        return min(k + self.period * math.ceil(_logarithm(tail / self.prefix[k]) / self.decay) for k in last)


def _rational_cdf(
    counter: str, mdp: QuotientMdp, weights: UInt32Array, initial: Int64Array, mean: Fraction
) -> Distribution | None:
    choices = [merged_choices(mdp, weights, state) for state in range(mdp.states)]
    size = sum(len(choice) for options in choices for choice in options)
    if size > MAX_EXACT_SIZE:
        return None

    # The tail decays at a rate near 1 / mean, and is extrapolated over some multiple of the mean. Each of the two
    # costs as many bits as the mean has.
    bits = 2 * math.ceil(mean).bit_length() + _SPARE_BITS
    with localcontext(prec=bits // _BITS_PER_DIGIT):
        layers = _SurvivalSolver(choices, list(mdp_sccs(mdp, weights == 0)), initial.tolist(), bits)
        max_layers = EXACT_BUDGET // (size + 20)
        worst = layers.survival(maximize=True, max_layers=max_layers)
        if worst is None:
            return None

        quantile = worst.quantile()
        is_chain = all(len(options) < 2 for options in choices)  # then there is only one scheduler
        best = worst if is_chain else layers.survival(maximize=False, max_layers=max_layers, up_to=quantile)
        if best is None:
            return None

    with localcontext(prec=30):
        listed = range(quantile + 1 if quantile < MAX_LISTED_COST else len(worst.prefix))
        cdfs = [tuple(1 - survival.at(k) for k in listed) for survival in (worst, best)]
        marks = tuple((k, 1 - worst.at(k), 1 - best.at(k)) for k in _round_numbers(quantile))
    return Distribution(counter, cdfs[0], cdfs[1], marks, quantile)


@dataclass(frozen=True)
class _SurvivalSolver:
    """Computes the survival function, one layer of cost at a time.

    components: the SCCs of the zero-cost branches.
    bits: the precision to which long fractions are rounded up.
    """

    choices: list[list[dict[tuple[int, int], Rational]]]
    components: list[list[int]]
    initial: list[int]
    bits: int

    def survival(self, maximize: bool, max_layers: int, up_to: int | None = None) -> _Survival | None:
        """Maximize or minimize the survival function, until the cost ``up_to`` or else the 99 % quantile."""
        layers: list[list[Rational]] = []
        prefix: list[Fraction] = []
        span = max((weight for options in self.choices for choice in options for _, weight in choice), default=0)

        for weight in range(max_layers):
            layers.append(self._next_layer(layers, maximize))
            extreme = max if maximize else min
            probability = extreme(layers[-1][state] for state in self.initial)
            prefix.append(_fraction(probability))

            if up_to is None:
                is_done = prefix[-1] <= 1 - QUANTILE_LEVEL
            else:
                is_done = weight >= up_to
            if is_done:
                return _Survival(prefix)

            if (weight + 1) % _TAIL_CHECK_INTERVAL == 0:
                tail = self._geometric_tail(layers, span)
                if tail is not None:
                    return _Survival(prefix, *tail)
        return None

    def _next_layer(self, layers: list[list[Rational]], maximize: bool) -> list[Rational]:
        """Return, for each state, the probability that the cost exceeds ``len(layers)``."""
        values = [ZERO] * len(self.choices)

        def row_of(choice: Mapping[tuple[int, int], Rational], scc: list[int]) -> tuple[Rational, dict[int, Rational]]:
            constant = ZERO
            factors = {}
            for (target, weight), p in choice.items():
                if weight > len(layers):  # this branch alone exceeds the cost
                    constant += p
                elif weight:
                    constant += p * layers[-weight][target]
                elif target in scc:
                    factors[target] = p
                else:
                    constant += p * values[target]
            return constant, factors

        for scc in self.components:
            if self.choices[scc[0]]:
                rows = {state: [row_of(choice, scc) for choice in self.choices[state]] for state in scc}
                for state, value in solve_scc(rows, maximize, check_deadlines).items():
                    if value.q.bit_length() > self.bits:  # or the fractions would grow with each layer
                        values[state] = fmpq((value * (1 << self.bits)).ceil(), 1 << self.bits)
                    else:
                        values[state] = value
        check_deadlines()
        return values

    def _geometric_tail(self, layers: list[list[Rational]], span: int) -> tuple[int, Decimal] | None:
        """Return the period and the logarithm of the decay factor, if the last layers decay geometrically."""
        tiny = fmpq(1, 1 << self.bits - 20)  # rounding up keeps such values above 0
        for period in range(1, min(MAX_PERIOD, (len(layers) - 2 * span) // 2) + 1):
            low: Rational = None
            high: Rational = None
            pairs = (zip(layers[-k], layers[-k - period], strict=True) for k in range(1, span + period + 1))
            for now, earlier in (pair for layer in pairs for pair in layer if max(pair) > tiny):
                rate = 1 - now / earlier if earlier else ZERO
                low, high = (rate, rate) if low is None else (min(low, rate), max(high, rate))
                if (high - low) * _RATE_TOLERANCE >= low:
                    break
            else:
                return period, _logarithm(Fraction(0) if low is None else 1 - _fraction(low))
        return None


def _fraction(number: Rational) -> Fraction:
    return Fraction(int(number.p), int(number.q))


def _logarithm(number: Fraction) -> Decimal:
    if not number:
        return Decimal("-Infinity")
    return (Decimal(number.numerator) / number.denominator).ln()
