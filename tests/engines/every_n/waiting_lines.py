"""A model with queues: of nodes, and of records for each node."""

from __future__ import annotations

from conclave import Bool, Election, Fifo, Map, Optional, Range, Record, Set, Var, rule, when


class WaitingLines(Election):
    """No election: nodes wait in line for a ticket."""

    claims = ()

    Ticket = Record(owner=Election.Node, is_paid=Bool, price=Range(1, 4))
    line = Fifo(Election.Node, capacity=3)
    tickets = Map(Election.Node, Fifo(Ticket, capacity=2))
    guests = Map(Election.Node, Fifo(Election.Node, capacity=2, initial=(0,)))
    prices = Map(Range(1, 4), Range(9), initial=[5, 3, 8])
    nobody = Var(Set(Election.Node), initial=set())
    served = Var(Optional(Election.Node))

    @rule(i=Election.Node)
    def join(self, i: int) -> None:
        when(i not in self.line and len(self.line) < 3)
        self.line.append(i)

    @rule(i=Election.Node)
    def serve(self, i: int) -> None:
        when(len(self.line) > 0 and self.line[0] == i and len(self.tickets[i]) < 2)
        del self.line[0]
        self.served = i if len(self.line) == 0 else self.line[-1]
        self.tickets[i].append(self.Ticket(owner=self.served, is_paid=i == self.served, price=2))

    @rule(i=Election.Node, k=Range(2))
    def leave(self, i: int, k: int) -> None:
        when(k < len(self.line) and self.line[k] == i and any(j < i for j in self.line))
        del self.line[k]

    @rule(i=Election.Node)
    def use(self, i: int) -> None:
        when(len(self.tickets[i]) > 1 and self.tickets[i][0].is_paid and self.tickets[i][-1].price == 2)
        del self.tickets[i][-1]

    @rule(i=Election.Node, k=Range(1, 4))
    def invite(self, i: int, k: int) -> None:
        when(len(self.guests[i]) < 2 and self.prices[k] > 4 and i not in self.nobody)
        self.guests[i].append(i)
        self.prices[k] -= 1
        self.nobody.add(i)

    @rule(i=Election.Node)
    def dismiss(self, i: int) -> None:
        when(self.guests[i][-1] == i and len(self.guests[i]) == 2)
        del self.guests[i][0]

    def is_leader(self, i: int) -> bool:
        return self.served == i

    def leader_of(self, i: int) -> int | None:
        return self.served
