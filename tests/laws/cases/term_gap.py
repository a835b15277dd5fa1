"""A standby raises its term with each timeout, and leads if it is six terms ahead."""

from conclave import Counter, Election, Map, Network, Param, receive, restart_timer, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    Term = Counter(spread=2)
    term = Map(N, Term)
    net = Network(N, carries=Term)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, self.term[0])

    @timeout(i=N, after=300)
    def stand(self, i):
        when(not self.leads[i])
        self.term[i] += 1

    @receive(net)
    def on_beat(self, i, sender, term):
        restart_timer(self.stand, i)
        if self.term[i] - term >= 6:
            self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
