"""A lock in a row with a version: a node reads that the row is free, and takes it by compare-and-swap."""

from typing import Literal

from conclave import Election, Map, Optional, Param, Var, rule, when, within


class Swap(Election):
    blind = Param(False, "a node writes without comparing the version")

    holder = Var(Optional(Election.Node))
    version = Var(int)
    seen = Map(Election.Node, int)
    phase = Map(Election.Node, Literal["idle", "read", "leading"])

    @rule(i=Election.Node)
    def read(self, i):
        when(self.phase[i] == "idle" and self.holder is None)
        self.seen[i] = self.version
        self.phase[i] = "read"

    @rule(i=Election.Node)
    def write(self, i):
        when(self.phase[i] == "read")
        within(self.version < 4)
        if self.blind or self.seen[i] == self.version:
            self.holder = i
            self.version += 1
            self.phase[i] = "leading"
        else:
            self.phase[i] = "idle"

    @rule(i=Election.Node)
    def resign(self, i):
        when(self.phase[i] == "leading")
        self.phase[i] = "idle"
        self.holder = None

    def is_leader(self, i):
        return self.phase[i] == "leading"
