"""Bully with heartbeats, and the two timeouts of the textbooks."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when


class Bully(Election):
    period = Param(3, "time between heartbeats")
    silence = Param(5, "time without a heartbeat after which a node holds an election")
    answer = Param(3, "time that a node waits for an answer")
    result = Param(6, "time that it then waits for the coordinator")
    latency = Param(1)
    slow_links = Param(0)  # Bully relies on the latency

    phase = Map(Election.Node, Literal["following", "asking", "waiting", "leading"])
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Literal["election", "answer", "coordinator"])

    @timeout(i=Election.Node, after=silence)
    def no_heartbeat(self, i):
        when(self.phase[i] == "following")
        self.start(i)

    @timeout(i=Election.Node, after=answer)
    def no_answer(self, i):
        when(self.phase[i] == "asking")
        self.phase[i] = "leading"
        self.leader[i] = i
        self.announce(i)

    @timeout(i=Election.Node, after=result)
    def no_coordinator(self, i):
        when(self.phase[i] == "waiting")
        self.start(i)

    @timeout(i=Election.Node, after=period)
    def beat(self, i):
        when(self.phase[i] == "leading")
        self.announce(i)

    @receive(net)
    def on_message(self, i, sender, message):
        if message == "election":
            self.net.send(i, sender, "answer")
            if self.phase[i] == "following":
                self.start(i)
        elif message == "coordinator":
            self.phase[i] = "following"
            self.leader[i] = sender
            restart_timer(self.no_heartbeat, i)
        elif self.phase[i] == "asking":
            self.phase[i] = "waiting"

    def start(self, i):
        self.phase[i] = "asking"
        self.leader[i] = None
        for j in range(i + 1, self.n):
            self.net.send(i, j, "election")

    def announce(self, i):
        for j in range(i):
            self.net.send(i, j, "coordinator")

    def forget(self, i):
        self.phase[i] = "following"
        self.leader[i] = None

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
