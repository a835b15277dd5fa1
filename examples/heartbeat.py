"""An election with heartbeats, in milliseconds: a node takes over after a silence, and lower nodes wait less."""

from conclave import Election, Map, Network, Optional, receive, restart_timer, timeout, when


class Heartbeat(Election):  # Election declares the nodes, the faults and the properties
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=lambda m, i: 300 + 250 * i)
    def take_over(self, i):
        when(not self.is_leader(i))  # the timer runs while this is true
        self.leader[i] = i

    @timeout(i=Election.Node, after=100)
    def beat(self, i):
        when(self.is_leader(i))
        self.net.broadcast(i, None)

    @receive(net)
    def on_heartbeat(self, i, sender, message):
        if sender < i:
            self.leader[i] = sender
            restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
