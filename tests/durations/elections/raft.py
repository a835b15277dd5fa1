"""Raft's election with real heartbeats. A unit of time is 50 ms."""

from typing import Literal

from conclave import (
    Counter,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Record,
    Set,
    receive,
    restart_timer,
    timeout,
    when,
)


class Raft(Election):
    period = Param(1, "time between heartbeats")
    least = Param(3, "shortest election timeout")
    most = Param(6, "longest election timeout")
    stale = Param(False, "node 0 has an older log")
    bug = Param("none", "no_restart, restart_on_refusal, candidate_stops, votes_twice or old_votes")

    Term = Counter(spread=2)
    Message = Record(kind=Literal["ask", "grant", "beat"], term=Term)

    term = Map(Election.Node, Term)
    voted = Map(Election.Node, bool)
    votes = Map(Election.Node, Set(Election.Node))
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, after=(least, most), random=True)
    def stand(self, i):
        when(not self.is_leader(i))
        when(self.bug != "candidate_stops" or not self.votes[i])
        self.term[i] += 1
        self.voted[i] = True
        self.votes[i] = {i}
        self.leader[i] = None
        self.tell_all(i, "ask")

    @timeout(i=Election.Node, after=period)
    def beat(self, i):
        when(self.is_leader(i))
        self.tell_all(i, "beat")

    @receive(net)
    def on_message(self, i, sender, message):
        if message.term > self.term[i]:
            self.term[i] = message.term
            self.voted[i] = False
            self.forget_role(i)
        if message.term < self.term[i] and not (self.bug == "old_votes" and message.kind == "grant"):
            return
        if message.kind == "ask":
            self.on_request(i, sender)
        elif message.kind == "grant" and self.votes[i]:
            self.votes[i].add(sender)
            if 2 * len(self.votes[i]) > self.n:
                self.votes[i] = set()
                self.leader[i] = i
                self.tell_all(i, "beat")
        elif message.kind == "beat":
            self.votes[i] = set()
            self.leader[i] = sender
            if self.bug != "no_restart":
                restart_timer(self.stand, i)

    def on_request(self, i, candidate):
        is_free = not self.voted[i] or self.bug == "votes_twice"
        if is_free and not (self.stale and candidate == 0):
            self.voted[i] = True
            restart_timer(self.stand, i)
            self.net.send(i, candidate, self.Message(kind="grant", term=self.term[i]))
        elif self.bug == "restart_on_refusal":
            restart_timer(self.stand, i)

    def tell_all(self, i, kind):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, self.Message(kind=kind, term=self.term[i]))

    def forget_role(self, i):
        self.votes[i] = set()
        self.leader[i] = None

    def forget(self, i):
        self.forget_role(i)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.term[i]

    def can_elect(self):
        return self.majority_is_up()
