"""The orderly switch need never happen, so five missed heartbeats give two leaders."""

from conclave import Election, Map, Network, Param, receive, rule, timeout, when


class MissedBeats(Election):
    n = Param(2)
    limit = Param(5)

    leads = Map(Election.Node, bool, initial=[True, False])
    missed = Map(Election.Node, int)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=100)
    def period(self, i):
        if i == 0:
            self.net.send(0, 1, None)
        elif not self.leads[i]:
            self.missed[i] += 1
            self.leads[i] = self.missed[i] >= self.limit

    @receive(net)
    def on_beat(self, i, sender, message):
        self.missed[i] = 0

    @rule(i=Election.Node, fair=None)
    def switch_over(self, i):
        """An operator may promote the standby in an orderly way."""
        when(i == 1 and not self.leads[i])
        self.leads[0] = False
        self.leads[1] = True

    def is_leader(self, i):
        return self.leads[i]
