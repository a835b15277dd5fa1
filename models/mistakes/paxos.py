"""Known bugs in implementations of Paxos."""

from conclave import Record
from conclave.models.paxos import Paxos


class PromiseNotOnDisk(Paxos):
    """A node forgets its promise in a crash, and votes in a lower ballot: two values are chosen.

    Section 2.2 of L. Lamport's *Paxos made simple* has a node remember its promise and its last vote even if it fails
    and restarts (https://lamport.azurewebsites.net/pubs/paxos-simple.pdf). In ScyllaDB both expired after a while
    (issue 6149, 2020).
    """

    shows = "one value"
    where = {"n": 3, "crashes": 1, "restarts": 1}

    def forget(self, i: int) -> None:
        super().forget(i)
        self.promised[i] = None


class AnyVoteTakenOver(Paxos):
    """A proposer adopts the first vote that it hears of, not the latest: two values are chosen.

    An older vote may be for another value than the chosen one. L. Lamport's *Paxos made simple* (section 2.2, condition
    P2c) has a proposer adopt the value of the highest ballot that the promises report.
    """

    shows = "one value"
    where = {"n": 3}

    def is_later(self, vote: Record, other: Record | None) -> bool:
        return other is None


class VoteIsNoPromise(Paxos):
    """A node that votes in a ballot without a promise before may still vote in a lower one: two values are chosen.

    A vote must also count as a promise, since the request to vote may overtake the request to promise. M. Brooker
    noticed that L. Lamport's *Paxos made simple* can be read without this rule: *The bug in Paxos made simple*, 2021
    (https://brooker.co.za/blog/2021/11/16/paxos.html).
    """

    shows = "one value"
    where = {"n": 3, "order": "any"}

    def accept(self, i: int, vote: Record) -> None:
        self.vote[i] = vote


class OldPromisesCounted(Paxos):
    """A proposer counts promises for its last ballot, which say nothing of later votes: two values are chosen.

    The proposer has begun a new ballot, and takes a late promise for the previous one as an answer. MyPaxos had this
    bug, reported in 2026 (https://github.com/luohaha/MyPaxos/issues/18).
    """

    shows = "one value"
    where = {"n": 3, "elected": True, "wrong_suspicions": 1}

    def is_own(self, round: int, proposer: int, i: int) -> bool:
        return self.promised[i] == proposer
