"""Correct: the standby only raises an alarm, and waits longer after each false one."""

from conclave import Election, Map, Network, Param, Var, receive, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    limit = Var(int, initial=2)
    alarm = Var(bool)
    missed = Var(int)
    net = Network(N, carries=None)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.missed = 0
        if self.alarm:
            self.limit = min(self.limit + 1, 6)
        self.alarm = False

    @timeout(i=N, after=100)
    def probe(self, i):
        when(not self.leads[i])
        self.missed = min(self.missed + 1, self.limit)
        self.alarm = self.missed >= self.limit

    def is_leader(self, i):
        return self.leads[i]
