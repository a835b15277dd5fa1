"""Only some members vote; the others are learners. A candidate counts the votes of its term in a number."""

from typing import Literal

from conclave import Anything, Election, Map, Network, Param, Record, receive, rule, when, within


class Learners(Election):
    all_answer = Param(False, "learners vote, too")

    Message = Record(kind=Literal["canvass", "vote"], term=int)
    voter = Map(Election.Node, bool, initial=Anything)
    term = Map(Election.Node, int)
    ayes = Map(Election.Node, int)
    state = Map(Election.Node, Literal["secondary", "candidate", "primary"])
    net = Network(Election.Node, carries=Message)

    @rule(i=Election.Node)
    def canvass(self, i):
        when(self.voter[i] and self.state[i] != "primary")
        within(self.term[i] < 2)
        self.term[i] += 1
        self.state[i] = "candidate"
        self.ayes[i] = 1
        for j in self.Node:
            if j != i:
                self.net.send(i, j, self.Message(kind="canvass", term=self.term[i]))

    @rule(i=Election.Node)
    def take_office(self, i):
        voters = sum(self.voter[j] for j in self.Node)
        when(self.state[i] == "candidate" and 2 * self.ayes[i] > voters)
        self.state[i] = "primary"

    @receive(net)
    def handle(self, i, sender, message):
        if message.kind == "canvass" and message.term > self.term[i]:
            self.term[i] = message.term
            self.state[i] = "secondary"
            if self.voter[i] or self.all_answer:
                self.net.send(i, sender, self.Message(kind="vote", term=message.term))
        elif message.kind == "vote" and message.term == self.term[i] and self.state[i] == "candidate":
            self.ayes[i] += 1

    def is_leader(self, i):
        return self.state[i] == "primary"

    def term_of(self, i):
        return self.term[i]
