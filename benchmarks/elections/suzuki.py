"""Suzuki and Kasami's lock: numbered requests go to all, and the token records which ones were served."""

from typing import Literal

from conclave import Election, Fifo, Map, Network, Param, Record, receive, rule, when, within

Message = Record(kind=Literal["request", "token"], number=int)


class Suzuki(Election):
    hasty = Param(False, "a node passes the token on while it uses it")

    phase = Map(Election.Node, Literal["idle", "waiting", "critical"])
    has_token = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    requested = Map(Election.Node, Map(Election.Node, int))
    served = Map(Election.Node, int)  # travels with the token, as does the queue
    queue = Fifo(Election.Node, capacity=Election.n)
    net = Network(Election.Node, carries=Message)

    @rule(i=Election.Node)
    def request(self, i):
        when(self.phase[i] == "idle")
        if self.has_token[i]:
            self.phase[i] = "critical"
            return
        within(self.requested[i][i] < 2)
        self.phase[i] = "waiting"
        self.requested[i][i] += 1
        for j in self.Node:
            if j != i:
                self.net.send(i, j, Message(kind="request", number=self.requested[i][i]))

    @rule(i=Election.Node)
    def release(self, i):
        when(self.phase[i] == "critical")
        self.phase[i] = "idle"
        self.served[i] = self.requested[i][i]
        for j in self.Node:
            if j not in self.queue and self.requested[i][j] == self.served[j] + 1:
                self.queue.append(j)
        if self.queue:
            self.pass_token(i, self.queue.popleft())

    @receive(net)
    def handle(self, i, sender, message):
        if message.kind == "token":
            self.has_token[i] = True
            self.phase[i] = "critical"
            return
        self.requested[i][sender] = max(self.requested[i][sender], message.number)
        is_free = self.has_token[i] and (self.phase[i] == "idle" or self.hasty)
        if is_free and self.requested[i][sender] == self.served[sender] + 1:
            self.pass_token(i, sender)

    def pass_token(self, i, j):
        self.has_token[i] = False
        self.net.send(i, j, Message(kind="token", number=0))

    def is_leader(self, i):
        return self.phase[i] == "critical"
