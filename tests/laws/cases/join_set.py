"""Both nodes count in sets, only if the first answer is late."""

from conclave import Election, Map, Network, Param, Range, Set, Var, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    unacked = Map(N, Set(Range(9)))
    joined = Var(bool)
    net = Network(N, carries=bool)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, self.joined or len(self.unacked[i]) < 3)  # says whether it hears the standby
        self.unacked[i].add(min(len(self.unacked[i]), 2))

    @receive(net)
    def on(self, i, sender, message):
        if i == 0:
            self.joined = True
        if i == 0 or message:
            self.unacked[i] = set()
        elif not self.leads[i]:
            self.unacked[i].add(len(self.unacked[i]))
            self.leads[i] = len(self.unacked[i]) >= 8
        if i == 1:
            self.net.send(1, 0, True)

    def is_leader(self, i):
        return self.leads[i]
