"""After one tie no node ever leads, even if no further tie occurs."""

from conclave import Election, Map, Network, Param, receive, restart_timer, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    slow_links = Param(0)
    latency = Param(1)
    leads = Map(N, bool)
    asks = Map(N, bool)
    stuck = Map(N, bool)
    net = Network(N, carries=bool)

    @timeout(i=N, after=(4, 8), random=True)
    def stand(self, i):
        when(not any(self.leads[j] for j in self.Node))
        if not self.stuck[i]:
            self.asks[i] = True
            self.net.send(i, 1 - i, False)

    @receive(net)
    def on(self, i, sender, message):
        if message:
            self.leads[i] = self.asks[i]
        elif self.asks[i]:
            self.asks[i] = False
            self.stuck[i] = True
        else:
            restart_timer(self.stand, i)
            self.net.send(i, sender, True)

    def is_leader(self, i):
        return self.leads[i]
