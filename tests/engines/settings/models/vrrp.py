"""VRRP in milliseconds: a backup adds a skew to its wait, and a new master advertises at once."""

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when

Node = Election.Node


def skew_time(i):
    priority = 200 >> i if i < 2 else 58 - 4 * i
    return round(1000 * (1 - priority / 256))


class Vrrp(Election):
    down = Param(3000)
    interval = Param(1000)
    latency = Param(5)
    slow_links = Param(0)

    leader = Map(Node, Optional(Node))
    net = Network(Node, carries=None)

    @timeout(i=Node, after=lambda m, i: m.down + skew_time(i))
    def take_over(self, i):
        when(not self.is_leader(i))
        self.leader[i] = i
        self.broadcast(i, None)

    @timeout(i=Node, after=interval)
    def advertise(self, i):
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
