"""Two versions of a model for the corpus. They share some methods, and each has a hook that the other one lacks."""

from enum import Enum

from conclave import Election, Map, Network, Optional, Range, Var, as_node, receive, rule, version_of, when

Node = Election.Node


class Kind(Enum):
    CLAIM = 0
    CONSENT = 1


class Old(Election):
    owner = Var(Optional(Node))
    rank = Map(Node, Range(3))
    net = Network(Node, carries=Kind)

    @rule(i=Node)
    def claim(self, i):
        when(self.owner is None or not self.is_alive(self.owner))
        self.owner = i
        self.rank[i] = self.top_rank()
        self.net.send(i, 1 - i, Kind.CLAIM)

    @receive(net)
    def on_message(self, i, sender, message):
        self.rank[i] = 0

    def top_rank(self):
        return 1

    def wake(self, i):
        self.rank[i] = 0

    def is_leader(self, i):
        return self.rank[i] == 1


class New(Election):
    owner = Var(Optional(Node))
    rank = Map(Node, Range(3))
    has_consent = Map(Node, bool)
    net = Network(Node, carries=Kind)

    @rule(i=Node)
    def claim(self, i):
        when(self.owner is None or not self.is_alive(self.owner))
        self.owner = i
        self.rank[i] = self.top_rank()
        self.net.send(i, 1 - i, Kind.CLAIM)

    @rule(i=Node)
    def confirm(self, i):
        when(self.has_consent[i] and self.rank[i] >= as_node(self, 1 - i).top_rank())
        self.rank[i] = 1

    @receive(net)
    def on_message(self, i, sender, message):
        if message == Kind.CLAIM:
            self.net.send(i, sender, Kind.CONSENT)
        elif version_of(self, sender) == "new":
            self.has_consent[i] = True

    def top_rank(self):
        return 2

    def forget(self, i):
        self.has_consent[i] = False

    def is_leader(self, i):
        return self.rank[i] > 0
