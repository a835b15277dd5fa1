"""With ``wait=100,400``, node 1 waits 400, and hears of node 0 in time."""

from conclave import Election, Map, Network, Optional, Param, receive, timeout, when


class OwnWait(Election):
    n = Param(2)
    slow_links = Param(0)
    wait = Param(100, per=Election.Node)

    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=wait)
    def claim(self, i):
        when(self.leader[i] is None)
        self.leader[i] = i
        self.net.send(i, 1 - i, None)

    @receive(net)
    def on_claim(self, i, sender, message):
        self.leader[i] = sender

    def is_leader(self, i):
        return self.leader[i] == i
