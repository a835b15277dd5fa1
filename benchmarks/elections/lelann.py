"""Le Lann's ring: each initiator's number goes all the way round, and the lowest initiator wins. Links are FIFO."""

from typing import Literal

from conclave import FIFO, Election, Map, Network, Param, Set, receive, rule, when


class Lelann(Election):
    late = Param(False, "a node may initiate after it has forwarded a number")

    state = Map(Election.Node, Literal["asleep", "candidate", "lost", "leader"])
    seen = Map(Election.Node, Set(Election.Node))
    net = Network(Election.Node, carries=Election.Node, order=FIFO)

    @rule(i=Election.Node)
    def initiate(self, i):
        when(self.state[i] == "asleep")
        self.state[i] = "candidate"
        self.net.send(i, (i + 1) % self.n, i)

    @receive(net)
    def handle(self, i, sender, initiator):
        self.seen[i].add(initiator)
        if initiator == i:
            self.state[i] = "leader" if i == min(self.seen[i]) else "lost"
            return
        self.net.send(i, (i + 1) % self.n, initiator)
        if self.state[i] == "asleep" and not self.late:
            self.state[i] = "lost"

    def is_leader(self, i):
        return self.state[i] == "leader"
