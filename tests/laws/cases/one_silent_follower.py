"""The count for a peer ends only if the other one answers, as it does if one link stalls."""

from conclave import Election, Map, Network, Param, invariant, receive, timeout, when

Node = Election.Node


class OneSilentFollower(Election):
    """Node 0 evicts a peer that misses eight acks while another answers, and tells it nothing more."""

    n = Param(3)
    leads = Map(Node, bool, initial=[True, False, False])
    missed = Map(Node, Map(Node, int))
    net = Network(Node, carries=None)

    @timeout(i=Node, after=100)
    def period(self, i):
        when(i == 0 and self.leads[i])
        for j in (1, 2):
            self.missed[i][j] = min(self.missed[i][j] + 1, 8)
            self.net.send(0, j, None)
        if self.missed[i][1] >= 2 and self.missed[i][2] >= 2:
            self.leads[i] = False  # check quorum

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 0:
            self.missed[i][sender] = 0
        else:
            self.net.send(i, 0, None)

    @invariant
    def nobody_evicted(self):
        return all(self.missed[0][j] < 8 for j in self.Node)

    def is_leader(self, i):
        return self.leads[i]
