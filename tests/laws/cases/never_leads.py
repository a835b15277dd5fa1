"""No node ever leads, and the bound stops time at 400."""

from conclave import Election, Map, Param, timeout, when, within


class NoLead(Election):
    n = Param(2)
    tries = Map(Election.Node, int)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=100)
    def retry(self, i):
        when(not self.leads[i])
        within(self.tries[i] < 3)
        self.tries[i] += 1

    def is_leader(self, i):
        return self.leads[i]
