"""Proof that at most one sentinel is elected per epoch, for every n.

``conclave run sentinel --engine every-n --property uniqueness``
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from conclave import Record, ever, lemma

if TYPE_CHECKING:
    from conclave.models.sentinel import Kind, Phase, Sentinel
else:
    Sentinel = object


class Proof(Sentinel):
    @lemma
    def one_vote_in_an_epoch(self) -> bool:
        """A sentinel votes once in an epoch, and remembers its last vote."""
        return all(
            vote.voted_in <= self.voted_in[i]
            and (vote.voted_in < self.voted_in[i] or vote.voted_for == self.voted_for[i])
            and all(vote.voted_for == other.voted_for for other in self.votes_of(i) if vote.voted_in == other.voted_in)
            for i in self.Node
            for vote in self.votes_of(i)
        )

    @lemma
    def no_vote_in_later_epochs(self) -> bool:
        """No sentinel has voted in an epoch that it has not reached, so each epoch that it begins is new to it."""
        return all(self.voted_in[i] <= self.epoch[i] for i in self.Node)

    @lemma
    def answers_are_votes(self) -> bool:
        """A sentinel that is told of a vote for itself has been given that vote."""
        return all(
            self.has_voted(j, message.epoch, i)
            for i in self.Node
            for j in self.Node
            for message in self.net.between(j, i)
            if message.kind == Kind.VOTE and message.candidate == i
        )

    @lemma
    def candidates_count_votes(self) -> bool:
        """Every sentinel that a candidate counts has voted for it."""
        return all(
            self.has_voted(j, self.failover_epoch[i], i)
            for i in self.Node
            if self.phase[i] == Phase.CANDIDATE
            for j in self.votes[i]
        )

    @lemma
    def a_majority_elects(self) -> bool:
        """A majority has voted for an elected sentinel in its epoch."""
        return all(
            2 * sum(self.has_voted(j, self.failover_epoch[i], i) for j in self.Node) > self.n
            for i in self.Node
            if self.phase[i] == Phase.ELECTED
        )

    def votes_of(self, i: int) -> Iterable[Record]:
        """Return all votes that a sentinel has ever cast, each with its epoch."""
        return ever(self.voted_in[i], self.voted_for[i])

    def has_voted(self, i: int, epoch: int, candidate: int) -> bool:
        return any(vote.voted_in == epoch and vote.voted_for == candidate for vote in self.votes_of(i))

    @lemma(proves="one primary")
    def only_a_dead_primary_is_replaced(self) -> bool:
        """A sentinel holds a primary for down, or stands, only if that server has ended for good."""
        return not any(self.runs[self.primary[i]] for i in self.Node if self.is_down[i] or self.phase[i] != Phase.WATCH)
