"""A node leads if nobody else claims soon after it. Claims that collide are withdrawn."""

from typing import Literal

from conclave import Election, Map, Network, Param, receive, restart_timer, timeout, when


class Contention(Election):
    n = Param(2)
    least = Param(3, "shortest time before a claim")
    spread = Param(2, "how much longer it may be")
    silence = Param(1, "time after which a claim succeeds")
    defers = Param(True, "a claim restarts the timers of the others")
    slow_links = Param(0)

    role = Map(Election.Node, Literal["idle", "claiming", "leading"])
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=(least, least + spread), random=True)
    def claim(self, i):
        when(self.role[i] == "idle")
        self.role[i] = "claiming"
        for j in self.Node:
            if j != i:
                self.net.send(i, j, None)

    @timeout(i=Election.Node, after=silence)
    def win(self, i):
        when(self.role[i] == "claiming")
        self.role[i] = "leading"

    @receive(net)
    def on_claim(self, i, sender, message):
        if self.role[i] == "claiming":
            self.role[i] = "idle"
        if self.defers:
            restart_timer(self.claim, i)

    def is_leader(self, i):
        return self.role[i] == "leading"
