"""Kafka's KRaft election (KIP-595), without the log."""

from enum import Enum
from typing import NamedTuple

from conclave import Election, Map, Network, Optional, Param, Set, receive, rule, when, within


class Role(Enum):
    UNATTACHED = "unattached"
    VOTED = "voted"
    CANDIDATE = "candidate"
    LEADER = "leader"
    FOLLOWER = "follower"


class Vote(NamedTuple):
    epoch: int


class VoteReply(NamedTuple):
    epoch: int
    granted: bool


class BeginEpoch(NamedTuple):
    epoch: int


class KRaft(Election):
    max_epoch = Param(2, "highest epoch")
    Node = Election.Node

    role = Map(Node, Role)
    epoch = Map(Node, int)
    voted = Map(Node, Optional(Node))
    leader = Map(Node, Optional(Node))
    votes = Map(Node, Set(Node))
    net = Network(Node, carries=Vote | VoteReply | BeginEpoch)

    def peers(self, i):
        return [j for j in self.Node if j != i]

    def unattach(self, i, epoch):
        self.epoch[i] = epoch
        self.role[i] = Role.UNATTACHED
        self.voted[i] = self.leader[i] = None
        self.votes[i].clear()

    @rule(i=Node)
    def election_timeout(self, i):
        when(self.role[i] != Role.LEADER)
        when(self.leader[i] is None or self.suspects(i, self.leader[i]))
        within(self.epoch[i] < self.max_epoch)
        self.unattach(i, self.epoch[i] + 1)
        self.role[i] = Role.CANDIDATE
        self.voted[i] = i
        self.votes[i].add(i)
        for j in self.peers(i):
            self.net.send(i, j, Vote(self.epoch[i]))

    @receive(net)
    def handle(self, i, sender, message):
        if message.epoch > self.epoch[i]:
            self.unattach(i, message.epoch)
        match message:
            case Vote(epoch):
                grant = epoch == self.epoch[i] and self.leader[i] is None and self.voted[i] in (None, sender)
                if grant:
                    self.voted[i] = sender
                    self.role[i] = Role.VOTED
                self.net.send(i, sender, VoteReply(self.epoch[i], grant))
            case VoteReply(epoch, True) if epoch == self.epoch[i] and self.role[i] == Role.CANDIDATE:
                self.votes[i].add(sender)
                if 2 * len(self.votes[i]) > self.n:
                    self.role[i] = Role.LEADER
                    self.leader[i] = i
                    for j in self.peers(i):
                        self.net.send(i, j, BeginEpoch(epoch))
            case BeginEpoch(epoch) if epoch == self.epoch[i]:
                self.role[i] = Role.FOLLOWER
                self.leader[i] = sender

    def is_leader(self, i):
        return self.role[i] == Role.LEADER

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.epoch[i]
