"""Each node announces its one choice to all. A node that has heard a majority choose it takes office."""

from conclave import Election, Map, Network, Optional, Param, receive, rule, when


class OpenBallot(Election):
    fickle = Param(False, "a node may change its choice to a higher node")

    choice = Map(Election.Node, Optional(Election.Node))
    heard = Map(Election.Node, Map(Election.Node, Optional(Election.Node)))
    in_office = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Election.Node)

    @rule(i=Election.Node, favourite=Election.Node)
    def choose(self, i, favourite):
        when(self.choice[i] is None or (self.fickle and favourite > self.choice[i]))
        self.choice[i] = favourite
        for j in self.Node:
            self.net.send(i, j, favourite)

    @receive(net)
    def hear(self, i, sender, favourite):
        self.heard[i][sender] = favourite
        support = sum(1 for j in self.Node if self.heard[i][j] == i)
        if support > self.n // 2:
            self.in_office[i] = True

    def is_leader(self, i):
        return self.in_office[i]
