"""Mistakes that are made with Paxos."""

from __future__ import annotations

from conclave import Record
from conclave.models.paxos import Paxos


class PromiseNotOnDisk(Paxos):
    """A node forgets its promise in a crash, and votes in a lower ballot: two values are chosen.

    *Paxos made simple* (2.2) has a node remember its promise and its last vote even if it fails and restarts. In
    ScyllaDB both expired after a while (issue 6149, 2020).
    """

    shows = "one value"
    where = {"n": 3, "crashes": 1, "restarts": 1}

    def forget(self, i: int) -> None:
        super().forget(i)
        self.promised[i] = None


class AnyVoteTakenOver(Paxos):
    """A proposer takes over the first vote that it hears of, not the latest: two values are chosen.

    *Paxos made simple* (2.2, condition P2c) has it propose the value of the highest ballot that the promises speak of.
    """

    shows = "one value"
    where = {"n": 3}

    def is_later(self, vote: Record, other: Record | None) -> bool:
        return other is None


class VoteIsNoPromise(Paxos):
    """A node that votes in a ballot without a promise before may still vote in a lower one: two values are chosen.

    M. Brooker, *The bug in Paxos made simple* (2021): one way to read the paper.
    """

    shows = "one value"
    where = {"n": 3, "order": "any"}

    def accept(self, i: int, vote: Record) -> None:
        self.vote[i] = vote


class OldPromisesCounted(Paxos):
    """A proposer counts promises for its last ballot, which say nothing of later votes: two values are chosen.

    MyPaxos (issue 18, 2026).
    """

    shows = "one value"
    where = {"n": 3, "elected": True, "wrong_suspicions": 1}

    def is_own(self, round: int, proposer: int, i: int) -> bool:
        return self.promised[i] == proposer
