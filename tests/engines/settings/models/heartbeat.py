"""A node takes over after a silence that grows with its number, and yields to a lower node."""

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when

Node = Election.Node


class Heartbeat(Election):
    patience = Param(300)
    stagger = Param(250)
    period = Param(100)

    leader = Map(Node, Optional(Node))
    net = Network(Node, carries=None)

    @timeout(i=Node, after=lambda m, i: m.patience + i * m.stagger)
    def take_over(self, i):
        when(not self.is_leader(i))
        self.leader[i] = i

    @timeout(i=Node, after=period)
    def beat(self, i):
        when(self.is_leader(i))
        self.broadcast(i, None)

    @receive(net)
    def hear(self, i, sender, message):
        if sender < i:
            self.leader[i] = sender
            restart_timer(self.take_over, i)

    def broadcast(self, i, message):
        for peer in self.Node:
            if peer != i:
                self.net.send(i, peer, message)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
