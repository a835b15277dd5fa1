"""A check every 400 counts the windows with at least four misses."""

from conclave import Election, Map, Network, Param, Var, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    bad = Var(int)
    missed = Var(int)
    net = Network(N, carries=None)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.missed = 0
        self.bad = 0

    @timeout(i=N, after=(100, 200))
    def probe(self, i):
        when(not self.leads[i])
        self.missed += 1

    @timeout(i=N, after=400)
    def review(self, i):
        when(not self.leads[i])
        self.bad = self.bad + 1 if self.missed >= 4 else 0
        self.missed = 0
        self.leads[i] = self.bad >= 4

    def is_leader(self, i):
        return self.leads[i]
