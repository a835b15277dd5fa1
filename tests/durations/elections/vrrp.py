"""Routers as in VRRP: a lower priority waits longer for the master's advertisement."""

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when


class Routers(Election):
    interval = Param(4, "time between advertisements")
    skew = Param(3, "how much longer each lower priority waits")
    latency = Param(1)
    slow_links = Param(0)

    master = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=lambda m, i: 3 * m.interval + (m.n - 1 - i) * m.skew)
    def master_down(self, i):
        when(not self.is_leader(i))
        self.master[i] = i
        self.tell_all(i)

    @timeout(i=Election.Node, after=interval)
    def advertise(self, i):
        when(self.is_leader(i))
        self.tell_all(i)

    @receive(net)
    def on_advertisement(self, i, sender, message):
        if sender > i:
            self.master[i] = sender
            restart_timer(self.master_down, i)

    def tell_all(self, i):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, None)

    def forget(self, i):
        self.master[i] = None

    def is_leader(self, i):
        return self.master[i] == i

    def leader_of(self, i):
        return self.master[i]
