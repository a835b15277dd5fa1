"""Proof that Paxos chooses at most one value, for every n.

``conclave run paxos --engine every-n --property "one value"``
"""

from typing import TYPE_CHECKING

from conclave import Record, ever, lemma

if TYPE_CHECKING:
    from conclave.models.paxos import Kind, Paxos, Phase
else:
    Paxos = object


class Proof(Paxos):
    @lemma
    def votes_follow_the_proposer(self) -> bool:
        """A vote is a promise, and the proposer itself has voted like this."""
        return all(
            not self.is_above(vote.round, vote.node, i) and vote in ever(self.vote[vote.node])
            for i in self.Node
            for vote in ever(self.vote[i])
        )

    @lemma
    def one_value_in_a_ballot(self) -> bool:
        """All votes in a ballot are for the same value."""
        return all(
            vote.value == other.value
            for i in self.Node
            for vote in ever(self.vote[i])
            for j in self.Node
            for other in ever(self.vote[j])
            if vote.round == other.round and vote.node == other.node
        )

    @lemma
    def last_vote(self) -> bool:
        """A node knows the latest of its votes."""
        return all(not self.is_later(vote, self.vote[i]) for i in self.Node for vote in ever(self.vote[i]))

    @lemma
    def own_ballot(self) -> bool:
        """A proposer has promised its own ballot, and no node votes in a ballot before its proposer leads."""
        return all(
            i in self.Proposer
            and self.promised[i] == i
            and (
                self.is_in(self.vote[i], self.round[i], i)
                if self.phase[i] == Phase.PROPOSING
                else not any(self.is_in(vote, self.round[i], i) for j in self.Node for vote in ever(self.vote[j]))
            )
            for i in self.Node
            if self.phase[i] == Phase.PREPARING or self.phase[i] == Phase.PROPOSING
        )

    @lemma
    def requests(self) -> bool:
        """A proposer that requests a vote has cast that vote itself."""
        return all(
            message.value is not None and i in self.Proposer and self.has_voted(i, message.round, i, message.value)
            for i in self.Node
            for j in self.Node
            for message in self.net.between(i, j)
            if message.kind == Kind.ACCEPT
        )

    @lemma
    def answers_to_requests(self) -> bool:
        """A node that sends ACCEPTED has cast the same vote as the proposer, which has left the prepare phase."""
        return all(
            i in self.Proposer
            and not self.is_above(message.round, i, i)
            and not (self.phase[i] == Phase.PREPARING and self.round[i] == message.round)
            and all(vote in ever(self.vote[j]) for vote in ever(self.vote[i]) if self.is_in(vote, message.round, i))
            for i in self.Node
            for j in self.Node
            for message in self.net.between(j, i)
            if message.kind == Kind.ACCEPTED
        )

    @lemma
    def counted_votes(self) -> bool:
        """Every node that a leader counts has cast the same vote as the leader."""
        return all(
            self.vote[i] in ever(self.vote[j])
            for i in self.Node
            if self.phase[i] == Phase.PROPOSING
            for j in self.answers[i]
        )

    @lemma
    def promises(self) -> bool:
        """A promise tells the latest vote in a lower ballot."""
        return all(
            self.is_earlier(message.vote, message.round, i) and self.has_promised(j, message.round, i, message.vote)
            for i in self.Node
            for j in self.Node
            for message in self.net.between(j, i)
            if message.kind == Kind.PROMISE
        )

    @lemma
    def counted_promises(self) -> bool:
        """A proposer knows the latest vote in a lower ballot of all that have promised."""
        return all(
            self.is_earlier(self.latest[i], self.round[i], i)
            and all(self.has_promised(j, self.round[i], i, self.latest[i]) for j in self.answers[i])
            for i in self.Node
            if self.phase[i] == Phase.PREPARING
        )

    @lemma
    def no_message_to_oneself(self) -> bool:
        """Nobody sends messages to itself."""
        return all(self.net.count(i, i) == 0 for i in self.Node)

    @lemma
    def later_ballots_agree(self) -> bool:
        """Once there is a vote in a ballot, no majority can choose another value in a lower one any more."""
        return all(
            not self.is_majority(sum(self.may_vote(j, round, proposer, value) for j in self.Node))
            for i in self.Node
            for vote in ever(self.vote[i])
            for round in self.Round
            for proposer in self.Proposer
            for value in self.Value
            if self.is_before(round, proposer, vote.round, vote.node) and value != vote.value
        )

    @lemma
    def chosen_by_a_majority(self) -> bool:
        """What is chosen has the votes of a majority in some ballot."""
        return all(
            any(
                self.is_majority(sum(self.has_voted(i, round, proposer, value) for i in self.Node))
                for round in self.Round
                for proposer in self.Proposer
            )
            for value in self.chosen
        )

    def is_in(self, vote: Record | None, round: int, proposer: int) -> bool:
        """Return whether ``vote`` was cast in the given ballot."""
        return vote is not None and vote.round == round and vote.node == proposer

    def has_voted(self, i: int, round: int, proposer: int, value: int) -> bool:
        return self.Vote(round=round, node=proposer, value=value) in ever(self.vote[i])

    def may_vote(self, i: int, round: int, proposer: int, value: int) -> bool:
        """Whether a node has voted for a value in a ballot, or still can."""
        return (
            self.has_voted(i, round, proposer, value)
            or self.is_above(round, proposer, i)
            or self.is_own(round, proposer, i)
        )

    def is_earlier(self, vote: Record | None, round: int, proposer: int) -> bool:
        """Return whether ``vote`` is None or was cast in a lower ballot."""
        return vote is None or (
            self.is_before(vote.round, vote.node, round, proposer) and vote in ever(self.vote[vote.node])
        )

    def has_promised(self, i: int, round: int, proposer: int, latest: Record | None) -> bool:
        """Return whether ``i`` has promised this ballot or a higher one, with no vote below it later than
        ``latest``.
        """
        return not self.is_above(round, proposer, i) and all(
            not self.is_later(vote, latest)
            for vote in ever(self.vote[i])
            if self.is_before(vote.round, vote.node, round, proposer)
        )
