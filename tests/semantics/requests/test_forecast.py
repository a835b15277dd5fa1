"""The guess how many states a search will have, on searches whose levels are known."""

from __future__ import annotations

from itertools import accumulate
from math import comb

import pytest

from conclave.semantics.requests.forecast import Forecast
from conclave.semantics.requests.progress import Progress


@pytest.mark.parametrize("switches", [28, 34, 40])
def test_switches_that_are_turned_on_in_any_order(switches: int) -> None:
    levels, forecast = [comb(switches, k) for k in range(switches + 1)], Forecast()
    assert forecast.states == 0
    for level, following, found in zip(levels, levels[1:], accumulate(levels), strict=False):
        for part in range(4):
            new = following * part // 4
            forecast.record(Progress("", found + new, 0, 0, level - level * part // 4 + new, 0, 0, 0, 0))
        if found > 2**switches // 300:
            break
    assert 2**switches / 30 < forecast.states < 2**switches * 3


@pytest.mark.parametrize(("switches", "is_long"), [(18, False), (19, False), (34, True), (60, True), (100_000, True)])
def test_the_first_report_tells_a_long_search_from_a_short_one(switches: int, is_long: bool) -> None:
    """At a million states a second, 2**19 take half a second, and 2**34 take hours."""
    levels = [1]
    while sum(levels) < 100_000:
        levels.append(comb(switches, len(levels)))
    first = Progress("", sum(levels), 0, 0, levels[-1], 0, 1 << 30, 0, 0)
    expected = Forecast().added_to(first, sum(levels) / 1e6).expected_seconds
    assert expected > 60 if is_long else expected < 3
