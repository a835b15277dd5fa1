"""Raft's election with heartbeats and timeouts of known durations, for a given number of terms."""

from typing import Literal

from conclave import Election, Map, Network, Param, Range, Record, Set, receive, restart_timer, timeout, when

Node = Election.Node


class TimedRaft(Election):
    max_term = Param(2, "after this term, no node becomes a candidate")

    Term = Range(max_term + 1)
    Message = Record(kind=Literal["request", "vote", "heartbeat"], term=Term)

    term = Map(Node, Term)
    has_voted = Map(Node, bool)
    votes = Map(Node, Set(Node))
    leads = Map(Node, bool)
    net = Network(Node, carries=Message)

    @timeout(i=Node, after=(3, 6))
    def campaign(self, i):
        when(not self.leads[i] and self.term[i] < self.max_term)
        self.term[i] += 1
        self.has_voted[i] = True
        self.votes[i] = {i}
        self.broadcast(i, "request")

    @timeout(i=Node, after=1)
    def heartbeat(self, i):
        when(self.leads[i])
        self.broadcast(i, "heartbeat")

    @receive(net)
    def handle(self, i, sender, message):
        if message.term < self.term[i]:
            return
        if message.term > self.term[i]:
            self.term[i] = message.term
            self.has_voted[i] = False
            self.forget(i)

        if message.kind == "request" and not self.has_voted[i]:
            self.has_voted[i] = True
            self.net.send(i, sender, self.Message(kind="vote", term=message.term))
            restart_timer(self.campaign, i)
        elif message.kind == "vote" and self.votes[i]:
            self.votes[i].add(sender)
            if 2 * len(self.votes[i]) > self.n:
                self.votes[i] = set()
                self.leads[i] = True
                self.broadcast(i, "heartbeat")
        elif message.kind == "heartbeat":
            self.votes[i] = set()
            restart_timer(self.campaign, i)

    def broadcast(self, i, kind):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, self.Message(kind=kind, term=self.term[i]))

    def forget(self, i):
        self.votes[i] = set()
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]

    def term_of(self, i):
        return self.term[i]
