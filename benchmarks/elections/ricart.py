"""Ricart and Agrawala's lock: a node asks all others, and the older of two requests goes first."""

from dataclasses import dataclass
from typing import Literal

from conclave import Election, Map, Network, Param, Set, receive, rule, when, within


@dataclass(frozen=True)
class Request:
    stamp: int


@dataclass(frozen=True)
class Reply:
    pass


class Ricart(Election):
    ties = Param(True, "the lower node wins if two stamps are equal")

    state = Map(Election.Node, Literal["released", "wanted", "held"])
    clock = Map(Election.Node, int)
    stamp = Map(Election.Node, int)
    replies = Map(Election.Node, Set(Election.Node))
    deferred = Map(Election.Node, Set(Election.Node))
    net = Network(Election.Node, carries=Request | Reply)

    @rule(i=Election.Node)
    def ask(self, i):
        when(self.state[i] == "released")
        within(self.clock[i] < 3)
        self.clock[i] += 1
        self.stamp[i] = self.clock[i]
        self.state[i] = "wanted"
        for j in self.Node:
            if j != i:
                self.net.send(i, j, Request(self.stamp[i]))

    @rule(i=Election.Node)
    def enter(self, i):
        when(self.state[i] == "wanted" and all(j in self.replies[i] for j in self.Node if j != i))
        self.state[i] = "held"

    @rule(i=Election.Node)
    def leave(self, i):
        when(self.state[i] == "held")
        self.state[i] = "released"
        for j in self.deferred[i]:
            self.net.send(i, j, Reply())
        self.deferred[i].clear()
        self.replies[i].clear()

    @receive(net)
    def handle(self, i, sender, message):
        if isinstance(message, Reply):
            self.replies[i].add(sender)
            return
        self.clock[i] = max(self.clock[i], message.stamp)
        is_first = (self.stamp[i], i) < (message.stamp, sender) if self.ties else self.stamp[i] < message.stamp
        if self.state[i] == "held" or (self.state[i] == "wanted" and is_first):
            self.deferred[i].add(sender)
        else:
            self.net.send(i, sender, Reply())

    def is_leader(self, i):
        return self.state[i] == "held"
