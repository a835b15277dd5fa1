"""The cumulative distribution of the cost of reaching the goal, under the worst and the best scheduler.

A large MDP is iterated by a kernel, in fixed-point arithmetic. A small one is iterated in rationals, until the
probability of not having arrived decays by the same factor in every state. The tail is geometric from then on, so
arbitrarily distant quantiles can be computed.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from decimal import Decimal, localcontext
from fractions import Fraction
from itertools import count, takewhile

import numpy as np
from flint import fmpq

from conclave.base.deadline import keep_going
from conclave.liveness.graph import Int64Array, UInt32Array
from conclave.liveness.kernel_calls import call
from conclave.probability.contraction import GOAL, Contraction
from conclave.probability.exact import ZERO, Rational, best_values, components_of, merged_choices
from conclave.probability.kernels_chance import raise_values
from conclave.runs.chances import NINES, Distribution

ONE = 1 << 40
"""Probability 1 in fixed-point arithmetic."""
EFFORT, BASE = 1 << 30, 1 << 16
"""Approximate limit on the branches that the kernel visits, and the fixed cost of a sweep, in branches."""
LISTED = 4096
"""Up to this cost, every value of the distribution is listed."""
SMALL, SMALL_EFFORT = 1_500, 300_000
"""Limits for rational arithmetic: on the distinct branches of the MDP, and on the branches visited in total."""
LONGEST_PERIOD = 24
"""The tail may be periodic, if runs can end only at multiples of some cost."""
_NEGLIGIBLE = Decimal(-1000)
"""The logarithm below which probabilities are not distinguished."""


def distribution_of(
    counter: str, mdp: Contraction, weights: UInt32Array, initial: Int64Array, mean: Fraction
) -> Distribution | None:
    """Return the distribution, or None if it takes too long. ``mean`` is the maximum expected cost."""
    result = _of_small(counter, mdp, weights, initial, mean) if mdp.states <= SMALL else None
    if result is None and mdp.is_coarse:
        worst, best = _in_machine_code(mdp, weights, initial)
        quantile = len(worst) - 1 if worst and _is_enough(worst[-1]) else None
        marks = tuple((k, worst[k], best[k]) for k in _round_numbers(len(worst) - 1))
        result = Distribution(counter, worst, best, marks, quantile) if worst else None
    return result


def _round_numbers(below: int) -> Iterator[int]:
    """Return the last twelve of 1, 2, 5, 10, 20, ... that are less than ``below``."""
    numbers = takewhile(below.__gt__, (first * 10**power for power in count() for first in (1, 2, 5)))
    return iter([*numbers][-12:])


# Large MDPs.


def _is_enough(probability: Fraction) -> bool:
    """Return whether ``probability`` is at least 99 %, allowing for the error of rounding down."""
    return probability >= NINES - Fraction(1, 10**10)


def _in_machine_code(
    mdp: Contraction, weights: UInt32Array, initial: Int64Array
) -> tuple[tuple[Fraction, ...], tuple[Fraction, ...]]:
    span, states = int(weights.max(initial=0)), mdp.states
    # For each scheduler, a sliding window of the values for the last costs; the current one is last.
    rows = np.zeros((2, span + 1, states), np.int64)
    arrays = *mdp.arrays, weights, states
    cdf: list[list[Fraction]] = []
    budget = 16 * EFFORT  # zero-cost cycles need repeated sweeps
    while len(cdf) < min(LISTED, EFFORT // (weights.size + BASE)) and not (cdf and _is_enough(cdf[-1][0])):
        rows[:, :-1] = rows[:, 1:]
        rows[:, -1, GOAL] = ONE
        pair = []
        for is_max, extreme in ((0, np.min), (1, np.max)):
            if is_max:  # the minimum is a good starting point
                np.maximum(rows[1, -1], rows[0, -1], out=rows[1, -1])
            while budget > 0 and call(
                raise_values, *arrays, is_max, 0, states, span * states, ONE, rows[is_max].reshape(-1)
            ):
                keep_going()
                budget -= weights.size + 4 * BASE
            pair.append(Fraction(int(extreme(rows[is_max, -1, initial])), ONE))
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

    known: list[Fraction]
    period: int = 0
    decay: Decimal = Decimal(0)

    def at(self, weight: int) -> Fraction:
        if weight < len(self.known):
            return self.known[weight]
        if self.decay.is_infinite():
            return Fraction(0)
        periods = -((len(self.known) - 1 - weight) // self.period)
        return self.known[weight - periods * self.period] * Fraction(max(periods * self.decay, _NEGLIGIBLE).exp())

    def quantile(self) -> int:
        """Return the least cost that suffices with probability 99 %."""
        if self.known[-1] <= 1 - NINES:
            return next(k for k, p in enumerate(self.known) if p <= 1 - NINES)
        last = range(len(self.known) - self.period, len(self.known))
        return min(k + self.period * math.ceil(_logarithm((1 - NINES) / self.known[k]) / self.decay) for k in last)


def _of_small(
    counter: str, mdp: Contraction, weights: UInt32Array, initial: Int64Array, mean: Fraction
) -> Distribution | None:
    choices = [merged_choices(mdp, weights, state) for state in range(mdp.states)]
    size = sum(len(choice) for options in choices for choice in options)
    if size > SMALL:
        return None
    bits = 2 * math.ceil(mean).bit_length() + 200
    with localcontext(prec=bits // 3):
        layers = _Layers(choices, list(components_of(mdp, weights == 0)), initial.tolist(), bits)
        worst = layers.survival(True, SMALL_EFFORT // (size + 20))
        if worst is None:
            return None
        quantile = worst.quantile()
        is_chain = all(len(options) < 2 for options in choices)
        best = worst if is_chain else layers.survival(False, SMALL_EFFORT // (size + 20), quantile)
        if best is None:
            return None
    with localcontext(prec=30):
        listed = range(quantile + 1 if quantile < LISTED else len(worst.known))
        cdfs = [tuple(1 - survival.at(k) for k in listed) for survival in (worst, best)]
        marks = tuple((k, 1 - worst.at(k), 1 - best.at(k)) for k in _round_numbers(quantile))
    return Distribution(counter, cdfs[0], cdfs[1], marks, quantile)


@dataclass(frozen=True)
class _Layers:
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
            layers.append(self._next(layers, maximize))
            probability = (max if maximize else min)(layers[-1][state] for state in self.initial)
            prefix.append(_fraction(probability))
            if prefix[-1] <= 1 - NINES if up_to is None else weight >= up_to:
                return _Survival(prefix)
            if weight % 64 == 63 and (tail := self._tail(layers, span)) is not None:
                return _Survival(prefix, *tail)
        return None

    def _next(self, layers: list[list[Rational]], maximize: bool) -> list[Rational]:
        """Return, for each state, the probability that the cost exceeds ``len(layers)``."""
        values = [ZERO] * len(self.choices)

        def row_of(choice: Mapping[tuple[int, int], Rational], scc: list[int]) -> tuple[Rational, dict[int, Rational]]:
            constant, factors = ZERO, {}
            for (target, weight), p in choice.items():
                if weight:
                    constant += p if weight > len(layers) else p * layers[-weight][target]
                elif target in scc:
                    factors[target] = p
                else:
                    constant += p * values[target]
            return constant, factors

        for scc in self.components:
            if self.choices[scc[0]]:
                rows = {state: [row_of(choice, scc) for choice in self.choices[state]] for state in scc}
                for state, value in best_values(rows, maximize, keep_going).items():
                    is_long = value.q.bit_length() > self.bits
                    values[state] = fmpq((value * (1 << self.bits)).ceil(), 1 << self.bits) if is_long else value
        keep_going()
        return values

    def _tail(self, layers: list[list[Rational]], span: int) -> tuple[int, Decimal] | None:
        """Return the period and the logarithm of the decay factor, if the last layers decay geometrically."""
        tiny = fmpq(1, 1 << self.bits - 20)  # rounding up keeps such values above 0
        for period in range(1, min(LONGEST_PERIOD, (len(layers) - 2 * span) // 2) + 1):
            low: Rational = None
            high: Rational = None
            pairs = (zip(layers[-k], layers[-k - period], strict=True) for k in range(1, span + period + 1))
            for now, earlier in (pair for layer in pairs for pair in layer if max(pair) > tiny):
                rate = 1 - now / earlier if earlier else ZERO
                low, high = (rate, rate) if low is None else (min(low, rate), max(high, rate))
                if (high - low) * 10**20 >= low:
                    break
            else:
                return period, _logarithm(Fraction(0) if low is None else 1 - _fraction(low))
        return None


def _fraction(number: Rational) -> Fraction:
    return Fraction(int(number.p), int(number.q))


def _logarithm(number: Fraction) -> Decimal:
    return (Decimal(number.numerator) / number.denominator).ln() if number else Decimal("-Infinity")
