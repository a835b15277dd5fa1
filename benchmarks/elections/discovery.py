"""The discovery phase of Zab: a node proposes an epoch, and establishes it once a quorum has promised to follow."""

from enum import Enum
from typing import NamedTuple

from conclave import Election, Map, Network, Param, Set, receive, rule, when, within


class Kind(Enum):
    NEW_EPOCH = 0
    ACK_EPOCH = 1


class Packet(NamedTuple):
    kind: Kind
    epoch: int


class Discovery(Election):
    binding = Param(True, "a node's proposal counts as its own promise")

    accepted = Map(Election.Node, int)
    proposed = Map(Election.Node, int)
    followers = Map(Election.Node, Set(Election.Node))
    established = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Packet)

    @rule(i=Election.Node)
    def propose(self, i):
        epoch = max(self.accepted[i], self.proposed[i]) + 1
        within(epoch <= 2)
        self.proposed[i] = epoch
        if self.binding:
            self.accepted[i] = epoch
        self.established[i] = False
        self.followers[i] = {i}
        for j in self.Node:
            if j != i:
                self.net.send(i, j, Packet(Kind.NEW_EPOCH, epoch))

    @rule(i=Election.Node)
    def establish(self, i):
        quorum = self.n // 2 + 1
        when(not self.established[i] and len(self.followers[i]) >= quorum)
        self.established[i] = True

    @receive(net)
    def handle(self, i, sender, packet):
        kind, epoch = packet
        if kind is Kind.NEW_EPOCH and epoch > self.accepted[i]:
            self.accepted[i] = epoch
            self.net.send(i, sender, Packet(Kind.ACK_EPOCH, epoch))
        elif kind is Kind.ACK_EPOCH and epoch == self.proposed[i]:
            self.followers[i].add(sender)

    def is_leader(self, i):
        return self.established[i]

    def term_of(self, i):
        return self.proposed[i]
