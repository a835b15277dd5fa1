"""Mellor-Crummey and Scott's lock: a node swaps itself into the tail of a list, and waits for its predecessor."""

from typing import Literal

from conclave import Election, Map, Optional, Param, Var, rule, when


class Mcs(Election):
    spins = Param(True, "a node waits until its predecessor unlocks it")

    tail = Var(Optional(Election.Node))
    phase = Map(Election.Node, Literal["idle", "linking", "spinning", "critical", "leaving"])
    predecessor = Map(Election.Node, Optional(Election.Node))
    successor = Map(Election.Node, Optional(Election.Node))
    locked = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def swap(self, i):
        when(self.phase[i] == "idle")
        self.successor[i] = None
        self.predecessor[i] = self.tail
        self.tail = i
        self.phase[i] = "critical" if self.predecessor[i] is None else "linking"

    @rule(i=Election.Node)
    def link(self, i):
        when(self.phase[i] == "linking")
        self.locked[i] = self.spins
        self.successor[self.predecessor[i]] = i
        self.phase[i] = "spinning"

    @rule(i=Election.Node)
    def enter(self, i):
        when(self.phase[i] == "spinning" and not self.locked[i])
        self.phase[i] = "critical"

    @rule(i=Election.Node)
    def release(self, i):
        when(self.phase[i] == "critical")
        if self.successor[i] is None and self.tail == i:
            self.tail = None
            self.phase[i] = "idle"
        else:
            self.phase[i] = "leaving"

    @rule(i=Election.Node)
    def hand_over(self, i):
        when(self.phase[i] == "leaving" and self.successor[i] is not None)
        self.locked[self.successor[i]] = False
        self.phase[i] = "idle"

    def is_leader(self, i):
        return self.phase[i] == "critical"
