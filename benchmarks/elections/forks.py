"""Every two nodes share a fork, as with Chandy and Misra's philosophers. A node needs all of its forks."""

from conclave import Election, Map, Network, Param, Set, receive, rule, when


class Forks(Election):
    generous = Param(False, "a node hands over a fork while it eats")

    forks = Map(Election.Node, Set(Election.Node), initial=lambda m: [{j for j in m.Node if j > i} for i in m.Node])
    eating = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @rule(i=Election.Node)
    def eat(self, i):
        when(not self.eating[i] and all(j == i or j in self.forks[i] for j in self.Node))
        self.eating[i] = True

    @rule(i=Election.Node)
    def think(self, i):
        when(self.eating[i])
        self.eating[i] = False

    @rule(i=Election.Node, j=Election.Node)
    def hand_over(self, i, j):
        when(j in self.forks[i] and (self.generous or not self.eating[i]))
        self.forks[i].remove(j)
        self.net.send(i, j, None)

    @receive(net)
    def take(self, i, sender, message):
        self.forks[i].add(sender)

    def is_leader(self, i):
        return self.eating[i]
