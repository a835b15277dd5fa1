"""Each heartbeat may be late, and each takeover takes a new term, so no leader lasts."""

from conclave import Election, Map, Network, Param, receive, restart_timer, timeout, when, within


class JitterStandby(Election):
    n = Param(2)
    latency = Param(200)
    slow_links = Param(0)

    leader = Map(Election.Node, Election.Node)
    term = Map(Election.Node, int)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=(100, 400), random=True)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @timeout(i=Election.Node, after=(500, 800), random=True)
    def take_over(self, i):
        when(self.leader[i] != i)
        within(self.term[i] < 2)
        self.term[i] += 1
        self.leader[i] = i

    @receive(net)
    def on_beat(self, i, sender, message):
        self.leader[i] = sender
        restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
