"""Proof that Raft has at most one leader per term, for every n.

``conclave run raft --engine every-n``
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from conclave import Record, ever, lemma

if TYPE_CHECKING:
    from conclave.models.raft import Kind, Raft, Role
else:
    Raft = object


class Proof(Raft):
    @lemma
    def one_vote_in_a_term(self) -> bool:
        """A node votes once in a term, and remembers its last vote."""
        return all(
            vote.term <= self.term[i]
            and (vote.term < self.term[i] or vote.voted_for == self.voted_for[i])
            and all(vote.voted_for == other.voted_for for other in self.votes_of(i) if vote.term == other.term)
            for i in self.Node
            for vote in self.votes_of(i)
        )

    @lemma
    def requests_tell_the_log(self) -> bool:
        """A request for a vote tells the log of its sender."""
        return all(
            message.log == self.log[i]
            for i in self.Node
            for j in self.Node
            for message in self.net.between(i, j)
            if message.kind == Kind.VOTE
        )

    @lemma
    def no_vote_for_older_logs(self) -> bool:
        """Nobody votes for a node whose log is less fresh than its own."""
        return all(self.log[vote.voted_for] >= self.log[i] for i in self.Node for vote in self.votes_of(i))

    @lemma
    def answers_are_votes(self) -> bool:
        """A node that grants a vote has cast that vote."""
        return all(
            self.has_voted(j, message.term, i)
            for i in self.Node
            for j in self.Node
            for message in self.net.between(j, i)
            if message.kind == Kind.VOTE_RESP
        )

    @lemma
    def candidates_count_votes(self) -> bool:
        """Every node that a candidate counts has voted for it."""
        return all(
            self.has_voted(j, self.term[i], i)
            for i in self.Node
            if self.role[i] == Role.CANDIDATE
            for j in self.votes[i]
        )

    @lemma
    def leaders_are_elected(self) -> bool:
        """A majority has voted for a leader in its term."""
        return all(
            2 * sum(self.has_voted(j, self.term[i], i) for j in self.Node) > self.n
            for i in self.Node
            if self.role[i] == Role.LEADER
        )

    def votes_of(self, i: int) -> Iterable[Record]:
        """Return all votes that a node has ever cast, each with its term."""
        return ever(self.term[i], self.voted_for[i])

    def has_voted(self, i: int, term: int, candidate: int) -> bool:
        return any(vote.term == term and vote.voted_for == candidate for vote in self.votes_of(i))
