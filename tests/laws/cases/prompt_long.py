"""A bound on heartbeats stops time, and only a number tells followers apart. With spread=24, two nodes lead."""

from conclave import Counter, Election, Map, Network, Param, Var, receive, restart_timer, rule, timeout, when

N = Election.Node


class M(Election):
    """The first leader is chosen at a store. A follower whose leader falls silent takes over, and never yields."""

    n = Param(2)
    slow_links = Param(0)
    Seq = Counter(spread=2)
    seq = Map(N, Seq)
    is_taken = Var(bool)
    due = Map(N, bool)
    epoch = Map(N, int, initial=1)
    partitions = Param(1)
    leads = Map(N, bool)
    net = Network(N, carries=Seq)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(self.leads[i])
        self.due[i] = True

    @rule(i=N, prompt=True)
    def send(self, i):
        when(self.due[i])
        self.due[i] = False
        self.seq[i] += 1
        self.net.send(i, 1 - i, self.seq[i])

    @timeout(i=N, after=(2000, 3000))
    def stand(self, i):
        when(not self.leads[i])
        if self.epoch[i] > 1 or not self.is_taken:
            self.is_taken = True
            self.leads[i] = True

    @receive(net)
    def on_beat(self, i, sender, message):
        self.seq[i] = max(self.seq[i], message)
        self.epoch[i] = 2
        restart_timer(self.stand, i)

    def is_leader(self, i):
        return self.leads[i]
