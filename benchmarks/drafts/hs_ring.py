"""Hirschberg-Sinclair on a bidirectional ring. A node that hears nothing of a leader restarts in a new epoch."""

from dataclasses import dataclass, replace

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when

LEFT, RIGHT = -1, +1


@dataclass(frozen=True)
class Probe:
    epoch: int
    uid: int
    direction: int
    hops: int


@dataclass(frozen=True)
class Reply:
    epoch: int
    uid: int
    direction: int


@dataclass(frozen=True)
class Elected:
    epoch: int
    uid: int


class HirschbergSinclair(Election):
    time_unit = "ms"
    latency = Param(10)
    heartbeat = Param(500)
    restart_after = Param(2000)

    epoch = Map(Election.Node, int)
    phase = Map(Election.Node, int)
    replies = Map(Election.Node, int)
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Probe | Reply | Elected)

    def neighbour(self, i, direction):
        """The next node in that direction whose TCP connection is up."""
        j = (i + direction) % self.n
        while j != i and self.suspects(i, j):
            j = (j + direction) % self.n
        return j

    def forward(self, i, direction, message):
        self.net.send(i, self.neighbour(i, direction), message)

    def probe(self, i):
        self.replies[i] = 0
        for direction in (LEFT, RIGHT):
            self.forward(i, direction, Probe(self.epoch[i], i, direction, 2 ** self.phase[i]))

    def join(self, i, epoch):
        self.epoch[i] = epoch
        self.phase[i] = 0
        self.leader[i] = None
        restart_timer(self.start_over, i)
        self.probe(i)

    @timeout(i=Election.Node, after=restart_after)
    def start_over(self, i):
        when(not self.is_leader(i))
        self.join(i, self.epoch[i] + 1)

    @timeout(i=Election.Node, after=heartbeat)
    def beat(self, i):
        when(self.is_leader(i))
        self.forward(i, RIGHT, Elected(self.epoch[i], i))

    @receive(net)
    def on_message(self, i, sender, message):
        if message.epoch < self.epoch[i]:
            return
        if message.epoch > self.epoch[i]:
            self.join(i, message.epoch)
        match message:
            case Probe(uid=uid) if uid == i:
                if not self.is_leader(i):
                    self.leader[i] = i
                    self.forward(i, RIGHT, Elected(message.epoch, i))
            case Probe(epoch, uid, direction, hops) if uid > i:
                if hops > 1:
                    self.forward(i, direction, replace(message, hops=hops - 1))
                else:
                    self.forward(i, -direction, Reply(epoch, uid, -direction))
            case Reply(uid=uid, direction=direction):
                if uid != i:
                    self.forward(i, direction, message)
                else:
                    self.replies[i] += 1
                    if self.replies[i] == 2:
                        self.phase[i] += 1
                        self.probe(i)
            case Elected(uid=uid) if uid != i:
                self.leader[i] = uid
                restart_timer(self.start_over, i)
                self.forward(i, RIGHT, message)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.epoch[i]
