"""Redlock: who can lock a majority of the stores."""

from __future__ import annotations

import pytest

from conclave.models.redlock import Redlock
from tests.models.verdicts import length_of_refutation, refuted


@pytest.mark.parametrize("stores", [1, 2, 3, 4])
def test_a_node_leads_if_the_stores_cannot_be_split(stores: int) -> None:
    """Two nodes can have half of the stores each if their number is even."""
    assert refuted(Redlock(n=2, stores=stores)) == (set() if stores % 2 else {"termination", "recovery"})


@pytest.mark.parametrize("stores", [1, 3, 5])
def test_one_clock_that_jumps_is_enough_for_two_leaders(stores: int) -> None:
    """A majority of locks for each, and the jump between them."""
    assert length_of_refutation(Redlock(n=2, stores=stores, jumps=1), "uniqueness") == 2 * (stores // 2 + 1) + 1
