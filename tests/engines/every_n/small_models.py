"""Models that are wrong in a way that a careless proof would overlook, and at the end one that is right."""

from __future__ import annotations

from enum import Enum

from conclave import (
    Anything,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Permutations,
    Range,
    Record,
    Set,
    ever,
    invariant,
    lemma,
    receive,
    rule,
    when,
)


class TwoFromFiveOn(Election):
    """The first node may lead, and where there are more than four, the fourth, too."""

    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        when(i == 0 or (self.n > 4 and i == 3))
        self.leads[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class Climbers(Election):
    """A node climbs off a step that it shares, and leads from step ``top`` on: two of them take ``top + 2`` nodes."""

    top = Param(4, "who is so high leads")

    height = Map(Election.Node, Range(lambda m: m.top + 2))

    @rule(i=Election.Node, j=Election.Node)
    def climb(self, i: int, j: int) -> None:
        when(i != j and self.height[i] == self.height[j] and self.height[i] <= self.top)
        self.height[i] += 1

    def is_leader(self, i: int) -> bool:
        return self.height[i] >= self.top


class StartsLate(Election):
    """Where there are more than six nodes, all lead from the start."""

    leads = Map(Election.Node, bool, initial=lambda m: m.n > 6)

    @rule(i=Election.Node)
    def resign(self, i: int) -> None:
        when(self.leads[i])
        self.leads[i] = False

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class Renamed(Election):
    """Who has identity 1 leads, and identities change."""

    Identity = Range(1, Election.n + 1)
    identity = Map(Election.Node, Identity, initial=Permutations)

    @rule(i=Election.Node)
    def rename(self, i: int) -> None:
        self.identity[i] = 1

    def is_leader(self, i: int) -> bool:
        return self.identity[i] == 1


class SaidTwice(Election):
    """A node leads that has heard the same word twice; it is said twice before it is heard."""

    class Word(Enum):
        LEAD = 0

    said = Map(Election.Node, Range(3))
    heard = Map(Election.Node, Range(3))
    net = Network(Election.Node, carries=Word, capacity=2)

    @rule(i=Election.Node)
    def speak(self, i: int) -> None:
        when(self.said[i] < 2 and self.heard[i] == 0)
        self.said[i] += 1
        self.net.send(i, i, self.Word.LEAD)

    @receive(net)
    def listen(self, i: int, sender: int, word: Word) -> None:
        self.heard[i] += 1

    def is_leader(self, i: int) -> bool:
        return self.heard[i] == 2


class NobodyIsANumber(Election):
    """Minus one is a value here, and not None."""

    choice = Map(Election.Node, Optional(Range(-1, 2)))

    @rule(i=Election.Node)
    def choose(self, i: int) -> None:
        self.choice[i] = -1

    def is_leader(self, i: int) -> bool:
        return self.choice[i] is not None


class MapIsNoSet(Election):
    """A map has as many keys as there are nodes, whatever it holds."""

    flags = Map(Election.Node, Map(Election.Node, bool))
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        when(len(self.flags[i]) > 0)
        self.leads[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class CountedFromOne(Election):
    """Initial values are listed in the order of the keys, which begin with 1: all but the second lead."""

    leads = Map(Range(1, Election.n + 1), bool, initial=lambda m: [i != 1 for i in range(m.n)])

    @rule(i=Election.Node)
    def resign(self, i: int) -> None:
        when(i > 1)
        self.leads[i] = False

    def is_leader(self, i: int) -> bool:
        return i > 0 and self.leads[i]


class Chain(Election):
    """In one step, each node reads what the one before it has just got: all lead in the end."""

    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def spread(self, i: int) -> None:
        when(i == 0)
        self.leads[0] = True
        for j in self.Node:
            if j > 0:
                self.leads[j] = self.leads[j - 1]

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class LastOneWins(Election):
    """Each round of a loop overwrites what the one before has chosen: the last node, and not the first, leads."""

    leader = Map(Election.Node, Optional(Election.Node))

    @rule(i=Election.Node)
    def choose(self, i: int) -> None:
        for j in self.Node:
            self.leader[i] = j

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == i

    @invariant
    def is_first(self) -> bool:
        return all(self.leader[i] is None or self.leader[i] == 0 for i in self.Node)


class Carried(Election):
    """A local name is changed from round to round: who counts to three nodes leads."""

    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def count(self, i: int) -> None:
        count = 0
        for j in self.Node:
            if j <= i:
                count = count + 1
        self.leads[i] = count > 2

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class Extremes(Election):
    """Wrong from three nodes on: the lowest and the highest of those above the first lead."""

    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def choose(self, i: int) -> None:
        self.leads[min(j for j in self.Node if j > 0)] = True
        self.leads[max(j for j in self.Node if j > 0)] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class Logged(Election):
    """Everybody may lead, and a variable is called what solvers call a function of their own."""

    log = Map(Election.Node, Range(1), initial=Anything)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        self.leads[i] = self.log[i] == 0

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class MaybeNone(Election):
    """A record from one path may be None from another, and so may one that a loop gives other values."""

    Ballot = Record(value=Range(2))
    cast = Map(Election.Node, Optional(Ballot))
    seen = Map(Election.Node, Optional(Ballot))
    is_late = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def look(self, i: int) -> None:
        self.seen[i] = self.default() if self.is_late[i] else self.cast[i]
        self.is_late[i] = not self.is_late[i]

    @rule(i=Election.Node)
    def lose(self, i: int) -> None:
        found = self.default()
        for j in self.Node:
            if j == i:
                found = None
        self.seen[i] = found

    def default(self) -> Record | None:
        return self.Ballot(value=1)

    def is_leader(self, i: int) -> bool:
        return self.seen[i] is not None


class LosesType(Election):
    """A loop makes None of a truth value: everybody leads."""

    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        found = self.yes()
        for _ in self.Node:
            found = None
        self.leads[i] = found is None

    def yes(self) -> bool | None:
        return True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class Stuffed(Election):
    """Whoever has more ballots than half of the nodes leads, and a node may send itself several."""

    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Election.Node, capacity=4)

    @rule(i=Election.Node)
    def vote(self, i: int) -> None:
        when(self.net.count(i, i) < 4)
        self.net.send(i, i, i)

    @rule(i=Election.Node)
    def count(self, i: int) -> None:
        when(2 * sum(who == i for who in self.net.between(i, i)) > self.n)
        self.leads[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class OneVote(Election):
    """Right for every n: each node votes once, and most of the votes make a leader."""

    enough = Param(2, "times the votes have to be more than all nodes")

    Ballot = Record(is_valid=bool)
    voted_for = Map(Election.Node, Optional(Election.Node))
    votes = Map(Election.Node, Set(Election.Node))
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Ballot, capacity=2)

    @rule(i=Election.Node, j=Election.Node)
    def vote(self, i: int, j: int) -> None:
        when(self.voted_for[i] is None)
        self.voted_for[i] = j
        self.net.send(i, j, self.Ballot(is_valid=True))

    @receive(net)
    def count(self, i: int, sender: int, ballot: Record) -> None:
        if ballot.is_valid:
            self.votes[i].add(sender)
            if self.enough * len(self.votes[i]) > self.n:
                self.leads[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class Heir(Election):
    """Right for every n: only who holds the crown may lead, and there is one crown."""

    crown = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in range(m.n)])
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def rule_all(self, i: int) -> None:
        when(self.crown[i])
        self.leads[i] = True

    @rule(i=Election.Node, j=Election.Node)
    def abdicate(self, i: int, j: int) -> None:
        when(self.crown[i])
        self.leads[i] = False
        self.crown[i] = False
        self.crown[j] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


