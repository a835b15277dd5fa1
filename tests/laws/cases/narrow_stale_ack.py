"""An answer that is ten beats old gives two leaders. The spread stops time before that."""

from conclave import Counter, Election, Map, Network, Param, Var, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    Seq = Counter(spread=6)
    seq = Var(Seq)
    net = Network(N, carries=Seq)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.seq += 1
        self.net.send(0, 1, self.seq)

    @receive(net)
    def on(self, i, sender, seq):
        if i == 1:
            self.net.send(1, 0, seq)
        elif self.seq - seq >= 10:
            self.leads[1] = True

    def is_leader(self, i):
        return self.leads[i]
