"""Formats message and step counts, probabilities and expected values."""

from __future__ import annotations

from decimal import ROUND_CEILING

from conclave.runs.chances import Average, Chances, Value, in_full, rounded
from conclave.runs.verdict import Bound, Cost

MOST_DIGITS = 15
"""Longer numbers are rounded."""


def cost_words(cost: Cost) -> str:
    """Return text such as ``minimum 4, maximum 10``, plus the range for runs that never reach the goal."""
    return f"{_ends(cost)}{_in_vain(cost)}"


def most_words(maximum: Bound) -> str:
    if maximum.unbounded and not maximum.fair:
        return "any number (each fair run takes finitely many)"
    return "unbounded" if maximum.unbounded else str(maximum)


def extremes(costs: tuple[Cost, ...]) -> list[tuple[str, Bound]]:
    """Return each bound that has a witness trace, with a label such as ``maximum of steps in all``."""
    bounds = []
    for cost in costs:
        quantity = cost.what.removeprefix("all ")
        suffix = " in all" if cost.what != quantity else ""
        bounds += [(f"minimum of {quantity}{suffix}", cost.fewest), (f"maximum of {quantity}{suffix}", cost.most)]
    return [(label, bound) for label, bound in bounds if bound.trace is not None]


def _ends(cost: Cost) -> str:
    if cost.fewest.value is None:
        return f"no run reaches this; maximum {most_words(cost.most)}"
    return f"minimum {cost.fewest}, maximum {most_words(cost.most)}"


def _in_vain(cost: Cost) -> str:
    if cost.fewest_in_vain.value is None:
        return ""
    return f"; {cost.fewest_in_vain} to {most_words(cost.most_in_vain)} in runs that never reach this"


def rows_of(probabilities: Chances) -> list[tuple[str, str]]:
    """Return (quantity, description) rows for the probability and each expected value."""
    rows = [(probabilities.event, _probability(probabilities))]
    for average in probabilities.averages:
        rows.append((average.what, _average(average)))
        if average.at_random is not None:
            rows.append(("", f"{_number(average.at_random)} if the next step is chosen uniformly at random"))
    return rows


def _probability(probabilities: Chances) -> str:
    minimum, maximum = probabilities.least, probabilities.most
    if minimum == maximum:
        return f"with probability {_number(minimum)} under every fair scheduler"
    return f"with probability {_number(minimum)} to {_number(maximum)}, depending on the fair scheduler"


def _average(average: Average) -> str:
    minimum, maximum = average.least, average.most
    if maximum is None:
        return f"{_number(minimum)} expected at least; no maximum: {average.why_no_most}"
    if str(minimum) == str(maximum):
        caveat = "" if minimum.is_exact else ", up to rounding"
        return f"{_number(minimum)} expected, under every scheduler{caveat}"
    return f"{_number(minimum)} to {_number(maximum)} expected, depending on the scheduler"


def _number(value: Value) -> str:
    """Return ``16``, ``2.667 (8/3)``, or ``≈2.666666667`` if the exact fraction is unknown."""
    text = str(value)
    if not value.is_exact or (value.low.denominator == 1 and len(text) <= MOST_DIGITS):
        return text
    return f"{rounded(value.low)} ({text})" if len(text) <= 2 * MOST_DIGITS else rounded(value.low)


def count_words(number: int) -> str:
    return in_full(number) if number < 10**MOST_DIGITS else rounded(number, 4, ROUND_CEILING)
