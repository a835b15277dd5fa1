"""Nodes greet their peers, and the highest elects itself. With five live nodes, a bug keeps it from ever leading."""

from conclave import Election, Map, Network, Param, Set, receive, restart_timer, timeout, when

Node = Election.Node
MOST_PEERS = 3  # the bug: five nodes have four peers


class Hello(Election):
    latency = Param(5)

    peers = Map(Node, Set(Node))
    epoch = Map(Node, int)
    leads = Map(Node, bool)
    net = Network(Node, carries=int)

    @timeout(i=Node, after=(450, 500))
    def hello(self, i):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, self.epoch[i])

    @receive(net)
    def on_hello(self, i, sender, message):
        self.peers[i].add(sender)
        self.epoch[i] = max(self.epoch[i], message)
        restart_timer(self.lose, i, sender)

    @timeout(i=Node, j=Node, after=1500)
    def lose(self, i, j):
        when(j in self.peers[i])
        self.peers[i].remove(j)

    @timeout(i=Node, after=2000)
    def elect(self, i):
        when(not self.leads[i] and all(j < i for j in self.peers[i]))
        self.epoch[i] += 1
        self.leads[i] = len(self.peers[i]) <= MOST_PEERS

    def is_leader(self, i):
        return self.leads[i]
