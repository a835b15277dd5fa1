"""leaky_count.py with numbered heartbeats. The spread fits the default stall, but stops time in a longer one."""

from conclave import Counter, Election, Map, Network, Param, Var, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    missed = Var(int)
    Seq = Counter(spread=8)
    seq = Var(Seq)
    net = Network(N, carries=Seq)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.seq += 1
        self.net.send(0, 1, self.seq)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.missed = 0

    @timeout(i=N, after=(100, 200))
    def probe(self, i):
        when(not self.leads[i])
        self.missed += 1
        self.leads[i] = self.missed >= 10

    @timeout(i=N, after=200)
    def decay(self, i):
        when(i == 1)
        self.missed = max(self.missed - 1, 0)

    def is_leader(self, i):
        return self.leads[i]
