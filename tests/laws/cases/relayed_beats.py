"""The standby counts what the witness relays while the direct link stalls."""

from conclave import Election, Map, Network, Param, receive, timeout, when

Node = Election.Node


class RelayedBeats(Election):
    """Node 1 only counts while the witness's heartbeats show that it is not isolated itself."""

    n = Param(3)
    leads = Map(Node, bool, initial=[True, False, False])
    missed = Map(Node, int)
    hears = Map(Node, bool)
    net = Network(Node, carries=None)

    @timeout(i=Node, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)
        self.net.send(0, 2, None)

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 2:
            self.net.send(2, 1, None)
        elif sender == 0:
            self.missed[i] = 0
        elif not self.leads[i]:
            self.missed[i] += 1
            self.leads[i] = self.missed[i] >= 6

    def is_leader(self, i):
        return self.leads[i]
