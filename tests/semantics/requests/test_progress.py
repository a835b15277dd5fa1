"""How far a search has come: its rate."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from conclave.semantics.requests.progress import RATE_WINDOW_SECONDS, RateMeter

pytestmark = pytest.mark.quick


def test_a_pause_does_not_stop_it() -> None:
    rate = RateMeter(10.0)
    assert rate.update(11.0, 5_000_000) == pytest.approx(5e6)
    assert rate.update(12.0, 10_000_000) == pytest.approx(5e6)
    assert rate.update(13.0, 10_000_000) == pytest.approx(10e6 / 3)


def test_old_samples_do_not_count() -> None:
    rate = RateMeter(0.0)
    for tenth in range(1, 101):
        fast = rate.update(tenth / 10, 1_000_000 * tenth)
    assert fast == pytest.approx(10e6)
    for tenth in range(101, 201):
        slow = rate.update(tenth / 10, 100_000_000)
    assert slow == 0


@given(st.lists(st.tuples(st.floats(0, 5), st.integers(0, 10**7)), min_size=1))
def test_the_rate_covers_at_least_the_window(steps: list[tuple[float, int]]) -> None:
    rate, now, total, seen = RateMeter(0.0), 0.0, 0, [(0.0, 0)]
    for seconds, more in steps:
        now, total = now + seconds, total + more
        got = rate.update(now, total)
        seen.append((now, total))
    then, before = max((one for one in seen if now - one[0] >= RATE_WINDOW_SECONDS), default=seen[0])
    assert got == pytest.approx((total - before) / max(now - then, 1e-6))
