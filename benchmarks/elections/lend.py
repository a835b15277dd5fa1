"""A quorum lock in the manner of Maekawa: each node lends its one vote, and gets it back after use."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, Set, receive, rule, when


class Lend(Election):
    keeps = Param(False, "a node still counts the votes that it has returned")

    lent_to = Map(Election.Node, Optional(Election.Node))
    borrowed = Map(Election.Node, Set(Election.Node))
    inside = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Literal["vote", "return"])

    @rule(i=Election.Node, j=Election.Node)
    def lend(self, i, j):
        when(self.lent_to[i] is None)
        self.lent_to[i] = j
        self.net.send(i, j, "vote")

    @rule(i=Election.Node)
    def enter(self, i):
        when(not self.inside[i] and 2 * len(self.borrowed[i]) > self.n)
        self.inside[i] = True

    @rule(i=Election.Node)
    def give_back(self, i):
        when(len(self.borrowed[i]) > 0)
        self.inside[i] = False
        for voter in self.borrowed[i]:
            self.net.send(i, voter, "return")
        if not self.keeps:
            self.borrowed[i] = set()

    @receive(net)
    def handle(self, i, sender, message):
        if message == "vote":
            self.borrowed[i].add(sender)
        else:
            self.lent_to[i] = None

    def is_leader(self, i):
        return self.inside[i]
