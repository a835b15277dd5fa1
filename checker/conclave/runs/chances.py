"""Probabilities and averages of a model whose steps draw: what the best and the worst scheduler make of them."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import ROUND_HALF_EVEN, Context, Decimal
from fractions import Fraction

from conclave.runs.pictures import picture
from conclave.runs.trace import Trace

NINES = Fraction(99, 100)
"""The part of all runs that the last line of a distribution speaks of."""


LEADER = "a leader is agreed on"
"""What is to come, unless somebody asks for something else."""


class Unfinished(Exception):
    """The work on probabilities was stopped; the message says what is known by then, if anything."""


def in_full(number: Fraction | int) -> str:
    """All digits of a fraction; ``str`` refuses more than 4300."""
    return "/".join(str(Decimal(part)) for part in (number.numerator, number.denominator)).removesuffix("/1")


def rounded(number: Fraction | int, digits: int = 4, rounding: str = ROUND_HALF_EVEN) -> str:
    """``2.667``, ``0.999999``, ``1.0e-08``: some digits of a number, and more if it would look like 1 and is not."""
    near = Context(digits, rounding).divide(Decimal(number.numerator), Decimal(number.denominator)).normalize()
    if near == 1 and number != 1:
        sign, off = "-+"[number > 1], abs(1 - Fraction(number))
        return rounded(number, digits + 1, rounding) if off >= Fraction(1, 10**12) else f"1 {sign} {rounded(off, 2)}"
    if not near or -4 <= near.adjusted() < max(digits, 4):
        return f"{near:f}"
    mantissa = f"{near.scaleb(-near.adjusted()):f}"
    return f"{mantissa if '.' in mantissa else mantissa + '.0'}e{near.adjusted():+03d}"


def percent(part: Fraction) -> str:
    """``37.50``; never 0.00 or 100.00 for what is neither."""
    text = f"{float(part) * 100:.2f}"
    if text == "0.00" and part:
        return rounded(part * 100, 2)
    return ">99.99" if text == "100.00" and part != 1 else text


@dataclass(frozen=True)
class Value:
    """A number between two others, which are the same where it is known exactly."""

    low: Fraction
    high: Fraction

    @staticmethod
    def exactly(value: Fraction | int) -> Value:
        """A number that is known."""
        return Value(Fraction(value), Fraction(value))

    @property
    def is_exact(self) -> bool:
        """Whether it is a known fraction."""
        return self.low == self.high

    def __str__(self) -> str:
        """``16``, ``8/3``, or ``≈2.666666667``, which is right to all its digits."""
        if self.is_exact:
            return in_full(self.low)
        for digits in range(9, 0, -1):
            near = round(self.low, digits)
            if near == round(self.high, digits) and (near not in (0, 1) or self.low <= near <= self.high):
                return f"≈{float(near):.{digits}f}"
        return f"{rounded(self.low, 3)} to {rounded(self.high, 3)}"


@dataclass(frozen=True)
class Average:
    """How much of something runs take on average until the goal, with the best and with the worst scheduler.

    most: None where schedulers can put off the end for as long as they like, and take more and more. trace: where the
    two differ, a run that the worst one makes. at_random: how much it is if every possible step, and
    every initial state, is as likely.
    """

    what: str
    least: Value
    most: Value | None
    trace: Trace | None = None
    at_random: Value | None = None
    why_no_most: str = "a scheduler can delay the end as long as it likes"


@dataclass(frozen=True)
class Distribution:
    """Which part of all runs gets to the goal with at most 0, 1, 2, ... of something; rounded down, by very little.

    worst, best: with the scheduler for which this part is smallest, and largest; if runs take thousands, only the first
    parts. marks: the same for some round numbers on the scale of the quantile. quantile: the least number that is
    enough for 99 of 100 runs, if it is known.
    """

    what: str
    worst: tuple[Fraction, ...]
    best: tuple[Fraction, ...]
    marks: tuple[tuple[int, Fraction, Fraction], ...] = ()
    quantile: int | None = None


@dataclass(frozen=True)
class Chances:
    """What is likely of a configuration. event: what is to come, in words.

    least, most: the probability of getting there with the worst and the best scheduler that is fair. averages: where
    the most is 1; they have no most unless the least is 1, too. distribution: only where the least is 1. trap:
    otherwise a run to where one may stay for ever without.
    """

    event: str
    least: Value
    most: Value
    averages: tuple[Average, ...] = ()
    distribution: Distribution | None = None
    trap: Trace | None = None

    @property
    def summary(self) -> dict[str, str]:
        """What is recorded of it: ``{"probability": "1", "rounds": "8/3"}``."""
        pairs = {"probability": (self.least, self.most)} | {one.what: (one.least, one.most) for one in self.averages}
        return {what: _from_to(least, most) for what, (least, most) in pairs.items()}

    def _repr_html_(self) -> str | None:
        return picture(self)

    @property
    def is_certain(self) -> bool:
        """Whether the goal is reached with probability 1, whatever a fair scheduler does."""
        return self.least.low == 1


def _from_to(least: Value, most: Value | None) -> str:
    if most is None:
        return f"{least} or more"
    return str(least) if least == most else f"{least} to {most}"
