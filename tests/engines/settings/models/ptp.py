"""PTP's choice of a master, in milliseconds. The lower node has the better clock."""

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when

Node = Election.Node


class Ptp(Election):
    announce_interval = Param(2000)
    announce_receipt_timeout = Param(3, "announcements that a node may miss")
    latency = Param(1000)
    silence = announce_receipt_timeout * announce_interval

    leader = Map(Node, Optional(Node))
    net = Network(Node, carries=None)

    def lead(self, i):
        self.leader[i] = i
        self.broadcast(i, None)

    @timeout(i=Node, after=announce_interval)
    def announce(self, i):
        when(self.is_leader(i))
        self.broadcast(i, None)

    @timeout(i=Node, after=(silence, silence + announce_interval), random=True)
    def take_over(self, i):
        when(not self.is_leader(i))
        self.lead(i)

    @receive(net)
    def hear(self, i, sender, message):
        is_listening = self.leader[i] is None
        if sender <= (i if is_listening else self.leader[i]):
            self.leader[i] = sender
            restart_timer(self.take_over, i)
        elif is_listening:
            self.lead(i)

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
