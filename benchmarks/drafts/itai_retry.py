"""Itai-Rodeh on a one-way ring of known size: draw a number, send it round, draw again on a clash or a timeout."""

from typing import Literal, NamedTuple

from conclave import Election, Map, Network, Optional, Param, Range, Uniform, receive, restart_timer, timeout, when


class Token(NamedTuple):
    round: int
    number: int
    hops: int
    unique: bool


class Alive(NamedTuple):
    round: int
    hops: int


class ItaiRodeh(Election):
    time_unit = "ms"
    latency = Param(20)
    k = Param(2, "numbers to draw from")
    heartbeat = Param(1000)
    retry = Param(5000)

    round = Map(Election.Node, int)
    number = Map(Election.Node, int)
    state = Map(Election.Node, Literal["passive", "active", "leader"])
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Token | Alive)

    def pass_on(self, i, message):
        """Skip the nodes that are down, but count them, so that hops == n means 'back at the origin'."""
        for distance in range(1, self.n + 1):
            j = (i + distance) % self.n
            if message.hops + distance > self.n:
                return  # the origin is down
            if not self.suspects(i, j):
                self.net.send(i, j, message._replace(hops=message.hops + distance))
                return

    def draw(self, i, x):
        self.round[i] += 1
        self.number[i] = x + 1
        self.state[i] = "active"
        self.leader[i] = None
        restart_timer(self.try_again, i)
        self.pass_on(i, Token(self.round[i], self.number[i], 0, True))

    @timeout(i=Election.Node, x=Uniform(Range(k)), after=retry)
    def try_again(self, i, x):
        when(self.state[i] != "leader")
        self.draw(i, x)

    @timeout(i=Election.Node, after=heartbeat)
    def beat(self, i):
        when(self.state[i] == "leader")
        self.pass_on(i, Alive(self.round[i], 0))

    @receive(net, x=Uniform(Range(k)))
    def on_message(self, i, sender, message, x):
        if isinstance(message, Alive):
            if message.hops < self.n and message.round >= self.round[i]:
                self.round[i] = message.round
                self.state[i] = "passive"
                self.leader[i] = (i - message.hops) % self.n
                restart_timer(self.try_again, i)
                self.pass_on(i, message)
            return
        mine = (self.round[i], self.number[i])
        theirs = (message.round, message.number)
        if message.hops == self.n:
            if self.state[i] == "active" and theirs == mine:
                if message.unique:
                    self.state[i] = "leader"
                    self.leader[i] = i
                    self.pass_on(i, Alive(self.round[i], 0))
                else:
                    self.draw(i, x)
        elif theirs > mine:
            self.round[i], self.number[i] = theirs
            self.state[i] = "passive"
            self.leader[i] = None
            restart_timer(self.try_again, i)
            self.pass_on(i, message)
        elif theirs == mine:
            self.pass_on(i, message._replace(unique=message.unique and self.state[i] == "passive"))

    def is_leader(self, i):
        return self.state[i] == "leader"

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.round[i]
