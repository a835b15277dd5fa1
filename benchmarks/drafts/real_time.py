"""The Leader algorithm of L. Lamport, *Real Time is Really Simple* (MSR-TR-2005-30), on a line of nodes.

Time is written out, as in the paper: each timer and each message in one bag counts down.
"""

from conclave import Bag, Map, Model, Param, Range, Record, Var, invariant, rule, when


class Leader(Model):
    n = Param(4)
    period = Param(10, "time between two announcements of a leader")
    delay = Param(3, "longest delay of a message")
    slack = Param(5, "how late a timeout may be")

    Node = Range(n)
    Message = Record(sender=Node, receiver=Node, leader=Node, hops=Range(n), due=Range(delay + 1))

    leader = Map(Node, Node, initial=lambda m: list(m.Node))
    hops = Map(Node, Range(n))
    timer = Map(Node, int, initial=lambda m: m.period)
    in_transit = Bag(Message)
    now = Var(int)

    @rule(i=Node)
    def claim(self, i):
        when(self.timer[i] < 0)
        self.timer[i] = self.period
        self.announce(i, i, 0, i)

    @rule(m=Message)
    def deliver(self, m):
        when(m in self.in_transit)
        self.in_transit.remove(m)
        if (m.leader, m.hops) < (self.leader[m.receiver], self.hops[m.receiver]):
            self.timer[m.receiver] = self.patience(m.hops + 1)
            self.announce(m.receiver, m.leader, m.hops + 1, m.sender)

    @rule
    def pass_time(self):
        when(all(self.timer[i] > -self.slack for i in self.Node) and all(m.due > 0 for m in self.in_transit))
        self.now = min(self.now, self.patience(self.n - 1)) + 1
        for i in self.Node:
            self.timer[i] -= 1
        self.in_transit = [
            self.Message(sender=m.sender, receiver=m.receiver, leader=m.leader, hops=m.hops, due=m.due - 1)
            for m in self.in_transit
        ]

    def announce(self, i, leader, hops, informant):
        self.leader[i] = leader
        self.hops[i] = hops
        for j in self.Node:
            if abs(i - j) == 1 and j != informant:
                self.in_transit.add(self.Message(sender=i, receiver=j, leader=leader, hops=hops, due=self.delay))

    def patience(self, hops):
        return self.period + self.slack + hops * self.delay

    @invariant
    def elected_in_time(self):
        return all(self.leader[i] == 0 or self.now <= self.patience(i) for i in self.Node)
