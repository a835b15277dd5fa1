"""The count is a difference of two times, and the bound ends before it gives two leaders."""

from conclave import Election, Map, Network, Param, receive, timeout, within


class Timestamps(Election):
    n = Param(2)
    limit = Param(10)
    last = Param(4)
    now = Map(Election.Node, int)
    heard_at = Map(Election.Node, int)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=100)
    def period(self, i):
        within(self.now[i] < self.last)
        self.now[i] += 1
        if i == 0:
            self.net.send(0, 1, None)
        elif self.now[i] - self.heard_at[i] >= self.limit:
            self.leads[i] = True

    @receive(net)
    def on_beat(self, i, sender, message):
        self.heard_at[i] = self.now[i]

    def is_leader(self, i):
        return self.leads[i]
