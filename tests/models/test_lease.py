"""Leases: how far clocks may drift, and what a node may do that stands still."""

from __future__ import annotations

import pytest

from conclave import UNLIMITED
from conclave.models.lease import Lease
from tests.models.verdicts import length_of_refutation, refuted


@pytest.mark.parametrize("margin", [0, 1, 2])
@pytest.mark.parametrize("drift", [0, 1, 2, 3])
def test_two_lead_only_if_clocks_drift_by_more_than_the_margin(drift: int, margin: int) -> None:
    is_refuted = bool(refuted(Lease(n=2, duration=4, margin=margin, drift=drift), "uniqueness"))
    assert is_refuted == (drift > margin)


def test_a_margin_as_long_as_the_lease_lets_nobody_lead() -> None:
    assert {"termination", "succession"} <= refuted(Lease(n=2, duration=2, margin=2))


@pytest.mark.middle
def test_fencing_protects_against_pauses_and_clock_drift() -> None:
    assert refuted(Lease(n=2, fencing=False, crashes=1, restarts=1, losses=UNLIMITED), "no late write") == set()
    assert length_of_refutation(Lease(n=2, fencing=False, pauses=1), "no late write") == 14
    assert refuted(Lease(n=2, pauses=2, drift=1), "no late write") == set()
