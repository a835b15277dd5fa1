"""A model that uses what the language offers, so that a translation has to say it all."""

from __future__ import annotations

from enum import Enum

from conclave import ANY, Anything, Bool, Election, Map, Network, Optional, Range, Record, Set, Var, receive, rule, when


class Status(Enum):
    """Members whose numbers are in another order than they are."""

    IDLE = 2
    CANDIDATE = 0
    LEADER = 5


class Corners(Election):
    """No election: each rule is a corner of the language."""

    claims = ()

    Card = Record(owner=Election.Node, level=Range(3))
    status = Map(Election.Node, Status)
    level = Map(Election.Node, Range(3))
    flag = Map(Election.Node, Bool)
    leader = Map(Election.Node, Optional(Election.Node), initial=Anything)
    votes = Map(Election.Node, Set(Election.Node))
    met = Map(Election.Node, Map(Election.Node, Bool))
    card = Map(Election.Node, Optional(Card))
    low = Var(Range(-1, 4))
    rank = Map(Range(1, Election.n + 1), Range(Election.n), initial=lambda m: [m.n - 1 - i for i in range(m.n)])
    seat = Map(Election.Node, Range(Election.n), initial=lambda m: [m.n - 1 - i for i in range(m.n)])
    net = Network(Election.Node, carries=Card, capacity=2, order=ANY)

    @rule(i=Election.Node, status=Status)
    def change(self, i: int, status: Status) -> None:
        when(self.status[i].value < status.value)
        self.status[i] = status
        self.flag[i] = not self.flag[i]

    @rule(i=Election.Node, j=Election.Node)
    def meet(self, i: int, j: int) -> None:
        when(i != j)
        self.met[i][j] = True
        self.votes[i].add(j)
        self.card[i] = self.Card(owner=j, level=self.level[j])
        self.leader[i] = None if self.leader[i] == j else j

    @rule(i=Election.Node)
    def count(self, i: int) -> None:
        when(2 * len(self.votes[i]) > self.n or all(self.flag[j] for j in self.Node))
        self.votes[i] = {i}

    @rule
    def look(self) -> None:
        self.low = min((self.level[j] for j in self.Node if self.flag[j]), default=-1)

    @rule(i=Election.Node)
    def rise(self, i: int) -> None:
        when(self.level[i] < 2 and self.status[i] != Status.LEADER)
        self.level[i] += 1
        self.leader[(i + 1) % self.n] = i

    @rule(i=Election.Node)
    def reset(self, i: int) -> None:
        for j in self.Node:
            if j == i:
                continue
            self.flag[j] = self.level[j] > 0
            for k in self.Node:
                if j < k:
                    self.met[j][k] = False

    @rule(i=Election.Node, j=Election.Node)
    def tell(self, i: int, j: int) -> None:
        card = self.card[i]
        when(card is not None and not self.net.between(i, j))
        self.card[i] = None
        self.net.send(i, j, card)

    @receive(net)
    def hear(self, i: int, sender: int, card: Record) -> None:
        if self.is_new(card.level, i):
            self.level[i] = card.level
            return
        self.leader[i] = sender
        self.rank[1] = self.rank[i + 1]

    def is_new(self, level: int, i: int) -> bool:
        if self.flag[i]:
            return False
        return level >= self.level[i]

    def is_leader(self, i: int) -> bool:
        return self.status[i] == Status.LEADER

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]
