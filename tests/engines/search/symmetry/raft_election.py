"""The election of Raft (D. Ongaro, J. Ousterhout, USENIX ATC 2014) over a network that may do anything to messages.

Whatever was said stays readable for ever: so messages may be lost, doubled and late, and overtake each other.
"""

from __future__ import annotations

from conclave import Map, Param, Set, invariant, rule, when
from tests.examples.raft import Kind, Role, Voters


class RaftElection(Voters):
    """What was said is kept by what it says, so that a node reads one thing at a time."""

    terms = Param(2, "the last term", least=1)

    asked = Map(Voters.Term, Set(Voters.Node))  # who has stood
    granted = Map(Voters.Term, Map(Voters.Node, Set(Voters.Node)))  # who has voted for whom
    won = Map(Voters.Term, Set(Voters.Node))  # who has sent heartbeats

    def tell_all(self, i: int, kind: Kind) -> None:
        if kind == Kind.ASK:
            self.asked[self.term[i]].add(i)
        else:
            self.won[self.term[i]].add(i)

    @rule(i=Voters.Node, t=Voters.Term)
    def hear_of_term(self, i: int, t: int) -> None:
        when(t > self.term[i] and len(self.asked[t]) > 0)
        self.enter(i, t)

    @rule(i=Voters.Node, j=Voters.Node)
    def vote(self, i: int, j: int) -> None:
        when(i != j and j in self.asked[self.term[i]])
        when(self.voted_for[i] is None or self.voted_for[i] == j)
        when(i not in self.granted[self.term[i]][j] or self.voted_for[i] != j)
        self.voted_for[i] = j
        self.granted[self.term[i]][j].add(i)

    @rule(i=Voters.Node, j=Voters.Node)
    def hear_vote(self, i: int, j: int) -> None:
        when(self.role[i] == Role.CANDIDATE and j in self.granted[self.term[i]][i] and j not in self.votes[i])
        self.count_vote(i, j)

    @rule(i=Voters.Node)
    def follow(self, i: int) -> None:
        when(self.role[i] == Role.CANDIDATE and any(j != i and j in self.won[self.term[i]] for j in self.Node))
        super().forget(i)

    @invariant
    def one_a_term(self) -> bool:
        """Nobody is elected in a term in which another one was."""
        return all(len(self.won[t]) <= 1 for t in self.Term)


class ForgetfulRaft(RaftElection):
    """Votes are not kept on disk."""

    def forget(self, i: int) -> None:
        super().forget(i)
        self.voted_for[i] = None