class Promoted(Election):
    """Right for every n, because of what nodes once held."""

    rank = Map(Election.Node, Range(3))

    @rule(i=Election.Node)
    def promote(self, i: int) -> None:
        when(self.rank[i] < 2 and (i == 0 or self.rank[i] > 0))
        self.rank[i] += 1

    def is_leader(self, i: int) -> bool:
        return self.rank[i] == 2

    @lemma
    def only_the_first(self) -> bool:
        """Only the first node ever had a rank."""
        return all(i == 0 for i in self.Node for rank in ever(self.rank[i]) if rank > 0)


class Succeeded(Promoted):
    """What it states is false: somebody else follows once the first node is gone."""

    @rule(i=Election.Node)
    def succeed(self, i: int) -> None:
        when(self.rank[0] == 2)
        self.rank[0] = 0
        self.rank[i] = 1


class Chosen(Election):
    """Right for every n, because of whom a majority once voted for."""

    vote = Map(Election.Node, Optional(Election.Node))
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node, j=Election.Node)
    def choose(self, i: int, j: int) -> None:
        when(self.vote[i] is None)
        self.vote[i] = j

    @rule(i=Election.Node)
    def win(self, i: int) -> None:
        when(2 * sum(self.vote[j] == i for j in self.Node) > self.n)
        self.leads[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]

    @lemma
    def one_vote(self) -> bool:
        return all(vote is None or vote == self.vote[i] for i in self.Node for vote in ever(self.vote[i]))

    @lemma
    def majority(self) -> bool:
        return all(2 * sum(i in ever(self.vote[j]) for j in self.Node) > self.n for i in self.Node if self.leads[i])


class Guests(Election):
    """Properties that count and look for something."""

    met = Map(Election.Node, Set(Election.Node))
    last = Map(Election.Node, Optional(Election.Node))
    Card = Record(guest=Election.Node, is_new=bool)
    card = Map(Election.Node, Optional(Card))

    @rule(i=Election.Node, j=Election.Node)
    def meet(self, i: int, j: int) -> None:
        self.card[i] = self.Card(guest=j, is_new=j not in self.met[i])
        self.met[i].add(j)
        self.last[i] = j

    def is_leader(self, i: int) -> bool:
        return False

    def met_one_at_most(self) -> bool:
        return all(len(self.met[i]) <= 1 for i in self.Node)

    def somebody_met_several(self) -> bool:
        return any(len(self.met[i]) > 1 for i in self.Node)

    def somebody_met_most(self) -> bool:
        return any(2 * sum(j in self.met[i] for j in self.Node) > self.n for i in self.Node)

    def all_whom_i_met_met_my_last(self) -> bool:
        return all(self.last[i] in self.met[j] for i in self.Node for j in self.met[i])

    def somebody_is_up_to_date(self) -> bool:
        return any(self.card[i] == self.Card(guest=i, is_new=True) for i in self.Node)
