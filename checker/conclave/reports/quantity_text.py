"""Formats message and step counts, probabilities and expected values."""

from __future__ import annotations

from decimal import ROUND_CEILING

from conclave.runs.probabilistic_results import Average, Chances, Value, format_exact, format_rounded
from conclave.runs.verdict import Bound, Cost

MAX_DIGITS = 15
"""Longer numbers are rounded."""


def describe_cost(cost: Cost) -> str:
    """Return text such as ``minimum 4, maximum 10``, plus the range for runs that never reach the goal."""
    minimum = "no run reaches this;" if cost.fewest.value is None else f"minimum {cost.fewest},"
    text = f"{minimum} maximum {describe_maximum(cost.most)}"
    if cost.fewest_in_vain.value is None:
        return text
    return f"{text}; {cost.fewest_in_vain} to {describe_maximum(cost.most_in_vain)} in runs that never reach this"


def describe_maximum(maximum: Bound) -> str:
    if maximum.unbounded and not maximum.fair:
        return "any number (each fair run takes finitely many)"
    return "unbounded" if maximum.unbounded else str(maximum)


def attained_bounds(costs: tuple[Cost, ...]) -> list[tuple[str, Bound]]:
    """Return each bound that has a witness trace, with a label such as ``maximum of steps in all``."""
    bounds = []
    for cost in costs:
        quantity = cost.what.removeprefix("all ")
        suffix = " in all" if cost.what != quantity else ""
        bounds += [(f"minimum of {quantity}{suffix}", cost.fewest), (f"maximum of {quantity}{suffix}", cost.most)]
    return [(label, bound) for label, bound in bounds if bound.trace is not None]


def probability_rows(probabilities: Chances) -> list[tuple[str, str]]:
    """Return (quantity, description) rows for the probability and each expected value."""
    rows = [(probabilities.event, _describe_probability(probabilities))]
    for average in probabilities.averages:
        rows.append((average.what, _describe_expectation(average)))
        if average.at_random is not None:
            rows.append(("", f"{_format_value(average.at_random)} if the next step is chosen uniformly at random"))
    return rows


def _describe_probability(probabilities: Chances) -> str:
    minimum, maximum = probabilities.least, probabilities.most
    if minimum == maximum:
        return f"with probability {_format_value(minimum)} under every fair scheduler"
    return f"with probability {_format_value(minimum)} to {_format_value(maximum)}, depending on the fair scheduler"


def _describe_expectation(average: Average) -> str:
    minimum, maximum = average.least, average.most
    if maximum is None:
        return f"{_format_value(minimum)} expected at least; no maximum: {average.why_no_most}"
    if str(minimum) == str(maximum):
        caveat = "" if minimum.is_exact else ", up to rounding"
        return f"{_format_value(minimum)} expected, under every scheduler{caveat}"
    return f"{_format_value(minimum)} to {_format_value(maximum)} expected, depending on the scheduler"


def _format_value(value: Value) -> str:
    """Return ``16``, ``2.667 (8/3)``, or ``≈2.666666667`` if the exact fraction is unknown."""
    text = str(value)
    if not value.is_exact or (value.low.denominator == 1 and len(text) <= MAX_DIGITS):
        return text
    return f"{format_rounded(value.low)} ({text})" if len(text) <= 2 * MAX_DIGITS else format_rounded(value.low)


def format_count(number: int) -> str:
    return format_exact(number) if number < 10**MAX_DIGITS else format_rounded(number, 4, ROUND_CEILING)
