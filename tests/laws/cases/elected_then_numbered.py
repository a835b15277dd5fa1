"""A long partition gives two leaders. The timers of the first election do not show that."""

from conclave import Counter, Election, Map, Network, Param, Var, receive, restart_timer, timeout, when

Node = Election.Node


class ElectedThenNumbered(Election):
    """The first leader is chosen at a store. A follower whose leader falls silent takes over, and never yields."""

    n = Param(2)
    slow_links = Param(0)
    Seq = Counter(spread=2)
    seq = Map(Node, Seq)
    is_taken = Var(bool)
    follows = Map(Node, bool)
    leads = Map(Node, bool)
    net = Network(Node, carries=Seq)

    @timeout(i=Node, after=100)
    def beat(self, i):
        when(self.leads[i])
        self.seq[i] += 1
        self.net.send(i, 1 - i, self.seq[i])

    @timeout(i=Node, after=(500, 800))
    def stand(self, i):
        when(not self.leads[i])
        if self.follows[i] or not self.is_taken:
            self.is_taken = True
            self.leads[i] = True

    @receive(net)
    def on_beat(self, i, sender, message):
        self.seq[i] = max(self.seq[i], message)
        self.follows[i] = True
        restart_timer(self.stand, i)

    def is_leader(self, i):
        return self.leads[i]
