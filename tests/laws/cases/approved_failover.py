"""The standby counts, an operator approves, and it counts again. One stall can outlast both."""

from conclave import Election, Map, Network, Param, Var, receive, rule, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    approved = Var(bool)
    missed = Var(int)
    net = Network(N, carries=None)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.missed = 0
        self.approved = False

    @timeout(i=N, after=100)
    def probe(self, i):
        when(not self.leads[i])
        self.missed = min(self.missed + 1, 16 if self.approved else 8)
        self.leads[i] = self.missed == 16

    @rule(yes=bool)
    def decide(self, yes):
        when(self.missed == 8 and not self.approved)
        self.approved = yes
        if not yes:
            self.missed = 0

    def is_leader(self, i):
        return self.leads[i]
