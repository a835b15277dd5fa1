"""The mean and the quantiles of a sample, each with its confidence interval of 95 %.

A run that does not recover has an infinite value. It counts in each quantile, and leaves no mean.
The interval of a mean is that of the normal approximation, and that of a quantile lies between two order statistics.
A share of the runs has Wilson's score interval.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from math import ceil, floor, inf, isfinite, log10, sqrt

import numpy as np
from numpy.typing import NDArray

Values = NDArray[np.float64]

_Z = 1.96
_MOST_DIGITS = 4
_EXACT_DIGITS = 9
"""The error of a floating-point division must not move the end of an interval."""
_LEAST_RUNS_FOR_MEAN = 20
"""With fewer, the normal approximation says little about a skewed distribution."""
QUANTILES = {"median": 0.5, "p99": 0.99, "p999": 0.999}
FIGURES = ("mean", *QUANTILES)


@dataclass(frozen=True)
class Estimate:
    """A figure, and the ends of its confidence interval."""

    value: float
    low: float
    high: float

    def __str__(self) -> str:
        """The figure is rounded to the precision of its interval."""
        return self._rounded(self.value, round)

    def interval_text(self) -> str:
        """Return the interval, rounded outwards to the digits of the figure."""
        return f"{self._rounded(self.low, floor)}–{self._rounded(self.high, ceil)}"

    def _rounded(self, number: float, rounding: Callable[[float], int]) -> str:
        if number == 0 or not isfinite(number):
            return "∞" if number else "0"
        size = self.value if 0 < self.value < inf else number
        first = floor(log10(size))
        width = min((self.high - self.low) / 2, size)
        last = max(floor(log10(width)) if width else first - _MOST_DIGITS, first - _MOST_DIGITS + 1)
        if all(float(one).is_integer() for one in (size, self.low, min(self.high, 2 * size))):
            last = max(last, 0)
        text = f"{rounding(round(number / 10**last, _EXACT_DIGITS)) * 10**last:.{max(-last, 0)}f}"
        return text.rstrip("0").rstrip(".") if not width and "." in text else text


def mean_of(values: Values) -> Estimate | None:
    """Return None if the runs are too few."""
    if np.isinf(values).any():
        return Estimate(inf, inf, inf)
    if values.size < _LEAST_RUNS_FOR_MEAN:
        return None
    mean = float(values.mean())
    error = _Z * float(values.std(ddof=1)) / sqrt(values.size) if np.ptp(values) else 0
    return Estimate(mean, max(mean - error, 0), mean + error)


def share_of(count: int, runs: int) -> Estimate:
    middle = count + _Z**2 / 2
    error = _Z * sqrt(count * (runs - count) / runs + _Z**2 / 4)
    low, high = ((middle + sign * error) / (runs + _Z**2) for sign in (-1, 1))
    return Estimate(count / runs, low if count else 0, high if count < runs else 1)


def quantile_of(ordered: Values, share: float) -> Estimate | None:
    """Return the least value that this share of the runs does not exceed; None if too few runs lie beyond it."""
    rank = share * ordered.size
    error = _Z * sqrt(rank * (1 - share))
    low = floor(rank - error)
    high = ceil(rank + error) + 1
    if low < 1 or high > ordered.size:
        return None
    return Estimate(*(float(ordered[k - 1]) for k in (ceil(rank), low, high)))


@dataclass(frozen=True)
class Distribution:
    """One quantity in all runs. A figure is None if the runs are too few for it, and ``inf`` if too many never recover.

    values: in ascending order.
    """

    values: Values = field(repr=False, compare=False)
    mean: float | None = field(init=False)
    median: float | None = field(init=False)
    p99: float | None = field(init=False)
    p999: float | None = field(init=False)

    def __post_init__(self) -> None:
        for name in FIGURES:
            estimate = self.estimate(name)
            object.__setattr__(self, name, None if estimate is None else estimate.value)

    def estimate(self, figure: str) -> Estimate | None:
        """Return one of ``FIGURES`` with its interval."""
        return mean_of(self.values) if figure == "mean" else quantile_of(self.values, QUANTILES[figure])

    def as_dict(self) -> dict[str, object]:
        """JSON has no infinity, so it has null for each figure without a finite value."""
        estimates = {name: one for name in FIGURES if (one := self.estimate(name)) and isfinite(one.value)}
        intervals = {name: [one.low, one.high if isfinite(one.high) else None] for name, one in estimates.items()}
        return {
            **dict.fromkeys(FIGURES),
            **{name: one.value for name, one in estimates.items()},
            "intervals": intervals,
        }
