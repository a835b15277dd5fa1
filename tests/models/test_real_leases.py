"""Leases of real systems hold at the border that their docstrings derive, and fail one unit beyond it."""

import pytest

from tests.models.real_leases import Cockroach, DEngine, Occurrent, Ratis, ShedLock
from tests.models.verdicts import length_of_refutation, refuted

SET_BACK = {"partitions": 1, "slow_links": 0, "clock_steps": 1}


@pytest.mark.parametrize(
    ("lease", "faults", "parameter", "border"),
    [
        (ShedLock, {}, "skew", 999),
        (Cockroach, {"losses": 1, "slow_links": 0}, "skew", 500),
        (Ratis, {"partitions": 1, "slow_links": 0}, "lease", 150),
        (Occurrent, {"crashes": 1}, "skew", 9),
        (DEngine, SET_BACK, "skew", 245),
    ],
)
def test_a_lease_is_safe_up_to_its_border(lease, faults, parameter, border):
    assert not refuted(lease(**faults, **{parameter: border}), "uniqueness")
    assert length_of_refutation(lease(**faults, **{parameter: border + 1}), "uniqueness")


def test_the_clock_of_the_database_fixes_occurrent():
    assert not refuted(Occurrent(crashes=1, skew=12, fixed=True))


def test_the_monotonic_clock_fixes_d_engine():
    assert not refuted(DEngine(**SET_BACK, skew=1000, fixed=True), "uniqueness")


def test_d_engine_survives_clocks_that_differ_but_do_not_jump():
    assert not refuted(DEngine(partitions=1, slow_links=0, skew=1000), "uniqueness")
