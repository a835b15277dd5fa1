"""Lamport's bakery: a node takes a number above those that it reads, and waits for all nodes with a lower one."""

from typing import Literal

from conclave import Election, Map, Param, rule, when, within


class Bakery(Election):
    polite = Param(True, "a node waits for one that is still choosing")

    phase = Map(Election.Node, Literal["idle", "choosing", "flag", "number", "critical"])
    number = Map(Election.Node, int)
    highest = Map(Election.Node, int)
    other = Map(Election.Node, Election.Node)

    @rule(i=Election.Node)
    def arrive(self, i):
        when(self.phase[i] == "idle")
        self.phase[i] = "choosing"

    @rule(i=Election.Node)
    def read(self, i):
        when(self.phase[i] == "choosing")
        self.highest[i] = max(self.highest[i], self.number[self.other[i]])
        self.other[i] = (self.other[i] + 1) % self.n
        if self.other[i] == 0:
            within(self.highest[i] < 4)
            self.number[i] = self.highest[i] + 1
            self.highest[i] = 0
            self.phase[i] = "flag"

    @rule(i=Election.Node)
    def pass_flag(self, i):
        when(self.phase[i] == "flag")
        when(self.phase[self.other[i]] != "choosing" or not self.polite)
        self.phase[i] = "number"

    @rule(i=Election.Node)
    def pass_number(self, i):
        when(self.phase[i] == "number")
        j = self.other[i]
        when(self.number[j] == 0 or (self.number[i], i) <= (self.number[j], j))
        self.other[i] = (j + 1) % self.n
        self.phase[i] = "critical" if j == self.n - 1 else "flag"

    @rule(i=Election.Node)
    def leave(self, i):
        when(self.phase[i] == "critical")
        self.number[i] = 0
        self.phase[i] = "idle"

    def is_leader(self, i):
        return self.phase[i] == "critical"
