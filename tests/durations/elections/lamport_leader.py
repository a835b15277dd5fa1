"""The Leader algorithm of Lamport's "Real Time is Really Simple" (MSR-TR-2005-30), on a line or a complete graph."""

from conclave import ANY, Election, Map, Network, Param, Range, Timer, invariant, receive, restart_timer, timeout


class Leader(Election):
    n = Param(3)
    period = Param(3, "his Period")
    latency = Param(2, "his MsgDelay")
    delay = Param(1, "his TODelay")
    line = Param(False, "only nodes with consecutive numbers are linked")
    haste = Param(0, "how much shorter a follower's timer is than his")
    tighter = Param(0, "how much lower the bound is than his")
    slow_links = Param(0)
    order = Param(ANY)

    leader = Map(Election.Node, Election.Node)  # the node itself while its distance is 0
    distance = Map(Election.Node, Range(n + 1))
    grace = Timer(Election.Node, most=31, initial=lambda m: [m.bound(i) + 1 for i in m.Node])
    net = Network(Election.Node, carries=Range(n * n))

    # His timer expires once it is below 0, and before it is below -TODelay.
    @timeout(i=Election.Node, after=lambda m, i: (m.timer_value(i) + 1, m.timer_value(i) + m.delay))
    def claim(self, i):
        self.leader[i] = 0
        self.distance[i] = 0
        self.forward(i, i)

    @receive(net)
    def on_message(self, i, sender, message):
        hops, leader = divmod(message, self.n)
        if (leader, hops + 1) <= (self.leader_of(i), self.distance[i]):
            self.leader[i] = leader
            self.distance[i] = hops + 1
            self.forward(i, sender)
            restart_timer(self.claim, i)

    def forward(self, i, sender):
        for j in self.Node:
            if j != i and j != sender and (abs(i - j) == 1 or not self.line):
                self.net.send(i, j, self.distance[i] * self.n + self.leader_of(i))

    def timer_value(self, i):
        if self.distance[i] == 0:
            return self.period
        return self.period + self.delay + self.distance[i] * self.latency - self.haste

    def bound(self, i):
        hops = i if self.line else min(i, 1)
        return self.period + self.delay + hops * self.latency - self.tighter

    def is_leader(self, i):
        return self.distance[i] == 0

    def leader_of(self, i):
        return i if self.distance[i] == 0 else self.leader[i]

    @invariant
    def punctual(self):
        return all(self.grace[i] > 0 or self.leader_of(i) == 0 for i in self.Node)
