"""Bully in seconds. A silent leader starts an election, which a node wins if no higher one objects."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when

Node = Election.Node


class Bully(Election):
    period = Param(1.0)
    silence = Param(3.0)
    answer = Param(0.5)
    result = Param(2.0)
    latency = Param(0.1)

    awaits = Map(Node, Literal["beat", "objection", "victory"])
    leader = Map(Node, Optional(Node))
    net = Network(Node, carries=Literal["challenge", "objection", "victory", "beat"])

    def challenge(self, i):
        self.leader[i] = None
        self.awaits[i] = "objection"
        for higher in range(i + 1, self.n):
            self.net.send(i, higher, "challenge")
        if i == self.n - 1:
            self.win(i)

    def win(self, i):
        self.leader[i] = i
        self.awaits[i] = "beat"
        for lower in range(i):
            self.net.send(i, lower, "victory")

    @timeout(i=Node, after=period)
    def beat(self, i):
        when(self.is_leader(i))
        self.broadcast(i, "beat")

    @timeout(i=Node, after=silence)
    def miss_beat(self, i):
        when(self.awaits[i] == "beat" and not self.is_leader(i))
        self.challenge(i)

    @timeout(i=Node, after=answer)
    def miss_objection(self, i):
        when(self.awaits[i] == "objection")
        self.win(i)

    @timeout(i=Node, after=result)
    def miss_victory(self, i):
        when(self.awaits[i] == "victory")
        self.challenge(i)

    @receive(net)
    def hear(self, i, sender, message):
        match message:
            case "challenge":
                self.net.send(i, sender, "objection")
                if self.awaits[i] == "beat":
                    self.challenge(i)
            case "objection" if self.awaits[i] == "objection":
                self.awaits[i] = "victory"
            case "victory":
                self.leader[i] = sender
                self.awaits[i] = "beat"
                restart_timer(self.miss_beat, i)
            case "beat" if self.leader[i] == sender:
                restart_timer(self.miss_beat, i)

    def broadcast(self, i, message):
        for peer in self.Node:
            if peer != i:
                self.net.send(i, peer, message)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
