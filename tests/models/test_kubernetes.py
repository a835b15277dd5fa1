"""Kubernetes' leader election: which settings are safe, and which client-go refuses."""

from __future__ import annotations

import pytest

from conclave.base.errors import UsageError
from conclave.models.kubernetes import Kubernetes
from tests.models.verdicts import refuted
from tests.random_cases import large


@pytest.mark.parametrize("drift", [0, 1])
@pytest.mark.parametrize(("renew", "retry"), [(2, 1), large(3, 1), large(3, 2)])
def test_a_lease_has_to_outlast_retry_period_and_renew_deadline(renew: int, retry: int, drift: int) -> None:
    """By more than clocks drift apart."""
    for lease in range(renew + 1, renew + retry + 4):
        model = Kubernetes(
            n=2, lease_duration=lease, renew_deadline=renew, retry_period=retry, party_cuts=1, drift=drift
        )
        assert bool(refuted(model, "uniqueness")) == (lease <= renew + retry + drift)


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"lease_duration": 2, "renew_deadline": 2}, "make lease_duration greater than renew_deadline"),
        ({"renew_deadline": 2, "retry_period": 2}, "make renew_deadline greater than 1.2 times retry_period"),
    ],
)
def test_what_client_go_refuses(given: dict[str, int], message: str) -> None:
    with pytest.raises(UsageError, match=message):
        Kubernetes(**given)
