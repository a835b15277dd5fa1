"""A standby promotes itself after six unanswered probes. A stall or a pause can outlast them all."""

from conclave import Election, Map, Network, Param, Range, receive, timeout, when


class Reconnects(Election):
    n = Param(2)
    interval = Param(10)
    attempts = Param(6)

    is_primary = Map(Election.Node, bool, initial=[True, False])
    missed = Map(Election.Node, Range(attempts + 1))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=interval)
    def probe(self, i):
        when(not self.is_primary[i])
        if self.missed[i] == self.attempts:
            self.is_primary[i] = True
        else:
            self.missed[i] += 1
            self.net.send(i, 1 - i, None)

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 0:
            self.net.send(i, sender, None)
        else:
            self.missed[i] = 0

    def is_leader(self, i):
        return self.is_primary[i]
