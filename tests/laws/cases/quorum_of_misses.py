"""Two standbys count side by side. A pause of eight periods gives two leaders."""

from conclave import Election, Map, Network, Param, receive, timeout


class QuorumOfMisses(Election):
    """Each standby tells the other how many beats it has missed. Node 1 takes over if both have missed enough."""

    limit = Param(8)
    slow_links = Param(0)
    missed = Map(Election.Node, int)
    leads = Map(Election.Node, bool, initial=[True, False, False])
    beats = Network(Election.Node, carries=None)
    reports = Network(Election.Node, carries=int)

    @timeout(i=Election.Node, after=100)
    def period(self, i):
        if i == 0:
            self.beats.send(0, 1, None)
            self.beats.send(0, 2, None)
        else:
            self.missed[i] += 1
            if i == 2:
                self.reports.send(2, 1, self.missed[i])

    @receive(beats)
    def on_beat(self, i, sender, message):
        self.missed[i] = 0

    @receive(reports)
    def on_report(self, i, sender, missed):
        if missed >= self.limit and self.missed[i] >= self.limit:
            self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
