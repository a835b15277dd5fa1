"""Sets that rules make of the nodes that a condition holds for, and sets that they compare and join."""

from __future__ import annotations

from conclave import Bool, Election, Map, Optional, Range, Set, Var, rule, when


class MadeSets(Election):
    """Nodes vote; whoever has most votes writes down whose they are."""

    claims = ()
    vote = Map(Election.Node, Optional(Election.Node))
    votes = Map(Election.Node, Set(Election.Node))
    leads = Map(Election.Node, Bool)
    kept = Var(Set(Range(3)))

    @rule(i=Election.Node, j=Election.Node)
    def choose(self, i: int, j: int) -> None:
        when(self.vote[i] is None)
        self.vote[i] = j

    @rule(i=Election.Node)
    def lead(self, i: int) -> None:
        voters = {j for j in self.Node if self.vote[j] == i}
        when(2 * len(voters) > self.n and i in voters)
        self.votes[i] = voters
        self.leads[i] = True

    @rule(i=Election.Node)
    def retire(self, i: int) -> None:
        when(self.leads[i] and any(self.vote[j] is None for j in self.votes[i]))
        self.votes[i] = {j for j in self.votes[i] if j != i and self.vote[j] is not None}

    @rule(i=Election.Node, j=Election.Node)
    def catch_up(self, i: int, j: int) -> None:
        when(self.votes[i] < self.votes[j] and self.votes[j] != {j})
        self.votes[i] = self.votes[j] & self.joined(i, j)

    def joined(self, i: int, j: int) -> Set[int]:
        return self.votes[i] | {i} if self.leads[j] else self.votes[i] ^ {j}

    @rule(i=Election.Node, kept=Set(Range(3)))
    def keep(self, i: int, kept: Set[int]) -> None:
        before = self.kept
        self.kept = kept - before
        when(before <= kept and len(before) < 2)
