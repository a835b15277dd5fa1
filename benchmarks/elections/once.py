"""One election without terms: a node votes for the first candidate that asks, and a flag says that it has voted."""

from typing import Literal

from conclave import Election, Map, Network, Param, Set, receive, rule, when


class Once(Election):
    half = Param(False, "half of the votes are enough")

    has_voted = Map(Election.Node, bool)
    supporters = Map(Election.Node, Set(Election.Node))
    net = Network(Election.Node, carries=Literal["ask", "yes"])

    @property
    def quorum(self):
        return (self.n + 1) // 2 if self.half else self.n // 2 + 1

    @rule(i=Election.Node)
    def nominate(self, i):
        when(not self.has_voted[i])
        self.has_voted[i] = True
        self.supporters[i].add(i)
        for j in set(self.Node) - {i}:
            self.net.send(i, j, "ask")

    @receive(net)
    def handle(self, i, sender, message):
        if message == "yes":
            self.supporters[i] |= {sender}
        elif not self.has_voted[i]:
            self.has_voted[i] = True
            self.net.send(i, sender, "yes")

    def is_leader(self, i):
        return len(self.supporters[i]) >= self.quorum
