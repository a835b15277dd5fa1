"""An election by terms, with a timeout that has no duration."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Record, Set, receive, timeout, when, within

Message = Record(kind=Literal["ask", "grant", "lead"], term=int)


class Vote(Election):
    term = Map(Election.Node, int)
    votes = Map(Election.Node, Set(Election.Node))
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, random=True)
    def stand(self, i):
        when(self.leader[i] is None or self.suspects(i, self.leader[i]))
        within(self.term[i] < 3)  # a bound that keeps the search finite
        self.term[i] += 1
        self.votes[i] = {i}
        self.leader[i] = None
        self.tell_all(i, "ask")

    @receive(net)
    def on_message(self, i, sender, message):
        if message.term > self.term[i]:  # a node votes once in a term: when it first hears of it
            self.term[i] = message.term
            self.votes[i] = set()
            self.leader[i] = None
            if message.kind == "ask":
                self.net.send(i, sender, Message(kind="grant", term=message.term))
        if message.kind == "grant" and message.term == self.term[i]:
            self.votes[i].add(sender)
            if 2 * len(self.votes[i]) > self.n and not self.is_leader(i):
                self.leader[i] = i
                self.tell_all(i, "lead")
        elif message.kind == "lead" and message.term == self.term[i]:
            self.leader[i] = sender

    def tell_all(self, i, kind):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, Message(kind=kind, term=self.term[i]))

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.term[i]
