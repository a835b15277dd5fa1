"""Echo with extinction, on a complete graph: a node joins the highest wave, and a wave that returns elects."""

from conclave import Election, Map, Network, Optional, Param, Set, receive, rule, when


class Extinction(Election):
    late = Param(False, "a node may start a wave after it has joined a lower one")

    wave = Map(Election.Node, Optional(Election.Node))
    parent = Map(Election.Node, Optional(Election.Node))
    heard = Map(Election.Node, Set(Election.Node))
    won = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Election.Node)

    @rule(i=Election.Node)
    def initiate(self, i):
        when(self.wave[i] is None or (self.late and self.wave[i] < i))
        self.join(i, i, None)

    @receive(net)
    def handle(self, i, sender, wave):
        if self.wave[i] is None or wave > self.wave[i]:
            self.join(i, wave, sender)
        if wave != self.wave[i]:
            return
        self.heard[i].add(sender)
        if len(self.heard[i]) == self.n - 1:
            if wave == i:
                self.won[i] = True
            else:
                self.net.send(i, self.parent[i], wave)

    def join(self, i, wave, parent):
        self.wave[i] = wave
        self.parent[i] = parent
        self.heard[i] = set()
        for j in self.Node:
            if j not in (i, parent):
                self.net.send(i, j, wave)

    def is_leader(self, i):
        return self.won[i]
