"""Small models whose mutants touch queues, bags, counters, bounds and model errors."""

from conclave import (
    FIFO,
    Bool,
    Counter,
    Election,
    Map,
    Model,
    Network,
    Param,
    Range,
    Var,
    invariant,
    receive,
    rule,
    when,
    within,
)


class Relay(Model):
    order = Param(FIFO)
    Node = Range(2)
    sent = Var(Range(3))
    best = Var(Range(3))
    is_open = Var(Bool)
    net = Network(Node, carries=Range(3), capacity=2, order=order)

    @rule
    def send(self) -> None:
        when(self.best <= self.sent and self.net.count(0, 1) < 2)
        within(self.sent < 2)
        self.sent += 1
        self.is_open = True
        self.net.send(0, 1, max(self.sent, self.best))

    @receive(net)
    def take(self, i: int, sender: int, number: int) -> None:
        if number > self.best:
            self.best = number

    @invariant
    def is_not_done(self) -> bool:
        return self.best < 2


class Terms(Election):
    Term = Counter(2)
    term = Map(Election.Node, Term)
    leads = Map(Election.Node, Bool)
    net = Network(Election.Node, carries=Term, capacity=1)

    @rule(i=Election.Node)
    def claim(self, i: int) -> None:
        when(not self.leads[i] and self.net.count(i, 1 - i) == 0)
        self.term[i] += 1
        self.leads[i] = True
        self.net.send(i, 1 - i, self.term[i])

    @receive(net)
    def hear(self, i: int, sender: int, term: int) -> None:
        if term >= self.term[i]:
            self.leads[i] = False
        if term > self.term[i]:
            self.term[i] = term

    def is_leader(self, i: int) -> bool:
        return self.leads[i]
