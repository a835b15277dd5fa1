"""Node 0 appoints each node that applies, with a new generation. Leaders of older generations step down on notice."""

from dataclasses import dataclass

from conclave import Election, Map, Network, Param, Var, receive, rule, when, within


@dataclass(frozen=True)
class Apply:
    pass


@dataclass(frozen=True)
class Appointed:
    node: int
    generation: int


class Arbiter(Election):
    disk = Param(True, "the arbiter's counter survives a crash")

    issued = Var(int)
    generation = Map(Election.Node, int)
    applied = Map(Election.Node, bool)
    primary = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Apply | Appointed)

    @rule(i=Election.Node)
    def apply(self, i):
        when(i != 0 and not self.applied[i] and not self.primary[i])
        self.applied[i] = True
        self.net.send(i, 0, Apply())

    @receive(net)
    def handle(self, i, sender, message):
        match message:
            case Apply():
                within(self.issued < 3)
                self.issued += 1
                for j in range(1, self.n):
                    self.net.send(i, j, Appointed(sender, self.issued))
            case Appointed(node, generation) if generation >= self.generation[i]:
                self.generation[i] = generation
                self.primary[i] = node == i
                if node == i:
                    self.applied[i] = False

    def forget(self, i):
        self.primary[i] = False
        if i == 0 and not self.disk:
            self.issued = 0

    def is_leader(self, i):
        return self.primary[i]

    def term_of(self, i):
        return self.generation[i]
