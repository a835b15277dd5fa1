"""Which part of all runs is at the goal with at most 0, 1, 2, ... of some weight.

A large process is followed in machine code, in whole numbers of a small unit. A small one is followed in rational
numbers, until the parts that are still on their way shrink by the same factor in every state. From then on they do so
for ever, which tells the far end however far it is.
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
"""What stands for all runs where parts of them are whole numbers."""
EFFORT, BASE = 1 << 30, 1 << 16
"""About so many branches are looked at in machine code, in all; each look costs as many as this besides."""
LISTED = 4096
"""Up to this weight, the part is told for every number."""
SMALL, SMALL_EFFORT = 1_500, 300_000
"""A process with so many different branches is small; so many are looked at for it, in all."""
LONGEST_PERIOD = 24
"""Runs may end only at every so many units of weight."""
_NEGLIGIBLE = Decimal(-1000)
"""The logarithm of a part that need not be told from smaller ones."""


def distribution_of(
    what: str, process: Contraction, weights: UInt32Array, initial: Int64Array, mean: Fraction
) -> Distribution | None:
    """The distribution from some initial states; None if it would take too long. mean: the largest."""
    found = _of_small(what, process, weights, initial, mean) if process.states <= SMALL else None
    if found is None and process.is_coarse:
        worst, best = _in_machine_code(process, weights, initial)
        quantile = len(worst) - 1 if worst and _is_enough(worst[-1]) else None
        marks = tuple((k, worst[k], best[k]) for k in _round_numbers(len(worst) - 1))
        found = Distribution(what, worst, best, marks, quantile) if worst else None
    return found


def _round_numbers(below: int) -> Iterator[int]:
    """1, 2, 5, 10, 20, ...: the last dozen of those below a number."""
    every = takewhile(below.__gt__, (first * 10**power for power in count() for first in (1, 2, 5)))
    return iter([*every][-12:])


# Large processes.


def _is_enough(part: Fraction) -> bool:
    """Parts are rounded down, by less than this: 99 of 100 must count as 99."""
    return part >= NINES - Fraction(1, 10**10)


def _in_machine_code(
    process: Contraction, weights: UInt32Array, initial: Int64Array
) -> tuple[tuple[Fraction, ...], tuple[Fraction, ...]]:
    span, states = int(weights.max(initial=0)), process.states
    # for each scheduler the values for the last few sums, the present one at the end
    rows = np.zeros((2, span + 1, states), np.int64)
    arrays = *process.arrays, weights, states
    parts: list[list[Fraction]] = []
    left = 16 * EFFORT  # loops without weight are gone round until nothing changes
    while len(parts) < min(LISTED, EFFORT // (weights.size + BASE)) and not (parts and _is_enough(parts[-1][0])):
        rows[:, :-1] = rows[:, 1:]
        rows[:, -1, GOAL] = ONE
        found = []
        for most, extreme in ((0, np.min), (1, np.max)):
            if most:  # often the same
                np.maximum(rows[1, -1], rows[0, -1], out=rows[1, -1])
            while left > 0 and call(raise_values, *arrays, most, 0, states, span * states, ONE, rows[most].reshape(-1)):
                keep_going()
                left -= weights.size + 4 * BASE
            found.append(Fraction(int(extreme(rows[most, -1, initial])), ONE))
        if left <= 0:
            break
        parts.append(found)
    return tuple(one[0] for one in parts), tuple(one[1] for one in parts)


# Small processes.


@dataclass(frozen=True)
class _Survival:
    """The part of all runs that are not at the goal yet, for each weight.

    known: for the first weights. Later ones shrink by a factor in each ``period``, whose logarithm is ``decay``.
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
        """The least weight that is enough for 99 of 100 runs."""
        if self.known[-1] <= 1 - NINES:
            return next(k for k, part in enumerate(self.known) if part <= 1 - NINES)
        last = range(len(self.known) - self.period, len(self.known))
        return min(k + self.period * math.ceil(_logarithm((1 - NINES) / self.known[k]) / self.decay) for k in last)


