"""What Greeting guarantees; greeting.toml has more."""

from __future__ import annotations

import pytest
from conclave import assert_holds

from greeting import Greeting


def test_all_agree_on_the_highest() -> None:
    assert_holds(Greeting, n=3)


def test_a_crash_is_tolerated() -> None:
    assert_holds(Greeting, "uniqueness", "agreement", n=3, crashes=1)


def test_a_wrong_suspicion_leads_to_two_leaders() -> None:
    with pytest.raises(AssertionError, match="uniqueness: violated"):
        assert_holds(Greeting, "uniqueness", n=3, wrong_suspicions=1)
