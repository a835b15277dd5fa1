"""Node 0 is a lock server. It remembers who waits, and grants the lock to one client at a time."""

from enum import Enum, auto

from conclave import Election, Map, Network, Optional, Param, Set, Var, receive, rule, when

SERVER = 0


class Kind(Enum):
    REQUEST = auto()
    GRANT = auto()
    RELEASE = auto()


class Phase(Enum):
    IDLE = auto()
    WAITING = auto()
    HOLDING = auto()


class Coordinator(Election):
    impatient = Param(False, "a client may release the lock while it still waits for it")

    phase = Map(Election.Node, Phase)
    owner = Var(Optional(Election.Node))
    waiting = Set(Election.Node)
    net = Network(Election.Node, carries=Kind)

    @rule(i=Election.Node)
    def request(self, i):
        when(i != SERVER and self.phase[i] == Phase.IDLE)
        self.phase[i] = Phase.WAITING
        self.net.send(i, SERVER, Kind.REQUEST)

    @rule(i=Election.Node, client=Election.Node)
    def grant(self, i, client):
        when(i == SERVER and self.owner is None and client in self.waiting)
        self.waiting.remove(client)
        self.owner = client
        self.net.send(i, client, Kind.GRANT)

    @rule(i=Election.Node)
    def release(self, i):
        when(self.phase[i] == Phase.HOLDING or (self.impatient and self.phase[i] == Phase.WAITING))
        self.phase[i] = Phase.IDLE
        self.net.send(i, SERVER, Kind.RELEASE)

    @receive(net)
    def handle(self, i, sender, kind):
        if kind == Kind.REQUEST:
            self.waiting.add(sender)
        elif kind == Kind.GRANT:
            self.phase[i] = Phase.HOLDING
        elif self.owner == sender:
            self.owner = None

    def is_leader(self, i):
        return self.phase[i] == Phase.HOLDING
