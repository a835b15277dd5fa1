"""Two nodes count one after the other. A stall that outlasts both gives two leaders."""

from conclave import Election, Map, Network, Param, receive, timeout


class MonitorThenStandby(Election):
    """Node 0 leads, node 1 watches it, and node 2 is promoted after a grace period."""

    limit = Param(5)
    leads = Map(Election.Node, bool, initial=[True, False, False])
    is_counting = Map(Election.Node, bool, initial=[False, True, False])
    count = Map(Election.Node, int)
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=100)
    def period(self, i):
        if i == 0:
            self.net.send(0, 1, False)
        elif self.is_counting[i] and self.count[i] < self.limit:
            self.count[i] += 1
            if self.count[i] == self.limit:
                if i == 1:
                    self.net.send(1, 2, True)
                else:
                    self.leads[i] = True

    @receive(net)
    def on_message(self, i, sender, is_down):
        if i == 2:
            self.is_counting[i] = is_down
        elif self.count[i] == self.limit:
            self.net.send(1, 2, False)
        self.count[i] = 0

    def is_leader(self, i):
        return self.leads[i]
