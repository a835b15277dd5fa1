"""Results of probabilistic model checking: probabilities and expected costs under the best and worst scheduler."""

from dataclasses import dataclass
from decimal import ROUND_HALF_EVEN, Context, Decimal
from fractions import Fraction

from conclave.semantics.traces.display_hooks import render_picture
from conclave.semantics.traces.trace import Trace

QUANTILE_LEVEL = Fraction(99, 100)
"""The probability whose quantile ends a printed distribution."""


DEFAULT_GOAL = "a leader is agreed on"
"""Description of the default goal."""


class Unfinished(Exception):
    """Raised if a probabilistic analysis is stopped. The message gives the partial results, if any."""


def format_exact(number: Fraction | int) -> str:
    """Format a fraction with all its digits; ``str`` refuses more than 4300."""
    return "/".join(str(Decimal(part)) for part in (number.numerator, number.denominator)).removesuffix("/1")


def format_rounded(number: Fraction | int, digits: int = 4, rounding: str = ROUND_HALF_EVEN) -> str:
    """Format a number as ``2.667`` or ``1.0e-08``, with extra digits if it would otherwise round to 1."""
    approx = Context(digits, rounding).divide(Decimal(number.numerator), Decimal(number.denominator)).normalize()
    if approx == 1 and number != 1:
        gap = abs(1 - Fraction(number))
        if gap >= Fraction(1, 10**12):
            return format_rounded(number, digits + 1, rounding)
        sign = "+" if number > 1 else "-"
        return f"1 {sign} {format_rounded(gap, 2)}"

    if not approx or -4 <= approx.adjusted() < max(digits, 4):
        return f"{approx:f}"
    mantissa = f"{approx.scaleb(-approx.adjusted()):f}"
    if "." not in mantissa:
        mantissa += ".0"
    return f"{mantissa}e{approx.adjusted():+03d}"


def format_percent(probability: Fraction) -> str:
    """Format a probability as ``37.50``. Only exactly 0 and 1 give 0.00 and 100.00."""
    text = f"{float(probability) * 100:.2f}"
    if text == "0.00" and probability:
        return format_rounded(probability * 100, 2)
    if text == "100.00" and probability != 1:
        return ">99.99"
    return text


@dataclass(frozen=True)
class Value:
    """An interval that encloses a number. Its ends are equal if the number is known exactly."""

    low: Fraction
    high: Fraction

    @staticmethod
    def exactly(value: Fraction | int) -> Value:
        return Value(Fraction(value), Fraction(value))

    @property
    def is_exact(self) -> bool:
        return self.low == self.high

    def __str__(self) -> str:
        """Format as ``16``, ``8/3``, or ``≈2.666666667``, in which all digits are correct."""
        if self.is_exact:
            return format_exact(self.low)
        for digits in range(9, 0, -1):
            approx = round(self.low, digits)
            # A probability that is only close to 0 or 1 must not look like a certainty.
            if approx == round(self.high, digits) and (approx not in (0, 1) or self.low <= approx <= self.high):
                return f"≈{float(approx):.{digits}f}"
        return f"{format_rounded(self.low, 3)} to {format_rounded(self.high, 3)}"


@dataclass(frozen=True)
class Average:
    """The expected cost of reaching the goal.

    what: the quantity that is counted.
    least: the value under the best scheduler.
    most: the value under the worst scheduler; None if schedulers can make it arbitrarily large.
    trace: a run under the worst scheduler, if the two values differ.
    at_random: the value if the initial state and each enabled step are chosen uniformly.
    """

    what: str
    least: Value
    most: Value | None
    trace: Trace | None = None
    at_random: Value | None = None
    why_no_most: str = "a scheduler can delay the end as long as it likes"


@dataclass(frozen=True)
class Distribution:
    """The probability of reaching the goal at a cost of at most 0, 1, 2, ..., rounded down slightly.

    worst: the minimal probabilities over all schedulers; only the first ones if costs run into the thousands.
    best: the maximal probabilities, likewise.
    marks: the cost and both probabilities, for some round costs on the scale of the quantile.
    quantile: the smallest cost that suffices with probability 0.99, if it is known.
    """

    what: str
    worst: tuple[Fraction, ...]
    best: tuple[Fraction, ...]
    marks: tuple[tuple[int, Fraction, Fraction], ...] = ()
    quantile: int | None = None


@dataclass(frozen=True)
class Chances:
    """The probabilistic analysis of one configuration.

    event: describes the goal.
    least: the minimal probability of reaching it, over all fair schedulers.
    most: the maximal probability.
    averages: expected costs, if ``most`` is 1. They have no maximum unless ``least`` is 1 too.
    distribution: the distribution of the cost, if ``least`` is 1.
    trap: otherwise, a run to a state from which the goal can be avoided forever.
    infinite: the costs whose expectation is infinite, since ``most`` is less than 1.
    """

    event: str
    least: Value
    most: Value
    averages: tuple[Average, ...] = ()
    distribution: Distribution | None = None
    trap: Trace | None = None
    infinite: tuple[str, ...] = ()

    @property
    def summary(self) -> dict[str, str]:
        """The values that a suite records: ``{"probability": "1", "rounds": "8/3"}``."""
        pairs = {"probability": (self.least, self.most)} | {a.what: (a.least, a.most) for a in self.averages}
        return {quantity: _format_range(low, high) for quantity, (low, high) in pairs.items()}

    def _repr_html_(self) -> str | None:
        return render_picture(self)

    @property
    def is_certain(self) -> bool:
        """Whether every fair scheduler reaches the goal with probability 1."""
        return self.least.low == 1


def _format_range(low: Value, high: Value | None) -> str:
    if high is None:
        return f"{low} or more"
    return str(low) if low == high else f"{low} to {high}"
