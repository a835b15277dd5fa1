"""Ten unanswered pings give two leaders, and the spread stops time after three."""

from conclave import Counter, Election, Map, Network, Param, receive, timeout, when


class UnansweredPings(Election):
    n = Param(2)
    limit = Param(10)
    Seq = Counter(spread=3)
    sent = Map(Election.Node, Seq)
    acked = Map(Election.Node, Seq)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, carries=Seq)

    @timeout(i=Election.Node, after=100)
    def ping(self, i):
        when(not self.leads[i])
        if self.sent[i] >= self.acked[i] + self.limit:
            self.leads[i] = True
        else:
            self.sent[i] += 1
            self.net.send(i, 0, self.sent[i])

    @receive(net)
    def on_message(self, i, sender, message):
        self.acked[i] = message
        if i == 0:
            self.sent[i] = message
            self.net.send(0, sender, message)

    def is_leader(self, i):
        return self.leads[i]
