"""Without ``--seconds``, ``conclave settings`` has a budget of work."""

from typing import Any

import pytest

from conclave import find_settings
from conclave.base import budgets
from conclave.base.deadline import Cause
from tests.fast_clock import FAST, set_clock_speed
from tests.random_cases import middle

BULLY: dict[str, Any] = {"n": 2, "slow_links": 0, "answer": (10, 500), "latency": (1, 100)}


def test_a_slow_machine_finds_the_formula(monkeypatch: pytest.MonkeyPatch) -> None:
    """An answer needs one latency for each direction."""
    set_clock_speed(monkeypatch, FAST)
    assert find_settings("bully-timed", **BULLY).formula == "answer > 2 × latency"


@pytest.mark.parametrize("work", [0, middle(0.2)])
def test_spent_work_leaves_no_formula(work: float, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(budgets, "SETTINGS_WORK", work)
    found = find_settings("bully-timed", **BULLY)
    assert found.cause is Cause.TIME and "out of work; give --seconds" in found.reason and not found.succeeds
