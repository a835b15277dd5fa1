"""A stall between the nodes holds up both networks, so the standby takes over."""

from conclave import Election, Map, Network, Param, receive, restart_timer, timeout, when


class TwoNetworks(Election):
    n = Param(2)

    leads = Map(Election.Node, bool, initial=[True, False])
    beats = Network(Election.Node, carries=None)
    entries = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=50)
    def beat(self, i):
        when(i == 0)
        self.beats.send(0, 1, None)
        self.entries.send(0, 1, True)

    @timeout(i=Election.Node, after=150)
    def take_over(self, i):
        when(not self.leads[i])
        self.leads[i] = True

    @receive(beats)
    def on_beat(self, i, sender, message):
        restart_timer(self.take_over, i)

    @receive(entries)
    def on_entry(self, i, sender, message):
        restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leads[i]
