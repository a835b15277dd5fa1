"""Echo algorithm with extinction (Tel), on a ring with one chord."""

from typing import Literal

from conclave import Election, Map, Network, Optional, receive, rule, when

Node = Election.Node


class Echo(Election):
    wave = Map(Node, Optional(Node))
    parent = Map(Node, Optional(Node))
    received = Map(Node, int)
    winner = Map(Node, Optional(Node))
    net = Network(Node, carries=tuple[Literal["token", "leader"], Node])

    def neighbours(self, i):
        edges = {(a, (a + 1) % self.n) for a in range(self.n)} | {(0, 2)}
        return sorted({b for a, b in edges if a == i} | {a for a, b in edges if b == i})

    @rule(i=Node)
    def initiate(self, i):
        when(self.wave[i] is None)
        self.wave[i] = i
        for j in self.neighbours(i):
            self.net.send(i, j, ("token", i))

    @receive(net)
    def on_message(self, i, sender, message):
        kind, r = message
        if kind == "leader":
            if self.winner[i] is None:
                self.announce(i, r)
            return
        if self.wave[i] is None or r < self.wave[i]:
            self.wave[i], self.parent[i], self.received[i] = r, sender, 0
            for j in self.neighbours(i):
                if j != sender:
                    self.net.send(i, j, ("token", r))
        if r == self.wave[i]:
            self.received[i] += 1
            if self.received[i] == len(self.neighbours(i)):
                if r == i:
                    self.announce(i, i)
                else:
                    self.net.send(i, self.parent[i], ("token", r))

    def announce(self, i, r):
        self.winner[i] = r
        for j in self.neighbours(i):
            self.net.send(i, j, ("leader", r))

    def is_leader(self, i):
        return self.winner[i] == i

    def leader_of(self, i):
        return self.winner[i]
