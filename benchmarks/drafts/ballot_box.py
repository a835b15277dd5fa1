"""An election with few states, but with sets of records and nested comprehensions, which are slow to compile.

The first voter proposes itself in any round, and the others agree. The candidate then counts the ballots one by one.
"""

from conclave import Election, Map, Range, Record, Set, rule, when

Node = Election.Node
Ballot = Record(voter=Node, choice=Node, round=Range(4))


class BallotBox(Election):
    claims = ("uniqueness",)

    box = Set(Ballot)
    counted = Map(Node, Set(Ballot))
    has_voted = Map(Node, bool)
    has_won = Map(Node, bool)

    @rule(ballot=Ballot)
    def vote(self, ballot):
        when(not self.has_voted[ballot.voter])
        when(ballot.round == max((other.round for other in self.box), default=ballot.round))
        when(ballot.choice == min((other.choice for other in self.box), default=ballot.voter))
        self.box.add(ballot)
        self.has_voted[ballot.voter] = True

    @rule(i=Node, ballot=Ballot)
    def count(self, i, ballot):
        when(ballot in self.box and ballot not in self.counted[i])
        when(all(self.has_voted.values()) and all(other.choice == i for other in self.box))
        self.counted[i].add(ballot)
        self.has_won[i] = any(2 * self.support(i, other.round) > self.n for other in self.counted[i])

    def support(self, i, round):
        return sum(ballot.round == round and ballot.choice == i for ballot in self.counted[i])

    def is_leader(self, i):
        return self.has_won[i]
