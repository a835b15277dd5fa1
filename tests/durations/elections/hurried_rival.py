"""A request restarts its receiver's timer, which never expires (after eBay/NuRaft PR 33)."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, Record, receive, restart_timer, timeout, when, within

Message = Record(kind=Literal["ask", "grant", "lead"], term=int)


class Priority(Election):
    """The two survivors of three. Each holds out for the favourite, which is gone, until its own timer expires."""

    n = Param(2)
    fixed = Param(False, "a new term ends the holding out, too")

    holds_out = Map(Election.Node, bool, initial=True)
    term = Map(Election.Node, int)
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, after=(2, 3), random=True)
    def stand(self, i):
        when(self.leader[i] is None)
        within(self.term[i] < 4)
        self.holds_out[i] = False
        self.term[i] += 1
        self.net.send(i, 1 - i, Message(kind="ask", term=self.term[i]))

    @receive(net)
    def on_message(self, i, sender, message):
        if message.term > self.term[i]:
            restart_timer(self.stand, i)
            self.term[i] = message.term
            self.leader[i] = None
            if self.fixed:
                self.holds_out[i] = False
            if message.kind == "ask" and not self.holds_out[i]:
                self.net.send(i, sender, Message(kind="grant", term=message.term))
        if message.kind == "grant" and message.term == self.term[i]:
            self.leader[i] = i
            self.net.send(i, sender, Message(kind="lead", term=message.term))
        elif message.kind == "lead" and message.term == self.term[i]:
            self.leader[i] = sender

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.term[i]
