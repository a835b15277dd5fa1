"""Paxos: what holds, what it needs, and messages counted by hand."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import UNLIMITED
from conclave.models.paxos import Paxos
from tests.models.messages import fewest_and_most
from tests.models.verdicts import length_of_refutation, refuted
from tests.random_cases import large


@pytest.mark.parametrize("n", [1, 2, 3])
def test_messages_of_an_elected_proposer(n: int) -> None:
    """It asks all others twice, and all answer."""
    assert fewest_and_most(Paxos(n=n, elected=True)) == (4 * (n - 1), 4 * (n - 1))


@pytest.mark.parametrize(
    "given",
    [
        {"n": 1},
        {"n": 3, "elected": True, "crashes": 1},
        large({"n": 3, "elected": True, "losses": UNLIMITED}),
        {"n": 2, "elected": True, "wrong_suspicions": 1},
    ],
)
def test_an_elected_proposer_decides(given: dict[str, Any]) -> None:
    assert refuted(Paxos(**given)) == set()


def test_duelling_proposers_choose_one_value_or_none() -> None:
    assert refuted(Paxos(n=2, losses=1)) == {"decision"}


@pytest.mark.middle
def test_two_may_lead_which_is_not_claimed() -> None:
    """Node 1 promises to node 0, and then begins a ballot of its own, for which node 2 promises: 6 steps."""
    assert "uniqueness" not in refuted(Paxos(n=3))
    assert length_of_refutation(Paxos(n=3), "uniqueness") == 6


@pytest.mark.middle
def test_the_disk_is_needed() -> None:
    """A ballot of the first proposer takes 5 steps. It crashes; the other one, too, and comes back: 3. Then 5 more."""
    given: dict[str, Any] = {"n": 3, "elected": True, "crashes": 2, "restarts": 1}
    assert refuted(Paxos(**given), "one value") == set()
    assert length_of_refutation(Paxos(**given, disk=False), "one value") == 13
