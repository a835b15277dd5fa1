"""The guess how many states a search will have, on searches whose levels are known."""

from __future__ import annotations

from itertools import accumulate
from math import comb

import pytest

from conclave.runs.forecast import Forecast
from conclave.runs.progress import Progress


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
