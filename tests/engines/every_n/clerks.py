"""A model with several parties that are no nodes, and with clocks, so that a translation has to say it all."""

from __future__ import annotations

from conclave import (
    ANY,
    UNLIMITED,
    Bool,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Party,
    Range,
    Set,
    Timer,
    Var,
    fault,
    receive,
    rule,
    when,
)


class Clerks(Election):
    """No election: nodes write to an office, which hands their letters on to clerks."""

    claims = ()
    drift = Param(2, "ticks that clocks gain or lose")

    office = Party("office")
    Clerk = Party("clerk", count=2, crashes=UNLIMITED, restarts=1)
    net = Network(Election.Node, office, Clerk, carries=Range(2), capacity=3, order=ANY)
    phone = Network(Clerk, office, carries=Bool, capacity=3, order=ANY)

    read = Map(Clerk, Set(Election.Node))
    asked = Map(Election.Node, Set(Clerk))
    last = Var(Optional(Clerk))
    patience = Timer(Election.Node, most=3)
    shift = Timer(Clerk, most=2)
    is_late = Var(Bool)

    @rule(i=Election.Node)
    def write(self, i: int) -> None:
        when(self.patience[i] == 0 and self.net.count(i, self.office) == 0)
        self.patience[i] = 3
        self.net.send(i, self.office, 1)

    @receive(net, at=office)
    def on_letter(self, office: int, sender: int, letter: int) -> None:
        for c in self.Clerk:
            if self.is_up(c) and self.shift[c] > 0:
                self.net.send(office, c, letter)
                self.phone.send(office, c, True)

    @receive(net, at=Clerk)
    def on_copy(self, c: int, sender: int, letter: int) -> None:
        self.last = c
        self.is_late = self.shift[c] == 0

    @receive(net)
    def on_answer(self, i: int, sender: int, letter: int) -> None:
        self.asked[i].add(sender)

    @receive(phone)
    def on_call(self, party: int, sender: int, word: bool) -> None:
        self.is_late = party == self.office

    @rule(c=Clerk, i=Election.Node, by="c")
    def answer(self, c: int, i: int) -> None:
        when(self.shift[c] > 0 and i not in self.read[c])
        self.read[c].add(i)
        self.net.send(c, i, 0)

    @rule(c=Clerk, prompt=True)
    def begin(self, c: int) -> None:
        when(self.shift[c] == 0 and not self.is_late)
        self.shift[c] = 2

    @rule(i=Election.Node)
    def count(self, i: int) -> None:
        if len(self.asked[i]):
            when(sum(i in self.read[c] for c in self.Clerk) == 1)
            self.asked[i].clear()
        else:
            when(all(self.is_up(c) for c in self.Clerk) and self.is_up(i) and self.last is not None)
            self.last = None

    @fault(c=Clerk)
    def oversleep(self, c: int) -> None:
        when(not self.is_late)
        self.is_late = True

    def forget_party(self, party: int) -> None:
        self.read[party].clear()

    def wake_party(self, party: int) -> None:
        self.shift[party] = 1

    def is_leader(self, i: int) -> bool:
        return self.patience[i] > 0

    def leader_of(self, i: int) -> int | None:
        return None
