"""A standby takes over after ``limit`` polls without a heartbeat. One long stall gives two leaders."""

from conclave import Election, Map, Network, Optional, Param, receive, timeout

N = Election.Node


class JitteredPolls(Election):
    n = Param(2)
    limit = Param(20)
    latency = Param(10)
    leader = Map(N, Optional(N), initial=0)
    missed = Map(N, int)
    net = Network(N, carries=None)

    @timeout(i=N, after=(90, 110))
    def poll(self, i):
        if self.is_leader(i):
            for j in self.Node:
                if j != i:
                    self.net.send(i, j, None)
        else:
            self.missed[i] += 1
            if self.missed[i] >= self.limit * i:
                self.leader[i] = i
                self.missed[i] = 0

    @receive(net)
    def on_beat(self, i, sender, message):
        if sender < i:
            self.leader[i] = sender
            self.missed[i] = 0

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
