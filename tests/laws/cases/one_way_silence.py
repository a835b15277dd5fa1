"""Both nodes count if the link from the standby stalls, and the other direction works."""

from conclave import Election, Map, Network, Param, receive, timeout, when

Node = Election.Node


class OneWaySilence(Election):
    n = Param(2)
    leads = Map(Node, bool, initial=[True, False])
    unacked = Map(Node, int)
    net = Network(Node, carries=bool)

    @timeout(i=Node, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, self.unacked[i] < 3)  # says whether it hears the standby
        self.unacked[i] = min(self.unacked[i] + 1, 3)

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 0 or message:
            self.unacked[i] = 0
        elif not self.leads[i]:
            self.unacked[i] += 1
            self.leads[i] = self.unacked[i] >= 5
        if i == 1:
            self.net.send(1, 0, True)

    def is_leader(self, i):
        return self.leads[i]