def _of_small(
    what: str, process: Contraction, weights: UInt32Array, initial: Int64Array, mean: Fraction
) -> Distribution | None:
    choices = [merged_choices(process, weights, state) for state in range(process.states)]
    size = sum(len(choice) for own in choices for choice in own)
    if size > SMALL:
        return None
    bits = 2 * math.ceil(mean).bit_length() + 200
    with localcontext(prec=bits // 3):
        layers = _Layers(choices, list(components_of(process, weights == 0)), initial.tolist(), bits)
        worst = layers.survival(True, SMALL_EFFORT // (size + 20))
        if worst is None:
            return None
        quantile = worst.quantile()
        is_chain = all(len(own) < 2 for own in choices)
        best = worst if is_chain else layers.survival(False, SMALL_EFFORT // (size + 20), quantile)
        if best is None:
            return None
    with localcontext(prec=30):
        listed = range(quantile + 1 if quantile < LISTED else len(worst.known))
        parts = [tuple(1 - one.at(k) for k in listed) for one in (worst, best)]
        marks = tuple((k, 1 - worst.at(k), 1 - best.at(k)) for k in _round_numbers(quantile))
    return Distribution(what, parts[0], parts[1], marks, quantile)


@dataclass(frozen=True)
class _Layers:
    """components: of the branches without weight. bits: to which long fractions are rounded."""

    choices: list[list[dict[tuple[int, int], Rational]]]
    components: list[list[int]]
    initial: list[int]
    bits: int

    def survival(self, most: bool, effort: int, up_to: int | None = None) -> _Survival | None:
        """With the scheduler that keeps most runs from the goal, or fewest: up to a weight, or to the quantile."""
        layers: list[list[Rational]] = []
        known: list[Fraction] = []
        span = max((weight for own in self.choices for choice in own for _, weight in choice), default=0)
        for weight in range(effort):
            layers.append(self._next(layers, most))
            part = (max if most else min)(layers[-1][state] for state in self.initial)
            known.append(_fraction(part))
            if known[-1] <= 1 - NINES if up_to is None else weight >= up_to:
                return _Survival(known)
            if weight % 64 == 63 and (tail := self._tail(layers, span)) is not None:
                return _Survival(known, *tail)
        return None

    def _next(self, layers: list[list[Rational]], most: bool) -> list[Rational]:
        """For each state the part of the runs from it that take more than the next weight."""
        values = [ZERO] * len(self.choices)

        def row_of(
            choice: Mapping[tuple[int, int], Rational], inside: list[int]
        ) -> tuple[Rational, dict[int, Rational]]:
            constant, factors = ZERO, {}
            for (target, weight), part in choice.items():
                if weight:
                    constant += part if weight > len(layers) else part * layers[-weight][target]
                elif target in inside:
                    factors[target] = part
                else:
                    constant += part * values[target]
            return constant, factors

        for inside in self.components:
            if self.choices[inside[0]]:
                rows = {state: [row_of(choice, inside) for choice in self.choices[state]] for state in inside}
                for state, value in best_values(rows, most, keep_going).items():
                    is_long = value.q.bit_length() > self.bits
                    values[state] = fmpq((value * (1 << self.bits)).ceil(), 1 << self.bits) if is_long else value
        keep_going()
        return values

    def _tail(self, layers: list[list[Rational]], span: int) -> tuple[int, Decimal] | None:
        """A period, and the logarithm of the factor by which the last layers shrink in it, if there is one."""
        tiny = fmpq(1, 1 << self.bits - 20)  # what rounding up keeps from being 0
        for period in range(1, min(LONGEST_PERIOD, (len(layers) - 2 * span) // 2) + 1):
            low: Rational = None
            high: Rational = None
            pairs = (zip(layers[-k], layers[-k - period], strict=True) for k in range(1, span + period + 1))
            for now, earlier in (pair for layer in pairs for pair in layer if max(pair) > tiny):
                shrinks = 1 - now / earlier if earlier else ZERO
                low, high = (shrinks, shrinks) if low is None else (min(low, shrinks), max(high, shrinks))
                if (high - low) * 10**20 >= low:
                    break
            else:
                return period, _logarithm(Fraction(0) if low is None else 1 - _fraction(low))
        return None


def _fraction(number: Rational) -> Fraction:
    return Fraction(int(number.p), int(number.q))


def _logarithm(number: Fraction) -> Decimal:
    return (Decimal(number.numerator) / number.denominator).ln() if number else Decimal("-Infinity")
