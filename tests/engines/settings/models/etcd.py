"""Raft's election with the timeouts of etcd, in milliseconds, for three terms."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, Record, Set, receive, restart_timer, timeout, when, within

Node = Election.Node
Message = Record(kind=Literal["ask", "yes", "no", "beat"], term=int)


class Etcd(Election):
    heartbeat_interval = Param(200)
    election_timeout = Param(1000)
    latency = Param(200)

    term = Map(Node, int)
    choice = Map(Node, Optional(Node))
    voters = Map(Node, Set(Node))
    leader = Map(Node, Optional(Node))
    net = Network(Node, carries=Message)

    @timeout(i=Node, after=(election_timeout, 2 * election_timeout), random=True)
    def campaign(self, i):
        when(not self.is_leader(i))
        within(self.term[i] < 3)
        self.enter(i, self.term[i] + 1)
        self.choice[i] = i
        self.voters[i] = {i}
        self.broadcast(i, Message(kind="ask", term=self.term[i]))

    @timeout(i=Node, after=heartbeat_interval)
    def beat(self, i):
        when(self.is_leader(i))
        self.broadcast(i, Message(kind="beat", term=self.term[i]))

    @receive(net)
    def hear(self, i, sender, message):
        term = message.term
        if term < self.term[i]:
            return
        if term > self.term[i]:
            self.enter(i, term)
        match message.kind:
            case "ask" if self.choice[i] in (None, sender):
                self.choice[i] = sender
                restart_timer(self.campaign, i)
                self.net.send(i, sender, Message(kind="yes", term=term))
            case "ask":
                self.net.send(i, sender, Message(kind="no", term=term))
            case "yes" if i in self.voters[i] and not self.is_leader(i):
                self.voters[i].add(sender)
                if 2 * len(self.voters[i]) > self.n:
                    self.leader[i] = i
                    self.broadcast(i, Message(kind="beat", term=term))
            case "beat":
                self.voters[i] = set()
                self.leader[i] = sender
                restart_timer(self.campaign, i)

    def enter(self, i, term):
        self.forget(i)
        self.term[i] = term
        self.choice[i] = None

    def forget(self, i):
        self.leader[i] = None
        self.voters[i] = set()

    def broadcast(self, i, message):
        for peer in self.Node:
            if peer != i:
                self.net.send(i, peer, message)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.term[i]

    def can_elect(self):
        return self.majority_is_up()
