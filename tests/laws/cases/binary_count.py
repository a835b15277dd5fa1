"""The standby counts misses in a shift register of flags. A long stall gives two leaders."""

from conclave import Election, Map, Network, Param, Range, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    miss = Map(Range(10), bool)
    net = Network(N, carries=None)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        for k in range(10):
            self.miss[k] = False

    @timeout(i=N, after=(100, 200))
    def probe(self, i):
        when(not self.leads[i])
        for k in range(9, 0, -1):
            self.miss[k] = self.miss[k - 1]
        self.miss[0] = True
        self.leads[i] = self.miss[9]

    @timeout(i=N, after=200)
    def decay(self, i):
        when(i == 1)
        for k in range(9):
            self.miss[k] = self.miss[k + 1]
        self.miss[9] = False

    def is_leader(self, i):
        return self.leads[i]
