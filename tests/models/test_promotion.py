"""Promotion: what fencing and quorum replication are for, and what happens to acknowledged writes."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import UNLIMITED
from conclave.models.promotion import Promotion, Replication
from tests.models.verdicts import length_of_refutation, refuted

FAULTS: dict[str, Any] = {"partitions": UNLIMITED, "crashes": 1, "restarts": 1}


@pytest.mark.parametrize("fencing", [True, False])
@pytest.mark.parametrize("replication", Replication)
def test_fencing_is_for_one_primary_and_a_quorum_for_its_writes(replication: Replication, fencing: bool) -> None:
    expected = set() if fencing else {"uniqueness"}
    if replication is Replication.ASYNCHRONOUS:
        expected |= {"no lost write"}
    model = Promotion(n=3, replication=replication, fencing=fencing, **FAULTS)
    assert refuted(model, "uniqueness", "no lost write") == expected


def test_the_shortest_way_to_lose_a_write() -> None:
    """write, crash, fence, promote."""
    model = Promotion(n=3, replication=Replication.ASYNCHRONOUS, crashes=1)
    assert length_of_refutation(model, "no lost write") == 4


def test_two_nodes_cannot_replace_each_other() -> None:
    """One is no majority of two, so that nobody is promoted, and none is owed."""
    assert refuted(Promotion(n=2, crashes=1)) == {"no dead leader"}
