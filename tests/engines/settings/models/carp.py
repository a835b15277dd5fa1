"""CARP in seconds. Each advertisement carries its sender's interval, so the steps read ``advbase``."""

from conclave import Election, Map, Network, Optional, Param, Range, receive, restart_timer, timeout, when

Node = Election.Node


class Carp(Election):
    advbase = Param(1)
    skew_step = Param(100)
    latency = Param(0.001)

    leader = Map(Node, Optional(Node))
    net = Network(Node, carries=Range(1 << 16))

    def interval(self, i):
        """Return the time between two advertisements, in 1/256 s."""
        return 256 * self.advbase + min(i * self.skew_step, 254)

    @timeout(i=Node, after=lambda m, i: 2 * m.advbase + m.interval(i) / 256)
    def take_over(self, i):
        when(not self.is_leader(i))
        self.leader[i] = i
        self.broadcast(i, self.interval(i))

    @timeout(i=Node, after=lambda m, i: m.interval(i) / 256)
    def advertise(self, i):
        when(self.is_leader(i))
        self.broadcast(i, self.interval(i))

    @receive(net)
    def hear(self, i, sender, interval):
        if not self.is_leader(i) or interval <= self.interval(i):
            self.leader[i] = sender
            restart_timer(self.take_over, i)

    def forget(self, i):
        self.leader[i] = None

    def broadcast(self, i, message):
        for peer in self.Node:
            if peer != i:
                self.net.send(i, peer, message)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
