"""Votes with timers. A node that cannot win times out first and resets the others' timers, as in etcd issue 12959."""

from typing import Literal

from conclave import (
    Counter,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Range,
    Record,
    Set,
    Timer,
    Uniform,
    receive,
    rule,
    when,
)


class Hasty(Election):
    fixed = Param(False, "restart the timer only when the vote is granted")
    claims = ("uniqueness", "termination")

    Term = Counter()
    Message = Record(kind=Literal["ask", "yes"], term=Term)
    term = Map(Election.Node, Term)
    role = Map(Election.Node, Literal["follower", "candidate", "leader"])
    voted = Map(Election.Node, Optional(Election.Node))
    votes = Map(Election.Node, Set(Election.Node))
    timer = Timer(Election.Node, most=4)
    net = Network(Election.Node, carries=Message)

    def reset(self, i, jitter=0):
        self.timer[i] = 2 if i == 0 else 3 + jitter  # node 0 has the shortest timeout, and the oldest log

    @rule(i=Election.Node, jitter=Uniform(Range(2)), prompt=True)
    def timeout(self, i, jitter):
        when(self.timer[i] == 0 and self.role[i] != "leader")
        self.term[i] += 1
        self.role[i] = "candidate"
        self.voted[i] = i
        self.votes[i] = {i}
        self.reset(i, jitter)
        for j in set(self.Node) - {i}:
            self.net.send(i, j, self.Message(kind="ask", term=self.term[i]))

    @receive(net, prompt=True)
    def on_message(self, i, sender, message):
        if message.term > self.term[i]:
            self.term[i] = message.term
            self.role[i] = "follower"
            self.voted[i] = None
            self.votes[i].clear()
            if not self.fixed:
                self.reset(i)
        if message.term < self.term[i]:
            return
        if message.kind == "ask":
            if self.voted[i] is None and sender != 0:
                self.voted[i] = sender
                self.reset(i)
                self.net.send(i, sender, self.Message(kind="yes", term=message.term))
        elif self.role[i] == "candidate":
            self.votes[i].add(sender)
            if 2 * len(self.votes[i]) > self.n:
                self.role[i] = "leader"

    def is_leader(self, i):
        return self.role[i] == "leader"

    def term_of(self, i):
        return self.term[i]

    def can_elect(self):
        return self.majority_is_up()

    def leader_of(self, i):
        return i if self.is_leader(i) else None

    def announces(self):
        return False
