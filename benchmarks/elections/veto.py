"""A candidate needs the consent of all others. A node that consents withdraws, and a candidate refuses lower ones."""

from typing import Literal

from conclave import Election, Map, Network, Param, Set, receive, rule, when


class Veto(Election):
    withdraws = Param(True, "a node that consents cannot win")

    status = Map(Election.Node, Literal["idle", "candidate", "withdrawn", "leader"])
    missing = Map(Election.Node, Set(Election.Node))
    net = Network(Election.Node, carries=Literal["propose", "consent"])

    @rule(i=Election.Node)
    def propose(self, i):
        when(self.status[i] == "idle")
        self.status[i] = "candidate"
        self.missing[i] = {j for j in self.Node if j != i}
        for j in self.missing[i]:
            self.net.send(i, j, "propose")

    @rule(i=Election.Node)
    def win(self, i):
        when(self.status[i] == "candidate" and not self.missing[i])
        self.status[i] = "leader"

    @receive(net)
    def handle(self, i, sender, message):
        if message == "consent":
            self.missing[i].discard(sender)
        elif self.status[i] in ("idle", "withdrawn") or (self.status[i] == "candidate" and sender > i):
            if self.withdraws:
                self.status[i] = "withdrawn"
            self.net.send(i, sender, "consent")

    def is_leader(self, i):
        return self.status[i] == "leader"
