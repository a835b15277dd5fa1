"""A bound on numbered heartbeats stops time, although a faster timer runs. With spread=8, two nodes lead."""

from conclave import Counter, Election, Map, Network, Param, Var, receive, restart_timer, timeout, when

N = Election.Node


class M(Election):
    """The first leader is chosen at a store. A follower whose leader falls silent takes over, and never yields."""

    n = Param(2)
    slow_links = Param(0)
    Seq = Counter(spread=2)
    seq = Map(N, Seq)
    is_taken = Var(bool)
    follows = Map(N, bool)
    leads = Map(N, bool)
    serves = Map(N, bool)
    latency = Param(10)
    net = Network(N, carries=Seq)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(self.leads[i])
        self.seq[i] += 1
        self.net.send(i, 1 - i, self.seq[i])

    @timeout(i=N, after=(500, 520))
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

    @timeout(i=N, after=10)
    def poll(self, i):
        self.serves[i] = self.leads[i]

    def is_leader(self, i):
        return self.leads[i]
