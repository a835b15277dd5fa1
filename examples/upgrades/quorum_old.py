"""A small election by terms and votes, without pre-votes. ``quorum_new.py`` is its next release."""

from enum import Enum

from conclave import Counter, Election, Map, Network, Optional, Record, Set, receive, timeout, when

Role = Enum("Role", "FOLLOWER CANDIDATE LEADER")
Kind = Enum("Kind", "REQUEST VOTE BEGIN UNSUPPORTED")


class Quorum(Election):
    """A candidate with a majority leads its term. A request of an unknown kind is refused."""

    claims = ("uniqueness", "termination", "recovery")
    Term = Counter(spread=2)
    Message = Record(kind=Kind, term=Term)

    term = Map(Election.Node, Term)
    has_voted = Map(Election.Node, bool)
    role = Map(Election.Node, Role)
    votes = Map(Election.Node, Set(Election.Node))
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, random=True)
    def expire(self, i):
        when(self.role[i] != Role.LEADER)
        when(self.leader[i] is None or self.suspects(i, self.leader[i]) or not self.is_leader(self.leader[i]))
        self.stand(i)

    @receive(net)
    def on_message(self, i, sender, message):
        if message.kind not in (Kind.REQUEST, Kind.VOTE, Kind.BEGIN, Kind.UNSUPPORTED):
            self.tell(i, sender, Kind.UNSUPPORTED, message.term)
            return
        if message.term > self.term[i]:
            self.term[i] = message.term
            self.has_voted[i] = False
            self.become(i, Role.FOLLOWER)
        if message.term == self.term[i]:
            self.on_current(i, sender, message.kind)

    def on_current(self, i, sender, kind):
        if kind == Kind.REQUEST and not self.has_voted[i] and i != 0:  # node 0 has the longest log
            self.has_voted[i] = True
            self.tell(i, sender, Kind.VOTE, self.term[i])
        elif kind == Kind.VOTE and self.role[i] == Role.CANDIDATE and self.wins_with(i, sender):
            self.become(i, Role.LEADER)
            self.tell_all(i, Kind.BEGIN)
        elif kind == Kind.BEGIN:
            self.become(i, Role.FOLLOWER)
            self.leader[i] = sender

    def stand(self, i):
        self.term[i] += 1
        self.has_voted[i] = True
        self.become(i, Role.CANDIDATE)
        self.tell_all(i, Kind.REQUEST)

    def wins_with(self, i, voter):
        self.votes[i].add(voter)
        return 2 * (len(self.votes[i]) + 1) > self.n

    def become(self, i, role):
        self.role[i] = role
        self.votes[i].clear()
        self.leader[i] = i if role == Role.LEADER else None

    def tell_all(self, i, kind):
        self.net.broadcast(i, self.Message(kind=kind, term=self.term[i]))

    def tell(self, i, j, kind, term):
        self.net.send(i, j, self.Message(kind=kind, term=term))

    def forget(self, i):
        self.become(i, Role.FOLLOWER)

    def is_leader(self, i):
        return self.role[i] == Role.LEADER

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.term[i]

    def can_elect(self):
        return self.majority_is_up()
