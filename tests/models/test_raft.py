"""Raft's election: sizes that TLC has counted, messages by hand, and what each option is for."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import UNLIMITED
from conclave.models.raft import Raft
from tests.models.messages import fewest_and_most
from tests.models.verdicts import length_of_refutation, refuted, run_of
from tests.random_cases import large


@pytest.mark.parametrize(
    ("given", "states"),
    [
        ({"n": 3}, 85),
        large({"n": 4}, 353),
        ({"n": 3, "prevote": True}, 301),
        ({"n": 3, "early_timeouts": 1}, 3772),
        ({"n": 3, "early_timeouts": 1, "prevote": True, "spread": 4}, 24379),
    ],
)
def test_as_many_states_as_tlc_counts(given: dict[str, Any], states: int) -> None:
    """For a model of the same election in TLA+, written apart from this one."""
    figures = run_of(Raft(**given), "uniqueness").figures
    assert figures is not None
    assert figures.states == states


@pytest.mark.middle
def test_messages_without_faults() -> None:
    """Each of the others gets a request, votes, and hears of the leader.

    With PreVote it gets a request more and answers it, unless the vote is over before that one arrives.
    """
    assert fewest_and_most(Raft(n=3)) == (6, 6)
    assert fewest_and_most(Raft(n=3, prevote=True)) == (8, 10)


def test_it_is_safe_whenever_nodes_time_out() -> None:
    assert refuted(Raft(n=2, early_timeouts=UNLIMITED, crashes=1, restarts=1)) == set()


@pytest.mark.middle
def test_a_leader_at_first_has_what_is_committed() -> None:
    assert refuted(Raft(n=3, logs=2, has_leader=True, crashes=1)) == set()


def test_fewer_votes_than_a_majority_elect_two_leaders() -> None:
    """The network splits, and each half elects itself."""
    assert length_of_refutation(Raft(n=2, quorum=1, partitions=1), "uniqueness") > 0
