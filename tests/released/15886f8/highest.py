"""Each node sends its number round a ring. Higher nodes discard it, and a node whose number returns is the leader."""

from conclave import Election, Map, Network, Param, receive, rule, when


class Highest(Election):
    sleepy = Param(False, "a node that has not started forwards every number")

    started = Map(Election.Node, bool)
    elected = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Election.Node)

    def successor(self, i):
        return (i + 1) % self.n

    @rule(i=Election.Node)
    def start(self, i):
        when(not self.started[i])
        self.started[i] = True
        self.net.send(i, self.successor(i), i)

    @receive(net)
    def handle(self, i, sender, number):
        if number == i:
            self.elected[i] = True
        elif number > i or (self.sleepy and not self.started[i]):
            self.net.send(i, self.successor(i), number)

    def is_leader(self, i):
        return self.elected[i]
