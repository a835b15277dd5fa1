"""Node 0 grants a lease to one of the others, which take turns."""

from typing import Literal

from conclave import Election, Map, Network, Param, receive, restart_timer, timeout, when


class Lease(Election):
    duration = Param(4, "how long the grantor keeps its promise")
    margin = Param(1, "how much sooner the holder gives up")
    bug = Param(False, "the holder counts from the answer, not from its request")

    state = Map(Election.Node, Literal["idle", "promised", "asking", "too late", "leading"])
    net = Network(Election.Node, carries=Literal["ask", "yes", "no"])

    @timeout(i=Election.Node, after=2)
    def ask(self, i):
        when(i != 0 and self.state[i] == "idle")
        self.state[i] = "asking"
        self.net.send(i, 0, "ask")

    @timeout(i=Election.Node, after=duration - margin)
    def give_up(self, i):
        when(self.state[i] in ("asking", "leading"))
        self.state[i] = "idle" if self.state[i] == "leading" else "too late"

    @timeout(i=Election.Node, after=duration)
    def release(self, i):
        when(self.state[i] == "promised")
        self.state[i] = "idle"

    @receive(net)
    def on_message(self, i, sender, message):
        if message == "ask":
            self.net.send(i, sender, "yes" if self.state[i] == "idle" else "no")
            self.state[i] = "promised"
        elif message == "yes" and self.state[i] == "asking":
            self.state[i] = "leading"
            if self.bug:
                restart_timer(self.give_up, i)
        else:
            self.state[i] = "idle"

    def is_leader(self, i):
        return self.state[i] == "leading"
