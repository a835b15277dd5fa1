"""Quantities in words: how many messages and steps runs take, probabilities, and averages."""

from __future__ import annotations

from decimal import ROUND_CEILING

from conclave.runs.chances import Average, Chances, Value, in_full, rounded
from conclave.runs.verdict import Bound, Cost

MOST_DIGITS = 15
"""Of a number that is written out."""


def cost_words(cost: Cost) -> str:
    """``minimum 4, maximum 10``, and how many in runs that end without reaching the goal."""
    return f"{_ends(cost)}{_in_vain(cost)}"


def most_words(most: Bound) -> str:
    """The most that runs take, if there is a most."""
    if most.unbounded and not most.fair:
        return "any number (each fair run takes finitely many)"
    return "unbounded" if most.unbounded else str(most)


def extremes(costs: tuple[Cost, ...]) -> list[tuple[str, Bound]]:
    """Every bound that some run attains: ``maximum of steps in all``."""
    found = []
    for cost in costs:
        what = cost.what.removeprefix("all ")
        in_all = " in all" if cost.what != what else ""
        found += [(f"minimum of {what}{in_all}", cost.fewest), (f"maximum of {what}{in_all}", cost.most)]
    return [(words, bound) for words, bound in found if bound.trace is not None]


def _ends(cost: Cost) -> str:
    if cost.fewest.value is None:
        return f"no run reaches this; maximum {most_words(cost.most)}"
    return f"minimum {cost.fewest}, maximum {most_words(cost.most)}"


def _in_vain(cost: Cost) -> str:
    if cost.fewest_in_vain.value is None:
        return ""
    return f"; {cost.fewest_in_vain} to {most_words(cost.most_in_vain)} in runs that never reach this"


# Probabilities and averages, a row for each.


def rows_of(chances: Chances) -> list[tuple[str, str]]:
    """What is said of something, and what that is: ``("rounds", "2.667 (8/3) on average, ...")``."""
    rows = [(chances.event, _probability(chances))]
    for one in chances.averages:
        rows.append((one.what, _average(one)))
        if one.at_random is not None:
            rows.append(("", f"{_number(one.at_random)} if the next step is chosen uniformly at random"))
    return rows


def _probability(chances: Chances) -> str:
    least, most = chances.least, chances.most
    if least == most:
        return f"with probability {_number(least)} under every fair scheduler"
    return f"with probability {_number(least)} to {_number(most)}, depending on the fair scheduler"


def _average(average: Average) -> str:
    least, most = average.least, average.most
    if most is None:
        return f"{_number(least)} expected at least; no maximum: {average.why_no_most}"
    if str(least) == str(most):
        to_digits = "" if least.is_exact else ", up to rounding"
        return f"{_number(least)} expected, under every scheduler{to_digits}"
    return f"{_number(least)} to {_number(most)} expected, depending on the scheduler"


def _number(value: Value) -> str:
    """``16``, ``2.667 (8/3)``, or ``≈2.666666667`` where no fraction is known."""
    whole = str(value)
    if not value.is_exact or (value.low.denominator == 1 and len(whole) <= MOST_DIGITS):
        return whole
    return f"{rounded(value.low)} ({whole})" if len(whole) <= 2 * MOST_DIGITS else rounded(value.low)


def count_words(number: int) -> str:
    """A whole number; one that is long is rounded up."""
    return in_full(number) if number < 10**MOST_DIGITS else rounded(number, 4, ROUND_CEILING)
