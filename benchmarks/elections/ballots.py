"""Raft's RequestVote with a record for each node. Every request gets an answer, which may be a refusal."""

from dataclasses import dataclass
from enum import Enum

from conclave import Election, Map, Network, Optional, Param, Record, Set, receive, rule, when, within


class Role(Enum):
    FOLLOWER = 0
    CANDIDATE = 1
    LEADER = 2


@dataclass(frozen=True)
class RequestVote:
    term: int


@dataclass(frozen=True)
class Response:
    term: int
    granted: bool


class Ballots(Election):
    disk = Param(True, "the vote survives a crash")

    Server = Record(term=int, role=Role, voted_for=Optional(Election.Node))
    server = Map(Election.Node, Server)
    granted = Map(Election.Node, Set(Election.Node))
    net = Network(Election.Node, carries=RequestVote | Response)

    @rule(i=Election.Node)
    def campaign(self, i):
        when(self.server[i].role != Role.LEADER)
        within(self.server[i].term < 1)
        self.server[i] = self.Server(term=self.server[i].term + 1, role=Role.CANDIDATE, voted_for=i)
        self.granted[i] = {i}
        for j in self.Node:
            if j != i:
                self.net.send(i, j, RequestVote(self.server[i].term))

    @receive(net)
    def handle(self, i, sender, message):
        if message.term > self.server[i].term:
            self.server[i] = self.Server(term=message.term, role=Role.FOLLOWER, voted_for=None)
        me = self.server[i]
        if isinstance(message, RequestVote):
            grant = message.term == me.term and me.voted_for in (None, sender)
            self.net.send(i, sender, Response(me.term, grant))
            if grant:
                self.server[i].voted_for = sender
        elif message.granted and message.term == me.term and me.role == Role.CANDIDATE:
            self.granted[i].add(sender)
            if len(self.granted[i]) > self.n / 2:
                self.server[i].role = Role.LEADER

    def forget(self, i):
        self.server[i].role = Role.FOLLOWER
        self.granted[i].clear()
        if not self.disk:
            self.server[i].voted_for = None

    def is_leader(self, i):
        return self.server[i].role == Role.LEADER

    def term_of(self, i):
        return self.server[i].term
