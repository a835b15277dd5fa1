"""A candidate writes its name to write-once registers, one on each node, and wins if a majority returns that name."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, Record, receive, rule, timeout, when

Message = Record(kind=Literal["write", "value"], name=Election.Node)


class Registers(Election):
    overwrites = Param(False, "a register takes the last name")

    register = Map(Election.Node, Optional(Election.Node))
    role = Map(Election.Node, Literal["follower", "candidate", "leader"])
    answers = Map(Election.Node, Map(Election.Node, Optional(Election.Node)))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node)
    def campaign(self, i):
        when(self.role[i] == "follower")
        self.role[i] = "candidate"
        for j in self.Node:
            self.net.send(i, j, Message(kind="write", name=i))

    @receive(net)
    def handle(self, i, sender, message):
        if message.kind == "value":
            self.answers[i][sender] = message.name
            return
        if self.register[i] is None or self.overwrites:
            self.register[i] = message.name
        self.net.send(i, sender, Message(kind="value", name=self.register[i]))

    @rule(i=Election.Node)
    def win(self, i):
        when(self.role[i] == "candidate")
        when(sum(name == i for name in self.answers[i].values()) > self.n // 2)
        self.role[i] = "leader"

    def is_leader(self, i):
        return self.role[i] == "leader"
