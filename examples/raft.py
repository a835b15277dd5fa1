"""Raft's election, with heartbeats and random timeouts.

conclave run examples/raft.py n=3 crashes=1 restarts=1
conclave serve examples/raft.py n=3 --node 0            # and nodes 1 and 2, each in a terminal
"""

from conclave import Actor, Param


class Raft(Actor):
    """A node that hears no heartbeat asks for votes in a new term."""

    terms = Param(2, "the last term that the checker looks at", least=1)
    votes_first = Param(False, "whether a vote is sent before it is stored, which is a mistake")

    needs_majority = True
    claims = ("uniqueness", "no dead end")

    @property
    def term(self):
        return self.disk.get("term", 0)

    def is_within(self):
        return self.term <= self.terms

    def on_start(self):
        self.follow(None)

    def on_timeout(self, timer):
        if self.leader == self.me:
            self.beat()
        else:
            self.disk.update(term=self.term + 1, vote=self.me)
            self.follow(None)
            self.broadcast("ask")
            self.count(self.me)

    def on_message(self, sender, message):
        kind, term = message
        if term > self.term:
            self.disk.update(term=term, vote=None)
            self.follow(None)
        if term < self.term:
            if kind == "beat":
                self.send(sender, ("stale", self.term))
        elif kind == "beat":
            self.follow(sender)
        elif kind == "ask" and self.disk["vote"] in (None, sender):
            if not self.votes_first:
                self.disk["vote"] = sender
            self.send(sender, ("vote", term))
            self.disk["vote"] = sender
        elif kind == "vote" and self.votes:
            self.count(sender)

    def follow(self, leader):
        self.leader, self.votes = leader, set()
        self.set_timer("election", self.choose([2, 3]))

    def count(self, voter):
        self.votes.add(voter)
        if 2 * len(self.votes) > self.n:
            self.leader, self.votes = self.me, set()
            self.beat()

    def beat(self):
        self.set_timer("election", 1)
        self.broadcast("beat")

    def broadcast(self, kind):
        for j in self.others:
            self.send(j, (kind, self.term))
