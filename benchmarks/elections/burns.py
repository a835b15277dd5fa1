"""Burns' lock with one bit for each node: a node yields to the lower nodes, and waits for the higher ones."""

from typing import Literal

from conclave import Election, Map, Param, Set, rule, when


class Burns(Election):
    rechecks = Param(True, "a node reads the lower flags again after it has raised its own")

    phase = Map(Election.Node, Literal["idle", "first", "second", "higher", "critical"])
    flag = Map(Election.Node, bool)
    unread = Map(Election.Node, Set(Election.Node))

    @rule(i=Election.Node)
    def start(self, i):
        when(self.phase[i] == "idle")
        self.flag[i] = False
        self.phase[i] = "first"
        self.unread[i] = set(range(i))

    @rule(i=Election.Node, j=Election.Node)
    def read(self, i, j):
        when(self.phase[i] != "idle" and j in self.unread[i])
        if not self.flag[j]:
            self.unread[i].remove(j)
        elif j < i:
            self.phase[i] = "idle"

    @rule(i=Election.Node)
    def proceed(self, i):
        when(self.phase[i] != "idle" and not self.unread[i])
        if self.phase[i] == "first":
            self.flag[i] = True
            self.phase[i] = "second"
            if self.rechecks:
                self.unread[i] = set(range(i))
        elif self.phase[i] == "second":
            self.phase[i] = "higher"
            self.unread[i] = set(range(i + 1, self.n))
        elif self.phase[i] == "higher":
            self.phase[i] = "critical"
        else:
            self.flag[i] = False
            self.phase[i] = "idle"

    def is_leader(self, i):
        return self.phase[i] == "critical"
