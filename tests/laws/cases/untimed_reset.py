"""A timeout without a length need not reset the count in time. Eight probes fit into a stall."""

from conclave import Election, Map, Network, Param, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    missed = Map(N, int)
    net = Network(N, carries=None)

    @timeout(i=N)
    def reload_config(self, i):
        self.missed[i] = 0

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on(self, i, sender, message):
        self.missed[i] = 0

    @timeout(i=N, after=100)
    def probe(self, i):
        when(not self.leads[i])
        self.missed[i] += 1
        self.leads[i] = self.missed[i] >= 8

    def is_leader(self, i):
        return self.leads[i]
