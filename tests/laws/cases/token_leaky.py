"""The number of a heartbeat is the term, and a standby takes over after a stall of many heartbeats."""

from conclave import Counter, Election, Map, Network, Param, Var, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool)
    s = Param(8)
    hi = Param(200)
    missed = Var(int)
    Seq = Counter(spread=s)
    term = Map(N, Seq)
    net = Network(N, carries=Seq)

    @timeout(i=N, after=(100, hi), random=True)
    def beat(self, i):
        when(i == 0)
        if not self.leads[0]:
            self.leads[0] = True
        self.term[0] += 1
        self.net.send(0, 1, self.term[0])

    @receive(net)
    def on_beat(self, i, sender, message):
        self.missed = 0
        self.term[1] = message

    @timeout(i=N, after=(100, 200))
    def probe(self, i):
        when(not self.leads[i])
        self.missed += 1
        self.leads[i] = self.missed >= 14

    @timeout(i=N, after=200)
    def decay(self, i):
        when(i == 1)
        self.missed = max(self.missed - 1, 0)

    def is_leader(self, i):
        return self.leads[i]

    def term_of(self, i):
        return self.term[i]
