"""Both nodes count during a stall, but only after a fault. Then two nodes lead."""

from conclave import Election, Map, Network, Param, Var, fault, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    unacked = Map(N, int)
    restarted = Var(bool)
    net = Network(N, carries=bool)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, self.unacked[i] < 3)  # says whether it hears the standby
        self.unacked[i] = min(self.unacked[i] + 1, 3)

    @receive(net)
    def on(self, i, sender, message):
        if i == 0 or message:
            self.unacked[i] = 0
        elif not self.leads[i] and self.restarted:
            self.unacked[i] += 1
            self.leads[i] = self.unacked[i] >= 5
        if i == 1:
            self.net.send(1, 0, True)

    @fault
    def degrade(self):
        when(not self.restarted)
        self.restarted = True

    def is_leader(self, i):
        return self.leads[i]
